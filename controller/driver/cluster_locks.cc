#include "controller/driver/cluster_locks.h"

#include <utility>

#include "controller/rollout/planning/same_members.h"

namespace drover::driver {
namespace {

struct JobLock final : ClusterLock {
  std::shared_ptr<void> running = std::make_shared<bool>();
};

// Names `busy` for a message if it overlaps with `wanted`; otherwise empty.
std::string DescribeOverlap(const rollout::ClusterSpec& busy, const rollout::ClusterSpec& wanted) {
  if (busy.name == wanted.name) return "cluster " + busy.name;
  const std::string node = rollout::MemberOfBoth(busy, wanted);
  return node.empty() ? "" : "cluster " + busy.name + ", which shares the node " + node + ",";
}

}  // namespace

Status ClusterLocks::CheckIdle(const rollout::ClusterSpec& cluster,
                               const Rollouts& rollouts) const {
  for (const auto& [id, rollout] : rollouts) {
    const std::string overlap = DescribeOverlap(rollout.plan->spec, cluster);
    if (overlap.empty() || rollout::HasEnded(rollout.phase)) continue;
    if (const auto& drain = rollout.plan->request.drain) {
      return FailedPrecondition("host " + drain->host + " is in maintenance, and rollout " +
                                id.str() + " of " + overlap +
                                " has not finished; see drover host show " + drain->host);
    }
    return FailedPrecondition("rollout " + id.str() + " of " + overlap + " has not finished (" +
                              rollout::Name(rollout.phase) +
                              "); watch it with drover rollout watch " + id.str());
  }
  for (const Job& job : jobs_) {
    const std::string overlap = DescribeOverlap(job.cluster, cluster);
    if (overlap.empty() || job.running.expired()) continue;
    return FailedPrecondition(job.work + " of " + overlap +
                              " has not finished; the cluster is busy until it does");
  }
  return OkStatus();
}

StatusOr<std::unique_ptr<ClusterLock>> ClusterLocks::Lock(const rollout::ClusterSpec& cluster,
                                                          const std::string& work,
                                                          const Rollouts& rollouts) {
  std::erase_if(jobs_, [](const Job& job) { return job.running.expired(); });
  DROVER_RETURN_IF_ERROR(CheckIdle(cluster, rollouts));
  auto lock = std::make_unique<JobLock>();
  jobs_.push_back({cluster, work, lock->running});
  return std::unique_ptr<ClusterLock>(std::move(lock));
}

std::vector<std::string> ClusterLocks::RunningJobs() const {
  std::vector<std::string> names;
  for (const Job& job : jobs_) {
    if (!job.running.expired()) names.push_back(job.work + " of cluster " + job.cluster.name);
  }
  return names;
}

}  // namespace drover::driver
