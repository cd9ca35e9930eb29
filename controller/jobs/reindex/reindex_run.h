// A reindex of some indexes as a stream: one step of one index for each message that is wanted.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_RUN_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_RUN_H_

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "controller/jobs/parts.h"
#include "controller/jobs/reindex/index_reindex.h"
#include "controller/jobs/reindex/reindex_api.h"
#include "controller/jobs/source.h"
#include "drover/control/v1/index.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

class ReindexRun final : public Source<pb::ReindexIndexesResponse> {
 public:
  // `later` has the stream look again after a while; false where that is not possible any more.
  using Later = std::function<bool(Millis)>;
  // Takes over the hold of the cluster where an index is left that has to be put right.
  using Leave = std::function<void(std::unique_ptr<driver::ClusterLock>)>;

  ReindexRun(std::shared_ptr<opensearch::ReindexApi> api, std::vector<std::string> indexes,
             bool keep_old, std::unique_ptr<driver::ClusterLock> hold, Millis poll, Later later,
             Leave leave);

  Found Find(pb::ReindexIndexesResponse* message) override;
  void Close() override;

 private:
  Found Wait();

  const std::shared_ptr<opensearch::ReindexApi> api_;
  const std::vector<std::string> indexes_;
  const bool keep_old_;
  std::unique_ptr<driver::ClusterLock> hold_;
  const Millis poll_;
  const Later later_;
  const Leave leave_;
  std::chrono::steady_clock::time_point next_look_{};
  size_t next_ = 0;  // index that comes after the present one
  std::unique_ptr<IndexReindex> present_;
  std::string last_text_;
  uint64_t last_done_ = 0;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_RUN_H_
