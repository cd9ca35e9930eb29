// The searches that a rehearsal compares, and where they come from. Pure.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCHES_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCHES_H_

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::jobs {

struct Search {
  std::string name;    // for a person
  std::string target;  // indexes, aliases or patterns as in a URL; empty: all
  std::string endpoint = "_search";
  std::string parameters = {};  // "a=b&c=d"
  std::string body = {};
};

// INVALID_ARGUMENT unless `path` is that of a search.
StatusOr<Search> SearchAt(const std::string& name, const std::string& path,
                          const std::string& body);

std::string RequestPath(const Search& search);
// Those of its parameters whose names match the regular expression, or else the others.
std::string ParametersOf(const Search& search, const char* names, bool matching = true);

// `body` with the sorts that the URL adds.
nlohmann::json DefinitionOf(const Search& search, nlohmann::json body);

// Replaces `now` in the bounds of queries and aggregations, so that both versions search the same
// period. The result has the same meaning, or else OpenSearch rejects it.
std::string WithFixedTime(const std::string& body, Time now);
// Of a body or a path.
bool DependsOnTime(const std::string& text);

// From the hits of a search in the indexes of Query Insights. A record that was cut off has no
// body. The searches of plugins are left out.
std::vector<Search> RecordedSearches(const nlohmann::json& hits);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_SEARCHES_H_
