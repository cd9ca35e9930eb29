#include <algorithm>

#include "common/health/node_verdict.h"
#include "controller/api/advice/actions.h"
#include "controller/api/convert/convert.h"
#include "controller/api/convert/drain.h"
#include "controller/api/convert/plan_promises.h"
#include "controller/api/convert/problems.h"
#include "controller/api/convert/release_lookup.h"
#include "controller/api/convert/rollout_view.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/writes/automatic_revert.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::api {
namespace {

using api::ToProto;  // the ones below would hide them
using rollout::MemberStep;
using rollout::Phase;

pb::RolloutState ToProto(Phase phase) {
  switch (phase) {
    case Phase::kPlanned:
      return pb::ROLLOUT_STATE_PLANNED;
    case Phase::kChecking:
      return pb::ROLLOUT_STATE_CHECKING;
    case Phase::kSnapshotting:
      return pb::ROLLOUT_STATE_SNAPSHOTTING;
    case Phase::kPrefetching:
      return pb::ROLLOUT_STATE_PREFETCHING;
    case Phase::kRolling:
      return pb::ROLLOUT_STATE_ROLLING;
    case Phase::kFinishing:
      return pb::ROLLOUT_STATE_FINISHING;
    case Phase::kRestoring:
      return pb::ROLLOUT_STATE_RESTORING;
    case Phase::kPaused:
      return pb::ROLLOUT_STATE_PAUSED;
    case Phase::kSucceeded:
      return pb::ROLLOUT_STATE_SUCCEEDED;
    case Phase::kFailed:
      return pb::ROLLOUT_STATE_FAILED;
    case Phase::kAborted:
      return pb::ROLLOUT_STATE_ABORTED;
    case Phase::kRollingBack:
      return pb::ROLLOUT_STATE_ROLLING_BACK;
    case Phase::kRolledBack:
      return pb::ROLLOUT_STATE_ROLLED_BACK;
  }
  return pb::ROLLOUT_STATE_UNSPECIFIED;
}

pb::MemberState ToProto(MemberStep step) {
  switch (step) {
    case MemberStep::kPending:
      return pb::MEMBER_STATE_PENDING;
    case MemberStep::kFreeze:
      return pb::MEMBER_STATE_FREEZE;
    case MemberStep::kFlush:
      return pb::MEMBER_STATE_FLUSH;
    case MemberStep::kStop:
      return pb::MEMBER_STATE_STOP;
    case MemberStep::kLeft:
      return pb::MEMBER_STATE_LEFT;
    case MemberStep::kHeld:
      return pb::MEMBER_STATE_HELD;
    case MemberStep::kCopy:
      return pb::MEMBER_STATE_COPY;
    case MemberStep::kSetImage:
      return pb::MEMBER_STATE_SET_IMAGE;
    case MemberStep::kUp:
      return pb::MEMBER_STATE_UP;
    case MemberStep::kJoined:
      return pb::MEMBER_STATE_JOINED;
    case MemberStep::kThaw:
      return pb::MEMBER_STATE_THAW;
    case MemberStep::kRecovered:
      return pb::MEMBER_STATE_RECOVERED;
    case MemberStep::kDone:
      return pb::MEMBER_STATE_DONE;
    case MemberStep::kFailed:
      return pb::MEMBER_STATE_FAILED;
  }
  return pb::MEMBER_STATE_UNSPECIFIED;
}

pb::RolloutKind ToProto(rollout::Kind kind) {
  switch (kind) {
    case rollout::Kind::kUpgrade:
      return pb::ROLLOUT_KIND_UPGRADE;
    case rollout::Kind::kRestart:
      return pb::ROLLOUT_KIND_RESTART;
    case rollout::Kind::kRollback:
      return pb::ROLLOUT_KIND_ROLLBACK;
  }
  return pb::ROLLOUT_KIND_UNSPECIFIED;
}

pb::Strategy ToProto(rollout::Strategy strategy) {
  return strategy == rollout::Strategy::kFull ? pb::STRATEGY_FULL : pb::STRATEGY_ROLLING;
}

void ToProto(rollout::Cell column, const rollout::CellTimes& times, pb::Cell* out) {
  static constexpr std::array<pb::Column, rollout::kCells> kColumns{
      pb::COLUMN_PREFETCH, pb::COLUMN_STOP, pb::COLUMN_UP, pb::COLUMN_JOIN, pb::COLUMN_RECOVER};
  out->set_column(kColumns[static_cast<size_t>(column)]);
  if (times.failed) {
    out->set_state(pb::CELL_STATE_FAILED);
  } else if (times.ended_at) {
    out->set_state(pb::CELL_STATE_DONE);
  } else if (times.started_at) {
    out->set_state(pb::CELL_STATE_RUNNING);
  } else {
    out->set_state(pb::CELL_STATE_PENDING);
  }
  if (times.started_at) ToProto(*times.started_at, out->mutable_started_at());
  if (times.ended_at) ToProto(*times.ended_at, out->mutable_ended_at());
  out->set_text(times.text);
  out->set_bytes_done(times.bytes_done);
  out->set_bytes_total(times.bytes_total);
}

void ToProto(const rollout::MemberFailure& failure, pb::MemberFailure* out) {
  out->set_step(ToProto(failure.step));
  out->set_reason(failure.reason);
  out->set_evidence(failure.evidence);
  out->set_cause(health::Name(failure.cause));
  out->set_root_cause(failure.root_cause);
  if (health::IsFaultOfContainer(failure.cause)) out->set_blames_container(true);
  for (const auto& line : failure.log_lines) out->add_log_lines(line);
}

void ToProto(const rollout::PlannedMember& planned, const rollout::MemberState& state,
             const std::string& note, pb::MemberProgress* out) {
  ToProto(planned, out->mutable_member());
  if (state.booting) out->set_booting(true);
  for (const auto& role : planned.roles) out->add_roles(role);
  out->set_from_image(planned.from_image);
  out->set_to_image(planned.to_image);
  out->set_note(note);
  out->set_state(ToProto(state.step));
  for (int cell = 0; cell < rollout::kCells; ++cell) {
    ToProto(static_cast<rollout::Cell>(cell), state.cells[static_cast<size_t>(cell)],
            out->add_cells());
  }
  if (state.wait) ToProto(*state.wait, out->mutable_wait());
  if (state.failure) ToProto(*state.failure, out->mutable_failure());
  out->set_version(state.version);
  out->set_unclean_stop(state.unclean_stop);
  out->set_skipped(state.skipped);
}

void MembersToProto(const rollout::Rollout& rollout, pb::Rollout* out) {
  const auto state = [](const std::vector<rollout::MemberState>& states, size_t i) {
    return i < states.size() ? states[i] : rollout::MemberState{};
  };
  const rollout::Plan& plan = *rollout.plan;
  for (size_t i = 0; i < plan.members.size(); ++i) {
    pb::MemberProgress* const to = out->add_members();
    ToProto(plan.members[i], state(rollout.members, i), MemberNote(rollout, i), to);
    to->set_batch(static_cast<uint32_t>(plan.members[i].batch + 1));
  }
  for (size_t i = 0; i < plan.companions.size(); ++i) {
    const rollout::MemberState of = state(rollout.companions, i);
    ToProto(plan.companions[i], of,
            of.skipped ? "skipped by an operator, left as it is" : "after the last node",
            out->add_companions());
  }
  // An abort leaves steps unfinished, and so does the removal of a node.
  for (auto* list : {out->mutable_members(), out->mutable_companions()}) {
    for (pb::MemberProgress& member : *list) {
      if (!rollout::HasEnded(rollout.phase) && !member.skipped()) continue;
      for (pb::Cell& cell : *member.mutable_cells()) {
        if (cell.state() == pb::CELL_STATE_RUNNING) cell.set_state(pb::CELL_STATE_PENDING);
      }
    }
  }
}

pb::HopNeedKind ToProto(rollout::HopNeedKind kind) {
  switch (kind) {
    case rollout::HopNeedKind::kReindex:
      return pb::HOP_NEED_KIND_REINDEX;
    case rollout::HopNeedKind::kSettings:
      return pb::HOP_NEED_KIND_SETTINGS;
    case rollout::HopNeedKind::kNoReturn:
      return pb::HOP_NEED_KIND_NO_RETURN;
  }
  return pb::HOP_NEED_KIND_UNSPECIFIED;
}

void HopsToProto(const rollout::Plan& plan, pb::Plan* out) {
  for (const rollout::Hop& hop : plan.hops) {
    pb::Hop* const to = out->add_hops();
    to->set_from_version(hop.from);
    to->set_to_version(hop.to);
    for (const rollout::HopNeed& need : hop.needs) {
      pb::HopNeed* const needed = to->add_needs();
      needed->set_kind(ToProto(need.kind));
      needed->set_text(need.text);
      for (const auto& name : need.names) needed->add_names(name);
    }
  }
  out->set_final_version(plan.request.final_version);
}

uint32_t Count(int number) { return static_cast<uint32_t>(std::max(0, number)); }

void CostToProto(const rollout::SnapshotCost& cost, pb::SnapshotCost* out) {
  if (cost.total_bytes) out->set_total_bytes(*cost.total_bytes);
  if (cost.copy_bytes) out->set_copy_bytes(*cost.copy_bytes);
  if (cost.expected) ToProto(*cost.expected, out->mutable_expected());
  out->set_basis(cost.basis);
}

void SnapshotToProto(const rollout::Rollout& rollout, pb::SnapshotStatus* out) {
  if (rollout.plan->snapshot.empty()) return;
  const rollout::SnapshotProgress& progress = rollout.snapshot;
  out->set_repository(rollout.plan->SnapshotRepository());
  out->set_name(rollout.SnapshotName());
  out->set_state(progress.state);
  out->set_shards_done(Count(progress.shards_done));
  out->set_shards_total(Count(progress.shards_total));
  out->set_bytes_done(progress.bytes_done);
  out->set_bytes_total(progress.bytes_total);
  if (progress.started_at) ToProto(*progress.started_at, out->mutable_started_at());
  if (progress.ended_at) ToProto(*progress.ended_at, out->mutable_ended_at());
}

pb::ErrorReason ToProto(rollout::Refused refused) {
  switch (refused) {
    case rollout::Refused::kNone:
      return pb::ERROR_REASON_UNSPECIFIED;
    case rollout::Refused::kCheck:
      return pb::ERROR_REASON_REFUSED_BY_CHECK;
    case rollout::Refused::kPolicy:
      return pb::ERROR_REASON_REFUSED_BY_POLICY;
    case rollout::Refused::kStale:
      return pb::ERROR_REASON_PLAN_STALE;
    case rollout::Refused::kHosts:
      return pb::ERROR_REASON_HOSTS_UNREACHABLE;
  }
  return pb::ERROR_REASON_UNSPECIFIED;
}

void TimesToProto(const rollout::Rollout& rollout, Time now, pb::Rollout* out) {
  ToProto(rollout.created_at, out->mutable_created_at());
  if (rollout.started_at) ToProto(*rollout.started_at, out->mutable_started_at());
  if (rollout.ended_at) ToProto(*rollout.ended_at, out->mutable_ended_at());
  if (const auto left = ExpectedLeft(rollout, now)) {
    ToProto(*left, out->mutable_expected_left());
  }
}

void UndoToProto(const rollout::Rollout& rollout, const rollout::PendingUndo& undo,
                 pb::PendingUndo* out) {
  out->set_hook(undo.hook);
  out->set_node(undo.node);
  out->set_host(undo.host);
  ToProto(undo.due_since.value_or(Time()), out->mutable_since());
  out->set_text(rollout::DescribePendingUndo(rollout, undo));
  out->mutable_output()->Add(undo.output.begin(), undo.output.end());
}

void OutcomeToProto(const rollout::Rollout& rollout, pb::Rollout* out) {
  if (rollout.outcome.empty()) return;
  pb::OutcomeSummary& summary = *out->mutable_summary();
  for (const std::string& line : rollout.outcome) {
    out->add_outcome(line);
    if (std::ranges::count(rollout.summary.routine, line) == 0) summary.add_notes(line);
  }
  if (rollout.summary.documents) summary.set_documents(*rollout.summary.documents);
  summary.set_indexes(Count(rollout.summary.indexes));
  if (const auto& down = rollout.summary.downtime) {
    pb::Downtime& downtime = *summary.mutable_downtime();
    if (down->from) *downtime.mutable_began_at() = ToTimestamp(*down->from);
    if (down->until) *downtime.mutable_ended_at() = ToTimestamp(*down->until);
    for (const std::string& index : rollout.summary.written_indexes)
      downtime.add_written_indexes(index);
  }
}

}  // namespace

