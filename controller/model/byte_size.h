// Sizes as OpenSearch's settings spell them.
#ifndef DROVER_CONTROLLER_MODEL_BYTE_SIZE_H_
#define DROVER_CONTROLLER_MODEL_BYTE_SIZE_H_

#include <optional>
#include <string>
#include <string_view>

namespace drover::rollout {

// "0.85", with or without trailing spaces.
std::optional<double> ParseDecimal(std::string_view text);

// "80gb", "80 GB", "80g": steps of 1024 (OpenSearch, ByteSizeValue).
std::optional<double> ParseBytes(std::string text);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_BYTE_SIZE_H_
