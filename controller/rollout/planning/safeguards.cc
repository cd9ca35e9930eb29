#include "controller/rollout/planning/safeguards.h"

#include <algorithm>
#include <map>

#include "common/base/return_backup.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {
namespace {

constexpr Millis kUnattendedWatch = std::chrono::minutes(10);

std::string WhyNoReturn(const World& world, const Plan& plan, const PlannedMember& node) {
  if (plan.ChangesVersion() && !node.more_data_paths.empty())
    return "the node has several data paths";
  const ServiceView* service = world.Service(node.host, node.project, node.service);
  if (service == nullptr) return "the service could not be inspected";
  if (!service->return_obstacle.empty() || plan.StopsAll()) return service->return_obstacle;
  if (node.data_path.empty()) return "the node is not in the cluster now";
  if (!plan.ChangesVersion()) return "";
  if (!service->backup) return "the agent cannot read the data";
  // The data may grow until the stop.
  return service->backup->copied_bytes <= kMostCopiedForReturn / 2
             ? ""
             : "too much of the data cannot be backed up with hard links";
}

}  // namespace

void AddSafeguards(const World& world, Plan* plan) {
  // The same containers need no trial and no return.
  if (plan->OfService() || plan->request.KeepsContainers()) return;
  for (PlannedMember& node : plan->members) {
    node.checks_start = true;
    node.baseline = plan->undo && plan->StopsAll() ? NodeBaseline() : BaselineOf(node, world);
    // A rollback may well bring back other plugins and certificates.
    if (plan->undo) node.baseline = {node.baseline.endpoint, node.baseline.port_open};
  }
  const bool is_rolling_upgrade = plan->ChangesImages() && !plan->undo && plan->batches > 1;
  plan->min_healthy_time = plan->request.min_healthy_time.value_or(
      is_rolling_upgrade ? plan->spec.rules.min_healthy_time : Millis(0));
  if (plan->request.unattended && !plan->undo && !plan->request.min_healthy_time)
    plan->min_healthy_time = std::max(plan->spec.rules.min_healthy_time, kUnattendedWatch);
  for (PlannedMember& companion : plan->companions) {
    companion.checks_start =
        ParseImage(companion.to_image).repository.find("dashboard") != std::string::npos;
  }
  if (plan->undo || plan->request.leave_failed) return;
  for (PlannedMember& node : plan->members) node.no_return = WhyNoReturn(world, *plan, node);
  const auto returning = std::ranges::count(plan->members, "", &PlannedMember::no_return);
  plan->returns_to_service = returning >= (plan->StopsAll() ? std::ssize(plan->members) : 1);
}

std::vector<std::string> DescribeMissingReturns(const Plan& plan) {
  std::map<std::string, std::vector<std::string>> nodes;  // by reason
  for (const PlannedMember& node : plan.members) {
    if (!node.no_return.empty() && !plan.undo) nodes[node.no_return].push_back(node.name);
  }
  std::vector<std::string> lines;
  lines.reserve(nodes.size());
  for (const auto& [why, names] : nodes)
    lines.push_back(Join(names)
                        .insert(0, "no automatic return after a failed start of ")
                        .append(": ")
                        .append(why));
  return lines;
}

bool PrefersFullRestart(const PlanRequest& request, const ClusterSpec& spec) {
  return request.any_strategy && request.strategy == Strategy::kRolling &&
         request.kind == Kind::kUpgrade && request.accept_downtime && !request.adopt &&
         !spec.service && spec.members.size() == 1;
}

}  // namespace drover::rollout
