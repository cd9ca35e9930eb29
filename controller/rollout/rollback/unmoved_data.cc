#include "controller/rollout/rollback/unmoved_data.h"

#include <algorithm>

#include "controller/rollout/engine.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {
namespace {

bool IsNodeRunning(const Engine& e, int i, const World& world) {
  if (NodeOf(e, i, world.cluster.nodes) != nullptr) return true;
  const PlannedMember& node = e.planned(i);
  const ServiceView* service = world.Service(node.host, node.project, node.service);
  if (service == nullptr || !service->container) return false;
  // Only a finished start shows that the image fits the data.
  const ContainerView& container = *service->container;
  return container.state == "running" && container.run && container.run->started &&
         !HealthOf(container, e.now()).needs_start;
}

// It has none of its own before the cluster has accepted that.
bool HasOnlyCleanupOfBackups(const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  return plan.undo && plan.undo->nothing_pending && plan.StopsAll() && !NewImageRan(rollout) &&
         !rollout.cleanup.SettingsToRestore().empty();
}

}  // namespace

void RecordRunningNodes(Engine& e, const StopGate& gate) {
  if (!e.plan().undo && !e.plan().request.repair) return;
  // A node can crash between two passes of the gate, and the stop then keeps Docker from starting
  // it.
  const bool keeps_first_pass = !gate.first_pass && !e.plan().StopsAll();
  for (const int i : gate.batch) {
    NodeState& node = e.member(i).node;
    node.SeenBeforeStop(
        IsNodeRunning(e, i, gate.world) ||
        (node.ran_before_stop() && (keeps_first_pass || WasStoppedOnce(e.member(i)))));
  }
}

void NoteUnmovedData(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (end.nothing_moved && m.node.volume_changed() && m.aside.empty())
    m.node.VolumeChangeDisproved();
}

bool StartsAsFound(const Engine& e, const MemberState& node) {
  // In tier 1 it may hold the last copy of a shard, and the stop has disabled its restart policy.
  if (!e.plan().StopsAll() && node.failure && node.failure->step == MemberStep::kCopy) return true;
  // An earlier attempt may have moved a part of the data of a node that was down.
  if (!node.node.ran_before_stop() || !WasStoppedOnce(node)) return false;
  // The Compose file of a repaired node may name an image that must not open its data.
  if (e.plan().request.repair) return node.node.CanStartFormer();
  // An operator's pause keeps the cluster down, so that the rollback loses no further writes.
  return !e.plan().StopsAll() || e.r().after_restore != Phase::kPaused ||
         HasHold(e.r(), PauseCause::kFailure);
}

bool LeftNothingPending(const std::string& upgrade, const std::vector<Rollout>& newest) {
  for (const Rollout& one : newest) {
    const bool undoes = one.plan->undo && one.plan->undo->rollout == upgrade;
    if ((!undoes && one.id.str() != upgrade) || HasOnlyCleanupOfBackups(one)) continue;
    if (one.cleanup.NextRequest()) return false;
    if (!undoes || one.phase == Phase::kRolledBack) return true;
    if (NewImageRan(one)) return false;
  }
  return false;
}

bool CanEndAsFound(const Rollout& rollback) {
  const auto stays_down = [](const MemberState& m) {
    return m.node.stopped() && !(m.node.ran_before_stop() && WasStoppedOnce(m));
  };
  return std::ranges::none_of(rollback.members, stays_down) || HasOnlyCleanupOfBackups(rollback) ||
         (rollback.plan->undo->nothing_pending && !rollback.cleanup.NextRequest());
}

void DropCleanupOfBackups(Engine& e) {
  if (!HasOnlyCleanupOfBackups(e.r())) return;
  while (const std::optional<Action> request = e.r().cleanup.NextRequest())
    e.r().cleanup.Confirm(*request);
}

}  // namespace drover::rollout
