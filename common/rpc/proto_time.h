// Converts times and durations to and from Protobuf's. Fractions of a millisecond are dropped.
#ifndef DROVER_COMMON_RPC_PROTO_TIME_H_
#define DROVER_COMMON_RPC_PROTO_TIME_H_

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/timestamp.pb.h>

#include <chrono>
#include <cstdint>

#include "common/base/time.h"

namespace drover {

inline Time ToTime(const google::protobuf::Timestamp& stamp) {
  return FromUnixMillis((stamp.seconds() * 1000) + (stamp.nanos() / 1'000'000));
}

inline Millis ToMillis(const google::protobuf::Duration& duration) {
  return Millis((duration.seconds() * 1000) + (duration.nanos() / 1'000'000));
}

// Its nanoseconds are never negative.
inline google::protobuf::Timestamp ToTimestamp(Time time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  google::protobuf::Timestamp stamp;
  stamp.set_seconds(seconds.time_since_epoch().count());
  stamp.set_nanos(static_cast<int32_t>((time - seconds).count() * 1'000'000));
  return stamp;
}

// Its seconds and nanoseconds have the same sign.
inline google::protobuf::Duration ToDuration(Millis span) {
  google::protobuf::Duration duration;
  duration.set_seconds(span.count() / 1000);
  duration.set_nanos(static_cast<int32_t>(span.count() % 1000 * 1'000'000));
  return duration;
}

}  // namespace drover

#endif  // DROVER_COMMON_RPC_PROTO_TIME_H_
