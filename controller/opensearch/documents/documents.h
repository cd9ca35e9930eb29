// Documents as OpenSearch returns them, with their sources byte for byte.
#ifndef DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_DOCUMENTS_H_
#define DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_DOCUMENTS_H_

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

struct StoredDocument {
  std::string index = {}, id;
  std::optional<std::string> routing = {};
  uint64_t sequence = 0, term = 0, version = 0;
  std::string source;  // on one line; empty if it was not requested
};
using Documents = std::vector<StoredDocument>;

// Sends a search or a get once. In the answer, each _source is a string with its text. An error has
// only the type of the cluster's, whose reason can quote a document.
StatusOr<nlohmann::json> AskForDocuments(RestClient& client, const std::string& method,
                                         const std::string& path, const std::string& body);
// Of the hits in such an answer.
Documents DocumentsOf(nlohmann::json hits);

// In the order of `wanted`. No value only if the cluster says that there is no such document.
StatusOr<std::vector<std::optional<StoredDocument>>> GetDocuments(
    RestClient& client, const std::string& index, std::span<const StoredDocument> wanted,
    bool with_source);

// The parameter that bypasses the search pipeline of an index with these flat settings. A pipeline
// may change hits, or reject any other search than the application's. Empty if it has none.
std::string WithoutPipeline(const nlohmann::json& settings);

// Whether an index with these flat settings is the target of a rollup job, which returns no hits.
bool IsRollup(const nlohmann::json& settings);

// How many hits to ask for at once, from an index with these flat settings.
uint64_t LargestPage(const nlohmann::json& settings, uint64_t most = 4'000);

// Replaces each _source of an answer with its position in `sources`. A parser would change numbers,
// escapes and the order of fields.
std::string CutOutSources(const std::string& answer, std::vector<std::string>* sources);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_DOCUMENTS_H_
