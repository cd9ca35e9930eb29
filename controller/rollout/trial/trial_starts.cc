#include "controller/rollout/trial/trial_starts.h"

#include <algorithm>
#include <tuple>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/node/goals.h"
#include "controller/rollout/node/kept.h"
#include "controller/rollout/planning/health/path_advice.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/trial/access_change.h"
#include "controller/rollout/trial/trial_verdict.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

// A host runs one trial at a time, also for other clusters, and a second one after each failure.
Millis TrialOrderLimit(const Engine& e, int i) {
  const auto neighbors =
      std::ranges::count(e.plan().members, e.planned(i).host, &PlannedMember::host);
  const bool reads_backup = e.plan().undo && e.plan().undo->IsLinked();
  return std::chrono::minutes(reads_backup ? 240 : 30) + (2 * neighbors * e.rules().join_timeout);
}

// A node that is down has nothing to lose by a real start. A revert is the last way out.
bool NeedsTrial(const Engine& e, int i) {
  const MemberState& m = e.member(i);
  if (!e.planned(i).checks_start || m.start_check || m.step != MemberStep::kPending || m.skipped ||
      m.node.stopped() || e.plan().Reverts())
    return false;
  // Somebody else may have started the new version, and perhaps another build of it.
  const Goal goal = GoalOf(e, i);
  return !m.NewImageRan() ||
         (!goal.needs_start && !m.node.StartedSinceStop() && !HadGoalImage(goal, e.planned(i)));
}

// Waits while node `i` has no result.
Flow AdvanceTrial(Engine& e, int i) {
  if (!NeedsTrial(e, i) || e.plan().request.Waives(kTrialCheck)) return Flow::kProceed;
  if (e.Busy(i) || (e.plan().ChangesImages() && !e.member(i).prefetched)) return Flow::kWait;
  const PlannedMember& planned = e.planned(i);
  TrialStart trial{.service = planned.service,
                   .image = e.plan().ChangesImages() ? planned.to_image : "",
                   .data_paths = KeptOf(e, i, true).paths,
                   .empty_data = planned.volume != VolumeChange::kNone,
                   .timeout = e.rules().join_timeout,
                   .closed = PlansClosedStart(e.plan())};
  if (planned.volume == VolumeChange::kRestore) trial.backup = CopiesOf(e.plan());
  e.Order(i, "trial", std::move(trial), TrialOrderLimit(e, i));
  return Flow::kWait;
}

// It comes first, without a trial of the others.
bool HasStoppedNode(const Engine& e, const std::vector<int>& batch) {
  return std::ranges::any_of(batch, [&e](int i) { return e.member(i).node.stopped(); });
}

// Nodes with the same result share a line.
std::vector<std::string> DescribeTrials(const Engine& e, Verdict verdict) {
  std::map<std::string, std::vector<std::string>> nodes;
  for (int i = 0; i < e.members(); ++i) {
    const std::optional<StartCheck>& check = e.member(i).start_check;
    if (check && check->verdict == verdict) nodes[check->evidence].push_back(e.planned(i).name);
  }
  std::vector<std::string> lines;
  lines.reserve(nodes.size());
  for (const auto& [evidence, names] : nodes) {
    lines.push_back(Join(names) + (evidence.empty() ? " started" : ": " + evidence));
  }
  return lines;
}

// Null if no trial blocks.
const StartCheck* FirstBlockingTrial(const Engine& e) {
  for (const MemberState& m : e.r().members) {
    if (m.start_check && m.start_check->verdict == Verdict::kBlock) return &*m.start_check;
  }
  return nullptr;
}

std::string TrialRemedy(const Engine& e, const std::string& cause) {
  if (const std::string& own = FirstBlockingTrial(e)->remedy; !own.empty()) return own;
  if (std::string advice = AdviceOnJvmOptions(cause); !advice.empty()) return advice;
  const CheckResult* drift = FindCheck(e.r().checks, "P31");
  const bool differs = drift != nullptr && drift->verdict != Verdict::kPass;
  return std::string("fix the cause and try again") +
         (differs ? "; it may be among these differences: " + drift->evidence : "") +
         ". If only the trial fails, start a new rollout with --waive T1 --reason TEXT";
}

std::optional<CheckResult> TrialCheck(const Engine& e) {
  CheckResult check{kTrialCheck, "Trial start", Verdict::kPass, "", ""};
  const std::vector<Waiver>& waivers = e.plan().request.waivers;
  if (const auto waiver = std::ranges::find(waivers, kTrialCheck, &Waiver::check);
      waiver != waivers.end()) {
    return CheckResult{check.id, check.title, Verdict::kWaived, "no trial was made",
                       "",       waiver->by,  waiver->reason};
  }
  for (const Verdict verdict : {Verdict::kBlock, Verdict::kNotChecked, Verdict::kPass}) {
    const std::vector<std::string> lines = DescribeTrials(e, verdict);
    if (lines.empty()) continue;
    check.verdict = verdict;
    check.not_checked = verdict == Verdict::kNotChecked;
    check.evidence = (check.not_checked ? "inconclusive: " : "") + Joined(lines, "; ");
    if (verdict == Verdict::kBlock) {
      check.remedy = TrialRemedy(e, check.evidence);
      check.needs_login = FirstBlockingTrial(e)->needs_login;
    }
    if (check.not_checked && e.plan().request.unattended && !e.plan().undo) {
      check.verdict = Verdict::kBlock;
      check.remedy =
          "--unattended needs a trial that passes; to go without: --waive T1 --reason TEXT";
    }
    return check;
  }
  return std::nullopt;
}

