#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/checks/recreate.h"

namespace drover::rollout {
namespace {

Finding RunP46(const CheckInput& in) {
  std::vector<Problem> copied, others, unknown;
  for (const Match& match : in.matches) {
    if (match.node == nullptr || match.service == nullptr) continue;
    const ServiceView& service = *match.service;
    if (!service.container || !service.comparison) {
      unknown.push_back(NotCompared(match));
      continue;
    }
    const auto& unreachable = service.comparison->unreachable_mounts;
    const MountView* mount = MountOf(*service.container, DataPaths(*match.node).front());
    if (mount == nullptr || !unreachable.contains(mount->destination)) continue;
    const bool needed = IsCopied(in.request, match.node->version, *match.node);
    (needed ? copied : others)
        .push_back({match.Name() +
                        (needed ? ": its volume backup would fail: "
                                : ": a rollback could not replace its data: ") +
                        unreachable.at(mount->destination),
                    kShowHostToAgent});
  }
  if (!copied.empty()) return BlockOf(copied);
  if (!others.empty()) return WarnOf(others);
  if (!unknown.empty()) return NotCheckedOf(unknown);
  return Pass("the agents can read and write every mounted data directory");
}

}  // namespace

Check P46() {
  return {.id = "P46",
          .title = "Agent access to data directories",
          .asks = "the agent of each host: access to the directory behind each node's data path",
          .not_waivable = "the volume backup would fail after the node has stopped",
          .needs_target = true,
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kOnce,
          .run = &RunP46};
}

}  // namespace drover::rollout
