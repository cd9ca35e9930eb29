// drover-controller: reads its settings, builds the real parts and serves until told to stop.
#include <grpc/grpc.h>
#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/grpcpp.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/base/build_version.h"
#include "common/base/log.h"
#include "common/base/notify.h"
#include "common/rpc/addresses.h"
#include "common/rpc/channel.h"
#include "common/rpc/limits.h"
#include "common/rpc/set_up.h"
#include "controller/api/control_server.h"
#include "controller/api/hosts/host_drains.h"
#include "controller/api/server/control_socket.h"
#include "controller/clusterfile/cluster_file.h"
#include "controller/config/config.h"
#include "controller/driver/campaigns/live_campaigns.h"
#include "controller/driver/live_coordinator.h"
#include "controller/driver/retention.h"
#include "controller/driver/service_api.h"
#include "controller/fleet/authority.h"
#include "controller/fleet/gateway/gateway.h"
#include "controller/fleet/operators.h"
#include "controller/jobs/kept_writes/rollback_copier.h"
#include "controller/lifecycle/commands.h"
#include "controller/lifecycle/leader_watch.h"
#include "controller/lifecycle/ports.h"
#include "controller/lifecycle/standby.h"
#include "controller/metrics/numbers.h"
#include "controller/opensearch/cluster_api.h"
#include "controller/opensearch/http/ask_urls.h"
#include "controller/opensearch/http/refused_logins.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/store/postgres.h"
#include "controller/store/store.h"

namespace drover {
namespace {

constexpr char kRoom[] = "controller";
constexpr int kError = 1;
// Another controller commands: no restart helps, and a person has to choose (the systemd unit's
// RestartPreventExitStatus).
constexpr int kFencedExit = 3;
constexpr StatusCode kFencedCode = StatusCode::kAborted;
// How long a fenced controller still tells operators why.
constexpr timespec kFencedNotice{5, 0};
constexpr std::chrono::seconds kDrainTime{5};

int Fail(const Status& status) {
  std::cerr << "drover-controller: " << Message(status) << "\n";
  return status.code() == kFencedCode ? kFencedExit : kError;
}

// By which the main thread hears that the controller was fenced.
const int kFencedSignal = SIGRTMIN;

sigset_t BlockSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, kFencedSignal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
  return signals;
}

// Each agent takes one. Services start with 1,024, and may have as many as the hard limit says.
void RaiseOpenFiles() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == files.rlim_max) return;
  files.rlim_cur = files.rlim_max;
  if (::setrlimit(RLIMIT_NOFILE, &files) != 0) {
    LogWarning(kRoom, std::string("cannot raise the limit of open files: ") + std::strerror(errno));
  }
}

void Notify(const std::string& state) {
  const Status status = NotifyServiceManager(state);
  if (!status.ok()) LogWarning(kRoom, Message(status));
}

// A missing CA is created, which would lock out every certificate of the old one.
Status CheckCaNotLost(store::Store& store, const std::string& directory) {
  const std::string path = directory + "/ca.pem";
  std::error_code error;
  if (std::filesystem::file_size(path, error) > 0 && !error) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const auto hosts, store.ListHosts());
  DROVER_ASSIGN_OR_RETURN(const auto operators, store.ListOperators());
  if (hosts.empty() && operators.empty()) return OkStatus();
  return FailedPrecondition(
      path +
      " is missing or empty, but drover.db has hosts or operators that a new CA would lock out. "
      "Restore ca.pem and ca.key from a backup. If they are lost, start once with "
      "--replace-lost-ca, then re-enroll every host and recreate every operator");
}

