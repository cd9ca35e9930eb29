// A restore of a snapshot, or a proof that it can be restored, as a stream.
#ifndef DROVER_CONTROLLER_JOBS_RESTORE_RUN_H_
#define DROVER_CONTROLLER_JOBS_RESTORE_RUN_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "controller/jobs/parts.h"
#include "controller/jobs/source.h"
#include "controller/opensearch/cluster_api.h"
#include "drover/control/v1/snapshot.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

// A step of it for each message that is wanted. Not thread safe.
class RestoreRun {
 public:
  // `later` has the stream look again after a while; false where that is not possible any more.
  using Later = std::function<bool(Millis)>;

  struct Order {
    rollout::RestorePlan plan;
    // Restored to be counted: its indexes are deleted again, those of an earlier proof at first.
    bool proof = false;
    std::map<std::string, uint64_t> live_documents;  // index → count, before it began
    std::vector<std::string> leftovers;              // of an earlier proof
    // Set if the cluster uses ISM (opensearch/ism.h): the snapshot that has the indexes' policies.
    std::optional<rollout::SnapshotView> ism;
    Millis stall{};      // how long nothing of it may move before it is given up
    std::string caveat;  // a warning for the operator
  };

  RestoreRun(std::shared_ptr<opensearch::ClusterApi> api, Order order,
             std::unique_ptr<driver::ClusterLock> hold, Millis poll, Later later);

  Found Find(pb::RestoreProgress* message);
  // Where a proof is left early, what it restored is deleted. A restore continues in the
  // cluster, so its indexes get their ISM policies now.
  void Close();

 private:
  enum class Step { kClean, kBegin, kWatch, kAttach, kCount, kDelete, kEnd };

  Found Do(pb::RestoreProgress* message);
  Found Begin(pb::RestoreProgress* message);
  Found Watch(pb::RestoreProgress* message);
  Found Attach(pb::RestoreProgress* message);
  Found Count(pb::RestoreProgress* message);
  Found Delete(pb::RestoreProgress* message);
  Found Wait();
  Found Failed(const Status& status);
  // Ends with this reason, once what a proof restored is deleted.
  Found GiveUp(const std::string& why, pb::RestoreProgress* message);
  std::string WhyStalled();
  StatusOr<opensearch::IsmAssignments> ReadPolicies() const;
  std::vector<std::string> AttachPolicies();
  void RemovePlaceholders(std::vector<std::string>* sentences);
  Status DeleteAll(const std::vector<std::string>& names);
  std::vector<std::string> Targets() const;

  const std::shared_ptr<opensearch::ClusterApi> api_;
  const Order order_;
  std::unique_ptr<driver::ClusterLock> hold_;
  const Millis poll_;
  const Later later_;
  Step step_ = Step::kClean;
  bool begun_ = false;
  bool has_placeholders_ = false;
  // Set until the policies are attached, or the error is reported.
  std::optional<StatusOr<opensearch::IsmAssignments>> policies_;
  size_t counted_ = 0;
  int failures_ = 0;
  Status failure_;  // what it ends with, once a proof is cleaned up
  std::chrono::steady_clock::time_point next_look_{};
  std::chrono::steady_clock::time_point moved_at_{};
  opensearch::RestoreProgress last_;
};

// The run as the source of a stream whose messages hold its progress.
template <typename Response>
class RestoreSource final : public Source<Response> {
 public:
  explicit RestoreSource(std::unique_ptr<RestoreRun> run) : run_(std::move(run)) {}
  Found Find(Response* message) override { return run_->Find(message->mutable_progress()); }
  void Close() override { run_->Close(); }

 private:
  const std::unique_ptr<RestoreRun> run_;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_RESTORE_RUN_H_
