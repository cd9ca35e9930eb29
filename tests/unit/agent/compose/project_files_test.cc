#include "agent/compose/project/project_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using testing::UnorderedElementsAre;

std::vector<std::string> Paths(const ProjectFiles& files) {
  std::vector<std::string> paths;
  for (const ProjectFile& file : files.files) paths.push_back(file.real_path);
  return paths;
}

ProjectPlace PlaceOf(const TempFolder& folder) {
  ProjectPlace place;
  place.name = "p";
  place.working_dir = folder.path();
  place.files = {folder.At("compose.yaml")};
  return place;
}

TEST(ProjectFiles, ReadsAllThatIsPulledIn) {
  const TempFolder folder;
  folder.Write(
      "compose.yaml",
      "include:\n  - inc/one.yml\n  - {path: [inc/two.yml], env_file: inc/two.env}\n"
      "services:\n  a:\n    image: x:1\n    env_file: a.env\n"
      "  b:\n    image: x:1\n    env_file: [b1.env, {path: \"${D}/b2.env\"}, missing.env]\n"
      "  c:\n    extends: {file: base.yml, service: base}\n");
  folder.Write(".env", "D=sub\n");
  folder.Write("a.env", "");
  folder.Write("b1.env", "");
  folder.Write("sub/b2.env", "");
  folder.Write("base.yml", "services: {base: {extends: {file: base2.yml, service: z}}}\n");
  folder.Write("base2.yml", "services: {z: {image: 'x:1', env_file: z.env}}\n");
  folder.Write("z.env", "");
  folder.Write("inc/one.yml", "services: {d: {image: 'x:1'}}\n");
  folder.Write("inc/two.yml", "services: {e: {image: 'x:1'}}\n");
  folder.Write("inc/two.env", "");
  const auto files = LoadProjectFiles(PlaceOf(folder), {});
  ASSERT_TRUE(files.ok()) << files.status();
  EXPECT_THAT(
      Paths(*files),
      UnorderedElementsAre(folder.At("compose.yaml"), folder.At(".env"), folder.At("a.env"),
                           folder.At("b1.env"), folder.At("sub/b2.env"), folder.At("base.yml"),
                           folder.At("base2.yml"), folder.At("z.env"), folder.At("inc/one.yml"),
                           folder.At("inc/two.yml"), folder.At("inc/two.env")));
  EXPECT_THAT(ServiceNames(*files), testing::ElementsAre("a", "b", "c", "d", "e"));
}

TEST(ProjectFiles, AnOverrideFileMayBeEmpty) {
  const TempFolder folder;
  folder.Write("compose.yaml", "services: {a: {image: 'x:1'}}\n");
  ProjectPlace place = PlaceOf(folder);
  place.files.push_back(folder.At("compose.override.yaml"));
  for (const char* text : {"", "# nothing yet\n"}) {
    folder.Write("compose.override.yaml", text);
    const auto files = LoadProjectFiles(place, {});
    ASSERT_TRUE(files.ok()) << files.status();
    EXPECT_THAT(ServiceNames(*files), testing::ElementsAre("a"));
  }
  folder.Write("compose.override.yaml", "- a\n");
  EXPECT_FALSE(LoadProjectFiles(place, {}).ok());
}

TEST(ProjectFiles, TurnsOnTheProfilesOfItsServicesAlone) {
  const TempFolder folder;
  folder.Write("compose.yaml",
               "services:\n"
               "  os1: {image: 'x:1', profiles: [cluster, debug]}\n"
               "  os2: {image: 'x:1', profiles: [cluster]}\n"
               "  debug: {image: 'x:1', profiles: [debug]}\n"
               "  odd: {image: 'x:1', profiles: [--x]}\n"
               "  plain: {image: 'x:1'}\n");
  const auto on = [&folder](const std::set<std::string>& services) {
    return ProfilesInUse(*LoadProjectFiles(PlaceOf(folder), {}), services);
  };
  EXPECT_THAT(on({"plain", "odd"}), testing::IsEmpty());
  EXPECT_THAT(on({"os1", "os2"}), testing::ElementsAre("cluster"));
  EXPECT_THAT(on({"os2"}), testing::ElementsAre("cluster"));
  EXPECT_THAT(on({"debug"}), testing::ElementsAre("debug"));
  folder.Write(".env", "COMPOSE_PROFILES=always,debug\n");
  EXPECT_THAT(on({"os2"}), testing::ElementsAre("always", "cluster", "debug"));
}

