#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kArchived[] = "archived.";
constexpr char kBlocks[] = "cluster.blocks.";

struct Leftover {
  std::string kind, name, value;  // kind: persistent or transient
};

// Some stand in the way of the rollout's own changes, whatever an operator accepts.
std::string FinalBecause(const std::vector<Leftover>& found) {
  for (const Leftover& left : found) {
    if (left.name.starts_with(kArchived)) {
      return "the cluster rejects all settings updates (400) while it has an archived setting";
    }
    if (left.kind == "transient" && left.name.starts_with("cluster.routing.")) {
      return "a transient value overrides the one that the rollout sets";
    }
  }
  return "";
}

// Settings that a rollout must not find set: whoever set them is not done, or forgot.
bool IsLeftover(const std::string& kind, const std::string& name, const std::string& value) {
  // A transient value beats the persistent one that a rollout puts.
  const bool ours = name == "cluster.routing.allocation.enable" ||
                    name == "cluster.routing.rebalance.enable" ||
                    name == "cluster.routing.allocation.node_concurrent_recoveries";
  if (ours && kind == "transient") return true;
  if (name == "cluster.routing.allocation.enable") return value != "all";
  if (name == "cluster.routing.rebalance.enable") return value != "all";
  if (name.starts_with("cluster.routing.allocation.exclude._")) return !value.empty();
  if (name == "cluster.blocks.read_only" || name == "cluster.blocks.read_only_allow_delete") {
    return value == "true";
  }
  if (name.starts_with(kArchived)) return true;
  if (name == "cluster.migration.direction" || name == "migration.direction") {
    return value != "none";
  }
  return name.ends_with("remote_store.compatibility_mode") && value == "mixed";
}

std::vector<Leftover> FindLeftovers(const ClusterObservation& cluster) {
  std::vector<Leftover> found;
  const auto look = [&](const std::string& kind, const std::map<std::string, std::string>& all) {
    for (const auto& [name, value] : all) {
      if (IsLeftover(kind, name, value)) found.push_back({kind, name, value});
    }
  };
  look("persistent", cluster.persistent_settings);
  look("transient", cluster.transient_settings);
  return found;
}

// In the order in which the cluster takes them: nothing else while there is an archived setting,
// and of a cluster that is read-only the block alone.
std::vector<std::string> Calls(const std::vector<Leftover>& found) {
  std::map<std::string, SettingValues> archived, others;
  std::vector<std::string> blocks;
  for (const Leftover& left : found) {
    if (left.name.starts_with(kArchived)) {
      archived[left.kind][std::string(kArchived) + "*"] = std::nullopt;
    } else if (left.name.starts_with(kBlocks)) {
      blocks.push_back(PutClusterSettings(left.kind, {{left.name, std::nullopt}}));
    } else {
      others[left.kind][left.name] = std::nullopt;
    }
  }
  std::vector<std::string> calls;
  for (const auto& [kind, settings] : archived) calls.push_back(PutClusterSettings(kind, settings));
  calls.insert(calls.end(), blocks.begin(), blocks.end());
  for (const auto& [kind, settings] : others) calls.push_back(PutClusterSettings(kind, settings));
  return calls;
}

// Drover sets the others again.
Finding JudgeTransientSecrets(const CheckInput& in) {
  const ClusterObservation& cluster = in.world.cluster;
  std::vector<std::string> names;
  for (const auto& [name, value] : WithoutSecrets(cluster.transient_settings)) {
    if (value == kOmittedSecret) names.push_back(name);
  }
  if (names.empty() || (in.request.strategy != Strategy::kFull && cluster.SoleManager() == nullptr))
    return Pass("GET _cluster/settings: no setting would block a rollout");
  return Block("the restart would lose the transient " + Join(names) +
                   ", because Drover stores nothing that looks like a secret",
               "make it persistent with PUT _cluster/settings, and remove the transient value");
}

Finding RunP6(const CheckInput& in) {
  const std::vector<Leftover> found = FindLeftovers(in.world.cluster);
  if (found.empty()) return JudgeTransientSecrets(in);
  std::vector<std::string> shown;
  for (const Leftover& left : found) {
    shown.push_back(left.kind + " " + left.name + "=" + left.value);
  }
  const std::vector<std::string> calls = Calls(found);
  return Block("GET _cluster/settings: " + Join(shown),
               "find out who set it; reset it with " + Joined(calls, ", then ") +
                   ScriptToSend(in.spec, in.world, "do that", calls),
               FinalBecause(found));
}

}  // namespace

Check P6() {
  return {.id = "P6",
          .title = "Cluster settings",
          .asks = "GET _cluster/settings?flat_settings=true: persistent and transient",
          .repeat = Repeat::kByStopGate,
          .run = &RunP6};
}

}  // namespace drover::rollout