driver::LiveCoordinator::SpecFinder FindSpecIn(store::ClusterStore& clusters) {
  // Every call of a rollout asks, so a file is parsed only when it has changed.
  struct Parsed {
    std::mutex mutex;
    std::map<std::string, std::pair<std::string, StatusOr<rollout::ClusterSpec>>> by_name;
  };
  const auto parsed = std::make_shared<Parsed>();
  return [&clusters, parsed](const std::string& name) -> StatusOr<rollout::ClusterSpec> {
    DROVER_ASSIGN_OR_RETURN(const store::ClusterRecord record, clusters.GetCluster(name));
    const std::lock_guard lock(parsed->mutex);
    auto& [file, spec] = parsed->by_name[name];
    if (file != record.file) spec = clusterfile::ParseClusterFile(record.file, "cluster " + name);
    file = record.file;
    return spec;
  };
}

// The epoch of this start, and the last one's for the gateway's look at the agents' epochs.
StatusOr<fleet::GatewayOptions> TakeEpoch(store::EpochStore& epochs, bool take_over, Time now) {
  DROVER_ASSIGN_OR_RETURN(const store::EpochHistory history, epochs.Epochs());
  if (history.moved && !take_over) {
    return MakeStatus(
        kFencedCode,
        "the fleet was moved out of this database with drover-controller backup --move. If that "
        "backup is not in use, cancel the move: start this controller once with --take-over");
  }
  if (history.fenced_by != 0 && !take_over) {
    return MakeStatus(kFencedCode,
                      "another controller has taken over the agents, with epoch " +
                          std::to_string(history.fenced_by) + "; this one stopped with epoch " +
                          std::to_string(history.last) +
                          ", and its database is out of date. Keep the other one; if it is "
                          "permanently gone, start this one once with --take-over");
  }
  fleet::GatewayOptions options;
  DROVER_ASSIGN_OR_RETURN(
      options.epoch, epochs.NextEpoch(std::max<uint64_t>(static_cast<uint64_t>(ToUnixMillis(now)),
                                                         history.fenced_by + 1)));
  if (!take_over && !history.restored) options.previous_epoch = history.last;
  return options;
}

// Everything that runs, in the order it is made; destroyed in the reverse.
struct Controller {
  config::Config config;
  SystemClock clock;
  std::unique_ptr<lifecycle::Standby> standby;  // only on PostgreSQL, like the lease
  std::unique_ptr<store::Store> store;
  store::Lease* lease = nullptr;
  std::unique_ptr<driver::Retention> retention;
  std::unique_ptr<fleet::Authority> authority;
  std::unique_ptr<fleet::Operators> operators;
  std::unique_ptr<fleet::Gateway> gateway;
  std::unique_ptr<driver::LiveCoordinator> coordinator;
  std::unique_ptr<jobs::RollbackCopier> copier;
  std::unique_ptr<driver::LiveCampaigns> campaigns;
  std::unique_ptr<metrics::Numbers> numbers;
  std::unique_ptr<api::ControlServer> control;
  std::unique_ptr<lifecycle::Ports> ports;
  // For calls, which can arrive before `ports` is assigned.
  std::atomic<lifecycle::Ports*> serving_ports = nullptr;
  // Destroyed before the threads that may wait for the lease are joined.
  std::unique_ptr<lifecycle::LeaderWatch> leader_watch;
  std::mutex fenced_mutex;
  std::optional<fleet::Fenced> fenced;  // guarded by fenced_mutex

  Status OpenStore(const sigset_t& signals, const lifecycle::Restarter& restarter);
  Status Build();
  jobs::ControllerProblem Problem();
  std::string CommitProblem() const;
  void MakeControl(const jobs::Parts& parts);
  Status Serve();
  void Shutdown();
  // Says to everyone why, and leaves the process: nothing of it must act any more, and everything
  // that counts is durable. Returns if the signal was left over from before a restart.
  void LeaveIfFenced(const sigset_t& signals, const lifecycle::Restarter& restarter);
};

