// Tunnels to containers: which hosts may have one, and the query that opens it.
#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "common/rpc/limits.h"
#include "common/tunnel/protocol.h"
#include "controller/fleet/gateway/gateway.h"

namespace drover::fleet {
namespace {

// For an agent's handshake and first report.
constexpr Millis kReconnectMargin{3'000};
constexpr Millis kCountInterval{100};

}  // namespace

// Rollouts and campaigns continue as soon as the controller starts. Without this wait they would
// find their cluster unreachable after every restart.
std::chrono::steady_clock::time_point Gateway::ReconnectDeadline() const {
  const Millis window = rpc::kReconnectWindowPerAgent * rpc::kReconnectMaxWindows *
                        static_cast<int64_t>(hosts_.CountEnrolled());
  const Millis longest = std::clamp(window, rpc::kReconnectMaxOfSmallFleet, rpc::kReconnectMax);
  return started_at_ + longest + kReconnectMargin + options_.takeover_allowance;
}

void Gateway::AwaitAgents() {
  const auto deadline = ReconnectDeadline();
  // Not woken by each agent: counting them all that often would slow a large fleet's return.
  while (!stopping_ && std::chrono::steady_clock::now() < deadline &&
         hosts_.Sessions().size() < hosts_.CountEnrolled()) {
    std::this_thread::sleep_for(kCountInterval);
  }
}

void Gateway::AwaitFirstConnection(const std::string& host) {
  std::unique_lock lock(order_mutex_);
  connected_.wait_until(lock, ReconnectDeadline(), [&] {
    return stopping_ || SessionOf(host).status().code() != StatusCode::kUnavailable;
  });
}

StatusOr<std::unique_ptr<TunnelListener>> Gateway::Listen(const rollout::AgentEndpoint& endpoint,
                                                          const std::string& name) {
  if (!SessionOf(endpoint.host).ok()) AwaitFirstConnection(endpoint.host);
  if (fenced_ || stopping_) return Unavailable("the controller is stopping");
  DROVER_ASSIGN_OR_RETURN(const SessionPtr session, SessionOf(endpoint.host));
  return tunnels_.Listen(session->host(), endpoint, name);
}

void Gateway::AskForTunnel(const rollout::AgentEndpoint& endpoint, const std::string& id,
                           std::function<void(const Status&)> answered) {
  agent::v1::Query query;
  agent::v1::OpenTunnel* request = query.mutable_open_tunnel();
  request->set_tunnel_id(id);
  request->set_epoch(options_.epoch);
  request->set_project(endpoint.project);
  request->set_service(endpoint.service);
  request->set_port(static_cast<uint32_t>(endpoint.port));
  Ask(endpoint.host, std::move(query), tunnel::kOpenTimeout,
      [answered = std::move(answered)](const StatusOr<agent::v1::QueryResult>& result) {
        answered(result.status());
      });
}

}  // namespace drover::fleet
