#include "controller/jobs/kept_writes/rollback_copier.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "common/base/log.h"
#include "controller/driver/find_rollout.h"
#include "controller/jobs/kept_writes/closed/closed_copy.h"
#include "controller/jobs/kept_writes/merge.h"
#include "controller/model/agent_endpoint.h"
#include "controller/opensearch/http/cancel_scope.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::jobs {
namespace {

using opensearch::At;
using Steady = std::chrono::steady_clock;

constexpr Millis kSessionPoll{1'000};

StatusOr<rollout::Watermark> ReadHighWatermark(opensearch::RestClient& live) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json settings,
      AskJson(
          live,
          {.path =
               "/_cluster/"
               "settings?include_defaults=true&filter_path=*.cluster.routing.allocation.disk"}));
  nlohmann::json disk = nlohmann::json::object();
  for (const char* kind : {"defaults", "persistent", "transient"}) {
    if (const auto& own = At(settings, {kind, "cluster", "routing", "allocation", "disk"});
        own.is_object())
      disk.merge_patch(own);
  }
  if (At(disk, {"threshold_enabled"}) == "false") return rollout::Watermark();
  return rollout::ParseWatermark(opensearch::Text(At(disk, {"watermark", "high"})));
}

// Until every primary has started or failed. Replicas recover meanwhile.
Status AwaitPrimaries(opensearch::RestClient& live, const std::function<Status(Millis)>& wait) {
  const opensearch::RestRequest request{.path =
                                            "/_cluster/health?wait_for_status=yellow&timeout=3s"};
  nlohmann::json active;
  for (bool was_idle = false;;) {
    DROVER_ASSIGN_OR_RETURN(const opensearch::RestAnswer answer, live.Call(request));
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json health, SuccessJson(request, answer, 408));
    if (At(health, {"status"}) != "red") return OkStatus();
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json blocks,
                            AskJson(live, {.path = "/_cluster/state/blocks"}));
    // That block says that the cluster state is not recovered yet.
    const bool is_idle = At(health, {"initializing_shards"}) == 0 &&
                         At(health, {"number_of_in_flight_fetch"}) == 0 &&
                         At(blocks, {"blocks", "global", "1"}).is_null();
    if (std::exchange(was_idle, is_idle) && is_idle) return OkStatus();
    const nlohmann::json& now = At(health, {"active_primary_shards"});
    DROVER_RETURN_IF_ERROR(wait(Millis(std::exchange(active, now) == now ? 1 : 0)));
  }
}

StatusOr<rollout::WriteMarks> ReadRestoredMarks(opensearch::RestClient& live) {
  DROVER_ASSIGN_OR_RETURN(auto marks, ReadWriteMarks(live, opensearch::Checkpoint::kLocal));
  // The start has begun another term.
  for (auto& [name, index] : marks.indexes) {
    for (rollout::ShardMark& shard : index.shards) shard.term -= std::min<uint64_t>(shard.term, 1);
  }
  return marks;
}

}  // namespace

struct CopyOrder {
  rollout::Rollout rollback;
  rollout::ActionId id;
  rollout::CopyStage stage;
  driver::WriteCopier::Report report;
};

// Keeps the temporary nodes from one order to the next, while the rollback runs.
class RollbackCopier::Session {
 public:
  // `before` is an earlier session that may still be removing its nodes.
  Session(const Parts& parts, CopyOrder order, std::unique_ptr<Session> before)
      : parts_(parts), rollback_(order.rollback.id), next_(std::move(order)) {
    worker_ = std::thread([this, before = std::move(before)]() mutable {
      before.reset();
      Work();
    });
  }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  ~Session() {
    {
      const std::lock_guard lock(mutex_);
      is_canceled_ = is_ending_ = true;
    }
    changed_.notify_all();
    worker_.join();
  }

  // False if it takes no order any more.
  bool Offer(const CopyOrder& order) {
    const std::lock_guard lock(mutex_);
    if (is_ending_) return false;
    next_ = order;
    changed_.notify_all();
    return true;
  }

  [[nodiscard]] bool has_ended() const { return has_ended_; }

 private:
  // An error ends the present order without a report. A start goes on for the next order.
  Status Wait(Millis delay) {
    std::unique_lock lock(mutex_);
    const auto is_over = [this] { return is_ending_ || (next_ && !is_preparing_); };
    if (changed_.wait_for(lock, delay, is_over)) return Aborted("the copy was interrupted");
    if (Steady::now() < next_look_) return OkStatus();
    next_look_ = Steady::now() + kSessionPoll;
    lock.unlock();
    const StatusOr<rollout::Rollout> now = parts_.coordinator->Get(rollback_.str());
    if (!now.ok() || now->phase == rollout::Phase::kRolling ||
        now->phase == rollout::Phase::kFinishing)
      return OkStatus();
    lock.lock();
    is_ending_ = is_ending_ || !next_;
    return Aborted("the copy was interrupted");
  }