void Controller::MakeControl(const jobs::Parts& parts) {
  numbers = std::make_unique<metrics::Numbers>(*coordinator, *gateway, *store, *store, clock,
                                               BuildVersion());
  api::ControlOptions options;
  options.campaigns = campaigns.get();
  options.attention = store.get();
  options.ca_expires_at = authority->expires_at();
  options.metrics = [this] {
    return numbers->Text() + (standby ? standby->peers().Metrics() : "");
  };
  options.identify = [this](const grpc::CallbackServerContext& context) {
    return api::IdentifyCaller(authority->fleet_name(), *operators, context, standby != nullptr);
  };
  options.count = [this](const std::string& rpc, grpc::StatusCode code, Millis took) {
    numbers->CountCall(rpc, code, took);
  };
  control = std::make_unique<api::ControlServer>(parts, *operators, options);
}

Status Controller::OpenStore(const sigset_t& signals, const lifecycle::Restarter& restarter) {
  if (!config.database) {
    DROVER_ASSIGN_OR_RETURN(store, store::OpenStore(config.data_folder));
    return config.replace_lost_ca ? OkStatus() : CheckCaNotLost(*store, config.data_folder);
  }
  standby = std::make_unique<lifecycle::Standby>(config, clock, restarter);
  DROVER_ASSIGN_OR_RETURN(store::Term term, standby->AwaitTerm(signals));
  store = std::move(term.store);
  lease = term.lease;
  authority = standby->TakeAuthority();
  ports = standby->TakePorts();
  DROVER_ASSIGN_OR_RETURN(leader_watch,
                          lifecycle::LeaderWatch::Start(*lease, standby->peers(), restarter));
  return OkStatus();
}

std::string Controller::CommitProblem() const {
  const std::string problem = coordinator->CommitProblem();
  return problem.empty() && campaigns ? campaigns->CommitProblem() : problem;
}

jobs::ControllerProblem Controller::Problem() {
  std::string problem = lease == nullptr ? "" : lease->Problem();
  if (!problem.empty()) {
    problem += ". Rollouts wait until it is back.";
  } else if (const std::string refusal = CommitProblem(); !refusal.empty()) {
    problem = "the database refuses changes (" + refusal + "). Rollouts wait until that is fixed.";
  } else {
    return {serving_ports == nullptr ? "" : serving_ports.load()->Problem()};
  }
  for (const rollout::Rollout& open : coordinator->OpenInMemory()) {
    problem +=
        " Rollout " + open.id.str() + " of " + open.plan->request.cluster + " is " +
        rollout::Name(open.phase) +
        (open.cleanup.SettingsToRestore().empty() ? "." : ", with changed cluster settings.");
  }
  return {problem, true};
}

