// Throw-away containers on hosts, made after a member's own, and what they serve.
#ifndef DROVER_CONTROLLER_FLEET_REHEARSAL_HOSTS_H_
#define DROVER_CONTROLLER_FLEET_REHEARSAL_HOSTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::fleet {

// As the message RehearsalCopy of the agents.
struct RehearsalCopy {
  std::vector<std::string> data_paths;
  double max_used_percent = 100;
  uint64_t min_free_bytes = 0;
  bool full_copy = false;
  std::string retained = {}, bootstrap_home = {};
};

struct RehearsalOrder {
  std::string project, service;  // whose container it is made after
  std::string image;
  std::map<std::string, std::string> environment;
  // Names, or beginnings of names that end in '*', of variables whose values the host takes over.
  std::vector<std::string> inherited_environment;
  std::vector<std::string> left_out_mounts;  // paths in the container
  uint64_t memory_bytes = 0;
  int port = 0;
  Millis lease{};  // not asked about for so long, the host removes it by itself
  std::optional<RehearsalCopy> copy = std::nullopt;
  bool current = false;  // it runs the member's image
  uint32_t round = 0;    // a higher one replaces the container, and keeps the copy
  bool no_network = false;
  std::vector<std::string> settings_files = {};  // paths in the container
  std::map<std::string, std::string> settings = {};
};

struct RehearsalView {
  enum class State { kPreparing, kRunning, kEnded };
  State state = State::kPreparing;
  std::string progress;
  std::string container;  // its name
  int exit_code = 0;
  bool oom_killed = false;
  std::vector<std::string> log;  // its last lines, where it ended by itself
  Status error;                  // not OK: why there is no container
  uint64_t full_copy_bytes = 0;  // with `error`: what RehearsalCopy::full_copy would copy
};

inline constexpr uint64_t kLongestNodeAnswer = uint64_t{16} << 20;

struct NodeCall {
  std::string method, path, body;
  Millis timeout{};
  uint64_t offset = 0;  // if set, asks for the rest of the previous answer
  uint64_t max_bytes = kLongestNodeAnswer;
};

struct NodeAnswer {
  int status = 0;
  std::string body;
  bool more = false;  // another part follows
};

// Thread safe; no call blocks. Each `done` is called once, from another thread: UNAVAILABLE where
// the agent is not connected, DEADLINE_EXCEEDED where it does not answer, NOT_FOUND for a rehearsal
// that its host does not have (any more), PERMISSION_DENIED by the host's policy.
class RehearsalHosts {
 public:
  using Looked = std::function<void(StatusOr<RehearsalView>)>;

  virtual ~RehearsalHosts() = default;

  // Begins; again for the same id it only looks. FAILED_PRECONDITION while another one runs there.
  virtual void StartRehearsal(const std::string& host, const std::string& id,
                              const RehearsalOrder& order, Looked done) = 0;
  virtual void LookAtRehearsal(const std::string& host, const std::string& id, Looked done) = 0;
  // Removes the container, or leaves it without a lease. One that is gone is no error.
  virtual void EndRehearsal(const std::string& host, const std::string& id, bool keep,
                            Looked done) = 0;
  virtual void CallRehearsal(const std::string& host, const std::string& id, const NodeCall& call,
                             std::function<void(StatusOr<NodeAnswer>)> done) = 0;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_REHEARSAL_HOSTS_H_
