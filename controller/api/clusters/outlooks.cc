#include "controller/api/clusters/outlooks.h"

#include <mutex>
#include <string>
#include <utility>

#include "controller/api/clusters/outlook.h"
#include "controller/driver/targets.h"

namespace drover::api {
namespace {

// Each asks all nodes and hosts of a cluster. Those that do not answer never come here: a quick
// look at versions goes before.
constexpr int kSideBySide = 8;
constexpr size_t kMaxWaiting = 10'000;

}  // namespace

// One call: what is known and not sent yet.
class Outlooks::Run {
 public:
  Run(size_t clusters, rollout::PlanRequest wanted, std::shared_ptr<Stream> stream)
      : clusters_(clusters), wanted_(std::move(wanted)), stream_(std::move(stream)) {}

  const rollout::PlanRequest& wanted() const { return wanted_; }
  bool left() const { return left_; }
  void Leave() { left_ = true; }

  void Add(const jobs::KnownCluster& cluster, pb::ClusterOutlook outlook,
           const std::string& version) {
    outlook.set_name(cluster.record.name);
    outlook.set_version(version);
    if (cluster.spec.ok()) {
      outlook.mutable_labels()->insert(cluster.spec->labels.begin(), cluster.spec->labels.end());
    }
    {
      const std::lock_guard lock(mutex_);
      fresh_.push_back(std::move(outlook));
    }
    stream_->Poke();
  }

  jobs::Found Find(pb::CheckClustersResponse* message) {
    const std::lock_guard lock(mutex_);
    if (told_ && fresh_.empty()) {
      return sent_ == clusters_ ? jobs::Found::End(grpc::Status::OK) : jobs::Found::Nothing();
    }
    message->set_chosen(static_cast<uint32_t>(clusters_));
    // The first message goes out before anything is known.
    if (std::exchange(told_, true)) {
      for (pb::ClusterOutlook& outlook : fresh_) message->add_clusters()->Swap(&outlook);
      sent_ += fresh_.size();
      fresh_.clear();
    }
    return jobs::Found::Message();
  }

 private:
  const size_t clusters_;
  const rollout::PlanRequest wanted_;
  const std::shared_ptr<Stream> stream_;
  std::atomic<bool> left_{false};
  std::mutex mutex_;
  std::vector<pb::ClusterOutlook> fresh_;
  size_t sent_ = 0;
  bool told_ = false;
};

Outlooks::Outlooks(const jobs::Parts& parts, jobs::ClusterLooks& looks)
    : parts_(parts), looks_(looks), planners_(kSideBySide, kMaxWaiting) {}

void Outlooks::PlanFor(const std::shared_ptr<Run>& run, const jobs::KnownCluster& cluster,
                       const std::string& version) {
  const bool taken = planners_.Post([this, run, cluster, version] {
    if (stopping_ || run->left()) return;
    rollout::PlanRequest wanted = run->wanted();
    wanted.cluster = cluster.record.name;
    const StatusOr<rollout::Plan> plan = parts_.coordinator->Draft(wanted);
    run->Add(cluster, OutlookOfPlan(plan, parts_.agents->Hosts()), version);
  });
  if (taken) return;
  run->Add(cluster, OutlookOfPlan(Unavailable("the controller is busy or stopping"), {}), version);
}

void Outlooks::LookAt(const std::shared_ptr<Run>& run, const jobs::KnownCluster& cluster) {
  const std::string& to_version = run->wanted().to_version;
  if (auto outlook = OutlookOfFile(cluster, to_version)) {
    run->Add(cluster, std::move(*outlook), "");
    return;
  }
  looks_.Then({cluster.record.file, *cluster.spec}, jobs::Depth::kHealth,
              [this, run, cluster](const jobs::Look& look) {
                if (run->left()) return;
                const rollout::PlanRequest& wanted = run->wanted();
                const bool needs_plan =
                    wanted.from_files ||
                    driver::IsIndirectTarget(*parts_.agents, wanted, *cluster.spec, look.version());
                auto outlook = OutlookOfLook(look, needs_plan ? "" : wanted.to_version);
                if (!outlook) return PlanFor(run, cluster, look.version());
                run->Add(cluster, std::move(*outlook), look.version());
              });
}

std::unique_ptr<jobs::Source<pb::CheckClustersResponse>> Outlooks::Begin(
    const std::vector<jobs::KnownCluster>& clusters, const rollout::PlanRequest& wanted,
    const std::shared_ptr<Stream>& stream) {
  class Reader final : public jobs::Source<pb::CheckClustersResponse> {
   public:
    explicit Reader(std::shared_ptr<Run> run) : run_(std::move(run)) {}
    jobs::Found Find(pb::CheckClustersResponse* message) override { return run_->Find(message); }
    void Close() override { run_->Leave(); }

   private:
    const std::shared_ptr<Run> run_;
  };
  rollout::PlanRequest shared = wanted;
  // A history that cannot be read also fails the plan of its own cluster.
  for (const jobs::KnownCluster& cluster : clusters)
    driver::ShareRejections(*parts_.rollouts, cluster.record.name, &shared).IgnoreError();
  const auto run = std::make_shared<Run>(clusters.size(), shared, stream);
  for (const jobs::KnownCluster& cluster : clusters) LookAt(run, cluster);
  return std::make_unique<Reader>(run);
}

void Outlooks::Shutdown() {
  stopping_ = true;
  planners_.Shutdown();
}

}  // namespace drover::api
