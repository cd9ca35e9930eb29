// The searches that Drover makes from mappings and stored values. Pure.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_GENERATED_SEARCHES_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_GENERATED_SEARCHES_H_

#include <map>
#include <nlohmann/json.hpp>
#include <span>
#include <string>
#include <vector>

#include "controller/jobs/rehearsal/searches.h"

namespace drover::jobs {

struct MappedField {
  std::string name, type;
  std::string source;  // the path of its value in a document
  std::string nested;  // the path of the nested object that holds it
  bool is_indexed = true, has_doc_values = true;
};

// Fields have one type if their mappings are equal, with all parameters.
std::map<std::string, std::vector<MappedField>> FieldsByType(const nlohmann::json& mappings);

// The query for documents that have any of them.
nlohmann::json ExistsQuery(std::span<const MappedField> fields);

// Null if the hit has none.
nlohmann::json ValueIn(const nlohmann::json& hit, const MappedField& field);

// What applications send to such a field. They have no target yet, and no ties among their hits.
std::vector<Search> SearchesFor(const MappedField& field, const nlohmann::json& value);

// It takes the flat settings of an index.

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_GENERATED_SEARCHES_H_
