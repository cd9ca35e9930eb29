// The lines that `drover snapshot setup` prints, for what there is.
#include "controller/rollout/planning/snapshots/repository_setup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

constexpr char kFile[] = "/srv/search/docker-compose.yml";

// As most public Compose files are: no path.repo, no folder for snapshots.
World Bare() {
  World world = HealthyWorld();
  world.repository = {};
  for (NodeView& node : world.cluster.nodes) node.repo_paths.clear();
  for (auto& [key, project] : world.projects) {
    project.services.front().container->mounts.pop_back();
  }
  return world;
}

ClusterSpec NamesNone() {
  ClusterSpec spec = HealthySpec();
  spec.snapshot = {};
  return spec;
}

RepositorySetup Prepared(const World& world, const ClusterSpec& spec = NamesNone(),
                         const SetupRequest& request = {},
                         const std::vector<RepositoryView>& others = {}) {
  StatusOr<RepositorySetup> setup = PlanRepository(request, spec, world, others);
  EXPECT_TRUE(setup.ok()) << setup.status().ToString();
  return setup.ok() ? *setup : RepositorySetup();
}

TEST(RepositorySetupTest, EachHostGetsItsLinesAndTheClusterFileOne) {
  const RepositorySetup setup = Prepared(Bare());
  EXPECT_FALSE(setup.ready);
  ASSERT_THAT(setup.files, SizeIs(7));
  EXPECT_EQ(setup.files[0],
            (FileLines{"h1", kFile, "services: opensearch: environment:", {"- path.repo=/snap"}}));
  EXPECT_EQ(
      setup.files[1],
      (FileLines{
          "h1", kFile, "services: opensearch: volumes:", {"- /mnt/search-prod-snapshots:/snap"}}));
  EXPECT_EQ(setup.files[4].host, "h3");
  EXPECT_EQ(setup.files[6].host, "");
  EXPECT_THAT(
      setup.files[6].lines,
      ElementsAre(
          "snapshot: {repository: backups, type: fs, location: /snap, upgrade_folder: auto}"));
  EXPECT_THAT(setup.findings, Contains(HasSubstr("one directory that h1, h2 and h3 share")));
  EXPECT_THAT(setup.next, Contains(HasSubstr("uid 1000")));
  EXPECT_THAT(setup.next, Contains(HasSubstr("drover cluster apply FILE")));
  EXPECT_THAT(setup.next.back(), HasSubstr("drover restart search-prod"));
}

// What it prints is what P17 asks for.
TEST(RepositorySetupTest, WhoeverFollowsItCanUpgrade) {
  World world = Bare();
  const RepositorySetup setup = Prepared(world);
  for (auto& [key, project] : world.projects) {
    project.services.front().container->mounts.push_back(
        {"bind", "", "/mnt/search-prod-snapshots", "/snap", false});
  }
  for (NodeView& node : world.cluster.nodes) node.repo_paths = {"/snap"};
  const CheckResult result = testing::RunOne("P17", world, HealthySpec());
  EXPECT_EQ(result.verdict, Verdict::kNotChecked) << result.evidence;
}

TEST(RepositorySetupTest, OneHostNeedsNoSharedFolderAndHearsWhatThatMeans) {
  World world = Bare();
  ClusterSpec spec = NamesNone();
  // Three services of one project.
  ProjectView& project = testing::Project(world, "h1");
  for (int i = 2; i <= 3; ++i) {
    const std::string host = "h" + std::to_string(i);
    ServiceView service = testing::Project(world, host).services.front();
    service.name = "os" + std::to_string(i);
    project.services.push_back(service);
    spec.members[static_cast<size_t>(i - 1)] = {"h1", "search", service.name, ""};
  }
  const RepositorySetup setup = Prepared(world, spec);
  ASSERT_THAT(setup.files, SizeIs(7));
  EXPECT_EQ(
      setup.files[3],
      (FileLines{"h1", kFile, "services: os2: volumes:", {"- /srv/search-prod-snapshots:/snap"}}));
  EXPECT_THAT(setup.findings,
              Contains(AllOf(HasSubstr("all nodes are on h1"), HasSubstr("lost with the host"))));
  EXPECT_THAT(setup.next, Contains(HasSubstr("mkdir -p /srv/search-prod-snapshots   # on h1")));
}

TEST(RepositorySetupTest, AFolderThatAllContainersHaveIsTaken) {
  World world = Bare();
  for (auto& [key, project] : world.projects) {
    auto& mounts = project.services.front().container->mounts;
    mounts.push_back(
        {"bind", "", "/srv/opensearch.yml", "/usr/share/opensearch/config/opensearch.yml", false});
    mounts.push_back({"bind", "", "/nfs/backup", "/backup", false});
  }
  const RepositorySetup setup = Prepared(world);
  ASSERT_THAT(setup.files, SizeIs(4));
  EXPECT_THAT(setup.files[0].lines, ElementsAre("- path.repo=/backup"));
  EXPECT_THAT(setup.files[3].lines, ElementsAre(HasSubstr("location: /backup")));
  EXPECT_THAT(setup.findings, Contains(HasSubstr("/nfs/backup is assumed to be a directory")));
}

