#include "common/rpc/set_up.h"

#include <absl/synchronization/mutex.h>
#include <grpc/support/log.h>
#include <nss.h>

#include "common/base/log.h"

namespace drover::rpc {

void SetUpGrpc() {
  gpr_set_log_function([](gpr_log_func_args* entry) { LogDebug("grpc", entry->message); });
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
