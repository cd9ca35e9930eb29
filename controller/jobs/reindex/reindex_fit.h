// Whether a copy by _reindex can be, and is, the same index: what is not in a document's _source
// never reaches the copy, and settings and mappings must arrive one by one.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_FIT_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_FIT_H_

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "controller/jobs/reindex/reindex.h"
#include "controller/model/version.h"

namespace drover::opensearch {

struct CopyObstacle {
  std::string cause, advice;  // the latter is for a reindex
};

// What makes an exact copy impossible. `metadata` is the index's in the cluster's state.
std::vector<CopyObstacle> FindCopyObstacles(const std::string& index,
                                            const nlohmann::json& metadata);
// The same for a reindex, a sentence each. `about` is what GET /INDEX answers for it.
std::vector<std::string> WhyNotCopied(const std::string& index, const nlohmann::json& metadata,
                                      const nlohmann::json& about);

// True of a setting that a copy neither needs nor may have: the server gives each index its own, or
// refuses it for a new one; `version` is the server's. Those that the next major version does not
// know are among them.
bool SettingStaysBehind(const std::string& name, const rollout::Version& version);
// Those of them that no new index takes over, on any version.
bool IsSettingOfOneIndex(const std::string& name);

// The settings of an index that its temporary copy has otherwise, as they are to be again.
rollout::IndexSettings SettingsToPutBack(const nlohmann::json& metadata);

// What is otherwise in the copy, once it has `put_back`, than in the original; both are metadata of
// the cluster's state. Settings that only the copy has are the server's defaults for new indexes:
// they count where `defaults`, those of the original (flat), say another value.
std::vector<std::string> DifferencesOf(const nlohmann::json& original, const nlohmann::json& copy,
                                       const rollout::IndexSettings& put_back,
                                       const nlohmann::json& defaults,
                                       const rollout::Version& version);

// Those of `put_back` that the index has not.
std::vector<std::string> SettingsMissing(const nlohmann::json& metadata,
                                         const rollout::IndexSettings& put_back);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_FIT_H_
