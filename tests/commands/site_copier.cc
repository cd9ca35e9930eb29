#include "tests/commands/site_copier.h"

#include <algorithm>
#include <map>
#include <utility>

#include "controller/driver/find_rollout.h"
#include "controller/jobs/kept_writes/keep_plan.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::commands {
namespace {

constexpr Millis kCopyTime{4'000};

}  // namespace

rollout::CopyPreview SiteCopier::Preview(const rollout::Plan& plan,
                                         const rollout::World& /*world*/) {
  rollout::CopyPreview preview;
  preview.obstacle = Message(jobs::CheckPlannedMarks(plan));
  return preview;
}

StatusOr<std::optional<rollout::CopyResult>> SiteCopier::Perform(const rollout::Rollout& rollback,
                                                                 rollout::CopyStage stage,
                                                                 rollout::CopyEnded* ended) {
  const rollout::Plan& plan = *rollback.plan;
  Site& site = *std::ranges::find(fleet_.sites, plan.spec.name, &Site::name);
  site.Ship();
  const bool reads_marks = jobs::MustReadMarks(rollback, stage);
  if (!reads_marks) DROVER_RETURN_IF_ERROR(jobs::CheckMarks(MarksOfBackup(rollback)));
  const std::string undone = plan.undo.value_or(rollout::Undo()).rollout;
  DROVER_ASSIGN_OR_RETURN(const auto history, driver::LoadHistory(store_, site.name, undone));
  DROVER_ASSIGN_OR_RETURN(const auto sources, jobs::PlanRetainedSources(history, rollback, {}));
  std::map<int, simulation::SimCluster::Volume> retained;
  for (const jobs::RetainedSource& source : sources) {
    const SimHost& host = *std::ranges::find(site.hosts, source.host, &SimHost::name);
    if (!hosts_.IsReachable(host.name())) return Unavailable(host.name() + " is not connected");
    const auto data = host.retained().find(source.order.copy ? source.order.copy->retained : "");
    if (data == host.retained().end()) return FailedPrecondition("its retained data is missing");
    if (data->second.damaged || site.is_retained_damaged)
      return FailedPrecondition("its temporary node has exited with code 1");
    retained[host.index()] = data->second.volume;
  }
  if (site.is_copy_stalled) return FailedPrecondition("the copy has made no progress");
  ended->is_open = StartsClosed(rollback) && site.cluster.IsOpen();
  if (ended->is_open) return FailedPrecondition("the cluster is open to clients");
  if (!site.cluster.HasManager()) return Unavailable("connection refused");
  if (reads_marks) {
    ended->backup = site.cluster.Marks();
    return std::optional(rollout::CopyResult());
  }
  // A repair has not seen the cluster, whose volume backups keep its UUID.
  const std::string uuid = plan.ClusterUuid().empty() ? site.cluster.uuid() : plan.ClusterUuid();
  return site.cluster.CopyWrites(retained, uuid, stage == rollout::CopyStage::kClosed);
}

void SiteCopier::Copy(const rollout::Rollout& rollback, const rollout::ActionId& id,
                      rollout::CopyStage stage, Report report) {
  if (stage == rollout::CopyStage::kPrepare) return;
  const auto lock = VirtualTime::Get().Lock();
  const bool is_stalled =
      std::ranges::find(fleet_.sites, rollback.plan->spec.name, &Site::name)->is_copy_stalled;
  VirtualTime::Get().schedule().After(
      is_stalled ? rollout::kLongestCopyStall : kCopyTime, [=, this, is_stopped = is_stopped_] {
        if (*is_stopped) return;
        const auto open = store_.LoadUnfinished().value();
        const auto now = std::ranges::find(open, rollback.id, &rollout::Rollout::id);
        if (now == open.end() ||
            std::ranges::count(now->outstanding, id, &rollout::Outstanding::id) == 0)
          return;
        rollout::CopyEnded ended{id};
        const auto copy = Perform(rollback, stage, &ended);
        if (copy.ok() && !copy->has_value()) return Copy(rollback, id, stage, report);
        if (copy.ok()) ended.copy = copy->value_or(ended.copy);
        ended.error = Message(copy.status());
        ended.may_pass = copy.status().code() == StatusCode::kUnavailable;
        report(std::move(ended));
      });
}

void SiteCopier::Stop() {
  const auto lock = VirtualTime::Get().Lock();
  *is_stopped_ = true;
}

}  // namespace drover::commands
