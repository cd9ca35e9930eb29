// Where an upgrade is adopted whose controller is gone: the cluster is as that controller left it.
#include <algorithm>
#include <set>

#include "controller/rollout/checks/allocation_filters.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kRemedy[] = "the unfinished upgrade explains this";

Finding Explained(const Finding& finding) { return Warn(finding.evidence, kRemedy); }

bool IsAway(const Match& match) {
  return match.node == nullptr && match.service != nullptr && !match.expected_name.empty();
}

bool AnyAway(const CheckInput& in) {
  return std::any_of(in.matches.begin(), in.matches.end(), IsAway);
}

// P1: no more endpoints are silent than nodes are down.
bool SilentEndpointsExplained(const CheckInput& in) {
  const auto is_silent = [](const EndpointView& endpoint) { return !endpoint.error.empty(); };
  return std::ranges::count_if(in.world.cluster.endpoints, is_silent) <=
         std::ranges::count_if(in.matches, IsAway);
}

// P4: a member that is down has no node, and there are two versions; anything else stands.
bool MembersExplained(const CheckInput& in) {
  const SnapshotOrigin& origin = *in.world.adoptable->origin;
  std::set<std::string> matched;
  for (const Match& match : in.matches) {
    if (match.node == nullptr && !IsAway(match)) return false;
    if (match.node != nullptr) matched.insert(match.node->id);
  }
  return std::all_of(
      in.world.cluster.nodes.begin(), in.world.cluster.nodes.end(), [&](const NodeView& node) {
        const std::optional<Version> version = ParseVersion(node.version);
        const std::optional<Version> last =
            std::max(ParseVersion(origin.to_version), ParseVersion(in.request.to_version));
        const bool is_earlier_patch =
            version && last && version <= last && version->major == last->major &&
            version->minor == last->minor && version >= ParseVersion(origin.from_version);
        return matched.contains(node.id) &&
               (node.version == origin.from_version || is_earlier_patch);
      });
}

// P5: voters that are away are the members that are down, and who is excluded is a member.
bool VotersExplained(const CheckInput& in) {
  const ClusterObservation& c = in.world.cluster;
  const auto voters = c.last_committed_config.size();
  const auto away =
      std::count_if(c.last_committed_config.begin(), c.last_committed_config.end(),
                    [&](const std::string& id) { return c.NodeWithId(id) == nullptr; });
  const auto down = std::count_if(in.matches.begin(), in.matches.end(), IsAway);
  const bool excluded_are_ours =
      std::all_of(c.voting_exclusions.begin(), c.voting_exclusions.end(), [&](const auto& name) {
        return std::any_of(in.matches.begin(), in.matches.end(),
                           [&](const Match& m) { return m.expected_name == name; });
      });
  // Of two cluster managers alone a rollout moves the vote.
  const auto managers = std::count_if(c.nodes.begin(), c.nodes.end(),
                                      [](const NodeView& node) { return node.ManagerEligible(); });
  const bool may_exclude = managers + down <= 2;
  return (c.voting_exclusions.empty() || (may_exclude && excluded_are_ours)) && voters >= 1 &&
         away <= down;
}

// P8: the lowest version may be the target itself, where all members are done.
bool PathExplained(const CheckInput& in) {
  const auto from = ParseVersion(in.world.adoptable->origin->from_version);
  const auto to = ParseVersion(in.request.to_version);
  return from && to && CheckPath(*from, *to, IsSecured(in.spec)).allowed;
}

// Those that the owner has set.
std::string Shown(const std::map<std::string, std::optional<std::string>>& settings) {
  std::string text;
  for (const auto& [name, value] : settings) {
    if (value) text += (text.empty() ? "; settings before: " : ", ") + name + "=" + *value;
  }
  return text;
}

}  // namespace

World WithSettingsBefore(const World& world,
                         const std::map<std::string, std::optional<std::string>>& settings) {
  World before = world;
  std::erase_if(before.cluster.persistent_settings,
                [](const auto& one) { return IsRolloutExclusion(one.first, one.second); });
  for (const auto& [name, value] : settings) {
    before.cluster.persistent_settings.erase(name);
    if (value) before.cluster.persistent_settings[name] = *value;
  }
  return before;
}

Finding Soften(const CheckInput& in, const std::string& id, Finding finding) {
  if (id == "P1" && finding.verdict == Verdict::kWarn && SilentEndpointsExplained(in))
    return Explained(finding);
  if (finding.verdict != Verdict::kBlock) return finding;
  // A node that is down may hold the red shards. It is started first, and no other node stops
  // while they are red.
  const std::string& status = in.world.cluster.health.status;
  const bool explained =
      (id == "P2" && (status == "yellow" || (status == "red" && AnyAway(in)))) ||
      (id == "P3" && (status != "red" || AnyAway(in))) || (id == "P4" && MembersExplained(in)) ||
      (id == "P5" && (AnyAway(in) || !in.world.cluster.voting_exclusions.empty()) &&
       VotersExplained(in)) ||
      (id == "P8" && PathExplained(in));
  return explained ? Explained(finding) : finding;
}

CheckResult DescribeAdopted(const SnapshotView& snapshot) {
  const SnapshotOrigin& origin = *snapshot.origin;
  const std::string evidence = "snapshot " + snapshot.name + " (SUCCESS, " +
                               FormatTime(snapshot.ended_at) + ") of rollout " + origin.rollout +
                               ": " + origin.from_version + " → " + origin.to_version +
                               Shown(origin.settings);
  return Judge({.id = "A1", .title = "Interrupted upgrade", .repeat = Repeat::kOnce},
               Warn(evidence, "it remains the backup, and no new snapshot is taken"), {});
}

}  // namespace drover::rollout
