#include "controller/jobs/cluster_looks.h"

#include <chrono>
#include <condition_variable>
#include <optional>
#include <utility>

#include "controller/jobs/cluster_status.h"
#include "controller/opensearch/http/cancel_scope.h"

namespace drover::jobs {
namespace {

// A cluster that does not answer holds a thread for seconds, and a whole site can be away.
constexpr int kThreads = 64;
constexpr size_t kMaxJobs = 10'000;

Look NotLookedAt() {
  Look refused;
  refused.set_problem("not checked: the controller is busy or stopping");
  return refused;
}

}  // namespace

pb::AccessFault FaultToProto(rollout::AccessFault fault) {
  if (fault == rollout::AccessFault::kLogin) return pb::ACCESS_FAULT_LOGIN;
  if (fault == rollout::AccessFault::kClientCertificate) return pb::ACCESS_FAULT_CLIENT_CERTIFICATE;
  if (fault == rollout::AccessFault::kLocalFile) return pb::ACCESS_FAULT_LOCAL_FILE;
  return fault == rollout::AccessFault::kPermission ? pb::ACCESS_FAULT_PERMISSION
                                                    : pb::ACCESS_FAULT_OTHER;
}

struct ClusterLooks::Pending {
  std::mutex mutex;
  std::condition_variable changed;
  std::optional<Look> look;  // stays as it is once it is there
  ClusterAnswers answers;    // until then
  std::vector<std::function<void(const Look&)>> waiting;

  void Done(Look seen) {
    std::vector<std::function<void(const Look&)>> told;
    {
      const std::lock_guard lock(mutex);
      look = std::move(seen);
      told.swap(waiting);
      changed.notify_all();
    }
    for (const auto& tell : told) tell(*look);
  }
};

ClusterLooks::ClusterLooks(const Parts& parts) : parts_(parts), executor_(kThreads, kMaxJobs) {}

std::shared_ptr<ClusterLooks::Pending> ClusterLooks::Begin(const ClusterToLookAt& cluster,
                                                           Depth depth) {
  const std::string key = (depth == Depth::kHealth ? "health:" : "members:") + cluster.file;
  std::shared_ptr<Pending> pending;
  {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<Pending>& known = pending_[key];
    if (known) return known;
    pending = known = std::make_shared<Pending>();
  }
  const bool taken =
      executor_.Post([this, key, pending, file = cluster.file, spec = cluster.spec, depth] {
        const opensearch::CancelScope scope(stopping_);
        const auto progress = [&pending](const ClusterAnswers& answers) {
          const std::lock_guard lock(pending->mutex);
          pending->answers = answers;
        };
        std::unique_lock reading(mutex_);
        Time read_at = certificates_read_at_[spec.name];
        reading.unlock();
        Look look =
            stopping_ ? NotLookedAt() : ReadClusterStatus(parts_, spec, depth, &read_at, progress);
        if (observer_ && !stopping_) observer_({file, spec}, look);
        {
          const std::lock_guard lock(mutex_);
          pending_.erase(key);
          certificates_read_at_[spec.name] = read_at;
        }
        pending->Done(std::move(look));
      });
  if (!taken) {
    {
      const std::lock_guard lock(mutex_);
      pending_.erase(key);
    }
    pending->Done(NotLookedAt());
  }
  return pending;
}

void ClusterLooks::Then(const ClusterToLookAt& cluster, Depth depth,
                        std::function<void(const Look&)> done) {
  const std::shared_ptr<Pending> pending = Begin(cluster, depth);
  {
    const std::lock_guard lock(pending->mutex);
    if (!pending->look) {
      pending->waiting.push_back(std::move(done));
      return;
    }
  }
  done(*pending->look);
}

std::vector<Look> ClusterLooks::At(const std::vector<ClusterToLookAt>& clusters, Depth depth,
                                   Millis timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::vector<std::shared_ptr<Pending>> begun;
  begun.reserve(clusters.size());
  for (const auto& cluster : clusters) begun.push_back(Begin(cluster, depth));
  std::vector<Look> looks;
  for (const auto& pending : begun) {
    std::unique_lock lock(pending->mutex);
    pending->changed.wait_until(lock, deadline, [&] { return pending->look.has_value(); });
    const rollout::ClusterSpec& spec = clusters[looks.size()].spec;
    looks.push_back(pending->look
                        ? *pending->look
                        : PartialClusterStatus(parts_, spec, depth, pending->answers, timeout));
  }
  return looks;
}

void ClusterLooks::Shutdown() {
  stopping_ = true;
  executor_.Shutdown();
}

}  // namespace drover::jobs
