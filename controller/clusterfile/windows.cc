#include "controller/clusterfile/windows.h"

#include <re2/re2.h>

#include <algorithm>
#include <optional>

#include "common/base/time_zone.h"
#include "controller/clusterfile/keys.h"
#include "controller/rollout/planning/windows.h"

namespace drover::clusterfile {
namespace {

constexpr int kDay = 24 * 60;
constexpr int kNoTime = -1;

std::vector<int> ReadDays(const YAML::Node& node, const std::string& what, Problems& problems) {
  const std::vector<std::string> names(rollout::kDayNames.begin(), rollout::kDayNames.end());
  const std::string expected = "a list of mon, tue, wed, thu, fri, sat, sun";
  std::vector<int> days;
  for (const YAML::Node& item : ReadList(node, what, expected, problems)) {
    const std::string text = ReadText(item, what, expected, problems);
    if (text.empty()) continue;
    const auto found = std::find(names.begin(), names.end(), text);
    if (found == names.end()) {
      const std::string nearest = Nearest(text.substr(0, 3), names);
      problems.Add(item.Mark(), what + " has \"" + text + "\"; " +
                                    (nearest.empty() ? "expected one of mon, tue, wed, thu, fri, "
                                                       "sat, sun"
                                                     : "did you mean " + nearest + "?"));
      continue;
    }
    days.push_back(static_cast<int>(found - names.begin()));
  }
  std::sort(days.begin(), days.end());
  days.erase(std::unique(days.begin(), days.end()), days.end());
  return days;
}

// Minutes after midnight, at most `last`.
int ReadClock(const YAML::Node& node, const std::string& what, int last, Problems& problems) {
  const std::string expected = "a time such as \"22:00\"";
  const std::string text = ReadText(node, what, expected, problems);
  static const RE2 form("([0-9]{1,2}):([0-5][0-9])");
  int hour = 0;
  int minute = 0;
  if (RE2::FullMatch(text, form, &hour, &minute) && hour * 60 + minute <= last) {
    return hour * 60 + minute;
  }
  if (!text.empty()) problems.Add(node.Mark(), what + " is \"" + text + "\"; expected " + expected);
  return kNoTime;
}

std::string ReadZone(const YAML::Node& node, const std::string& what, Problems& problems) {
  const std::string expected = "a time zone such as Europe/Berlin, or UTC";
  const std::string name = ReadText(node, what, expected, problems);
  if (name.empty() || TimeZone::Load(name).status().code() != StatusCode::kNotFound) return name;
  const std::string nearest = Nearest(name, TimeZone::Names());
  problems.Add(node.Mark(),
               what + " is \"" + name + "\"; " +
                   (nearest.empty() ? "expected " + expected : "did you mean " + nearest + "?"));
  return name;
}

rollout::Window ReadWindow(const YAML::Node& node, const std::string& what, Problems& problems) {
  rollout::Window window{{0, 1, 2, 3, 4, 5, 6}, kNoTime, kNoTime, ""};
  const auto to = [&](const YAML::Node& value) {
    window.to = ReadClock(value, what + ".to", kDay, problems);
  };
  ReadFields(
      node, what,
      {{"days", false,
        [&](const YAML::Node& value) { window.days = ReadDays(value, what + ".days", problems); }},
       {"from", true,
        [&](const YAML::Node& value) {
          window.from = ReadClock(value, what + ".from", kDay - 1, problems);
        }},
       {"to", true, to},
       {"zone", true,
        [&](const YAML::Node& value) { window.zone = ReadZone(value, what + ".zone", problems); }}},
      problems);
  if (window.from != kNoTime && window.from == window.to) {
    problems.Add(node["to"].Mark(), what +
                                        " starts and ends at the same time; for whole days, use "
                                        "from: \"00:00\", to: \"24:00\"");
  }
  return window;
}

}  // namespace

std::vector<rollout::Window> ReadWindows(const YAML::Node& node, Problems& problems) {
  const std::string expected =
      "a list such as [{days: [sat, sun], from: \"22:00\", to: \"04:00\", zone: Europe/Berlin}]";
  std::vector<rollout::Window> windows;
  for (const YAML::Node& item : ReadList(node, "windows", expected, problems)) {
    const std::string what = "windows[" + std::to_string(windows.size() + 1) + "]";
    windows.push_back(ReadWindow(item, what, problems));
  }
  return windows;
}

void WriteWindows(const std::vector<rollout::Window>& windows, YAML::Emitter& out) {
  if (windows.empty()) return;
  out << YAML::Key << "windows" << YAML::Value << YAML::BeginSeq;
  for (const rollout::Window& window : windows) {
    out << YAML::Flow << YAML::BeginMap << YAML::Key << "days" << YAML::Value << YAML::BeginSeq;
    for (const int day : window.days) out << rollout::kDayNames.at(static_cast<size_t>(day));
    out << YAML::EndSeq;
    out << YAML::Key << "from" << YAML::Value << YAML::DoubleQuoted
        << rollout::ClockText(window.from);
    out << YAML::Key << "to" << YAML::Value << YAML::DoubleQuoted << rollout::ClockText(window.to);
    out << YAML::Key << "zone" << YAML::Value << window.zone << YAML::EndMap;
  }
  out << YAML::EndSeq;
}

}  // namespace drover::clusterfile
