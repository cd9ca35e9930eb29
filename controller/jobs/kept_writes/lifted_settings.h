// A closed copy lifts the blocks and final pipelines of indexes, and opens closed ones. The cluster
// itself has the record of those, so they return even if the retained data cannot be read again.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_LIFTED_SETTINGS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_LIFTED_SETTINGS_H_

#include <functional>

#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/retained_cluster.h"

namespace drover::jobs {

// Before the first is lifted.
Status RecordLiftedSettings(opensearch::RestClient& live, const RetainedState& retained);

// An index that does not get them back is named in `results`, and the record then stays. `compare`
// runs before the metadata blocks return, because those refuse every read.
Status ReturnLiftedSettings(opensearch::RestClient& live, KeptIndexes* results,
                            const std::function<Status()>& compare = OkStatus);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_LIFTED_SETTINGS_H_
