#include <string>
#include <vector>

#include "common/base/capabilities.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"

namespace drover::rollout {
namespace {

struct DataMounts {
  std::vector<Problem> lost, anonymous;
};

void LookAtDataPaths(const Match& match, DataMounts* seen) {
  if (match.service == nullptr || !match.service->container) return;
  const ContainerView& container = *match.service->container;
  for (const std::string& path : DataPaths(*match.service, match.node)) {
    const MountView* mount = MountOf(container, path);
    const std::string what = match.Name() + ": " + path +
                             (match.node == nullptr ? " (assumed to be its data path)" : "");
    if (mount == nullptr) {
      const std::string copy = match.project->working_dir + "/" + match.service->name + "-data";
      seen->lost.push_back(
          {what +
               " is in the container's writable layer: recreating the container deletes its data",
           "before any docker compose up on " + match.spec->host + ": docker stop " +
               container.name + " && docker cp -a " + container.name + ":" + path + " " + copy +
               ", give the copy to the container's user (chown -R 1000), and add \"" + copy + ":" +
               path + "\" under volumes"});
    } else if (mount->type == "tmpfs") {
      seen->lost.push_back(
          {what + " is in memory (tmpfs)",
           "stopping the container deletes its data: take a snapshot, mount a named volume at " +
               path + ", then restore the snapshot"});
    } else if (mount->anonymous) {
      // Only an agent with the guard verifies that the new container gets the same volume.
      const bool guarded = match.host->capabilities.contains(capability::kGuardedRecreate);
      (guarded ? seen->anonymous : seen->lost)
          .push_back(
              {what + " is on an anonymous volume: " +
                   (guarded ? "the new container starts only with the same volume, but docker "
                              "compose down would detach it"
                            : "this agent is too old to verify that the new container gets it"),
               "declare the volume in the Compose file (volumes: {data: {external: true, name: " +
                   mount->name + "}}) and mount data:" + mount->destination});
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
    return Block(Join(copied) +
                     "; Drover backs up only one, so the offline volume backup would be incomplete",
                 "move the node's data into one directory (path.data), or replace the node with "
                 "one that has a single data path");
  }
  if (others.empty() || in.request.kind == Kind::kRestart) {
    return Pass("every data path is on a named volume or a bind mount");
  }
  return Warn(Join(others) +
                  "; Drover can replace only one, so a tier 1 or tier 3 rollback is impossible "
                  "once the new image has run there",
              "back up the volumes yourself while the node is stopped, or move the data into one "
              "directory (path.data)");
}

Finding RunP15(const CheckInput& in) {
  DataMounts seen;
  for (const Match& match : in.matches) {
    // A node that the adopted upgrade stopped was checked by that upgrade.
    if (match.node != nullptr || !in.request.adopt) LookAtDataPaths(match, &seen);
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
          .run = &RunP15};
}

}  // namespace drover::rollout
