// Validates the approver or ticket ID that is recorded with an approval.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_APPROVER_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_APPROVER_H_

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>

#include "common/base/status.h"

namespace drover::api {

// It appears in events and chat messages, so it must be one line of visible characters.
inline Status CheckApprover(const std::string& by) {
  const bool plain = std::ranges::all_of(by, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view(" ._-@#:/").find(c) != std::string_view::npos;
  });
  if (plain && by.size() <= 64) return OkStatus();
  return InvalidArgument(
      "by must name an approver or ticket, such as CHG0042: at most 64 letters, digits, spaces and "
      "._-@#:/");
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_APPROVER_H_
