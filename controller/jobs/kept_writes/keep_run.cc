#include "controller/jobs/kept_writes/keep_run.h"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "common/base/words.h"
#include "controller/jobs/kept_writes/merge.h"
#include "controller/jobs/temporary_node/failures.h"
#include "controller/opensearch/http/cancel_scope.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::jobs {
namespace {

using control::v1::KeepWritesResponse;

constexpr Millis kMessagePoll{100};

rollout::Record EventOfKeptWrites(const KeepWritesResponse& ending, const std::string& cluster,
                                  const std::string& by, const std::vector<std::string>& whole) {
  return {rollout::kWritesKeptEvent,
          "",
          "",
          by + " has kept " + (ending.is_complete() ? "" : "a part of ") +
              "the writes that rollback " + ending.rollback() + " of cluster " + cluster +
              " had set aside",
          {{"by", by},
           {"cluster", cluster},
           {"rollback", ending.rollback()},
           {"indexes", Joined(whole, ",")},
           {"complete", ending.is_complete() ? "true" : "false"}}};
}

rollout::WritesUpdated UpdateAfter(const KeepPlan& plan, const KeepWritesResponse& ending,
                                   const std::string& by) {
  rollout::WritesUpdated update{
      ending.is_complete() ? rollout::WritesState::kKept : rollout::WritesState::kMissing,
      ResultOfMerge(plan.writes.copy(), ending)};
  std::vector<std::string> whole;
  for (const control::v1::KeptIndex& index : ending.indexes()) {
    if (index.reason().empty()) whole.push_back(index.name());
  }
  update.record = EventOfKeptWrites(ending, plan.cluster, by, whole);
  return update;
}

class KeepingSource final : public Source<KeepWritesResponse> {
 public:
  KeepingSource(const Parts& parts, KeepPlan plan, std::string by,
                std::unique_ptr<driver::ClusterLock> lock, std::function<bool(Millis)> later)
      : plan_(std::move(plan)), later_(std::move(later)) {
    if (lock == nullptr || plan_.live == nullptr) {
      messages_.push_back(plan_.shown);
      end_ = OkStatus();
      return;
    }
    worker_ = std::thread([this, &parts, by = std::move(by), lock = std::move(lock)]() mutable {
      const StatusOr<KeepWritesResponse> ending = Work(parts);
      const Status recorded = ending.ok()
                                  ? parts.coordinator->UpdateWrites(RolloutId(ending->rollback()),
                                                                    UpdateAfter(plan_, *ending, by))
                                  : ending.status();
      lock.reset();
      const std::lock_guard guard(mutex_);
      if (ending.ok()) messages_.push_back(*ending);
      end_ = recorded;
    });
  }
  KeepingSource(const KeepingSource&) = delete;
  KeepingSource& operator=(const KeepingSource&) = delete;
  ~KeepingSource() override { Close(); }

  Found Find(KeepWritesResponse* message) override {
    const std::lock_guard guard(mutex_);
    if (!messages_.empty()) {
      *message = std::move(messages_.front());
      messages_.pop_front();
      return Found::Message();
    }
    if (end_) return Found::End(end_->ok() ? grpc::Status::OK : RehearsalRefusal(*end_, ""));
    if (later_(kMessagePoll)) return Found::Nothing();
    return Found::End({grpc::StatusCode::UNAVAILABLE, "the controller is stopping"});
  }

  void Close() override {
    {
      const std::lock_guard guard(mutex_);
      is_closed_ = true;
    }
    closed_.notify_all();
    if (worker_.joinable()) worker_.join();
  }

 private:
  StatusOr<KeepWritesResponse> Work(const Parts& parts) try {
    const opensearch::CancelScope scope(is_closed_);
    const auto tell = [this](const std::string& text) {
      const std::lock_guard guard(mutex_);
      // A slow reader gets only the latest.
      messages_.resize(1);
      messages_.back().set_text(text);
    };
    const CopyWait wait = WithStallLimit([this](Millis delay) {
      std::unique_lock guard(mutex_);
      return closed_.wait_for(guard, delay, [this] { return is_closed_.load(); })
                 ? Aborted("the copy was interrupted")
                 : OkStatus();
    });
    tell("Starting a temporary node on a copy of the retained data");
    RetainedCluster retained(parts, plan_.sources, wait);
    return MergeWrites(
        {plan_, retained, wait, [&tell](const std::string& index, uint64_t done, uint64_t total) {
           tell("Copying the writes to " + index + ": " + std::to_string(done) + " of " +
                std::to_string(total) + " operations in all");
         }});
  } catch (const std::exception&) {
    // Its text could quote a document.
    return Internal("an answer of OpenSearch had an unexpected form");
  }

  const KeepPlan plan_;
  const std::function<bool(Millis)> later_;
  std::mutex mutex_;
  std::condition_variable closed_;
  std::atomic<bool> is_closed_ = false;
  std::deque<KeepWritesResponse> messages_;  // guarded by mutex_
  std::optional<Status> end_;                // guarded by mutex_
  std::thread worker_;
};

}  // namespace

std::unique_ptr<Source<KeepWritesResponse>> StartKeepingWrites(
    const Parts& parts, KeepPlan plan, std::string by, std::unique_ptr<driver::ClusterLock> lock,
    std::function<bool(Millis)> later) {
  return std::make_unique<KeepingSource>(parts, std::move(plan), std::move(by), std::move(lock),
                                         std::move(later));
}

}  // namespace drover::jobs
