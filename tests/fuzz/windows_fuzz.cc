// Input: the value of `windows:` in a cluster file.
#include <string>
#include <vector>

#include "common/base/time_zone.h"
#include "controller/clusterfile/windows.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

void CheckWindow(const rollout::Window& window) {
  constexpr int kDay = 24 * 60;
  Require(window.from >= 0 && window.from < kDay && window.to >= 0 && window.to <= kDay,
          "times are within a day");
  Require(window.from != window.to && !window.days.empty(), "a window opens at some time");
  int previous = -1;
  for (const int day : window.days) {
    Require(previous < day && day < 7, "days are distinct and in order");
    previous = day;
  }
  Require(TimeZone::Load(window.zone).ok(), "the time zone exists");
}

}  // namespace

void CheckInput(const std::string& input) {
  YAML::Node node;
  try {
    node = YAML::Load(input);
  } catch (const YAML::Exception&) {
    return;
  }
  clusterfile::Problems problems("cluster.yaml");
  const std::vector<rollout::Window> windows = clusterfile::ReadWindows(node, problems);
  if (!problems.empty()) return;
  Require(!windows.empty() && windows.size() == node.size(), "no window is dropped silently");
  for (const rollout::Window& window : windows) CheckWindow(window);

  YAML::Emitter out;
  out << YAML::BeginMap;
  clusterfile::WriteWindows(windows, out);
  out << YAML::EndMap;
  const auto again = clusterfile::ReadWindows(YAML::Load(out.c_str())["windows"], problems);
  Require(problems.empty() && again == windows, "written windows read back the same");
}

}  // namespace drover::fuzz