  std::optional<CopyOrder> Take() {
    while (Wait(kSessionPoll).ok()) {
      if (retained_) retained_->KeepAlive();
    }
    const std::lock_guard lock(mutex_);
    if (is_ending_) return std::nullopt;
    is_preparing_ = next_ && next_->stage == rollout::CopyStage::kPrepare;
    return std::exchange(next_, std::nullopt);
  }

  void Work() {
    const opensearch::CancelScope scope(is_canceled_);
    while (const std::optional<CopyOrder> order = Take()) {
      rollout::CopyEnded ended{order->id};
      if (order->stage == rollout::CopyStage::kOpen) ended.copy = order->rollback.writes.copy();
      std::shared_ptr<opensearch::RestClient> live;
      const Status status = Perform(*order, &live, &ended);
      const bool is_last = order->stage != rollout::CopyStage::kPrepare && !ended.backup.is_read;
      // Its revert needs the retained data, and the memory.
      if (!status.ok() || order->stage == rollout::CopyStage::kOpen || !ended.copy.losses.empty())
        retained_.reset();
      ended.error = Message(status);
      if (!status.ok()) LogWarning("api", "rollback " + rollback_.str() + ": " + ended.error);
      ended.may_pass =
          status.code() == StatusCode::kUnavailable || status.code() == StatusCode::kNotFound ||
          status.code() == StatusCode::kDeadlineExceeded || status.code() == StatusCode::kAborted;
      ended.is_down = order->stage == rollout::CopyStage::kClosed && !is_canceled_ &&
                      ended.may_pass && live && !live->Call({.path = "/"}).ok();
      if (order->stage != rollout::CopyStage::kPrepare && !is_canceled_)
        order->report(std::move(ended));
      if (is_last) retained_.reset();
      const std::lock_guard lock(mutex_);
      is_preparing_ = false;
    }
    retained_.reset();
    has_ended_ = true;
  }

  // By the last reports of the hosts. After a failed request, the nodes also have to run.
  Status CheckStillClosed(const rollout::Plan& plan, bool has_failed,
                          rollout::CopyEnded* ended) const {
    for (const rollout::PlannedMember& node : plan.members) {
      const std::optional<rollout::HostView> host = parts_.agents->Host(node.host);
      if (!host || !host->connected)
        return Unavailable("the agent of " + node.host + " is not connected");
      const rollout::ProjectView* project = host->Project(node.project);
      const rollout::ServiceView* service =
          project == nullptr ? nullptr : project->Service(node.service);
      const bool runs =
          service != nullptr && service->container && service->container->state == "running";
      if (!runs && has_failed) return Unavailable(node.name + " does not run");
      if (!runs || service->container->closed) continue;
      ended->is_open = true;
      return FailedPrecondition(node.name + " is open to clients");
    }
    return OkStatus();
  }

  // A closed cluster is asked only at its closed ports, so no write reaches an open node.
  StatusOr<std::shared_ptr<opensearch::RestClient>> Connect(const CopyOrder& order,
                                                            rollout::CopyEnded* ended) const {
    const rollout::Plan& plan = *order.rollback.plan;
    rollout::ClusterSpec spec = parts_.coordinator->AppliedFile(plan.spec.name).value_or(plan.spec);
    std::shared_ptr<opensearch::RestClient> live = parts_.rest_client(spec);
    live->Bind(IdentityOf(order.rollback));
    if (!StartsClosed(order.rollback)) return live;
    // An image may ignore the closing.
    ended->is_open = live->Call({.path = "/"}).ok();
    if (ended->is_open) return FailedPrecondition("the cluster is open to clients");
    DROVER_RETURN_IF_ERROR(CheckStillClosed(plan, false, ended));
    spec.endpoints = ClosedEndpoints(spec);
    live = parts_.rest_client(spec);
    live->Bind(IdentityOf(order.rollback));
    return live;
  }

