#include <algorithm>
#include <optional>
#include <string>

#include "controller/model/restart_command.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/planning/services.h"

namespace drover::rollout {
namespace {

// Of a service nothing is known but that data does not go back.
Finding RunForService(const CheckInput& in) {
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!from || !to || *from < *to)
    return Pass("OpenSearch version rules do not apply to this service");
  if (*from == *to) {
    return Block("every container runs " + in.request.to_version + " already",
                 "choose another version, or: " + RestartCommand(in.spec));
  }
  for (const Match& match : in.matches) {
    if (in.spec.service->no_data || match.service == nullptr || !match.service->container) continue;
    const std::vector<std::string> paths = WritablePaths(*match.service->container);
    if (paths.empty()) continue;
    return Block(match.Name() + " runs " + from->ToString() + " and can write to " + paths.front() +
                     ": an older image may not be able to read that",
                 "choose a newer version; or set data: none in the cluster file if " +
                     in.request.to_version + " can read everything stored there");
  }
  return Pass("no container stores data that an older image would have to read");
}

Finding RunP8(const CheckInput& in) {
  if (in.spec.service) return RunForService(in);
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!from || !to) {
    return Block("the nodes' version cannot be read (GET _nodes)",
                 "check that the nodes are reachable");
  }
  // P23 blocks then.
  if (*from == *to && std::ranges::count(in.matches, nullptr, &Match::service) > 0)
    return NotChecked("the nodes that answer run " + to->ToString() + " already (see P23)", "");
  const PathVerdict path = CheckPath(*from, *to, IsSecured(in.spec));
  const Version last = ParseVersion(in.request.final_version).value_or(*to);
  if (path.allowed && last > kNewestKnownRelease) {
    return Warn(last.ToString() + " is newer than " + kNewestKnownRelease.ToString() +
                    ", the newest release that the checks of this version of Drover know",
                "read its release notes, look for a newer Drover, and test it: drover rehearse " +
                    in.spec.name + " --to " + last.ToString());
  }
  if (path.allowed) return Pass(path.reason);
  if (path.kind == PathKind::kDowngrade) {
    return Block(path.reason, (in.request.from_files ? "make the files name " : "choose ") +
                                  from->ToString() + " or newer");
  }
  for (const Match& match : in.matches) {
    // The trial start would refuse the first hop.
    if (!in.request.from_files || match.service == nullptr || !ChangesSecurity(*match.service))
      continue;
    if (const std::string detour = DetourFromFiles(in, match); !detour.empty())
      return Block(path.reason, detour);
  }
  const auto hops = PlanHops(*from, *to, IsSecured(in.spec), {});
  if (in.request.from_files && hops.ok() && hops->size() > 1) {
    return Block(path.reason,
                 "put " + hops->front().to + " into the files and roll that out first");
  }
  return Block(path.reason, "choose another version");
}

}  // namespace

Check P8() {
  return {
      .id = "P8",
      .title = "Upgrade path",
      .asks = "GET _nodes: the version of every node, against the paths that OpenSearch allows",
      .not_waivable =
          "a node cannot open data from a newer version, or join nodes of an incompatible version",
      .needs_target = true,
      .of_services = true,
      .repeat = Repeat::kNeverChanges,
      .run = &RunP8};
}

}  // namespace drover::rollout
