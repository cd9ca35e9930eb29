// Input: a Compose file, whose service `os` gets the volume `moved` at /data.
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <string>
#include <vector>

#include "agent/compose/editing/mount_editor.h"
#include "agent/compose/project/yaml_lookup.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

// Apart from the entries named `volumes`. Aliases can form a cycle, so the depth is limited.
bool EqualExceptVolumes(const YAML::Node& before, const YAML::Node& after, int depth) {
  if (depth == 0) return true;
  if (before.IsScalar()) return after.IsScalar() && before.Scalar() == after.Scalar();
  if (before.IsSequence() && (!after.IsSequence() || before.size() != after.size())) return false;
  if (before.IsMap() && !after.IsMap()) return false;
  // An alias gets its mount as {<<: *alias, volumes: […]}.
  if (before.IsMap() && after.size() == 2 && after["<<"] && after["volumes"] &&
      EqualExceptVolumes(before, after["<<"], depth - 1))
    return true;
  size_t position = 0;
  for (const auto& entry : before) {
    if (before.IsSequence()) {
      if (!EqualExceptVolumes(entry, after[position++], depth - 1)) return false;
    } else if (entry.first.IsScalar() && entry.first.Scalar() != "volumes") {
      const std::string key = entry.first.Scalar();
      if (!after[key] || !EqualExceptVolumes(before[key], after[key], depth - 1)) return false;
    }
  }
  return true;
}

std::vector<YAML::Node> MountsOf(const YAML::Node& file, const std::string& service) {
  const YAML::Node list =
      agent::Merged(agent::Merged(agent::Merged(file, "services"), service), "volumes");
  if (!list.IsSequence()) return {};
  return {list.begin(), list.end()};
}

// The target is in a key of the long syntax, or a part of the short one.
bool MayHaveTarget(const YAML::Node& mount) {
  const YAML::Node text = mount.IsMap() ? agent::Merged(mount, "target") : mount;
  return text.IsScalar() && text.Scalar().find("data") != std::string::npos;
}

void CheckMounts(const std::vector<YAML::Node>& before, const std::vector<YAML::Node>& after,
                 bool is_edited) {
  Require(after.size() >= before.size(), "no mount is removed");
  size_t changes = after.size() - before.size();
  for (size_t i = 0; i < before.size(); ++i) {
    if (EqualExceptVolumes(before[i], after[i], 3)) {
      const bool has_target = before[i].Scalar() == "/data" || before[i].Scalar() == "old:/data";
      Require(!has_target || after.size() == before.size(), "a mount at the target is replaced");
      continue;
    }
    Require(MayHaveTarget(before[i]), "mounts at other targets are kept");
    ++changes;
  }
  Require(changes <= (is_edited ? 1 : 0), "one mount of one service changes");
}

}  // namespace

void CheckInput(const std::string& input) {
  const std::string external = input.size() % 2 == 0 ? "" : "existing";
  const auto edited = agent::WithMounts(input, {{"os", "/data", "moved", external}});
  if (!edited.ok()) return;
  const YAML::Node before = YAML::Load(input), after = YAML::Load(*edited);
  Require(after["volumes"]["moved"].IsDefined(), "the volume is declared");
  if (!external.empty()) {
    const YAML::Node volume = after["volumes"]["moved"];
    Require(volume["external"].as<bool>(false) && volume["name"].as<std::string>("") == external,
            "an existing volume is declared as external");
  }
  Require(
      std::ranges::any_of(MountsOf(after, "os"),
                          [](const YAML::Node& mount) { return mount.Scalar() == "moved:/data"; }),
      "the volume is mounted");
  for (const auto& service : agent::Merged(before, "services")) {
    const std::string name = service.first.Scalar();
    if (name != "<<") CheckMounts(MountsOf(before, name), MountsOf(after, name), name == "os");
  }
  Require(EqualExceptVolumes(before, after, 5), "an edit changes nothing but its mount");
  Require(!agent::DiffLines("compose.yaml", input, *edited).empty(), "the change is shown");
}

}  // namespace drover::fuzz
