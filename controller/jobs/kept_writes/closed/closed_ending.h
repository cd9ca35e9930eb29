// The steps of a closed copy that concern every index, after the changed ones are filled.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_ENDING_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_ENDING_H_

#include <set>
#include <string>

#include "controller/jobs/kept_writes/closed/closed_plan.h"
#include "controller/jobs/kept_writes/copy_run.h"

namespace drover::jobs {

StatusOr<LiveState> ReadLiveState(opensearch::RestClient& live);

// See opensearch/snapshots/restorable.h.
Status PassSettingsVersions(opensearch::RestClient& live, const RetainedState& retained,
                            const LiveState& present, KeptIndexes* results,
                            std::vector<std::string>* notes);

// Nothing else lets the cluster open, or the ending say that every write was kept. Each difference
// goes into the results of `run`. `failed` are the indexes whose loss is known.
Status CompareWithRetained(opensearch::RestClient& live, const RetainedState& retained,
                           const std::set<std::string>& failed, CopyRun& run);

// Lets an ism_template take no index that it has not taken in the retained cluster. `managed` are
// those with a policy.
Status MatchAutoManage(opensearch::RestClient& live, const RetainedState& retained,
                       const std::set<std::string>& managed, CopyRun& run);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_ENDING_H_
