#include "controller/cli/render/short/short_ending.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <map>
#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/cli/render/checks.h"
#include "controller/cli/render/downtime.h"
#include "controller/cli/render/drain.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/text.h"
#include "controller/cli/render/verdict.h"
#include "controller/cli/rollout_type.h"

namespace drover::cli {
namespace {

constexpr int kLastLogLines = 5;
constexpr int kMostChanges = 4;
constexpr Millis kRecentReturn{60'000};

struct NextStep {
  std::string purpose, command;
  std::string cost = {};
};

std::string WithCommas(uint64_t number) {
  std::string text = std::to_string(number);
  for (size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, ",");
  return text;
}

std::string WhatWasDone(const v1::Rollout& rollout) {
  const std::string& version = rollout.to_version();
  switch (TypeOf(rollout)) {
    case RolloutType::kRestore:
    case RolloutType::kRepair:
      return "Search is up, on " + version;
    case RolloutType::kRevert:
      return rollout.automatic() ? "Not rolled back: " + version + " serves again, with every write"
                                 : "Reverted the rollback";
    case RolloutType::kRollback:
      return "Rolled back to " + version;
    case RolloutType::kUpgrade:
      return "Upgraded to " + version;
    case RolloutType::kCompanions:
      return "Upgraded the other services to " + version;
    case RolloutType::kBackup:
      return "Backed up";
    case RolloutType::kDrain:
    case RolloutType::kRestart:
      break;
  }
  return "Restarted";
}

std::string SuccessInWords(const v1::Rollout& rollout, Time now,
                           std::optional<Millis> move_downtime) {
  std::string text = WhatWasDone(rollout);
  const bool works = std::ranges::all_of(rollout.problems(), [&rollout](const auto& one) {
    return rollout.automatic() && one.of_writes();
  });
  text += works ? "." : ", but not everything works.";
  if (const std::string down = DowntimeTimes(rollout, now); !down.empty()) text += " " + down;
  if (move_downtime) {
    text += (rollout.repair() ? " The data move caused " : " Before that, the data move caused ") +
            InWholeSeconds(*move_downtime) + " of downtime.";
  }
  const v1::OutcomeSummary& summary = rollout.summary();
  if (!summary.has_documents() || summary.indexes() == 0) return text;
  return text + " It has " + WithCommas(summary.documents()) +
         (summary.documents() == 1 ? " document in " : " documents in ") +
         (summary.indexes() == 1 ? "1 index" : WithCommas(summary.indexes()) + " indexes") +
         (rollout.undoes().empty() && !rollout.repair() ? "; none is missing." : ".");
}

std::string StopInWords(const v1::Rollout& rollout) {
  const std::string what = "The " + KindOf(rollout);
  if (rollout.state() == v1::ROLLOUT_STATE_ABORTED) return what + " was " + rollout.reason();
  const std::string how = rollout.state() == v1::ROLLOUT_STATE_PAUSED         ? " is paused: "
                          : rollout.refusal() != v1::ERROR_REASON_UNSPECIFIED ? " was refused: "
                                                                              : " failed: ";
  return what + how + rollout.reason();
}

// The rollout has just seen the nodes serve, and their hosts report no fault since.
bool IsOnlySlow(const v1::Rollout& rollout, const v1::Cluster* cluster, Time now) {
  const Time stopped = ToTime(rollout.has_ended_at() ? rollout.ended_at() : rollout.wait().since());
  return rollout.returned_to_service() && now - stopped < kRecentReturn && cluster != nullptr &&
         cluster->verdict().state() == "unknown" &&
         std::ranges::none_of(cluster->members(), [](const v1::ClusterMember& node) {
           return node.health().verdict() == "failed" || node.health().verdict() == "stopped";
         });
}

// The reason, and of the evidence for it whatever the reason does not quote.
void AppendCause(Lines& out, const v1::Rollout& rollout, const View& view) {
  std::string said = StopInWords(rollout);
  const auto is_new = [&said](const std::string& text) {
    return said.find(text) == std::string::npos;
  };
  AppendWrapped(out, said, 0, Tone::kPlain, view);
  const int listed = std::min(kMostChanges, rollout.changes_size());
  for (int i = 0; i < listed; ++i) {
    if (is_new(rollout.changes(i))) AppendWrapped(out, rollout.changes(i), 2, Tone::kPlain, view);
  }
  if (const int more = rollout.changes_size() - listed; more > 0)
    AppendWrapped(out, "and " + std::to_string(more) + " more", 2, Tone::kPlain, view);
  // Its checks have judged a plan that no longer fits, and a new plan repeats them.
  if (rollout.refusal() == v1::ERROR_REASON_PLAN_STALE) return;
  for (const v1::CheckResult& check : rollout.checks()) {
    if (check.verdict() != v1::VERDICT_BLOCK) continue;
    if (is_new(check.evidence()))
      AppendWrapped(out, check.id() + ": " + check.evidence(), 2, Tone::kPlain, view);
    if (is_new(check.remedy()))
      AppendWrapped(out, "What to do: " + check.remedy(), 0, Tone::kPlain, view);
  }
  if (rollout.returned_to_service() && HasEnded(rollout.state())) return;
  std::vector<std::string> shown;  // nodes often fail alike
  for (const auto* list : {&rollout.members(), &rollout.companions()}) {
    for (const v1::MemberProgress& member : *list) {
      const v1::MemberFailure& failure = member.failure();
      if (is_new(failure.root_cause()))
        AppendWrapped(out, MemberName(member.member()) + ": " + UnsaidFailure(failure, said), 2,
                      Tone::kPlain, view);
      for (const std::string& line : Wrap(failure.evidence(), 0)) {
        if (is_new(line)) AppendWrapped(out, line, 2, Tone::kPlain, view);
        said += "\n" + line;
      }
      if (!shown.empty() || !failure.root_cause().empty()) continue;
      const auto& log = failure.log_lines();
      std::copy_if(log.end() - std::min(kLastLogLines, log.size()), log.end(),
                   std::back_inserter(shown), is_new);
    }
  }
  shown.erase(std::ranges::unique(shown).begin(), shown.end());  // of a restart loop
  for (std::string& line : shown) {
    std::ranges::replace(line, '\n', ' ');
    out.push_back(Line("  │ ", Tone::kDim).Add(Sanitize(line)));
  }
}

// Empty for a command that only shows what this screen has said.
std::string LabelOfAction(const v1::Action& action, const v1::Rollout& rollout) {
  static const std::map<v1::ActionPurpose, std::string> kLabels = {
      {v1::ACTION_PURPOSE_SHOW, ""},
      {v1::ACTION_PURPOSE_LIST_EVENTS, ""},
      {v1::ACTION_PURPOSE_INSPECT, ""},
      {v1::ACTION_PURPOSE_WATCH, "To follow it"},
      {v1::ACTION_PURPOSE_READ_LOG, "To read the log"},
      {v1::ACTION_PURPOSE_DIAGNOSE, "To diagnose it"},
      {v1::ACTION_PURPOSE_CONTINUE, "To continue"},
      {v1::ACTION_PURPOSE_RETRY, "To try again"},
      {v1::ACTION_PURPOSE_SKIP, "To go on without it"},
      {v1::ACTION_PURPOSE_APPROVE, "To approve"},
      {v1::ACTION_PURPOSE_PAUSE, "To pause it"},
      {v1::ACTION_PURPOSE_ABORT, "To end it here"},
      {v1::ACTION_PURPOSE_CLOSE, "If it cannot finish"},
      {v1::ACTION_PURPOSE_ROLL_BACK, "To go back"},
      {v1::ACTION_PURPOSE_REVERT, "To undo the rollback"},
      {v1::ACTION_PURPOSE_PLAN_AGAIN, "To plan it again"},
      {v1::ACTION_PURPOSE_UPGRADE_REMAINING, "To upgrade the other nodes"},
      {v1::ACTION_PURPOSE_END_MAINTENANCE, "To end the maintenance"},
      {v1::ACTION_PURPOSE_FIX_CLUSTER_FILE, "If its endpoints have changed"},
      {v1::ACTION_PURPOSE_KEEP_WRITES, "To copy the missing writes"},
      {v1::ACTION_PURPOSE_UNDO_HOOKS, "To undo the hooks"},
      {v1::ACTION_PURPOSE_WAIVE_UNDO, "If you undid the hooks by hand"}};
  const v1::ActionPurpose purpose = action.purpose();
  if (purpose == v1::ACTION_PURPOSE_ROLL_BACK && rollout.repair()) return "To undo the upgrade";
  // That would be the log of the old container, which runs again.
  if (purpose == v1::ACTION_PURPOSE_READ_LOG && rollout.returned_to_service()) return "";
  const bool follows_failure = rollout.automatic() && (purpose == v1::ACTION_PURPOSE_ROLL_BACK ||
                                                       purpose == v1::ACTION_PURPOSE_RETRY);
  if (kLabels.contains(purpose) && !follows_failure) return kLabels.at(purpose);
  // The first sentence of any other action is its label.
  return Sanitize(action.text().substr(0, (action.text() + " ").find(". ")));
}

std::vector<NextStep> NextSteps(const v1::Rollout& rollout, const std::string& path) {
  std::vector<NextStep> steps;
  const bool done = HasReachedTarget(rollout);
  const bool is_chosen = !rollout.next_steps().empty();
  for (const v1::Action& action : is_chosen ? rollout.next_steps() : rollout.actions()) {
    const std::string purpose = LabelOfAction(action, rollout);
    const bool by_path = done && action.kind() == v1::ACTION_KIND_ROLL_BACK && !path.empty();
    if (purpose.empty()) continue;
    steps.push_back({purpose, by_path ? printed::Rollback(path) : action.command()});
    // After a success nobody has to choose, and the command shows its plan first.
    if (!done) steps.back().cost = action.cost();
  }
  for (const v1::Action& action : rollout.actions()) {
    if (is_chosen && (action.purpose() == v1::ACTION_PURPOSE_UNDO_HOOKS ||
                      action.purpose() == v1::ACTION_PURPOSE_KEEP_WRITES))
      steps.push_back({LabelOfAction(action, rollout), action.command()});
  }
  auto at = done ? steps.begin() : steps.end();
  for (const v1::StackProblem& problem : rollout.problems()) {
    if (!problem.command().empty())
      at = steps.insert(at, {"To read the log", problem.command()}) + 1;
  }
  if (rollout.returned_to_service() && !is_chosen && !rollout.actions().empty())
    steps.push_back({"To find the log", "drover rollout show " + rollout.id()});
  if (done && rollout.strategy() == v1::STRATEGY_FULL && !rollout.retained_nothing() &&
      std::ranges::none_of(rollout.problems(), &v1::StackProblem::of_writes)) {
    steps.push_back({"To free disk space", "drover leftovers " + rollout.cluster()});
  }
  return steps;
}

// Commands are not wrapped, so that they can be pasted.
void AppendNextSteps(Lines& out, const std::vector<NextStep>& steps, bool recommends_first,
                     const View& view) {
  int column = 0;
  for (const NextStep& step : steps) column = std::max(column, DisplayWidth(step.purpose) + 5);
  for (const NextStep& step : steps) {
    const bool is_other = recommends_first && &step != steps.data();
    if (is_other && &step == &steps[1]) out.emplace_back("Other options:", Tone::kDim);
    Line line("  " + step.purpose + ":", is_other ? Tone::kDim : Tone::kPlain);
    out.push_back(line.To(column)
                      .Add(Sanitize(view.rewrite ? view.rewrite(step.command) : step.command),
                           is_other ? Tone::kDim : Tone::kBold)
                      .KeepWhole());
    if (!step.cost.empty()) AppendWrapped(out, "It " + step.cost + ".", 4, Tone::kDim, view);
  }
}

}  // namespace

bool HasReachedTarget(const v1::Rollout& rollout) {
  return rollout.state() == v1::ROLLOUT_STATE_SUCCEEDED ||
         rollout.state() == v1::ROLLOUT_STATE_ROLLED_BACK;
}

std::optional<Time> RecoveredAt(const v1::Rollout& rollout) {
  std::optional<Time> last;
  for (const v1::MemberProgress& member : rollout.members()) {
    for (const v1::Cell& cell : member.cells()) {
      if (cell.column() == v1::COLUMN_RECOVER && cell.has_ended_at())
        last = std::max(last.value_or(Time::min()), ToTime(cell.ended_at()));
    }
  }
  return last;
}

Lines RenderShortEnding(const v1::Rollout& rollout, const v1::Cluster* cluster,
                        const std::string& path, const View& given,
                        std::optional<Millis> move_downtime) {
  const View view = WithServiceNames(given, rollout.members());
  Lines out;
  if (HasReachedTarget(rollout)) {
    const Tone tone = rollout.problems().empty() ? Tone::kGood : Tone::kWarn;
    AppendWrapped(out, SuccessInWords(rollout, view.now, move_downtime), 0, tone, view);
  } else {
    const std::string subject = view.in_fleet ? rollout.cluster() : "Search";
    if (IsOnlySlow(rollout, cluster, view.now)) {
      AppendWrapped(out, subject + " was up a moment ago, but is slow to answer.", 0, Tone::kWarn,
                    view);
    } else {
      out = RenderWhetherUp(subject, cluster, view);
    }
    AppendCause(out, rollout, view);
    if (const std::string down = DowntimeTimes(rollout, view.now); !down.empty())
      AppendWrapped(out, down, 0, Tone::kPlain, view);
  }
  if (const std::string missed = MissedWrites(rollout); !missed.empty())
    AppendWrapped(out, missed, 2, Tone::kWarn, view);
  for (const v1::StackProblem& problem : rollout.problems()) {
    AppendWrapped(out, problem.text(), 2, Tone::kWarn, view);
  }
  for (const std::string& note : rollout.summary().notes()) {
    AppendWrapped(out, note, 2, Tone::kPlain, view);
  }
  for (const v1::PendingUndo& undo : rollout.pending_undo()) {
    AppendWrapped(out, undo.text(), 2, Tone::kWarn, view);
  }
  AppendNextSteps(out, NextSteps(rollout, path),
                  !HasReachedTarget(rollout) && rollout.next_steps().empty(), view);
  return out;
}

Lines RenderNextSteps(const google::protobuf::RepeatedPtrField<v1::Action>& actions,
                      const View& view) {
  std::vector<NextStep> steps;
  for (const v1::Action& action : actions)
    steps.push_back({LabelOfAction(action, v1::Rollout()), action.command(), action.cost()});
  Lines out;
  AppendNextSteps(out, steps, /*recommends_first=*/false, view);
  return out;
}

}  // namespace drover::cli
