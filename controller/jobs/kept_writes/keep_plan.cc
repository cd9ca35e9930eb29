#include "controller/jobs/kept_writes/keep_plan.h"

#include <algorithm>
#include <set>

#include "common/base/node_memory.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/find_rollout.h"
#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/copy_permissions.h"
#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/model/agent_protocol.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::jobs {
namespace {

Status CheckHostForCopy(const std::string& name, const rollout::World& world) {
  const rollout::HostView* host = world.Host(name);
  if (host == nullptr || !host->connected)
    return Unavailable("the agent of " + name + " is not connected");
  DROVER_RETURN_IF_ERROR(rollout::CheckProtocol({host}));
  if (host->memory_available_bytes != 0 && host->memory_available_bytes < kLeastMemoryForNode)
    return FailedPrecondition(name + " has " + std::to_string(host->memory_available_bytes >> 20) +
                              " MiB of memory available, and the temporary node needs " +
                              std::to_string(kLeastMemoryForNode >> 20) + " MiB; free some there");
  const rollout::Watermark mark = rollout::WatermarkOf(world.cluster);
  if (!host->disks.empty() && mark.IsReached(static_cast<double>(host->disks[0].total_bytes),
                                             static_cast<double>(host->disks[0].free_bytes)))
    return FailedPrecondition("the disk of " + name +
                              " has reached its high watermark; free space there");
  return OkStatus();
}

// While the newer version runs, it knows its own changes. Clients create and delete indexes
// meanwhile, so a shard without a started primary is a loss only in a red index.
Status PreviewChanges(opensearch::RestClient& live, const rollout::ClusterObservation& cluster,
                      const rollout::WriteMarks& marks, std::vector<rollout::Loss>* losses) {
  std::set<std::string> red;
  for (const rollout::ShardCopies& shard : rollout::CopiesIn(cluster)) {
    if (shard.IsLost()) red.insert(shard.index);
  }
  RetainedContents now;
  DROVER_ASSIGN_OR_RETURN(now.marks,
                          ReadWriteMarks(live, opensearch::Checkpoint::kLocal, &now.started));
  for (const auto& [name, changed] : ChooseShards(marks, {now})) {
    if (changed.is_system || changed.is_deleted) continue;
    const StatusOr<IndexDefinition> index = ReadDefinition(live, name);
    if (index.status().code() == StatusCode::kNotFound) continue;
    DROVER_RETURN_IF_ERROR(index.status());
    if (opensearch::IsRollup(index->settings)) continue;
    DROVER_ASSIGN_OR_RETURN(std::string why, WhyNotExact(live, WithoutObstacles(*index)));
    if (why.empty() && !changed.is_rewound && red.contains(name)) why = changed.gap;
    if (why.empty()) continue;
    rollout::Loss& loss = losses->emplace_back(rollout::Loss{name, why});
    for (const ChangedShard& one : changed.shards) {
      loss.documents += CountChanged(live, name, one.shard, one.backup.operations)
                            .value_or(one.retained.operations - one.backup.operations);
    }
  }
  return OkStatus();
}

Status CheckRetainedData(fleet::Leftovers& leftovers, const RetainedSource& source) {
  constexpr Millis kListRetainedTimeout{60'000};
  DROVER_ASSIGN_OR_RETURN(const auto listed,
                          driver::AskAgent<std::vector<fleet::Leftover>>([&](const auto& done) {
                            leftovers.ListLeftovers(source.host, kListRetainedTimeout, done);
                          }).get());
  const std::string name = source.order.copy.value_or(fleet::RehearsalCopy()).retained;
  const bool exists = std::ranges::any_of(listed, [&](const fleet::Leftover& one) {
    return one.kind == fleet::LeftoverKind::kKeptVolume && one.name == name && !one.missing &&
           one.project == source.order.project && one.service == source.order.service;
  });
  return exists ? OkStatus()
                : FailedPrecondition("the retained data " + name + " of " + source.name +
                                     " was removed");
}

Status CheckHostsForCopy(const rollout::ClusterSpec& spec, const rollout::World& world) {
  for (const rollout::MemberSpec& member : spec.members)
    DROVER_RETURN_IF_ERROR(CheckHostForCopy(member.host, world));
  return OkStatus();
}

}  // namespace

Status CheckMarks(const rollout::WriteMarks& backup) {
  if (backup.is_read) return OkStatus();
  return FailedPrecondition(
      "the upgrade has not recorded where its backup ends, because the cluster was down then, or "
      "an earlier release of Drover ran it");
}

Status CheckPlannedMarks(const rollout::Plan& rollback) {
  return !rollback.undo || LacksMarksOfVolumes(rollback)
             ? OkStatus()
             : CheckMarks(rollback.undo->expected.marks);
}

bool MustReadMarks(const rollout::Rollout& rollback, rollout::CopyStage stage) {
  return stage != rollout::CopyStage::kOpen && LacksMarksOfVolumes(*rollback.plan) &&
         !rollback.writes.backup().is_read;
}

rollout::CopyPreview PreviewCopy(const Parts& parts, const rollout::Plan& plan,
                                 const rollout::World& world) {
  rollout::CopyPreview preview;
  Status status = CheckPlannedMarks(plan);
  status.Update(CheckHostsForCopy(plan.spec, world));
  if (status.ok() && plan.undo && world.cluster_error.empty()) {
    const std::shared_ptr<opensearch::RestClient> live = parts.rest_client(plan.spec);
    live->Bind({.uuid = world.cluster.cluster_uuid});
    if (!PlansClosedStart(plan)) status = CheckCopyPermissions(*live, world.cluster);
    preview.needs_admin_certificate = status.code() == StatusCode::kPermissionDenied;
    // The cluster may be one that an earlier attempt has filled.
    // What cannot be read now, the copy finds out.
    if (status.ok() && plan.undo->first_attempt.empty() && !LacksMarksOfVolumes(plan))
      PreviewChanges(*live, world.cluster, plan.undo->expected.marks, &preview.losses)
          .IgnoreError();
    if (status.code() == StatusCode::kUnavailable) status = OkStatus();  // nothing is known
  }
  if (!status.ok()) preview.obstacle = Message(status);
  return preview;
}

StatusOr<KeepPlan> PlanKeepWrites(const Parts& parts, const std::string& cluster) {
  DROVER_ASSIGN_OR_RETURN(const auto record, parts.clusters->GetCluster(cluster));
  DROVER_ASSIGN_OR_RETURN(const auto spec, parts.parse_cluster_file(record.file, cluster));
  DROVER_ASSIGN_OR_RETURN(const auto history, driver::LoadHistory(*parts.rollouts, cluster));
  KeepPlan plan{cluster, {}};
  const rollout::Rollout* rollback = history.LatestRollback();
  const rollout::Rollout* upgrade =
      rollback ? history.Find(rollback->plan->undo->rollout) : nullptr;
  if (upgrade == nullptr || !HasEnded(rollback->phase)) return plan;
  for (const rollout::UnkeptWrites& earlier : FindUnkeptWrites(history)) {
    if (!earlier.is_latest)
      plan.shown.add_notes("this does not cover the writes that the earlier rollback " +
                           earlier.rollback + " has lost");
  }
  const rollout::Undo& undo = *rollback->plan->undo;
  plan.writes = rollback->writes;
  plan.cleanup = rollback->cleanup;
  plan.marks = MarksOfBackup(*rollback);
  plan.shown.set_rollback(rollback->id.str());
  plan.shown.set_is_complete(plan.writes.state() == rollout::WritesState::kKept ||
                             (plan.writes.state() == rollout::WritesState::kNone && !undo.lossy));
  if (plan.shown.is_complete()) return plan;
  DROVER_RETURN_IF_ERROR(CheckMarks(plan.marks));
  DROVER_ASSIGN_OR_RETURN(const rollout::World world, parts.coordinator->Observe(cluster));
  DROVER_RETURN_IF_ERROR(CheckHostsForCopy(spec, world));
  if (!world.cluster_error.empty()) return Unavailable(world.cluster_error);
  const std::shared_ptr<opensearch::RestClient> live = parts.rest_client(spec);
  live->Bind({.uuid = world.cluster.cluster_uuid});
  DROVER_RETURN_IF_ERROR(CheckCopyPermissions(*live, world.cluster));
  DROVER_RETURN_IF_ERROR(CheckKnownCluster(*upgrade, history.rollouts(), world));
  DROVER_ASSIGN_OR_RETURN(
      plan.sources, PlanRetainedSources(history, *rollback, rollout::WatermarkOf(world.cluster)));
  for (const RetainedSource& source : plan.sources)
    DROVER_RETURN_IF_ERROR(CheckRetainedData(*parts.leftovers, source));
  plan.shown.set_retained(rollout::RetainedName(
      undo.first_attempt.empty() ? rollback->id : RolloutId(undo.first_attempt)));
  if (undo.attempt_has_served || (!undo.first_attempt.empty() && !undo.KeepsWrites()))
    plan.shown.add_notes("what was written between the attempts at the rollback is not copied");
  plan.live = live;
  plan.version = rollout::ParseVersion(rollback->plan->Target()).value_or(rollout::Version());
  plan.watermark = rollout::WatermarkOf(world.cluster);
  return plan;
}

}  // namespace drover::jobs
