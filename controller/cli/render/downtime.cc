#include "controller/cli/render/downtime.h"

#include <chrono>

#include "common/base/words.h"

namespace drover::cli {

std::string InWholeSeconds(Millis span) {
  return Brief(std::chrono::ceil<std::chrono::seconds>(span));
}

std::string DowntimeTimes(const v1::Rollout& rollout, Time now) {
  const v1::Downtime& down = rollout.summary().downtime();
  if (!down.has_ended_at()) return "";
  // The printed times cover all of it.
  const Time from = std::chrono::floor<std::chrono::seconds>(ToTime(down.began_at()));
  const Time until = std::chrono::ceil<std::chrono::seconds>(ToTime(down.ended_at()));
  const std::string end = Moment(ToTimestamp(until), now);
  if (!down.has_began_at()) return "It was down until " + end + ".";
  return "Search was down for " + Brief(Span(from, until)) + ", from " +
         Moment(down.began_at(), now) + " to " + end + ".";
}

std::string MissedWrites(const v1::Rollout& rollout) {
  const v1::Downtime& down = rollout.summary().downtime();
  if (!down.has_ended_at() || down.written_indexes().empty()) return "";
  return "There were writes to " +
         NearestInWords({down.written_indexes().begin(), down.written_indexes().end()}, "") +
         ". Clients that do not retry have missed those of that time.";
}

}  // namespace drover::cli
