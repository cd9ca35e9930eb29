#include "controller/jobs/kept_writes/copy_run.h"

#include <algorithm>
#include <atomic>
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
  stop_.Update(waited);
  return waited;
}

Status CopyRun::GoOn(Millis delay) {
  DROVER_RETURN_IF_ERROR(stop_);
  DROVER_RETURN_IF_ERROR(Wait(delay));
  const auto now = std::chrono::steady_clock::now();
  if (now < next_check_ || delay > Millis(0) || total == 0) return OkStatus();
  next_check_ = now + kCheckInterval;
  uint64_t done = 0;
  for (const auto& [name, result] : results) done += HandledDocuments(result) + result.deleted();
  job_.progress(index_, std::min(done, total), total);
  stop_.Update(CheckDisks(*job_.plan.live, job_.plan.watermark));
  return stop_;
}

Status CopyRun::ForEachShard(ShardsToCopy shards,
                             const std::function<Status(const std::string&, const ChangedShard&,
                                                        const StatusOr<NodeAccess>&)>& copy) {
  std::ranges::stable_sort(shards, {}, [this](const auto& one) {
    return std::pair(!job_.retained.IsOpen(one.second.node), one.second.node);
  });
  for (const auto& [name, shard] : shards) {
    index_ = name;
    const StatusOr<NodeAccess> access = job_.retained.Open(shard.node, name);
    if (!job_.retained.IsOpen(shard.node)) return access.status();
    DROVER_RETURN_IF_ERROR(copy(name, shard, access));
  }
  return OkStatus();
}

bool CopyRun::IsEndedBy(const Status& error) const {
  return !error.ok() && (!stop_.ok() || error.code() == StatusCode::kUnavailable ||
                         error.code() == StatusCode::kAborted);
}

Status CopyRun::Explain(const Status& error) const {
  return error.ok() || stop_.ok() ? error : MakeStatus(stop_.code(), Message(error));
}

}  // namespace drover::jobs
