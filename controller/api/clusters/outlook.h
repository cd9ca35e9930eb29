// What one cluster's state means for a version that it is to go to.
#ifndef DROVER_CONTROLLER_API_CLUSTERS_OUTLOOK_H_
#define DROVER_CONTROLLER_API_CLUSTERS_OUTLOOK_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/api/convert/convert.h"
#include "controller/jobs/selection.h"

namespace drover::api {

// What the file alone decides: it does not parse, or keeps the cluster at another minor version.
std::optional<pb::ClusterOutlook> OutlookOfFile(const jobs::KnownCluster& cluster,
                                                const std::string& to_version);

// What a look at versions and health decides: no answer, that version, a newer one.
std::optional<pb::ClusterOutlook> OutlookOfLook(const pb::Cluster& look,
                                                const std::string& to_version);

// Of the plan that would lead there, or of why there is none.
pb::ClusterOutlook OutlookOfPlan(const StatusOr<rollout::Plan>& plan,
                                 const std::vector<rollout::HostView>& hosts);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_OUTLOOK_H_
