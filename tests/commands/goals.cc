#include "tests/commands/goals.h"

#include <absl/strings/match.h>

#include <algorithm>

namespace drover::commands {
namespace {

using namespace std::chrono_literals;

std::string VersionOf(const SimHost& host) {
  const std::string tag = TagOf(host.Container().image);
  return tag.substr(0, tag.find('-'));
}

// Empty if the goal is met.
std::string MissesImage(const Owner& owner, const std::string& image) {
  for (const SimHost& host : owner.site.hosts) {
    if (host.Container().image != image) return host.node() + " runs " + host.Container().image;
  }
  return owner.oracle.Trouble();
}

std::string MissesOldVersion(const Owner& owner) {
  const std::string newest = owner.oracle.NewestVersion();
  bool has_good_image = true;
  for (const SimHost& host : owner.site.hosts) {
    const std::string version = VersionOf(host);
    if (version != VersionOf(owner.site.hosts.front()) ||
        (version == newest && newest != simulation::kOldVersion))
      return host.node() + " runs " + version;
    // An earlier upgrade has installed it.
    if (host.faulty_builds.contains(TagOf(host.Container().image))) has_good_image = false;
  }
  return has_good_image ? owner.oracle.Trouble() : "";
}

// That holds only what a version before the nodes' newest one has written.
bool HasBackup(const Site& site) {
  std::string newest;
  for (const SimHost& host : site.hosts) newest = std::max(newest, host.Facts().version);
  const auto has_volume_backup = [&newest](const SimHost& host) {
    return std::ranges::any_of(
        host.backups(), [&newest](const auto& backup) { return backup.second.opened_by < newest; });
  };
  const auto is_older = [&newest](const rollout::SnapshotView& snapshot) {
    const auto& origin = snapshot.origin;
    return snapshot.state == "SUCCESS" && origin && !origin->mixed_versions &&
           origin->from_version < origin->to_version && origin->to_version == newest;
  };
  return std::ranges::all_of(site.hosts, has_volume_backup) ||
         std::ranges::any_of(site.cluster.Snapshots(), is_older);
}

bool HasStep(const Sequence& sequence, std::string_view start) {
  return std::ranges::any_of(sequence.steps,
                             [start](const Step& step) { return step.line.starts_with(start); });
}

// The output has to name it, and the world has to show it.
bool NeedsOwner(const Owner& owner, const Sequence& sequence) {
  const auto says = [&owner](const char* text) {
    return absl::StrContains(owner.last_result.output, text);
  };
  const auto& hosts = owner.site.hosts;
  if (says("Decide which data"))
    return std::ranges::any_of(hosts, [](const SimHost& one) { return !one.retained().empty(); });
  if (says("change the image")) {
    return std::ranges::any_of(
        hosts, [](const SimHost& one) { return one.file_image() != one.Container().image; });
  }
  if (says("decide on a backup")) {
    return !sequence.has_repository && std::ranges::any_of(hosts, [&hosts](const SimHost& one) {
      return VersionOf(one) != VersionOf(hosts.front());
    });
  }
  if (sequence.goal != "rollback") return false;
  // Between two attempts, only the owner can have let clients in.
  if (says("between the attempts") && says("--accept-loss") &&
      (HasStep(sequence, "up ") || HasStep(sequence, "start ")))
    return true;
  // Older backups lack what the version in between has written.
  if ((says("Drover has not upgraded") || says("Drover did not upgrade")) &&
      HasStep(sequence, "up "))
    return true;
  return (says("no backup") || says("there is no rollback")) && !HasBackup(owner.site);
}

// To go back past an upgrade that has changed nothing is a decision, and this owner takes it.
std::string EarlierRollback(const Owner& owner) {
  constexpr std::string_view kOffer = "To undo the one before it: ";
  const std::string& output = owner.last_result.output;
  const size_t offer = output.find(kOffer);
  if (offer == std::string::npos) return "";
  const size_t command = offer + kOffer.size();
  return output.substr(command, output.find('\n', command) - command);
}

}  // namespace

void ReachGoal(Owner& owner, const Sequence& sequence) {
  const bool goes_back = sequence.goal == "rollback";
  std::string version = sequence.goal == "patch" ? "2.19.5" : simulation::kNewVersion;
  for (const SimHost& host : owner.site.hosts)
    version = std::max({version, host.Facts().version, VersionOf(host)});
  const std::string image = ImageOf(version + "-fixed");
  const std::string options = sequence.nodes == 1       ? " --accept-downtime"
                              : sequence.has_repository ? ""
                                                        : " --strategy full";
  const std::string command =
      (goes_back ? "drover rollback shop"
                 : "drover upgrade shop --to " + version + " --image " + image + options) +
      " --continue --yes";
  std::string missing;
  for (int turn = 0; turn < 2 && owner.oracle.violation().empty(); ++turn) {
    owner.SendRequestsLeftByClose();
    owner.Type(command, [limit = Now() + 2h] { return Now() < limit; });
    if (NeedsOwner(owner, sequence)) return;
    // Only status says it after an ending that the owner has not watched.
    if (absl::StrContains(owner.last_result.output + owner.drover.Drover(" status", nullptr).output,
                          " --keep-writes"))
      owner.oracle.GiveUpRetained();
    if (const std::string chosen = EarlierRollback(owner); !chosen.empty())
      owner.Type(chosen + " --yes", [limit = Now() + 2h] { return Now() < limit; });
    if (NeedsOwner(owner, sequence)) return;
    owner.SendRequestsLeftByClose();
    // After a refusal, OpenSearch may only be delaying the replicas of a node that has left.
    owner.drover.Pass(owner.last_result.exit == 2 ? 70s : 15s);
    missing = goes_back ? MissesOldVersion(owner) : MissesImage(owner, image);
    if (missing.empty()) break;
  }
  owner.oracle.Judge(Rule::kGoal, missing.empty(), "after two commands, " + missing);
}

}  // namespace drover::commands
