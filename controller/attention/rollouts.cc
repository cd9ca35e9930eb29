#include <algorithm>
#include <vector>

#include "common/base/words.h"
#include "controller/attention/drains.h"
#include "controller/attention/rules.h"
#include "controller/rollout/planning/snapshots/unfinished_restore.h"

namespace drover::attention {
namespace {

// A shorter wait is over before anyone could react.
constexpr Millis kShortestReportedWait = std::chrono::minutes(2);
constexpr Millis kSettingsGrace = std::chrono::minutes(2);
constexpr Millis kDowntimeGrace = std::chrono::minutes(2);
constexpr Millis kUndoGrace = std::chrono::minutes(1);

// "search-prod: upgrade 2.17.1 → 2.19.1".
std::string Title(const pb::Rollout& rollout) {
  if (rollout.has_drain()) return rollout.cluster() + ": " + DrainTitle(rollout.drain());
  const bool changes =
      !rollout.to_version().empty() && rollout.to_version() != rollout.from_version();
  return rollout.cluster() + ": " +
         (rollout.repair()             ? "repair"
          : !rollout.reverts().empty() ? "revert"
                                       : EnumWord(pb::RolloutKind_Name(rollout.kind()))) +
         (changes ? " " + rollout.from_version() + " → " + rollout.to_version() : "");
}

ItemText TextOf(const pb::Rollout& rollout, const std::string& aspect, const std::string& predicate,
                const std::string& reason) {
  return {"rollout " + rollout.id() + aspect, Title(rollout) + " " + predicate, reason,
          "drover rollout show " + rollout.id()};
}

// A campaign's hold is not the rollout's problem.
std::vector<const pb::Hold*> OwnHolds(const pb::Rollout& rollout) {
  std::vector<const pb::Hold*> holds;
  for (const pb::Hold& hold : rollout.holds()) {
    if (hold.cause() != pb::PAUSE_CAUSE_CAMPAIGN) holds.push_back(&hold);
  }
  return holds;
}

void AddPause(const Cluster& cluster, const pb::Rollout& rollout, Result* result) {
  std::vector<std::string> reasons;
  const pb::Hold* approval = nullptr;
  bool failed = false;
  for (const pb::Hold* hold : OwnHolds(rollout)) {
    reasons.push_back(hold->reason().empty() ? rollout.reason() : hold->reason());
    failed = failed || hold->cause() == pb::PAUSE_CAUSE_FAILURE;
    if (hold->cause() == pb::PAUSE_CAUSE_RULE || hold->cause() == pb::PAUSE_CAUSE_NO_RETURN)
      approval = hold;
  }
  if (reasons.empty()) return;
  pb::AttentionKind kind = pb::ATTENTION_KIND_ROLLOUT_PAUSED;
  pb::Severity severity = failed ? pb::SEVERITY_CRITICAL : pb::SEVERITY_WARNING;
  std::string predicate = failed ? "is paused after a failure" : "is paused";
  if (rollout.state() == pb::ROLLOUT_STATE_RESTORING) {
    severity = pb::SEVERITY_UNKNOWN;
    predicate = "is cleaning up";
  } else if (approval != nullptr && !failed) {
    kind = pb::ATTENTION_KIND_ROLLOUT_APPROVAL;
    predicate = approval->denied_by().empty() ? "needs approval"
                                              : "was denied approval by " + approval->denied_by();
  } else if (rollout.batch() > 0) {
    predicate +=
        " in batch " + std::to_string(rollout.batch()) + " of " + std::to_string(rollout.batches());
  }
  ItemText text = TextOf(rollout, "", predicate, Joined(reasons, "; "));
  text.next_steps = cluster.next_steps;
  AddItem(kind, severity, text, ToTime(rollout.wait().since()), result);
}

void AddFailure(const State& state, const Cluster& cluster, const pb::Rollout& rollout,
                Result* result) {
  const bool refused = rollout.refusal() != pb::ERROR_REASON_UNSPECIFIED;
  ItemText text =
      TextOf(rollout, "", refused ? "was refused and changed nothing" : "failed", rollout.reason());
  text.next_steps = cluster.next_steps;
  if (state.closed.contains(text.subject)) return;
  // If it failed after its last node, the version proves nothing.
  const bool nodes_left = std::ranges::any_of(rollout.members(), [](const auto& node) {
    return node.state() != pb::MEMBER_STATE_DONE || node.skipped();
  });
  const Time ended = ToTime(rollout.ended_at());
  if (rollout.kind() == pb::ROLLOUT_KIND_UPGRADE &&
      rollout.from_version() != rollout.to_version() && nodes_left &&
      HasReached(cluster, rollout.to_version(), ended)) {
    result->resolved.insert(text.subject);
    return;
  }
  auto& item =
      AddItem(pb::ATTENTION_KIND_ROLLOUT_FAILED, pb::SEVERITY_WARNING, text, ended, result);
  AllowDismissal(text.subject, &item, result);
}

void AddLateWait(const pb::Rollout& rollout, Time now, Result* result) {
  std::vector<const pb::Wait*> waits = {&rollout.wait()};
  for (const auto& node : rollout.members()) waits.push_back(&node.wait());
  for (const auto& node : rollout.companions()) waits.push_back(&node.wait());
  for (const pb::Wait* wait : waits) {
    if (wait->fixed_length()) continue;
    const Time since = ToTime(wait->since());
    const Millis timeout = ToTime(wait->until()) - since;
    if (!wait->has_until() || timeout < kShortestReportedWait || now - since < timeout * 4 / 5)
      continue;
    const std::string predicate = "has waited for " + FormatDuration(now - since) +
                                  " and times out after " + FormatDuration(timeout);
    AddItem(pb::ATTENTION_KIND_ROLLOUT_LATE, pb::SEVERITY_WARNING,
            TextOf(rollout, " wait", predicate, wait->reason()), since, result);
    return;
  }
}

// The cluster may answer Drover's health check before it can serve its clients.
bool AddLongOutage(const Cluster& cluster, const pb::Rollout& rollout, Time now, Result* result) {
  const bool is_restoring_data =
      rollout.state() == pb::ROLLOUT_STATE_FINISHING ||
      std::ranges::count(rollout.members(), pb::MEMBER_STATE_THAW, &pb::MemberProgress::state) > 0;
  const Time since = ToTime(rollout.wait().since());
  if (rollout.kind() != pb::ROLLOUT_KIND_ROLLBACK || !is_restoring_data || !rollout.has_wait() ||
      now - since < kShortestReportedWait || !DowntimeIsOverdue(cluster, now)) {
    return false;
  }
  const std::string predicate = "has not brought the cluster back; it planned a downtime of " +
                                FormatDuration(cluster.expected_downtime);
  AddItem(pb::ATTENTION_KIND_ROLLOUT_LATE, pb::SEVERITY_CRITICAL,
          TextOf(rollout, " wait", predicate, rollout.wait().reason()), since, result);
  return true;
}

// Shards that lose a copy get no new one meanwhile.
void AddLongRestriction(const Cluster& cluster, const pb::Rollout& rollout, Time now,
                        Result* result) {
  const auto is_restricting = [](const pb::MemberProgress& node) {
    return IsDown(node) || node.state() == pb::MEMBER_STATE_THAW;
  };
  const std::optional<Time> since = LastStop(rollout);
  if (!since || now - *since < cluster.spec.rules.join_timeout + kSettingsGrace ||
      rollout.changed_settings().empty() || rollout.has_drain() ||
      std::ranges::none_of(rollout.members(), is_restricting)) {
    return;
  }
  AddItem(pb::ATTENTION_KIND_ROLLOUT_SETTINGS, pb::SEVERITY_CRITICAL,
          TextOf(rollout, " settings", "has restricted shard allocation for longer than planned",
                 "shards may stay unassigned: " + rollout.changed_settings()),
          *since, result);
}

// An abort retries its cleanup without a timeout, for example to start snapshot policies.
void AddStuckCleanup(const pb::Rollout& rollout, Time now, Result* result) {
  const Time since = ToTime(rollout.wait().since());
  if (!rollout.has_wait() || rollout.wait().has_until() || !rollout.changed_settings().empty() ||
      now - since < kSettingsGrace)
    return;
  AddItem(pb::ATTENTION_KIND_ROLLOUT_LATE, pb::SEVERITY_WARNING,
          TextOf(rollout, " wait", "cannot finish its cleanup", rollout.wait().reason()), since,
          result);
}

void AddChangedSettings(const State& state, const pb::Rollout& rollout, bool holds_writes,
                        Result* result) {
  if (rollout.changed_settings().empty()) return;
  const ItemText text =
      TextOf(rollout, " settings", "has not restored the cluster settings",
             (holds_writes ? "clients cannot create indexes: " : "shards may stay unassigned: ") +
                 rollout.changed_settings());
  if (state.closed.contains(text.subject)) return;
  const Time since = ToTime(rollout.has_ended_at() ? rollout.ended_at() : rollout.wait().since());
  const bool confirmed =
      rollout.has_ended_at() || (rollout.has_wait() && state.now - since >= kSettingsGrace);
  auto& item =
      AddItem(pb::ATTENTION_KIND_ROLLOUT_SETTINGS,
              confirmed ? pb::SEVERITY_CRITICAL : pb::SEVERITY_UNKNOWN, text, since, result);
  if (rollout.has_ended_at()) AllowDismissal(text.subject, &item, result);
}

// In a running rollout, each undo is pending for a moment.
void AddPendingUndo(const pb::Rollout& rollout, bool rests, Time now, Result* result) {
  std::vector<std::string> reasons;
  Time since = now;
  for (const pb::PendingUndo& undo : rollout.pending_undo()) {
    reasons.push_back(undo.text());
    since = std::min(since, ToTime(undo.since()));
  }
  const bool confirmed = now - since >= kUndoGrace;
  if (reasons.empty() || (!confirmed && !rests)) return;
  const std::string more =
      reasons.size() > 1 ? "; and " + std::to_string(reasons.size() - 1) + " more" : "";
  AddItem(pb::ATTENTION_KIND_ROLLOUT_UNDO, confirmed ? pb::SEVERITY_WARNING : pb::SEVERITY_UNKNOWN,
          TextOf(rollout, " undo", "has hooks that are not undone", reasons.back() + more), since,
          result);
}

void AddStackProblems(const State& state, const Cluster& cluster, const pb::Rollout& rollout,
                      Result* result) {
  std::vector<std::string> reasons;
  for (const pb::StackProblem& problem : rollout.problems()) {
    // Those have an item of their own.
    if (problem.of_writes()) continue;
    if (!problem.has_write_target() || cluster.writable_after != rollout.id())
      reasons.push_back(problem.text());
  }
  if (reasons.empty()) return;
  const ItemText text = TextOf(rollout, " stack", "has left a problem", Joined(reasons, "; "));
  if (state.closed.contains(text.subject)) return;
  const Time since = ToTime(rollout.has_ended_at() ? rollout.ended_at() : rollout.wait().since());
  auto& item =
      AddItem(pb::ATTENTION_KIND_ROLLOUT_PROBLEM, pb::SEVERITY_WARNING, text, since, result);
  AllowDismissal(text.subject, &item, result);
}

// The cluster is green, so no health check shows this.
void AddUnfinishedRestore(const State& state, const Cluster& cluster, Result* result) {
  const auto& restore = cluster.unfinished_restore;
  if (!restore) return;
  const rollout::UnfinishedRestoreText text = rollout::TextOf(*restore, cluster.spec.name);
  if (state.closed.contains(text.subject)) return;
  ItemText shown{text.subject, cluster.spec.name + ": " + text.problem,
                 "rollback " + restore->rollback + " has replaced its data", text.finish,
                 restore->has_ended ? pb::ACTION_PURPOSE_ROLL_BACK : pb::ACTION_PURPOSE_CONTINUE};
  if (!restore->has_ended) shown.next_steps = cluster.next_steps;
  if (shown.next_steps.empty()) shown.reason += "; " + text.choices;
  auto& item =
      AddItem(pb::ATTENTION_KIND_ROLLOUT_PROBLEM, pb::SEVERITY_CRITICAL, shown, Time(), result);
  item.add_clusters(cluster.spec.name);
  item.set_rollout_id(restore->rollback);
  if (restore->has_ended) AllowDismissal(text.subject, &item, result);
}

void AddRollout(const State& state, const Cluster& cluster, const pb::Rollout& rollout,
                Result* result) {
  const int first = result->list.items_size();
  const bool paused =
      rollout.state() == pb::ROLLOUT_STATE_PAUSED || rollout.state() == pb::ROLLOUT_STATE_RESTORING;
  // An overdue drain has one item for its host.
  if (paused && rollout.drain().state() != pb::DRAIN_STATE_OVERDUE)
    AddPause(cluster, rollout, result);
  if (rollout.state() == pb::ROLLOUT_STATE_RESTORING) AddStuckCleanup(rollout, state.now, result);
  if (rollout.state() == pb::ROLLOUT_STATE_FAILED) AddFailure(state, cluster, rollout, result);
  if (paused || rollout.has_ended_at()) {
    AddChangedSettings(state, rollout, cluster.holds_writes, result);
  } else {
    if (!AddLongOutage(cluster, rollout, state.now, result))
      AddLateWait(rollout, state.now, result);
    AddLongRestriction(cluster, rollout, state.now, result);
  }
  if (!cluster.unfinished_restore || cluster.unfinished_restore->rollback != rollout.id())
    AddStackProblems(state, cluster, rollout, result);
  AddPendingUndo(rollout, paused || rollout.has_ended_at(), state.now, result);
  for (int i = first; i < result->list.items_size(); ++i) {
    pb::AttentionItem& item = *result->list.mutable_items(i);
    item.add_clusters(rollout.cluster());
    item.set_rollout_id(rollout.id());
    *item.mutable_actions() = rollout.actions();
  }
  if (!rollout.has_ended_at()) result->list.add_open_rollouts(rollout.id());
}

}  // namespace

bool HasRunningRollout(const Cluster& cluster) {
  return std::ranges::any_of(cluster.rollouts, [](const pb::Rollout& rollout) {
    return !rollout.has_ended_at() && rollout.state() != pb::ROLLOUT_STATE_PAUSED;
  });
}

std::optional<Time> LastStop(const pb::Rollout& rollout) {
  std::optional<Time> last;
  for (const pb::MemberProgress& node : rollout.members()) {
    for (const pb::Cell& cell : node.cells()) {
      if (cell.column() != pb::COLUMN_STOP || !cell.has_started_at()) continue;
      last = std::max(last, std::optional(ToTime(cell.started_at())));
    }
  }
  return last;
}

bool DowntimeIsOverdue(const Cluster& cluster, Time now) {
  if (!cluster.downtime_planned || cluster.rollouts.empty()) return false;
  const pb::Rollout& rollout = cluster.rollouts.front();
  // A drain has a deadline of its own, and a service is not down as a whole.
  if (rollout.has_drain() || cluster.spec.service) return false;
  const std::optional<Time> since = LastStop(rollout);
  const Millis expected = cluster.expected_downtime;
  return since && now - *since > expected + std::max(expected, kDowntimeGrace);
}

bool IsDown(const pb::MemberProgress& node) {
  static const std::set<pb::MemberState> kDown = {
      pb::MEMBER_STATE_STOP,      pb::MEMBER_STATE_LEFT, pb::MEMBER_STATE_COPY,
      pb::MEMBER_STATE_SET_IMAGE, pb::MEMBER_STATE_UP,   pb::MEMBER_STATE_JOINED,
      pb::MEMBER_STATE_FAILED};
  return kDown.contains(node.state()) && !node.skipped();
}

void AddRolloutItems(const State& state, Result* result) {
  for (const auto& [name, cluster] : state.clusters) {
    for (const pb::Rollout& rollout : cluster.rollouts) AddRollout(state, cluster, rollout, result);
    AddUnfinishedRestore(state, cluster, result);
  }
}

}  // namespace drover::attention
