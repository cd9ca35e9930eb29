#include "controller/jobs/restore_run.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/words.h"
#include "common/rpc/channel.h"
#include "controller/opensearch/snapshots/ism.h"

namespace drover::jobs {
namespace {

using Ticks = std::chrono::steady_clock;

// Looks that may fail in a row before the stream gives up; a restore itself goes on.
constexpr int kMaxLostAnswers = 10;

void AddMissingPipelines(opensearch::ClusterApi& api, const std::vector<std::string>& indices,
                         std::vector<std::string>* sentences) {
  const auto missing = api.MissingPipelines(indices);
  if (!missing.ok())
    return sentences->push_back("ingest pipelines were not checked: " + Message(missing.status()));
  for (const auto& [pipeline, users] : *missing) {
    sentences->push_back("warning: writes to " + NearestInWords(users, "") +
                         " fail until you create the ingest pipeline " + pipeline +
                         ", which the cluster lacks");
  }
}

}  // namespace

RestoreRun::RestoreRun(std::shared_ptr<opensearch::ClusterApi> api, Order order,
                       std::unique_ptr<driver::ClusterLock> hold, Millis poll, Later later)
    : api_(std::move(api)),
      order_(std::move(order)),
      hold_(std::move(hold)),
      poll_(poll),
      later_(std::move(later)) {}

std::vector<std::string> RestoreRun::Targets() const {
  std::vector<std::string> names;
  for (const auto& index : order_.plan.indices) names.push_back(index.target);
  return names;
}

Status RestoreRun::DeleteAll(const std::vector<std::string>& names) {
  std::string left;
  Status first;
  for (const std::string& name : names) {
    const Status status = api_->DeleteIndex(name);
    if (status.ok() || status.code() == StatusCode::kNotFound) continue;
    left += (left.empty() ? "" : ", ") + name;
    if (first.ok()) first = status;
  }
  if (first.ok()) return first;
  return Annotate(first, "index " + left + " from the test restore was not deleted; delete it");
}

Found RestoreRun::Wait() {
  next_look_ = Ticks::now() + poll_;
  if (later_(poll_)) return Found::Nothing();
  return Found::End({grpc::StatusCode::UNAVAILABLE,
                     begun_ && !order_.proof
                         ? "the controller is stopping; the restore continues in the cluster"
                         : "the controller is stopping"});
}

Found RestoreRun::Failed(const Status& status) {
  const bool passing =
      status.code() == StatusCode::kUnavailable || status.code() == StatusCode::kDeadlineExceeded;
  if (passing && begun_ && ++failures_ < kMaxLostAnswers) return Wait();
  return Found::End(rpc::ToGrpc(status));
}

Found RestoreRun::GiveUp(const std::string& why, pb::RestoreProgress* message) {
  failure_ = FailedPrecondition(why);
  step_ = order_.proof ? Step::kDelete : Step::kEnd;
  return Do(message);
}

std::string RestoreRun::WhyStalled() {
  std::string why = "the " + std::string(order_.proof ? "test restore" : "restore") +
                    " made no progress for " + FormatDuration(order_.stall) +
                    " (rules.recover_stall): " + std::to_string(last_.shards_done) + " of " +
                    std::to_string(last_.shards_total) + " shards are restored";
  // The cluster explains whichever shard it finds first.
  const auto explained = api_->ExplainAllocation();
  for (const std::string& target : Targets()) {
    if (!explained.ok() || explained->index != target) continue;
    why += "; the cluster says: " + explained->text;
    break;
  }
  return why + (order_.proof ? ". The snapshot is not verified"
                             : ". The restore is still running. Delete the stuck index, fix the "
                               "cause, then restore it again");
}

Found RestoreRun::Find(pb::RestoreProgress* message) {
  if (Ticks::now() < next_look_) {
    const auto left = std::chrono::ceil<Millis>(next_look_ - Ticks::now());
    return later_(std::max(left, Millis(1))) ? Found::Nothing() : Wait();
  }
  return Do(message);
}

Found RestoreRun::Do(pb::RestoreProgress* message) {
  switch (step_) {
    case Step::kClean:
      step_ = Step::kBegin;
      if (order_.leftovers.empty()) return Do(message);
      if (const Status status = DeleteAll(order_.leftovers); !status.ok()) return Failed(status);
      message->set_text("deleted " + drover::Count(order_.leftovers.size(), "index") +
                        " that an earlier test restore left behind");
      return Found::Message();
    case Step::kBegin:
      return Begin(message);
    case Step::kWatch:
      return Watch(message);
    case Step::kAttach:
      return Attach(message);
    case Step::kCount:
      return Count(message);
    case Step::kDelete:
      return Delete(message);
    case Step::kEnd:
      return Found::End(rpc::ToGrpc(failure_));
  }
  return Found::End(grpc::Status::OK);
}

StatusOr<opensearch::IsmAssignments> RestoreRun::ReadPolicies() const {
  if (!order_.ism || !order_.plan.prefix.empty()) {
    return FailedPrecondition("they have other names than in the snapshot");
  }
  DROVER_ASSIGN_OR_RETURN(const auto saved, api_->ReadIsmAssignments(*order_.ism));
  opensearch::IsmAssignments wanted;
  for (const std::string& index : Targets()) {
    if (saved.contains(index)) wanted[index] = saved.at(index);
  }
  return wanted;
}

std::vector<std::string> RestoreRun::AttachPolicies() {
  const auto policies = std::exchange(policies_, std::nullopt);
  if (!policies) return {};
  if (!policies->ok()) return {opensearch::DescribeUnmanaged(Message(policies->status()))};
  const auto sentences = opensearch::AttachUnlessDue(*api_, **policies);
  if (sentences.ok()) return *sentences;
  return {"ISM: not every policy was attached; see GET _plugins/_ism/explain: " +
          Message(sentences.status())};
}

void RestoreRun::RemovePlaceholders(std::vector<std::string>* sentences) {
  if (!std::exchange(has_placeholders_, false)) return;
  const auto left = api_->RemovePlaceholders();
  if (left.ok()) {
    sentences->insert(sentences->end(), left->begin(), left->end());
  } else {
    sentences->push_back("a restored data stream may refuse writes until you roll it over: " +
                         Message(left.status()));
  }
}

Found RestoreRun::Attach(pb::RestoreProgress* message) {
  step_ = Step::kCount;
  std::vector<std::string> sentences = AttachPolicies();
  RemovePlaceholders(&sentences);
  if (!order_.caveat.empty()) sentences.push_back("warning: " + order_.caveat);
  if (!order_.proof) AddMissingPipelines(*api_, Targets(), &sentences);
  if (sentences.empty()) return Do(message);
  message->set_text(Joined(sentences, "; "));
  return Found::Message();
}

Found RestoreRun::Begin(pb::RestoreProgress* message) {
  // Later, the temporary restore that this needs would wait behind the large one.
  if (order_.ism) policies_ = ReadPolicies();
  // It may have begun although the answer was lost, and a proof cleans that up too.
  begun_ = true;
  has_placeholders_ = !order_.plan.rolled_over.empty();
  const Status status = order_.ism ? api_->BeginUnmanagedRestore(order_.plan)
                                   : api_->BeginRestore(order_.plan, order_.proof);
  if (!status.ok()) {
    begun_ = order_.proof && status.code() != StatusCode::kFailedPrecondition;
    return Found::End(rpc::ToGrpc(status));
  }
  step_ = Step::kWatch;
  moved_at_ = Ticks::now();
  message->set_text("restores " + drover::Count(order_.plan.indices.size(), "index") +
                    " of snapshot " + order_.plan.snapshot +
                    (order_.plan.global_state ? " and the cluster's global state" : ""));
  return Found::Message();
}

Found RestoreRun::Watch(pb::RestoreProgress* message) {
  const StatusOr<opensearch::RestoreProgress> seen = api_->LookAtRestore(Targets());
  if (!seen.ok()) return Failed(seen.status());
  failures_ = 0;
  if (!seen->failures.empty()) {
    return GiveUp("the cluster gave up restoring " + seen->failures.front() +
                      (order_.proof ? ": this snapshot cannot currently be used for a rollback"
                                    : "; the index exists and is red: delete it, fix the cause, "
                                      "then restore it again"),
                  message);
  }
  const bool moved = seen->shards_done != last_.shards_done ||
                     seen->bytes_done != last_.bytes_done ||
                     seen->shards_total != last_.shards_total;
  last_ = *seen;
  if (moved) moved_at_ = Ticks::now();
  if (seen->Ended()) step_ = Step::kAttach;
  if (!seen->Ended() && Ticks::now() - moved_at_ > order_.stall) {
    return GiveUp(WhyStalled(), message);
  }
  if (!moved && !seen->Ended()) return Wait();
  if (!seen->Ended()) next_look_ = Ticks::now() + poll_;
  message->set_text("restores");
  message->set_shards_done(static_cast<uint32_t>(seen->shards_done));
  message->set_shards_total(static_cast<uint32_t>(seen->shards_total));
  message->set_bytes_done(seen->bytes_done);
  message->set_bytes_total(seen->bytes_total);
  return Found::Message();
}

Found RestoreRun::Count(pb::RestoreProgress* message) {
  if (counted_ == order_.plan.indices.size()) {
    step_ = order_.proof ? Step::kDelete : Step::kEnd;
    return Do(message);
  }
  const rollout::RestoredIndex& index = order_.plan.indices[counted_];
  const StatusOr<uint64_t> documents = api_->CountDocuments(index.target);
  pb::CountedIndex* counted = message->add_counted();
  counted->set_name(index.name);
  counted->set_target(index.target);
  if (documents.ok()) {
    counted->set_documents(*documents);
  } else if (documents.status().code() == StatusCode::kFailedPrecondition) {
    counted->set_closed(true);
  } else {
    message->Clear();
    return Failed(documents.status());
  }
  const auto live = order_.live_documents.find(index.name);
  if (live != order_.live_documents.end()) counted->set_live_documents(live->second);
  message->set_text("restored " + index.target);
  ++counted_;
  return Found::Message();
}

Found RestoreRun::Delete(pb::RestoreProgress* message) {
  if (const Status status = DeleteAll(Targets()); !status.ok()) return Failed(status);
  begun_ = false;
  step_ = Step::kEnd;
  message->set_text("deleted the indexes of the test restore");
  return Found::Message();
}

void RestoreRun::Close() {
  if (order_.proof && begun_) {
    if (const Status status = DeleteAll(Targets()); !status.ok()) {
      LogWarning("api", Message(status));
    }
  }
  std::vector<std::string> sentences = begun_ ? AttachPolicies() : std::vector<std::string>();
  RemovePlaceholders(&sentences);
  for (const std::string& sentence : sentences) LogInfo("api", sentence);
  hold_.reset();
}

}  // namespace drover::jobs
