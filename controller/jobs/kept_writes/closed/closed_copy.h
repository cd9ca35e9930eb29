// Makes a cluster that no client can reach equal to the retained one. See
// docs/adr/2027-01-05-the-older-version-starts-closed.md.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_COPY_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_COPY_H_

#include "controller/jobs/kept_writes/copy_run.h"

namespace drover::jobs {

// It may be repeated at any point. `copy` has no loss only if a comparison has found no difference.
// An error says why it has broken off; `copy` then has the rest.
Status CopyWhileClosed(const CopyJob& job, rollout::CopyResult* copy);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_CLOSED_COPY_H_
