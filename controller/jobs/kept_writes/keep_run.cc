#include "controller/jobs/kept_writes/keep_run.h"

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "common/base/words.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/jobs/temporary_node/failures.h"
#include "controller/opensearch/http/cancel_scope.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/rollback/unkept_history.h"

namespace drover::jobs {
namespace {

using control::v1::KeepWritesResponse;
using control::v1::KeptIndex;
using opensearch::At;

constexpr Millis kCheckInterval{5'000};
constexpr Millis kMessagePoll{100};

uint64_t HandledDocuments(const KeptIndex& index) {
  return index.created() + index.updated() + index.present() + index.superseded() +
         index.not_kept();
}

class WriteKeeper {
 public:
  WriteKeeper(const Parts& parts, const KeepPlan& plan,
              std::function<void(const std::string&)> tell, std::function<Status(Millis)> wait)
      : parts_(parts), plan_(plan), tell_(std::move(tell)), wait_(std::move(wait)) {}

  // No copy can be chosen before every node has shown what it has: a newer one would come too late.
  StatusOr<KeepWritesResponse> Run() {
    std::vector<RetainedContents> contents;
    for (size_t node = 0; node < plan_.sources.size(); ++node) {
      DROVER_RETURN_IF_ERROR(
          Annotate(ReadContents(node, &contents.emplace_back()),
                   "the retained data of " + plan_.sources[node].name + " cannot be read"));
    }
    std::map<std::string, ChangedIndex> changes = ChooseShards(plan_.marks, contents);
    for (auto& [name, changed] : changes) {
      if (changed.is_system || plan_.HasFinished(name)) changed.shards.clear();
      if (plan_.HasFinished(name)) continue;
      KeptIndex& result = results_[name];
      result.set_name(name);
      result.set_is_system(changed.is_system);
      result.set_was_deleted(changed.is_deleted);
      if (!result.is_system()) result.set_reason(changed.gap);
    }
    // The last node is still open.
    for (size_t node = plan_.sources.size(); node-- > 0;) {
      for (const auto& [name, changed] : changes) {
        for (const ChangedShard& shard : changed.shards) {
          if (shard.node == node) KeepShard(name, shard);
          DROVER_RETURN_IF_ERROR(stop_);
        }
      }
    }
    node_.reset();
    return Conclude();
  }

 private:
  Status Open(size_t node) {
    const RetainedSource& source = plan_.sources[node];
    if (node_ != nullptr && open_node_ == node) return OkStatus();
    node_.reset();
    open_node_ = node;
    tell_("Starting a temporary node on a copy of the retained data of " + source.name);
    auto started = std::make_unique<RetainedNode>(parts_, source, wait_);
    DROVER_RETURN_IF_ERROR(started->Start());
    node_ = std::move(started);
    return OkStatus();
  }

  Status ReadContents(size_t node, RetainedContents* contents) {
    DROVER_RETURN_IF_ERROR(Open(node));
    DROVER_ASSIGN_OR_RETURN(
        contents->marks,
        ReadWriteMarks(node_->client(), opensearch::Checkpoint::kLocal, &contents->started));
    DROVER_ASSIGN_OR_RETURN(
        const nlohmann::json state,
        AskJson(node_->client(),
                {.path = "/_cluster/state/metadata?filter_path=metadata.index-graveyard"}));
    for (const nlohmann::json& one : At(state, {"metadata", "index-graveyard", "tombstones"}))
      contents->deleted.insert(opensearch::Text(At(one, {"index", "index_uuid"})));
    return OkStatus();
  }

  Status CheckDisks() {
    DROVER_ASSIGN_OR_RETURN(
        const nlohmann::json stats,
        AskJson(*plan_.live,
                {.path = "/_nodes/data:true/stats/fs?filter_path=nodes.*.name,nodes.*.fs.total"}));
    for (const nlohmann::json& node : At(stats, {"nodes"})) {
      const double total = opensearch::Number(At(node, {"fs", "total", "total_in_bytes"}));
      // The margin is what can be written until the next check.
      const double margin = std::min(total / 50, static_cast<double>(1 << 30));
      if (plan_.watermark.IsReached(
              total, opensearch::Number(At(node, {"fs", "total", "available_in_bytes"})) - margin))
        return FailedPrecondition("the disk of " + opensearch::Text(At(node, {"name"})) +
                                  " is near its high watermark; free space there");
    }
    return OkStatus();
  }

  Status GoOn(const KeptIndex& result, Millis delay) {
    stop_ = wait_(delay);
    const auto now = std::chrono::steady_clock::now();
    if (!stop_.ok() || now < next_check_) return stop_;
    node_->KeepAlive();
    const uint64_t done = HandledDocuments(result) + result.deleted();
    tell_("Copying the writes to " + result.name() +
          (done == 0 ? "" : ": " + std::to_string(done) + " so far"));
    DROVER_RETURN_IF_ERROR(CheckDisks());
    next_check_ = now + kCheckInterval;
    return OkStatus();
  }

  Status CopyChanges(const std::string& name, const ChangedShard& shard, KeptIndex* result) {
    ShardCopyOrder order{
        .index = {},
        .target = {},
        .shard = shard.shard,
        .marks = {shard.backup, shard.retained, plan_.writes.restored.Of(name, shard.shard)},
        .go_on = [this, result](Millis delay) { return GoOn(*result, delay); }};
    DROVER_ASSIGN_OR_RETURN(order.index, OpenForReading(node_->client(), name));
    const auto backup = plan_.marks.indexes.find(name);
    DROVER_ASSIGN_OR_RETURN(
        order.target, PrepareTarget(*plan_.live, node_->client(), order.index,
                                    backup == plan_.marks.indexes.end() ? nullptr : &backup->second,
                                    plan_.version));
    for (const std::string& why : order.target.omissions) NoteNotKept(why, 0, false, result);
    targets_[name] = order.index.stream.empty() ? name : order.index.stream;
    return CopyShard(std::bind_front(&RetainedNode::Access, node_.get()), plan_.live, order,
                     result);
  }

  void KeepShard(const std::string& name, const ChangedShard& shard) {
    KeptIndex& result = results_[name];
    stop_ = Annotate(Open(shard.node),
                     "the retained data of " + plan_.sources[shard.node].name + " cannot be read");
    if (!stop_.ok()) return;
    const uint64_t before = HandledDocuments(result);
    const Status copied = CopyChanges(name, shard, &result);
    if (copied.ok()) return;
    const uint64_t changed =
        CountChanged(node_->client(), name, shard.shard, shard.backup.operations)
            .value_or(shard.retained.operations - shard.backup.operations);
    NoteNotKept(copied, changed - std::min(changed, HandledDocuments(result) - before), &result);
  }

  KeepWritesResponse Conclude() {
    std::map<std::string, uint64_t> own_deletions;
    for (const auto& [name, target] : targets_) {
      own_deletions[name] = results_[name].deleted();
      plan_.live->Call({.method = "POST", .path = "/" + opensearch::Escape(target) + "/_refresh"})
          .IgnoreError();
    }
    const auto with_deletions = IndexesWithDeletions(*plan_.live, plan_.marks, own_deletions);
    KeepWritesResponse ending = plan_.shown;
    ending.clear_notes();
    ending.set_is_complete(true);
    for (auto& [name, result] : results_) {
      result.set_may_undo_deletions(result.created() > 0 &&
                                    (!with_deletions.ok() || with_deletions->contains(name)));
      if (!result.reason().empty()) ending.set_is_complete(false);
      *ending.add_indexes() = result;
    }
    return ending;
  }

  const Parts& parts_;
  const KeepPlan& plan_;
  const std::function<void(const std::string&)> tell_;
  const std::function<Status(Millis)> wait_;
  std::unique_ptr<RetainedNode> node_;
  size_t open_node_ = 0;
  std::map<std::string, KeptIndex> results_;
  std::map<std::string, std::string> targets_;  // by retained index: that index, or its data stream
  std::chrono::steady_clock::time_point next_check_;
  Status stop_;  // why no further shard is copied
};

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
  rollout::WritesUpdated update{ending.is_complete() ? rollout::WritesState::kKept
                                                     : plan.writes.state};
  for (const KeptIndex& index : ending.indexes()) {
    index.reason().empty() ? update.copy.finished.push_back(index.name())
                           : update.copy.problems.push_back(index.name() + ": " + index.reason());
  }
  update.copy.is_final = std::ranges::none_of(ending.indexes(), &KeptIndex::can_retry);
  update.record = EventOfKeptWrites(ending, plan.cluster, by, update.copy.finished);
  std::ranges::copy(plan.writes.copy.finished, std::back_inserter(update.copy.finished));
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
    const auto wait = [this](Millis delay) {
      std::unique_lock guard(mutex_);
      return closed_.wait_for(guard, delay, [this] { return is_closed_.load(); })
                 ? Aborted("the copy was interrupted")
                 : OkStatus();
    };
    return WriteKeeper(parts, plan_, tell, wait).Run();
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