Status Controller::Build() {
  if (!standby) {
    DROVER_RETURN_IF_ERROR(api::ClaimSocket(config.control_socket));
    DROVER_ASSIGN_OR_RETURN(authority, lifecycle::OpenAuthority(config, {}, clock));
  }
  DROVER_ASSIGN_OR_RETURN(
      operators, fleet::Operators::Make(*authority, *store, clock, config.renewable_certificates));
  DROVER_ASSIGN_OR_RETURN(fleet::GatewayOptions options,
                          TakeEpoch(*store, config.take_over, clock.Now()));
  options.tunnel_directory = config.data_folder + "/tunnels";
  if (standby) options.takeover_allowance = rpc::kStandbyPingInterval + rpc::kStandbyPingTimeout;
  DROVER_ASSIGN_OR_RETURN(gateway, fleet::Gateway::Make(options, *authority, *store, clock));
  opensearch::RememberRefusedLogins(config.data_folder + "/refused-logins", &clock);
  const opensearch::ClusterApiFactory cluster_api = driver::WithServices(
      [tunnels = gateway.get()](const rollout::ClusterSpec& spec) {
        return opensearch::MakeRestClusterApi(spec, tunnels);
      },
      *gateway,
      [this](const std::string& host) {
        const StatusOr<fleet::HostStatus> status = gateway->GetHost(host);
        return status.ok() ? status->address : "";
      },
      opensearch::AskUrls);
  coordinator = std::make_unique<driver::LiveCoordinator>(*store, *gateway, *gateway, cluster_api,
                                                          FindSpecIn(*store), clock);
  coordinator->SetDismissals(store.get());
  coordinator->SetFencedHandler([this](const fleet::Fenced& by) {
    const std::lock_guard lock(fenced_mutex);
    fenced = by;
    ::kill(::getpid(), kFencedSignal);
  });
  gateway->SetListener(coordinator.get());
  jobs::Parts parts;
  parts.coordinator = coordinator.get();
  parts.agents = gateway.get();
  parts.fleet = gateway.get();
  parts.leftovers = gateway.get();
  parts.processes = gateway.get();
  parts.rehearsal_hosts = gateway.get();
  parts.clusters = store.get();
  parts.rollouts = store.get();
  parts.cluster_api = cluster_api;
  parts.reindex_api = std::bind_front(opensearch::MakeRestReindexApi, gateway.get());
  parts.rehearsal_node = opensearch::MakeRestRehearsalNode;
  parts.rest_client = std::bind_front(opensearch::MakeRestClient, gateway.get());
  parts.parse_cluster_file = clusterfile::ParseClusterFile;
  parts.write_cluster_file = clusterfile::WriteClusterFile;
  parts.clock = &clock;
  parts.info = {BuildVersion(),       clock.Now(),        options.epoch,
                config.agent_address, config.data_folder, [this] { return Problem(); }};
  parts.info.ca_digest = authority->digest();
  if (standby) parts.info.controllers = &standby->peers();
  campaigns = std::make_unique<driver::LiveCampaigns>(
      *store, *coordinator, [this] { return gateway->Hosts(); },
      [](const std::string& url) { return opensearch::AskUrls({}, {url}).front(); }, clock,
      driver::HostWork::Sources{store.get(), [parts] { return api::AllClusterSpecs(parts); },
                                driver::AskAgentsForNeed(*gateway),
                                std::bind_front(&api::CheckNoUnlistedNode, parts)});
  copier = std::make_unique<jobs::RollbackCopier>(parts);
  coordinator->SetCopier(copier.get());
  MakeControl(parts);
  DROVER_RETURN_IF_ERROR(coordinator->Recover());
  control->PutReindexesRight();
  DROVER_RETURN_IF_ERROR(campaigns->Recover([this] { gateway->AwaitAgents(); }));
  coordinator->KeepEvents(config.keep_events);
  retention = std::make_unique<driver::Retention>(
      *store, *store, clock, driver::RetentionPolicy{config.keep_plans, config.keep_rollouts});
  retention->Start();
  return OkStatus();
}

Status Controller::Serve() {
  if (standby) {
    standby->peers().SetObstacles([this] {
      return lifecycle::Peers::Obstacles{coordinator->RunningJobs(), CommitProblem()};
    });
    DROVER_RETURN_IF_ERROR(standby->front().Lead(gateway->service(), control->Services()));
    standby->peers().TellAgents([this](const auto& all) { gateway->SetControllers(all); });
    coordinator->Append({"controller.leads", "", "", config.agent_address + " leads", {}});
    ports->SetServing(true);
  } else {
    const rpc::IdentityFiles tls = authority->server_files();
    const auto add_services = [this](grpc::ServerBuilder& builder) {
      builder.RegisterService(gateway->service());
      for (grpc::Service* service : control->Services()) builder.RegisterService(service);
    };
    DROVER_ASSIGN_OR_RETURN(ports, lifecycle::Ports::Open(config, &tls, true, add_services));
  }
  serving_ports = ports.get();
  control->StartHealthChecks(config.health_interval);
  if (config.version_check_interval) control->StartVersionChecks(*config.version_check_interval);
  return OkStatus();
}

