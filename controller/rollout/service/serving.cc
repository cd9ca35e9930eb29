#include "controller/rollout/service/serving.h"

#include <algorithm>

#include "controller/rollout/drain/draining.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/goals.h"
#include "controller/rollout/phases/starting.h"
#include "controller/rollout/planning/services.h"

namespace drover::rollout {
namespace {

constexpr Millis kServingRetry{1'000};
constexpr char kServes[] = "serves";

const ServiceSpec& ServiceOf(const Engine& e) { return *e.plan().spec.service; }

void Look(Engine& e, int i) {
  const PlannedMember& planned = e.planned(i);
  e.Do(i, "serves",
       ReadContainer{planned.host, planned.project, planned.service, false,
                     AddressOn(ServiceOf(e), planned.host)});
}

// Why the member does not serve now; empty: it does.
std::string ServingProblem(const Engine& e, int i, const ContainerSeen& seen) {
  if (!seen.connected) return "the agent of " + e.planned(i).host + " is not connected";
  if (!seen.container) return "its container was not seen";
  // A report may still show the container from before.
  const std::string& expected = e.member(i).container;
  if (!expected.empty() && seen.container->id != expected) return "its new container was not seen";
  const std::string why = WhyNotServing(*seen.container);
  return why.empty() ? seen.no_answer : why;
}

// What counts as progress on the way there: the Engine's words, as an address can fail in many.
std::string MarkOf(const ContainerSeen& seen, const std::string& problem) {
  if (problem.empty()) return kServes;
  return seen.container ? seen.container->state + ", " + seen.container->health : "not seen";
}

// The clock of a member that serves begins anew with each change. False where it has stopped
// serving too often.
bool NoteServing(Engine& e, int i, const std::string& mark) {
  MemberState& m = e.member(i);
  if (m.progress_mark == mark) return true;
  const bool broke_off = m.progress_mark == kServes;
  m.progress_mark = mark;
  m.progress_at = e.now();
  return !broke_off || ++m.attempts < kMaxAttempts;
}

void OnSteady(Engine& e, int i) {
  MarkUpgraded(e, i);
  e.EndCell(i, Cell::kJoin);
  e.member(i).failure.reset();
  // If another container of the batch fails, this one may be recreated: its hooks stay until then.
  if (!e.plan().spec.hooks.empty()) return e.EnterStep(i, MemberStep::kThaw);
  e.EnterStep(i, MemberStep::kDone);
  if (!e.Batch().empty()) return;
  std::vector<int> batch;
  for (int k = 0; k < e.members(); ++k) {
    const MemberState& m = e.member(k);
    const bool done = m.step == MemberStep::kDone && !m.skipped;
    if (done && e.planned(k).batch == e.r().batch) batch.push_back(k);
  }
  FinishBatch(e, batch);
}

std::string Evidence(const ContainerView& container) {
  return "container " + container.name + " of image " + container.image + " is " + container.state;
}

GateVerdict OthersRun(const Engine& e, const std::vector<int>& batch,
                      const ClusterObservation& seen) {
  GateVerdict verdict;
  for (int i = 0; i < e.members(); ++i) {
    const bool stops = std::find(batch.begin(), batch.end(), i) != batch.end();
    if (stops || e.member(i).skipped || NodeOf(e, i, seen.nodes) != nullptr) continue;
    verdict.reasons.push_back(e.planned(i).name + " does not run");
  }
  // P23 has seen them run, but a drain may have waited long for other clusters since.
  for (const PlannedMember& other : e.plan().others) {
    if (!e.plan().request.drain || NodeOf(other, seen.nodes) != nullptr) continue;
    verdict.reasons.push_back(other.name + " does not run");
  }
  verdict.holds = verdict.reasons.empty();
  return verdict;
}

void AwaitServing(Engine& e, int i) {
  const MemberState& m = e.member(i);
  const std::string& name = e.planned(i).name;
  const Millis steady = ServiceOf(e).steady;
  if (e.Lost(e.planned(i).host)) {
    e.WaitFor(i, name + " to serve; the agent of " + e.planned(i).host + " is not connected",
              std::nullopt, {WaitKind::kServing});
  } else if (m.progress_mark == kServes) {
    e.WaitFor(i, name + " to stay ready for " + FormatDuration(steady), e.ProgressSince(i) + steady,
              {WaitKind::kServing, kSteadyWait});
  } else if (!WaitsFor(m.wait, WaitKind::kServing)) {
    e.WaitFor(i, name + " to serve", e.ProgressSince(i) + e.rules().join_timeout,
              {WaitKind::kServing});
  }
  Look(e, i);
}

void OnServing(Engine& e, int i, const ContainerSeen& seen) {
  MemberState& m = e.member(i);
  const std::string problem = ServingProblem(e, i, seen);
  const bool ours = seen.container && (m.container.empty() || seen.container->id == m.container);
  if (ours && Crashes(*seen.container) && !IsEarlierRun(e, i, *seen.container)) {
    return FailMember(
        e, i, "its container exited, exit code " + std::to_string(seen.container->exit_code),
        Evidence(*seen.container));
  }
  const bool keeps_on = !seen.connected || NoteServing(e, i, MarkOf(seen, problem));
  if (!keeps_on) {
    return FailMember(e, i,
                      "served and stopped serving " + std::to_string(kMaxAttempts) +
                          " times, the last time as " + problem,
                      ours ? Evidence(*seen.container) : problem);
  }
  if (problem.empty() && e.now() - e.ProgressSince(i) >= ServiceOf(e).steady) {
    return OnSteady(e, i);
  }
  if (!problem.empty() && e.Expired(i, e.rules().join_timeout)) {
    return FailMember(
        e, i, "was not ready within " + FormatDuration(e.rules().join_timeout) + ": " + problem,
        ours ? Evidence(*seen.container) : problem);
  }
  if (!problem.empty() && seen.connected) {
    e.WaitFor(i, e.planned(i).name + " to serve: " + problem,
              e.ProgressSince(i) + e.rules().join_timeout, {WaitKind::kServing});
  }
  e.RetryLater(i, kServingRetry);
}

// A member of the present batch has failed for good: RESTORING will give the old image to those of
// the batch that run the new one, where that may be. Returns a sentence for the operator.
std::string TakeBatchBack(Engine& e) {
  if (!e.plan().ChangesVersion() || !e.plan().EditsFiles()) return "";
  std::string back, stays;
  for (int i = 0; i < e.members(); ++i) {
    MemberState& m = e.member(i);
    // Of one whose new container never started RESTORING knows by itself.
    if (e.planned(i).batch != e.r().batch || m.skipped || !m.node.renewed()) continue;
    const bool keeps = KeepsData(e.plan(), e.planned(i));
    if (keeps && m.step == MemberStep::kDone) continue;
    std::string& names = keeps ? stays : back;
    names += (names.empty() ? "" : ", ") + e.planned(i).name;
    if (keeps) continue;
    m.node.FoundDown();
    m.node.DataFitsOldImage();
    if (m.step == MemberStep::kDone) e.EnterStep(i, MemberStep::kPending);
  }
  std::string text;
  if (!back.empty()) text += ". The previous image starts again on " + back;
  if (!stays.empty()) {
    text += ". The previous image is not started on " + stays +
            ", as the new one may have written what it cannot read; data: none in the cluster file "
            "says that it has not";
  }
  return text;
}

void FinishService(Engine& e) {
  if (e.Busy(kOwnSlot) || AwaitsUndo(e)) return;
  e.WaitFor(kOwnSlot, "the containers to be inspected", std::nullopt, {WaitKind::kAgentAnswers});
  e.Do(kOwnSlot, "verify", ObserveWorld::ForHosts());
}

void OnServiceInspected(Engine& e, const Observed& seen) {
  std::string skipped;
  for (int i = 0; i < e.members(); ++i) {
    if (e.member(i).skipped) skipped += (skipped.empty() ? "" : ", ") + e.planned(i).name;
  }
  const std::string all = std::to_string(e.members());
  const std::string& target = e.plan().Target();
  if (skipped.empty()) {
    const UnmetGoals unmet = FindUnmetGoals(e, seen.world);
    if (AwaitInspection(e, unmet) == Flow::kWait || FailsForUnmetGoals(e, unmet)) return;
    e.r().outcome = {(e.plan().ChangesVersion()
                          ? "versions: all " + all + " nodes at "
                          : "restarted: all " + all + " containers, still at ") +
                     target};
    return EndWithNodesDone(e);
  }
  e.r().outcome = {"left as they were (skipped): " + skipped};
  e.r().reason = "the other containers are done, but these were skipped: " + skipped;
  e.Enter(Phase::kFailed);
}

RuleVerdict OtherContainersRun(const StopGate& gate) {
  return Require(OthersRun(gate.e, gate.batch, gate.world.cluster));
}

constexpr GateRule kServiceGate[] = {{"hosts", ClusterAnswers},
                                     {"agents", AgentsAreConnected},
                                     {"container state", NodesNeedAStop},
                                     {"other containers", OtherContainersRun}};

}  // namespace

Steps ServiceSteps() {
  Steps steps = RollingSteps();
  steps.begin = [](Engine& e, const World&) { EnterAtBoundary(e, Phase::kPrefetching); };
  steps.gate = kServiceGate;
  steps.after_first_pass = MemberStep::kStop;
  steps.joined = {AwaitServing, OnServing};
  steps.on_failure = TakeBatchBack;
  steps.finish = FinishService;
  steps.on_final_observation = OnServiceInspected;
  return steps;
}

void AwaitServingAgain(Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    if (!e.member(i).restoring.awaited || e.Busy(i)) continue;
    e.WaitFor(i, e.planned(i).name + " to serve again", OverdueAt(e), {WaitKind::kServing});
    Look(e, i);
  }
}

void OnServingAgain(Engine& e, int i, const ContainerSeen& seen) {
  MemberState& m = e.member(i);
  const std::string problem = ServingProblem(e, i, seen);
  if (problem.empty()) {
    m.restoring.awaited = false;
    m.node.FoundRunning();
    m.restoring.fate = e.planned(i).name + " was started again and runs " + seen.container->image;
    e.r().outcome.push_back(m.restoring.fate);
    return e.Say("member.restarted", m.restoring.fate, i);
  }
  if (e.now() <= OverdueAt(e)) return e.RetryLater(i, kServingRetry);
  GiveUpOn(e, i,
           "was started again and was not ready within " + FormatDuration(e.rules().join_timeout) +
               ": " + problem);
  e.r().outcome.push_back(m.restoring.fate);
}

}  // namespace drover::rollout
