#include "controller/model/byte_size.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace drover::rollout {

std::optional<double> ParseDecimal(std::string_view text) {
  while (text.ends_with(' ')) text.remove_suffix(1);
  double value = 0;
  const auto [rest, error] = std::from_chars(text.begin(), text.end(), value);
  if (error != std::errc() || rest != text.end()) return std::nullopt;
  return value;
}

std::optional<double> ParseBytes(std::string text) {
  constexpr std::string_view kUnits = "kmgtp";
  constexpr double kStep = 1024;
  std::transform(text.begin(), text.end(), text.begin(), [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  });
  if (text.ends_with('b')) text.pop_back();
  if (text.empty()) return std::nullopt;
  const size_t unit = kUnits.find(text.back());
  if (unit == std::string_view::npos) return ParseDecimal(text);
  text.pop_back();
  const std::optional<double> number = ParseDecimal(text);
  if (!number) return std::nullopt;
  return *number * std::pow(kStep, static_cast<double>(unit + 1));
}

}  // namespace drover::rollout
