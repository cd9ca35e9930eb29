#include "agent/compose/project/discovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr char kMinimal[] = "services: {a: {image: 'x:1'}}\n";

class Discovery : public testing::Test {
 protected:
  Discovered Look(const std::vector<ContainerSummary>& containers) {
    const auto policy = Policy::Parse("project_roots: [" + folder_.At("srv") + "]\n", "p");
    EXPECT_TRUE(policy.ok());
    return DiscoverProjects(*policy, containers, {});
  }
  std::vector<ProjectPlace> Find(const std::vector<ContainerSummary>& containers = {}) {
    return Look(containers).projects;
  }
  std::vector<std::string> Names(const std::vector<ProjectPlace>& places) {
    std::vector<std::string> names;
    for (const ProjectPlace& place : places) names.push_back(place.name);
    return names;
  }
  ContainerSummary Container(const std::string& project, const std::string& folder,
                             const std::string& files) {
    ContainerSummary c;
    c.labels = {{kProjectLabel, project},
                {kWorkingDirLabel, folder_.At(folder)},
                {kConfigFilesLabel, files},
                {kVersionLabel, "1.29.2"}};
    return c;
  }

  TempFolder folder_;
};

TEST_F(Discovery, FindsFoldersUpToThreeLevelsDown) {
  folder_.Write("srv/One/compose.yaml", kMinimal);
  folder_.Write("srv/a/two/docker-compose.yml", kMinimal);
  folder_.Write("srv/a/b/three/docker-compose.yaml", kMinimal);
  folder_.Write("srv/a/b/c/four/compose.yml", kMinimal);
  folder_.Write("srv/.git/five/compose.yml", kMinimal);
  folder_.Write("elsewhere/six/compose.yml", kMinimal);
  std::filesystem::create_directory_symlink(folder_.At("elsewhere"), folder_.At("srv/link"));
  EXPECT_THAT(Names(Find()), ElementsAre("one", "three", "two"));
}

TEST_F(Discovery, TakesTheFilesThatComposeWouldTake) {
  folder_.Write("srv/p/compose.yaml", kMinimal);
  folder_.Write("srv/p/docker-compose.yml", kMinimal);
  folder_.Write("srv/p/compose.override.yml", kMinimal);
  const auto places = Find();
  ASSERT_EQ(places.size(), 1u);
  EXPECT_THAT(places[0].files, ElementsAre(folder_.At("srv/p/compose.yaml"),
                                           folder_.At("srv/p/compose.override.yml")));
}

TEST_F(Discovery, TakesTheNameThatComposeWouldTake) {
  folder_.Write("srv/My Proj_1.x/compose.yaml", kMinimal);
  folder_.Write("srv/b/compose.yaml", "name: written\nservices: {}\n");
  folder_.Write("srv/c/compose.yaml", "name: written-too\nservices: {}\n");
  folder_.Write("srv/c/.env", "COMPOSE_PROJECT_NAME=by-env\n");
  folder_.Write("srv/d/compose.yaml", "name: x-${N:-1}\nservices: {}\n");
  EXPECT_THAT(Names(Find()), ElementsAre("by-env", "myproj_1x", "written", "x-1"));
}

TEST_F(Discovery, HonoursComposeFile) {
  folder_.Write("srv/p/compose.yaml", kMinimal);
  folder_.Write("srv/p/.env", "COMPOSE_FILE=compose.yaml:prod.yaml\n");
  EXPECT_THAT(Find()[0].files,
              ElementsAre(folder_.At("srv/p/compose.yaml"), folder_.At("srv/p/prod.yaml")));
}

TEST_F(Discovery, BelievesTheContainersLabels) {
  folder_.Write("srv/p/compose.yaml", kMinimal);
  folder_.Write("srv/p/a.yml", kMinimal);
  folder_.Write("srv/p/b.yml", kMinimal);
  const auto places = Find({Container("named", "srv/p", "a.yml," + folder_.At("srv/p/b.yml"))});
  ASSERT_EQ(places.size(), 1u);
  EXPECT_EQ(places[0].name, "named");
  EXPECT_EQ(places[0].made_by, "1.29.2");
  EXPECT_THAT(places[0].files, ElementsAre(folder_.At("srv/p/a.yml"), folder_.At("srv/p/b.yml")));
}

TEST_F(Discovery, PrefersOverridesAsComposeDoes) {
  folder_.Write("srv/p/compose.yaml", kMinimal);
  folder_.Write("srv/p/compose.override.yaml", kMinimal);
  folder_.Write("srv/p/compose.override.yml", kMinimal);
  EXPECT_THAT(Find()[0].files, ElementsAre(folder_.At("srv/p/compose.yaml"),
                                           folder_.At("srv/p/compose.override.yml")));
}

TEST_F(Discovery, SaysWhereTwoProjectsHaveOneName) {
  folder_.Write("srv/x/p/compose.yaml", kMinimal);
  folder_.Write("srv/y/p/compose.yaml", kMinimal);
  const auto places = Find();
  ASSERT_EQ(places.size(), 2u);
  EXPECT_EQ(places[0].error, "");
  EXPECT_THAT(places[1].error, HasSubstr("the same name p"));
}

