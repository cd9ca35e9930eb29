// Hooks in the engine. The simulation has them among faults, and in rollbacks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/control.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/returning/return_to_service.h"
#include "tests/unit/rollout/service_runs.h"
#include "tests/unit/rollout/undo_runs.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

Plan WithHooks(Plan plan) {
  plan.spec.hooks = {{"silence", "lb"}, {"smoke"}};
  return plan;
}

// Answers hooks, and lists them with the stops and starts of each node.
class HookHosts {
 public:
  explicit HookHosts(Harness& h) : h_(h) {
    for (HostView& host : h.world.hosts) {
      host.hooks = {{"silence", {}}, {"lb", {}}, {"smoke", {}}};
    }
    h.override = [this](const Outstanding& action) { return Answer(action); };
  }
  void RunFor(Millis span) {
    const Time end = h_.now() + span;
    h_.Run([&] { return h_.now() >= end; });
  }

  std::map<std::string, std::vector<std::string>> done;  // by node
  std::set<std::string> failing;                         // "NODE lb undo yes"

 private:
  std::optional<EventBody> Answer(const Outstanding& action) {
    if (const auto* read = std::get_if<ReadContainer>(&action.action); read && action.member < 0) {
      return ContainerSeen{action.id, true,
                           h_.members.at(read->service + "@" + read->host).container};
    }
    const auto* start = std::get_if<StartOperation>(&action.action);
    if (start == nullptr) return std::nullopt;
    const auto* hook = std::get_if<RunHook>(&start->order.verb);
    if (hook == nullptr) {
      const std::string verb = VerbName(start->order.verb);
      const std::string& node =
          h_.rollout().plan->members.at(static_cast<size_t>(action.member)).name;
      if (verb.ends_with("Service")) done[node].push_back(verb);
      return std::nullopt;
    }
    std::string what = hook->name;
    if (hook->part == HookPart::kUndo) what += hook->serving ? " undo yes" : " undo no";
    done[hook->node].push_back(what);
    OperationEnd end;
    if (failing.contains(hook->node + " " + what)) {
      end.state = OperationState::kFailed;
      end.message = "hook " + hook->name + " exited with status 1";
      end.output = {"private output"};
    }
    return OperationEnded{action.id, end};
  }

  Harness& h_;
};

class HooksTest : public ::testing::Test {
 protected:
  void Start() {
    h_.Ask(Request::kStart);
    hosts_.RunFor(std::chrono::minutes(5));
  }
  void Ask(Request request) {
    h_.Ask(request);
    hosts_.RunFor(std::chrono::minutes(5));
  }

  Harness h_{WithHooks(testing::HealthyPlan())};
  HookHosts hosts_{h_};
  const std::string first_ = h_.rollout().plan->members[0].name;
  const std::string second_ = h_.rollout().plan->members[1].name;
};

TEST_F(HooksTest, APausedRollbackKeepsEmptyNodesOutOfTheLoadBalancer) {
  Start();
  Harness back = testing::Back(h_, WithHooks(testing::AcceptingLoss(*testing::UndoOf(h_, 3))));
  HookHosts hosts(back);
  back.override = [&, answer = back.override](const Outstanding& o) -> std::optional<EventBody> {
    if (std::holds_alternative<RestoreSnapshot>(o.action)) return CallEnded{o.id, "disk full"};
    return answer(o);
  };
  back.Ask(Request::kStart);
  hosts.RunFor(std::chrono::minutes(30));
  ASSERT_EQ(back.rollout().phase, Phase::kPaused);
  EXPECT_THAT(hosts.done[first_], Contains("lb undo no"));
  EXPECT_THAT(hosts.done[first_], Not(Contains("lb undo yes")));
}

TEST_F(HooksTest, RunBeforeTheStopAndAreUndoneInReverseAfterVerification) {
  Start();
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
  ASSERT_EQ(hosts_.done.size(), 3U);
  for (const auto& [node, done] : hosts_.done) {
    EXPECT_THAT(done, ElementsAre("silence", "lb", "StopService", "UpService", "smoke",
                                  "lb undo yes", "silence undo yes"));
  }
  EXPECT_THAT(h_.rollout().outstanding, IsEmpty());
}

