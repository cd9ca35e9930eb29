#include "agent/compose/inspection/log_reader.h"

#include <algorithm>
#include <thread>
#include <vector>

#include "agent/compose/project/outcome.h"
#include "common/base/words.h"
#include "common/rpc/limits.h"

namespace drover::agent {
namespace {

using std::chrono::steady_clock;

constexpr Millis kLogTimeout{60'000};
constexpr Millis kFollowSlice{60LL * 60 * 1000};
constexpr Millis kReattachPause{500};
constexpr size_t kMaxLogBytes = size_t{1024} * 1024;
constexpr size_t kMaxLogLineBytes = size_t{8} * 1024;

// The last `wanted` lines of `bytes`, the newest within the byte limits.
v1::LogTail TailOf(const std::string& bytes, size_t wanted, bool cut) {
  std::vector<std::string> lines;
  for (std::string line : SplitLines(bytes)) {
    if (!line.empty() && line.back() == '\r') line.pop_back();
    lines.push_back(ValidUtf8(line.substr(0, kMaxLogLineBytes)));
  }
  size_t first = lines.size();
  size_t size = 0;
  while (first > 0 && lines.size() - first < wanted && size < kMaxLogBytes) {
    size += lines[--first].size();
  }
  v1::LogTail tail;
  tail.set_truncated(cut || first > 0);
  for (size_t i = first; i < lines.size(); ++i) tail.add_lines(std::move(lines[i]));
  return tail;
}

}  // namespace

StatusOr<v1::LogTail> LogReader::ReadLogTail(const v1::TailLog& query) {
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail container,
                          parts_.catalog->FindContainer(query.project(), query.service()));
  const uint32_t limit = rpc::kMaxLogLines;
  const uint32_t wanted = query.lines() == 0 ? limit : std::min(query.lines(), limit);
  std::string bytes;
  bool cut = false;
  // Older Engines note the time after the process has begun. The runs of a restart policy belong
  // to one start.
  constexpr Millis kNotedLate{500};
  const bool is_limited =
      query.last_start() && container.restart_count == 0 && container.started_at != Time{};
  const Time since = is_limited ? container.started_at - kNotedLate : Time{};
  // One line more than wanted tells whether there are older ones.
  DROVER_RETURN_IF_ERROR(parts_.engine->ReadLog(container, wanted + 1, /*follow=*/false, since,
                                                {steady_clock::now() + kLogTimeout},
                                                [&bytes, &cut](const std::string& piece) {
                                                  bytes += piece;
                                                  if (bytes.size() > 2 * kMaxLogBytes) {
                                                    bytes.erase(0, bytes.size() - kMaxLogBytes);
                                                    cut = true;
                                                  }
                                                  return true;
                                                }));
  return TailOf(bytes, wanted, cut);
}

// Follows the service rather than one container: after a recreate it goes on with the new one.
Status LogReader::FollowLog(const v1::TailLog& request, const StopRequest& stop,
                            const std::function<bool(const std::string& bytes)>& sink) {
  uint32_t lines = std::min<uint32_t>(request.lines(), rpc::kMaxLogLines);
  std::string followed;
  Time since{};
  bool wanted = true;
  const auto forward = [&](const std::string& bytes) {
    for (size_t at = 0; wanted && at < bytes.size(); at += rpc::kMaxOutputChunkBytes) {
      wanted = sink(bytes.substr(at, rpc::kMaxOutputChunkBytes));
    }
    return wanted;
  };
  while (wanted && !stop.canceled.load()) {
    const StatusOr<ContainerDetail> container =
        parts_.catalog->FindContainer(request.project(), request.service());
    if (!container.ok() && followed.empty()) return container.status();
    const bool go_on =
        container.ok() && (container->id != followed || container->state == "running");
    if (go_on) {
      if (container->id != followed && !followed.empty()) {
        lines = rpc::kMaxLogLines;
        since = Time{};
      }
      followed = container->id;
      const Time attached = parts_.clock->Now();
      const Status status =
          parts_.engine->ReadLog(*container, lines, /*follow=*/true, since,
                                 {steady_clock::now() + kFollowSlice, &stop.canceled}, forward);
      if (status.code() == StatusCode::kAborted) break;
      since = std::max(attached, parts_.clock->Now() - Millis(10));
      lines = rpc::kMaxLogLines;
    }
    if (wanted && !stop.canceled.load()) std::this_thread::sleep_for(kReattachPause);
  }
  return OkStatus();
}

}  // namespace drover::agent
