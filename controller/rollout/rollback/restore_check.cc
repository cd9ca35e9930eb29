#include "controller/rollout/rollback/restore_check.h"

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

// What an agent leaves free beside a backup.
constexpr uint64_t kFreeBesideBackup = uint64_t{64} << 20;

std::string InMebibytes(uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

// Empty if there is none; no value if the agent has not said.
std::optional<std::string> DataObstacleOf(const PlannedMember& node, const World& world) {
  if (node.volume == VolumeChange::kNone && node.cold_copy.empty()) return "";
  const ServiceView* service = world.Service(node.host, node.project, node.service);
  if (service == nullptr) return std::nullopt;
  if (node.volume != VolumeChange::kNone) return service->restore_obstacle;
  if (!service->backup) return std::nullopt;
  const BackupEstimate& backup = *service->backup;
  const uint64_t needed = backup.copied_bytes + kFreeBesideBackup;
  if (backup.free_bytes >= needed) return "";
  return "its backup needs " + InMebibytes(needed) + " and " + backup.directory + " has " +
         InMebibytes(backup.free_bytes) + " free";
}

// The present data stays on the disks, beside what the snapshot brings.
Problem SnapshotExceedsDisks(const Plan& plan, const World& world) {
  if (!plan.undo || plan.undo->tier != 3 || world.cluster.nodes.size() < plan.members.size())
    return {};
  uint64_t free = 0;
  for (const NodeView& node : world.cluster.nodes) {
    if (!node.HoldsData()) continue;
    if (!node.disk_used_percent) return {};
    free += node.disk_free_bytes;
  }
  const uint64_t needed = plan.snapshot_cost.total_bytes.value_or(0);
  if (free >= needed) return {};
  return {"the snapshot has about " + InMebibytes(needed) +
              ", the present data is retained, and the data nodes have " + InMebibytes(free) +
              " free",
          "free or add disk space; if the estimate is too high: --waive B10 --reason TEXT"};
}

Finding JudgeFilesAndSpace(const Plan& plan, const World& world) {
  std::vector<std::string> obstacles, unknown;
  for (const PlannedMember& node : plan.members) {
    const std::optional<std::string> obstacle = DataObstacleOf(node, world);
    if (!obstacle) {
      unknown.push_back(node.name);
    } else if (!obstacle->empty()) {
      obstacles.push_back(node.name + " on " + node.host + ": " + *obstacle);
    }
  }
  if (!obstacles.empty()) {
    return Block(Join(obstacles),
                 "fix that and try again; to see the backups and their sizes: drover leftovers " +
                     plan.spec.name,
                 "it would fail after the stop");
  }
  if (const Problem space = SnapshotExceedsDisks(plan, world); !space.empty())
    return BlockOf({space});
  if (unknown.empty()) return Pass("each host has the files and the free space");
  return NotChecked("no agent has examined the data of " + Join(unknown), "");
}

}  // namespace

CheckResult CheckFilesAndSpace(const Plan& plan, const World& world) {
  return Judge({.id = "B10", .title = "Backup files and disk space", .repeat = Repeat::kByStopGate},
               JudgeFilesAndSpace(plan, world), plan.request);
}

std::string WhyLinksAreUnusable(const Plan& plan) {
  for (const char* id : {"B4", "B10"}) {
    const CheckResult* check = FindCheck(plan.checks, id);
    if (plan.undo->IsLinked() && check != nullptr && check->verdict == Verdict::kBlock)
      return check->evidence;
  }
  return "";
}

RuleVerdict DataCanBeReplaced(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!e.plan().undo && !e.plan().request.repair) return verdict::Pass{};
  if (e.plan().undo && !NewImageRan(e.r()) && IsOwnFault(gate.world.cluster_fault))
    return verdict::Pause{"Drover cannot access the cluster: " + gate.world.cluster_error};
  for (const int i : gate.batch) {
    if (e.member(i).NewImageRan() || e.member(i).backup.taken()) continue;
    const std::string obstacle = DataObstacleOf(e.planned(i), gate.world).value_or("");
    if (!obstacle.empty())
      return verdict::Pause{e.planned(i).name + " on " + e.planned(i).host + ": " + obstacle};
  }
  return verdict::Pass{};
}

}  // namespace drover::rollout
