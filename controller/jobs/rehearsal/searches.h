// The searches that a rehearsal compares, and where they come from. Pure.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCHES_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCHES_H_

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::jobs {

struct Search {
  std::string name;    // for a person
  std::string target;  // indexes, aliases or patterns as in a URL; empty: all
  std::string endpoint = "_search";
  std::string parameters = {};  // "a=b&c=d"
  std::string body = {};
  bool depends_on_time = false;  // in a way that FixTime could not remove
};

// INVALID_ARGUMENT unless `path` is that of a search.
StatusOr<Search> SearchAt(const std::string& name, const std::string& path,
                          const std::string& body);

// Asks only for what is compared.
std::string RequestPath(const Search& search);

// Replaces `now` in ranges by `epoch_millis`, so that both versions search the same period.
void FixTime(int64_t epoch_millis, Search* search);

// What applications send to the kinds of fields in `mappings`, with values from the `hits` of a
// search. They have no target yet.
std::vector<Search> SearchesFromMappings(const nlohmann::json& mappings,
                                         const nlohmann::json& hits);

// From the hits of a search in the indexes of Query Insights. A record that was cut off has no
// body.
std::vector<Search> RecordedSearches(const nlohmann::json& hits);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCHES_H_
