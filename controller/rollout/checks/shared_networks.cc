// A service with network_mode: service:NODE loses its network with the node's container, so the
// agent recreates it.
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {

void AddSharedNetworks(const Plan& plan, const World& world, std::vector<CheckResult>* checks) {
  std::vector<std::string> names;
  for (const auto* list : {&plan.members, &plan.companions}) {
    for (const PlannedMember& one : *list) {
      const ServiceView* owner = world.KnownService(one);
      if (owner == nullptr || !owner->container) continue;
      for (const ServiceView& other : world.KnownProject(one.host, one.project)->services) {
        if (other.container && other.container->state == "running" &&
            !other.container->network_container.empty() &&
            other.container->network_container == owner->container->id)
          names.push_back(other.name + " with " + one.service + " on " + one.host);
      }
    }
  }
  if (names.empty()) return;
  checks->push_back(
      Judge({.id = "N1", .title = "Shared network namespaces", .repeat = Repeat::kOnce},
            Warn("Drover also recreates " + Join(names, 20) + (plan.undo ? ", up to twice" : "") +
                     ", because of its network_mode",
                 "what it keeps in its container is lost, so keep queues and state in a volume"),
            {}));
}

}  // namespace drover::rollout
