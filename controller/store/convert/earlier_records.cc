// The strings here are a storage format. Do not reword them.
#include "controller/store/convert/earlier_records.h"

namespace drover::store {

std::vector<rollout::Hold> HoldsFromReason(const rollout::Rollout& rollout, bool pause_asked) {
  using rollout::PauseCause;
  using rollout::Phase;
  const rollout::Hold asked{.cause = PauseCause::kOperator, .reason = "an operator asked for it"};
  const Phase phase = rollout.phase == Phase::kRestoring ? rollout.after_restore : rollout.phase;
  if (rollout::HasEnded(phase) || (phase != Phase::kPaused && !pause_asked)) return {};
  if (phase != Phase::kPaused || rollout.reason == asked.reason) return {asked};
  std::vector<rollout::Hold> holds;
  std::string reason = rollout.reason;
  if (const std::string prefix = asked.reason + "; "; reason.starts_with(prefix)) {
    holds.push_back(asked);
    reason.erase(0, prefix.size());
  }
  PauseCause cause = PauseCause::kFailure;
  if (reason.starts_with("rules.pause_after: ")) cause = PauseCause::kRule;
  if (reason.starts_with("the point of no return: ")) cause = PauseCause::kNoReturn;
  holds.push_back({.cause = cause, .reason = reason});
  return holds;
}

// Only the waits that the engine's decisions depend on need a kind.
rollout::WaitCondition ConditionFromText(const std::string& text) {
  using rollout::WaitKind;
  if (text == "the gate holds") return {WaitKind::kGate};
  if (text == "the hosts are free") return {WaitKind::kHosts};
  if (text == "the cluster takes the settings") return {WaitKind::kCleanup};
  if (text == "it serves without a break") return {WaitKind::kServing};
  return {WaitKind::kOther, text};
}

void MapEarlierWrites(const v1::RetainedWrites& stored, rollout::RetainedWrites* writes) {
  using enum rollout::WritesState;
  constexpr int kWaiting = 1, kFilling = 1, kOpening = 3;
  rollout::CopyResult copy = writes->copy();
  for (const std::string& problem : stored.copy().problems()) {
    const size_t colon = problem.find(": ");
    const bool names_index = colon != std::string::npos && problem.find(' ') > colon;
    const std::string index = names_index ? problem.substr(0, colon) : "";
    copy.losses.push_back(
        {index, problem.substr(names_index ? colon + 2 : 0), 0,
         !stored.copy().is_final() && std::ranges::count(copy.finished, index) == 0});
  }
  // The indexes that it wanted to fill after the opening are not finished, so the merge does that.
  const bool is_waiting = stored.state() == kWaiting;
  const bool is_owed = stored.needs_open_copy() || (is_waiting && stored.closing() == kFilling);
  if (stored.closing() != 0) writes->CloseNodes(/*copies=*/false);
  if (stored.closing() == kOpening) {
    const rollout::WriteMarks restored = writes->restored();
    writes->OpenNodes(stored.is_exact() ? restored : rollout::WriteMarks());
    writes->RollbackEnded(restored);
  }
  writes->Settle(is_owed      ? kOwed
                 : is_waiting ? kMissing
                              : static_cast<rollout::WritesState>(stored.state()),
                 std::move(copy));
}

}  // namespace drover::store
