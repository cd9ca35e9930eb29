// Nodes are added to and removed from the cluster during and after an upgrade.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/control.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using testing::Harness;
using ::testing::HasSubstr;

const MemberSpec kFourth{"h4", "search", "opensearch", ""};

// os-4 on h4 joins; the cluster file lists it if `listed`.
void AddFourthNode(Harness& h, const std::string& version, bool listed) {
  NodeView node = testing::Node(h.world, "os-3");
  node.id = "id-4";
  node.name = "os-4";
  node.data_paths = {"/usr/share/opensearch/data"};
  h.world.cluster.nodes.push_back(node);
  HostView host = h.world.hosts.back();
  host.name = "h4";
  h.world.hosts.push_back(host);
  ProjectView project = testing::Project(h.world, "h3");
  ServiceView& service = project.services.front();
  service.environment["node.name"] = "os-4";
  service.image = std::string(testing::kImage) + ":" + version;
  if (service.container) service.container->image = service.image;
  Harness::Member& member = h.members["os-4"];
  member.file_image = service.image;
  member.running_version = member.opened = version;
  member.container = service.container;
  h.world.projects[{"h4", "search"}] = project;
  ClusterSpec file = testing::HealthySpec();
  if (listed) file.members.push_back(kFourth);
  h.world.applied_file = file;
}

void RemoveNode(Harness& h, const PlannedMember& node) {
  h.members.at(node.name).running = false;
  for (ShardView& shard : h.world.cluster.shards) {
    if (shard.node_id == node.node_id) shard.node_id = "id-1";
  }
  // The owner has excluded it from voting first, which leaves one voter of two nodes.
  h.world.cluster.last_committed_config = h.world.cluster.last_accepted_config = {"id-2"};
  ClusterSpec file = testing::HealthySpec();
  std::erase_if(file.members, [&](const MemberSpec& member) { return member.host == node.host; });
  h.world.applied_file = file;
}

Harness Upgraded() {
  Harness h;
  h.Ask(Request::kStart);
  h.Run();
  return h;
}

std::string Blocks(const Plan& plan) {
  std::string text;
  for (const CheckResult& check : plan.checks) {
    if (check.verdict == Verdict::kBlock) text += check.id + ": " + check.evidence + "\n";
  }
  return text;
}

TEST(MembershipTest, AnUpgradeThatLeavesAnAddedNodeOnTheOldVersionFails) {
  Harness h = testing::PausedRoll();
  AddFourthNode(h, testing::kOld, true);
  h.Ask(Request::kApprove);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("os-4 is at 2.17.1"));
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("after the plan was made: os-4")));
}

TEST(MembershipTest, AnAddedNodeOfTheNewVersionIsCounted) {
  Harness h = testing::PausedRoll();
  AddFourthNode(h, testing::kNew, true);
  h.Ask(Request::kApprove);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.rollout().outcome, Contains("versions: all 4 nodes at 2.19.1"));
}

TEST(MembershipTest, ARemovedNodeIsNotStartedAgain) {
  Harness h = testing::PausedRoll();
  const PlannedMember removed = h.rollout().plan->members[1];
  RemoveNode(h, removed);
  h.Ask(Request::kApprove);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.Count("UpService " + removed.name), 0);
  EXPECT_THAT(h.rollout().outcome, Contains("versions: all 2 nodes at 2.19.1"));
}

TEST(MembershipTest, ANodeThatOnlyLeftTheFileIsNotStopped) {
  Harness h = testing::PausedRoll();
  const PlannedMember unlisted = h.rollout().plan->members[1];
  RemoveNode(h, unlisted);
  h.members.at(unlisted.name).running = true;
  h.Ask(Request::kApprove);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("no longer in the cluster file"));
  EXPECT_EQ(h.Count("StopService " + unlisted.name), 0);
}

TEST(MembershipTest, AFullClusterRestartDoesNotLeaveANodeRunning) {
  Harness h = testing::FullStop();
  h.Run([&] { return h.rollout().phase == Phase::kRolling; });
  AddFourthNode(h, testing::kOld, false);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("os-4 is in the cluster, but not in the plan"));
  EXPECT_EQ(h.most_down, 0U);
}

