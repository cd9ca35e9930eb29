// Documents as OpenSearch returns them, with their sources byte for byte.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_DOCUMENTS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_DOCUMENTS_H_

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "controller/opensearch/http/rest_client.h"

namespace drover::jobs {

struct StoredDocument {
  std::string index, id;
  std::optional<std::string> routing;
  uint64_t sequence = 0, term = 0;
  std::string source;  // on one line; empty if it was not requested
};

// All hits of the search in `body`. An error if a shard has failed, or if there are more.
StatusOr<std::vector<StoredDocument>> SearchDocuments(opensearch::RestClient& client,
                                                      const std::string& path, nlohmann::json body);

// In the order of `wanted`. No value only if the cluster says that there is no such document.
StatusOr<std::vector<std::optional<StoredDocument>>> GetDocuments(
    opensearch::RestClient& client, const std::string& index,
    const std::vector<StoredDocument>& wanted, bool with_source);

// Replaces each _source of an answer with its position in `sources`. A parser would change numbers,
// escapes and the order of fields.
std::string CutOutSources(const std::string& answer, std::vector<std::string>* sources);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_DOCUMENTS_H_
