#include "controller/api/convert/rollout_view.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "common/base/words.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/undo_refusal.h"

namespace drover::api {
namespace {

using rollout::Kind;
using rollout::MemberState;
using rollout::MemberStep;
using rollout::Phase;
using rollout::PlannedMember;
using rollout::Rollout;

// Short words for the settings that a rollout changes; any other is called by its full name.
std::string ShortSetting(const std::string& name) {
  static const std::map<std::string, std::string> words{
      {"cluster.routing.allocation.enable", "allocation"},
      {"cluster.routing.rebalance.enable", "rebalance"},
      {"cluster.routing.allocation.node_concurrent_recoveries", "recoveries per node"},
  };
  const auto found = words.find(name);
  return found == words.end() ? name : found->second;
}

// Members with a state; a rollout that was just made may have none yet.
size_t Members(const Rollout& rollout) {
  return std::min(rollout.members.size(), rollout.plan->members.size());
}

bool Begun(const MemberState& member) { return member.step != MemberStep::kPending; }

const rollout::CellTimes& CellOf(const MemberState& member, rollout::Cell cell) {
  return member.cells[static_cast<size_t>(cell)];
}

struct BatchTime {
  bool done = true;
  std::optional<Time> from, to;

  void Add(const MemberState& member) {
    const auto& begin = CellOf(member, rollout::Cell::kStop).started_at;
    const auto& end = CellOf(member, rollout::Cell::kRecover).ended_at;
    if (begin && (!from || *begin < *from)) from = begin;
    if (end && (!to || *end > *to)) to = end;
    done = done && member.step == MemberStep::kDone;
  }
};

std::map<int, BatchTime> BatchTimes(const Rollout& rollout) {
  std::map<int, BatchTime> batches;
  for (size_t i = 0; i < Members(rollout); ++i) {
    batches[rollout.plan->members[i].batch].Add(rollout.members[i]);
  }
  return batches;
}

// From what this rollout's own batches took; nothing before the first one is done.
std::optional<Millis> LeftByBatches(const Rollout& rollout, Time now) {
  Millis spent{};
  int done = 0;
  int open = 0;
  std::optional<Time> current;
  for (const auto& [batch, times] : BatchTimes(rollout)) {
    if (times.done && times.from && times.to) {
      ++done;
      spent += *times.to - *times.from;
    } else if (!times.done) {
      ++open;
      if (times.from) current = times.from;
    }
  }
  if (done == 0) return std::nullopt;
  const Millis each = spent / done;
  const Millis current_left =
      current ? std::max(Millis(0), each - (now - *current)) : (open > 0 ? each : Millis(0));
  return current_left + each * std::max(0, open - 1);
}

}  // namespace

std::string ChangedSettings(const Rollout& rollout) {
  std::vector<std::string> parts;
  for (const rollout::RecordedSetting& setting : rollout.cleanup.settings()) {
    if (!setting.changed) continue;
    // Until the cluster confirms the restored value, ours may still be in force.
    const auto& value = setting.now == setting.before && setting.ours ? setting.ours : setting.now;
    parts.push_back(ShortSetting(setting.name) + " " + value.value_or("default"));
  }
  for (const rollout::VotingExclusion& exclusion : rollout.cleanup.exclusions()) {
    if (exclusion.set) parts.push_back("vote moved from " + exclusion.node);
  }
  if (parts.empty()) return "";
  std::sort(parts.begin(), parts.end());
  return Joined(parts, ", ") + " (ours)";
}

std::string RollbackNow(const Rollout& rollout) {
  if (rollout.plan->request.kind == Kind::kRollback || rollout.plan->OfService()) return "";
  if (rollout.plan->request.kind == Kind::kRestart) {
    const bool other_data =
        std::any_of(rollout.members.begin(), rollout.members.end(),
                    [](const MemberState& m) { return m.failure && m.failure->other_data; });
    return HasEnded(rollout.phase) || other_data ? ""
           : rollout.plan->ChangesImages()
               ? "none is needed: the version stays"
               : "none is needed: the image stays, so any node can be started again";
  }
  if (rollout::IsPartialRepair(*rollout.plan))
    return "none: this repair has no backup of a whole cluster on one version";
  if (rollout::HasReturned(rollout) && !rollout::NewImageRan(rollout)) return "";
  if (!rollout::NewImageRan(rollout))
    return HasEnded(rollout.phase) ? "" : "abort (tier 0), the old image starts again, no loss";
  // The engine says it from what it saw of the cluster since the last member started.
  if (!rollout.rollback.empty()) return rollout.rollback;
  return "unknown until the cluster has been checked again";
}

std::optional<Millis> ExpectedLeft(const Rollout& rollout, Time now) {
  if (HasEnded(rollout.phase) || rollout.phase == Phase::kPaused ||
      rollout.phase == Phase::kRestoring || !rollout.started_at) {
    return std::nullopt;
  }
  if (const auto left = LeftByBatches(rollout, now)) return left;
  if (const auto opens = rollout.rolling.window_opens) {
    return std::max(*opens - now, Millis(0)) + rollout.plan->ExpectedInWindow();
  }
  const Millis left = rollout.plan->expected - (now - *rollout.started_at);
  if (left <= Millis(0)) return std::nullopt;
  return left;
}

int BatchNow(const Rollout& rollout) {
  const bool begun = rollout.phase == Phase::kRolling || rollout.phase == Phase::kFinishing ||
                     std::any_of(rollout.members.begin(), rollout.members.end(), Begun);
  if (!begun) return 0;
  return std::clamp(rollout.batch + 1, 1, std::max(1, rollout.plan->batches));
}

namespace {

// The batch whose turn comes: the present one where none of it has begun, else the one after it; at
// the end those that were put off.
int NextBatch(const Rollout& rollout) {
  bool at_work = false;
  for (size_t i = 0; i < Members(rollout); ++i) {
    const bool present = rollout.plan->members[i].batch == rollout.batch;
    at_work = at_work || (present && Begun(rollout.members[i]));
  }
  if (!at_work) return rollout.batch;
  std::optional<std::pair<bool, int>> next;
  for (size_t i = 0; i < Members(rollout); ++i) {
    const int batch = rollout.plan->members[i].batch;
    const MemberState& member = rollout.members[i];
    if (batch == rollout.batch || Begun(member) || member.skipped) continue;
    const auto turn = std::make_pair(batch < rollout.batch, batch);
    if (!next || turn < *next) next = turn;
  }
  return next ? next->second : rollout.plan->batches;
}

}  // namespace

std::string MemberNote(const Rollout& rollout, size_t member) {
  const PlannedMember& planned = rollout.plan->members[member];
  if (rollout.WasRemoved(planned)) return "removed from the cluster";
  if (member < rollout.members.size() && rollout.members[member].skipped) {
    return "skipped by an operator, left as it is";
  }
  if (rollout.phase != Phase::kRolling || member >= rollout.members.size() ||
      Begun(rollout.members[member])) {
    return planned.note;
  }
  if (planned.batch != NextBatch(rollout)) return planned.note;
  return planned.note.empty() ? "next" : "next: " + planned.note;
}

}  // namespace drover::api
