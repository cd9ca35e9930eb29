#include "controller/cli/local/default_mode.h"

#include <unistd.h>
#include <cerrno>
#include "controller/cli/context.h"
#include "controller/cli/local/supervisor.h"

namespace drover::cli::local {
namespace {

// While that controller is down, `drover status` must fail instead of reporting on other clusters.
constexpr char kEnabledUnit[] =
    "/etc/systemd/system/multi-user.target.wants/drover-controller.service";

bool IsAbsent(const std::string& path) {
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

}  // namespace

bool HasNoController(const Environment& env, const GlobalOptions& options) {
  const StatusOr<Target> target = ChooseTarget(options, env.variable);
  return target.ok() && target->is_default && options.ca.empty() &&
         IsAbsent(target->socket_path()) && IsAbsent(kEnabledUnit);
}

bool IsSingleHost(const Environment& env, const GlobalOptions& options) {
  return !IsAbsent(StateOf(env).ClientsLock()) && IsAbsent(FleetIdentityPath(env)) &&
         HasNoController(env, options);
}

}  // namespace drover::cli::local
