#include "controller/jobs/reindex/index_reindex.h"

#include <utility>

namespace drover::jobs {
namespace {

using rollout::ReindexStep;
using Ticks = std::chrono::steady_clock;

// Calls that may fail in a row before it turns back.
constexpr int kMaxFailures = 10;

bool MayPass(const Status& status) {
  return status.code() == StatusCode::kUnavailable ||
         status.code() == StatusCode::kDeadlineExceeded;
}

}  // namespace

IndexReindex::IndexReindex(opensearch::ReindexApi& api, std::string index, Options options)
    : api_(api), index_(std::move(index)), options_(options) {
  memory_.keep_old = options_.keep_old;
}

// Until the old index is gone.
Status IndexReindex::DoBefore(ReindexStep step, const rollout::ReindexView& view) {
  switch (step) {
    case ReindexStep::kCreateTemporary:
      return api_.CreateTemporary(index_);
    case ReindexStep::kOpen:
      return api_.Open(index_);
    case ReindexStep::kBlock:
      DROVER_RETURN_IF_ERROR(api_.BlockWrites(index_));
      memory_.blocked = true;
      return OkStatus();
    case ReindexStep::kCopy: {
      DROVER_ASSIGN_OR_RETURN(task_, api_.BeginCopy(index_));
      return OkStatus();
    }
    case ReindexStep::kCompare: {
      DROVER_ASSIGN_OR_RETURN(memory_.proof, api_.Compare(index_));
      return OkStatus();
    }
    case ReindexStep::kBlockTemporary:
      return api_.BlockTemporary(index_);
    case ReindexStep::kKeepOld:
      return api_.KeepOld(index_);
    case ReindexStep::kHandOver:
      return api_.HandOver(index_);
    case ReindexStep::kUnblockTemporary:
      return api_.UnblockTemporary(index_);
    case ReindexStep::kCancelCopy:
      return api_.CancelCopy(view.task->id);
    default:
      return DoAfter(step, view);
  }
}

Status IndexReindex::DoAfter(ReindexStep step, const rollout::ReindexView& view) {
  switch (step) {
    case ReindexStep::kFreeName:
      return api_.FreeName(index_);
    case ReindexStep::kClone:
      return api_.Clone(index_);
    case ReindexStep::kPutSettings:
      memory_.settings_put = true;
      return DoIfPossible(api_.PutSettings(index_, view.record->settings),
                          "some of its settings were not restored; set them by hand");
    case ReindexStep::kMoveAliases:
      return api_.MoveAliases(index_);
    case ReindexStep::kForgetRecord:
      return api_.ForgetRecord(index_);
    case ReindexStep::kRestoreBlock:
      return api_.RestoreBlock(index_, view.record->write_block);
    case ReindexStep::kAttachPolicy: {
      const Status attached = api_.AttachPolicy(index_, view.record->policy, view.record->state);
      if (MayPass(attached)) return attached;
      memory_.policy_put = true;
      return DoIfPossible(attached, "its policy " + view.record->policy + " is not attached");
    }
    case ReindexStep::kClose:
      return api_.Close(index_);
    case ReindexStep::kDeleteTemporary:
      return api_.DeleteTemporary(index_);
    case ReindexStep::kGiveName:
      return api_.GiveName(index_);
    default:
      return OkStatus();
  }
}

Status IndexReindex::DoIfPossible(const Status& done, const std::string& by_hand) {
  if (done.ok()) return done;
  by_hand_ += "; " + by_hand + ": " + Message(done);
  return OkStatus();
}

StatusOr<ReindexProgress> IndexReindex::Failed(const Status& status) {
  if (MayPass(status) && ++failures_ < kMaxFailures) {
    ReindexProgress progress;
    progress.what = ReindexProgress::What::kWaiting;
    progress.text = "tries again: " + Message(status);
    return progress;
  }
  return TurnBack(status);
}

StatusOr<ReindexProgress> IndexReindex::TurnBack(const Status& why) {
  if (is_way_out_ || !owes_) return why_ ? *why_ : why;
  is_way_out_ = true;
  why_ = why;
  failures_ = 0;
  waits_since_ = {};
  ReindexProgress progress;
  progress.text = "cannot continue: " + Message(why);
  return progress;
}

std::optional<rollout::ReindexDecision> IndexReindex::Onwards(const rollout::ReindexView& view) {
  owes_ = false;
  rollout::ReindexDecision decision = rollout::DecideReindex(view, memory_);
  // Where the old index is gone the way out has led to the new one.
  if (why_ && decision.step != ReindexStep::kDone) return std::nullopt;
  is_way_out_ = false;
  return decision;
}

ReindexProgress IndexReindex::Ended(const rollout::ReindexView& view, const std::string& text) {
  ReindexProgress progress;
  progress.what = begun_ ? ReindexProgress::What::kDone : ReindexProgress::What::kLeftAlone;
  progress.text = begun_ ? index_ + " was reindexed by " + view.version + by_hand_ : text;
  return progress;
}

bool IndexReindex::WaitsTooLong(const ReindexProgress& progress) {
  const bool is_same =
      progress.text == last_wait_.text && progress.documents_done == last_wait_.documents_done;
  if (!is_same || waits_since_ == Ticks::time_point{}) {
    last_wait_ = progress;
    waits_since_ = Ticks::now();
  }
  return Ticks::now() - waits_since_ >= options_.patience;
}

StatusOr<ReindexProgress> IndexReindex::Follow(const rollout::ReindexView& view,
                                               const rollout::ReindexDecision& decision) {
  ReindexProgress progress;
  progress.text = decision.text;
  if (view.task && !view.task->ended) {
    progress.documents_done = view.task->done;
    progress.documents_total = view.task->total;
  }
  if (decision.step == ReindexStep::kWait) {
    progress.what = ReindexProgress::What::kWaiting;
    failures_ = 0;
    if (!WaitsTooLong(progress)) return progress;
    return TurnBack(
        FailedPrecondition(decision.text + " for " + FormatDuration(options_.patience) +
                           ", and timed out: find the cause in the cluster, then run this again"));
  }
  waits_since_ = {};
  begun_ = owes_ = true;
  if (const Status done = DoBefore(decision.step, view); !done.ok()) return Failed(done);
  failures_ = 0;
  if (decision.step == ReindexStep::kCompare) {
    progress.documents_done = memory_.proof->done;
    progress.documents_total = memory_.proof->total;
  }
  return progress;
}

StatusOr<ReindexProgress> IndexReindex::Advance() {
  if (const std::string why = rollout::WhyNotReindexed(index_); !why.empty()) {
    return FailedPrecondition(why);
  }
  const StatusOr<rollout::ReindexView> view = api_.Look(index_, task_);
  if (!view.ok()) return Failed(view.status());
  if (memory_.blocked && !memory_.writes) memory_.writes = view->index.writes;
  auto decision =
      is_way_out_ ? rollout::DecideWayOut(*view, memory_) : rollout::DecideReindex(*view, memory_);
  if (is_way_out_ && decision.step == ReindexStep::kDone) {
    const auto onwards = Onwards(*view);
    if (!onwards) {
      return MakeStatus(why_->code(), Message(*why_) + ". " + index_ + " is in its original state");
    }
    decision = *onwards;
    if (options_.only_put_right && decision.step != ReindexStep::kDone) {
      ReindexProgress progress = Ended(*view, "");
      progress.text = index_ + " is in its original state";
      return progress;
    }
  }
  if (decision.step == ReindexStep::kDone) return Ended(*view, decision.text);
  if (decision.step == ReindexStep::kRefuse) return TurnBack(FailedPrecondition(decision.text));
  return Follow(*view, decision);
}

}  // namespace drover::jobs
