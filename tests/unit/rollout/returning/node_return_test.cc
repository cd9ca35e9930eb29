// The return of one node in a rolling upgrade or restart.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/safeguards.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout {
namespace {

using testing::Harness;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

class NodeReturnTest : public ::testing::Test {
 protected:
  NodeReturnTest() {
    testing::AllowReturns(world_);
    for (auto& [key, project] : world_.projects) project.services[0].backup.emplace();
  }

  Plan MakeIt() const {
    return MakePlan(PlanId("7f3c9a1e"), request_, testing::HealthySpec(), world_, {}).value();
  }

  Harness FailingAt(size_t position) {
    Harness h(MakeIt(), world_);
    node_ = h.rollout().plan->members[position].name;
    h.members[node_].boot = Harness::Member::Boot::kCrashes;
    h.Ask(Request::kStart);
    return h;
  }

  template <typename Wanted>
  static const Wanted* Ordered(const Outstanding& action) {
    const auto* start = std::get_if<StartOperation>(&action.action);
    return start == nullptr ? nullptr : std::get_if<Wanted>(&start->order.verb);
  }

  World world_ = testing::HealthyWorld();
  PlanRequest request_ = testing::UpgradeRequest();
  std::string node_;
};

TEST_F(NodeReturnTest, EachNodeServesAgainAndResumeCompletes) {
  for (const size_t run : {0U, 1U, 2U, 3U, 4U, 5U}) {
    if (run == 3) {
      request_.kind = Kind::kRestart;
      request_.to_version.clear();
    }
    Harness h = FailingAt(run % 3);
    h.Run();
    ASSERT_TRUE(HasReturned(h.rollout())) << run << ": " << h.rollout().reason;
    EXPECT_TRUE(h.members[node_].running);
    EXPECT_THAT(h.members[node_].file_image, ::testing::EndsWith(testing::kOld));
    EXPECT_TRUE(h.settings.empty());
    h.Ask(Request::kResume);
    h.Run();
    EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
    EXPECT_EQ(h.Count("CopyVolume " + node_), 2);
    for (const MemberState& m : h.rollout().members) {
      EXPECT_EQ(m.return_backup.state(), ReturnBackup::State::kReleased);
      EXPECT_FALSE(m.backup.taken());
    }
  }
}

TEST_F(NodeReturnTest, SaysWhenOpenSearchWouldRefuseTheOldVersion) {
  Harness h = FailingAt(2);
  h.Run([&] { return h.state(node_).step == MemberStep::kUp; });
  h.world.cluster.indices.front().created_version = testing::kNew;
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("the index logs was created by a newer version"));
  EXPECT_EQ(h.Count("RestoreContainer " + node_), 0);
}

TEST_F(NodeReturnTest, AVoteMayBeForgottenOnlyIfTheOthersHaveAClusterManager) {
  for (const NodeUse expected : {NodeUse::kJoin, NodeUse::kVote}) {
    Harness h = FailingAt(0);
    h.Run([&] { return h.state(node_).step == MemberStep::kFailed; });
    std::optional<NodeUse> forbidden;
    h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
      if (const auto* restore = Ordered<RestoreContainer>(action)) forbidden = restore->unless;
      if (expected == NodeUse::kJoin || !std::holds_alternative<ObserveWorld>(action.action))
        return {};
      World down;
      down.cluster_error = "no cluster manager";
      return Observed{action.id, down};
    };
    h.Run([&] { return forbidden.has_value(); });
    EXPECT_EQ(forbidden, expected);
  }
}

TEST_F(NodeReturnTest, AFailedBackupPausesOnce) {
  Harness h = FailingAt(0);
  h.members[node_].boot = {};
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    if (Ordered<CopyVolume>(action) == nullptr || action.member != 0) return {};
    OperationEnd end;
    end.state = OperationState::kFailed;
    end.message = "no space";
    return OperationEnded{action.id, end};
  };
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("no space"));
  EXPECT_TRUE(h.members[node_].running);
  EXPECT_EQ(h.members[node_].running_version, testing::kOld);
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.KindsSaid(), ::testing::Contains("member.no_return"));
}

TEST_F(NodeReturnTest, ThePlanNamesTheNodesThatCannotReturn) {
  testing::Project(world_, "h1").services[0].return_obstacle = "its policy lacks CopyVolume";
  world_.projects[{"h2", "search"}].services[0].backup = {.copied_bytes = uint64_t{4} << 30};
  EXPECT_THAT(DescribeMissingReturns(MakeIt()),
              UnorderedElementsAre(
                  HasSubstr("os-2: too much of the data cannot be backed up with hard links"),
                  HasSubstr("os-1: its policy lacks CopyVolume")));
  Harness h = FailingAt(2);
  h.Run();
  EXPECT_EQ(h.Count("CopyVolume os-1") + h.Count("CopyVolume os-2"), 0);
}

TEST_F(NodeReturnTest, AnAbortEndsIfTheClusterWentDownAfterItsSettingsWereSeenRestored) {
  Harness h = FailingAt(0);
  bool is_lost = true;
  bool is_down = false;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (std::holds_alternative<PutSettings>(action.action) &&
        (is_down || std::exchange(is_lost, false)))
      return CallEnded{action.id, "no answer"};
    if (!is_down || !std::holds_alternative<ObserveWorld>(action.action)) return std::nullopt;
    World world = h.Now();
    world.cluster = {};
    world.cluster_error = "no answer";
    return Observed{action.id, world};
  };
  h.Run();
  ASSERT_TRUE(HasReturned(h.rollout()));
  is_down = true;
  h.Ask(Request::kAbort);
  h.Run([&h, until = h.now() + Millis(60'000)] { return h.now() > until; });
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
}

TEST_F(NodeReturnTest, TheCauseIsNamedIfTheContainerExitsBeforeComposeReturns) {
  Harness h = FailingAt(0);
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (std::holds_alternative<ReadLog>(action.action))
      return LogSeen{action.id, {"Unrecognized VM option 'X'"}};
    if (Ordered<UpService>(action) == nullptr || h.state(node_).failure) return std::nullopt;
    OperationEnd end;
    end.state = OperationState::kFailed;
    end.message = "is restarting";
    return OperationEnded{action.id, end};
  };
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("is restarting: Unrecognized VM option 'X'"));
}

TEST_F(NodeReturnTest, ALateReportOfTheFailedContainerDoesNotFailItsSuccessor) {
  request_.leave_failed = true;
  Harness h = FailingAt(0);
  h.Run();
  const std::optional<ContainerView> failed = h.members[node_].container;
  h.Advance(Millis(60'000));
  h.members[node_].boot = Harness::Member::Boot::kHangs;
  h.Ask(Request::kResume);
  h.Run([&] { return h.state(node_).step == MemberStep::kJoined; });
  ASSERT_NE(h.state(node_).container, failed.value().id);
  int late = 0;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ReadContainer>(action.action)) return std::nullopt;
    ++late;
    return ContainerSeen{action.id, true, failed};
  };
  h.Run([&] { return late == 2; });
  EXPECT_EQ(h.state(node_).step, MemberStep::kJoined) << h.rollout().reason;
}

TEST_F(NodeReturnTest, AnOptionLeavesTheNode) {
  request_.leave_failed = true;
  Harness h = FailingAt(0);
  h.Run();
  EXPECT_FALSE(h.members[node_].running);
  EXPECT_EQ(h.Count("CopyVolume " + node_), 0);
}

}  // namespace
}  // namespace drover::rollout
