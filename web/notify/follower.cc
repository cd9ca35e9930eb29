#include "web/notify/follower.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "drover/control/v1/fleet.pb.h"
#include "web/bridge/calls.h"
#include "web/notify/asking.h"

namespace drover::web::notify {
namespace {

namespace pb = drover::control::v1;

// Of a list: of large clusters many rollouts are more than one message holds.
constexpr uint32_t kMostListed = 30;

// Empty if the error may be temporary.
std::string RefusalOf(const grpc::Status& status) {
  const bool refused = status.error_code() == grpc::StatusCode::PERMISSION_DENIED ||
                       status.error_code() == grpc::StatusCode::UNAUTHENTICATED;
  return refused ? status.error_message() : "";
}

}  // namespace

Follower::Follower(Controller& controller, Notifier& notifier, Clock& clock, WhoseFleet fleet,
                   Rhythm rhythm)
    : controller_(controller),
      notifier_(notifier),
      clock_(clock),
      fleet_(std::move(fleet)),
      rhythm_(rhythm) {}

void Follower::Start() {
  thread_ = std::thread([this] { Run(); });
}

void Follower::Stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    changed_.notify_all();
  }
  if (thread_.joinable()) thread_.join();
  std::unique_lock lock(mutex_);
  const std::shared_ptr<Reading> reading = reading_;
  lock.unlock();
  if (reading) reading->Cancel();
  lock.lock();
  changed_.wait(lock, [this] { return !following_; });
}

grpc::Status Follower::Fetch(const std::string& call, const google::protobuf::Message& request,
                             google::protobuf::Message* answer, const std::string& as) {
  grpc::Status status = controller_.Wait(*FindCall(call), request, as, rhythm_.patience, answer);
  const std::lock_guard lock(mutex_);
  if (std::exchange(logged_[call], status.error_message()) != status.error_message() &&
      !status.ok() && status.error_code() != grpc::StatusCode::CANCELLED) {
    LogWarning("notify", call + " failed: " + status.error_message());
  }
  return status;
}

void Follower::Run() {
  std::optional<Time> failing_since;
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const bool follows = following_;
    lock.unlock();
    const Fleet fleet = fleet_();
    notifier_.SetFleet(fleet);
    pb::ReportNotifierResponse reported;
    grpc::Status status = Fetch("AttentionService/ReportNotifier", notifier_.Report(), &reported);
    // Messages need the fleet's name, which is known within moments of the first connection. A
    // controller that cannot store the report may still have problems to list.
    if (!fleet.name.empty()) status = Refresh(follows && !failing_since);
    if (status.ok()) {
      failing_since.reset();
    } else {
      if (!failing_since) failing_since = clock_.Now();
      pb::GetControllerResponse controller;
      const bool of_database =
          Fetch("FleetService/GetController", pb::GetControllerRequest(), &controller).ok() &&
          controller.fault() == pb::CONTROLLER_FAULT_DATABASE;
      notifier_.Unreachable(
          {*failing_since, RefusalOf(status), of_database ? controller.problem() : ""});
    }
    const Millis pause = status.ok() ? rhythm_.again : rhythm_.retry;
    Sleep(fleet.name.empty() ? rhythm_.gather : pause);
    lock.lock();
  }
}

// Until an event makes a look worth it; a moment longer then, as it seldom comes alone.
void Follower::Sleep(Millis span) {
  std::unique_lock lock(mutex_);
  const bool follows = following_;
  const auto woken = [&] {
    return stopping_ || following_ != follows || !pending_.campaigns.empty() ||
           !pending_.rollouts.empty();
  };
  if (!changed_.wait_for(lock, span, woken)) return;
  changed_.wait_for(lock, rhythm_.gather, [this] { return stopping_; });
}

grpc::Status Follower::ReadAttention(pb::GetAttentionResponse* list) {
  pb::GetAttentionRequest request;
  grpc::Status status = Fetch("AttentionService/GetAttention", request, list);
  while (status.ok() && !list->next_page_token().empty()) {
    request.set_page_token(list->next_page_token());
    pb::GetAttentionResponse page;
    status = Fetch("AttentionService/GetAttention", request, &page);
    list->mutable_items()->MergeFrom(page.items());
    list->set_next_page_token(page.next_page_token());
  }
  return status;
}

// The sequence comes from these lists only: a restore takes the controller back to an earlier one.
grpc::Status Follower::ListRecent(Changed* changed, uint64_t* sequence) {
  pb::ListRolloutsRequest newest;
  newest.set_page_size(kMostListed);
  pb::ListRolloutsResponse rollouts;
  pb::ListCampaignsResponse campaigns;
  grpc::Status status = Fetch("RolloutService/ListRollouts", newest, &rollouts);
  // Of the first list only, or events between the two calls could be skipped.
  for (const pb::Rollout& rollout : rollouts.rollouts()) {
    changed->rollouts.insert(rollout.id());
    *sequence = std::max(*sequence, rollout.sequence());
  }
  if (status.ok())
    status = Fetch("CampaignService/ListCampaigns", pb::ListCampaignsRequest(), &campaigns);
  for (const pb::Campaign& campaign : campaigns.campaigns())
    changed->campaigns.insert(campaign.id());
  for (const std::string& id : notifier_.Open("rollout.")) changed->rollouts.insert(id);
  for (const std::string& id : notifier_.Open("campaign.")) changed->campaigns.insert(id);
  notifier_.ReopenApproved();
  return status;
}

