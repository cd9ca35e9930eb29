// Ends a term by replacing the process with a new run of the program. No thread, timer or half-sent
// request survives that, so it needs no more care than a crash. The process ID stays.
#ifndef DROVER_CONTROLLER_LIFECYCLE_RESTART_H_
#define DROVER_CONTROLLER_LIFECYCLE_RESTART_H_

#include <atomic>
#include <string>
#include <vector>

namespace drover::lifecycle {

// Thread safe.
class Restarter {
 public:
  // Leaves out the flags that apply to one start only.
  Restarter(int argc, const char* const* argv);

  // Returns only after Disable. If the program cannot be run, exits with code 1. The next
  // process passes the lease on to `successor`, if one is named.
  void Restart(const std::string& reason, const std::string& successor = "") const;
  // The process is shutting down.
  void Disable() { disabled_ = true; }

 private:
  std::string program_;
  std::vector<std::string> arguments_;
  std::atomic<bool> disabled_{false};
};

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_RESTART_H_
