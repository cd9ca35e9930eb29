// What people are told, before it has the form of any target.
#ifndef DROVER_WEB_NOTIFY_NOTICE_H_
#define DROVER_WEB_NOTIFY_NOTICE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "web/notify/settings.h"

namespace drover::web::notify {

struct Choice {
  std::string text;     // "Tries os-2 again, after your fix."
  std::string command;  // "drover rollout resume 7f3c9a1e"
};

struct Notice {
  // "rollout 7f3c9a1e": of one subject only the newest notice counts.
  std::string subject;
  std::string kind;  // a stable word: "rollout.paused"
  bool needs_you = false;
  // It is not so any more: who was not told before need not be told now.
  bool over = false;
  bool resolved = false;  // set by a queue: it ends a problem that the target knows of
  bool critical = false;
  std::string cluster;  // if it is about exactly one
  // As in AttentionItem. A notice without any cluster goes to every target.
  std::vector<std::string> clusters, related;
  std::string summary;
  std::string reason;
  std::vector<Choice> choices;
  std::string place;  // on the page: "rollout/7f3c9a1e"
  std::vector<std::string> log_lines;
  Time at;
  int64_t stamp = 0;  // a queue's own
};

// Whose notices these are, and where the page is.
struct Fleet {
  std::string name;
  std::string page;  // "http://prod.localhost:7442"
};

struct Message {
  // The same for each attempt to send the same notices.
  std::string id;
  std::vector<Notice> notices;  // never empty
  // The fleet's name when the open incidents were triggered. PagerDuty needs the same key to
  // resolve one.
  std::string source = {};
  bool NeedsYou() const;
  // One line: the only notice's summary, or how many there are.
  std::string Title() const;
};

// At most `most` bytes of it, and never half a character.
std::string Cut(const std::string& text, size_t most);

// On one line, without control characters, cut.
std::string OneLine(const std::string& text, size_t most = 1000);

std::string LinkOf(const Fleet& fleet, const Notice& notice);

using Escape = std::function<std::string(const std::string&)>;

// The message in words, line by line and no longer than a chat takes it: as `target.text` says it,
// else summary, reason, what can be done and a link. `escape` gets each value and not the
// operator's own text around them.
std::string TextOf(const Fleet& fleet, const Target& target, const Message& message,
                   const Escape& escape);

// Whether one of the patterns ("search-*") fits; none fits everything, and so does a notice of the
// whole fleet.
bool Fits(const std::vector<std::string>& patterns, const std::string& cluster);
bool Fits(const std::vector<std::string>& patterns, const Notice& notice);

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_NOTICE_H_