grpc::Status Follower::ReadChanged(const Changed& changed, Observation* seen) {
  grpc::Status failure;
  const auto read = [&](const std::string& call, auto request, const std::string& id,
                        auto* answer) {
    if (!failure.ok()) return false;
    request.set_id(id);
    const grpc::Status status = Fetch(call, request, answer);
    const grpc::StatusCode code = status.error_code();
    if (code == grpc::StatusCode::NOT_FOUND) notifier_.Forget(id);
    if (code == grpc::StatusCode::UNAVAILABLE || code == grpc::StatusCode::DEADLINE_EXCEEDED ||
        code == grpc::StatusCode::CANCELLED)
      failure = status;
    return status.ok();
  };
  for (const std::string& id : changed.rollouts) {
    pb::GetRolloutResponse answer;
    if (read("RolloutService/GetRollout", pb::GetRolloutRequest(), id, &answer))
      seen->rollouts.push_back(std::move(*answer.mutable_rollout()));
  }
  for (const std::string& id : changed.campaigns) {
    pb::GetCampaignResponse answer;
    if (read("CampaignService/GetCampaign", pb::GetCampaignRequest(), id, &answer))
      seen->campaigns.push_back(std::move(*answer.mutable_campaign()));
  }
  return failure;
}

grpc::Status Follower::Refresh(bool following) {
  std::unique_lock lock(mutex_);
  Changed changed = std::exchange(pending_, {});
  const bool has_stream = following_;
  lock.unlock();
  RecordDenials(&changed);
  Observation seen;
  uint64_t sequence = 0;
  grpc::Status status = following ? grpc::Status() : ListRecent(&changed, &sequence);
  if (status.ok()) status = ReadAttention(&seen.attention);
  if (!status.ok()) return status;
  if (!following)
    changed.rollouts.insert(seen.attention.open_rollouts().begin(),
                            seen.attention.open_rollouts().end());
  for (const pb::AttentionItem& item : seen.attention.items()) {
    if (!item.rollout_id().empty() && notifier_.IsNews(item))
      changed.rollouts.insert(item.rollout_id());
  }
  status = ReadChanged(changed, &seen);
  if (!status.ok()) return status;
  // A takeover ends the event stream.
  pb::GetControllerResponse controller;
  if (!following &&
      Fetch("FleetService/GetController", pb::GetControllerRequest(), &controller).ok() &&
      !controller.controllers().empty()) {
    seen.leader = controller.controllers(0).address();
  }
  notifier_.Look(seen);
  if (!following && !has_stream) OpenStream(sequence);
  return status;
}

void Follower::Note(const pb::Event& event) {
  if (event.rollout_id().empty()) return;
  const std::lock_guard lock(mutex_);
  if (event.kind() == "campaign.state") {
    pending_.campaigns.insert(event.rollout_id());
  } else if (event.kind() == "rollout.state" || event.kind().starts_with("operator.")) {
    // Only that: members' steps are nobody's news.
    pending_.rollouts.insert(event.rollout_id());
  } else {
    return;
  }
  changed_.notify_all();
}

void Follower::OpenStream(uint64_t sequence) {
  pb::WatchEventsRequest request;
  request.set_since_sequence(sequence);
  Reader reader;
  reader.message = [this](const std::string& bytes) {
    pb::WatchEventsResponse message;
    if (message.ParseFromString(bytes)) Note(message.event());
    std::unique_lock lock(mutex_);
    const std::shared_ptr<Reading> reading = reading_;
    lock.unlock();
    if (reading) reading->Next();
  };
  reader.ended = [this](const grpc::Status&) {
    const std::lock_guard lock(mutex_);
    following_ = false;
    reading_.reset();
    changed_.notify_all();
  };
  {
    const std::lock_guard lock(mutex_);
    following_ = true;
  }
  std::shared_ptr<Reading> reading = controller_.Read(
      *FindCall("EventService/WatchEvents"), request.SerializeAsString(), "", std::move(reader));
  std::unique_lock lock(mutex_);
  if (following_) reading_ = reading;
  lock.unlock();
  reading->Next();
}

// An answer applies to the pause that was asked about, and to no other.
grpc::Status Follower::CheckPending(const std::string& rollout, const std::string& reason) {
  pb::GetRolloutRequest question;
  question.set_id(rollout);
  pb::GetRolloutResponse found;
  grpc::Status status = Fetch("RolloutService/GetRollout", question, &found);
  const pb::Hold* const hold = PendingApproval(found.rollout());
  if (!status.ok() || (hold != nullptr && hold->reason() == reason && hold->denied_by().empty()))
    return status;
  return {grpc::StatusCode::FAILED_PRECONDITION, "the rollout no longer waits for this approval"};
}

void Follower::RecordDenials(Changed* changed) {
  for (const Denial& denial : notifier_.UnrecordedDenials()) {
    changed->rollouts.insert(denial.rollout);
    if (!CheckPending(denial.rollout, denial.reason).ok()) continue;
    pb::DenyRolloutRequest request;
    request.set_id(denial.rollout);
    request.set_by(denial.by);
    pb::DenyRolloutResponse answer;
    // After an error it is still unrecorded, and is tried again.
    Fetch("RolloutService/DenyRollout", request, &answer, "operator/" + denial.by);
  }
}

std::string Follower::ApproveRollout(const std::string& rollout, const std::string& reason,
                                     const std::string& by) {
  grpc::Status status = CheckPending(rollout, reason);
  pb::ApproveRolloutRequest request;
  request.set_id(rollout);
  pb::ApproveRolloutResponse answer;
  if (status.ok())
    status = Fetch("RolloutService/ApproveRollout", request, &answer, "operator/" + by);
  return status.ok() ? "" : status.error_message();
}

}  // namespace drover::web::notify
