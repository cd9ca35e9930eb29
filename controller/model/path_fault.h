// See drover.agent.v1.PathFault.
#ifndef DROVER_CONTROLLER_MODEL_PATH_FAULT_H_
#define DROVER_CONTROLLER_MODEL_PATH_FAULT_H_

#include <cstdint>
#include <string>

namespace drover::rollout {

struct PathFault {
  // In the order of drover.agent.v1.PathFaultKind.
  enum class Kind : uint8_t {
    kMissing = 1,
    kEmptyDirectory,
    kUnreadable,
    kUnwritable,
    kReadOnlyMount
  };

  Kind kind = Kind::kMissing;
  std::string path = {}, host_path = {}, mount = {};
  uint32_t owner = 0, mode = 0;
  std::string user = {};
  bool is_own_directory = false, is_in_container = false;
  bool operator==(const PathFault&) const = default;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_PATH_FAULT_H_
