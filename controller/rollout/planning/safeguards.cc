#include "controller/rollout/planning/safeguards.h"

#include <algorithm>

#include "common/base/capabilities.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {
namespace {

bool AgentHas(const World& world, const PlannedMember& member, const char* capability) {
  const HostView* host = world.Host(member.host);
  return host != nullptr && host->capabilities.contains(capability);
}

}  // namespace

void AddSafeguards(const World& world, Plan* plan) {
  // A drain starts the same containers again.
  if (plan->OfService() || plan->request.drain) return;
  for (PlannedMember& node : plan->members) {
    node.checks_start = AgentHas(world, node, capability::kStartChecks);
    node.baseline = plan->undo && plan->StopsAll() ? NodeBaseline() : BaselineOf(node, world);
    // A rollback may well bring back other plugins and certificates.
    if (plan->undo) node.baseline = {node.baseline.endpoint, node.baseline.port_open};
  }
  const bool is_rolling_upgrade = plan->ChangesImages() && !plan->undo && plan->batches > 1;
  plan->min_healthy_time = plan->request.min_healthy_time.value_or(
      is_rolling_upgrade ? plan->spec.rules.min_healthy_time : Millis(0));
  for (PlannedMember& companion : plan->companions) {
    companion.checks_start =
        AgentHas(world, companion, capability::kStartChecks) &&
        ParseImage(companion.to_image).repository.find("dashboard") != std::string::npos;
  }
  plan->returns_to_service =
      plan->StopsAll() && !plan->undo && !plan->request.leave_failed &&
      std::ranges::all_of(plan->members, [&world](const PlannedMember& node) {
        return AgentHas(world, node, capability::kLinkedBackups) && node.more_data_paths.empty();
      });
}

bool PrefersFullRestart(const PlanRequest& request, const ClusterSpec& spec) {
  return request.any_strategy && request.strategy == Strategy::kRolling &&
         request.kind == Kind::kUpgrade && request.accept_downtime && !request.adopt &&
         !spec.service && spec.members.size() == 1;
}

}  // namespace drover::rollout