  Status Perform(const CopyOrder& order, std::shared_ptr<opensearch::RestClient>* live,
                 rollout::CopyEnded* ended) try {
    const rollout::Rollout& rollback = order.rollback;
    const bool reads_marks = MustReadMarks(rollback, order.stage);
    if (!reads_marks) DROVER_RETURN_IF_ERROR(CheckMarks(MarksOfBackup(rollback)));
    DROVER_RETURN_IF_ERROR(wait_(Millis(0)));
    if (!retained_) {
      const std::string undone = rollback.plan->undo.value_or(rollout::Undo()).rollout;
      DROVER_ASSIGN_OR_RETURN(
          const auto history,
          driver::LoadHistory(*parts_.rollouts, rollback.plan->spec.name, undone));
      DROVER_ASSIGN_OR_RETURN(auto sources, PlanRetainedSources(history, rollback, {}));
      retained_.emplace(parts_, std::move(sources), wait_);
    }
    if (order.stage == rollout::CopyStage::kPrepare) return retained_->Read().status();
    KeepPlan plan{
        .cluster = rollback.plan->spec.name,
        .shown = {},
        .version = rollout::ParseVersion(rollback.plan->Target()).value_or(rollout::Version()),
        .marks = MarksOfBackup(rollback),
        .writes = rollback.writes,
        .cleanup = rollback.cleanup};
    DROVER_ASSIGN_OR_RETURN(plan.live, Connect(order, ended));
    *live = plan.live;
    DROVER_RETURN_IF_ERROR(AwaitPrimaries(*plan.live, [this](Millis delay) {
      retained_->KeepAlive();
      return wait_(delay);
    }));
    if (reads_marks) {
      DROVER_ASSIGN_OR_RETURN(ended->backup, ReadRestoredMarks(*plan.live));
      return OkStatus();
    }
    DROVER_ASSIGN_OR_RETURN(plan.watermark, ReadHighWatermark(*plan.live));
    const auto wait = [&](Millis delay) {
      DROVER_RETURN_IF_ERROR(wait_(delay));
      return StartsClosed(rollback) ? CheckStillClosed(*rollback.plan, delay > Millis(0), ended)
                                    : OkStatus();
    };
    const auto progress = [&order](const std::string& /*index*/, uint64_t done, uint64_t total) {
      order.report(rollout::CopyProgressed{order.id, done, total});
    };
    const CopyJob job{plan, *retained_, wait, progress};
    return order.stage == rollout::CopyStage::kClosed ? CopyWhileClosed(job, &ended->copy)
                                                      : Merge(job, &ended->copy);
  } catch (const std::exception&) {
    // Its text could quote a document.
    return Internal("an answer of OpenSearch had an unexpected form");
  }

  static Status Merge(const CopyJob& job, rollout::CopyResult* copy) {
    DROVER_ASSIGN_OR_RETURN(auto ending, MergeWrites(job));
    for (control::v1::KeptIndex& index : *ending.mutable_indexes()) {
      if (index.was_deleted() && !index.is_system())
        index.set_reason("it was deleted, but stays because clients may have used it since");
    }
    *copy = ResultOfMerge(*copy, ending);
    for (const std::string& note : ending.notes()) copy->losses.push_back({"", note});
    return OkStatus();
  }

  const Parts& parts_;
  const RolloutId rollback_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::optional<CopyOrder> next_;                  // guarded by mutex_
  bool is_ending_ = false, is_preparing_ = false;  // likewise
  Steady::time_point next_look_;                   // likewise
  std::atomic<bool> is_canceled_ = false, has_ended_ = false;
  const CopyWait wait_ = WithStallLimit(std::bind_front(&Session::Wait, this));
  std::optional<RetainedCluster> retained_;
  std::thread worker_;
};

RollbackCopier::RollbackCopier(Parts parts) : parts_(std::move(parts)) {}

RollbackCopier::~RollbackCopier() { Stop(); }

rollout::CopyPreview RollbackCopier::Preview(const rollout::Plan& plan,
                                             const rollout::World& world) {
  return PreviewCopy(parts_, plan, world);
}

void RollbackCopier::Copy(const rollout::Rollout& rollback, const rollout::ActionId& id,
                          rollout::CopyStage stage, Report report) {
  const std::lock_guard lock(mutex_);
  if (is_stopped_) return;
  std::erase_if(sessions_, [](const auto& one) { return one.second->has_ended(); });
  CopyOrder order{rollback, id, stage, std::move(report)};
  std::unique_ptr<Session>& session = sessions_[rollback.id];
  if (session == nullptr || !session->Offer(order))
    session = std::make_unique<Session>(parts_, std::move(order), std::move(session));
}

void RollbackCopier::Stop() {
  std::unique_lock lock(mutex_);
  is_stopped_ = true;
  // They end without the lock, which the event loop needs.
  const auto sessions = std::move(sessions_);
  sessions_.clear();
  lock.unlock();
}

}  // namespace drover::jobs
