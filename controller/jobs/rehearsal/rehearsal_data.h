// Gets the indexes onto a rehearsal's node, from a copy or from a snapshot.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_DATA_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_DATA_H_

#include <memory>
#include <optional>

#include "common/base/time.h"
#include "controller/jobs/rehearsal/index_results.h"
#include "controller/jobs/temporary_node/failures.h"

namespace drover::jobs {

struct RehearsalLimits {
  Millis poll{500};
  Millis boot{300'000};      // from the container's start to the node's first answer
  Millis stall{300'000};     // without a byte restored
  Millis away{60'000};       // without an answer of the host or the node
  Millis recovery{900'000};  // for the shards of a copy to start
};

// Serves one start of a node. Each call is short, and is repeated until it has a result, also after
// an error that IsPassing. Not thread safe.
class RehearsalData {
 public:
  virtual ~RehearsalData() = default;

  // Whether the node is ready for Open. `notes` gets findings about the cluster's settings.
  virtual StatusOr<bool> Prepare(pb::RehearseResponse* notes) = 0;
  virtual StatusOr<std::optional<OpenedIndex>> Open(const rollout::RehearsedIndex& index) = 0;
};

// The arguments must outlive it.
std::unique_ptr<RehearsalData> MakeRehearsalData(const rollout::RehearsalPlan& plan,
                                                 opensearch::RehearsalNode& node,
                                                 const RehearsalLimits& limits);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_DATA_H_
