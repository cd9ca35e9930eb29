#include "controller/cli/render/format.h"

#include <algorithm>
#include <cstdio>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

// The word of an enum value without the enum's prefix, spaces for underscores.
std::string Word(const std::string& name, const std::string& prefix) {
  return Replaced(Replaced(name, prefix, ""), "_", " ");
}

}  // namespace

Millis Span(Time earlier, Time later) { return std::max(Millis(0), later - earlier); }

std::string LeftWords(const google::protobuf::Duration& left, const View& view) {
  const Time as_of = view.as_of == Time{} ? view.now : view.as_of;
  const Millis now = ToMillis(left) - Span(as_of, view.now);
  return now > Millis(0) ? "about " + FormatClock(now) + " left" : "";
}

std::string Ago(const google::protobuf::Timestamp& t, Time now) {
  if (t.seconds() == 0) return "-";
  const Millis span = Span(ToTime(t), now);
  if (span < Millis(1000)) return "now";
  const long long seconds = span.count() / 1000;
  if (seconds < 120) return std::to_string(seconds) + " s ago";
  if (seconds < 2 * 3600) return std::to_string(seconds / 60) + " min ago";
  if (seconds < 2 * 86400) return std::to_string(seconds / 3600) + " h ago";
  return std::to_string(seconds / 86400) + " d ago";
}

std::string Moment(const google::protobuf::Timestamp& t, Time now) {
  if (t.seconds() == 0) return "-";
  const std::string text = FormatTime(ToTime(t));
  const std::string clock = text.substr(11, 8) + "Z";
  if (text.substr(0, 10) == FormatTime(now).substr(0, 10)) return clock;
  return text.substr(0, 10) + " " + clock;
}

std::string Brief(Millis d) {
  std::string text = FormatDuration(d);
  const size_t zero = text.find(".0 s");
  if (zero != std::string::npos) text.erase(zero, 2);
  // "120 min" and "60 s" read better in the next unit, where nothing is lost.
  const long long seconds = d.count() / 1000;
  if (seconds > 0 && seconds < 120 && seconds % 60 == 0) {
    text = std::to_string(seconds / 60) + " min";
  }
  return text;
}

std::string FormatBytes(uint64_t bytes) {
  static const char* const kUnits[] = {"B", "kB", "MB", "GB", "TB", "PB"};
  double value = static_cast<double>(bytes);
  size_t unit = 0;
  while (value >= 999.5 && unit + 1 < std::size(kUnits)) {
    value /= 1000;
    ++unit;
  }
  char text[32];
  std::snprintf(text, sizeof(text), unit > 0 && value < 9.95 ? "%.1f %s" : "%.0f %s", value,
                kUnits[unit]);
  return text;
}

std::string ImageTag(const std::string& reference) {
  const size_t digest = reference.find('@');
  const std::string name = reference.substr(0, digest);
  const size_t slash = name.rfind('/');
  const size_t colon = name.rfind(':');
  if (colon != std::string::npos && (slash == std::string::npos || colon > slash)) {
    return name.substr(colon + 1);
  }
  if (digest == std::string::npos) return name.empty() ? "" : "latest";
  const size_t hex = reference.find(':', digest);
  return "@" + reference.substr(hex == std::string::npos ? digest + 1 : hex + 1, 12);
}

std::string RoleWords(const google::protobuf::RepeatedPtrField<std::string>& roles) {
  std::vector<std::string> words;
  const auto has = [&](const char* role) {
    return std::find(roles.begin(), roles.end(), role) != roles.end();
  };
  if (has("data")) words.emplace_back("data");
  if (has("cluster_manager") || has("master") || has("manager")) words.emplace_back("manager");
  if (words.empty() && has("ingest")) words.emplace_back("ingest");
  if (words.empty() && !roles.empty()) words.push_back(Sanitize(roles.Get(0)));
  return Joined(words, ",");
}

std::string LabelWords(const google::protobuf::Map<std::string, std::string>& labels) {
  std::vector<std::string> words;
  for (const auto& [name, value] : labels) words.push_back(Sanitize(name + "=" + value));
  std::sort(words.begin(), words.end());
  return Joined(words, ",");
}

