// The calls by which one index is made anew; controller/rollout/reindex.h says in which order.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_API_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_API_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/jobs/reindex/reindex.h"
#include "controller/model/cluster_spec.h"

namespace drover::fleet {
class Tunnels;
}  // namespace drover::fleet

namespace drover::opensearch {

// `index` is always the name of the index that is made anew. Every call blocks; errors are those of
// cluster_api.h.
class ReindexApi {
 public:
  virtual ~ReindexApi() = default;

  // What is there now. `task`: the last copy that the caller began; empty: one that runs is found.
  virtual StatusOr<rollout::ReindexView> Look(const std::string& index,
                                              const std::string& task) = 0;
  // The indexes of which a reindex has left something.
  virtual StatusOr<std::vector<std::string>> Unfinished() = 0;

  // With the settings and mappings of the index, and the record of what it was. As long as the
  // temporary index is there, only a clone of it can be made under the name.
  virtual Status CreateTemporary(const std::string& index) = 0;
  virtual Status Open(const std::string& index) = 0;
  virtual Status Close(const std::string& index) = 0;
  // Returns once no write is under way any more.
  virtual Status BlockWrites(const std::string& index) = 0;
  // No value: the default.
  virtual Status RestoreBlock(const std::string& index,
                              const std::optional<std::string>& value) = 0;
  // The id of the task that copies; it goes on in the cluster by itself.
  virtual StatusOr<std::string> BeginCopy(const std::string& index) = 0;
  virtual Status CancelCopy(const std::string& task) = 0;
  // Reads both sides on for a moment; begins with the first call after BeginCopy, and anew after an
  // error.
  virtual StatusOr<rollout::ContentProof> Compare(const std::string& index) = 0;
  // Durable on disk, too.
  virtual Status BlockTemporary(const std::string& index) = 0;
  virtual Status UnblockTemporary(const std::string& index) = 0;
  virtual Status KeepOld(const std::string& index) = 0;
  virtual Status HandOver(const std::string& index) = 0;
  virtual Status FreeName(const std::string& index) = 0;
  virtual Status Clone(const std::string& index) = 0;
  virtual Status PutSettings(const std::string& index, const rollout::IndexSettings& settings) = 0;
  virtual Status MoveAliases(const std::string& index) = 0;
  virtual Status ForgetRecord(const std::string& index) = 0;
  virtual Status AttachPolicy(const std::string& index, const std::string& policy,
                              const std::string& state) = 0;
  virtual Status DeleteTemporary(const std::string& index) = 0;
  // Others may make an index of the name again.
  virtual Status GiveName(const std::string& index) = 0;
};

using ReindexApiFactory =
    std::function<StatusOr<std::shared_ptr<ReindexApi>>(const rollout::ClusterSpec&)>;

StatusOr<std::shared_ptr<ReindexApi>> MakeRestReindexApi(fleet::Tunnels* tunnels,
                                                         const rollout::ClusterSpec& spec);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_API_H_