// docker-compose -f deploy/docker-compose.yml -f deploy/production.yml --env-file production.env up
TEST_F(Discovery, LabelsOfV1AreRelativeToWhereItWasStarted) {
  folder_.Write("srv/p/deploy/docker-compose.yml", kMinimal);
  folder_.Write("srv/p/deploy/production.yml", kMinimal);
  folder_.Write("srv/p/production.env", "");
  ContainerSummary container =
      Container("p", "srv/p/deploy", "deploy/docker-compose.yml,deploy/production.yml");
  container.labels[kEnvironmentFileLabel] = "production.env";
  ProjectPlace place = Find({container})[0];
  EXPECT_EQ(place.error, "");
  EXPECT_EQ(place.working_dir, folder_.At("srv/p/deploy"));
  EXPECT_EQ(place.started_in, folder_.At("srv/p"));
  EXPECT_THAT(place.files, ElementsAre(folder_.At("srv/p/deploy/docker-compose.yml"),
                                       folder_.At("srv/p/deploy/production.yml")));
  EXPECT_THAT(place.env_files, ElementsAre(folder_.At("srv/p/production.env")));
  // Until 1.27 env files were relative to the project's folder.
  container.labels[kVersionLabel] = "1.27.4";
  EXPECT_THAT(Find({container})[0].error, HasSubstr(folder_.At("srv/p/deploy/production.env")));
  folder_.Write("srv/p/deploy/production.env", "");
  EXPECT_EQ(Find({container})[0].error, "");
}

TEST_F(Discovery, V1MayHaveBeenStartedBelowOrWithAnotherFolder) {
  folder_.Write("srv/p/docker-compose.yml", kMinimal);
  folder_.Write("srv/p/deploy/more.yml", kMinimal);
  ProjectPlace place = Find({Container("p", "srv/p", "../../docker-compose.yml")})[0];
  EXPECT_EQ(place.error, "");
  EXPECT_THAT(place.files, ElementsAre(folder_.At("srv/p/docker-compose.yml")));
  // --project-directory .
  place = Find({Container("p", "srv/p", "deploy/more.yml,docker-compose.yml")})[0];
  EXPECT_EQ(place.error, "");
  EXPECT_EQ(place.started_in, "");
  EXPECT_THAT(place.files, ElementsAre(folder_.At("srv/p/deploy/more.yml"),
                                       folder_.At("srv/p/docker-compose.yml")));
}

TEST_F(Discovery, ACopyOfTheFolderIsNoRival) {
  const std::string text = "name: search\n" + std::string(kMinimal);
  folder_.Write("srv/search/compose.yaml", text);
  folder_.Write("srv/search.bak/compose.yaml", text);
  const auto places =
      Find({Container("search", "srv/search", folder_.At("srv/search/compose.yaml"))});
  ASSERT_EQ(places.size(), 1u);
  EXPECT_EQ(places[0].error, "");
  EXPECT_EQ(places[0].working_dir, folder_.At("srv/search"));
}

TEST_F(Discovery, AFolderReachedByALinkIsOneProject) {
  folder_.Write("srv/search/compose.yaml", kMinimal);
  std::filesystem::create_directory_symlink(folder_.At("srv/search"), folder_.At("opt"));
  ContainerSummary one = Container("search", "srv/search", folder_.At("srv/search/compose.yaml"));
  ContainerSummary two = Container("search", "opt", folder_.At("opt/compose.yaml"));
  one.labels[kServiceLabel] = two.labels[kServiceLabel] = "a";
  const Discovered found = Look({one, two});
  ASSERT_EQ(found.projects.size(), 1u);
  EXPECT_EQ(found.projects[0].error, "");
  EXPECT_EQ(found.services.at({"search", "a"}).error, "");
}

TEST_F(Discovery, SaysWhichRunningProjectIsNotBelowTheRoots) {
  folder_.Write("elsewhere/p/compose.yaml", kMinimal);
  folder_.Write("srv/z/compose.yaml", kMinimal);
  const auto places = Find({Container("p", "elsewhere/p", "compose.yaml")});
  ASSERT_EQ(places.size(), 2u);
  EXPECT_EQ(places[0].name, "z");
  EXPECT_FALSE(places[1].ours);
  EXPECT_THAT(places[1].error,
              HasSubstr("project p runs here, but its directory " + folder_.At("elsewhere/p") +
                        " is not under project_roots: "));
}

TEST(ProjectName, IsNormalizedAsComposeDoes) {
  EXPECT_EQ(NormalizeProjectName("My Proj_1.x-"), "myproj_1x-");
  EXPECT_EQ(NormalizeProjectName("_-a"), "a");
  EXPECT_EQ(NormalizeProjectName("..."), "");
}

}  // namespace
}  // namespace drover::agent
