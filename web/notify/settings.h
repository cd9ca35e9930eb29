// What web.yaml says of notifications and of approval from outside. Plain data; secrets are in here
// as their files have them, and nothing of them is in an error, a log or the state.
#ifndef DROVER_WEB_NOTIFY_SETTINGS_H_
#define DROVER_WEB_NOTIFY_SETTINGS_H_

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.h"

namespace drover::web::notify {

enum class TargetType { kWebhook, kSlack, kTeams, kNtfy, kEmail, kPagerDuty };

// For smtp:// servers. kAuto uses STARTTLS if it is offered, and requires it to send a password.
enum class StartTls { kAuto, kRequired, kOff };

struct Target {
  std::string name;
  TargetType type = TargetType::kWebhook;
  std::string url;                    // an e-mail's server: smtps://mail.example
  std::vector<std::string> secrets;   // that sign: whsec_…; two while one is exchanged
  std::string token;                  // ntfy's, or PagerDuty's routing key
  std::string text;                   // with {placeholders}; empty: the usual words
  std::vector<std::string> clusters;  // patterns; none: every cluster
  bool all = false;                   // also what is only good to know
  bool log_lines = false;
  std::string from, user, password;  // e-mail's
  std::vector<std::string> to;
  StartTls starttls = StartTls::kAuto;
  std::string ca_file;  // empty: the system's trust store
};

// Who is asked whether a rollout may go on.
struct Question {
  std::vector<std::string> clusters;
  std::string url;
  std::vector<std::string> secrets;
  Millis every{30'000};
  Millis until{12LL * 3'600'000};
};

struct Settings {
  std::vector<Target> targets;
  std::vector<Question> questions;
};

// What stands for the words of a notice in Target::text.
inline constexpr std::array<std::string_view, 4> kPlaceholders = {"cluster", "summary", "reason",
                                                                  "link"};

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_SETTINGS_H_
