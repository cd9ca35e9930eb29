#include <string>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/versions/stay.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {
namespace {

Finding RunP39(const CheckInput& in) {
  const std::string& stay = in.spec.stay;
  if (stay.empty()) return Pass("the cluster file does not pin a version");
  if (in.request.adopt) return Pass("an upgrade that is already in progress may finish");
  const std::string& last = in.request.final_version;
  const std::string why = KeptFrom(in.spec, last.empty() ? in.request.to_version : last);
  if (why.empty()) return Pass("the cluster file says stay: \"" + stay + "\"");
  return Block(why, "choose a patch release of " + stay +
                        "; or change that line, then run: drover cluster apply FILE");
}

}  // namespace

Check P39() {
  return {.id = "P39",
          .title = "Version pin",
          .asks = "stay in the cluster file",
          .not_waivable = "change stay in the cluster file instead",
          .needs_cluster = false,
          .needs_target = true,
          .of_services = true,
          .repeat = Repeat::kOnce,
          .run = &RunP39};
}

CheckResult CheckPin(const PlanRequest& request, const ClusterSpec& spec, const World& world) {
  const std::vector<Match> none;
  return Judge(P39(), RunP39({request, spec, world, none}), request);
}

}  // namespace drover::rollout