TEST_F(HooksTest, AFailedNodeIsNotStoppedWhileAnUndoSaysThatItServes) {
  h_.Ask(Request::kStart);
  const PendingUndo node = UndoFor(h_.rollout().plan->members[0], "lb");
  h_.Run([&] {
    return h_.state(first_).step == MemberStep::kDone && HookOrderOf(h_.rollout(), node) != nullptr;
  });
  for (const bool returns : {false, true}) {
    Engine e(h_.rollout(), h_.now());
    e.member(0).failure = MemberFailure{MemberStep::kDone, "crashed", "", {}, Aftermath::kStop};
    if (returns) e.member(0).return_step = ReturnStep::kStop;
    const auto acts = [&] {
      returns ? static_cast<void>(AdvanceReturn(e)) : AdvanceFailed(e, 0);
      return e.Busy(0);
    };
    EXPECT_FALSE(acts());
    EXPECT_TRUE(WaitsFor(e.r().wait, WaitKind::kHook));
    e.Drop(kHookSlot);
    EXPECT_TRUE(acts());
  }
}

TEST_F(HooksTest, AFailedRunIsUndoneAndOnlyAResumeRepeatsIt) {
  hosts_.failing = {first_ + " lb"};
  Start();
  EXPECT_EQ(h_.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h_.rollout().reason, HasSubstr("hook lb exited with status 1"));
  EXPECT_THAT(hosts_.done[first_], ElementsAre("silence", "lb", "lb undo yes", "silence undo yes"));
  EXPECT_THAT(h_.state(first_).failure->log_lines, ElementsAre("private output"));
  for (const Record& record : h_.records) {
    EXPECT_THAT(record.text + ::testing::PrintToString(record.fields), Not(HasSubstr("private")));
  }
  hosts_.failing.clear();
  Ask(Request::kResume);
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
}

TEST_F(HooksTest, ANodeThatFailsVerificationKeepsRunningButStaysOut) {
  hosts_.failing = {first_ + " smoke"};
  Start();
  EXPECT_EQ(h_.state(first_).step, MemberStep::kFailed);
  EXPECT_THAT(hosts_.done[first_], ElementsAre("silence", "lb", "StopService", "UpService", "smoke",
                                               "smoke", "smoke", "lb undo no", "silence undo no"));
  hosts_.failing.clear();
  hosts_.done.clear();
  Ask(Request::kResume);
  EXPECT_THAT(hosts_.done[first_], ElementsAre("smoke", "lb undo yes", "silence undo yes"));
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
}

TEST_F(HooksTest, SkippingUnverifiedNodesNeverDrainsTheLastOneAndFails) {
  const std::string third = h_.rollout().plan->members[2].name;
  hosts_.failing = {first_ + " smoke", second_ + " smoke"};
  Start();
  for (const std::string& node : {first_, second_}) {
    h_.Give(Asked{Request::kResume, "test", "", node});
    hosts_.RunFor(std::chrono::minutes(5));
  }
  hosts_.RunFor(std::chrono::hours(1));
  EXPECT_THAT(h_.rollout().reason, HasSubstr("every other node has failed a verify hook"));
  EXPECT_THAT(hosts_.done[third], IsEmpty());
  h_.Give(Asked{Request::kWaiveUndo, "test", "enabled by hand", first_});
  Ask(Request::kResume);
  EXPECT_EQ(h_.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h_.rollout().reason, HasSubstr("have not passed the verify hooks"));
}