// It has the same name on every host, and is not the same.
TEST(RepositorySetupTest, AVolumeOfEachHostIsNoSharedFolder) {
  World world = Bare();
  for (auto& [key, project] : world.projects) {
    project.services.front().container->mounts.push_back(
        {"volume", "search_backup", "/var/lib/docker/volumes/search_backup/_data", "/backup",
         false});
  }
  const RepositorySetup setup = Prepared(world);
  ASSERT_THAT(setup.files, SizeIs(7));
  EXPECT_THAT(setup.files[1].lines, ElementsAre("- /mnt/search-prod-snapshots:/snap"));
}

// Compose takes no two mounts at one place.
TEST(RepositorySetupTest, APlaceThatIsTakenIsLeftAlone) {
  World world = Bare();
  ProjectView& project = testing::Project(world, "h2");
  project.services.front().container->mounts.push_back({"bind", "", "/srv/other", "/snap", false});
  const RepositorySetup setup = Prepared(world, NamesNone(), {"fs", "/mnt/nas"});
  ASSERT_THAT(setup.files, SizeIs(7));
  for (size_t i = 1; i < 6; i += 2) {
    EXPECT_THAT(setup.files[i].lines, ElementsAre("- /mnt/nas:/snapshots"));
  }
}

TEST(RepositorySetupTest, APathRepoThatIsThereKeepsItsFolders) {
  World world = Bare();
  for (NodeView& node : world.cluster.nodes) node.repo_paths = {"/old"};
  const RepositorySetup setup = Prepared(world, HealthySpec());
  ASSERT_FALSE(setup.files.empty());
  EXPECT_THAT(setup.files[0].lines, ElementsAre("- path.repo=/old,/snap"));
  EXPECT_THAT(setup.next, Contains(HasSubstr("remove the old path.repo")));
}

TEST(RepositorySetupTest, WhatTheFilesHaveAlreadyComesByARestart) {
  World world = Bare();
  for (auto& [key, project] : world.projects) {
    ServiceView& service = project.services.front();
    service.environment["path.repo"] = "/snap";
    service.differences = {{DifferenceKind::kMount, "/snap", "", "/srv/snap"},
                           {DifferenceKind::kVariable, "path.repo", "", "set"}};
  }
  const RepositorySetup setup = Prepared(world, HealthySpec());
  EXPECT_THAT(setup.files, IsEmpty());
  EXPECT_THAT(setup.findings, Contains(HasSubstr("/srv/snap is assumed to be a directory")));
  EXPECT_THAT(setup.next, ElementsAre(HasSubstr("drover restart search-prod")));
}

TEST(RepositorySetupTest, NothingIsMissing) {
  const RepositorySetup setup = Prepared(HealthyWorld(), HealthySpec());
  EXPECT_TRUE(setup.ready);
  EXPECT_THAT(setup.files, IsEmpty());
  EXPECT_THAT(setup.findings, ElementsAre(HasSubstr("verified by 3 of 3 nodes")));
}

TEST(RepositorySetupTest, ARepositoryThatTheClusterKnowsNeedsOneLine) {
  RepositoryView nightly = HealthyWorld().repository;
  nightly.name = "nightly";
  RepositoryView foreign = nightly;
  foreign.name = "foreign";
  foreign.settings["readonly"] = "true";
  World world = HealthyWorld();
  world.repository = {};
  const RepositorySetup setup = Prepared(world, NamesNone(), {}, {foreign, nightly});
  ASSERT_THAT(setup.files, SizeIs(1));
  EXPECT_THAT(setup.files[0].lines,
              ElementsAre("snapshot: {repository: nightly, upgrade_folder: auto}"));
}

TEST(RepositorySetupTest, ABucketNeedsThePlugin) {
  World world = Bare();
  const RepositorySetup with = Prepared(world, NamesNone(), {"s3", "search-backups"});
  ASSERT_THAT(with.files, SizeIs(1));
  EXPECT_THAT(with.files[0].lines,
              ElementsAre("snapshot: {repository: backups, type: s3, bucket: search-backups, "
                          "base_path: search-prod, upgrade_folder: auto}"));
  for (NodeView& node : world.cluster.nodes) node.plugins->clear();
  const RepositorySetup without = Prepared(world, NamesNone(), {"s3", ""});
  EXPECT_THAT(without.files, IsEmpty());
  EXPECT_THAT(without.next, Contains(HasSubstr("--type fs")));
  EXPECT_THAT(without.next, Contains(HasSubstr("drover restart search-prod --image REF")));
}

TEST(RepositorySetupTest, APlaceThatIsNoneIsAnError) {
  for (const SetupRequest& request :
       {SetupRequest{"", "snapshots"}, SetupRequest{"fs", "/a:/b"}, SetupRequest{"fs", "/a b"},
        SetupRequest{"s3", "My Bucket"}, SetupRequest{"nfs", ""}}) {
    const auto setup = PlanRepository(request, NamesNone(), Bare(), {});
    EXPECT_EQ(setup.status().code(), StatusCode::kInvalidArgument) << request.place;
  }
  EXPECT_THAT(Prepared(Bare(), NamesNone(), {"fs", "/mnt/nas"}).files[1].lines,
              ElementsAre("- /mnt/nas:/snap"));
}

}  // namespace
}  // namespace drover::rollout
