// The fleet: enrolment, the agents' connections, and what operators do with hosts.
#ifndef DROVER_CONTROLLER_FLEET_GATEWAY_GATEWAY_H_
#define DROVER_CONTROLLER_FLEET_GATEWAY_GATEWAY_H_

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "common/rpc/limits.h"
#include "controller/fleet/agents.h"
#include "controller/fleet/authority.h"
#include "controller/fleet/fleet_admin.h"
#include "controller/fleet/gateway/queries.h"
#include "controller/fleet/gateway/session.h"
#include "controller/fleet/host_table.h"
#include "controller/fleet/leftovers.h"
#include "controller/fleet/process_search.h"
#include "controller/fleet/rehearsal_hosts.h"
#include "controller/fleet/shared_identities.h"
#include "controller/fleet/token_bucket.h"
#include "controller/fleet/tunnel_hub.h"
#include "controller/fleet/tunnels.h"
#include "controller/store/fleet_store.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::fleet {

struct GatewayOptions {
  // Of this start of the controller; every order carries it.
  uint64_t epoch = 0;
  // How often revocation and the ends of certificates are checked for connected hosts, and whether
  // the controller's own certificate is due.
  Millis check_interval{60'000};
  // How long a connection may take to say Hello.
  Millis hello_timeout = rpc::kHandshakeTimeout;
  // Of the controller's start before this one. An agent that has seen an epoch between the two has
  // obeyed a controller that this one's database knows nothing of. 0: not known, or the operator
  // has said that this controller takes over.
  uint64_t previous_epoch = 0;
  // For the tunnels' sockets. The gateway creates it, and removes whatever is in it.
  std::string tunnel_directory = {};
  Millis tunnel_idle_timeout{120'000};
  // How long after this start an agent may still be waiting for the previous leader.
  Millis takeover_allowance{0};
};

// Serves drover.agent.v1.AgentGateway. Thread safe. Order of things in main:
//   Make, SetListener, register service() at a server with TLS, …,
//   Shutdown, server->Shutdown(deadline), destroy.
class Gateway final : public Agents,
                      public FleetAdmin,
                      public Leftovers,
                      public RehearsalHosts,
                      public ProcessSearch,
                      public Tunnels,
                      private Session::Owner {
 public:
  // Reads the hosts from the store. All four outlive the gateway.
  static StatusOr<std::unique_ptr<Gateway>> Make(const GatewayOptions& options,
                                                 Authority& authority, store::FleetStore& store,
                                                 Clock& clock);
  ~Gateway() override;

  // Before the server starts, once; `listener` outlives the gateway.
  void SetListener(AgentListener* listener) { listener_ = listener; }

  // Owned by the gateway.
  grpc::Service* service();

  // Ends every stream with UNAVAILABLE "restarting" and refuses new ones. Does not wait.
  void Shutdown();

  // Tells the agents, now and when they connect, the addresses of all controllers.
  void SetControllers(const std::vector<std::string>& addresses);

  // Shortly after the start, waits until every enrolled host has had the time to connect.
  void AwaitAgents();

  // Agents.
  std::vector<rollout::HostView> Hosts() override;
  std::optional<rollout::HostView> Host(const std::string& name) override;
  Status Start(const rollout::OperationOrder& order) override;
  Status Cancel(const std::string& host, const OperationId& id) override;
  void Acknowledge(const std::string& host, const OperationId& id, uint64_t sequence) override;
  void InspectProject(const std::string& host, const std::string& project,
                      const ProjectQuestion& question, Millis timeout,
                      std::function<void(StatusOr<rollout::ProjectView>)> done) override;
  void ListTags(const std::string& host, const std::string& image, bool host_only, Millis timeout,
                const std::function<void(StatusOr<ImageTags>)>& done) override;
  void ReadImageAge(const std::string& host, const std::string& image, Millis timeout,
                    const std::function<void(StatusOr<Millis>)>& done) override;
  void TryStart(const std::string& host, const std::string& project,
                const rollout::TrialStart& trial,
                const std::function<void(StatusOr<rollout::OperationEnd>)>& done) override;
  void Ping(const std::string& host, Millis timeout,
            const std::function<void(bool is_silent)>& done) override;
  void CheckAction(const std::string& host, const std::string& action, Millis timeout,
                   const std::function<void(StatusOr<rollout::ActionNeed>)>& done) override;
  void TailLog(const std::string& host, const std::string& project, const std::string& service,
               int lines, bool last_start, Millis timeout,
               std::function<void(StatusOr<LogChunk>)> done) override;
  void FollowLog(const std::string& host, const std::string& project, const std::string& service,
                 int lines, std::function<bool(const LogChunk&)> sink,
                 std::function<void(Status)> done) override;

  // ProcessSearch.
  void FindProcesses(const std::string& host, const std::string& text,
                     const std::vector<std::string>& environment_keys, Millis timeout,
                     std::function<void(StatusOr<FoundProcesses>)> done) override;

  // Tunnels.
  StatusOr<std::unique_ptr<TunnelListener>> Listen(const rollout::AgentEndpoint& endpoint,
                                                   const std::string& name) override;

  // Leftovers.
  void ListLeftovers(const std::string& host, Millis timeout,
                     std::function<void(StatusOr<std::vector<Leftover>>)> done) override;
  void RemoveLeftover(const std::string& host, const Leftover& which, Millis timeout,
                      std::function<void(StatusOr<Leftover>)> done) override;
  // RehearsalHosts.
  void StartRehearsal(const std::string& host, const std::string& id, const RehearsalOrder& order,
                      Looked done) override;
  void LookAtRehearsal(const std::string& host, const std::string& id, Looked done) override;
  void EndRehearsal(const std::string& host, const std::string& id, bool keep,
                    Looked done) override;
  void CallRehearsal(const std::string& host, const std::string& id, const NodeCall& call,
                     std::function<void(StatusOr<NodeAnswer>)> done) override;

  // FleetAdmin.
  std::string FleetName() override;
  StatusOr<NewToken> CreateToken(Millis ttl, int uses) override;
  StatusOr<std::vector<TokenStatus>> ListTokens() override;
  StatusOr<TokenStatus> RevokeToken(const std::string& id) override;
  std::vector<HostStatus> ListHosts() override;
  std::optional<HostPlace> WalkHosts(const HostPlace& after,
                                     const std::function<bool(const HostStatus&)>& show) override;
  StatusOr<HostStatus> GetHost(const std::string& host) override;
  StatusOr<HostStatus> RevokeHost(const std::string& host) override;
  StatusOr<HostStatus> CordonHost(const std::string& host) override;
  StatusOr<HostStatus> UncordonHost(const std::string& host) override;
  int64_t Subscribe(std::function<void(const HostStatus&)> changed) override;
  void Unsubscribe(int64_t subscription) override;

 private:
  class Service;
  using SessionPtr = std::shared_ptr<Session>;

  Gateway(const GatewayOptions& options, Authority& authority, store::FleetStore& store,
          Clock& clock);

  // gateway.cc: orders.
  StatusOr<SessionPtr> SessionOf(const std::string& host) const;
  Status SendOrder(const std::string& host, agent::v1::ControllerMessage message);
  bool Send(const SessionPtr& session, agent::v1::ControllerMessage message);
  void EndSession(const SessionPtr& session, const Status& status);

  // gateway_query.cc
  using Answered = std::function<void(StatusOr<agent::v1::QueryResult>)>;
  // `done` runs on the callbacks' thread.
  void Ask(const std::string& host, agent::v1::Query query, Millis timeout, Answered done);
  void AskAndRead(const std::string& host, agent::v1::Query query, Millis timeout,
                  Queries::Reader reader);
  Millis ClockOffsetOf(const std::string& host) const;
  // gateway_rehearsal.cc
  void AskRehearsal(const std::string& host, agent::v1::Rehearse step, Looked done);

  // gateway_tunnels.cc
  std::chrono::steady_clock::time_point ReconnectDeadline() const;
  void AwaitFirstConnection(const std::string& host);
  void AskForTunnel(const rollout::AgentEndpoint& endpoint, const std::string& id,
                    std::function<void(const Status&)> answered);

  // gateway_stream.cc: the control stream.
  void OnMessage(const SessionPtr& session, agent::v1::AgentMessage& message) override;
  void OnEnd(const SessionPtr& session, const std::string& reason) override;
  // Takes over a new stream; ends it where the caller is not an enrolled host.
  SessionPtr Connect(grpc::CallbackServerContext* context);
  void OnHello(const SessionPtr& session, const agent::v1::Hello& hello);
  void TakeReport(const agent::v1::HostReport& report, Time now, rollout::HostView* view);
  void OnReport(const SessionPtr& session, const agent::v1::HostReport& report);
  void OnOperation(const SessionPtr& session, const agent::v1::OperationEvent& event);
  void StoreLastSeen(const HostId& host, Time now);
  // False where the agent has obeyed another controller since this one was in charge.
  bool IsOwnEpoch(uint64_t seen) const;
  // Stops every order of this controller; returns what the agent is told.
  Status Fence(const std::string& host, uint64_t seen);
  agent::v1::ControllerMessage Welcome() const;
  void SyncClock(const SessionPtr& session, const google::protobuf::Timestamp& host_time);
  bool StopWaiting(const Session& session);

  // gateway_enrolment.cc: identities. The ones that return a response wait for the store.
  StatusOr<store::HostRecord> AuthorizeAgent(const grpc::AuthContext& caller) const;
  StatusOr<agent::v1::EnrollResponse> Enroll(const agent::v1::EnrollRequest& request);
  StatusOr<agent::v1::RenewCertificateResponse> Renew(
      const HostId& host, const agent::v1::RenewCertificateRequest& request);
  void RunChecks();
  void Check();

  // gateway_admin.cc
  StatusOr<HostStatus> ChangeHost(const std::string& host,
                                  const std::function<void(store::HostRecord&)>& change);
  StatusOr<HostStatus> SetCordoned(const std::string& host, bool cordoned);
  void NotifyChanged(const HostId& host);

  const GatewayOptions options_;
  Authority& authority_;
  store::FleetStore& store_;
  Clock& clock_;
  AgentListener* listener_ = nullptr;
  HostTable hosts_;
  SharedIdentities shared_identities_;
  TokenBucket enrolments_, renewals_;
  std::atomic<bool> stopping_{false};
  std::atomic<bool> fenced_{false};

  // A change of a host's connection and its place in the callbacks' order are one step.
  std::mutex order_mutex_;
  std::condition_variable connected_;  // with order_mutex_: an agent has connected, or Shutdown
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  std::mutex waiting_mutex_;
  // Streams that have not said Hello. Guarded by waiting_mutex_.
  std::map<const Session*, std::weak_ptr<Session>> waiting_;

  mutable std::mutex controllers_mutex_;
  std::vector<std::string> controllers_;  // guarded by controllers_mutex_

  std::mutex dirty_mutex_;
  std::set<HostId> dirty_;  // guarded by dirty_mutex_
  std::mutex gone_mutex_;
  std::vector<HostId> gone_;  // whose last_seen is to be noted; guarded by gone_mutex_
  std::mutex subscribers_mutex_;
  // Guarded by subscribers_mutex_, which is held while they run.
  std::map<int64_t, std::function<void(const HostStatus&)>> subscribers_;
  int64_t last_subscription_ = 0;

  // Runs what others gave us to call: listener, answers, followers, subscribers.
  Executor callbacks_;
  // Runs what waits for the store.
  Executor records_;
  Queries queries_;
  TunnelHub tunnels_;
  std::unique_ptr<Service> service_;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_GATEWAY_GATEWAY_H_
