// The JSON of reindexing: what is read of an index and what a new one is made with.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_BODY_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_BODY_H_

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "controller/jobs/reindex/reindex.h"
#include "controller/model/version.h"

namespace drover::opensearch {

// The body that makes the temporary index: `source` is what GET /INDEX?flat_settings answers for
// the index. Settings that stay behind (reindex_fit.h) are left out; it is hidden, so that no
// wildcard finds documents twice, and has no ingest pipeline.
nlohmann::json TemporaryBody(const nlohmann::json& source, const rollout::ReindexRecord& record,
                             const rollout::Version& version);

// The body of the _clone that makes an index with these settings beside those of its source. One
// without a value is only taken away by SettingsBody, afterwards.
nlohmann::json CloneBody(const rollout::IndexSettings& settings);
nlohmann::json SettingsBody(const rollout::IndexSettings& settings);

// If a record's settings have it, the temporary index has this block from its creation on.
inline constexpr char kReadBlock[] = "index.blocks.read";

// The default of _reindex, which holds a whole page in the heap.
inline constexpr uint64_t kReindexPage = 1'000;

// The body of the _reindex to the temporary index; `settings` are the index's, flat.
nlohmann::json CopyBody(const std::string& index, const nlohmann::json& settings);

// What a mapping's _meta was before the record was added; an empty object where there was none.
nlohmann::json MetaWithoutRecord(const nlohmann::json& mapping);
std::optional<rollout::ReindexRecord> ReadRecord(const nlohmann::json& mapping);

// One "add" action for _aliases for each alias that GET /INDEX/_alias shows, all leading to `to`;
// `but` is left out.
nlohmann::json AddAliases(const nlohmann::json& aliases, const std::string& to,
                          const std::string& but = "");

// `state` is of the cluster's state: metadata and routing of one index.
rollout::ReindexSide ReadSide(const nlohmann::json& metadata, const nlohmann::json& routing);

// ReindexSide::rows and writes, of GET /INDEX/_stats/docs?level=shards.
void ReadNumbers(const nlohmann::json& stats, const std::string& index, rollout::ReindexSide* side);

// The mapping of an index in the cluster's state, without its type's name.
const nlohmann::json& MappingOf(const nlohmann::json& metadata);

// Of GET /_tasks?detailed: the one that copies to `temporary`; of GET /_tasks/ID.
std::optional<rollout::CopyTask> FindCopy(const nlohmann::json& tasks,
                                          const std::string& temporary);
rollout::CopyTask ReadCopy(const std::string& id, const nlohmann::json& task);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_BODY_H_
