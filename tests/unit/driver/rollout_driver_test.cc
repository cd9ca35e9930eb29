#include "controller/driver/rollout_driver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/step.h"
#include "tests/support/memory_store.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::driver {
namespace {

using rollout::testing::HealthyPlan;
using rollout::testing::HealthyWorld;
using rollout::testing::kStart;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// Keeps what it was asked to perform, and what the store held then.
class RecordingEffects final : public Effects {
 public:
  explicit RecordingEffects(store::RolloutStore& store) : store_(store) {}

  void Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) override {
    performed.push_back(action);
    const auto stored = store_.LoadRollout(rollout.id);
    ASSERT_TRUE(stored.ok());
    bool durable = false;
    for (const rollout::Outstanding& o : stored->outstanding) durable |= o.id == action.id;
    EXPECT_TRUE(durable) << action.id.str() << " is performed before it is in the stored outbox";
  }

  std::vector<rollout::Outstanding> performed;

 private:
  store::RolloutStore& store_;
};

class RolloutDriverTest : public ::testing::Test {
 protected:
  RolloutDriverTest() : effects_(store_) { MakeDriver(); }

  void MakeDriver() {
    driver_ = std::make_unique<RolloutDriver>(
        store_, effects_,
        [this](const rollout::Rollout& rollout, const std::vector<store::StoredRecord>&) {
          seen_.push_back(rollout.phase);
        });
  }

  Status Start(const rollout::Plan& plan = HealthyPlan()) {
    DROVER_RETURN_IF_ERROR(store_.SavePlan(plan));
    return driver_->Start(std::make_shared<const rollout::Plan>(plan), "tester", kStart);
  }

  const RolloutId id_{"7f3c9a1e"};
  testing::MemoryStore store_;
  RecordingEffects effects_;
  std::unique_ptr<RolloutDriver> driver_;
  std::vector<rollout::Phase> seen_;
};

TEST_F(RolloutDriverTest, CommitsBeforeItActs) {
  ASSERT_TRUE(Start().ok());
  EXPECT_THAT(effects_.performed, SizeIs(1));
  EXPECT_EQ(store_.LoadRollout(id_)->phase, rollout::Phase::kChecking);
}

TEST_F(RolloutDriverTest, ARefusedRolloutEndsTheOthersOfItsDrainAtOnce) {
  rollout::Plan first = HealthyPlan();
  first.request.drain = rollout::DrainRequest{.host = "h1", .rollouts = {id_.str(), "0badcafe"}};
  rollout::Plan second = first;
  second.id = PlanId("0badcafe");
  second.spec.name = second.request.cluster = "logs";
  for (rollout::MemberSpec& member : second.spec.members) member.project = "logs";
  ASSERT_TRUE(store_.SavePlan(second).ok());
  ASSERT_TRUE(Start(first).ok());
  EXPECT_THAT(Message(driver_->CheckIdle(second.spec)), HasSubstr("host h1 is in maintenance"));

  const rollout::Observed no_agents{effects_.performed.front().id, {}};
  ASSERT_TRUE(driver_->Handle(id_, {kStart, no_agents}).ok());
  EXPECT_THAT(driver_->Active(), IsEmpty());
  EXPECT_THAT(store_.LoadRollout(RolloutId("0badcafe"))->reason, HasSubstr("is not connected"));
}

TEST_F(RolloutDriverTest, APendingUndoSurvivesARestartAndPassesToTheNextRollout) {
  const auto plan = std::make_shared<const rollout::Plan>(HealthyPlan());
  ASSERT_TRUE(store_.SavePlan(*plan).ok());
  rollout::Rollout ended = rollout::NewRollout(plan, kStart);
  ended.phase = rollout::Phase::kAborted;
  ended.hooks.pending = {
      {.hook = "lb", .key = "k", .node = "os-2", .host = "h2", .due_since = kStart}};
  ASSERT_TRUE(store_.Commit(&ended, kStart, {}, nullptr).ok());
  ASSERT_TRUE(driver_->Recover(kStart).ok());
  EXPECT_THAT(driver_->Active(), IsEmpty());
  EXPECT_THAT(effects_.performed, IsEmpty());
  ASSERT_TRUE(driver_->Handle(id_, {kStart, rollout::AgentConnected{"h2"}}).ok());
  EXPECT_THAT(effects_.performed, SizeIs(1));

  rollout::Plan next = HealthyPlan();
  next.id = PlanId("0a0a0a0a");
  ASSERT_TRUE(Start(next).ok());
  EXPECT_THAT(store_.LoadRollout(RolloutId("0a0a0a0a"))->hooks.pending, SizeIs(1));
  EXPECT_THAT(store_.LoadRollout(id_)->hooks.pending, IsEmpty());
  EXPECT_THAT(driver_->WithPendingUndo(), IsEmpty());
}

TEST_F(RolloutDriverTest, AFailedCommitPerformsNothingAndKeepsTheState) {
  ASSERT_TRUE(Start().ok());
  seen_.clear();
  effects_.performed.clear();
  const rollout::Event abort{kStart, rollout::Asked{rollout::Request::kAbort, "tester", ""}};
  store_.FailNextChanges(1, Unavailable("disk full"));
  EXPECT_EQ(driver_->Handle(id_, abort).code(), StatusCode::kUnavailable);
  EXPECT_THAT(effects_.performed, IsEmpty());
  EXPECT_EQ(driver_->Find(id_)->phase, rollout::Phase::kChecking);
  EXPECT_THAT(seen_, IsEmpty());
  EXPECT_TRUE(driver_->Handle(id_, abort).ok());
  EXPECT_THAT(seen_, SizeIs(1));
}

