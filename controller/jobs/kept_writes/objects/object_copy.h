// Copies the changed users, policies and saved objects as documents of their plugin's index, and
// has the plugin read them. See docs/adr/2027-01-08-plugins-objects-are-copied-as-documents.md.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_OBJECT_COPY_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_OBJECT_COPY_H_

#include <set>
#include <string>

#include "controller/jobs/kept_writes/copy_run.h"
#include "controller/model/plugin_objects.h"

namespace drover::jobs {

struct ObjectCopyOrder {
  const CopyJob& job;
  CopyRun& run;  // its results get the losses
  const RetainedState& retained;
  bool is_open = false;                      // then a change since the rollback wins
  std::set<std::string>* managed = nullptr;  // gets the indexes that have had an ISM policy
};

// Both may be repeated, and add to `kept`. Access control comes before the data that it protects.
Status CopyObjects(const ObjectCopyOrder& order, rollout::ObjectCounts* kept);
// Index Management's, which may run as soon as they are there.
Status CopyJobs(const ObjectCopyOrder& order, rollout::ObjectCounts* kept);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_OBJECT_COPY_H_
