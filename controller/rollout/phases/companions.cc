// After the last member: the companions, Dashboards for example (opensearch.md 1.3). A new one does
// not run against old nodes and an old one not against new nodes, and their data is migrated by the
// first that starts: so all stop, one starts, and once it serves the others start at once.
#include <algorithm>

#include "common/health/node_verdict.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/kept.h"

namespace drover::rollout {
namespace {

constexpr Millis kCompanionEditLimit{120'000};
constexpr Millis kCompanionUpLimit{300'000};
constexpr Millis kCompanionRetry{1'000};
// Dashboards migrates the tenants' indexes once it is ready, and exits if that fails.
constexpr Millis kCompanionWatch{10'000};
constexpr int kDashboardsPort = 5601;
constexpr char kDashboardsStatus[] = "/api/status";

std::vector<int> Open(const Engine& e) {
  std::vector<int> open;
  for (int i = e.members(); i < e.slots(); ++i) {
    const MemberState& m = e.member(i);
    if (m.step != MemberStep::kDone && !m.skipped) open.push_back(i);
  }
  return open;
}

bool AnyDone(const Engine& e) {
  for (int i = e.members(); i < e.slots(); ++i) {
    if (e.member(i).step == MemberStep::kDone) return true;
  }
  return false;
}

bool AnyAt(const Engine& e, const std::vector<int>& companions, MemberStep step) {
  return std::any_of(companions.begin(), companions.end(),
                     [&](int i) { return e.member(i).step == step; });
}

// Every one is stopped and its file set, and the first of them leads.
bool MayStart(const Engine& e, const std::vector<int>& open, int i) {
  const bool all_ready = std::all_of(open.begin(), open.end(), [&](int k) {
    return e.member(k).step == MemberStep::kUp || e.member(k).step == MemberStep::kJoined;
  });
  return all_ready && (i == open.front() || AnyDone(e));
}

void AdvanceCompanion(Engine& e, const std::vector<int>& open, int i) {
  if (e.Busy(i)) return;
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  switch (m.step) {
    case MemberStep::kStop:
      e.StartCell(i, Cell::kStop);
      m.node.StopOrdered();
      return OrderStop(e, i, "stop", KeptOf(e, i, true));
    case MemberStep::kSetImage:
      e.Order(i, "set-image",
              SetImage{planned.service, planned.to_image, planned.from_image, planned.along},
              kCompanionEditLimit);
      return;
    case MemberStep::kUp:
      if (!MayStart(e, open, i)) return;
      e.StartCell(i, Cell::kUp);
      e.Order(i, "up", UpService{planned.service, false, KeptOf(e, i, true)}, kCompanionUpLimit);
      return;
    case MemberStep::kJoined:
      e.StartCell(i, Cell::kJoin);
      e.WaitFor(i, planned.name + " to run and pass its health check, if it has one",
                e.Lost(planned.host)
                    ? std::nullopt
                    : std::optional<Time>(e.ProgressSince(i) + e.rules().join_timeout),
                {WaitKind::kContainerHealthy});
      // A report may be from before this start, or from before an exit.
      InspectNode(e, i);
      return;
    default:
      return;
  }
}

// This agent cannot send the request to this container, however often it tries.
bool IsNeverPossible(const OperationEnd& end) {
  return end.error == OperationErrorCode::kInvalidProject ||
         end.error == OperationErrorCode::kPolicyDenied ||
         end.error == OperationErrorCode::kUnsupportedVerb;
}

// A migration is never interrupted. Otherwise, only a restart applies a fix.
bool NeedsRestartOnResume(const PlannedMember& planned, const ContainerSeen& seen) {
  if (!seen.container || seen.container->state != "running" ||
      seen.container->image != planned.to_image || !seen.container->dashboards)
    return true;
  const health::DashboardsRun& run = *seen.container->dashboards;
  return !run.migrating && (seen.outdated || run.files_edited || Crashes(*seen.container) ||
                            !run.awaited_index.empty());
}

// The line stops: what runs comes to its end, then it pauses.
void OnFailure(Engine& e, const std::vector<int>& open) {
  std::string reason;
  bool settled = true;
  for (int i : open) {
    const MemberState& m = e.member(i);
    if (m.step == MemberStep::kFailed) {
      AdvanceFailed(e, i);
      settled = settled && m.failure->aftermath == Aftermath::kSettled;
      reason += (reason.empty() ? "" : "; ") + e.planned(i).name + ": " + m.failure->reason;
    }
    settled = settled && !e.Busy(i);
  }
  if (!settled) return;
  Pause(e, reason +
               ". Stopped companions stay down until you resume or abort, because their old image "
               "may not work with the upgraded cluster");
}

}  // namespace

bool OweCompanions(const Engine& e) { return !Open(e).empty(); }

void StopCompanionsEarly(Engine& e) {
  if (!e.plan().undo || e.plan().undo->tier != 3) return;
  const std::vector<int> open = Open(e);
  for (const int i : open) {
    if (e.member(i).step == MemberStep::kPending && !e.Busy(i)) e.EnterStep(i, MemberStep::kStop);
    if (e.member(i).step == MemberStep::kStop) AdvanceCompanion(e, open, i);
  }
}

bool IsStoppingCompanions(const Engine& e) {
  return std::ranges::any_of(
      Open(e), [&e](int i) { return e.member(i).step == MemberStep::kStop && e.Busy(i); });
}

void ResumeCompanion(Engine& e, int i) {
  MemberState& m = e.member(i);
  // A stop could interrupt its migration, so its container is inspected first.
  const bool still_runs = m.failure && m.failure->step == MemberStep::kJoined && !m.node.stopped();
  m.failure.reset();
  m.start_check.reset();
  e.EnterStep(i, still_runs ? MemberStep::kJoined : MemberStep::kPending);
}

void AdvanceCompanions(Engine& e) {
  const std::vector<int> open = Open(e);
  e.r().resume_phase = Phase::kRolling;
  if (AnyAt(e, open, MemberStep::kFailed)) return OnFailure(e, open);
  StartPulls(e);
  for (int i : open) {
    if (e.member(i).step != MemberStep::kPending) continue;
    if (PausesIfAsked(e)) return;
    e.EnterStep(i, MemberStep::kStop);
  }
  for (int i : open) AdvanceCompanion(e, open, i);
}

void OnCompanionDone(Engine& e, int i, const Verb& verb, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (std::holds_alternative<StopService>(verb)) {
    m.unclean_stop = end.killed;
    e.EndCell(i, Cell::kStop);
    e.EnterStep(i, StepBeforeUp(e));
  } else if (std::holds_alternative<SetImage>(verb)) {
    e.EnterStep(i, MemberStep::kUp);
  } else if (std::holds_alternative<UpService>(verb)) {
    m.container = end.container_id;
    e.EndCell(i, Cell::kUp);
    e.EnterStep(i, MemberStep::kJoined);
  }
}

void OnCompanionContainer(Engine& e, int i, const ContainerSeen& seen) {
  MemberState& m = e.member(i);
  if (m.step != MemberStep::kJoined) return;
  if (!m.node.stopped() && !m.start_check && seen.connected &&
      NeedsRestartOnResume(e.planned(i), seen))
    return e.EnterStep(i, MemberStep::kStop);
  // Its owner may have replaced it during the pause, or during a status request, which then fails.
  if (seen.container &&
      (!m.node.stopped() || (m.attempts > 0 && seen.container->image == e.planned(i).to_image)))
    m.container = seen.container->id;
  const bool of_ours = seen.connected && seen.container &&
                       (m.container.empty() || seen.container->id == m.container);
  if (of_ours) {
    const ContainerView& container = *seen.container;
    const std::string& health = container.health;
    e.NoteProgress(i, container.state + (health.empty() ? "" : ", " + health));
    if (Crashes(container)) {
      const std::string cause = container.dashboards.value_or(health::DashboardsRun()).message;
      return FailMember(e, i,
                        "its container exited, exit code " + std::to_string(container.exit_code) +
                            (cause.empty() ? "" : ": " + cause),
                        "container " + container.name + " of image " + container.image + " is " +
                            container.state);
    }
    if (container.state == "running" && e.planned(i).checks_start && !m.start_check) {
      const AwaitAnswer await{e.planned(i).service, kDashboardsPort, kDashboardsStatus,
                              e.rules().join_timeout};
      e.Order(i, "answer", await, await.timeout + kCompanionUpLimit);
      return;
    }
    if (container.state == "running" && (health.empty() || health == "healthy")) {
      m.node.FoundRunning();
      m.failure.reset();
      e.EndCell(i, Cell::kJoin);
      return e.EnterStep(i, MemberStep::kDone);
    }
  }
  if (e.Expired(i, e.rules().join_timeout)) {
    return FailMember(e, i,
                      "was not ready within " + FormatDuration(e.rules().join_timeout) + ": " +
                          (m.progress_mark.empty() ? "its container was not seen"
                                                   : "its container is " + m.progress_mark),
                      "container of " + e.planned(i).service + " on " + e.planned(i).host);
  }
  e.RetryLater(i, kCompanionRetry);
}

// With the Security plugin, Dashboards asks for a login once it is ready, and answers 503 before.
void OnCompanionAnswered(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  const int status = end.status_code;
  const std::string answer = "GET " + (end.path.empty() ? kDashboardsStatus : end.path) + ": " +
                             (status == 0 ? "no answer" : "HTTP " + std::to_string(status));
  // The agent has waited for as long as that can help.
  health::DashboardsFacts facts{{.state = "running"}, end.dashboards, Millis::max()};
  facts.run.status_code = status;
  const health::NodeHealth health = health::JudgeDashboards(facts);
  if (IsNeverPossible(end)) {
    m.start_check = {Verdict::kNotChecked, end.message};
    e.RetryLater(i, kCompanionWatch);
  } else if (end.state != OperationState::kSucceeded) {
    if (++m.attempts < kMaxAttempts) return e.RetryLater(i, kRetryDelay);
    FailMember(e, i, "could not be asked whether it is ready: " + end.message, answer);
  } else if (health.HasFault()) {
    FailMember(e, i, health.Text(), answer);
  } else {
    m.start_check = {status <= 403 && status != 400 ? Verdict::kPass : Verdict::kNotChecked,
                     answer};
    e.RetryLater(i, kCompanionWatch);
  }
}

bool AdvanceCompanionStart(Engine& e, int i) {
  const MemberState& m = e.member(i);
  if (!m.node.stopped() || !m.restoring.fate.empty() || e.r().after_restore == Phase::kPaused)
    return false;
  e.Order(i, "start-again", UpService{e.planned(i).service, false}, kCompanionUpLimit);
  return true;
}

void OnCompanionStarted(Engine& e, int i) {
  MemberState& m = e.member(i);
  m.node.FoundRunning();
  m.restoring.fate = e.planned(i).name + " was started again with the image that its file names";
  e.Say("companion.restarted", m.restoring.fate, i);
}

std::string CompanionsLeft(const Engine& e) {
  std::string left;
  for (int i = e.members(); i < e.slots(); ++i) {
    if (e.member(i).step == MemberStep::kDone) continue;
    left += (left.empty() ? "" : ", ") + e.planned(i).name;
  }
  return left;
}

}  // namespace drover::rollout
