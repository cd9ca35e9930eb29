#include "controller/jobs/rehearsal/rehearsal_run.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/words.h"
#include "common/rpc/channel.h"
#include "common/rpc/proto_time.h"
#include "controller/jobs/messages.h"
#include "controller/jobs/temporary_node/confirmed_node.h"
#include "controller/rollout/planning/paths.h"

namespace drover::jobs {
namespace {

using fleet::RehearsalView;

constexpr Millis kQuietPull{15'000};
constexpr size_t kLogLines = 12;

void Describe(const rollout::RehearsalPlan& plan, const std::string& container,
              pb::RehearsalPlace* place) {
  place->set_host(plan.host);
  place->set_container(container);
  place->set_image(plan.image);
  place->set_version(plan.version);
  place->set_snapshot(plan.snapshot.name);
  place->set_snapshot_version(plan.snapshot.version);
  place->set_indices(static_cast<uint32_t>(plan.indices.size()));
  if (plan.IsOnCopy()) place->set_copy(true);
  if (plan.Compares()) place->set_current_version(plan.current_version);
  for (const rollout::LeftIndex& left : plan.left_alone) {
    pb::LeftIndex* out = place->add_left_alone();
    out->set_name(left.name);
    out->set_reason(left.reason);
  }
}

}  // namespace

RehearsalRun::RehearsalRun(std::shared_ptr<RehearsalHost> host,
                           opensearch::RehearsalNodeFactory make_node, Order order,
                           std::unique_ptr<driver::ClusterLock> hold, const RehearsalLimits& limits,
                           Later later)
    : host_(std::move(host)),
      make_node_(std::move(make_node)),
      order_(std::move(order)),
      hold_(std::move(hold)),
      limits_(limits),
      later_(std::move(later)),
      indexes_(order_.plan),
      comparison_(order_.searches, order_.plan, indexes_),
      round_(order_.plan.Compares() ? Round::kCurrent : Round::kTarget) {}

Found RehearsalRun::Tell(const std::string& text, pb::RehearseResponse* message) const {
  message->set_text(text);
  if (order_.plan.Compares() || order_.plan.IsOnCopy()) message->set_detail(true);
  return Found::Message();
}

Found RehearsalRun::TellDone(const std::string& text, pb::RehearseResponse* message) {
  const Ticks::time_point began = std::exchange(step_began_, Ticks::now());
  *message->mutable_took() = ToDuration(std::chrono::duration_cast<Millis>(step_began_ - began));
  message->set_text(text);
  return Found::Message();
}

Found RehearsalRun::Wait() {
  next_look_ = Ticks::now() + limits_.poll;
  if (later_(limits_.poll)) return Found::Nothing();
  return Found::End({grpc::StatusCode::UNAVAILABLE,
                     "the controller is stopping: the rehearsal is canceled and its node removed"});
}

Found RehearsalRun::Find(pb::RehearseResponse* message) {
  if (Ticks::now() < next_look_) {
    const auto left = std::chrono::ceil<Millis>(next_look_ - Ticks::now());
    return later_(std::max(left, Millis(1))) ? Found::Nothing() : Wait();
  }
  const Found found = Do(message);
  if (found.what == Found::What::kMessage) away_since_.reset();
  return found;
}

Found RehearsalRun::Do(pb::RehearseResponse* message) {
  switch (step_) {
    case Step::kBegin:
      return Begin(message);
    case Step::kPrepare:
      return Prepare(message);
    case Step::kBoot:
      return Boot(message);
    case Step::kLoad:
      return Load(message);
    case Step::kOpen:
      return Open(message);
    case Step::kSettle:
      return Settle(message);
    case Step::kSearch:
      return SendSearches(message);
    case Step::kRemove:
      return Remove(message);
    case Step::kEnd:
      break;
  }
  return Found::End(failure_.ok() ? grpc::Status::OK
                                  : RehearsalRefusal(failure_, order_.plan.host));
}

Found RehearsalRun::GiveUp(const Status& status, pb::RehearseResponse* message) {
  // Too little memory or disk space.
  failure_ = status.code() == StatusCode::kResourceExhausted
                 ? FailedPrecondition("not rehearsed: " + Message(status))
                 : status;
  step_ = Step::kRemove;
  return Do(message);
}

Found RehearsalRun::Fail(const std::string& subject, const std::string& text,
                         pb::RehearseResponse* message) {
  pb::RehearsalFinding& finding = AddFinding(
      subject, round_ == Round::kTarget ? text : "with the current version, " + text, "", message);
  finding.set_fails(true);
  if (round_ != Round::kTarget) finding.set_incomplete(true);
  message->set_text(subject + ": " + finding.text());
  has_failed_ = true;
  step_ = Step::kRemove;
  return Found::Message();
}

Found RehearsalRun::NodeEnded(const RehearsalView& view, pb::RehearseResponse* message) {
  if (view.full_copy_bytes > 0) {
    failure_ = view.error;
    step_ = Step::kRemove;
    message->set_full_copy_bytes(view.full_copy_bytes);
    return Tell(Message(view.error), message);
  }
  // An image that is not there is a refusal, and no lost rehearsal.
  const bool missing = view.error.code() == StatusCode::kNotFound;
  if (missing) return GiveUp(FailedPrecondition(Message(view.error)), message);
  if (!view.error.ok()) return GiveUp(view.error, message);
  // One such index keeps a node from starting on its data.
  const rollout::Version target = rollout::ParseVersion(version()).value_or(rollout::Version());
  for (const rollout::RehearsedIndex& index : order_.plan.indices) {
    if (order_.plan.IsOnCopy() && step_ == Step::kBoot &&
        rollout::IndexIsTooOld(index.created_version, target))
      indexes_.OnTarget(index, {.failure = version() + " cannot open an index of that version"},
                        message);
  }
  std::string text = view.oom_killed ? "it was killed for lack of memory"
                     : view.exit_code < 0
                         ? "it hangs after a fatal error"
                         : "it exited with exit code " + std::to_string(view.exit_code);
  const size_t first = view.log.size() > kLogLines ? view.log.size() - kLogLines : 0;
  for (size_t i = first; i < view.log.size(); ++i) text += "\n" + view.log[i];
  Found failed = Fail("node", text, message);
  if (view.oom_killed || text.find("java.lang.OutOfMemoryError") != std::string::npos) {
    pb::RehearsalFinding& finding = *message->mutable_findings()->rbegin();
    finding.set_incomplete(true);
    finding.set_remedy(
        "the temporary node has too little memory; choose fewer indexes with --indices");
  }
  return failed;
}

Found RehearsalRun::Trouble(const Status& status, pb::RehearseResponse* message) {
  const StatusOr<RehearsalView> view = host_->Look();
  if (view.ok() && view->state == RehearsalView::State::kEnded) return NodeEnded(*view, message);
  const Status& worst = view.ok() ? status : view.status();
  if (IsPassing(worst)) {
    if (!away_since_) away_since_ = Ticks::now();
    if (Ticks::now() - *away_since_ < limits_.away) return Wait();
  }
  if (view.ok()) return Fail("node", Message(status), message);
  return GiveUp(worst, message);
}

Found RehearsalRun::Begin(pb::RehearseResponse* message) {
  // It may have begun although the answer was lost.
  begun_ = true;
  const rollout::RehearsalPlan& plan = order_.plan;
  fleet::RehearsalOrder order = OrderOf(plan, order_.full_copy);
  order.current = round_ != Round::kTarget;
  order.round = starts_++;
  order.no_network = !has_network_;
  const StatusOr<RehearsalView> view = host_->Start(order);
  if (!view.ok()) return GiveUp(view.status(), message);
  if (order.round == 0) Describe(plan, view->container, message->mutable_place());
  step_ = Step::kPrepare;
  since_ = Ticks::now();
  next_ = 0;
  return Tell("creating a node of " + version() + " on " + plan.host + ", based on " +
                  plan.project + "/" + plan.service + ", for " +
                  Count(plan.indices.size(), "index") + " of " +
                  (plan.IsOnCopy() ? "a copy of its data" : "snapshot " + plan.snapshot.name),
              message);
}

Found RehearsalRun::Prepare(pb::RehearseResponse* message) {
  const StatusOr<RehearsalView> view = host_->Look();
  if (!view.ok()) return Trouble(view.status(), message);
  if (view->state == RehearsalView::State::kEnded) return NodeEnded(*view, message);
  if (view->state == RehearsalView::State::kRunning) {
    step_ = Step::kBoot;
    since_ = Ticks::now();
    if (order_.plan.IsOnCopy() && round_ == Round::kCurrent)
      return TellDone("Pulled the image, and copied the data", message);
    return Tell("the container is running; waiting for its node to answer", message);
  }
  if (view->progress == last_text_) return Wait();
  last_text_ = view->progress;
  next_look_ = Ticks::now() + limits_.poll;
  // A long pull must not look like a hang.
  if (Ticks::now() - since_ < kQuietPull) return Tell(view->progress, message);
  since_ = Ticks::now();
  message->set_text(view->progress);
  return Found::Message();
}

Found RehearsalRun::Boot(pb::RehearseResponse* message) {
  const StatusOr<RehearsalView> view = host_->Look();
  if (!view.ok()) return Trouble(view.status(), message);
  if (view->state == RehearsalView::State::kEnded) return NodeEnded(*view, message);
  const auto confirmed = ConfirmedNode::Confirm(host_);
  if (confirmed.status().code() == StatusCode::kFailedPrecondition)
    return Refuse(Message(confirmed.status()), message);
  if (!confirmed.ok()) {
    if (Ticks::now() - since_ < limits_.boot) return Wait();
    return Fail("node",
                "it did not answer within " + FormatDuration(limits_.boot) +
                    "; to read its log, rehearse with --keep",
                message);
  }
  const std::string& reported = (*confirmed)->version();
  if (reported != version()) {
    return Fail("node",
                "it reports version " + reported + ", not " + version() + ": is the image " +
                    order_.plan.image + " right?",
                message);
  }
  if (order_.plan.NeedsNetwork()) {
    if (!(*confirmed)->is_closed())
      return Refuse("it needs a network to read the repository, and could then join the cluster",
                    message);
    if (!std::exchange(has_network_, true)) {
      step_ = Step::kBegin;
      return Tell("the node cannot join another; starting it again with a network", message);
    }
  }
  node_ = make_node_("the rehearsal's node on " + order_.plan.host, *confirmed);
  data_ = MakeRehearsalData(order_.plan, *node_, limits_);
  comparison_.Use(*confirmed);
  if (const Status stopped = node_->StopJobs(); !stopped.ok()) return Trouble(stopped, message);
  step_ = Step::kLoad;
  return Tell("the node of " + reported + " is up", message);
}

Found RehearsalRun::Refuse(const std::string& why, pb::RehearseResponse* message) {
  const std::string image = round_ == Round::kTarget ? order_.plan.image : "the current image";
  return GiveUp(FailedPrecondition("not rehearsed: Drover cannot use a temporary node of " + image +
                                   ", because " + why + ". It has written nothing to that node"),
                message);
}

Found RehearsalRun::Load(pb::RehearseResponse* message) {
  pb::RehearseResponse notes;
  const StatusOr<bool> ready = data_->Prepare(&notes);
  if (IsPassing(ready.status())) return Trouble(ready.status(), message);
  if (!ready.ok())
    return order_.plan.IsOnCopy() ? Trouble(ready.status(), message)
                                  : Fail("repository", Message(ready.status()), message);
  away_since_.reset();
  if (!*ready) return Wait();
  for (pb::RehearsalFinding& finding : *notes.mutable_findings()) {
    if (round_ == Round::kCurrent && finding.fails()) current_rejects_state_ = true;
    if (round_ != Round::kTarget) continue;
    if (current_rejects_state_) finding.set_fails(false);
    has_failed_ = has_failed_ || finding.fails();
    *message->add_findings() = finding;
  }
  step_ = Step::kOpen;
  return Tell("the node has read the cluster's state", message);
}

Found RehearsalRun::Open(pb::RehearseResponse* message) {
  const std::vector<rollout::RehearsedIndex>& all = order_.plan.indices;
  while (round_ == Round::kControl && next_ < all.size() &&
         !comparison_.IndexesToRepeat().contains(all[next_].name))
    ++next_;
  if (next_ == all.size()) {
    step_ = round_ != Round::kTarget ? Step::kSettle
            : order_.plan.Compares() ? Step::kSearch
                                     : Step::kRemove;
    since_ = Ticks::now();
    return Do(message);
  }
  const auto opened = data_->Open(all[next_]);
  if (!opened.ok()) return Trouble(opened.status(), message);
  away_since_.reset();
  if (!*opened) return Wait();
  if (round_ == Round::kCurrent) indexes_.OnCurrent(all[next_], **opened);
  if (round_ == Round::kTarget) indexes_.OnTarget(all[next_], **opened, message);
  return Tell("checked index " + all[next_++].name, message);
}

Found RehearsalRun::Settle(pb::RehearseResponse* message) {
  const StatusOr<bool> settled = node_->Settle();
  if (!settled.ok()) return Trouble(settled.status(), message);
  // After a longer merge, the comparison says which searches it cannot judge.
  if (!*settled && Ticks::now() - since_ < limits_.stall) return Wait();
  step_ = Step::kSearch;
  return Do(message);
}

Found RehearsalRun::SendSearches(pb::RehearseResponse* message) {
  // Between two slices, the stream notices a caller who has left.
  for (const auto until = Ticks::now() + limits_.poll; Ticks::now() < until;) {
    const StatusOr<bool> done = round_ == Round::kCurrent  ? comparison_.Record()
                                : round_ == Round::kTarget ? comparison_.Compare()
                                                           : comparison_.Repeat();
    if (!done.ok()) return Trouble(done.status(), message);
    away_since_.reset();
    if (*done) return EndRound(message);
  }
  return later_(Millis(1)) ? Found::Nothing() : Wait();
}

Found RehearsalRun::EndRound(pb::RehearseResponse* message) {
  const std::string done =
      (round_ == Round::kControl ? "Repeated what differs on " : "Searched on ") + version();
  step_ = Step::kBegin;
  has_network_ = false;
  if (round_ == Round::kCurrent) {
    round_ = Round::kTarget;
  } else if (round_ == Round::kTarget && !comparison_.IndexesToRepeat().empty()) {
    // The current version cannot open what the target has opened.
    if (const Status ended = host_->End(false); !ended.ok()) return GiveUp(ended, message);
    round_ = Round::kControl;
  } else {
    step_ = Step::kRemove;
  }
  return TellDone(done, message);
}

Found RehearsalRun::Remove(pb::RehearseResponse* message) {
  step_ = Step::kEnd;
  const bool keep = order_.keep && failure_.ok();
  const Status ended = host_->End(keep);
  begun_ = false;
  if (!ended.ok()) {
    AddFinding("node", Message(ended),
               "its host removes it automatically after it has been unused for " +
                   FormatDuration(kRehearsalLease),
               message);
  }
  if (!failure_.ok()) return Do(message);
  if (order_.wants_comparison) {
    pb::RehearsalComparison& comparison = *message->mutable_comparison() = comparison_.Result();
    for (const std::string& sentence : order_.plan.left_out) comparison.add_left_out(sentence);
    if (keep && round_ != Round::kTarget)
      comparison.add_left_out("The kept node runs " + version() + ".");
  }
  indexes_.Conclude(has_failed_, comparison_.MissingSearches(), message);
  if (order_.ended) order_.ended(message->verdict() == pb::REHEARSAL_VERDICT_PASSED);
  return Tell(!ended.ok() ? "the node could not be removed"
              : keep      ? "the node is kept"
                          : "the node is removed, with its data",
              message);
}

void RehearsalRun::Close() {
  if (begun_) {
    if (const Status status = host_->End(false); !status.ok()) LogWarning("api", Message(status));
  }
  hold_.reset();
}

}  // namespace drover::jobs
