// The clusters that a selector chooses.
#ifndef DROVER_CONTROLLER_JOBS_SELECTION_H_
#define DROVER_CONTROLLER_JOBS_SELECTION_H_

#include <string>
#include <vector>

#include "common/base/selector.h"
#include "controller/jobs/parts.h"

namespace drover::jobs {

struct KnownCluster {
  store::ClusterRecord record;
  // Not OK: a file of an older version that no longer parses; it has no labels then.
  StatusOr<rollout::ClusterSpec> spec;
};

// By name. An empty `selector` chooses all. INVALID_ARGUMENT names a mistake's place; NOT_FOUND,
// where the selector fits none, has the labels that there are.
StatusOr<std::vector<KnownCluster>> ChooseClusters(const Parts& parts, const std::string& selector);

// The one of that name; NOT_FOUND names those that there are.
StatusOr<std::vector<KnownCluster>> FindCluster(const Parts& parts, const std::string& name);

// Why none of things with these labels fits, a sentence: which condition it is, and what there is
// in its place.
std::string WhyNoneFits(const Selector& selector, const std::vector<Labels>& all);

// The full ID of the campaign that an operator means; see driver::FindCampaign.
StatusOr<std::string> CampaignId(const Parts& parts, const std::string& reference);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_SELECTION_H_
