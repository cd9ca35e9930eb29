// One index made anew, a step at a time.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_INDEX_REINDEX_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_INDEX_REINDEX_H_

#include <chrono>
#include <optional>
#include <string>

#include "common/base/time.h"
#include "controller/jobs/reindex/reindex_api.h"

namespace drover::jobs {

// What one look and, where one is due, one call did.
struct ReindexProgress {
  enum class What { kStep, kWaiting, kDone, kLeftAlone };
  What what = What::kStep;
  std::string text;
  uint64_t documents_done = 0, documents_total = 0;
};

// Everything that must outlive it is in the cluster: what an earlier one has left is put right
// first. Where it cannot go on, it puts the index back as it was, or finishes the new one where the
// old one is gone, and fails then.
class IndexReindex {
 public:
  struct Options {
    bool keep_old = false;
    // Only puts right what others have left.
    bool only_put_right = false;
    // How long it waits for shards, or for a copy that does not get further.
    Millis patience{600'000};
  };

  // `api` must outlive it.
  IndexReindex(opensearch::ReindexApi& api, std::string index, Options options);

  // An error ends it: FAILED_PRECONDITION with what to do where it cannot go on, others are the
  // calls'. Calls that a moment may mend are made again a few times.
  StatusOr<ReindexProgress> Advance();

  // It has changed something that is not put right yet: another one has to.
  bool owes() const { return owes_; }

 private:
  StatusOr<ReindexProgress> Follow(const rollout::ReindexView& view,
                                   const rollout::ReindexDecision& decision);
  StatusOr<ReindexProgress> TurnBack(const Status& why);
  StatusOr<ReindexProgress> Failed(const Status& status);
  // Where the way out ends: the way on, or nothing where there is none.
  std::optional<rollout::ReindexDecision> Onwards(const rollout::ReindexView& view);
  ReindexProgress Ended(const rollout::ReindexView& view, const std::string& text);
  bool WaitsTooLong(const ReindexProgress& progress);
  Status Do(rollout::ReindexStep step, const rollout::ReindexView& view);
  Status DoBefore(rollout::ReindexStep step, const rollout::ReindexView& view);
  Status DoAfter(rollout::ReindexStep step, const rollout::ReindexView& view);
  Status DoIfPossible(const Status& done, const std::string& by_hand);

  opensearch::ReindexApi& api_;
  const std::string index_;
  const Options options_;
  rollout::ReindexMemory memory_;
  std::string task_;           // the copy that this one began
  bool is_way_out_ = true;     // first of what another one has left
  std::optional<Status> why_;  // it does not go on
  std::string by_hand_;        // what is left to a person
  bool begun_ = false;         // it has changed something
  bool owes_ = false;
  int failures_ = 0;
  ReindexProgress last_wait_;
  std::chrono::steady_clock::time_point waits_since_{};
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_INDEX_REINDEX_H_
