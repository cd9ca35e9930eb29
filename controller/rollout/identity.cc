#include "controller/rollout/identity.h"
#include <algorithm>
#include <set>
#include "controller/rollout/planning/match.h"

namespace drover::rollout {
namespace {

// A node without node.name is named after its container.
std::set<std::string> NodeNamesOf(const Rollout& rollout, size_t i) {
  constexpr size_t kHostNameLength = 12;
  std::set<std::string> names = {rollout.plan->members[i].name,
                                 rollout.members[i].container.substr(0, kHostNameLength)};
  names.erase("");
  return names;
}

bool HasFormed(const EndpointView& endpoint) {
  return endpoint.error.empty() && !endpoint.cluster_uuid.empty() &&
         endpoint.cluster_uuid != kNoClusterUuid;
}

ClusterIdentity ClusterOfRollout(const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  if (plan.OfService()) return {};
  if (plan.request.repair) return {.uuid = plan.ClusterUuid(), .by_node_ids = true};
  if (!plan.undo || !plan.StopsAll()) return {plan.ClusterUuid()};
  const bool replaced = std::any_of(rollout.members.begin(), rollout.members.end(),
                                    [](const MemberState& m) { return m.node.volume_changed(); });
  if (!replaced) return {UuidAtStart(plan)};
  if (plan.undo->tier != 3) return {plan.ClusterUuid()};
  ClusterIdentity identity{rollout.new_uuid};
  for (size_t i = 0; identity.uuid.empty() && i < rollout.members.size(); ++i) {
    identity.nodes.merge(NodeNamesOf(rollout, i));
  }
  return identity;
}

}  // namespace

std::string UuidAtStart(const Plan& plan) {
  return plan.undo && !plan.undo->start_uuid.empty() ? plan.undo->start_uuid : plan.ClusterUuid();
}

ClusterIdentity IdentityOf(const Rollout& rollout) {
  ClusterIdentity identity = ClusterOfRollout(rollout);
  identity.may_be_closed = std::ranges::any_of(rollout.members, &MemberState::closed);
  return identity;
}

void LearnNewUuid(const std::vector<EndpointView>& endpoints, Rollout* rollout) {
  const std::set<std::string> nodes = IdentityOf(*rollout).nodes;
  for (const EndpointView& endpoint : endpoints) {
    if (!nodes.contains(endpoint.node_name) || !HasFormed(endpoint)) continue;
    if (endpoint.cluster_uuid == UuidAtStart(*rollout->plan)) continue;
    rollout->new_uuid = endpoint.cluster_uuid;
    return;
  }
}

const EndpointView* InAnotherCluster(const Rollout& rollout, size_t i,
                                     const std::vector<EndpointView>& endpoints) {
  const std::string uuid = IdentityOf(rollout).uuid;
  for (const EndpointView& endpoint : endpoints) {
    if (uuid.empty() || !HasFormed(endpoint) || endpoint.cluster_uuid == uuid) continue;
    if (NodeNamesOf(rollout, i).contains(endpoint.node_name)) return &endpoint;
  }
  return nullptr;
}

Status CheckKnownCluster(const Rollout& upgrade, const std::vector<Rollout>& history,
                         const World& world) {
  const std::string& seen = world.cluster.cluster_uuid;
  const std::string expected = upgrade.plan->ClusterUuid();
  const auto created = [&](const Rollout& one) {
    // A rollback may have been interrupted before it learned the UUID.
    return one.new_uuid == seen ||
           (!IdentityOf(one).nodes.empty() && one.plan->created_at >= upgrade.plan->created_at);
  };
  if (seen.empty() || seen == kNoClusterUuid || expected.empty() || seen == expected ||
      std::ranges::any_of(history, created)) {
    return OkStatus();
  }
  return FailedPrecondition(
      "another cluster answers at the endpoints of " + upgrade.plan->spec.name + ": its UUID is " +
      seen + ", and rollout " + upgrade.id.str() + " changed " + expected +
      ". Correct the endpoints with drover cluster apply. If a node of " + upgrade.plan->spec.name +
      " has started on the wrong data, stop it first");
}

std::string UuidIfRunBy(const std::vector<PlannedMember>& members, const World& world) {
  for (const PlannedMember& member : members) {
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    const std::string container =
        service != nullptr && service->container ? service->container->id : "";
    if (NodeOf(member, world.cluster.nodes, container) != nullptr) {
      return world.cluster.cluster_uuid;
    }
  }
  return "";
}

}  // namespace drover::rollout
