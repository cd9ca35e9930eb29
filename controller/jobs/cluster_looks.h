// What clusters look like now, bounded in time: a listing never hangs on a cluster that is down.
#ifndef DROVER_CONTROLLER_JOBS_CLUSTER_LOOKS_H_
#define DROVER_CONTROLLER_JOBS_CLUSTER_LOOKS_H_

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "controller/jobs/parts.h"
#include "controller/model/access_fault.h"
#include "drover/control/v1/cluster.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

// kHealth asks for health, versions and verdicts; kMembers also matches each member with its node.
enum class Depth { kHealth, kMembers };

struct ClusterToLookAt {
  std::string file;  // as applied: the same file's look is not begun twice
  rollout::ClusterSpec spec;
};

// The live fields of pb::Cluster (members, version, health, problem) for one cluster.
using Look = pb::Cluster;

pb::AccessFault FaultToProto(rollout::AccessFault fault);

// Thread safe.
class ClusterLooks {
 public:
  // `parts` must outlive this object.
  explicit ClusterLooks(const Parts& parts);

  // Looks at all of them at once, one Look each in the same order. One that does not answer within
  // `timeout` has what is known by then; its look goes on in the background and the next call waits
  // for the same one, so that a dead cluster costs one thread, not one a call. Blocks up to
  // `timeout`.
  std::vector<Look> At(const std::vector<ClusterToLookAt>& clusters, Depth depth, Millis timeout);

  // Looks at one of them and hands over what is seen, from another thread or at once. One that does
  // not answer takes as long as its endpoints' own limits.
  void Then(const ClusterToLookAt& cluster, Depth depth, std::function<void(const Look&)> done);

  using HealthObserver = std::function<void(const ClusterToLookAt&, const Look&)>;
  // `observer` gets each complete result before the caller does. Set it before any other call.
  void ObserveHealth(const HealthObserver& observer) { observer_ = observer; }

  void Shutdown();

 private:
  struct Pending;

  std::shared_ptr<Pending> Begin(const ClusterToLookAt& cluster, Depth depth);

  const Parts& parts_;
  HealthObserver observer_;
  std::atomic<bool> stopping_{false};
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Pending>> pending_;
  std::map<std::string, Time> certificates_read_at_;  // by cluster; see ReadClusterStatus
  Executor executor_;                                 // last: its jobs use what is above
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_CLUSTER_LOOKS_H_
