#include "controller/lifecycle/standby.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "common/base/log.h"
#include "common/base/notify.h"
#include "common/rpc/channel.h"
#include "controller/api/control_socket.h"

namespace drover::lifecycle {
namespace {

class RefusedCall final : public grpc::ServerGenericBidiReactor {
 public:
  explicit RefusedCall(const std::string& reason) {
    Finish({grpc::StatusCode::UNAVAILABLE, reason});
  }
  void OnDone() override { delete this; }
};

class StandbyService final : public grpc::CallbackGenericService {
 public:
  explicit StandbyService(const config::Config& config) : config_(config) {}
  ~StandbyService() override {
    if (server_ != nullptr) server_->Shutdown(std::chrono::system_clock::now());
  }

  // Opens the socket on the first call.
  Status Announce(const std::string& reason) {
    {
      const std::lock_guard lock(mutex_);
      if (std::exchange(reason_, reason) == reason) return OkStatus();
    }
    if (server_ == nullptr) DROVER_RETURN_IF_ERROR(Listen());
    LogInfo("controller", reason);
    NotifyServiceManager("READY=1\nSTATUS=" + reason).IgnoreError();
    return OkStatus();
  }

 private:
  Status Listen() {
    DROVER_RETURN_IF_ERROR(api::ClaimSocket(config_.control_socket));
    grpc::ServerBuilder builder;
    rpc::SetServerLimits(builder);
    builder.AddListeningPort("unix:" + config_.control_socket, grpc::InsecureServerCredentials());
    builder.RegisterCallbackGenericService(this);
    const mode_t mask = ::umask(0177);
    server_ = builder.BuildAndStart();
    ::umask(mask);
    if (server_ == nullptr) return Unavailable("cannot listen on " + config_.control_socket);
    return api::OpenSocketTo(config_.control_socket, config_.control_group);
  }

  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext*) override {
    const std::lock_guard lock(mutex_);
    return new RefusedCall(reason_);
  }

  const config::Config& config_;
  std::mutex mutex_;
  std::string reason_;  // guarded by mutex_
  std::unique_ptr<grpc::Server> server_;
};

// agent_address is the same on all controllers.
std::string OwnName(const config::Config& config) {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  return std::string(host.data()) + " (" + config.agent_listen + ")";
}

}  // namespace

store::PostgresOptions PostgresOptionsOf(const config::Database& database) {
  return {database.url, database.password_file, database.fleet_key_file};
}

StatusOr<store::Term> StandBy(const config::Config& config, const sigset_t& stop_signals,
                              const Restarter& restarter) {
  StandbyService service(config);
  Status announced;
  const auto wait = [&](const std::string& reason, Millis pause) {
    announced = service.Announce(reason);
    const timespec limit{pause.count() / 1'000, pause.count() % 1'000 * 1'000'000};
    if (!announced.ok()) return false;
    const int signal = ::sigtimedwait(&stop_signals, nullptr, &limit);
    return signal != SIGTERM && signal != SIGINT;
  };
  const auto on_end = [&restarter](const Status& cause) { restarter.Restart(Message(cause)); };
  StatusOr<store::Term> term = store::BeginTerm(
      PostgresOptionsOf(*config.database), {config.data_folder, OwnName(config), wait, on_end});
  DROVER_RETURN_IF_ERROR(announced);
  if (term.ok()) NotifyServiceManager("STATUS=leads").IgnoreError();
  return term;
}

}  // namespace drover::lifecycle
