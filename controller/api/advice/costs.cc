#include "controller/api/advice/costs.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/planning/snapshots/restore_obstacles.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::api {
namespace {

using rollout::MemberState;
using rollout::Rollout;

constexpr size_t kMostNodesInCost = 3;

// "os-1 and os-2", "7 nodes", or empty.
std::string NodesThat(const Rollout& rollout,
                      const std::function<bool(const MemberState&)>& match) {
  std::vector<std::string> names;
  for (size_t i = 0; i < std::min(rollout.members.size(), rollout.plan->members.size()); ++i) {
    if (match(rollout.members[i])) names.push_back(rollout.plan->members[i].name);
  }
  if (names.size() > kMostNodesInCost) return std::to_string(names.size()) + " nodes";
  return names.empty() ? "" : ListInWords(names);
}

bool IsDownOnNewImage(const MemberState& node) {
  return node.failure && node.node.stopped() && node.NewImageRan();
}

}  // namespace

std::string CostOfRetry(const Rollout& rollout) {
  if (!HasReturned(rollout)) return kMayFailAgain;
  const std::string nodes =
      rollout.plan->StopsAll() ? "the cluster" : NodesThat(rollout, [](const MemberState& node) {
        return node.return_step == rollout::ReturnStep::kRestored;
      });
  return "stops " + nodes + " again, and fails unless the cause is fixed";
}

std::string CostOfAbort(const Rollout& rollout) {
  const rollout::Plan& plan = *rollout.plan;
  const std::string down = NodesThat(rollout, [&plan](const MemberState& node) {
    return node.failure && node.node.stopped() && (plan.request.repair || node.failure->other_data);
  });
  if (!down.empty()) return "leaves " + down + " down";
  const std::string failed = NodesThat(rollout, [&plan](const MemberState& node) {
    return plan.ChangesVersion() ? IsDownOnNewImage(node)
                                 : !plan.ChangesImages() && node.failure && node.node.stopped() &&
                                       node.node.renewed();
  });
  const std::string upgraded = NodesThat(rollout, &MemberState::NewImageRan);
  std::vector<std::string> costs;
  if (!failed.empty()) costs.push_back("repeats the failed start of " + failed);
  if (!upgraded.empty() && plan.ChangesVersion())
    costs.push_back("leaves " + upgraded + " on " + plan.Target());
  return Joined(costs, ", and ");
}

std::string CostOfRollback(const Rollout& upgrade, rollout::RollbackMethod method) {
  using enum rollout::RollbackMethod;
  std::string cost;
  switch (method) {
    case kNothingToReplace:
      return "ends the upgrade on " + upgrade.plan->from_version + ", and loses nothing";
    case kUnknown:
      cost = "may stop the cluster, and restore a backup";
      break;
    case kReplicas:
      cost = "rebuilds " + NodesThat(upgrade, &MemberState::NewImageRan) +
             " from replicas, and loses nothing, if the other nodes serve every shard";
      break;
    case kVolumeBackups:
      cost = "stops the cluster, restores the volume backups, and keeps the writes since";
      break;
    case kSnapshot:
      cost = "stops the cluster, restores the snapshot, and keeps the writes since";
      if (const auto& obstacles = upgrade.plan->restore_obstacles; !obstacles.empty()) {
        cost += "; it is refused unless this is fixed: " + Joined(obstacles, "; ");
      }
  }
  return upgrade.plan->request.from_files ? cost + "; revert the Compose files first" : cost;
}

std::string CostOfRevert(const Rollout& rollback) {
  if (IsClosed(rollback) && !rollback.writes.was_opened()) return "loses nothing";
  return rollback.plan->StopsAll() ? "stops the cluster, and loses any writes since the rollback"
                                   : "restarts the rebuilt nodes, and loses nothing";
}

}  // namespace drover::api
