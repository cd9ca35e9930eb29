// Whether this machine has what the clusters need of their controller.
#ifndef DROVER_CONTROLLER_LIFECYCLE_SELF_CHECK_H_
#define DROVER_CONTROLLER_LIFECYCLE_SELF_CHECK_H_

#include <map>
#include <string>

#include "common/base/status.h"
#include "controller/model/cluster_spec.h"

namespace drover::lifecycle {

// Each of SelfCheck's lines begins with this.
inline constexpr char kClusterProblem[] = "cluster ";

// Not thread safe.
class SelfCheck {
 public:
  // Parses the cluster files, and reads the passwords, certificates and time zones that they name.
  // Returns the problems by cluster, one line each; empty if there is none.
  std::string Run(const std::map<std::string, std::string>& files_by_cluster);

 private:
  std::map<std::string, StatusOr<rollout::ClusterSpec>> parsed_;  // by the file's text
};

// The first line of `problems` that `shared` does not have, with the count of further ones. A
// problem that the leader has too is no reason not to succeed it.
std::string ProblemsBeyond(const std::string& problems, const std::string& shared);

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_SELF_CHECK_H_
