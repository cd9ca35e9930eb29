// The step that each command takes in each situation.
#include "controller/rollout/route/route.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "controller/rollout/route/situation.h"

namespace drover::rollout {
namespace {

// An upgrade of three nodes from 2.19.1 to the image os:2.19.4-a, which alice has started.
class RouteTest : public ::testing::Test {
 protected:
  static constexpr char kOld[] = "os:2.19.1", kNew[] = "os:2.19.4-a";

  struct Row {
    PlanRequest goal;
    std::string route;  // as Describe puts it
  };

  RouteTest() {
    plan_->request = Upgrade();
    plan_->from_version = "2.19.1";
    for (const std::string host : {"h1", "h2", "h3"}) {
      PlannedMember& planned = plan_->members.emplace_back();
      planned.name = planned.host = host;
      planned.project = "p";
      planned.service = "os";
      planned.from_image = kOld;
      planned.to_image = kNew;
      nodes_.push_back({.member = {host, "p", "os", ""}, .name = host, .has_agent = true});
      Run(nodes_.size() - 1, kOld);
    }
    upgrade_.id = RolloutId("up");
    upgrade_.plan = plan_;
    upgrade_.members.resize(nodes_.size());
    upgrade_.phase = Phase::kRolling;
  }

  static PlanRequest Upgrade(const std::string& version = "2.19.4",
                             const std::string& image = kNew) {
    PlanRequest goal;
    goal.to_version = version;
    goal.image = image;
    return goal;
  }
  static PlanRequest FixedBuild() { return Upgrade("2.19.4", "os:2.19.4-b"); }
  static PlanRequest NewerPatch() { return Upgrade("2.19.5", ""); }
  static PlanRequest Goal(Kind kind, bool repair = false) {
    PlanRequest goal;
    goal.kind = kind;
    goal.repair = repair;
    return goal;
  }
  static PlanRequest Restart() { return Goal(Kind::kRestart); }
  static PlanRequest Rollback() { return Goal(Kind::kRollback); }
  static PlanRequest Repair() { return Goal(Kind::kRestart, /*repair=*/true); }

  void Run(size_t node, const std::string& image) {
    nodes_[node].image = nodes_[node].file_image = image;
    nodes_[node].version = ParseVersion(image == kOld ? "2.19.1" : "2.19.4");
  }
  void UpgradeNode(size_t node) {
    Run(node, kNew);
    upgrade_.members[node].node.NewImageSeen();
    upgrade_.members[node].step = MemberStep::kDone;
    situation_.rollback = node == 0 ? RollbackMethod::kReplicas : RollbackMethod::kSnapshot;
    situation_.first_snapshot = SnapshotOrigin{"up", "", "2.19.1", "2.19.4", {}, {}};
  }
  void Pause(PauseCause cause, const std::string& by = "") {
    upgrade_.phase = Phase::kPaused;
    upgrade_.holds = {{.cause = cause, .by = by}};
  }
  void FailFirstNode() {
    upgrade_.members[0].step = MemberStep::kFailed;
    upgrade_.members[0].failure.emplace().cause = health::Cause::kCrashed;
    Pause(PauseCause::kFailure);
  }
  void Finish() {
    for (size_t i = 0; i < nodes_.size(); ++i) UpgradeNode(i);
    upgrade_.phase = Phase::kSucceeded;
    situation_.first_snapshot.reset();
  }
  void AddRollback(Phase phase) {
    auto plan = std::make_shared<Plan>(*plan_);
    plan->request = Rollback();
    plan->request.strategy = Strategy::kFull;
    plan->undo.emplace().rollout = "up";
    plan->undo->tier = 3;
    plan->request.to_version = "2.19.1";
    Rollout& rollback = later_.emplace_back(upgrade_);
    rollback.id = RolloutId("back");
    rollback.plan = plan;
    rollback.phase = phase;
    for (size_t i = 0; i < nodes_.size(); ++i) {
      std::swap(plan->members[i].from_image, plan->members[i].to_image);
      Run(i, kOld);
    }
  }

