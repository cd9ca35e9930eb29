// Finds the hosts whose agents have stopped answering. A connection to a host that has lost power
// stays open for up to a minute.
#ifndef DROVER_CONTROLLER_API_SILENT_HOSTS_H_
#define DROVER_CONTROLLER_API_SILENT_HOSTS_H_

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "controller/fleet/agents.h"

namespace drover::api {

// Thread safe.
class SilentHosts {
 public:
  // Pings `hosts` and the silent ones, unless it has just done that. Call it every second.
  void Watch(fleet::Agents& agents, std::set<std::string> hosts, Time now);
  // Host → when its first unanswered ping was sent.
  [[nodiscard]] std::map<std::string, Time> List() const;

 private:
  // An answer may come after the destructor.
  struct Shared {
    std::mutex mutex;
    std::map<std::string, Time> silent;
    Time pinged_at{};
  };
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SILENT_HOSTS_H_
