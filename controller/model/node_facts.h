// See drover.agent.v1.NodeFacts.
#ifndef DROVER_CONTROLLER_MODEL_NODE_FACTS_H_
#define DROVER_CONTROLLER_MODEL_NODE_FACTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace drover::rollout {

struct UnusedVolume {
  std::string name, version;
  std::vector<std::string> indexes;
  Time written_at;
  std::string node_id = {};
};

struct NodeFacts {
  std::string data_path, directory, mount, unreadable;
  bool has_data = false;
  std::string node_id;
  std::string version;  // as DecodeVersionId gives it, like those of the indexes
  std::map<std::string, std::string> indexes;
  uint32_t unknown_indexes = 0;
  std::optional<uint64_t> free_bytes;
  uint32_t owner = 0;
  std::string user;
  std::optional<bool> listens;
  std::optional<int> exit_code;
  bool oom_killed = false;
  std::vector<std::string> log;
  uint64_t memory_limit_bytes = 0, heap_bytes = 0;
  std::map<std::string, std::string> locations;
  std::vector<std::string> compose;
  std::vector<UnusedVolume> unused_volumes = {};
  std::string unused_volumes_error = {}, env_file = {}, password_variable = {};
  bool moved = false;
  std::map<uint32_t, std::string> taken_ports = {};
  std::string mounted_directory = {};
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_NODE_FACTS_H_