TEST_F(HooksTest, AFailingUndoHoldsBackTheNextBatchUntilItIsWaived) {
  hosts_.failing = {first_ + " lb undo yes"};
  Start();
  EXPECT_THAT(hosts_.done[first_], Contains("silence undo yes"));
  EXPECT_THAT(hosts_.done[second_], IsEmpty());
  EXPECT_THAT(h_.rollout().wait->reason, HasSubstr("failed and is retried"));
  EXPECT_FALSE(CanAsk(h_.rollout(), {Request::kWaiveUndo, "admin", "why", second_}).ok());
  Ask(Request::kWaiveUndo);
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
  EXPECT_THAT(h_.KindsSaid(), Contains("hook.waived"));
}

TEST_F(HooksTest, ARolloutDoesNotSucceedBeforeItsLastUndo) {
  hosts_.failing = {h_.rollout().plan->members[2].name + " lb undo yes"};
  Start();
  EXPECT_EQ(h_.rollout().phase, Phase::kFinishing);
  EXPECT_THAT(h_.settings, IsEmpty());
  hosts_.RunFor(h_.rollout().plan->spec.rules.recover_stall);
  EXPECT_EQ(h_.rollout().phase, Phase::kPaused);
  hosts_.failing.clear();
  Ask(Request::kResume);
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
}

TEST_F(HooksTest, ANodeThatIsFoundDownIsDrainedAndStartsEvenIfThatFails) {
  hosts_.failing = {first_ + " silence"};
  h_.Ask(Request::kStart);
  h_.Run([&] { return h_.rollout().phase == Phase::kRolling; });
  h_.members.at(first_).running = false;
  hosts_.RunFor(std::chrono::minutes(5));
  EXPECT_EQ(h_.rollout().phase, Phase::kSucceeded);
  EXPECT_THAT(hosts_.done[first_], ElementsAre("silence", "lb", "StopService", "UpService", "smoke",
                                               "lb undo yes", "silence undo yes"));
}

TEST_F(HooksTest, ADeadNodeReturnsOnceItServesAlsoAfterAnAbort) {
  h_.members.at(first_).boot = Harness::Member::Boot::kCrashes;
  Start();
  Ask(Request::kAbort);
  ASSERT_EQ(h_.rollout().phase, Phase::kAborted);
  EXPECT_THAT(hosts_.done[first_],
              ::testing::AllOf(Contains("lb undo no"), Not(Contains("lb undo yes"))));
  hosts_.done.clear();
  const std::string host = h_.rollout().plan->members[0].host;
  h_.Give(AgentLost{host, "gone"});
  h_.members.at(first_).running = true;
  hosts_.RunFor(std::chrono::minutes(5));
  EXPECT_THAT(DescribePendingUndo(h_.rollout(), h_.rollout().hooks.pending.at(0)),
              HasSubstr("waits for the host's agent"));
  h_.Give(AgentConnected{host});
  h_.Run();
  EXPECT_THAT(hosts_.done[first_], ElementsAre("lb undo yes", "silence undo yes"));
  EXPECT_FALSE(HasPendingUndo(h_.rollout()));
}

TEST(ServiceHooks, SurroundEachContainer) {
  testing::ServiceRun h(WithHooks(testing::ServicePlan(testing::ServiceSpecOf(4))));
  HookHosts hosts(h);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded);
  ASSERT_EQ(hosts.done.size(), 4U);
  for (const auto& [node, done] : hosts.done) {
    EXPECT_THAT(done, ElementsAre("silence", "lb", "StopService", "UpService", "smoke",
                                  "lb undo yes", "silence undo yes"));
  }
}

TEST(ServiceHooks, AFailedVerificationTakesTheBatchBackWhileItIsDrained) {
  testing::ServiceRun h(WithHooks(testing::ServicePlan(testing::ServiceSpecOf(4))));
  HookHosts hosts(h);
  hosts.failing = {"prepper@h2 smoke"};
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(hosts.done["prepper@h3"],
              ElementsAre("silence", "lb", "StopService", "UpService", "smoke", "UpService",
                          "lb undo yes", "silence undo yes"));
  EXPECT_FALSE(HasPendingUndo(h.rollout()));
}

}  // namespace
}  // namespace drover::rollout
