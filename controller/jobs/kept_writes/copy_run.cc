#include "controller/jobs/kept_writes/copy_run.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <memory>

#include "controller/opensearch/observe.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::jobs {
namespace {

using opensearch::At;

constexpr Millis kCheckInterval{2'000};

Status CheckDisks(opensearch::RestClient& live, const rollout::Watermark& watermark) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(live,
              {.path = "/_nodes/data:true/stats/fs?filter_path=nodes.*.name,nodes.*.fs.total"}));
  for (const nlohmann::json& node : At(stats, {"nodes"})) {
    const double total = opensearch::Number(At(node, {"fs", "total", "total_in_bytes"}));
    // The margin is what can be written until the next check.
    const double margin = std::min(total / 50, static_cast<double>(1 << 30));
    if (watermark.IsReached(
            total, opensearch::Number(At(node, {"fs", "total", "available_in_bytes"})) - margin))
      return FailedPrecondition("the disk of " + opensearch::Text(At(node, {"name"})) +
                                " is near its high watermark; free space there");
  }
  return OkStatus();
}

uint64_t DocumentsDone(const KeptIndexes& results) {
  uint64_t done = 0;
  for (const auto& [name, result] : results) done += HandledDocuments(result) + result.deleted();
  return done;
}

void AddResult(const control::v1::KeptIndex& more, control::v1::KeptIndex* sum) {
  sum->set_created(sum->created() + more.created());
  sum->set_updated(sum->updated() + more.updated());
  sum->set_deleted(sum->deleted() + more.deleted());
  if (!more.reason().empty()) NoteNotKept(more.reason(), more.not_kept(), more.can_retry(), sum);
}

}  // namespace

CopyWait WithStallLimit(CopyWait wait, std::function<std::chrono::steady_clock::time_point()> now) {
  auto last_step = std::make_shared<std::atomic<std::chrono::steady_clock::time_point>>(now());
  return [wait = std::move(wait), now = std::move(now), last_step](Millis delay) {
    if (delay == Millis(0)) *last_step = now();
    const auto left =
        std::chrono::ceil<Millis>(last_step->load() + rollout::kLongestCopyStall - now());
    if (left > Millis(0)) return wait(std::min(delay, left));
    return FailedPrecondition("the copy has made no progress for " +
                              FormatDuration(rollout::kLongestCopyStall));
  };
}

CopyRun::CopyRun(const CopyJob& job) : job_(job) {
  job_.plan.live->RepeatWhileBusy(std::bind_front(&CopyRun::Wait, this));
}

CopyRun::~CopyRun() { job_.plan.live->RepeatWhileBusy(nullptr); }

Status CopyRun::Wait(Millis delay) {
  job_.retained.KeepAlive();
  Status waited = job_.wait(delay);
  Stop(waited).IgnoreError();
  return waited;
}

Status CopyRun::Stop(const Status& error) {
  const std::scoped_lock lock(mutex_);
  stop_.Update(error);
  return stop_;
}

Status CopyRun::GoOn(Millis delay) {
  DROVER_RETURN_IF_ERROR(Stop(OkStatus()));
  DROVER_RETURN_IF_ERROR(Wait(delay));
  {
    const std::scoped_lock lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (now < next_check_ || delay > Millis(0) || total == 0) return OkStatus();
    next_check_ = now + kCheckInterval;
    uint64_t done = DocumentsDone(results);
    for (const auto& [host, documents] : done_by_host_) done += documents;
    job_.progress(index_, std::min(done, total), total);
  }
  return Stop(CheckDisks(*job_.plan.live, job_.plan.watermark));
}

Status CopyRun::ForEachShard(ShardsToCopy shards,
                             const std::function<Status(const std::string&, const ChangedShard&,
                                                        const StatusOr<NodeAccess>&)>& copy) {
  std::ranges::stable_sort(shards, {}, [this](const auto& one) {
    return std::pair(!job_.retained.IsOpen(one.second.node), one.second.node);
  });
  for (const auto& [name, shard] : shards) {
    {
      const std::scoped_lock lock(mutex_);
      index_ = name;
    }
    const StatusOr<NodeAccess> access = job_.retained.Open(shard.node, name);
    if (!job_.retained.IsOpen(shard.node)) return access.status();
    DROVER_RETURN_IF_ERROR(copy(name, shard, access));
  }
  return OkStatus();
}

Status CopyRun::ForEachShardByHost(const ShardsToCopy& shards, const HostStep& copy) {
  std::map<std::string, ShardsToCopy> by_host;
  for (const auto& one : shards) by_host[job_.retained.HostOf(one.second.node)].push_back(one);
  const auto work = [&](const std::string& host) {
    KeptIndexes own;
    bool follows = false;  // another thread, whose error says more
    const CopyWait go_on = [&](Millis delay) {
      {
        const std::scoped_lock lock(mutex_);
        follows = !stop_.ok();
        done_by_host_[host] = DocumentsDone(own);
      }
      return GoOn(delay);
    };
    const auto step = [&](const auto&... shard) { return copy(shard..., &own, go_on); };
    const Status ended = ForEachShard(by_host.at(host), step);
    Stop(ended).IgnoreError();
    return std::pair(std::move(own), follows ? OkStatus() : ended);
  };
  std::vector<std::future<std::pair<KeptIndexes, Status>>> threads;
  threads.reserve(by_host.size());
  // The first runs in this thread, whose requests can be canceled.
  for (const auto& [host, unused] : by_host)
    threads.push_back(
        std::async(threads.empty() ? std::launch::deferred : std::launch::async, work, host));
  for (const auto& thread : threads) thread.wait();
  Status status;
  for (auto& thread : threads) {
    const auto [own, ended] = thread.get();
    for (const auto& [name, result] : own) AddResult(result, &results[name]);
    status.Update(ended);
  }
  status.Update(Stop(OkStatus()));
  done_by_host_.clear();
  return status;
}

bool CopyRun::IsEndedBy(const Status& error) const {
  const std::scoped_lock lock(mutex_);
  return !error.ok() && (!stop_.ok() || error.code() == StatusCode::kUnavailable ||
                         error.code() == StatusCode::kAborted);
}

Status CopyRun::Explain(const Status& error) const {
  const std::scoped_lock lock(mutex_);
  return error.ok() || stop_.ok() ? error : MakeStatus(stop_.code(), Message(error));
}

}  // namespace drover::jobs
