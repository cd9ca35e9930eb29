// Reads and creates the settings, mappings and aliases of an index.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_INDEX_DEFINITION_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_INDEX_DEFINITION_H_

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include <functional>
#include "controller/model/version.h"
#include "controller/opensearch/http/rest_client.h"

namespace drover::jobs {

inline constexpr char kDerivedVectors[] = "index.knn.derived_source.enabled";
inline constexpr char kFinalPipeline[] = "index.final_pipeline";
inline constexpr char kProvidedName[] = "index.provided_name";  // with its date pattern, if any
inline constexpr char kClosedSetting[] = "index.verified_before_close";  // a closed index has it

struct IndexDefinition {
  std::string name, stream;  // the latter is empty unless it backs a data stream
  nlohmann::json settings;   // flat
  nlohmann::json mappings, aliases;
};

// NOT_FOUND if no index has that name.
StatusOr<IndexDefinition> ReadDefinition(opensearch::RestClient& client, const std::string& index);

StatusOr<std::map<std::string, IndexDefinition>> ReadDefinitions(opensearch::RestClient& client);
// ReadDefinition on a temporary node, where it also opens the index and lifts what blocks reads.
StatusOr<IndexDefinition> OpenForReading(opensearch::RestClient& node, const std::string& index);

// Why a copy of its documents would not be exact; empty if it would.
StatusOr<std::string> WhyNotExact(opensearch::RestClient& client, const IndexDefinition& index);

// The fields of `wanted` that `present` lacks, or has with another type.
std::vector<std::string> UnmappedFields(const IndexDefinition& wanted,
                                        const IndexDefinition& present);

// An empty object only for a 404.
StatusOr<nlohmann::json> ReadIfExists(opensearch::RestClient& client, const std::string& path);
// By index.
StatusOr<nlohmann::json> HoldersOfAlias(opensearch::RestClient& client, const std::string& alias);

// Sends a request once. A null `body` is none. FAILED_PRECONDITION only for a rejection.
Status ChangeDefinition(opensearch::RestClient& live, const std::string& method,
                        const std::string& path, const nlohmann::json& body = {});
// The name of its write index, after creating the stream if it is missing.
StatusOr<std::string> WriteIndexOf(opensearch::RestClient& live, const std::string& stream);
// These two leave out what `live` rejects, and say so in `omissions`.
Status CreateIndex(opensearch::RestClient& live, const IndexDefinition& retained,
                   const rollout::Version& version, std::vector<std::string>* omissions);
Status AddMissingFields(opensearch::RestClient& live, const IndexDefinition& retained,
                        IndexDefinition target, std::vector<std::string>* omissions);

// One such block refuses the statistics of all indexes. Returns those that had it.
StatusOr<std::vector<std::string>> LiftMetadataBlocks(opensearch::RestClient& client);
// Calls `send` with the settings and mappings, and again without each that the cluster rejects.
Status SendDefinition(const IndexDefinition& retained, const rollout::Version& version,
                      const std::function<Status(nlohmann::json)>& send,
                      std::vector<std::string>* omissions);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_INDEX_DEFINITION_H_
