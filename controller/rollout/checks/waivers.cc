// Promise 2: what would block goes on only where an operator waived it by name.
#include <algorithm>

#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/unattended/checks.h"

namespace drover::rollout {
namespace {

const Waiver* WaiverOf(const PlanRequest& request, const std::string& id) {
  for (const Waiver& waiver : request.waivers) {
    if (waiver.check == id) return &waiver;
  }
  return nullptr;
}

const Check* CheckNamed(const std::string& id) {
  const auto& all = AllChecks();
  const auto it = std::find_if(all.begin(), all.end(), [&](const Check& c) { return id == c.id; });
  return it == all.end() ? nullptr : &*it;
}

Status CheckWaiver(const Waiver& waiver) {
  static constexpr Check kUnlisted{};
  const bool is_unlisted = waiver.check == kTrialCheck || waiver.check == "B10" ||
                           waiver.check == "B13" || waiver.check == kOnlyImageCheck ||
                           waiver.check == kProvenReturnCheck;
  const Check* check = is_unlisted ? &kUnlisted : CheckNamed(waiver.check);
  if (check == nullptr) {
    return InvalidArgument("there is no check " + waiver.check +
                           " to waive; list the checks with: drover cluster check --list");
  }
  if (*check->not_waivable != '\0' && !check->protects_data) {
    return InvalidArgument(waiver.check + " (" + check->title +
                           ") cannot be waived: " + check->not_waivable);
  }
  if (waiver.reason.empty()) {
    return InvalidArgument("waiving " + waiver.check + " requires a reason: add --reason TEXT");
  }
  return OkStatus();
}

// Empty if the finding says no more than one of them would.
std::vector<CheckProblem> ProblemsByRemedy(const Finding& finding) {
  constexpr size_t kMostProblems = 6;
  std::vector<CheckProblem> grouped;
  for (const Problem& first : finding.problems) {
    if (std::ranges::count(grouped, first.remedy, &CheckProblem::remedy) > 0) continue;
    std::vector<Problem> same = finding.problems;
    std::erase_if(same, [&first](const Problem& one) { return one.remedy != first.remedy; });
    grouped.push_back({Join(MergeEqualFindings(same), same.size()), first.remedy});
  }
  return grouped.size() > 1 && grouped.size() <= kMostProblems ? grouped
                                                               : std::vector<CheckProblem>();
}

}  // namespace

bool Declares(const CheckResult& result, bool Check::*property) {
  const Check* check = CheckNamed(result.id);
  return check != nullptr && check->*property;
}

Status CheckWaivers(const std::vector<Waiver>& waivers) {
  for (const Waiver& waiver : waivers) DROVER_RETURN_IF_ERROR(CheckWaiver(waiver));
  return OkStatus();
}

CheckResult Judge(const Check& check, const Finding& finding, const PlanRequest& request) {
  CheckResult result;
  result.id = check.id;
  result.title = check.title;
  result.verdict = finding.verdict;
  result.evidence = finding.evidence;
  result.remedy = finding.remedy;
  const Waiver* waiver = WaiverOf(request, check.id);
  result.runs_later = finding.runs_later && !check.protects_data;
  result.needs_admin_certificate = finding.needs_admin_certificate;
  if (waiver == nullptr && finding.verdict == Verdict::kWarn)
    result.problems = ProblemsByRemedy(finding);
  result.not_checked = finding.verdict == Verdict::kNotChecked;
  if (result.not_checked) {
    if (!check.protects_data) return result;
    // A block, so that every client refuses it, also one that does not know `not_checked`.
    result.verdict = Verdict::kBlock;
    result.evidence = "not checked: " + result.evidence;
    result.remedy += (result.remedy.empty() ? "" : "; or ") +
                     ("accept the risk as an admin: --waive " + result.id + " --reason TEXT");
  }
  if (waiver == nullptr) return result;
  const bool only_unanswered =
      check.protects_data && !result.not_checked && finding.final_because.empty();
  const std::string final_because = only_unanswered ? check.not_waivable : finding.final_because;
  if (check.of_time && finding.verdict != Verdict::kBlock) return result;  // it may block later
  if (result.verdict != Verdict::kBlock) {
    result.verdict = Verdict::kWarn;
    result.evidence += "; it was waived by " + waiver->by + " and does not block";
    result.remedy = "remove --waive " + result.id + " from the command";
  } else if (!final_because.empty()) {
    AddToRemedy("; this cannot be waived: " + final_because, &result.remedy);
  } else {
    result.verdict = Verdict::kWaived;
    result.waived_by = waiver->by;
    result.waived_reason = waiver->reason;
    std::set<std::string> subjects;
    for (const Problem& problem : finding.problems) subjects.insert(problem.subject);
    if (check.repeat == Repeat::kEachStop) result.subjects.assign(subjects.begin(), subjects.end());
  }
  return result;
}

}  // namespace drover::rollout
