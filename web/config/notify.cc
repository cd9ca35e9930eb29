#include "web/config/notify.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "common/base/files.h"

namespace drover::web {
namespace {

using notify::Question;
using notify::Target;
using notify::TargetType;

constexpr size_t kMostTargets = 50;
constexpr std::string_view kSecretPrefix = "whsec_";
constexpr std::string_view kBase64 =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";
constexpr char kPagerDutyUrl[] = "https://events.pagerduty.com/v2/enqueue";
constexpr char kAddress[] =
    "a URL such as https://change.example/drover; use url_file if it contains a secret";

const std::map<std::string, TargetType>& Types() {
  static const std::map<std::string, TargetType> types = {
      {"webhook", TargetType::kWebhook}, {"slack", TargetType::kSlack},
      {"teams", TargetType::kTeams},     {"ntfy", TargetType::kNtfy},
      {"email", TargetType::kEmail},     {"pagerduty", TargetType::kPagerDuty}};
  return types;
}

bool IsAddress(const std::string& text, const std::vector<std::string_view>& schemes) {
  const size_t colon = text.find("://");
  if (colon == std::string::npos || text.find_first_of(" \t\r\n") != std::string::npos)
    return false;
  const std::string host = text.substr(colon + 3, text.find('/', colon + 3) - colon - 3);
  return !host.empty() && host.find('@') == std::string::npos &&
         std::find(schemes.begin(), schemes.end(), text.substr(0, colon)) != schemes.end();
}

bool IsWebAddress(const std::string& text) { return IsAddress(text, {"http", "https"}); }

// Who can put himself in between could say "go".
bool IsTrustedAddress(const std::string& text) {
  return IsWebAddress(text) &&
         (text.starts_with("https://") || text.starts_with("http://127.0.0.1:") ||
          text.starts_with("http://localhost:"));
}

// It becomes a part of a mail's head.
bool IsMailAddress(const std::string& text) {
  const size_t at = text.find('@');
  return at != 0 && at != std::string::npos && at + 1 < text.size() &&
         std::all_of(text.begin(), text.end(), [](char c) {
           return c > ' ' && c < 0x7f &&
                  std::string_view("<>,;:\"()[]\\").find(c) == std::string_view::npos;
         });
}

bool IsPattern(const std::string& text) { return !text.empty(); }

// 24 to 64 bytes, as Standard Webhooks has them.
bool IsSigningSecret(const std::string& text) {
  const std::string rest = text.substr(std::min(kSecretPrefix.size(), text.size()));
  return text.starts_with(kSecretPrefix) && rest.size() >= 32 && rest.size() <= 88 &&
         rest.size() % 4 == 0 && rest.find_first_not_of(kBase64) == std::string::npos;
}

Set SigningSecrets(const ValueReader& reader, std::vector<std::string>* secrets,
                   const std::string& name) {
  return [&reader, secrets, name](const YAML::Node& node) -> Status {
    if (!node.IsScalar() || node.Scalar().empty()) return reader.Wrong(node, name, "a file's path");
    auto lines = ReadSecretLines(reader.Beside(node.Scalar()));
    if (!lines.ok()) return Annotate(lines.status(), reader.Where(node.Mark()) + ": " + name);
    if (lines->empty() || lines->size() > 2 ||
        !std::all_of(lines->begin(), lines->end(), IsSigningSecret)) {
      return reader.Wrong(node, name,
                          "a file with one secret, or two on two lines during a rotation; "
                          "create one with: echo whsec_$(openssl rand -base64 32)");
    }
    *secrets = std::move(*lines);
    return OkStatus();
  };
}

Set One(const ValueReader& reader, std::string* text, const std::string& name,
        const std::string& expected, const IsGood& is_good) {
  return [&reader, text, name, expected, is_good](const YAML::Node& node) {
    if (!node.IsScalar() || !is_good(node.Scalar())) return reader.Wrong(node, name, expected);
    *text = node.Scalar();
    return OkStatus();
  };
}

// One from a file may have a user and a password in it.
Set SecretAddress(const ValueReader& reader, std::string* url) {
  return [&reader, url](const YAML::Node& node) {
    DROVER_RETURN_IF_ERROR(reader.SecretLine(url, "notify.url_file")(node));
    const bool good = (url->starts_with("https://") || url->starts_with("http://")) &&
                      url->find_first_of(" \t") == std::string::npos;
    return good ? OkStatus()
                : reader.Wrong(node, "notify.url_file", "a file with an address: https://…");
  };
}

// The first "{word}" that stands for nothing; empty where there is none.
std::string UnknownPlaceholder(const std::string& text) {
  for (size_t at = text.find('{'); at != std::string::npos; at = text.find('{', at + 1)) {
    const size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", at + 1);
    if (end == std::string::npos || text[end] != '}' || end == at + 1) continue;
    std::string name = text.substr(at + 1, end - at - 1);
    if (std::find(notify::kPlaceholders.begin(), notify::kPlaceholders.end(), name) ==
        notify::kPlaceholders.end()) {
      return name;
    }
  }
  return "";
}

Set Template(const ValueReader& reader, std::string* text) {
  return [&reader, text](const YAML::Node& node) -> Status {
    DROVER_RETURN_IF_ERROR(reader.Text(text, "notify.text")(node));
    const std::string unknown = UnknownPlaceholder(*text);
    if (unknown.empty()) return OkStatus();
    std::string known;
    for (const std::string_view name : notify::kPlaceholders) {
      known += (known.empty() ? "{" : ", {") + std::string(name) + "}";
    }
    return InvalidArgument(reader.Where(node.Mark()) + ": notify.text: {" + unknown +
                           "} is not a placeholder; expected " + known);
  };
}

Set Tell(const ValueReader& reader, bool* all) {
  return [&reader, all](const YAML::Node& node) {
    const std::string word = node.IsScalar() ? node.Scalar() : "";
    if (word != "all" && word != "needs-you") {
      return reader.Wrong(node, "notify.tell", "needs-you or all");
    }
    *all = word == "all";
    return OkStatus();
  };
}

Set StartTlsMode(const ValueReader& reader, notify::StartTls* mode) {
  return [&reader, mode](const YAML::Node& node) {
    const std::map<std::string, notify::StartTls> modes = {
        {"auto", notify::StartTls::kAuto},
        {"required", notify::StartTls::kRequired},
        {"off", notify::StartTls::kOff}};
    const auto found = modes.find(node.IsScalar() ? node.Scalar() : "");
    if (found == modes.end()) return reader.Wrong(node, "notify.starttls", "auto, required or off");
    *mode = found->second;
    return OkStatus();
  };
}

Set CaFile(const ValueReader& reader, std::string* path) {
  return [&reader, path](const YAML::Node& node) -> Status {
    DROVER_RETURN_IF_ERROR(reader.Path(path, "notify.ca_file")(node));
    const auto pem = ReadFile(*path);
    if (!pem.ok()) return Annotate(pem.status(), reader.Where(node.Mark()) + ": notify.ca_file");
    if (pem->find("CERTIFICATE-----") != std::string::npos) return OkStatus();
    return reader.Wrong(node, "notify.ca_file", "a file with PEM certificates");
  };
}

void AddMailKeys(const ValueReader& reader, Target* target, std::map<std::string, Set>* keys) {
  (*keys)["server"] =
      One(reader, &target->url, "notify.server", "smtps://mail.example or smtp://mail.example",
          [](const std::string& text) {
            return IsAddress(text, {"smtp", "smtps"});
          });
  (*keys)["to"] = reader.List(&target->to, "notify.to", "mail addresses", IsMailAddress);
  (*keys)["from"] = One(reader, &target->from, "notify.from", "a mail address", IsMailAddress);
  (*keys)["starttls"] = StartTlsMode(reader, &target->starttls);
  (*keys)["user"] = reader.Text(&target->user, "notify.user");
  (*keys)["password_file"] = reader.SecretLine(&target->password, "notify.password_file");
}

// What each kind takes beside what all take.
void AddKeys(const ValueReader& reader, Target* target, std::map<std::string, Set>* keys) {
  if (target->type == TargetType::kEmail) return AddMailKeys(reader, target, keys);
  if (target->type == TargetType::kPagerDuty) {
    target->url = kPagerDutyUrl;
    (*keys)["url"] = One(reader, &target->url, "notify.url",
                         "an https URL, or an http URL on localhost", IsTrustedAddress);
    (*keys)["routing_key_file"] = reader.SecretLine(&target->token, "notify.routing_key_file");
    return;
  }
  (*keys)["url_file"] = SecretAddress(reader, &target->url);
  // Whoever has the address of these two may write there: it is a secret.
  if (target->type == TargetType::kSlack || target->type == TargetType::kTeams) return;
  (*keys)["url"] = One(reader, &target->url, "notify.url", kAddress, IsWebAddress);
  if (target->type == TargetType::kNtfy) {
    (*keys)["token_file"] = reader.SecretLine(&target->token, "notify.token_file");
  } else {
    (*keys)["secret_file"] = SigningSecrets(reader, &target->secrets, "notify.secret_file");
  }
}

Status Complete(const ValueReader& reader, const YAML::Node& node, Target* target) {
  if (target->name.empty()) return reader.Wrong(node, "notify", "a name for each target");
  if (target->type == TargetType::kEmail) {
    if (target->url.empty() || target->to.empty()) {
      return reader.Wrong(node, "notify", "server and to for an email target");
    }
    const bool needs_tls =
        !target->password.empty() || !target->ca_file.empty() || target->url.starts_with("smtps:");
    if (target->starttls == notify::StartTls::kOff && needs_tls) {
      return reader.Wrong(node["starttls"], "notify.starttls",
                          "auto or required, because smtps://, password_file and ca_file need TLS");
    }
    if (target->from.empty()) target->from = target->to.front();
    if (target->user.empty()) target->user = target->from;
    return OkStatus();
  }
  if (target->type == TargetType::kPagerDuty) {
    if (target->token.empty())
      return reader.Wrong(node, "notify", "routing_key_file for a PagerDuty target");
    if (target->all)
      return reader.Wrong(node["tell"], "notify.tell",
                          "needs-you, because PagerDuty gets only problems");
  }
  if (target->url.empty()) return reader.Wrong(node, "notify", "url or url_file");
  const std::string url = target->url.substr(0, target->url.find_first_of("?#"));
  const bool topic = url.find('/', url.find("://") + 3) != std::string::npos && url.back() != '/';
  if (target->type == TargetType::kNtfy && !topic) {
    return reader.Wrong(node, "notify", "an address with the topic: https://ntfy.example/drover");
  }
  return OkStatus();
}

Status ReadTarget(const ValueReader& reader, const YAML::Node& node, Target* target) {
  const YAML::Node type = node.IsMap() ? node["type"] : YAML::Node();
  const std::string word = type && type.IsScalar() ? type.Scalar() : "";
  const auto found = Types().find(word);
  if (found == Types().end()) {
    return reader.Wrong(word.empty() ? node : type, "notify.type",
                        "webhook, slack (also for Mattermost), teams, ntfy, email or pagerduty");
  }
  target->type = found->second;
  std::map<std::string, Set> keys = {
      {"name", reader.Name(&target->name, "notify.name")},
      {"type", [](const YAML::Node&) { return OkStatus(); }},
      {"clusters", reader.List(&target->clusters, "notify.clusters", "patterns", IsPattern)},
      {"ca_file", CaFile(reader, &target->ca_file)},
      {"tell", Tell(reader, &target->all)},
      {"text", Template(reader, &target->text)},
      {"log_lines", reader.Flag(&target->log_lines, "notify.log_lines")}};
  AddKeys(reader, target, &keys);
  DROVER_RETURN_IF_ERROR(reader.Map(node, "notify", keys));
  return Complete(reader, node, target);
}

}  // namespace

Status ReadTargets(const ValueReader& reader, const YAML::Node& node,
                   std::vector<Target>* targets) {
  if (!node.IsSequence() || node.size() > kMostTargets) {
    return reader.Wrong(node, "notify", "a list of at most " + std::to_string(kMostTargets));
  }
  for (const YAML::Node& item : node) {
    Target target;
    DROVER_RETURN_IF_ERROR(ReadTarget(reader, item, &target));
    if (std::any_of(targets->begin(), targets->end(),
                    [&](const Target& other) { return other.name == target.name; })) {
      return reader.Wrong(item["name"], "notify.name", "a name that no other target has");
    }
    targets->push_back(std::move(target));
  }
  return OkStatus();
}

Status ReadQuestions(const ValueReader& reader, const YAML::Node& node,
                     std::vector<Question>* questions) {
  if (!node.IsSequence() || node.size() > kMostTargets) {
    return reader.Wrong(node, "ask", "a list of at most " + std::to_string(kMostTargets));
  }
  for (const YAML::Node& item : node) {
    Question question;
    DROVER_RETURN_IF_ERROR(reader.Map(
        item, "ask",
        {{"clusters", reader.List(&question.clusters, "ask.clusters", "patterns", IsPattern)},
         {"url", One(reader, &question.url, "ask.url",
                     "an https address, or an http address on localhost", IsTrustedAddress)},
         {"secret_file", SigningSecrets(reader, &question.secrets, "ask.secret_file")},
         {"every", reader.Span(&question.every, "ask.every")},
         {"until", reader.Span(&question.until, "ask.until")}}));
    // Who can't tell whom a question is from would have to answer anybody.
    if (question.url.empty() || question.secrets.empty()) {
      return reader.Wrong(item, "ask", "url and secret_file for each entry");
    }
    questions->push_back(std::move(question));
  }
  return OkStatus();
}

}  // namespace drover::web
