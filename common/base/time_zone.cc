#include "common/base/time_zone.h"

#include <re2/re2.h>

#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "absl/time/civil_time.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover {
namespace {

constexpr char kUtc[] = "UTC";

// Where Abseil looks, too.
std::string Database() {
  const char* const folder = std::getenv("TZDIR");
  return folder == nullptr ? "/usr/share/zoneinfo" : folder;
}

// Abseil would open any path.
bool IsName(const std::string& text) {
  static const RE2 form("[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*");
  return text.size() <= 64 && RE2::FullMatch(text, form);
}

}  // namespace

StatusOr<TimeZone> TimeZone::Load(const std::string& name) {
  absl::TimeZone zone;
  if (IsName(name) && absl::LoadTimeZone(name, &zone)) return TimeZone(zone);
  std::error_code ignored;
  if (name != kUtc && !std::filesystem::exists(Database() + "/Etc/UTC", ignored)) {
    return Unavailable("the controller's machine has no time zone database, so it does not know " +
                       name +
                       ": install the package tzdata there and start the controller again, "
                       "or use the zone UTC");
  }
  return NotFound("there is no time zone '" + name + "'");
}

std::vector<std::string> TimeZone::Names() {
  std::vector<std::string> names = {kUtc};
  const StatusOr<std::string> table = ReadFile(Database() + "/zone.tab");
  if (!table.ok()) return names;
  for (const std::string& line : SplitLines(*table)) {
    if (line.empty() || line.front() == '#') continue;
    std::istringstream columns(line);
    std::string country, place, name;
    if (columns >> country >> place >> name) names.push_back(name);
  }
  return names;
}

int64_t TimeZone::DayAt(Time at) const {
  return absl::ToCivilDay(absl::FromUnixMillis(ToUnixMillis(at)), zone_) - absl::CivilDay();
}

Time TimeZone::At(int64_t day, int minutes) const {
  const absl::CivilSecond wanted = absl::CivilMinute(absl::CivilDay() + day) + minutes;
  const absl::TimeZone::TimeInfo found = zone_.At(wanted);
  const bool skipped = found.kind == absl::TimeZone::TimeInfo::SKIPPED;
  return FromUnixMillis(absl::ToUnixMillis(skipped ? found.trans : found.pre));
}

std::string TimeZone::Format(Time at) const {
  return absl::FormatTime("%a %Y-%m-%d %H:%M", absl::FromUnixMillis(ToUnixMillis(at)), zone_) +
         " (" + zone_.name() + ")";
}

int WeekdayOf(int64_t day) { return static_cast<int>(absl::GetWeekday(absl::CivilDay() + day)); }

}  // namespace drover
