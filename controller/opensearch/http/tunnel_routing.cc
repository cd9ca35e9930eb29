#include "controller/opensearch/http/tunnel_routing.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/tunnel/protocol.h"
#include "controller/model/agent_endpoint.h"

namespace drover::opensearch {
namespace {

// The way to one endpoint during one run.
struct TunnelRoute {
  std::string base_url;
  std::unique_ptr<fleet::TunnelListener> listener;  // null if it failed at once
  fleet::TunnelReport report;
};

TunnelRoute OpenRoute(fleet::Tunnels& tunnels, const rollout::ClusterSpec& spec,
                      const Transfer& transfer, const CurlLane& lane) {
  TunnelRoute route;
  const size_t index = transfer.endpoint;
  const auto endpoint = rollout::AgentEndpoint::Parse(spec.endpoints[index]);
  if (!endpoint) {
    route.report.failure = InvalidArgument("this does not name a host, a project and a service");
    return route;
  }
  const bool uses_tls = (endpoint->scheme == "https") != transfer.other_scheme;
  route.base_url = (uses_tls ? "https://" : "http://") + rollout::ServerNameOf(spec, *endpoint) +
                   ":" + std::to_string(endpoint->port);
  // libcurl keeps a lane's connections apart by their socket's path.
  auto listener =
      tunnels.Listen(*endpoint, std::to_string(lane.id()) + "-" + std::to_string(index));
  route.report.failure = listener.status();
  if (listener.ok()) route.listener = *std::move(listener);
  return route;
}

void ExplainTunnelFailure(const fleet::TunnelReport& report, Transfer& transfer) {
  if (report.failure.ok() || transfer.curl_code == 0 || transfer.status != 0) return;
  // With plain HTTP libcurl writes the request to the socket before the tunnel is open. A kept
  // connection may have carried it, though.
  if (transfer.fresh_connection && !report.opened) transfer.sent = false;
  const StatusCode code = report.failure.code();
  transfer.tunnel_timed_out = code == StatusCode::kDeadlineExceeded;
  const bool passes = transfer.tunnel_timed_out || code == StatusCode::kUnavailable;
  transfer.curl_code = kNotByCurl;
  transfer.curl_detail = (passes ? "no connection: " : "no tunnel: ") + Message(report.failure);
  using enum rollout::AccessFault;
  const bool silent =
      transfer.tunnel_timed_out || rollout::FaultOf(report.failure) == kAgentUnreachable;
  transfer.tunnel_fault = silent ? kAgentUnreachable : passes ? kNoConnection : kNoTunnel;
}

}  // namespace

void RunThroughAgents(fleet::Tunnels& tunnels, const rollout::ClusterSpec& spec, CurlLane& lane,
                      const ConnectionSettings& settings, size_t answer_limit,
                      std::vector<Transfer>& transfers) {
  std::map<size_t, TunnelRoute> routes;  // by endpoint
  std::vector<Transfer> routed;
  std::vector<Transfer*> origins;
  for (Transfer& transfer : transfers) {
    const auto [entry, is_new] = routes.try_emplace(transfer.endpoint);
    TunnelRoute& route = entry->second;
    if (is_new) route = OpenRoute(tunnels, spec, transfer, lane);
    transfer.curl_code = kNotByCurl;
    if (route.listener == nullptr) continue;
    Transfer& copy = routed.emplace_back(transfer);
    copy.url = route.base_url + transfer.url.substr(spec.endpoints[transfer.endpoint].size());
    copy.unix_socket = route.listener->path();
    // With `scheme: http`, the agent is trusted with everything.
    copy.trust_peer = spec.tls.trust_agent || (transfer.other_scheme && spec.tls.ca.empty()) ||
                      rollout::IsClosedEndpoint(spec.endpoints[transfer.endpoint]);
    // libcurl counts the TLS handshake, which waits for the tunnel, as connecting.
    copy.connect_timeout = std::min(copy.connect_timeout + tunnel::kOpenTimeout, copy.timeout);
    origins.push_back(&transfer);
  }
  lane.Run(settings, answer_limit, routed);
  for (size_t i = 0; i < routed.size(); ++i) *origins[i] = std::move(routed[i]);
  for (auto& [endpoint, route] : routes) {
    if (route.listener != nullptr) route.report = route.listener->Finish();
  }
  for (Transfer& transfer : transfers) {
    ExplainTunnelFailure(routes[transfer.endpoint].report, transfer);
  }
}

}  // namespace drover::opensearch
