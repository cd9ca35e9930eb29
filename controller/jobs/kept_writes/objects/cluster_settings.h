// Gives the restored cluster the cluster settings of the retained one.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_CLUSTER_SETTINGS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_CLUSTER_SETTINGS_H_

#include <cstdint>
#include <nlohmann/json.hpp>

#include "controller/jobs/kept_writes/keep_plan.h"
#include "controller/jobs/kept_writes/not_kept.h"

namespace drover::jobs {

inline constexpr char kClusterBlocks[] = "cluster.blocks.";

// Returns the persistent settings from before that, by their flat names.
StatusOr<nlohmann::json> LiftClusterBlocks(opensearch::RestClient& client);

enum class SettingsToMatch : uint8_t {
  kWithoutBlocks,  // those would refuse the copy
  kAll,
  kOnlyMissing  // clients may have changed the others since
};

// `retained` has the persistent ones. Each that differs afterwards gets an entry in `results`.
Status MatchClusterSettings(const KeepPlan& plan, const nlohmann::json& retained,
                            SettingsToMatch which, KeptIndexes* results);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_CLUSTER_SETTINGS_H_