StartCheck JudgeTrialOf(const Plan& plan, const PlannedMember& node, const OperationEnd& end) {
  TrialContext context;
  if (!plan.request.Waives("P12")) context.plugins = node.baseline.plugins;
  StartCheck check = JudgeTrial(end, context);
  if (check.verdict != Verdict::kBlock && !end.trial.not_closed.empty()) {
    return {Verdict::kBlock,
            "clients would reach it before it has its data, because " + end.trial.not_closed,
            "stop all clients, and keep them stopped until the end of: " +
                printed::RollbackOf(plan.undo->rollout) +
                (plan.undo->CopiesWrites() ? " --accept-loss" : "") + " --waive " +
                kClosedStartCheck + " --reason 'clients are stopped'"};
  }
  if (check.verdict != Verdict::kBlock)
    return JudgeAccessChange(plan, node, end.trial.access).value_or(check);
  if (const auto advice =
          AdviseOnPaths(end.trial.path_faults, {node.name, node.host, node.to_image})) {
    check.evidence = Sentences(check.evidence, advice->problem);
    check.remedy = advice->InOneLine();
  }
  return check;
}

void RemoveTrialCheck(Engine& e) {
  std::erase_if(e.r().checks, [](const CheckResult& check) { return check.id == kTrialCheck; });
}

}  // namespace

void StartTrials(Engine& e) { std::ignore = AdvanceTrials(e); }

Flow AdvanceTrials(Engine& e) {
  bool waits = false;
  for (int i = 0; i < e.members(); ++i) waits = AdvanceTrial(e, i) == Flow::kWait || waits;
  return waits ? Flow::kWait : Flow::kProceed;
}

bool AwaitsTrial(const Engine& e, const std::vector<int>& batch) {
  return !HasStoppedNode(e, batch) && !e.plan().request.Waives(kTrialCheck) &&
         std::ranges::any_of(
             batch, [&e](int i) { return NeedsTrial(e, i) && !e.Lost(e.planned(i).host); });
}

Flow AdvanceTrialsOfBatch(Engine& e, const std::vector<int>& batch) {
  if (HasStoppedNode(e, batch)) return Flow::kProceed;
  if (!AwaitsTrial(e, batch)) return ApplyTrialResults(e);
  for (const int i : batch) {
    if (!e.Lost(e.planned(i).host)) std::ignore = AdvanceTrial(e, i);
  }
  return Flow::kWait;
}

void OnTrialEnded(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (RetriesOperation(e, i, end)) return;
  m.attempts = 0;
  const StartCheck check = JudgeTrialOf(e.plan(), e.planned(i), end);
  if (end.trial.access.security != Security::kUnknown)
    m.new_security = SecurityChange(e.plan(), e.planned(i), end.trial.access);
  const std::string result = check.verdict == Verdict::kPass || check.has_started ? "started"
                             : check.verdict == Verdict::kBlock                   ? "failed"
                                                                                  : "inconclusive";
  const bool explains = check.verdict == Verdict::kNotChecked;
  e.Say("member.trial",
        e.planned(i).name + ": trial start: " + result + (explains ? ": " + check.evidence : ""), i,
        {{"result", result}, {"evidence", check.evidence}});
  m.start_check = check;
}

Flow ApplyTrialResults(Engine& e) {
  const std::optional<CheckResult> check = TrialCheck(e);
  if (!check) return Flow::kProceed;
  const bool is_new = FindCheck(e.r().checks, kTrialCheck) == nullptr;
  if (is_new) e.r().checks.push_back(*check);
  Replace(*check, &e.r().checks);
  if (is_new && check->verdict == Verdict::kWaived) SayWaived(e, {*check});
  if (check->verdict != Verdict::kBlock) return Flow::kProceed;
  const StartCheck* blocking = FirstBlockingTrial(e);
  const std::string what = blocking != nullptr && blocking->has_started
                               ? "the trial start shows a change of security"
                               : "the trial start failed";
  if (e.r().phase == Phase::kRolling || e.plan().undo) {
    // It does not block the cleanup, and the next stop gets a trial of its own.
    RemoveTrialCheck(e);
    e.r().resume_phase = e.r().phase;
    Pause(e, what + ", so no further node was stopped: " + check->evidence + "; " + check->remedy);
  } else {
    e.r().refused = Refused::kCheck;
    BeginRestore(e, Phase::kFailed, what + ", so nothing was stopped: " + check->evidence);
  }
  return Flow::kWait;
}

void ForgetTrials(Engine& e) {
  for (int i = 0; i < e.slots(); ++i) {
    if (e.member(i).step != MemberStep::kDone) e.member(i).start_check.reset();
  }
  if (!e.plan().request.Waives(kTrialCheck)) RemoveTrialCheck(e);
}

}  // namespace drover::rollout
