// Finds searches and writes to compare in the data of a rehearsal's node.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_REQUEST_COLLECTOR_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_REQUEST_COLLECTOR_H_

#include <set>
#include <string>
#include <vector>

#include "controller/jobs/rehearsal/searches.h"
#include "controller/opensearch/http/transport.h"

namespace drover::jobs {

// The request took too long or its answer is too large. The node and its host are well.
bool IsOfRequest(const Status& status);

struct CollectedSearch {
  Search search;
  std::string index;         // by its name in the cluster
  std::string problem = {};  // why it cannot be sent
};

struct CollectedWrite {
  opensearch::WireRequest request;
  std::string index;
  std::string problem = {};
};

// What was made from the indexes of one kind.
struct KindRequests {
  std::set<std::string> types;  // of the fields for which a document was found
  std::vector<CollectedSearch> searches;
  std::vector<CollectedWrite> writes;
};

// Returns `kind` with requests for the types of fields that it still lacks, and that `index` has
// values of.
StatusOr<KindRequests> CollectFromIndex(opensearch::Transport& node, const std::string& index,
                                        KindRequests kind);

// The newest searches that Query Insights has recorded in `indexes`, before `until`.
StatusOr<std::vector<CollectedSearch>> CollectRecorded(opensearch::Transport& node,
                                                       const std::string& indexes, Time until);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_REQUEST_COLLECTOR_H_
