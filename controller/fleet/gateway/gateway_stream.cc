// The agents' control streams.
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/base/protocol.h"
#include "common/rpc/limits.h"
#include "controller/fleet/convert.h"
#include "controller/fleet/gateway/gateway.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::fleet {
namespace {

// Beyond the first disconnect in this time, last_seen in the store is good enough as it is.
constexpr Millis kLastSeenGrain{60'000};

std::optional<Time> TimeIfSet(const google::protobuf::Timestamp& time) {
  if (time.seconds() == 0) return std::nullopt;
  return ToTime(time);
}

Status SharedIdentityError(const std::string& host) {
  return FailedPrecondition(
      "several machines use the identity of host " + host +
      ", so none is admitted. On each copy, stop drover-agent and run drover-agent join --force "
      "--name NEW-NAME. The remaining machine is admitted after " +
      FormatDuration(SharedIdentities::kQuietTime));
}

}  // namespace

Gateway::SessionPtr Gateway::Connect(grpc::CallbackServerContext* context) {
  const auto host = AuthorizeAgent(*context->auth_context());
  SessionPtr session = Session::Make(context, *this, host.ok() ? host->id : HostId());
  if (!host.ok()) {
    LogWarning("fleet",
               "refused a connection from " + context->peer() + ": " + Message(host.status()));
    EndSession(session, host.status());
    return session;
  }
  {
    const std::lock_guard lock(waiting_mutex_);
    waiting_[session.get()] = session;
  }
  // After the entry in waiting_: Shutdown either sees the entry or is seen here.
  if (stopping_) {
    EndSession(session, Unavailable("the controller is restarting; connect again"));
    return session;
  }
  callbacks_.Post(
      [this, weak = std::weak_ptr<Session>(session)] {
        const SessionPtr still = weak.lock();
        if (still == nullptr || !StopWaiting(*still)) return;
        EndSession(still,
                   DeadlineExceeded("no Hello within " + FormatDuration(options_.hello_timeout) +
                                    "; connect again"));
      },
      options_.hello_timeout);
  session->Read();
  return session;
}

bool Gateway::StopWaiting(const Session& session) {
  const std::lock_guard lock(waiting_mutex_);
  return waiting_.erase(&session) > 0;
}

void Gateway::OnMessage(const SessionPtr& session, agent::v1::AgentMessage& message) {
  if (message.has_hello()) {
    OnHello(session, message.hello());
    return;
  }
  if (!hosts_.IsCurrent(*session)) {
    EndSession(session, InvalidArgument("the first message of a connection must be Hello"));
    return;
  }
  switch (message.message_case()) {
    case agent::v1::AgentMessage::kReport:
      OnReport(session, message.report());
      break;
    case agent::v1::AgentMessage::kOperationEvent:
      OnOperation(session, message.operation_event());
      break;
    case agent::v1::AgentMessage::kQueryResult:
      queries_.Complete(session->host(), std::move(*message.mutable_query_result()));
      session->Read();
      break;
    default:
      session->Read();  // of a newer agent
  }
}

std::string Fenced::Text() const {
  return "host " + host + " has connected to " +
         (epoch == 0 ? "a newer controller" : "a controller of epoch " + std::to_string(epoch)) +
         ", this one has epoch " + std::to_string(own_epoch) +
         ": another controller took over, or this one runs on an old copy of its database. This "
         "controller is stopping. Run only one controller; if the other one is permanently gone, "
         "start this one once with --take-over";
}

bool Gateway::IsOwnEpoch(uint64_t seen) const {
  if (seen > options_.epoch) return false;
  return options_.previous_epoch == 0 || seen <= options_.previous_epoch || seen == options_.epoch;
}

Status Gateway::Fence(const std::string& host, uint64_t seen) {
  const Fenced fenced{host, seen, options_.epoch};
  fenced_ = true;
  if (listener_ != nullptr) listener_->OnFenced(fenced);
  return FailedPrecondition(fenced.Text());
}

agent::v1::ControllerMessage Gateway::Welcome() const {
  agent::v1::ControllerMessage message;
  agent::v1::Welcome* welcome = message.mutable_welcome();
  welcome->set_epoch(options_.epoch);
  welcome->set_protocol(kProtocol);
  *welcome->mutable_report_interval() = ToDuration(rpc::kReportInterval);
  *welcome->mutable_reconnect_window() =
      ToDuration(rpc::kReconnectWindowPerAgent * static_cast<int64_t>(hosts_.CountEnrolled()));
  *welcome->mutable_controller_time() = ToTimestamp(clock_.Now());
  const std::lock_guard lock(controllers_mutex_);
  welcome->mutable_controllers()->Assign(controllers_.begin(), controllers_.end());
  return message;
}

void Gateway::SetControllers(const std::vector<std::string>& addresses) {
  std::vector<SessionPtr> sessions;
  {
    const std::scoped_lock lock(order_mutex_, controllers_mutex_);
    if (std::exchange(controllers_, addresses) == addresses) return;
    sessions = hosts_.Sessions();
  }
  for (const SessionPtr& session : sessions) Send(session, Welcome());
}

void Gateway::SyncClock(const SessionPtr& session, const google::protobuf::Timestamp& host_time) {
  if (session->clock_sync().Update(TimeIfSet(host_time), clock_.Now(),
                                   std::chrono::steady_clock::now())) {
    Send(session, Welcome());
  }
}

void Gateway::OnHello(const SessionPtr& session, const agent::v1::Hello& hello) {
  if (!StopWaiting(*session)) {
    EndSession(session, InvalidArgument("a connection must send Hello only once"));
    return;
  }
  const auto record = hosts_.Admit(session->host());
  Status status = record.status();
  if (status.ok() && !IsOwnEpoch(hello.highest_epoch())) {
    EndSession(session, Fence(record->name, hello.highest_epoch()));
    return;
  }
  if (!status.ok()) {
    LogError("fleet", Message(status));
    EndSession(session, status);
    return;
  }
  const std::string name = record->name;
  const Time now = clock_.Now();
  // Neither machine is admitted, because an order could reach the wrong one.
  const auto use = shared_identities_.OnHello(record->id.str(), hello.boot_id(), now);
  if (use != SharedIdentities::Use::kExclusive) {
    const Status shared = SharedIdentityError(name);
    if (use == SharedIdentities::Use::kNewlyShared) LogError("fleet", Message(shared));
    EndSession(session, shared);
    const auto other = hosts_.FindById(session->host());
    if (other && other->session != nullptr) EndSession(other->session, shared);
    return;
  }
  session->clock_sync().Reset(TimeIfSet(hello.report().host_time()), now,
                              std::chrono::steady_clock::now());
  {
    const std::lock_guard order(order_mutex_);
    const agent::v1::ControllerMessage welcome = Welcome();
    const auto old = hosts_.Attach(session, now, [&](rollout::HostView& view) {
      // Here nobody can find the session yet, and whoever hears Welcome finds it: nothing else is
      // the first message, and no order is refused after it.
      session->Write(welcome);
      ApplyHello(hello, &view);
      if (hello.has_report()) TakeReport(hello.report(), now, &view);
    });
    if (!old.ok()) {
      EndSession(session, old.status());
      return;
    }
    if (*old != nullptr) {
      const Status replaced = Aborted("host " + name + " reconnected; this connection is closed");
      EndSession(*old, replaced);
      tunnels_.CloseHost(session->host());
      queries_.FailHost(session->host(), Unavailable("host " + name + ": its agent reconnected"));
      callbacks_.Post([this, name] {
        if (listener_ != nullptr) listener_->OnAgentLost(name, "its agent reconnected");
      });
    }
    callbacks_.Post([this, name] {
      if (listener_ != nullptr) listener_->OnAgentConnected(name);
    });
  }
  connected_.notify_all();
  // Shutdown looked for sessions before this one was in the table.
  if (stopping_) EndSession(session, Unavailable("the controller is restarting; connect again"));
  LogInfo("fleet", "host " + name + " connected");
  NotifyChanged(session->host());
  session->Read();
}

void Gateway::TakeReport(const agent::v1::HostReport& report, Time now, rollout::HostView* view) {
  const std::vector<std::string> known = view->removed_backups;
  ApplyReport(report, now, view);
  if (view->removed_backups == known) return;
  callbacks_.Post([this, host = view->name, texts = view->removed_backups] {
    if (listener_ != nullptr) listener_->OnBackupsRemoved(host, texts);
  });
}

void Gateway::OnReport(const SessionPtr& session, const agent::v1::HostReport& report) {
  const Time now = clock_.Now();
  std::string faulty_host;
  hosts_.Update(*session, [&](rollout::HostView& view) {
    TakeReport(report, now, &view);
    if (rollout::HasFaultyContainer(view, now)) faulty_host = view.name;
  });
  if (!faulty_host.empty()) {
    callbacks_.Post([this, faulty_host] {
      if (listener_ != nullptr) listener_->OnFaultReported(faulty_host);
    });
  }
  SyncClock(session, report.host_time());
  NotifyChanged(session->host());
  session->Read();
}

void Gateway::OnOperation(const SessionPtr& session, const agent::v1::OperationEvent& event) {
  const auto host = hosts_.Admit(session->host());
  if (!host.ok()) {
    EndSession(session, host.status());
    return;
  }
  const agent::v1::OperationError& error = event.end().error();
  if (error.code() == agent::v1::OPERATION_ERROR_CODE_STALE_EPOCH &&
      (error.highest_epoch() == 0 || error.highest_epoch() > options_.epoch)) {
    EndSession(session, Fence(host->name, error.highest_epoch()));
    return;
  }
  if (error.code() == agent::v1::OPERATION_ERROR_CODE_DEADLINE_PASSED) {
    SyncClock(session, event.end().ended_at());
  }
  OperationEvent converted = FromProto(event);
  if (converted.is_end) {
    const auto target = hosts_.FindById(session->host());
    const Millis clock_offset = target ? target->clock_offset : Millis(0);
    converted.end.started_at -= clock_offset;
    converted.end.ended_at -= clock_offset;
  }
  const std::lock_guard order(order_mutex_);
  if (!hosts_.IsCurrent(*session)) return;
  // The next message is read when the listener has had this one.
  callbacks_.Post([this, session, name = host->name, converted = std::move(converted)] {
    if (listener_ != nullptr) listener_->OnOperationEvent(name, converted);
    session->Read();
  });
}

void Gateway::OnEnd(const SessionPtr& session, const std::string& reason) {
  StopWaiting(*session);
  const Time now = clock_.Now();
  const auto host = hosts_.FindById(session->host());
  {
    const std::lock_guard order(order_mutex_);
    if (!hosts_.Detach(*session, now) || !host.has_value()) return;
    StoreLastSeen(session->host(), now);
    tunnels_.CloseHost(session->host());
    queries_.FailHost(session->host(), Unavailable("host " + host->record.name +
                                                   ": its agent disconnected: " + reason));
    callbacks_.Post([this, name = host->record.name, reason] {
      if (listener_ != nullptr) listener_->OnAgentLost(name, reason);
    });
  }
  LogInfo("fleet", "host " + host->record.name + " disconnected: " + reason);
  NotifyChanged(session->host());
}

void Gateway::StoreLastSeen(const HostId& host, Time now) {
  // A controller that stops does not wait for its hosts' records.
  if (stopping_) return;
  {
    const std::lock_guard lock(gone_mutex_);
    gone_.push_back(host);
    if (gone_.size() > 1) return;
  }
  // Those that go while others are being noted are noted together.
  records_.Post([this, now] {
    std::vector<HostId> gone;
    {
      const std::lock_guard lock(gone_mutex_);
      gone.swap(gone_);
    }
    const Status noted = hosts_.NoteSeen(gone, now, kLastSeenGrain);
    if (!noted.ok()) LogWarning("fleet", Message(noted));
  });
}

}  // namespace drover::fleet
