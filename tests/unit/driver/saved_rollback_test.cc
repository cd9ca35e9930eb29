// Plans of rollbacks that are started later than they were made, and what may be undone at all.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <atomic>

#include <algorithm>
#include <functional>
#include <future>
#include <memory>
#include <mutex>

#include "controller/driver/live_coordinator.h"
#include "controller/rollout/rollback/deleted_backups.h"
#include "tests/support/memory_store.h"
#include "tests/unit/driver/silent_hosts.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::driver {
namespace {

using rollout::Phase;
using rollout::Rollout;
using rollout::testing::FullStop;
using rollout::testing::Harness;
using rollout::testing::PausedStop;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using Boot = Harness::Member::Boot;

class FixedClock final : public Clock {
 public:
  Time Now() override { return rollout::testing::kStart + Millis(3'600'000); }
};

// Every host is connected and says what its projects are; orders are taken and never end.
class IdleAgents final : public SilentHosts {
 public:
  explicit IdleAgents(rollout::World world) : world_(std::move(world)) {}
  std::vector<rollout::HostView> Hosts() override {
    const std::lock_guard lock(mutex_);
    std::vector<rollout::HostView> hosts = world_.hosts;
    for (rollout::HostView& host : hosts) host.connected = looks_without_agents == 0;
    looks_without_agents = std::max(0, looks_without_agents - 1);
    return hosts;
  }
  void InspectProject(const std::string& host, const std::string& project,
                      const fleet::ProjectQuestion&, Millis,
                      std::function<void(StatusOr<rollout::ProjectView>)> done) override {
    done(world_.projects.at({host, project}));
  }

  void RemoveServices() {
    for (auto& [place, project] : world_.projects) project.services.clear();
  }

  std::atomic<int> looks_without_agents = 0;  // so many find no agent connected yet

 private:
  std::mutex mutex_;
  rollout::World world_;
};

// A coordinator of a cluster that does not answer, on rollouts that a model has brought about.
class SavedRollbackTest : public ::testing::Test {
 protected:
  SavedRollbackTest() : agents_(rollout::testing::Told(rollout::testing::HealthyWorld())) {
    Restart();
  }

  // What the controller that starts now finds.
  void Restart() {
    coordinator_.reset();
    coordinator_ = std::make_unique<LiveCoordinator>(
        store_, agents_, leftovers_,
        [](const rollout::ClusterSpec&) { return Unavailable("no endpoint answers"); },
        [](const std::string&) { return rollout::testing::HealthySpec(); }, clock_);
    EXPECT_TRUE(coordinator_->Recover().ok());
  }

  // The rollout as it is now, under `id`.
  void Keep(Rollout now, const std::string& id = "") {
    if (!id.empty()) {
      rollout::Plan plan = *now.plan;
      plan.id = PlanId(id);
      now.id = RolloutId(id);
      now.plan = std::make_shared<const rollout::Plan>(plan);
    }
    coordinator_.reset();
    ASSERT_TRUE(store_.SavePlan(*now.plan).ok());
    std::vector<store::StoredRecord> records;
    ASSERT_TRUE(store_.Commit(&now, clock_.Now(), {}, &records).ok());
    Restart();
  }

  // A rollback of `undone` that has ended, or stands, in `phase`.
  void KeepRollback(const Rollout& of, const std::string& undone, const std::string& id,
                    Phase phase) {
    rollout::Plan plan = *of.plan;
    plan.request.kind = rollout::Kind::kRollback;
    plan.undo.emplace();
    plan.undo->rollout = undone;
    plan.undo->tier = 2;
    Rollout rollback = of;
    rollback.plan = std::make_shared<const rollout::Plan>(plan);
    rollback.phase = phase;
    rollback.outstanding.clear();
    Keep(rollback, id);
  }

  StatusOr<std::shared_ptr<const rollout::Plan>> PlanRollback(const std::string& id) {
    rollout::PlanRequest wanted;
    wanted.cluster = rollout::testing::HealthySpec().name;
    wanted.undoes = id;
    return coordinator_->PlanRollback(wanted, "tester");
  }

  std::string Plan(const std::string& rollout) {
    const auto plan = PlanRollback(rollout);
    EXPECT_TRUE(plan.ok()) << plan.status().ToString();
    if (!plan.ok()) return "";
    EXPECT_TRUE((*plan)->Startable());
    return (*plan)->id.str();
  }

  std::string WhyNot(const std::string& rollout) { return Message(PlanRollback(rollout).status()); }

