// Finds or creates the index of the restored cluster that gets the writes of a retained one.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_TARGET_INDEX_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_TARGET_INDEX_H_

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/model/version.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::jobs {

struct TargetIndex {
  bool is_restored = false;      // the index of that name is the retained one, as the backup had it
  nlohmann::json settings = {};  // flat
  std::vector<std::string> omissions = {};  // what it lacks of the retained one, and why
};

// Afterwards the target exists, and has the fields of `retained`. `backup` has the marks of the
// index that had its name in the backup, and may be null. An error says why nothing can be copied.
StatusOr<TargetIndex> PrepareTarget(opensearch::RestClient& live, opensearch::RestClient& source,
                                    const IndexDefinition& retained,
                                    const rollout::IndexMarks* backup,
                                    const rollout::Version& version);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_TARGET_INDEX_H_