void Controller::Shutdown() {
  if (leader_watch) leader_watch->StopWaiting();
  if (standby) standby->peers().TellAgents(nullptr);
  ports->SetServing(false);
  ports->StopAccepting();
  copier->Stop();
  gateway->Shutdown();
  control->Shutdown();
  ports->Close(kDrainTime);
  if (standby) standby->front().Stop();
  campaigns->Stop();
  coordinator->Stop();
  ::unlink(config.control_socket.c_str());
  // The gateway's threads call the coordinator until they are joined.
  control.reset();
  numbers.reset();
  campaigns.reset();
  gateway.reset();
  coordinator.reset();
}

void Controller::LeaveIfFenced(const sigset_t& signals, const lifecycle::Restarter& restarter) {
  fleet::Fenced by;
  {
    const std::lock_guard lock(fenced_mutex);
    if (!fenced) return;
    by = *fenced;
  }
  control->Refuse(FailedPrecondition(by.Text()));
  // 0: unknown, but above this one's.
  const Status recorded = store->RecordFenced(by.epoch != 0 ? by.epoch : by.own_epoch + 1);
  // Without the lease, the other controller is probably just the next leader.
  if (!recorded.ok() && lease != nullptr) {
    restarter.Restart("host " + by.host + " has connected to a newer controller");
  }
  LogError(kRoom, by.Text());
  Notify("STOPPING=1\nSTATUS=" + by.Text());
  if (!recorded.ok()) LogError(kRoom, Message(recorded));
  ::sigtimedwait(&signals, nullptr, &kFencedNotice);
  std::_Exit(kFencedExit);
}

int Run(const config::Config& config, lifecycle::Restarter& restarter) {
  const sigset_t signals = BlockSignals();
  rpc::SetUpGrpc();
  // Held to the end of the process: the last gRPC object to go would wait 10 s for gRPC's own
  // threads (1.51, grpc_iomgr_shutdown).
  grpc_init();
  SetLogLevel(config.log_level);
  RaiseOpenFiles();
  if (config.reflection) grpc::reflection::InitProtoReflectionServerBuilderPlugin();
  Controller controller;
  controller.config = config;
  if (const Status status = controller.OpenStore(signals, restarter); !status.ok()) {
    return status.code() == StatusCode::kCancelled ? 0 : Fail(status);
  }
  if (const Status status = controller.Build(); !status.ok()) return Fail(status);
  if (const Status status = controller.Serve(); !status.ok()) return Fail(status);
  LogInfo(kRoom, std::string("drover-controller ") + BuildVersion() + " serves agents on " +
                     config.agent_listen + " (advertised as " + config.agent_address +
                     ") and operators on " + config.control_socket);
  Notify("READY=1");
  int signal = 0;
  do {
    sigwait(&signals, &signal);
    if (signal == kFencedSignal) controller.LeaveIfFenced(signals, restarter);
  } while (signal == kFencedSignal);
  restarter.Disable();
  LogInfo(kRoom, std::string("stopping on ") + ::strsignal(signal));
  Notify("STOPPING=1");
  controller.Shutdown();
  return 0;
}

int Report(const StatusOr<std::string>& outcome) {
  if (!outcome.ok()) return Fail(outcome.status());
  std::cout << *outcome;
  return 0;
}

}  // namespace
}  // namespace drover

int main(int argc, char** argv) {
  const drover::config::CommandLine command =
      drover::config::ReadCommandLine(argc, argv, drover::BuildVersion());
  if (command.exit_code) return *command.exit_code;
  switch (command.command) {
    case drover::config::Command::kInit:
      return drover::Report(drover::lifecycle::InitCommand(command));
    case drover::config::Command::kBackUp:
      return drover::Report(drover::lifecycle::BackupCommand(command));
    case drover::config::Command::kRestore:
      return drover::Report(drover::lifecycle::RestoreCommand(command));
    case drover::config::Command::kServe:
      break;
  }
  drover::lifecycle::Restarter restarter(argc, argv);
  return drover::Run(command.config, restarter);
}
