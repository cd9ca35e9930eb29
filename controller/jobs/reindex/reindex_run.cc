#include "controller/jobs/reindex/reindex_run.h"

#include <algorithm>
#include <utility>

#include "common/rpc/channel.h"

namespace drover::jobs {
namespace {

using Ticks = std::chrono::steady_clock;

}  // namespace

ReindexRun::ReindexRun(std::shared_ptr<opensearch::ReindexApi> api,
                       std::vector<std::string> indexes, bool keep_old,
                       std::unique_ptr<driver::ClusterLock> hold, Millis poll, Later later,
                       Leave leave)
    : api_(std::move(api)),
      indexes_(std::move(indexes)),
      keep_old_(keep_old),
      hold_(std::move(hold)),
      poll_(poll),
      later_(std::move(later)),
      leave_(std::move(leave)) {}

void ReindexRun::Close() {
  if (present_ && present_->owes()) {
    leave_(std::move(hold_));
  } else {
    hold_.reset();
  }
}

Found ReindexRun::Wait() {
  next_look_ = Ticks::now() + poll_;
  if (later_(poll_)) return Found::Nothing();
  return Found::End({grpc::StatusCode::UNAVAILABLE,
                     "the controller is stopping; the reindex will be reverted or finished"});
}

Found ReindexRun::Find(pb::ReindexIndexesResponse* message) {
  if (Ticks::now() < next_look_) {
    const auto left = std::chrono::ceil<Millis>(next_look_ - Ticks::now());
    return later_(std::max(left, Millis(1))) ? Found::Nothing() : Wait();
  }
  if (!present_) {
    if (next_ == indexes_.size()) return Found::End(grpc::Status::OK);
    present_ = std::make_unique<IndexReindex>(*api_, indexes_[next_++],
                                              IndexReindex::Options{.keep_old = keep_old_});
    last_text_.clear();
  }
  const StatusOr<ReindexProgress> progress = present_->Advance();
  if (!progress.ok()) return Found::End(rpc::ToGrpc(progress.status()));
  const bool waits = progress->what == ReindexProgress::What::kWaiting;
  if (waits && progress->text == last_text_ && progress->documents_done == last_done_) {
    return Wait();
  }
  if (waits) next_look_ = Ticks::now() + poll_;
  last_text_ = progress->text;
  last_done_ = progress->documents_done;
  message->set_index(indexes_[next_ - 1]);
  message->set_text(progress->text);
  message->set_documents_done(progress->documents_done);
  message->set_documents_total(progress->documents_total);
  message->set_state(pb::REINDEX_STATE_RUNNING);
  if (progress->what == ReindexProgress::What::kDone) message->set_state(pb::REINDEX_STATE_DONE);
  if (progress->what == ReindexProgress::What::kLeftAlone) {
    message->set_state(pb::REINDEX_STATE_LEFT_ALONE);
  }
  if (message->state() != pb::REINDEX_STATE_RUNNING) present_.reset();
  return Found::Message();
}

}  // namespace drover::jobs
