#include "controller/opensearch/http/endpoint_connections.h"

#include <algorithm>
#include <utility>

#include "controller/model/agent_endpoint.h"
#include "controller/opensearch/http/transfer_failure.h"
#include "controller/opensearch/http/tunnel_routing.h"

namespace drover::opensearch {
namespace {

constexpr size_t kMaxIdleLanes = 8;

}  // namespace

std::unique_ptr<CurlLane> EndpointConnections::TakeLane() {
  const std::lock_guard lock(mutex_);
  if (idle_lanes_.empty()) return std::make_unique<CurlLane>();
  std::unique_ptr<CurlLane> lane = std::move(idle_lanes_.back());
  idle_lanes_.pop_back();
  return lane;
}

void EndpointConnections::RunOn(CurlLane& lane, const ConnectionSettings& settings,
                                std::vector<Transfer>& transfers) {
  // A cluster has both kinds only while a rollback has closed it.
  std::vector<bool> is_routed;
  std::vector<Transfer> routed, direct;
  for (Transfer& transfer : transfers) {
    const bool routes =
        tunnels_ != nullptr && transfer.url.starts_with(rollout::kAgentSchemePrefix);
    // Without an agent, the other scheme can only be HTTPS.
    if (!routes && transfer.other_scheme) transfer.url.replace(0, transfer.url.find(':'), "https");
    is_routed.push_back(routes);
    (routes ? routed : direct).push_back(std::move(transfer));
  }
  if (!routed.empty()) RunThroughAgents(*tunnels_, spec_, lane, settings, answer_limit_, routed);
  if (!direct.empty()) lane.Run(settings, answer_limit_, direct);
  auto next_routed = routed.begin(), next_direct = direct.begin();
  for (size_t i = 0; i < transfers.size(); ++i)
    transfers[i] = std::move(is_routed[i] ? *next_routed++ : *next_direct++);
}

// A closed node may have its own TLS.
bool EndpointConnections::MayTryOtherScheme(const Transfer& failed) const {
  return MayBeOtherScheme(failed) && (rollout::MayUseOtherScheme(spec_) ||
                                      rollout::IsClosedEndpoint(spec_.endpoints[failed.endpoint]));
}

bool EndpointConnections::Repeat(CurlLane& lane, const ConnectionSettings& settings,
                                 Transfer unsent, Transfer* result) {
  unsent.fresh_connection = true;
  std::vector<Transfer> again = {unsent};
  // One broken connection does not mean that the node is down, and it may be the only endpoint.
  RunOn(lane, settings, again);
  if (MayTryOtherScheme(again[0])) {
    unsent.other_scheme = !unsent.other_scheme;
    again = {unsent};
    RunOn(lane, settings, again);
  }
  if (again[0].curl_code != 0) return false;
  *result = std::move(again[0]);
  return true;
}

void EndpointConnections::Run(const ConnectionSettings& settings,
                              std::vector<Transfer>& transfers) {
  std::unique_ptr<CurlLane> lane = TakeLane();
  for (Transfer& transfer : transfers)
    transfer.other_scheme = SeenAt(transfer.endpoint).other_scheme;
  const std::vector<Transfer> unsent = transfers;
  RunOn(*lane, settings, transfers);
  for (size_t i = 0; i < transfers.size() && std::ranges::none_of(transfers, EndsRun); ++i) {
    const bool may_pass = WasCutOff(transfers[i]) || MayTryOtherScheme(transfers[i]);
    if (unsent[i].method != "GET" || unsent[i].fresh_connection || !may_pass) continue;
    if (!Repeat(*lane, settings, unsent[i], &transfers[i])) break;
  }
  const std::lock_guard lock(mutex_);
  for (const Transfer& transfer : transfers) {
    Seen& seen = seen_[transfer.endpoint];
    if (transfer.curl_code == 0 && transfer.other_scheme != seen.other_scheme)
      seen = {.other_scheme = transfer.other_scheme};
    if (!transfer.certificate_ends) continue;
    seen.certificate_ends = transfer.certificate_ends;
    seen.certificate_issuer = transfer.certificate_issuer;
  }
  if (idle_lanes_.size() < kMaxIdleLanes) idle_lanes_.push_back(std::move(lane));
}

EndpointConnections::Seen EndpointConnections::SeenAt(size_t endpoint) {
  const std::lock_guard lock(mutex_);
  return seen_[endpoint];
}

}  // namespace drover::opensearch
