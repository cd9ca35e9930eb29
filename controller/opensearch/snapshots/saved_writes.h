// Clients can write to a cluster that a rollback has emptied before it holds writes back. Their
// indexes are in the way of the restore, so their documents wait in one hidden index. Every
// function may be repeated after any interruption.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SAVED_WRITES_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SAVED_WRITES_H_

#include <functional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::opensearch {

class RestClient;

// Runs `create` while the write hold, if there is one, lets indexes be created by name.
Status WithIndexCreation(RestClient& client, const std::function<Status()>& create);

// Saves the documents of these indexes, and then deletes the indexes, or their data streams.
Status SaveWrites(RestClient& client, const std::string& snapshot,
                  const std::vector<std::string>& indexes);

// Those of `indexes` that a template would now give other mappings or settings than a write to the
// empty cluster did. A client has set up an index that has aliases, so that one is left out.
StatusOr<std::vector<std::string>> IndexesForTemplates(RestClient& client,
                                                       const std::vector<std::string>& indexes);

// Waits until the requests that the hold delays now have timed out. If the hold ended first, one
// for the name of a restored alias would get a 400, which shippers drop.
Status AwaitHeldWrites(RestClient& client);

// Writes the saved documents to their names, and deletes their index unless one is left out.
// `marks` are those of the snapshot. Returns sentences for the outcome.
StatusOr<std::vector<std::string>> WriteSavedWrites(RestClient& client, const std::string& snapshot,
                                                    const rollout::WriteMarks& marks);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_SAVED_WRITES_H_
