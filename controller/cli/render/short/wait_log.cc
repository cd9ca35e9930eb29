#include "controller/cli/render/short/wait_log.h"

#include <chrono>
#include <utility>

#include "controller/cli/render/format.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

// Printed text may be wrapped and indented.
std::string WithoutWhiteSpace(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\n'; });
  return text;
}

}  // namespace

void WaitLog::Remember(const Lines& printed) {
  if (!printed.empty()) printed_ = WithoutWhiteSpace(Print(printed, View()));
}

v1::Rollout WaitLog::Shorten(v1::Rollout rollout, const View& view) {
  const View named = WithServiceNames(view, rollout.members());
  const std::set<std::string> before = std::exchange(shortened_, {});
  const auto is_repeated = [&](const std::string& reason) {
    const std::string shown = WithoutWhiteSpace(named.rewrite(Sanitize(reason)));
    if (shown.empty() || (!before.contains(reason) && printed_.find(shown) == std::string::npos))
      return false;
    shortened_.insert(reason);
    return true;
  };
  const auto shorten = [&](auto& waiter) {
    const v1::Wait& wait = waiter.wait();
    if (wait.fixed_length() || !is_repeated(wait.reason())) return;
    const auto left = std::chrono::ceil<std::chrono::seconds>(ToTime(wait.until()) - view.now);
    waiter.mutable_wait()->set_reason(
        wait.reason().substr(0, wait.reason().find_first_of(":;")) + " as before" +
        (left.count() > 0 ? ", and times out in " + Brief(left) : ""));
  };
  shorten(rollout);
  for (v1::MemberProgress& node : *rollout.mutable_members()) shorten(node);
  for (v1::MemberProgress& companion : *rollout.mutable_companions()) shorten(companion);
  if (is_repeated(rollout.reason())) rollout.set_reason("as before");
  return rollout;
}

}  // namespace drover::cli