TEST(ProjectFiles, PassesOverWhatOnlyComposeFetches) {
  const TempFolder folder;
  folder.Write("compose.yaml",
               "include:\n  - oci://registry.example/team/monitoring:1\n"
               "  - path: [https://example.com/team/x.git]\n  - git@example.com:team/x.git\n"
               "  - near.yml\n"
               "services:\n  a: {image: 'x:1'}\n"
               "  b: {extends: {file: 'oci://registry.example/base:1', service: b}}\n");
  folder.Write("near.yml", "services: {c: {image: 'x:1'}}\n");
  const auto files = LoadProjectFiles(PlaceOf(folder), {});
  ASSERT_TRUE(files.ok()) << files.status();
  EXPECT_THAT(ServiceNames(*files), testing::ElementsAre("a", "b", "c"));
}

TEST(ProjectFiles, SeesTheOperatorsFolderAndHome) {
  const TempFolder folder;
  folder.Write("compose.yaml",
               "services:\n  a: {image: 'x:1', env_file: [~/a.env, '${PWD}/b.env']}\n");
  folder.Write("ops/a.env", "");
  folder.Write("above/b.env", "");
  ProjectPlace place = PlaceOf(folder);
  place.home = folder.At("ops");
  place.started_in = folder.At("above");
  EXPECT_THAT(Paths(*LoadProjectFiles(place, {{"HOME", "/root"}, {"PWD", "/"}})),
              UnorderedElementsAre(folder.At("compose.yaml"), folder.At("ops/a.env"),
                                   folder.At("above/b.env")));
}

TEST(ProjectFiles, FingerprintFollowsEveryFile) {
  const TempFolder folder;
  folder.Write("compose.yaml", "services: {a: {image: 'x:1', env_file: a.env}}\n");
  const auto print = [&folder] { return LoadProjectFiles(PlaceOf(folder), {})->Fingerprint(); };
  const std::string first = print();
  EXPECT_EQ(print(), first);
  folder.Write(".env", "A=1\n");
  const std::string second = print();
  EXPECT_NE(second, first);
  folder.Write("a.env", "B=1\n");
  EXPECT_NE(print(), second);
}

TEST(ProjectFiles, EndsWhereFilesIncludeEachOther) {
  const TempFolder folder;
  folder.Write("compose.yaml", "include: [compose.yaml]\nservices: {}\n");
  EXPECT_EQ(LoadProjectFiles(PlaceOf(folder), {}).status().code(), StatusCode::kInvalidArgument);
  folder.Write("compose.yaml", "services: {a: {extends: {file: b.yml, service: a}}}\n");
  folder.Write("b.yml", "services: {a: {extends: {file: compose.yaml, service: a}}}\n");
  const auto files = LoadProjectFiles(PlaceOf(folder), {});
  ASSERT_TRUE(files.ok()) << files.status();
  EXPECT_FALSE(FindImageSite(*files, "a").ok());
}

TEST(ProjectFiles, SaysWhatIsMissing) {
  const TempFolder folder;
  EXPECT_EQ(LoadProjectFiles(PlaceOf(folder), {}).status().code(), StatusCode::kNotFound);
  folder.Write("compose.yaml", "include: [none.yml]\n");
  EXPECT_THAT(Message(LoadProjectFiles(PlaceOf(folder), {}).status()),
              testing::HasSubstr("none.yml"));
}

TEST(ProjectFiles, RefusesAliasesThatExpandWithoutBound) {
  std::string doubling = "x:\n- &a0 x\n";
  for (int i = 0; i < 40; ++i) {
    const std::string alias = "*a" + std::to_string(i);
    doubling += "- &a" + std::to_string(i + 1) + " [" + alias + ", " + alias + "]\n";
  }
  const TempFolder folder;
  for (const std::string& text : {std::string("services: {a: {env_file: &e [*e]}}"), doubling}) {
    folder.Write("compose.yaml", text);
    EXPECT_THAT(Message(LoadProjectFiles(PlaceOf(folder), {}).status()),
                testing::HasSubstr("compose.yaml:1:1: a YAML alias"));
  }
}

}  // namespace
}  // namespace drover::agent