std::string MemberName(const v1::MemberRef& member) {
  if (member.has_display_name()) return Sanitize(member.display_name());
  if (!member.name().empty()) return Sanitize(member.name());
  return Sanitize(member.host() + "/" + member.service());
}

std::string KindWord(v1::RolloutKind kind) {
  return Lower(Word(v1::RolloutKind_Name(kind), "ROLLOUT_KIND_"));
}

std::string StrategyWord(v1::Strategy strategy) {
  return Lower(Word(v1::Strategy_Name(strategy), "STRATEGY_"));
}

std::string StateWord(v1::RolloutState state) {
  // "RESTORING" would suggest a snapshot restore.
  if (state == v1::ROLLOUT_STATE_RESTORING) return "CLEANING UP";
  return Word(v1::RolloutState_Name(state), "ROLLOUT_STATE_");
}

std::string StepWord(v1::MemberState state) {
  switch (state) {
    case v1::MEMBER_STATE_PENDING:
      return "waiting to stop";
    case v1::MEMBER_STATE_FREEZE:
      return "preparing to stop";
    case v1::MEMBER_STATE_FLUSH:
      return "flushing";
    case v1::MEMBER_STATE_STOP:
      return "stopping";
    case v1::MEMBER_STATE_LEFT:
      return "leaving the cluster";
    case v1::MEMBER_STATE_HELD:
      return "held down";
    case v1::MEMBER_STATE_COPY:
      return "backing up or restoring its data";
    case v1::MEMBER_STATE_SET_IMAGE:
      return "setting its image";
    case v1::MEMBER_STATE_UP:
      return "starting";
    case v1::MEMBER_STATE_JOINED:
      return "waiting to join";
    case v1::MEMBER_STATE_THAW:
      return "re-enabling replica allocation";
    case v1::MEMBER_STATE_RECOVERED:
      return "recovering";
    default:
      return "in state " + Word(v1::MemberState_Name(state), "MEMBER_STATE_");
  }
}

std::string ColumnWord(v1::Column column) { return Word(v1::Column_Name(column), "COLUMN_"); }

bool HasEnded(v1::RolloutState state) {
  return state == v1::ROLLOUT_STATE_SUCCEEDED || state == v1::ROLLOUT_STATE_FAILED ||
         state == v1::ROLLOUT_STATE_ABORTED || state == v1::ROLLOUT_STATE_ROLLED_BACK;
}

Line StateBadge(v1::RolloutState state) {
  const std::string word = StateWord(state);
  switch (state) {
    case v1::ROLLOUT_STATE_SUCCEEDED:
      return Line("✔ " + word, Tone::kGood);
    case v1::ROLLOUT_STATE_FAILED:
      return Line("✖ " + word, Tone::kBad);
    case v1::ROLLOUT_STATE_ABORTED:
      return Line("■ " + word, Tone::kBad);
    case v1::ROLLOUT_STATE_ROLLED_BACK:
      return Line("↩ " + word, Tone::kWarn);
    case v1::ROLLOUT_STATE_PAUSED:
      return Line("‖ " + word, Tone::kWarn);
    case v1::ROLLOUT_STATE_PLANNED:
      return Line("· " + word, Tone::kDim);
    default:
      return Line("◷ " + word, Tone::kBusy);
  }
}

Line StateBadge(const v1::Rollout& rollout) {
  if (rollout.state() == v1::ROLLOUT_STATE_ROLLED_BACK && !rollout.reverts().empty())
    return Line("↪ REVERTED", Tone::kWarn);
  if (rollout.state() != v1::ROLLOUT_STATE_SUCCEEDED || rollout.problems().empty()) {
    return StateBadge(rollout.state());
  }
  return Line("! " + StateWord(rollout.state()) + " with problems", Tone::kWarn);
}

Line HealthWord(const std::string& health) {
  const Tone tone = health == "green"    ? Tone::kGood
                    : health == "yellow" ? Tone::kWarn
                    : health == "red"    ? Tone::kBad
                                         : Tone::kPlain;
  return Line(health.empty() ? "-" : Sanitize(health), tone);
}

std::string Versions(const std::string& from, const std::string& to) {
  if (from.empty() || from == to) return Sanitize(to);
  if (to.empty()) return Sanitize(from);
  return Sanitize(from) + " → " + Sanitize(to);
}

}  // namespace drover::cli
