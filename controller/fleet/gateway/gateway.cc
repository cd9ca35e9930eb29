#include "controller/fleet/gateway/gateway.h"

#include <functional>
#include <utility>

#include "common/rpc/limits.h"
#include "controller/fleet/convert.h"
#include "controller/fleet/gateway/gateway_service.h"
#include "controller/model/access_fault.h"

namespace drover::fleet {
namespace {

constexpr int kBurst = 100;
constexpr Millis kRefill{100};
// An agent that was told why its stream ends gets this long to hear it.
constexpr Millis kEndGrace{5'000};

}  // namespace

Gateway::Gateway(const GatewayOptions& options, Authority& authority, store::FleetStore& store,
                 Clock& clock)
    : options_(options),
      authority_(authority),
      store_(store),
      clock_(clock),
      hosts_(store),
      enrolments_(kBurst, kRefill),
      renewals_(kBurst, kRefill),
      queries_(callbacks_),
      tunnels_(options.tunnel_directory, options.tunnel_idle_timeout,
               std::bind_front(&Gateway::AskForTunnel, this)),
      service_(std::make_unique<Service>(*this)) {}

Gateway::~Gateway() {
  Shutdown();
  // Their tasks use everything else.
  records_.Shutdown();
  callbacks_.Shutdown();
}

StatusOr<std::unique_ptr<Gateway>> Gateway::Make(const GatewayOptions& options,
                                                 Authority& authority, store::FleetStore& store,
                                                 Clock& clock) {
  std::unique_ptr<Gateway> gateway(new Gateway(options, authority, store, clock));
  DROVER_RETURN_IF_ERROR(gateway->hosts_.Reload(clock.Now()).status());
  gateway->RunChecks();
  return gateway;
}

grpc::Service* Gateway::service() { return service_.get(); }

void Gateway::Shutdown() {
  if (stopping_.exchange(true)) return;
  const Status restarting = Unavailable("the controller is restarting; connect again");
  std::vector<SessionPtr> sessions = hosts_.Sessions();
  {
    const std::lock_guard lock(waiting_mutex_);
    for (const auto& [key, weak] : waiting_) {
      if (SessionPtr session = weak.lock()) sessions.push_back(std::move(session));
    }
  }
  for (const SessionPtr& session : sessions) EndSession(session, restarting);
  queries_.FailAll(restarting);
  const std::lock_guard order(order_mutex_);
  connected_.notify_all();
}

void Gateway::EndSession(const SessionPtr& session, const Status& status) {
  session->End(status);
  callbacks_.Post(
      [weak = std::weak_ptr<Session>(session)] {
        if (const SessionPtr still = weak.lock()) still->CutIfNotDone();
      },
      kEndGrace);
}

bool Gateway::Send(const SessionPtr& session, agent::v1::ControllerMessage message) {
  if (session->Write(std::move(message))) return true;
  EndSession(session, Unavailable("the connection ended"));
  return false;
}

std::vector<rollout::HostView> Gateway::Hosts() { return hosts_.Views(); }

std::optional<rollout::HostView> Gateway::Host(const std::string& name) {
  const auto record = hosts_.FindByName(name);
  const auto host = record && !record->revoked ? hosts_.GetById(record->id) : std::nullopt;
  if (!host) return std::nullopt;
  return host->view;
}

StatusOr<Gateway::SessionPtr> Gateway::SessionOf(const std::string& host) const {
  DROVER_ASSIGN_OR_RETURN(const HostTable::Target target, hosts_.Find(host));
  if (target.record.revoked) {
    return FailedPrecondition("host " + host +
                              " was revoked; re-enroll it with a token from `drover token create`");
  }
  if (target.session == nullptr) {
    return rollout::WithFault(
        Unavailable("host " + host +
                    ": its agent is not connected; run `systemctl status drover-agent` on that "
                    "host, which also shows TLS errors"),
        rollout::AccessFault::kAgentUnreachable);
  }
  return target.session;
}

Status Gateway::SendOrder(const std::string& host, agent::v1::ControllerMessage message) {
  if (fenced_) return Unavailable("another controller has taken over; this one is stopping");
  DROVER_ASSIGN_OR_RETURN(const SessionPtr session, SessionOf(host));
  if (Send(session, std::move(message))) return OkStatus();
  return Unavailable("host " + host + ": its agent's connection has just closed");
}

Status Gateway::Start(const rollout::OperationOrder& order) {
  DROVER_ASSIGN_OR_RETURN(const HostTable::Target target, hosts_.Find(order.host));
  if (target.record.cordoned && !target.record.revoked) {
    return FailedPrecondition("host " + order.host + " is cordoned; run `drover host uncordon " +
                              order.host + "` to let it work again");
  }
  agent::v1::ControllerMessage message;
  *message.mutable_start_operation() = ToProto(order, options_.epoch);
  return SendOrder(order.host, std::move(message));
}

Status Gateway::Cancel(const std::string& host, const OperationId& id) {
  agent::v1::ControllerMessage message;
  message.mutable_cancel_operation()->set_operation_id(id.str());
  message.mutable_cancel_operation()->set_epoch(options_.epoch);
  return SendOrder(host, std::move(message));
}

// Without a connection nothing is lost: the agent sends its events again when it is back.
void Gateway::Acknowledge(const std::string& host, const OperationId& id, uint64_t sequence) {
  const auto session = SessionOf(host);
  if (session.ok()) (*session)->Acknowledge(id, sequence);
}

}  // namespace drover::fleet
