#include "controller/driver/clusters.h"

#include <algorithm>
#include <utility>
#include "controller/model/agent_endpoint.h"

namespace drover::driver {

Clusters::Clusters(opensearch::ClusterApiFactory factory, FindSpec find_spec)
    : factory_(std::move(factory)), find_spec_(std::move(find_spec)) {}

std::optional<rollout::ClusterSpec> Clusters::AppliedFile(const std::string& name) const {
  if (!find_spec_) return std::nullopt;
  StatusOr<rollout::ClusterSpec> file = find_spec_(name);
  return file.ok() ? std::optional(*std::move(file)) : std::nullopt;
}

StatusOr<std::shared_ptr<opensearch::ClusterApi>> Clusters::Get(
    const rollout::ClusterSpec& of, const rollout::ClusterIdentity& identity) {
  // A plan can have more companions than its cluster's file; they are none of a client's business,
  // and neither is what people choose the cluster by.
  rollout::ClusterSpec spec = of;
  spec.companions.clear();
  spec.labels.clear();
  spec.stay.clear();
  spec.external_files = false;
  spec.windows.clear();
  spec.hooks = {};
  const bool of_rollout = !identity.empty() || identity.by_node_ids;
  if (of_rollout && find_spec_) {
    if (const auto applied = find_spec_(spec.name); applied.ok() && !applied->service) {
      spec.endpoints = applied->endpoints;
      spec.members = applied->members;  // for {node} in tls.server_name
      spec.tls = applied->tls;
      spec.auth = applied->auth;
      spec.rules.request_timeout = applied->rules.request_timeout;
      spec.rules.connect_timeout = applied->rules.connect_timeout;
    }
  }
  if (identity.may_be_closed)
    std::ranges::move(rollout::ClosedEndpoints(spec), std::back_inserter(spec.endpoints));
  const std::lock_guard<std::mutex> lock(mutex_);
  Entry& entry = entries_[{spec.name, of_rollout}];
  if (entry.api != nullptr && entry.spec == spec && entry.identity == identity) return entry.api;
  DROVER_ASSIGN_OR_RETURN(std::shared_ptr<opensearch::ClusterApi> api, factory_(spec));
  api->Bind(identity);
  entry = {spec, identity, api};
  return api;
}

}  // namespace drover::driver
