// Where a rollout waits for a yes before it stops anything, and who may give one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "controller/rollout/control.h"
#include "controller/rollout/holds.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"
#include "tests/unit/rollout/service_runs.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using ::testing::Each;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using Boot = Harness::Member::Boot;

Plan AskingPlan(const PlanRequest& request = testing::UpgradeRequest()) {
  ClusterSpec spec = testing::HealthySpec();
  spec.rules.pause_after = {"start"};
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, spec, testing::HealthyWorld(), {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  return *plan;
}

PlanRequest Restart() {
  PlanRequest request;
  request.cluster = "search-prod";
  request.kind = Kind::kRestart;
  return request;
}

PlanRequest FullStop() {
  PlanRequest request = testing::UpgradeRequest();
  request.strategy = Strategy::kFull;
  return request;
}

// Paused before anything stopped, with the snapshot and with everything pulled.
void ExpectAsksAtStart(const Harness& h) {
  ASSERT_EQ(h.rollout().phase, Phase::kPaused) << h.rollout().reason;
  EXPECT_EQ(PauseCauseOf(h.rollout()), PauseCause::kRule);
  EXPECT_THAT(h.rollout().reason,
              StartsWith("the cluster file requires approval before the first"));
  EXPECT_THAT(h.verbs(), Each(::testing::MatchesRegex("(PullImage|TrialStart) .*")));
  EXPECT_EQ(h.most_down, 0U);
  EXPECT_FALSE(HasStopped(h.rollout()));
  EXPECT_THAT(h.settings, IsEmpty());
  EXPECT_THAT(h.policies_stopped, IsEmpty());
}

Asked FromOutside(const std::string& approved_by = "CHG0042") {
  Asked asked{Request::kApprove, "change-desk by web", ""};
  asked.approved_by = approved_by;
  asked.only_answers = true;
  return asked;
}

TEST(AskingAtStart, EveryKindWaitsWithAllThatItNeedsAndStopsNothing) {
  for (const PlanRequest& request : {testing::UpgradeRequest(), Restart(), FullStop()}) {
    SCOPED_TRACE(static_cast<int>(request.kind));
    Harness h(AskingPlan(request));
    *h.world.cluster.snapshot_policies = {{"nightly", true}};
    h.Ask(Request::kStart);
    h.Run();
    ExpectAsksAtStart(h);
    EXPECT_TRUE(h.snapshot);
    for (const MemberState& member : h.rollout().members) {
      EXPECT_EQ(member.prefetched, request.kind == Kind::kUpgrade);
    }
    h.Ask(Request::kApprove);
    h.Run();
    EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
    EXPECT_FALSE(h.stopped_before_snapshot);
  }
}

TEST(AskingAtStart, AServiceAsksToo) {
  ClusterSpec spec = testing::ServiceSpecOf(2);
  spec.rules.pause_after = {"start"};
  testing::ServiceRun h(testing::ServicePlan(spec));
  h.Ask(Request::kStart);
  h.Run();
  ExpectAsksAtStart(h);
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(AskingAtStart, AnAbortHasTouchedNothing) {
  Harness h(AskingPlan());
  h.Ask(Request::kStart);
  h.Run();
  h.Ask(Request::kAbort);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kAborted);
  EXPECT_THAT(h.verbs(), Each(::testing::MatchesRegex("(PullImage|TrialStart) .*")));
  EXPECT_THAT(h.settings, IsEmpty());
  for (const auto& [name, member] : h.members) {
    EXPECT_EQ(member.running_version, testing::kOld) << name;
    EXPECT_THAT(member.file_image, HasSubstr(testing::kOld)) << name;
  }
}

TEST(AskingAtStart, ARollbackAndAnAdoptedUpgradeAreNotKeptWaiting) {
  Plan plan = AskingPlan();
  EXPECT_TRUE(AsksAtStart(plan));
  plan.undo = Undo{};
  EXPECT_FALSE(AsksAtStart(plan));
  plan = AskingPlan();
  plan.adopted = SnapshotOrigin{};
  EXPECT_FALSE(AsksAtStart(plan));
}

// As it was before the word meant something.
TEST(AskingAtStart, AMemberOfThatNameIsMeantByIt) {
  Plan plan = AskingPlan();
  plan.members[0].name = "start";
  EXPECT_FALSE(AsksAtStart(plan));
}

// Else whoever resumes their own pause would have approved the change.
TEST(AskingAtStart, APersonsPauseComesFirstAndAnswersNothing) {
  Harness h(AskingPlan());
  h.Ask(Request::kStart);
  h.Run([&h] { return h.rollout().phase == Phase::kPrefetching; });
  h.Ask(Request::kPause);
  h.Run();
  ASSERT_EQ(PauseCauseOf(h.rollout()), PauseCause::kOperator);
  h.Ask(Request::kResume);
  h.Run();
  ExpectAsksAtStart(h);
}

TEST(ApprovalFromOutside, GoesOnWhereARuleAsksAndIsRecorded) {
  Harness h(AskingPlan());
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_TRUE(CanAsk(h.rollout(), FromOutside()).ok());
  h.Give(FromOutside());
  const auto said = std::find_if(h.records.begin(), h.records.end(),
                                 [](const Record& r) { return r.kind == "operator.approve"; });
  ASSERT_NE(said, h.records.end());
  EXPECT_EQ(said->text, "change-desk by web asked to approve, approved by CHG0042");
  EXPECT_EQ(said->fields.at("by"), "change-desk by web");
  EXPECT_EQ(said->fields.at("approved_by"), "CHG0042");
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

TEST(ApprovalFromOutside, GoesPastAPointOfNoReturn) {
  Harness h(testing::MajorPlan(false), testing::OldMajorWorld());
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(PauseCauseOf(h.rollout()), PauseCause::kNoReturn);
  h.Give(FromOutside());
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

// It is refused, and given all the same it changes nothing.
void ExpectRefused(Harness& h, const std::string& why) {
  const Status refused = CanAsk(h.rollout(), FromOutside());
  EXPECT_EQ(refused.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(refused), HasSubstr(why));
  const Phase before = h.rollout().phase;
  h.Give(FromOutside());
  EXPECT_EQ(h.rollout().phase, before);
  EXPECT_THAT(h.KindsSaid(), Contains("operator.ignored"));
}

TEST(ApprovalFromOutside, GoesOnFromNoFailure) {
  Harness h;
  h.members["os-2"].boot = Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(PauseCauseOf(h.rollout()), PauseCause::kFailure);
  ExpectRefused(h, "is paused by a failure and waits for no approval");
  EXPECT_TRUE(CanAsk(h.rollout(), Asked{Request::kApprove, "alice", ""}).ok()) << "an operator";
}

TEST(ApprovalFromOutside, GoesOnFromNoPersonsPause) {
  Harness h;
  h.Ask(Request::kStart);
  ExpectRefused(h, "not paused");
  h.Ask(Request::kPause);
  h.Run();
  ExpectRefused(h, "was paused by a person");
}

// Asked for while the batch was at work after which a rule pauses as well.
TEST(ApprovalFromOutside, APersonsPauseIsNotHiddenByARule) {
  Plan plan = testing::HealthyPlan();
  plan.spec.rules.pause_after = {"first"};
  Harness h(plan);
  h.Ask(Request::kStart);
  h.Run([&h] { return HasStopped(h.rollout()); });
  h.Ask(Request::kPause);
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("requires approval after os-2"));
  h.Give(FromOutside());
  EXPECT_EQ(PauseCauseOf(h.rollout()), PauseCause::kOperator);
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

// Asked for while the gate was looked at behind which there is no way back.
TEST(ApprovalFromOutside, NorByAPointOfNoReturnWhichIsAskedForAfterIt) {
  Harness h(testing::MajorPlan(false), testing::OldMajorWorld());
  bool asked = false;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const bool is_due =
        h.state("os-2").step == MemberStep::kDone && h.state("os-3").step == MemberStep::kPending;
    if (!asked && is_due && std::holds_alternative<ObserveWorld>(action.action)) {
      asked = true;
      h.Ask(Request::kPause);
    }
    return std::nullopt;
  };
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(PauseCauseOf(h.rollout()), PauseCause::kOperator) << h.rollout().reason;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(PauseCauseOf(h.rollout()), PauseCause::kNoReturn) << h.rollout().reason;
}

Asked FromCampaign(Request request) {
  Asked asked{request, "operator", ""};
  asked.campaign = "c0ffee00";
  return asked;
}

TEST(Holds, NoPauseAndResumePassesAnApproval) {
  Harness rule(AskingPlan());
  Harness no_return(testing::MajorPlan(false), testing::OldMajorWorld());
  for (Harness* h : {&rule, &no_return}) {
    h->Ask(Request::kStart);
    h->Run();
    const std::vector<Hold> before = h->rollout().holds;
    h->Give(FromCampaign(Request::kPause));
    h->Ask(Request::kPause);
    EXPECT_EQ(h->rollout().holds.size(), 3U);
    h->Give(FromCampaign(Request::kResume));
    h->Give(FromCampaign(Request::kResume));
    EXPECT_EQ(PauseCauseOf(h->rollout()), PauseCause::kOperator);
    h->Ask(Request::kResume);
    h->Run();
    EXPECT_EQ(h->rollout().phase, Phase::kPaused);
    EXPECT_EQ(h->rollout().holds, before);
  }
}

TEST(Holds, OnlyTheCampaignReleasesItsHold) {
  Harness h(AskingPlan());
  h.Ask(Request::kStart);
  h.Run();
  h.Give(FromCampaign(Request::kPause));
  EXPECT_FALSE(CanAsk(h.rollout(), Request::kResume).ok()) << "it would pass the approval";
  h.Give(FromOutside());
  EXPECT_EQ(PauseCauseOf(h.rollout()), PauseCause::kCampaign);
  EXPECT_THAT(Message(CanAsk(h.rollout(), Request::kResume)), HasSubstr("resume c0ffee00"));
  h.Give(FromCampaign(Request::kResume));
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
}

TEST(Holds, AHoldThatIsReleasedOnTheWayToThePauseStopsNothing) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run([&h] { return HasStopped(h.rollout()); });
  h.Give(FromCampaign(Request::kPause));
  h.Run([&h] { return IsPausing(h.rollout()); });
  h.Give(FromCampaign(Request::kResume));
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
}

TEST(Holds, AResumeBeforeThePauseWithdrawsIt) {
  Harness h;
  h.Ask(Request::kStart);
  h.Run([&h] { return HasStopped(h.rollout()); });
  h.Ask(Request::kPause);
  h.Ask(Request::kResume);
  EXPECT_TRUE(h.rollout().holds.empty());
  h.Ask(Request::kPause);
  h.Ask(Request::kAbort);
  EXPECT_THAT(Message(CanAsk(h.rollout(), Request::kResume)), HasSubstr("not paused"));
}

TEST(Holds, AFailedNodeCanBeRetriedInAPausedCampaign) {
  Harness h;
  const Boot works = std::exchange(h.members["os-2"].boot, Boot::kCrashes);
  h.Ask(Request::kStart);
  h.Run();
  h.Give(FromCampaign(Request::kPause));
  h.members["os-2"].boot = works;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.state("os-2").step, MemberStep::kDone);
  EXPECT_EQ(h.state("os-3").step, MemberStep::kPending);
  EXPECT_EQ(PauseCauseOf(h.rollout()), PauseCause::kCampaign);
}

TEST(Holds, ARefusalIsRecordedAndShown) {
  Harness h(AskingPlan());
  Asked deny = FromOutside("CHG0043");
  deny.request = Request::kDeny;
  h.Ask(Request::kStart);
  EXPECT_FALSE(CanAsk(h.rollout(), deny).ok());
  h.Run();
  h.Give(deny);
  ExpectAsksAtStart(h);
  EXPECT_THAT(h.KindsSaid(), Contains("operator.deny"));
  EXPECT_THAT(h.rollout().wait->reason, HasSubstr("refused by CHG0043"));
}

}  // namespace
}  // namespace drover::rollout
