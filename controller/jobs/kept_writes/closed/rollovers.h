// Lets the rollovers of a closed cluster go on as those of the retained one would have.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_ROLLOVERS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_ROLLOVERS_H_

#include <map>
#include <set>
#include <string>

#include "controller/jobs/kept_writes/index_definition.h"

namespace drover::jobs {

// It exists only during a copy.
inline constexpr char kOwnIndex[] = "drover-temporary-index";

// Index → the aliases that have rolled over from it. ISM fails on an index that lacks that record.
using Rollovers = std::map<std::string, std::set<std::string>>;
StatusOr<Rollovers> ReadRollovers(opensearch::RestClient& client);

// Rolls the alias over from that index, and then puts it back as it was.
Status RecordRollover(opensearch::RestClient& live, const std::string& index,
                      const std::string& alias);

// An index cannot be created with a date pattern whose date has passed, and a rollover takes the
// next name from the pattern of the write index. So if `retained` is one that has lost its pattern,
// this rolls it over with that. Returns a sentence that says so, or an empty one.
StatusOr<std::string> ContinueDatePattern(opensearch::RestClient& live,
                                          const IndexDefinition& retained, const Rollovers& earlier,
                                          const rollout::Version& version);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_CLOSED_ROLLOVERS_H_
