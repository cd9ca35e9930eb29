// What differs between two answers to one search. Pure.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCH_RESULTS_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCH_RESULTS_H_

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

namespace drover::jobs {

// "400 parsing_exception: …"; empty unless the whole request has failed.
std::string FailureOf(long status, const nlohmann::json& answer);
// "1 of 3 shards: …"; empty if no shard has failed.
std::string FailedShards(const nlohmann::json& answer);
// Whether OpenSearch's error is that of a circuit breaker or a full heap.
bool IsLackOfMemory(const std::string& error);

// The answer to the search `request`, without what may differ, and with digests in place of
// documents. Its size does not grow with the number of hits.
nlohmann::json Summarize(const nlohmann::json& request, nlohmann::json answer);

inline constexpr char kTotalPart[] = "total";

struct Difference {
  std::string part;  // kTotalPart, the hits, one aggregation, or another field of the answer
  std::string text;  // names IDs and counts, but no other value
};

// Of two summaries, the first in each part. The total and the hits come first.
std::vector<Difference> Differences(const nlohmann::json& before, const nlohmann::json& after);

// The new score of the first hit divided by its old one; 0 if that has not changed or is unknown.
double ScoreFactor(const nlohmann::json& before, const nlohmann::json& after);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCH_RESULTS_H_
