#include "web/notify/notice.h"

#include <fnmatch.h>

#include <algorithm>
#include <string_view>

namespace drover::web::notify {
namespace {

// Of a message that piled up; how many more there are is said.
constexpr size_t kMostInWords = 20;
// Teams refuses more than 28 KB, with all that is around each line.
constexpr size_t kMostText = 8'000;

// Marks that part lines or turn the direction of what follows, as names may hold them.
bool TurnsText(std::string_view rest) {
  if (rest.starts_with("\xe2\x80") && rest.size() > 2) {
    const auto last = static_cast<unsigned char>(rest[2]);
    return last == 0x8e || last == 0x8f || (last >= 0xa8 && last <= 0xae);
  }
  if (!rest.starts_with("\xe2\x81") || rest.size() < 3) return false;
  const auto last = static_cast<unsigned char>(rest[2]);
  return last >= 0xa6 && last <= 0xa9;
}

std::string Filled(const std::string& text, const Fleet& fleet, const Notice& notice,
                   const Escape& escape) {
  // A template without the summary would read like a new problem.
  std::string filled =
      notice.resolved && text.find("{summary}") == std::string::npos ? "Resolved: " : "";
  for (size_t at = 0; at < text.size();) {
    const size_t end = text[at] == '{' ? text.find('}', at) : std::string::npos;
    const std::string name = end == std::string::npos ? "" : text.substr(at + 1, end - at - 1);
    std::string value;
    if (name == "cluster") value = notice.cluster.empty() ? fleet.name : notice.cluster;
    if (name == "summary") value = notice.summary;
    if (name == "reason") value = notice.reason;
    if (name == "link") value = LinkOf(fleet, notice);
    const bool known =
        std::find(kPlaceholders.begin(), kPlaceholders.end(), name) != kPlaceholders.end();
    filled += known ? escape(OneLine(value)) : std::string(1, text[at]);
    at = known ? end + 1 : at + 1;
  }
  return filled;
}

std::string UsualWords(const Fleet& fleet, const Notice& notice, bool brief, const Escape& escape) {
  std::string text = escape(OneLine(notice.summary));
  if (!notice.reason.empty()) text += (brief ? ": " : "\n") + escape(OneLine(notice.reason));
  if (brief) return text;
  for (const Choice& choice : notice.choices) {
    text += "\n- " + escape(OneLine(choice.text)) + "  " + escape(OneLine(choice.command));
  }
  text += "\n" + escape(LinkOf(fleet, notice));
  // Last, where the text may be cut.
  for (const std::string& line : notice.log_lines) text += "\n| " + escape(OneLine(line));
  return text;
}

}  // namespace

bool Message::NeedsYou() const {
  return std::any_of(notices.begin(), notices.end(), [](const Notice& n) { return n.needs_you; });
}

std::string Message::Title() const {
  if (notices.size() == 1) return OneLine(notices.front().summary, 200);
  const auto needed = std::count_if(notices.begin(), notices.end(),
                                    [](const Notice& notice) { return notice.needs_you; });
  const bool resolved = std::ranges::all_of(notices, &Notice::resolved);
  if (needed == 0)
    return std::to_string(notices.size()) + (resolved ? " problems are resolved" : " updates");
  return std::to_string(needed) +
         (needed == 1 ? " problem needs attention" : " problems need attention");
}

std::string Cut(const std::string& text, size_t most) {
  if (text.size() <= most) return text;
  size_t end = most;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return text.substr(0, end) + "…";
}

std::string OneLine(const std::string& text, size_t most) {
  std::string line;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    const bool turns = TurnsText(std::string_view(text).substr(i));
    if (turns) i += 2;
    const bool control = turns || byte < 0x20 || byte == 0x7f;
    if (control && (line.empty() || line.back() == ' ')) continue;
    line += control ? ' ' : text[i];
  }
  return Cut(line, most);
}

std::string LinkOf(const Fleet& fleet, const Notice& notice) {
  return fleet.page + (notice.place.empty() ? "/" : "/#/" + notice.place);
}

std::string TextOf(const Fleet& fleet, const Target& target, const Message& message,
                   const Escape& escape) {
  const size_t count = message.notices.size();
  const bool many = count > 1;
  std::string text = many ? escape(message.Title()) : "";
  for (size_t i = 0; i < std::min(count, kMostInWords); ++i) {
    const Notice& notice = message.notices[i];
    text += (text.empty() ? "" : "\n") +
            (target.text.empty() ? (many ? "- " : "") + UsualWords(fleet, notice, many, escape)
                                 : Filled(target.text, fleet, notice, escape));
  }
  if (count > kMostInWords) text += "\n… and " + std::to_string(count - kMostInWords) + " more";
  text = Cut(text, kMostText);
  if (many) text += "\n" + escape(fleet.page + "/");
  return text;
}

bool Fits(const std::vector<std::string>& patterns, const std::string& cluster) {
  return patterns.empty() || cluster.empty() ||
         std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
           return ::fnmatch(pattern.c_str(), cluster.c_str(), 0) == 0;
         });
}

bool Fits(const std::vector<std::string>& patterns, const Notice& notice) {
  const auto fits = [&](const std::string& cluster) { return Fits(patterns, cluster); };
  if (notice.clusters.empty() && notice.related.empty()) return fits(notice.cluster);
  return std::ranges::any_of(notice.clusters, fits) || std::ranges::any_of(notice.related, fits);
}

}  // namespace drover::web::notify
