#include "controller/jobs/temporary_node/confirmed_node.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "controller/jobs/temporary_node/node_plan.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

bool ListensOnLoopback(const nlohmann::json& node, const char* protocol) {
  const std::vector<std::string> bound =
      opensearch::Texts(opensearch::At(node, {protocol, "bound_address"}));
  return !bound.empty() && std::ranges::all_of(bound, [](const std::string& address) {
    return address.starts_with("127.") || address.starts_with("[::1]:");
  });
}

}  // namespace

StatusOr<std::shared_ptr<ConfirmedNode>> ConfirmedNode::Confirm(
    std::shared_ptr<RehearsalHost> host) {
  using opensearch::At;
  using opensearch::Text;
  const auto get = [&host](const std::string& path) -> StatusOr<nlohmann::json> {
    DROVER_ASSIGN_OR_RETURN(const auto answer, host->Send({"GET", path, "", Millis(10'000)}));
    if (answer.status == 401 || answer.status == 403)
      return FailedPrecondition("its Security plugin stays on");
    if (answer.status != 200) return Unavailable("it answers " + std::to_string(answer.status));
    return opensearch::ParseJson(answer.body);
  };
  const int start = host->starts_;
  // GET / can report 7.10.2, for Beats.
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json local,
                          get("/_nodes/_local/settings,transport,http?flat_settings=true"));
  const nlohmann::json& own = At(local, {"nodes"});
  if (!own.is_object() || own.size() != 1) return Unavailable("it does not describe itself");
  const nlohmann::json& node = own.front();
  if (Text(At(node, {"attributes", rollout::kRehearsalAttribute})) != host->id_)
    return FailedPrecondition(
        "it takes Drover's settings neither from variables nor from opensearch.yml");
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json state,
                          get("/_cluster/state/master_node,nodes?local=true"));
  if (At(state, {"nodes"}).size() > 1) return FailedPrecondition("its cluster has other nodes");
  // Until it has elected itself, it could still join another cluster.
  if (Text(At(state, {"master_node"})) != own.begin().key())
    return Unavailable("it has not formed a cluster of its own");
  const bool is_closed = At(node, {"settings", "discovery.type"}) == "single-node" &&
                         ListensOnLoopback(node, "transport") && ListensOnLoopback(node, "http");
  return std::shared_ptr<ConfirmedNode>(
      new ConfirmedNode(std::move(host), start, Text(At(node, {"version"})), is_closed));
}

StatusOr<opensearch::WireAnswer> ConfirmedNode::Send(const opensearch::WireRequest& request) {
  if (host_->starts_ != start_) return Internal("another node has replaced the confirmed one");
  return host_->Send(request);
}

}  // namespace drover::jobs
