// What an agent finds when it compares a container with its Compose file.
#ifndef DROVER_CONTROLLER_MODEL_CONTAINER_COMPARISON_H_
#define DROVER_CONTROLLER_MODEL_CONTAINER_COMPARISON_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace drover::rollout {

// See drover.agent.v1.CertificateFile.
struct CertificateFile {
  std::string layer, host_path;
  Time expires_at;
  bool is_replaced = false, is_untrusted = false;
  std::string issuer = {};
};

// See drover.agent.v1.Comparison.
struct ContainerComparison {
  std::vector<std::string> gaps = {};
  std::vector<std::string> unverified_mounts = {};
  std::map<std::string, std::string> unreachable_mounts = {};
  std::set<int> lost_ports = {};
  std::vector<int64_t> foreground_pids = {};
  std::string foreground_error = {};
  std::vector<std::string> added_at_startup = {};
  std::vector<std::string> edited_files = {};
  std::string shell_password = {}, env_file = {};
  bool may_have_edits = false;
  std::vector<CertificateFile> certificates = {};
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_CONTAINER_COMPARISON_H_
