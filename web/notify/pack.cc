#include "web/notify/pack.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "web/notify/signing.h"

namespace drover::web::notify {
namespace {

using Json = nlohmann::ordered_json;

constexpr char kJsonType[] = "Content-Type: application/json";
constexpr size_t kMaxDedupKey = 255;
// A longer one becomes a file that has to be fetched.
constexpr size_t kMostNtfy = 3'900;
// After an '@' it keeps a word from being a name; nobody sees it.
constexpr char kNoSpace[] = "\u200b";

std::string AsIs(const std::string& text) { return text; }

// Names may be no UTF-8.
std::string Dumped(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

const char* SeverityOf(const Notice& notice) {
  if (!notice.needs_you) return "info";
  return notice.critical ? "critical" : "warning";
}

Json ToJson(const Fleet& fleet, const Notice& notice, bool log_lines) {
  Json choices = Json::array();
  for (const Choice& choice : notice.choices) {
    choices.push_back({{"text", choice.text}, {"command", choice.command}});
  }
  Json json = {{"subject", notice.subject},      {"kind", notice.kind},
               {"needs_you", notice.needs_you},  {"cluster", notice.cluster},
               {"time", FormatTime(notice.at)},  {"summary", notice.summary},
               {"reason", notice.reason},        {"actions", std::move(choices)},
               {"link", LinkOf(fleet, notice)},  {"clusters", notice.clusters},
               {"severity", SeverityOf(notice)}, {"resolved", notice.resolved}};
  if (log_lines) json["log_lines"] = notice.log_lines;
  return json;
}

Json Envelope(const std::string& type, const Fleet& fleet, const Target& target,
              const Message& message) {
  Json notices = Json::array();
  Time at;  // of the newest event, so that a retry has the same body
  for (const Notice& notice : message.notices) {
    at = std::max(at, notice.at);
    notices.push_back(ToJson(fleet, notice, target.log_lines));
  }
  return {{"type", type},
          {"timestamp", FormatTime(at)},
          {"data",
           {{"fleet", fleet.name},
            {"needs_you", message.NeedsYou()},
            {"text", TextOf(fleet, target, message, AsIs)},
            {"notices", std::move(notices)}}}};
}

Outgoing Signed(const std::string& url, const std::vector<std::string>& keys, const std::string& id,
                const Json& json, Time at) {
  Outgoing outgoing;
  outgoing.url = url;
  outgoing.body = Dumped(json);
  outgoing.headers = SignedHeaders(keys, id, at, outgoing.body);
  outgoing.headers.emplace_back(kJsonType);
  return outgoing;
}

// The text of a run is never read as Markdown, that of a TextBlock is.
Json Card(const Fleet& fleet, const Target& target, const Message& message) {
  Json body = Json::array();
  for (const std::string& line : SplitLines(TextOf(fleet, target, message, AsIs) + "\n")) {
    const Json run = {
        {"type", "TextRun"}, {"text", line}, {"weight", body.empty() ? "Bolder" : "Default"}};
    body.push_back({{"type", "RichTextBlock"}, {"inlines", Json::array({run})}});
  }
  const Json open = {{"type", "Action.OpenUrl"},
                     {"title", "Open"},
                     {"url", message.notices.size() == 1 ? LinkOf(fleet, message.notices.front())
                                                         : fleet.page + "/"}};
  return {{"$schema", "http://adaptivecards.io/schemas/adaptive-card.json"},
          {"type", "AdaptiveCard"},
          {"version", "1.4"},
          {"body", std::move(body)},
          {"actions", Json::array({open})}};
}

std::string ForChat(const std::string& text) {
  Json json;
  json["text"] = text;
  json["mrkdwn"] = false;
  return Dumped(json);
}

Json ForTeams(const Fleet& fleet, const Target& target, const Message& message) {
  const Json attachment = {{"contentType", "application/vnd.microsoft.card.adaptive"},
                           {"content", Card(fleet, target, message)}};
  return {{"type", "message"}, {"attachments", Json::array({attachment})}};
}

// As JSON to the server's root: in headers each value would need an escape of its own.
Outgoing ForNtfy(const Fleet& fleet, const Target& target, const Message& message) {
  const std::string url = target.url.substr(0, target.url.find('#'));
  const std::string path = url.substr(0, url.find('?'));
  const std::string query = url.substr(path.size());
  const size_t slash = path.rfind('/');
  Json json = {{"topic", path.substr(slash + 1)},
               {"title", message.Title()},
               {"message", Cut(TextOf(fleet, target, message, AsIs), kMostNtfy)},
               {"priority", message.NeedsYou() ? 4 : 3},
               {"click", message.notices.size() == 1 ? LinkOf(fleet, message.notices.front())
                                                     : fleet.page + "/"}};
  // The body would override the query.
  for (const std::string key : {"priority", "prio", "p", "title", "click"}) {
    if (query.find("?" + key + "=") != std::string::npos ||
        query.find("&" + key + "=") != std::string::npos) {
      json.erase(key.starts_with('p') ? "priority" : key);
    }
  }
  Outgoing outgoing;
  outgoing.url = path.substr(0, slash + 1) + query;
  outgoing.headers = {kJsonType};
  if (!target.token.empty()) outgoing.headers.push_back("Authorization: Bearer " + target.token);
  outgoing.body = Dumped(json);
  return outgoing;
}

// Events API v2 takes one event per request.
Json ForPagerDuty(const Fleet& fleet, const Target& target, const Message& message) {
  const Notice& notice = message.notices.front();
  std::string key = "drover/" + message.source + "/" + notice.subject;
  if (key.size() > kMaxDedupKey) key = crypto::Sha256Hex(key);
  Json event = {{"routing_key", target.token},
                {"event_action", notice.resolved ? "resolve" : "trigger"},
                {"dedup_key", key}};
  if (notice.resolved) return event;
  const std::string summary =
      target.text.empty() ? notice.summary : TextOf(fleet, target, message, AsIs);
  event["payload"] = {{"summary", OneLine(summary.empty() ? notice.summary : summary)},
                      {"source", notice.cluster.empty() ? "drover " + fleet.name : notice.cluster},
                      {"severity", SeverityOf(notice)},
                      {"timestamp", FormatTime(notice.at)},
                      {"class", notice.kind},
                      {"custom_details", ToJson(fleet, notice, target.log_lines)}};
  event["client"] = "Drover";
  if (!fleet.page.empty()) event["client_url"] = LinkOf(fleet, notice);
  return event;
}

Outgoing PackByType(const Fleet& fleet, const Target& target, const Message& message, Time at) {
  Outgoing outgoing;
  outgoing.url = target.url;
  outgoing.headers = {kJsonType};
  switch (target.type) {
    case TargetType::kWebhook:
      return Signed(target.url, target.secrets, message.id,
                    Envelope("drover.notice", fleet, target, message), at);
    case TargetType::kSlack:
      outgoing.body = ForChat(TextOf(fleet, target, message, EscapeForChat));
      return outgoing;
    case TargetType::kTeams:
      outgoing.body = Dumped(ForTeams(fleet, target, message));
      return outgoing;
    case TargetType::kNtfy:
      return ForNtfy(fleet, target, message);
    case TargetType::kPagerDuty:
      outgoing.body = Dumped(ForPagerDuty(fleet, target, message));
      return outgoing;
    case TargetType::kEmail:
      outgoing.headers.clear();
      outgoing.from = target.from;
      outgoing.to = target.to;
      outgoing.user = target.user;
      outgoing.password = target.password;
      outgoing.body = MailText(fleet, target, message, at);
      return outgoing;
  }
  return outgoing;
}

}  // namespace

std::string EscapeForChat(const std::string& text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '&') {
      escaped += "&amp;";
    } else if (c == '<') {
      escaped += "&lt;";
    } else if (c == '>') {
      escaped += "&gt;";
    } else {
      escaped += c;
      // "[text](address)" is a link in Mattermost.
      if (c == '@' || c == ']') escaped += kNoSpace;
    }
  }
  return escaped;
}

Outgoing Pack(const Fleet& fleet, const Target& target, const Message& message, Time at) {
  Outgoing outgoing = PackByType(fleet, target, message, at);
  outgoing.starttls = target.starttls;
  outgoing.ca_file = target.ca_file;
  outgoing.token = target.token;
  return outgoing;
}

Outgoing PackQuestion(const Fleet& fleet, const Question& question, const Message& message,
                      Time until, Time at) {
  Json json = Envelope("drover.question", fleet, Target(), message);
  json["data"]["answer_until"] = FormatTime(until);
  return Signed(question.url, question.secrets, message.id, json, at);
}

}  // namespace drover::web::notify
