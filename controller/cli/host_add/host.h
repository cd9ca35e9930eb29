// The hosts of one command, and work on them in parallel.
#ifndef DROVER_CONTROLLER_CLI_HOST_ADD_HOST_H_
#define DROVER_CONTROLLER_CLI_HOST_ADD_HOST_H_

#include <atomic>
#include <deque>
#include <functional>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "controller/cli/environment.h"
#include "controller/cli/host_add/facts.h"
#include "controller/cli/host_add/plan.h"
#include "controller/cli/host_add/remote_shell.h"
#include "controller/cli/render/line.h"

namespace drover::cli::host_add {

struct Host {
  Host(std::string typed, const std::atomic<bool>& interrupted)
      : destination(std::move(typed)), shell(interrupted) {}

  std::string destination;
  RemoteShell shell;
  Status status;  // after an error, the host is left out
  HostFacts facts;
  HostPlan plan;
  std::string controller_address;  // at which it has reached the controller, if that was tried
};

// Says what is being done on a host.
using Tell = std::function<void(const std::string&)>;

struct Hosts {
  // Runs `work` for each host without an error, and stores the result in it. Meanwhile a terminal
  // shows a line for each host, which is erased afterwards; other output gets a line per activity
  // with -v. Ctrl-C sets `interrupted`.
  void ForEach(Environment& env, const View& view,
               const std::function<Status(Host&, const Tell&)>& work);

  size_t parallel = 1;
  std::atomic<bool> interrupted = false;
  std::deque<Host> all;
};

}  // namespace drover::cli::host_add

#endif  // DROVER_CONTROLLER_CLI_HOST_ADD_HOST_H_
