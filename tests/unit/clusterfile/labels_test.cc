// labels and stay in a cluster file: what is taken, and what is said of the rest.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/clusterfile/cluster_file.h"

namespace drover::clusterfile {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using Labels = std::map<std::string, std::string>;

StatusOr<rollout::ClusterSpec> With(const std::string& line) {
  return ParseClusterFile("name: search\n" + line +
                              "\nendpoints: [http://h1:9200]\n"
                              "members: [{host: h1, project: p, service: s}]\n",
                          "search.yaml");
}

TEST(LabelsTest, AreTextsByName) {
  const auto spec = With("labels: {env: prod, region: eu, ring: \"1\", example.com/team: search}");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ(
      spec->labels,
      (Labels{{"env", "prod"}, {"region", "eu"}, {"ring", "1"}, {"example.com/team", "search"}}));
  EXPECT_EQ(With("labels: {since: 2026-11-23, version: 2.19.1}")->labels.size(), 2U);
  EXPECT_TRUE(With("")->labels.empty());
  EXPECT_TRUE(With("labels: {}")->labels.empty());
}

TEST(HooksKeyTest, TakesNamesAndNeverCommands) {
  const auto spec = With("hooks: {around: [silence, lb], verify: [smoke]}");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ(spec->hooks, (rollout::HooksSpec{{"silence", "lb"}, {"smoke"}}));
  EXPECT_EQ(ParseClusterFile(WriteClusterFile(*spec, {}), "again.yaml")->hooks, spec->hooks);
  const auto error = [](const std::string& line) { return Message(With(line).status()); };
  EXPECT_THAT(error("hooks: {around: [/bin/lb drain]}"),
              HasSubstr("2:18: hooks.around has an invalid name"));
  EXPECT_THAT(error("hooks: {around: [lb], verify: [lb]}"), HasSubstr("names lb twice"));
  EXPECT_THAT(error("hooks: {arround: [lb]}"), HasSubstr("did you mean around?"));
}

TEST(LabelsTest, WhatIsNoTextIsSaidWithItsLineAndTheRemedy) {
  const std::vector<std::pair<std::string, std::string>> wrong = {
      {"labels: {ring: 1}",
       "2:16: labels.ring is the number 1; labels are strings, so write ring: \"1\""},
      {"labels: {since: 2.10}", "2:17: labels.since is the number 2.10; labels are strings"},
      {"labels: {region: no}",
       "2:18: labels.region is the boolean no; labels are strings, so write region: \"no\""},
      {"labels: {canary: True}", "2:18: labels.canary is the boolean True"},
      {"labels: {region: [eu, us]}", "2:18: labels.region is a list; expected one value"},
      {"labels: {region: {a: b}}", "2:18: labels.region is a map; expected one value"},
      {"labels: {region: }", "2:10: labels.region has no value; give it one such as \"yes\""},
      {"labels: {region: \"\"}", "2:18: labels.region has no value"},
      {"labels: {region: \"eu west\"}", "2:18: labels.region is \"eu west\"; expected letters"},
      {"labels: {my region: eu}", "2:10: labels has the name \"my region\"; expected letters"},
      {"labels: {env: a, env: b}", "2:18: labels.env appears twice"},
      {"labels: [env, prod]", "2:9: labels is a list; expected keys and values"},
      {"labels: env=prod", "2:9: labels is a single value; expected keys and values"},
      {"label: {env: prod}", "2:1: this file has an unknown key \"label\"; did you mean labels?"}};
  for (const auto& [line, message] : wrong) {
    const auto spec = With(line);
    ASSERT_FALSE(spec.ok()) << line;
    EXPECT_THAT(Message(spec.status()), HasSubstr("search.yaml:" + message)) << line;
  }
}

TEST(LabelsTest, AreNoPlaceForSecrets) {
  const auto spec = With("labels: {api_token: hunter2}");
  ASSERT_FALSE(spec.ok());
  EXPECT_THAT(Message(spec.status()), HasSubstr("2:10: labels.api_token would put a secret"));
  EXPECT_THAT(Message(spec.status()), Not(HasSubstr("hunter2")));
}

TEST(FilesTest, AreExternalOnlyIfTheFileSaysSo) {
  EXPECT_TRUE(With("files: external")->external_files);
  EXPECT_FALSE(With("")->external_files);
  EXPECT_THAT(Message(With("files: git").status()),
              HasSubstr("search.yaml:2:8: files is \"git\"; expected external"));
}

TEST(StayTest, IsAMinorVersion) {
  EXPECT_EQ(With("stay: \"2.19\"")->stay, "2.19");
  EXPECT_EQ(With("stay: 2.10")->stay, "2.10");
  EXPECT_EQ(With("")->stay, "");
  for (const std::string text : {"2", "2.19.4", "latest"}) {
    const auto spec = With("stay: " + text);
    ASSERT_FALSE(spec.ok()) << text;
    EXPECT_THAT(Message(spec.status()), HasSubstr("search.yaml:2:7: stay is \"" + text +
                                                  "\"; expected a minor version such as \"2.19\""));
  }
}

}  // namespace
}  // namespace drover::clusterfile
