// The documents of a plugin's index, in the form in which the older version needs them.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_OBJECT_DOCUMENTS_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_OBJECT_DOCUMENTS_H_

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/opensearch/documents/documents.h"
#include "controller/opensearch/plugin_objects.h"

namespace drover::jobs {

struct ObjectDocument {
  const rollout::ObjectKind* kind = nullptr;
  size_t shard = 0;
  opensearch::StoredDocument stored = {};  // without its source
  nlohmann::json source = {};

  [[nodiscard]] opensearch::ObjectRevisions Objects() const {
    return opensearch::ObjectsIn(*kind, stored.id, source);
  }
};
using ObjectDocuments = std::map<std::string, ObjectDocument>;  // by ID

// Adds those of a shard that are more than housekeeping. Returns how many it has seen in all.
StatusOr<size_t> ReadObjectDocuments(opensearch::RestClient& client, const std::string& index,
                                     size_t shard, ObjectDocuments* documents);

// The plugins' indexes that can have objects, by a name that is the same in each version:
// Dashboards moves the saved objects of a tenant to another index when it migrates them.
std::map<std::string, std::string> FindObjectIndexes(
    const std::map<std::string, IndexDefinition>& indexes, const rollout::WriteMarks& marks);

// Whether it is the job of a managed index, or that job's progress.
bool IsIndexJob(const ObjectDocument& document);
// Gives those the UUIDs that their indexes have now, and drops those whose index is not in `uuids`.
void MoveIndexJobs(const std::map<std::string, std::string>& uuids, ObjectDocuments* wanted);
// ISM is off on a temporary node, so a job that is due there disables itself. This enables those
// that have neither completed nor failed, as ISM does when it is turned on again.
void EnableIndexJobs(ObjectDocuments* wanted);

// Each version of Dashboards has a document of its own for them.
void MoveAdvancedSettings(const ObjectDocuments& present, ObjectDocuments* wanted);
// Dashboards does not start if a saved object has had a migration that it does not know. The strict
// mapping of its index rejects unknown types and attributes.
bool KnowsMigrations(const rollout::Version& version, const nlohmann::json& saved_object);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_OBJECTS_OBJECT_DOCUMENTS_H_
