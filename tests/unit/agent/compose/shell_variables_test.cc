#include "agent/compose/project/shell_variables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using testing::IsEmpty;
using testing::Pair;
using testing::UnorderedElementsAre;

class ShellVariablesTest : public testing::Test {
 protected:
  std::map<std::string, std::string> Find(const std::string& environment,
                                          const std::vector<std::string>& variables,
                                          const std::vector<ContainerMount>& mounts = {}) {
    folder_.Write("compose.yaml",
                  "services:\n  os:\n    image: os:1\n    environment:\n" + environment);
    ProjectPlace place;
    place.name = "p";
    place.working_dir = folder_.path();
    place.files = {folder_.At("compose.yaml")};
    const auto files = LoadProjectFiles(place, {{"KNOWN", "here"}});
    EXPECT_TRUE(files.ok()) << files.status();
    ContainerDetail container;
    container.environment = variables;
    container.mounts = mounts;
    return ShellVariables(
        *files, "os", [&] { return container; }, &exported_);
  }

  TempFolder folder_;
  std::set<std::string> exported_;
};

TEST_F(ShellVariablesTest, AnEntryThatIsOneReferenceShowsItsVariable) {
  EXPECT_THAT(Find("      - A=${ONE}\n      - B=$TWO\n      - C=${THREE:-3}\n      - FOUR\n",
                   {"A=1", "B=two words", "C=x=y", "FOUR=4"}),
              UnorderedElementsAre(Pair("ONE", "1"), Pair("TWO", "two words"), Pair("THREE", "x=y"),
                                   Pair("FOUR", "4")));
  EXPECT_THAT(Find("      A: ${ONE:?must be set}\n      FOUR:\n", {"A=1", "FOUR=4"}),
              UnorderedElementsAre(Pair("ONE", "1"), Pair("FOUR", "4")));
}

TEST_F(ShellVariablesTest, UpNeedsTheOwnVariablesOfAServiceAndAllRequiredOnes) {
  folder_.Write(".env", "FROM_FILE=f\n");
  folder_.Write("compose.yaml", R"(
x-common: &common {user: $OWNER}
services:
  app:
    <<: *common
    image: app:${TAG}  # $COMMENT
    command: echo $$ESCAPED ${DEFAULT:-1} $FROM_FILE $PWD
    environment: [PASSED, A=$RECOVERED]
  other: {image: "other:${UNRELATED}", hostname: "${REQUIRED:?}"}
)");
  ProjectPlace place;
  place.name = "p";
  place.working_dir = folder_.path();
  place.files = {folder_.At("compose.yaml")};
  place.shell = {{"RECOVERED", "x"}};
  const auto files = LoadProjectFiles(place, {});
  ASSERT_TRUE(files.ok()) << files.status();
  EXPECT_THAT(VariablesOnlyInShell(*files, "app", place.shell),
              UnorderedElementsAre("OWNER", "TAG", "PASSED", "RECOVERED", "REQUIRED"));
}

TEST_F(ShellVariablesTest, WhatIsSetElsewhereOrPartOfATextIsLeftAlone) {
  folder_.Write(".env", "FROM_FILE=f\n");

  EXPECT_THAT(
      Find("      - A=${FROM_FILE}\n      - B=${KNOWN}\n      - C=x${PART}\n      - D=$$NONE\n"
           "      - E=${TWO}${PARTS}\n      - F=${EMPTY}\n",
           {"A=old", "B=old", "C=xy", "D=$NONE", "E=ab", "F="}),
      IsEmpty());
}

TEST_F(ShellVariablesTest, WhatTheContainerDoesNotHaveIsNotKnown) {
  EXPECT_THAT(Find("      - A=${ONE}\n", {"B=1"}), IsEmpty());
}

TEST_F(ShellVariablesTest, AVariableThatHasItsDefaultNeedNotBeExported) {
  Find("      - A=${ONE:-false}\n      - B=${TWO:-false}\n", {"A=false", "B=true"});
  EXPECT_THAT(exported_, UnorderedElementsAre("TWO"));
}

TEST_F(ShellVariablesTest, MountsShowTheRequiredVariablesThatBeginTheirSources) {
  EXPECT_THAT(
      Find(R"(
    volumes:
      - ${CERTS:?run init first}/ca.pem:/certs/ca.pem:ro
      - {type: bind, source: "${DATA?}", target: /data/}
    secrets: [key, {source: key2, target: other}]
    configs: [yml]
secrets: {key: {file: "${KEYS:?}/key"}, key2: {file: "${MORE:?}/"}}
configs: {yml: {file: "${CONF:?}/a.yml"}}
)",
           {},
           {{"bind", "", "/etc/tls/ca.pem", "/certs/ca.pem"},
            {"bind", "", "/mnt/data", "/data"},
            {"bind", "", "/keys/key", "/run/secrets/key"},
            {"bind", "", "/more", "/run/secrets/other"},
            {"bind", "", "/conf/a.yml", "/yml"}}),
      UnorderedElementsAre(Pair("CERTS", "/etc/tls"), Pair("DATA", "/mnt/data"),
                           Pair("KEYS", "/keys"), Pair("MORE", "/more"), Pair("CONF", "/conf")));
}

TEST_F(ShellVariablesTest, AMountThatTheFilesDoNotExplainShowsNothing) {
  EXPECT_THAT(Find(R"(
    volumes:
      - ${SPLIT:?}/a:/a
      - ${SPLIT:?}/b:/b
      - ${EDITED:?}/new:/c
      - ${OPTIONAL:-./d}:/d
      - ${NAMED:?}:/e
)",
                   {},
                   {{"bind", "", "/one/a", "/a"},
                    {"bind", "", "/two/b", "/b"},
                    {"bind", "", "/x/old", "/c"},
                    {"bind", "", "/x/d", "/d"},
                    {"volume", "v", "/var/lib/docker/volumes/v/_data", "/e"}}),
              IsEmpty());
}

}  // namespace
}  // namespace drover::agent