  static std::string Describe(const Route& route) {
    constexpr std::array kSteps = {"plan",  "repair", "attach", "resume",
                                   "pause", "abort",  "none",   "decide"};
    std::string text = kSteps.at(static_cast<size_t>(route.step));
    for (const std::string& place : route.members) text += " " + place.substr(0, place.find('/'));
    if (route.adopt) text += " with the first snapshot";
    if (!route.to_version.empty()) text += " to " + route.to_version;
    if (!route.image.empty()) text += " on " + route.image;
    if (!route.choices_of.empty()) text += " about " + route.choices_of;
    if (route.is_preliminary) text += " first";
    if (route.needs_continue) text += ", if confirmed";
    return text + (route.needs_person ? " by a person" : "");
  }

  void Expect(const std::vector<Row>& rows) {
    std::vector<Rollout> rollouts = later_;
    rollouts.push_back(upgrade_);
    const UpgradeHistory history(std::move(rollouts));
    const Rollout& newest = history.rollouts().front();
    Situation situation = situation_;
    situation.history = &history;
    situation.upgrade = newest.phase == Phase::kRolledBack ? nullptr : history.Find("up");
    situation.open = HasEnded(newest.phase) ? nullptr : &newest;
    situation.nodes = nodes_;
    for (size_t i = 0; situation.open != nullptr && i < nodes_.size(); ++i) {
      situation.nodes[i].planned = &newest.plan->members[i];
      situation.nodes[i].progress = &newest.members[i];
    }
    for (size_t i = 0; i < rows.size(); ++i) {
      const Route route = FindRoute(situation, rows[i].goal, "alice");
      EXPECT_EQ(Describe(route), rows[i].route) << "row " << i + 1 << ": " << route.text;
    }
  }