void ToProto(const rollout::Plan& plan, pb::Plan* out) {
  out->set_id(plan.id.str());
  out->set_cluster(plan.spec.name);
  out->set_kind(ToProto(plan.request.kind));
  if (plan.request.repair) out->set_repair(true);
  if (plan.request.backup_only) out->set_backup_only(true);
  if (plan.request.unattended) out->set_unattended(true);
  out->set_strategy(ToProto(plan.request.strategy));
  out->set_from_version(plan.from_version);
  out->set_to_version(plan.Target());
  out->set_has_downtime(plan.HasDowntime());
  for (const rollout::PlannedMember& member : plan.members) {
    pb::PlannedMember* const to = out->add_members();
    ToProto(member, to->mutable_member());
    jobs::AddDisplayName(plan.spec, to->mutable_member());
    to->set_node_id(member.node_id);
    for (const auto& role : member.roles) to->add_roles(role);
    to->set_from_image(member.from_image);
    to->set_to_image(member.to_image);
    to->set_batch(static_cast<uint32_t>(member.batch + 1));
    to->set_note(member.note);
    if (!member.kept_out.rule.empty()) {
      to->mutable_kept_out()->set_rule(member.kept_out.rule);
      to->mutable_kept_out()->set_other(member.kept_out.other);
      to->mutable_kept_out()->set_reason(member.kept_out.reason);
    }
    const auto& images = out->prefetch_images();
    const bool pulls =
        plan.ChangesImages() && !member.to_image.empty() && member.to_image_id.empty();
    if (pulls && std::find(images.begin(), images.end(), member.to_image) == images.end()) {
      out->add_prefetch_images(member.to_image);
    }
  }
  for (const rollout::PlannedMember& companion : plan.companions) {
    pb::PlannedMember* const to = out->add_companions();
    ToProto(companion, to->mutable_member());
    to->set_from_image(companion.from_image);
    to->set_to_image(companion.to_image);
  }
  for (const auto& check : plan.checks) ToProto(check, out->add_checks());
  if (!plan.snapshot.empty()) {
    out->set_repository(plan.repository.name);
    out->set_repository_type(plan.repository.type);
    out->set_repository_verified_nodes(
        static_cast<uint32_t>(plan.repository.verified_node_ids.size()));
  }
  if (plan.request.backup_only) out->set_repository(plan.spec.snapshot.repository);
  out->set_snapshot(plan.snapshot);
  if (!plan.snapshot_cost.basis.empty())
    CostToProto(plan.snapshot_cost, out->mutable_snapshot_cost());
  out->set_own_repository(plan.own_repository);
  ToProto(plan.expected, out->mutable_expected());
  if (plan.min_healthy_time > Millis(0))
    ToProto(plan.min_healthy_time, out->mutable_min_healthy_time());
  out->set_expected_from(plan.expected_from);
  ToProto(plan.created_at, out->mutable_created_at());
  out->set_created_by(plan.created_by);
  const rollout::Rules& rules = plan.spec.rules;
  const bool numbered = !rules.whole_zones && rules.max_unavailable_percent == 0;
  out->set_max_unavailable(Count(numbered ? rules.max_unavailable : LargestBatch(plan)));
  out->set_slowed_by(plan.slowed_by);
  if (plan.request.from_files || plan.HasNoWork()) out->set_changed(!plan.ChangesNothing());
  for (const std::string& note : plan.request.target_notes) out->add_target_notes(note);
  SetLookup(plan.request.lookup, out);
  if (!plan.HasNoWork()) {
    PromisesToProto(plan, out);
    for (const auto& way : rollout::WaysBackAhead(plan)) out->add_ways_back(way);
    for (const auto& line : rollout::DescribeMissingReturns(plan)) out->add_no_return(line);
    out->set_backup(rollout::DescribeBackup(plan));
  }
  if (plan.request.own_backup) out->set_own_backup(plan.request.own_backup->name);
  if (plan.links) out->set_volume_backups(true);
  if (!plan.no_links.empty()) out->set_no_volume_backups(plan.no_links);
  out->set_startable(plan.Startable());
  if (plan.request.takeover) out->set_ends(plan.request.takeover->rollout);
  HopsToProto(plan, out);
  if (plan.undo) {
    out->set_undoes(plan.undo->rollout);
    out->set_tier(Count(plan.undo->tier));
    out->set_loss(plan.undo->loss);
    if (CanKeepWrites(plan)) out->set_can_keep_writes(true);
    if (plan.undo->KeepsWrites()) out->set_keeps_writes(true);
    out->set_reverts(plan.undo->reverts);
  }
}

