#include <algorithm>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"

namespace drover::rollout {
namespace {

struct DataMounts {
  std::vector<Problem> lost, anonymous;
};

// A mount that was probably meant for `path`: its target ends in the same name.
std::string MisplacedMount(const ContainerView& container, const std::string& path) {
  const std::string name = path.substr(std::min(path.rfind('/'), path.size()));
  for (const MountView& mount : container.mounts) {
    if (mount.read_only || !mount.destination.ends_with(name)) continue;
    return " (" + (mount.type == "volume" ? "the volume " + mount.name : mount.source) +
           " is mounted at " + mount.destination + ", which is not the data path)";
  }
  return "";
}

std::string HowToMove(const CheckInput& in) {
  return "move it to a named volume: " + printed::Repair(in.spec.name) + " --move-data";
}

void LookAtDataPaths(const CheckInput& in, const Match& match, DataMounts* seen) {
  if (match.service == nullptr || !match.service->container) return;
  const ContainerView& container = *match.service->container;
  const std::string urgent = "do not run docker compose up or down yet; " + HowToMove(in);
  for (const std::string& path : DataPaths(*match.service, match.node)) {
    const MountView* mount = MountOf(container, path);
    const std::string what = match.Name() + ": " + path +
                             (match.node == nullptr ? " (assumed to be its data path)" : "");
    const std::string anonymous = what + " is on an anonymous volume: ";
    if (mount == nullptr) {
      seen->lost.push_back({what + " is in the container's writable layer" +
                                MisplacedMount(container, path) +
                                ": recreating the container deletes its data",
                            urgent});
    } else if (mount->type == "tmpfs") {
      seen->lost.push_back(
          {what + " is in memory (tmpfs)",
           "stopping the container deletes its data: take a snapshot, mount a named volume at " +
               path + ", then restore the snapshot"});
    } else if (!mount->anonymous) {
      continue;
    } else if (GetsDataVolume(*match.service, path)) {
      seen->lost.push_back({anonymous + "the Compose file now mounts another one there", urgent});
    } else {
      seen->anonymous.push_back({anonymous + "docker compose down would detach it", HowToMove(in)});
    }
  }
}

// Of members with several data paths: agents copy, restore and set aside one folder of a service.
Finding OfSeveralFolders(const CheckInput& in) {
  const std::optional<Version> lowest = LowestVersion(in.world.cluster);
  const std::string from = lowest ? lowest->ToString() : "";
  std::vector<std::string> copied, others;
  for (const Match& match : in.matches) {
    if (match.node == nullptr) continue;
    std::string folders = SeveralFolders(match.Name(), DataPaths(*match.node));
    if (folders.empty()) continue;
    (IsCopied(in.request, from, *match.node) ? copied : others).push_back(std::move(folders));
  }
  if (!copied.empty()) {
    return Block(
        Join(copied) + "; Drover backs up only one, so the volume backup would be incomplete",
        "move the node's data into one directory (path.data), or replace the node with "
        "one that has a single data path");
  }
  if (others.empty() || in.request.kind == Kind::kRestart) {
    return Pass("every data path is on a named volume or a bind mount");
  }
  return Warn(Join(others) +
                  "; Drover can replace only one, so a rollback from replicas or the snapshot is "
                  "impossible "
                  "once the new image has run there",
              "back up the volumes yourself while the node is stopped, or move the data into one "
              "directory (path.data)");
}

Finding RunP15(const CheckInput& in) {
  DataMounts seen;
  for (const Match& match : in.matches) {
    // A node that the adopted upgrade stopped was checked by that upgrade.
    if (match.node != nullptr || !in.request.adopt) LookAtDataPaths(in, match, &seen);
  }
  if (!seen.lost.empty()) return BlockOf(seen.lost);
  Finding several = OfSeveralFolders(in);
  if (seen.anonymous.empty() || several.verdict == Verdict::kBlock) return several;
  if (several.verdict == Verdict::kWarn)
    seen.anonymous.push_back({several.evidence, several.remedy});
  return WarnOf(seen.anonymous);
}

}  // namespace

Check P15() {
  return {.id = "P15",
          .title = "Data volumes",
          .asks = "GET _nodes/settings: path.data; the mounts of each container",
          .not_waivable =
              "the new container would start without its shards, or the volume backup would be "
              "incomplete",
          .needs_cluster = false,
          .relies_on = {.containers = true, .nodes = true},
          .needs_data_move = true,
          .repeat = Repeat::kByStopGate,
          .run = &RunP15};
}

}  // namespace drover::rollout