  std::shared_ptr<Plan> plan_ = std::make_shared<Plan>();
  Rollout upgrade_;
  std::vector<Rollout> later_;
  std::vector<NodeSituation> nodes_;
  Situation situation_{.cluster = "shop", .answers = true};
};

TEST_F(RouteTest, TheSameRequestIsRunning) {
  Expect({{Upgrade(), "attach"},
          {NewerPatch(), "decide about up"},
          {Rollback(), "pause first, if confirmed"},
          {Repair(), "decide about up"}});
}

TEST_F(RouteTest, PausedAfterAFailureWithTheNodeReturned) {
  FailFirstNode();
  Expect({{Upgrade(), "resume, if confirmed"},
          {FixedBuild(), "plan, if confirmed"},
          {NewerPatch(), "plan, if confirmed"},
          {Rollback(), "plan"},
          {Repair(), "decide about up"}});
}

TEST_F(RouteTest, ANodeHasJoinedOnAFaultyBuildAndFails) {
  UpgradeNode(0);
  FailFirstNode();
  nodes_[0].is_down = nodes_[0].has_failed = true;
  const std::vector<Row> rows = {
      {FixedBuild(), "plan with the first snapshot to 2.19.4 on os:2.19.4-b, if confirmed"},
      {NewerPatch(), "plan with the first snapshot to 2.19.5, if confirmed"},
      {Rollback(), "plan"},
      {Repair(), "decide about up"}};
  Expect(rows);
  upgrade_.phase = Phase::kAborted;
  Expect(rows);
  situation_.first_snapshot.reset();
  Expect({{FixedBuild(), "repair h1 to 2.19.4 on os:2.19.4-b first, if confirmed"},
          {NewerPatch(), "repair h1 to 2.19.5 on os:2.19.5 first, if confirmed"}});
}

TEST_F(RouteTest, MixedVersionsWithoutAnOpenRollout) {
  UpgradeNode(0);
  upgrade_.phase = Phase::kAborted;
  Expect({{Upgrade(), "plan with the first snapshot to 2.19.4 on os:2.19.4-a"},
          {Upgrade("3.0.0", ""),
           "plan with the first snapshot to 2.19.4 on os:2.19.4-a first, if confirmed"},
          {Upgrade("2.19.1", ""), "decide about up"},
          {Rollback(), "plan"},
          {Repair(), "repair"}});
  situation_.first_snapshot.reset();
  Expect({{Upgrade(), "plan"}});
}

TEST_F(RouteTest, ARollbackHasEmptiedTheCluster) {
  Finish();
  AddRollback(Phase::kPaused);
  situation_.emptied = UnfinishedRestore{"back", "up"};
  Expect({{Upgrade(), "decide about back"}, {Rollback(), "plan"}, {Repair(), "decide about back"}});
}

TEST_F(RouteTest, ANodeWasStoppedByHand) {
  UpgradeNode(0);
  Pause(PauseCause::kOperator, "alice");
  situation_.first_snapshot.reset();
  nodes_[1].is_down = true;
  Expect({{Upgrade(), "repair h2 to 2.19.4 on os:2.19.4-a first, if confirmed"},
          {Rollback(), "repair h2 to 2.19.1 first, if confirmed"},
          {Repair(), "repair h2, if confirmed"}});
  Finish();
  Expect({{NewerPatch(), "repair h2 first, if confirmed"},
          {Restart(), "repair h2 first, if confirmed"},
          {Repair(), "repair"}});
}

TEST_F(RouteTest, AHostIsGone) {
  Finish();
  nodes_[2].has_agent = false;
  Expect({{NewerPatch(), "decide"}, {Rollback(), "decide"}, {Repair(), "decide"}});
}

TEST_F(RouteTest, TheGoalIsMet) {
  Finish();
  // The plan and the diagnosis say so.
  Expect({{Upgrade(), "plan"}, {Repair(), "repair"}});
  AddRollback(Phase::kRolledBack);
  situation_.rollback = RollbackMethod::kNothingToReplace;
  Expect({{Rollback(), "none"}});
}

TEST_F(RouteTest, NoCommandPassesAnApprovalOrACampaign) {
  UpgradeNode(0);
  for (const PauseCause cause : {PauseCause::kRule, PauseCause::kNoReturn, PauseCause::kCampaign}) {
    Pause(cause);
    Expect({{Upgrade(), "decide about up"}, {FixedBuild(), "decide about up"}});
  }
}

TEST_F(RouteTest, OnlyAPersonOverridesThePauseOfAnotherOperator) {
  Pause(PauseCause::kOperator, "alice");
  Expect({{Upgrade(), "resume, if confirmed"}});
  Pause(PauseCause::kOperator, "bob");
  Expect({{Upgrade(), "resume, if confirmed by a person"},
          {NewerPatch(), "plan, if confirmed by a person"}});
}

TEST_F(RouteTest, AnUpgradeWhoseSnapshotIsGoneGetsANewPlan) {
  Pause(PauseCause::kOperator, "alice");
  situation_.lacks_snapshot = true;
  Expect({{Upgrade(), "plan, if confirmed"}});
}

TEST_F(RouteTest, AWaiverCoversANewProblemOnlyInANewPlan) {
  plan_->request.waivers = {{"P16", "an import", "alice"}};
  upgrade_.resume_phase = Phase::kRolling;
  Pause(PauseCause::kOperator);
  Expect({{plan_->request, "resume, if confirmed"}});
  Pause(PauseCause::kFailure);
  Expect({{plan_->request, "plan, if confirmed"}, {Upgrade(), "resume, if confirmed"}});
}

TEST_F(RouteTest, ARangeAttachesToItsOwnVendorPatch) {
  plan_->request = Restart();
  Expect({{Upgrade("patch", ""), "decide about up"}});
  plan_->request.to_version = "2.19.1";
  for (PlannedMember& node : plan_->members) {
    node.from_image = "r:5000/indexer:4.12.0";
    node.to_image = "r:5000/indexer:4.12.1";
  }
  for (const char* to : {"patch", "latest", "4", "4.12", "4.12.1"})
    Expect({{Upgrade(to, ""), "attach"}});
  for (const char* to : {"4.14", "4.12.2"}) Expect({{Upgrade(to, ""), "decide about up"}});
}

}  // namespace
}  // namespace drover::rollout
