#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/from_files.h"

namespace drover::rollout {
namespace {

Finding RunP47(const CheckInput& in) {
  std::vector<Problem> gone;
  std::vector<std::string> retained;
  for (const Match& match : in.matches) {
    if (match.service == nullptr) continue;
    const ServiceView& service = *match.service;
    if (service.image_id.empty() || !TagHasMoved(service)) continue;
    if (service.container->image_bytes > 0) {
      retained.push_back(match.Name());
      continue;
    }
    gone.push_back(
        ProblemAt(Place(*match.spec),
                  "the Engine deleted the running image when the tag " + service.image + " moved",
                  "to give up the automatic return to it, and accept that a rollback needs a new "
                  "build or pull of the previous image: "
                  "--waive P47 --reason TEXT. Next time, before the build: docker tag " +
                      service.image + " " + WithTag(service.image, "previous")));
  }
  if (!gone.empty()) return BlockOf(gone);
  if (retained.empty()) return Pass("no tag of a running image has moved");
  return Pass("the running image of " + Join(retained) + " gets a new tag before any node stops");
}

}  // namespace

Check P47() {
  return {.id = "P47",
          .title = "Previous image",
          .asks = "each host for the image of the running container, if its tag has moved",
          .needs_cluster = false,
          .of_files = true,
          .of_services = true,
          .relies_on = {.containers = true},
          .repeat = Repeat::kOnce,
          .run = &RunP47};
}

}  // namespace drover::rollout