void ToProto(const rollout::Rollout& rollout, Time now, pb::Rollout* out,
             const rollout::UpgradeHistory* history) {
  const rollout::Plan& plan = *rollout.plan;
  out->set_id(rollout.id.str());
  out->set_cluster(plan.spec.name);
  out->set_kind(ToProto(plan.request.kind));
  if (plan.request.repair) out->set_repair(true);
  if (plan.request.backup_only) out->set_backup_only(true);
  if (plan.request.restored) out->set_restores_backup(true);
  if (plan.request.unattended) out->set_unattended(true);
  if (!plan.ClusterUuid().empty()) out->set_cluster_uuid(plan.ClusterUuid());
  out->set_strategy(ToProto(plan.request.strategy));
  out->set_from_version(plan.from_version);
  out->set_to_version(plan.Target());
  out->set_state(ToProto(rollout.phase));
  out->set_reason(rollout.reason);
  out->set_batch(Count(BatchNow(rollout)));
  out->set_batches(Count(plan.batches));
  MembersToProto(rollout, out);
  for (auto& one : *out->mutable_members()) jobs::AddDisplayName(plan.spec, one.mutable_member());
  SnapshotToProto(rollout, out->mutable_snapshot());
  out->set_backup(rollout::DescribeBackup(plan));
  const auto has_data = [](const rollout::MemberState& m) {
    return m.backup.taken() || !m.aside.empty();
  };
  if (plan.request.repair && rollout.phase == rollout::Phase::kSucceeded &&
      std::ranges::none_of(rollout.members, has_data))
    out->set_retained_nothing(true);
  if (std::ranges::count(rollout.members, rollout::Security::kUnknown,
                         &rollout::MemberState::new_security) < std::ssize(rollout.members))
    out->set_changes_security(true);
  // Both were last seen before the nodes were closed.
  if (!IsClosed(rollout)) {
    out->set_cluster_health(rollout.health);
    out->set_changed_settings(ChangedSettings(rollout));
  }
  for (const rollout::PendingUndo& undo : rollout.hooks.pending) {
    if (undo.due_since) UndoToProto(rollout, undo, out->add_pending_undo());
  }
  if (rollout.wait) ToProto(*rollout.wait, out->mutable_wait());
  TimesToProto(rollout, now, out);
  PossibleNow(rollout, history, out);
  out->set_started_by(rollout.started_by);
  if (const auto& id = rollout.plan->request.campaign; !id.empty()) out->set_campaign(id);
  if (plan.request.from_files) {
    const auto begun = [](const rollout::MemberState& m) { return m.step != MemberStep::kPending; };
    out->set_changed(rollout::HasStopped(rollout) ||
                     std::ranges::any_of(rollout.companions, begun));
  }
  out->set_sequence(rollout.sequence);
  OutcomeToProto(rollout, out);
  if (HasLeftToRevert(rollout)) out->set_reverted_by(rollout::IdOfRevert(rollout.id).str());
  if (plan.RevertsAutomatically()) out->set_automatic(true);
  ProblemsToProto(rollout, history, out);
  out->set_returned_to_service(rollout::HasReturned(rollout));
  DrainToProto(rollout, out);
  for (const auto& check : rollout.checks) ToProto(check, out->add_checks());
  out->set_refusal(ToProto(rollout.refused));
  for (const auto& change : rollout.changes) out->add_changes(change);
  if (plan.undo) out->set_undoes(plan.undo->rollout);
  if (plan.undo) out->set_tier(static_cast<uint32_t>(plan.undo->tier));
  if (plan.undo) out->set_reverts(plan.undo->reverts);
}

}  // namespace drover::api
