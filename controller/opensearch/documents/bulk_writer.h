// Sends writes in bulk requests, and repeats those that the cluster cannot take yet.
#ifndef DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_BULK_WRITER_H_
#define DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_BULK_WRITER_H_

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "controller/opensearch/documents/documents.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::opensearch {

struct WriteResult {
  int64_t status = 0;
  std::string index = {}, result = {};
  std::string error = {};  // its type; the reason can quote the document
  size_t shard = 0;        // of an error

  [[nodiscard]] bool IsDone() const { return error.empty(); }
  [[nodiscard]] bool IsConflict() const { return status == 409; }
};

// The lines of one write. `source` is on one line, and empty for a deletion.
std::string BulkAction(const char* type, const nlohmann::json& target, const std::string& source);

// Indexes the document with its routing and version, unless the index has a higher version.
std::string VersionedAction(const std::string& index, const StoredDocument& document);

// One small request, without a result for each document. True only if all have their versions.
bool TryVersionedWrites(RestClient& client, const std::string& index, const Documents& documents);

// Is called before each request, and waits for `delay` first. An error ends the writes.
using BeforeBulk = std::function<Status(Millis delay)>;

// A result for each action, which must be safe to repeat. No default pipeline runs. What gets a 429
// or no answer is sent again, later each time, until `before` fails. A very large document counts
// as rejected after two minutes of that.
StatusOr<std::vector<WriteResult>> WriteInBulk(RestClient& client,
                                               const std::vector<std::string>& actions,
                                               const BeforeBulk& before);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_DOCUMENTS_BULK_WRITER_H_