  // That the plan is refused as a stale one and what it undoes is left as it is.
  void ExpectStale(const std::string& plan, const std::string& text, const std::string& change) {
    const auto before = coordinator_->Get("7f3c9a1e");
    ASSERT_TRUE(before.ok());
    Refusal refusal;
    const auto started = coordinator_->Start(plan, "tester", &refusal);
    EXPECT_EQ(started.status().code(), StatusCode::kFailedPrecondition);
    EXPECT_THAT(Message(started.status()), HasSubstr("the plan is stale: "));
    EXPECT_THAT(Message(started.status()), HasSubstr(text));
    EXPECT_EQ(refusal.reason, RefusalReason::kStale);
    EXPECT_THAT(refusal.changes, Contains(HasSubstr(change)));
    EXPECT_EQ(coordinator_->Get("7f3c9a1e")->phase, before->phase);
    EXPECT_FALSE(store_.LoadRollout(RolloutId(plan)).ok()) << "nothing was begun";
  }

  FixedClock clock_;
  testing::MemoryStore store_;
  IdleAgents agents_;
  NoLeftovers leftovers_;
  std::unique_ptr<LiveCoordinator> coordinator_;
};

constexpr char kPlanAnew[] =
    "rollout 7f3c9a1e has changed since this plan was created; plan again: drover rollout rollback "
    "7f3c9a1e";

// It owes its settings, and tries on to put them back all the while.
TEST_F(SavedRollbackTest, APlanOfAPausedRolloutStarts) {
  Keep(PausedStop().rollout());
  const std::string plan = Plan("7f3c9a1e");
  Restart();
  Refusal refusal;
  const auto started = coordinator_->Start(plan, "tester", &refusal);
  ASSERT_TRUE(started.ok()) << started.status().ToString();
  EXPECT_EQ(started->phase, Phase::kPrefetching) << started->reason;
  EXPECT_EQ(coordinator_->Get("7f3c9a1e")->phase, Phase::kAborted);
  EXPECT_TRUE(coordinator_->Start(plan, "tester", &refusal).ok()) << "it runs already";
}

TEST_F(SavedRollbackTest, TwoCallersMayStartOnePlanAtOnce) {
  Keep(PausedStop().rollout());
  const std::string plan = Plan("7f3c9a1e");
  const auto start = [&] {
    Refusal refusal;
    return Message(coordinator_->Start(plan, "tester", &refusal).status());
  };
  auto other = std::async(std::launch::async, start);
  EXPECT_THAT(start(), IsEmpty());
  EXPECT_THAT(other.get(), IsEmpty());
}

TEST_F(SavedRollbackTest, APlanThatACheckRefusesLeavesTheUpgradePaused) {
  Keep(PausedStop().rollout());
  const std::string plan = Plan("7f3c9a1e");
  agents_.RemoveServices();
  Refusal refusal;
  EXPECT_FALSE(coordinator_->Start(plan, "tester", &refusal).ok());
  EXPECT_EQ(refusal.reason, RefusalReason::kCheck);
  EXPECT_FALSE(rollout::HasEnded(coordinator_->Get("7f3c9a1e")->phase));
}

// A switch that fails takes thousands of hosts: each commit for a rollout holds up the others.
TEST_F(SavedRollbackTest, HostsThatARolloutHasNothingToDoWithAreNoEventsOfIt) {
  const Rollout paused = PausedStop().rollout();
  Keep(paused);
  const std::string own = paused.plan->members.front().host;
  for (const auto& member : paused.plan->members) coordinator_->OnAgentConnected(member.host);
  coordinator_->OnAgentLost("elsewhere", "the connection broke");
  coordinator_->OnAgentLost(own, "the connection broke");
  EXPECT_EQ(coordinator_->Get("7f3c9a1e")->lost_hosts, std::vector<std::string>{own});
  coordinator_->OnAgentConnected("elsewhere");
  coordinator_->OnAgentConnected(own);
  EXPECT_THAT(coordinator_->Get("7f3c9a1e")->lost_hosts, IsEmpty());
  coordinator_->Stop();
  std::vector<std::string> fleet;
  const auto records = store_.ListRecords({}, 0, 1000);
  for (const auto& record : *records) {
    if (record.rollout.empty()) fleet.push_back(record.record.kind + " " + record.record.host);
  }
  fleet.erase(fleet.begin(), fleet.begin() + static_cast<int>(paused.plan->members.size()));
  EXPECT_EQ(fleet, (std::vector<std::string>{"host.lost elsewhere", "host.lost " + own,
                                             "host.connected elsewhere", "host.connected " + own}));
}

// They connect again within moments.
TEST_F(SavedRollbackTest, APlanRightAfterTheControllersStartWaitsForTheAgents) {
  Keep(PausedStop().rollout());
  agents_.looks_without_agents = 2;
  EXPECT_THAT(Plan("7f3c9a1e"), Not(IsEmpty()));
}

// Its os-3 has run the new image meanwhile: the old one would start on what that wrote.
TEST_F(SavedRollbackTest, APlanOfARolloutThatWasResumedIsStale) {
  Harness h = PausedStop();
  Keep(h.rollout());
  const std::string plan = Plan("7f3c9a1e");
  for (const char* name : {"os-1", "os-2"}) h.members[name].boot = Boot::kJoins;
  h.members["os-3"].boot = Boot::kCrashes;
  h.Ask(rollout::Request::kResume);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  Keep(h.rollout());
  ExpectStale(plan, kPlanAnew, "member os-3 changed: the new image has not run");
}

TEST_F(SavedRollbackTest, APlanOfARolloutThatHasSucceededSinceIsStale) {
  Harness h = PausedStop();
  Keep(h.rollout());
  const std::string plan = Plan("7f3c9a1e");
  for (auto& [name, member] : h.members) member.boot = Boot::kJoins;
  h.Ask(rollout::Request::kResume);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  Keep(h.rollout());
  ExpectStale(plan, kPlanAnew, "rollout 7f3c9a1e changed: PAUSED → SUCCEEDED");
}

TEST_F(SavedRollbackTest, APlanIsStaleOnceAnotherRollbackIsDone) {
  Harness h = FullStop();
  h.Run();
  Keep(h.rollout());
  const std::string plan = Plan("7f3c9a1e");
  KeepRollback(h.rollout(), "7f3c9a1e", "b0b0b0b0", Phase::kRolledBack);
  ExpectStale(plan, "rollout 7f3c9a1e was already rolled back by rollback b0b0b0b0", "b0b0b0b0");
}

TEST_F(SavedRollbackTest, APlanIsStaleOnceAnotherRollbackHasBegunToChangeMembers) {
  Harness h = FullStop();
  h.Run();
  Keep(h.rollout());
  const std::string plan = Plan("7f3c9a1e");
  KeepRollback(h.rollout(), "7f3c9a1e", "b0b0b0b0", Phase::kAborted);
  ExpectStale(plan, kPlanAnew, "rollback b0b0b0b0 is new");
  EXPECT_THAT(Plan("7f3c9a1e"), Not(IsEmpty())) << "planned anew it goes on from there";
}

TEST_F(SavedRollbackTest, APlanIsStaleOnceALaterRolloutChangedImages) {
  Harness h = FullStop();
  h.Run();
  Keep(h.rollout());
  const std::string plan = Plan("7f3c9a1e");
  Keep(h.rollout(), "00000002");
  ExpectStale(plan, "rollout 00000002 came after 7f3c9a1e", "drover rollout rollback 00000002");
}

TEST_F(SavedRollbackTest, APlanThatDoesNotSayWhatItRestsOnIsStale) {
  Keep(PausedStop().rollout());
  const auto made = PlanRollback("7f3c9a1e");
  ASSERT_TRUE(made.ok());
  rollout::Plan old = **made;
  old.id = PlanId("0000a1d0");
  old.undo->basis.clear();
  ASSERT_TRUE(store_.SavePlan(old).ok());
  ExpectStale("0000a1d0", kPlanAnew, "an older drover-controller made it");
}

// An upgrade that failed and was undone stands in nobody's way.
TEST_F(SavedRollbackTest, WhatWasUndoneDoesNotKeepAnOlderRolloutFromIt) {
  Harness h = FullStop();
  h.Run();
  Keep(h.rollout());
  Rollout second = h.rollout();
  second.phase = Phase::kFailed;
  Keep(second, "00000002");
  EXPECT_THAT(WhyNot("7f3c9a1e"),
              HasSubstr("roll back that one first: drover rollout rollback 00000002"));
  KeepRollback(second, "00000002", "00000003", Phase::kFailed);
  EXPECT_THAT(WhyNot("7f3c9a1e"),
              HasSubstr("rollback 00000003 of rollout 00000002 came after 7f3c9a1e and changed "
                        "images: roll back 00000002 first: drover rollout rollback 00000002"));
  KeepRollback(second, "00000002", "00000004", Phase::kRolledBack);
  EXPECT_THAT(WhyNot("00000002"), HasSubstr("was already rolled back by rollback 00000004"));
  EXPECT_THAT(WhyNot("00000004"), HasSubstr("has undone rollout 00000002; to upgrade again: "));
  EXPECT_THAT(Plan("7f3c9a1e"), Not(IsEmpty()));
}

TEST_F(SavedRollbackTest, ARepairThatCannotBeRolledBackOnlyMakesEarlierPlansStale) {
  Harness h = FullStop();
  h.Run();
  Keep(h.rollout());
  const std::string earlier = Plan("7f3c9a1e");
  Rollout repair = h.rollout();
  auto plan = std::make_shared<rollout::Plan>(*repair.plan);
  plan->request.repair = true;
  plan->others.emplace_back();
  repair.plan = plan;
  repair.phase = Phase::kAborted;
  Keep(repair, "00000002");
  EXPECT_THAT(WhyNot("00000002"), HasSubstr("cannot be rolled back"));
  ExpectStale(earlier, kPlanAnew, "rollout 00000002 is new");
  Refusal refusal;
  EXPECT_EQ(Message(coordinator_->Start(Plan("7f3c9a1e"), "tester", &refusal).status()), "");
}

// For many clusters at once: what is only looked at leaves nothing in the database.
TEST_F(SavedRollbackTest, ADraftIsAPlanThatIsNotKept) {
  rollout::PlanRequest request;
  request.cluster = "search-prod";
  request.to_version = "2.19.1";
  const auto draft = coordinator_->Draft(request);
  ASSERT_TRUE(draft.ok()) << draft.status();
  EXPECT_FALSE(coordinator_->GetPlan(draft->id.str()).ok());
  const auto plan = coordinator_->CreatePlan(request, "tester");
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_EQ((*plan)->created_by, "tester");
  EXPECT_TRUE(coordinator_->GetPlan((*plan)->id.str()).ok());
}

TEST_F(SavedRollbackTest, ALaterUpgradeCountsHoweverManyRolloutsFollowIt) {
  Rollout done = rollout::NewRollout(
      std::make_shared<rollout::Plan>(rollout::testing::HealthyPlan()), clock_.Now());
  done.phase = Phase::kSucceeded;
  const Rollout unchanged = done;
  done.members[0].node.NewImageSeen();
  done.snapshot_done = true;
  Keep(done, "00000001");
  Keep(done, "00000002");
  for (int i = 0; i < 110; ++i) Keep(unchanged, std::to_string(10'000'000 + i));
  EXPECT_THAT(WhyNot("00000001"), HasSubstr("rollout 00000002 came after"));
}

TEST_F(SavedRollbackTest, BackupsCountAsDeletedOnlyIfAllWereSeenToBeGone) {
  Harness h = FullStop();
  h.Run();
  rollout::World world;
  world.cluster_error = "down";
  EXPECT_FALSE(HasLostItsBackups(h.rollout(), world));
  world.hosts_with_copies_told = {"h1"};
  EXPECT_FALSE(HasLostItsBackups(h.rollout(), world));
  world.way_back.emplace();
  EXPECT_TRUE(HasLostItsBackups(h.rollout(), world));
  world.hosts_with_copies_told.clear();
  EXPECT_FALSE(HasLostItsBackups(h.rollout(), world));
}

class OneDismissal final : public store::AttentionStore {
 public:
  StatusOr<std::set<std::string>> ListKeys(store::AttentionSet) override {
    return std::set<std::string>{"rollout b0b0b0b0 stack"};
  }
  Status ChangeKeys(store::AttentionSet, const std::set<std::string>&,
                    const std::set<std::string>&) override {
    return OkStatus();
  }
};

TEST_F(SavedRollbackTest, ARepairOfAnEmptiedClusterNamesTheRollbackAndTheRevert) {
  Harness upgrade;
  upgrade.Ask(rollout::Request::kStart);
  upgrade.Run();
  Harness back = rollout::testing::Back(upgrade, rollout::testing::UndoOf(upgrade, 3).value());
  back.Ask(rollout::Request::kStart);
  back.Run([&back] { return back.rollout().refill.repository_registered; });
  Rollout closed = back.rollout();
  closed.phase = Phase::kAborted;
  closed.outstanding.clear();
  Keep(upgrade.rollout());
  Keep(closed);
  const auto commands = [this] {
    rollout::PlanRequest request;
    request.cluster = "search-prod";
    const auto report = coordinator_->PlanRepair(request, true, "tester");
    std::vector<std::string> list;
    for (const auto& one : report.value_or(RepairReport()).advice) list.push_back(one.command);
    return list;
  };
  EXPECT_THAT(commands(), ::testing::ElementsAre("drover rollback search-prod",
                                                 "drover rollout revert b0b0b0b0"));
  OneDismissal dismissal;
  coordinator_->SetDismissals(&dismissal);
  EXPECT_THAT(commands(), Not(Contains("drover rollout revert b0b0b0b0")));
}

}  // namespace
}  // namespace drover::driver
