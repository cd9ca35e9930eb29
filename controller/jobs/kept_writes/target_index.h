// Finds or creates the index of the restored cluster that gets the writes of a retained one.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_TARGET_INDEX_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_TARGET_INDEX_H_

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "controller/model/version.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::jobs {

struct IndexDefinition {
  std::string name, stream;  // the latter is empty unless it backs a data stream
  nlohmann::json settings;   // flat
  nlohmann::json mappings, aliases;
};

// NOT_FOUND if no index has that name.
StatusOr<IndexDefinition> ReadDefinition(opensearch::RestClient& client, const std::string& index);

// The same on a temporary node, where it also opens the index and lifts what blocks reads.
StatusOr<IndexDefinition> OpenForReading(opensearch::RestClient& node, const std::string& index);

// Why a copy of its documents would not be exact; empty if it would.
StatusOr<std::string> WhyNotExact(opensearch::RestClient& client, const IndexDefinition& index);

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
