#include "agent/compose/make_host_verbs.h"

#include <sys/stat.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "agent/compose/compose_verbs.h"
#include "agent/compose/hooks/hook_runner.h"
#include "agent/compose/project/compose_cli.h"
#include "agent/compose/project/compose_environment.h"
#include "agent/compose/tunnel/container_dialer.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

// The verbs with everything they stand on.
class OwningVerbs final : public HostVerbs {
 public:
  OwningVerbs(const HostVerbsOptions& options, const std::string& socket)
      : policy_(options.policy_path),
        engine_(MakeEngineClient(socket)),
        compose_(&runner_, socket, engine_.get()),
        verbs_({engine_.get(), &compose_, &policy_, &clock_, options.state_dir,
                InheritedEnvironment()}),
        catalog_(engine_.get(), &compose_, &policy_, InheritedEnvironment()),
        dialer_(engine_.get(), &catalog_, &policy_, options.state_dir),
        hooks_({.runner = &runner_,
                .policy = &policy_,
                .clock = &clock_,
                .state_dir = options.state_dir,
                .booted_at = options.booted_at}),
        booted_at_(options.booted_at) {}

  v1::OperationError Check(const v1::StartOperation& order) override {
    return order.verb().has_run_hook() ? hooks_.Check(order) : verbs_.Check(order);
  }
  v1::OperationEnd Run(const v1::StartOperation& order, const Progress& progress,
                       const StopRequest& stop) override {
    if (order.verb().has_run_hook()) return hooks_.Run(order, stop);
    return verbs_.Run(order, progress, stop);
  }
  v1::OperationEnd Examine(const v1::StartOperation& order, Time started_at) override {
    if (order.verb().has_run_hook()) return hooks_.Examine(order, started_at);
    return verbs_.Examine(order, started_at);
  }
  v1::HostReport Report() override {
    v1::HostReport report = verbs_.Report();
    hooks_.AddTo(&report);
    if (booted_at_) *report.mutable_booted_at() = ToTimestamp(*booted_at_);
    return report;
  }
  void FillHello(v1::Hello* hello) override { verbs_.FillHello(hello); }
  v1::QueryResult Answer(const v1::Query& query) override {
    return query.has_check_action() ? hooks_.Answer(query) : verbs_.Answer(query);
  }
  Status FollowLog(const v1::TailLog& request, const StopRequest& stop,
                   const std::function<bool(const std::string& bytes)>& sink) override {
    return verbs_.FollowLog(request, stop, sink);
  }
  StatusOr<ContainerConnection> Dial(const v1::OpenTunnel& request) override {
    return dialer_.Dial(request);
  }
  bool WaitForChange(Millis timeout) override {
    const bool changed = verbs_.WaitForChange(timeout);
    // The policy decides which projects are reported.
    const std::shared_ptr<const Policy> policy = policy_.Current();
    return std::exchange(reported_policy_, policy) != policy || changed;
  }

 private:
  SystemClock clock_;
  PosixCommandRunner runner_;
  PolicyFile policy_;
  std::shared_ptr<const Policy> reported_policy_ = policy_.Current();
  std::unique_ptr<Engine> engine_;
  ComposeCli compose_;
  ComposeVerbs verbs_;
  ProjectCatalog catalog_;
  ContainerDialer dialer_;
  HookRunner hooks_;
  const std::optional<Time> booted_at_;
};

Status MakeFolder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error || chmod(folder.c_str(), 0700) != 0) {
    return InvalidArgument("The state directory " + folder +
                           " cannot be created or is not owned by the agent's user");
  }
  return OkStatus();
}

}  // namespace

StatusOr<std::unique_ptr<HostVerbs>> MakeHostVerbs(const HostVerbsOptions& options) {
  std::string socket = options.engine_socket;
  if (socket.empty()) {
    DROVER_ASSIGN_OR_RETURN(socket, EngineSocketPath());
  }
  DROVER_RETURN_IF_ERROR(MakeFolder(options.state_dir));
  return std::unique_ptr<HostVerbs>(std::make_unique<OwningVerbs>(options, socket));
}

}  // namespace drover::agent
