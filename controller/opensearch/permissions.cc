#include "controller/opensearch/permissions.h"
#include <algorithm>
#include <string>

namespace drover::opensearch {
namespace {

using rollout::PermissionUse;

struct PermissionProbe {
  std::string action;
  PermissionUse use;
  RestRequest request;
};

// Refused for exceeding cluster.max_voting_config_exclusions, which is 10 by default.
std::string TooManyExclusions() {
  std::string path = "/_cluster/voting_config_exclusions?node_ids=x";
  for (int i = 0; i < 500; ++i) path += ",x" + std::to_string(i);
  return path;
}

std::vector<PermissionProbe> ProbesFor(const rollout::ClusterObservation& seen) {
  // Not a name that a role for drover* would cover.
  const std::string absent = "permission-probe-of-drover";
  const std::string repository = "/_snapshot/" + absent;
  std::vector<PermissionProbe> probes = {
      {"cluster:admin/settings/update",
       PermissionUse::kEveryRollout,
       {"PUT", "/_cluster/settings", R"({"persistent":{"drover.permission_probe":"1"}})"}},
      {"cluster:admin/snapshot/create", PermissionUse::kSnapshot, {"PUT", repository + "/none"}},
      {"cluster:admin/snapshot/get", PermissionUse::kSnapshot, {"GET", repository + "/none"}},
      {"cluster:admin/repository/put",
       PermissionUse::kUpgradeRepository,
       {"PUT", repository, R"({"type":"drover-permission-probe"})"}},
      {"cluster:admin/snapshot/delete", PermissionUse::kOptional, {"DELETE", repository + "/none"}},
      {"cluster:admin/reroute",
       PermissionUse::kOptional,
       {"POST", "/_cluster/reroute?dry_run=true&filter_path=acknowledged,error"}},
      {"indices:admin/flush*", PermissionUse::kOptional, {"POST", "/" + absent + "/_flush"}},
      {"indices:admin/refresh*", PermissionUse::kOptional, {"POST", "/" + absent + "/_refresh"}},
  };
  if (std::count_if(seen.nodes.begin(), seen.nodes.end(),
                    [](const auto& node) { return node.ManagerEligible(); }) == 2) {
    probes.push_back({"cluster:admin/voting_config/*",
                      PermissionUse::kEveryRollout,
                      {"POST", TooManyExclusions()}});
  }
  // Policies that cannot be listed may exist.
  if (!seen.snapshot_policies.ok() ||
      std::ranges::any_of(*seen.snapshot_policies, &rollout::SnapshotPolicyView::enabled)) {
    for (const std::string verb : {"stop", "start"}) {
      probes.push_back({"cluster:admin/opensearch/snapshot_management/policy/" + verb,
                        PermissionUse::kEveryRollout,
                        {"POST", "/_plugins/_sm/policies/drover-permission-probe/_" + verb}});
    }
  }
  return probes;
}

}  // namespace

std::vector<rollout::PermissionView> ProbePermissions(RestClient& client,
                                                      const rollout::ClusterObservation& seen) {
  std::vector<rollout::PermissionView> views;
  if (!client.spec().HasCredentials()) return views;
  std::string silence;  // after one timeout the others are not awaited
  for (const PermissionProbe& probe : ProbesFor(seen)) {
    const Status status =
        silence.empty() ? client.Call(probe.request).status() : Unavailable(silence);
    if (status.code() == StatusCode::kUnavailable) silence = Message(status);
    views.push_back(rollout::PermissionOf(probe.action, probe.use, status));
  }
  return views;
}

}  // namespace drover::opensearch
