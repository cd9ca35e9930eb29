#include "common/rpc/set_up.h"

#include <absl/synchronization/mutex.h>
#include <grpc/support/log.h>
#include <grpcpp/version_info.h>
#include <nss.h>

#include "common/base/log.h"

// gRPC logs through Abseil since 1.65.
#if GRPC_CPP_VERSION_MAJOR > 1 || GRPC_CPP_VERSION_MINOR >= 65
#define DROVER_GRPC_USES_ABSEIL_LOG
#include <absl/log/globals.h>
#include <absl/log/initialize.h>
#include <absl/log/log_sink_registry.h>
#endif

namespace drover::rpc {
namespace {

void RedirectGrpcLog() {
#ifdef DROVER_GRPC_USES_ABSEIL_LOG
  struct DebugSink : absl::LogSink {
    void Send(const absl::LogEntry& entry) override {
      LogDebug("grpc", std::string(entry.text_message()));
    }
  };
  absl::InitializeLog();
  absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
  absl::AddLogSink(new DebugSink);  // never freed: gRPC's threads log until the process ends
#else
  gpr_set_log_function([](gpr_log_func_args* entry) { LogDebug("grpc", entry->message); });
#endif
}

}  // namespace

void SetUpGrpc() {
  RedirectGrpcLog();
  // Debian builds Abseil as for debugging: the order of all locks is kept in a graph, which takes
  // memory for each connection, and a cycle in it ends the program.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

void SetUpGrpcClient() {
  SetUpGrpc();
  // Other sources in nsswitch.conf are modules of the host's glibc, which crash a static program.
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("services", "files");
  __nss_configure_lookup("passwd", "files");
}

}  // namespace drover::rpc