TEST(MembershipTest, ARollbackFromTheSnapshotIncludesAnAddedNode) {
  for (const char* version : {testing::kOld, testing::kNew}) {
    Harness h = Upgraded();
    AddFourthNode(h, version, true);
    const auto plan = testing::UndoOf(h, 3);
    ASSERT_TRUE(plan.ok()) << plan.status();
    EXPECT_EQ(Blocks(*plan), "");
    Harness back = testing::Back(h, *plan);
    back.Ask(Request::kStart);
    back.Run();
    EXPECT_EQ(back.rollout().phase, Phase::kRolledBack) << back.rollout().reason;
    EXPECT_EQ(back.Count("SetAsideVolume os-4"), 1);
    EXPECT_EQ(back.members.at("os-4").running_version, testing::kOld);

    const Plan revert =
        DraftRevert(PlanId("revert"), back.rollout(), h.rollout(), back.rollout().plan->spec);
    const auto added = std::ranges::find(revert.members, "os-4", &PlannedMember::name);
    ASSERT_NE(added, revert.members.end());
    EXPECT_EQ(revert.TargetOf(*added), version);
  }
}

TEST(MembershipTest, AnAddedNodeStartsEmptyBesideTheOfflineBackups) {
  Harness h = testing::FullStop();
  h.Run();
  AddFourthNode(h, testing::kNew, true);
  const auto plan = testing::UndoOf(h, 2);
  ASSERT_TRUE(plan.ok()) << plan.status();
  for (const PlannedMember& member : plan->members) {
    EXPECT_EQ(member.volume, member.added ? VolumeChange::kSetAside : VolumeChange::kRestore);
  }
}

TEST(MembershipTest, AnUnlistedNodeBlocksARollback) {
  Harness h = Upgraded();
  AddFourthNode(h, testing::kOld, false);
  const auto plan = testing::UndoOf(h, 3);
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(Blocks(*plan), HasSubstr("B9: node os-4 is in the cluster, but not in the plan"));
}

TEST(MembershipTest, TheNodesOfAClusterThatDoesNotAnswerAreNotChecked) {
  Harness h = Upgraded();
  const auto plan = testing::UndoOf(h, 3);
  ASSERT_TRUE(plan.ok()) << plan.status();
  h.world.cluster_error = "connection refused";
  const std::vector<CheckResult> checks = RunUndoChecks(*plan, h.world);
  EXPECT_EQ(FindCheck(checks, "B9")->verdict, Verdict::kNotChecked);
}

TEST(MembershipTest, ANodeAddedAfterTheChecksStopsARollbackBeforeAnyVolumeIsTouched) {
  const Harness h = Upgraded();
  const auto plan = testing::UndoOf(h, 3);
  ASSERT_TRUE(plan.ok()) << plan.status();
  Harness back = testing::Back(h, *plan);
  back.Ask(Request::kStart);
  back.Run([&] { return back.rollout().phase != Phase::kChecking; });
  AddFourthNode(back, testing::kNew, true);
  back.Run();
  EXPECT_EQ(back.rollout().phase, Phase::kPaused);
  EXPECT_THAT(back.rollout().reason, HasSubstr("h4/search/opensearch was added"));
  EXPECT_EQ(back.most_down, 0U);
}

TEST(MembershipTest, ARollbackFromTheSnapshotLeavesOutARemovedNode) {
  Harness h = testing::FullStop();
  h.Run();
  const PlannedMember removed = h.rollout().plan->members.front();
  RemoveNode(h, removed);
  h.world.projects.at({removed.host, "search"}).error = "no such project";
  const auto plan = testing::UndoOf(h);
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(plan->request.tier, 3) << "the volume backups need every node";
  EXPECT_EQ(plan->members.size(), 2U);
  EXPECT_EQ(Blocks(*plan), "");
}

TEST(MembershipTest, ABootstrapListOfMostlyRemovedNodesBlocks) {
  Harness h = Upgraded();
  h.members.at("os-2").running = h.members.at("os-3").running = false;
  ClusterSpec file = testing::HealthySpec();
  file.members.resize(1);
  h.world.applied_file = file;
  const auto plan = testing::UndoOf(h, 3);
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ(Blocks(*plan), "");
  Plan open = testing::StartingOpen(*plan);
  open.checks = RunUndoChecks(open, testing::Told(h.Now()));
  EXPECT_THAT(Blocks(open), HasSubstr("half or more of these are not nodes"));
}

}  // namespace
}  // namespace drover::rollout