TEST_F(RolloutDriverTest, RecoverPerformsTheOutboxAgain) {
  ASSERT_TRUE(Start().ok());
  const rollout::ActionId id = effects_.performed.front().id;
  effects_.performed.clear();
  MakeDriver();  // the process died and starts again
  ASSERT_TRUE(driver_->Recover(kStart).ok());
  ASSERT_THAT(effects_.performed, SizeIs(1));
  EXPECT_EQ(effects_.performed.front().id, id);
}

// A crash in between would leave one that is in the way and that nobody starts.
TEST_F(RolloutDriverTest, ARolloutIsThereAndHasStartedOrNeither) {
  ASSERT_TRUE(store_.SavePlan(HealthyPlan()).ok());
  const int commits = store_.commits();
  store_.FailNextChanges(1, Unavailable("disk full"));
  const auto plan = std::make_shared<const rollout::Plan>(HealthyPlan());
  EXPECT_EQ(driver_->Start(plan, "tester", kStart).code(), StatusCode::kUnavailable);
  EXPECT_EQ(driver_->Find(id_), nullptr);
  EXPECT_EQ(store_.LoadRollout(id_).status().code(), StatusCode::kNotFound);
  ASSERT_TRUE(driver_->Start(plan, "tester", kStart).ok());
  EXPECT_EQ(store_.commits(), commits + 1);
  ASSERT_TRUE(driver_->Start(plan, "tester", kStart).ok()) << "once more is the same start";
  EXPECT_THAT(effects_.performed, SizeIs(1));
}

// As a crash could leave it while a start was two commits.
TEST_F(RolloutDriverTest, OneThatWasKeptFromItsStartIsStarted) {
  ASSERT_TRUE(store_.SavePlan(HealthyPlan()).ok());
  const auto plan = std::make_shared<const rollout::Plan>(HealthyPlan());
  rollout::Rollout planned = rollout::NewRollout(plan, kStart);
  ASSERT_TRUE(store_.Commit(&planned, kStart, {}, nullptr).ok());
  ASSERT_TRUE(driver_->Recover(kStart).ok());
  ASSERT_TRUE(driver_->Start(plan, "tester", kStart).ok());
  EXPECT_EQ(store_.LoadRollout(id_)->phase, rollout::Phase::kChecking);
  EXPECT_THAT(effects_.performed, SizeIs(1));
}

TEST_F(RolloutDriverTest, OneRolloutAClusterAtATime) {
  ASSERT_TRUE(Start().ok());
  rollout::Plan second = HealthyPlan();
  second.id = PlanId("00000002");
  const Status refused = Start(second);
  EXPECT_EQ(refused.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(refused), HasSubstr("7f3c9a1e"));
}

TEST_F(RolloutDriverTest, OneRolloutAtATimeOfAClusterWithTwoNames) {
  ASSERT_TRUE(Start().ok());
  rollout::Plan plan = HealthyPlan();
  plan.id = PlanId("0badcafe");
  plan.request.cluster = plan.spec.name = "renamed";

  const Status second =
      driver_->Start(std::make_shared<const rollout::Plan>(plan), "tester", kStart);

  EXPECT_EQ(second.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(second), HasSubstr("which shares the node h1/"));
  for (rollout::MemberSpec& member : plan.spec.members) member.project = "another";
  EXPECT_TRUE(Start(plan).ok());
}

TEST_F(RolloutDriverTest, AnEndedRolloutIsNotActiveAnyMore) {
  ASSERT_TRUE(Start().ok());
  rollout::World red = HealthyWorld();
  red.cluster.health.status = "red";
  ASSERT_TRUE(
      driver_->Handle(id_, {kStart, rollout::Observed{effects_.performed.front().id, red}}).ok());
  EXPECT_EQ(driver_->Find(id_), nullptr);
  EXPECT_EQ(store_.LoadRollout(id_)->phase, rollout::Phase::kFailed);
  EXPECT_EQ(driver_->Handle(id_, {kStart, rollout::AgentConnected{"h1"}}).code(),
            StatusCode::kNotFound);
}

TEST_F(RolloutDriverTest, ProgressIsShownAndNotCommitted) {
  ASSERT_TRUE(Start().ok());
  ASSERT_TRUE(
      driver_
          ->Handle(id_, {kStart, rollout::Observed{effects_.performed.front().id, HealthyWorld()}})
          .ok());
  const rollout::Outstanding* pull = nullptr;
  for (const rollout::Outstanding& action : effects_.performed) {
    if (std::holds_alternative<rollout::StartOperation>(action.action)) pull = &action;
  }
  ASSERT_NE(pull, nullptr);
  const int commits = store_.commits();
  seen_.clear();
  ASSERT_TRUE(
      driver_->Handle(id_, {kStart, rollout::OperationProgressed{pull->id, {"layer 2", 50, 100}}})
          .ok());
  EXPECT_EQ(store_.commits(), commits);
  EXPECT_THAT(seen_, SizeIs(1));
}

}  // namespace
}  // namespace drover::driver
