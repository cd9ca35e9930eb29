// OpenSearch's disk watermarks.
#ifndef DROVER_CONTROLLER_MODEL_WATERMARK_H_
#define DROVER_CONTROLLER_MODEL_WATERMARK_H_

#include <string>
#include <string_view>

#include "controller/model/byte_size.h"
#include "controller/model/observation.h"

namespace drover::rollout {

// What a disk may use, or has to have free.
struct Watermark {
  double used_percent = 100;
  double free_bytes = 0;

  [[nodiscard]] bool IsReached(double total, double free) const {
    return total > 0 && (100 * (total - free) / total >= used_percent || free < free_bytes);
  }
};

// "85%", "0.85" and "80gb", in this order (OpenSearch, DiskThresholdSettings).
inline Watermark ParseWatermark(const std::string& text) {
  constexpr double kDefaultPercent = 85;
  if (text.ends_with('%')) {
    return {
        ParseDecimal(std::string_view(text).substr(0, text.size() - 1)).value_or(kDefaultPercent)};
  }
  if (const auto ratio = ParseDecimal(text); ratio && *ratio <= 1) return {100 * *ratio};
  if (const auto bytes = ParseBytes(text)) return {100, *bytes};
  return {kDefaultPercent};
}

inline std::string HighWatermarkOf(const ClusterObservation& cluster) {
  return cluster.high_disk_watermark.empty() ? "90%" : cluster.high_disk_watermark;
}

inline std::string FloodStageOf(const ClusterObservation& cluster) {
  return cluster.flood_disk_watermark.empty() ? "95%" : cluster.flood_disk_watermark;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_WATERMARK_H_
