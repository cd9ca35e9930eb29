// Input: a Compose file, whose service `os` gets the volume `moved` at /data.
#include <yaml-cpp/yaml.h>

#include <string>

#include "agent/compose/editing/mount_editor.h"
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

}  // namespace

void CheckInput(const std::string& input) {
  const auto edited = agent::WithMounts(input, {{"os", "/data", "moved"}});
  if (!edited.ok()) return;
  const YAML::Node before = YAML::Load(input), after = YAML::Load(*edited);
  Require(after["volumes"]["moved"].IsDefined(), "the volume is declared");
  Require(edited->find("moved:/data") != std::string::npos, "the volume is mounted");
  Require(EqualExceptVolumes(before, after, 5), "an edit changes nothing but its mount");
  Require(!agent::DiffLines("compose.yaml", input, *edited).empty(), "the change is shown");
}

}  // namespace drover::fuzz
