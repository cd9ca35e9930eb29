#include "controller/cli/render/service_names.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>

#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

// Whether `length` bytes at `at` are a word of a sentence, and not something to be pasted.
bool IsWordOfProse(const std::string& text, size_t at, size_t length) {
  if (std::isalnum(static_cast<unsigned char>(text[at + length])) != 0) return false;
  std::string before = text.substr(0, at);
  before = WithCommandsAsWords(before.substr(before.rfind('\n') + 1));
  if (before.empty()) return true;
  if (!before.ends_with(' ') && !before.ends_with('(')) return false;
  before.pop_back();
  const bool follows_option = before.substr(before.rfind(' ') + 1).starts_with("--");
  return !follows_option && std::ranges::count(before, '`') % 2 == 0;
}

}  // namespace

View WithServiceNames(View view, const std::map<std::string, std::string>& services) {
  view.rewrite = [services, first = view.rewrite](const std::string& given) {
    std::string text = first ? first(given) : given;
    for (const auto& [name, service] : services) {
      for (size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
        if (IsWordOfProse(text, at, name.size())) text.replace(at, name.size(), Sanitize(service));
      }
    }
    return text;
  };
  return view;
}

View WithoutInternalNames(View view) {
  view.rewrite = [first = view.rewrite](const std::string& given) {
    static const LazyRE2 kTier = {R"( \(tier \d\))"};
    static const LazyRE2 kAgentAddress = {
        R"(agent\+https?://([^/ ]+)/[^/ ]+/([^/: ]+):\d+($|[^/\d]))"};
    std::string text = first ? first(given) : given;
    RE2::GlobalReplace(&text, *kTier, "");
    RE2::GlobalReplace(&text, *kAgentAddress, R"(\2 on \1\3)");
    return text;
  };
  return view;
}

View WithClusterNames(View view, const std::map<std::string, std::string>& rollouts) {
  view.rewrite = [rollouts, last = view.rewrite](std::string text) {
    for (const auto& [cluster, id] : rollouts) {
      if (id.empty() || cluster.empty() || text.find(id) == std::string::npos) continue;
      RE2::GlobalReplace(&text, "(drover rollout [a-z-]+ )" + RE2::QuoteMeta(id) + R"(\b)",
                         R"(\1)" + cluster);
    }
    return last ? last(text) : text;
  };
  return view;
}

}  // namespace drover::cli
