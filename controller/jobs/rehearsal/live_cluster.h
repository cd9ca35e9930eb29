// What a rehearsal reads from the live cluster.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_LIVE_CLUSTER_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_LIVE_CLUSTER_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "controller/jobs/rehearsal/rehearsal.h"
#include "controller/jobs/rehearsal/searches.h"
#include "controller/opensearch/cluster_api.h"

namespace drover::jobs {

// Where its nodes read opensearch.yml, as far as they say.
std::set<std::string> ReadConfigDirectories(opensearch::ClusterApi& cluster);

// Of the users' indexes, by name. One whose mappings cannot be read is a kind of its own.
std::map<std::string, rollout::IndexKind> ReadIndexKinds(
    opensearch::ClusterApi& cluster, const std::vector<rollout::IndexView>& indexes);

// Asks any cluster about the indexes that a search reads. Unlike _resolve/index, the default
// needs no further permission.
opensearch::WireRequest IndexesRequest(
    const Search& search, const std::string& api = "_settings/index.uuid?flat_settings=true");
// Their names. Those of plugins count only if the search asks for them.
StatusOr<std::set<std::string>> IndexesIn(const Search& search,
                                          const StatusOr<opensearch::WireAnswer>& answer);

// False unless the cluster shows that the search fails there too.
bool FailsOnCluster(opensearch::ClusterApi& cluster, Search search);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_LIVE_CLUSTER_H_
