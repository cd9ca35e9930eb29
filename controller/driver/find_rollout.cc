#include "controller/driver/find_rollout.h"

#include <algorithm>
#include <vector>

namespace drover::driver {
namespace {

constexpr size_t kRecentRollouts = 1000;
constexpr size_t kNamed = 6;

}  // namespace

StatusOr<RolloutId> FindRollout(store::RolloutStore& store, const std::string& said) {
  // However many came after it, and without reading them.
  if (store.LoadRollout(RolloutId(said)).ok()) return RolloutId(said);
  // A name such as "db" can also begin the ID of a rollout of another cluster.
  DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::Rollout> of_cluster,
                          store.ListRollouts(said, kNewestOfCluster));
  if (!said.empty() && !of_cluster.empty()) {
    const auto running =
        std::find_if(of_cluster.begin(), of_cluster.end(),
                     [](const rollout::Rollout& one) { return !rollout::HasEnded(one.phase); });
    return (running == of_cluster.end() ? of_cluster.front() : *running).id;
  }
  DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::Rollout> all,
                          store.ListRollouts("", kRecentRollouts));
  std::vector<RolloutId> found;
  std::string names;
  for (size_t i = 0; i < all.size(); ++i) {
    if (all[i].id.str().starts_with(said)) found.push_back(all[i].id);
    if (i < kNamed) names += " " + all[i].id.str();
  }
  if (found.size() == 1) return found.front();
  if (!found.empty()) {
    return InvalidArgument("'" + said + "' fits " + std::to_string(found.size()) +
                           " rollouts; give more of the id");
  }
  return NotFound("there is no rollout '" + said + "', and none of a cluster of that name" +
                  (names.empty() ? "; none has run yet" : "; the newest are" + names));
}

}  // namespace drover::driver
