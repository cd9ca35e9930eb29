// What the lookup of a version range found, other than the target.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_RELEASE_LOOKUP_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_RELEASE_LOOKUP_H_

#include <string>

namespace drover::rollout {

struct ReleaseLookup {
  std::string incomplete = {};  // why a newer release may exist; empty if the registry has answered
  std::string held_back = {};   // the newest release in the range, if it is not the target
  std::string reason = {};      // why it is held back
  bool rejected = false;        // because an upgrade has failed or was rolled back
  std::string supersedes = {};  // a paused rollout that has returned from an older release
  std::string series = {};      // equal for clusters to which the range means the same
  std::string release = {};     // the one that was chosen, or else the newest of the series
  bool operator==(const ReleaseLookup&) const = default;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_RELEASE_LOOKUP_H_
