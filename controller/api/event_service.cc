#include "controller/api/event_service.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "controller/api/server/stream.h"
#include "controller/api/server/unary.h"
#include "controller/jobs/selection.h"

namespace drover::api {
namespace {

constexpr uint32_t kEventsDefault = 200;
constexpr uint32_t kEventsMax = 1000;

// The full id of a rollout named by an unambiguous prefix; empty stays empty (all).
StatusOr<RolloutId> Resolve(const jobs::Parts& parts, const std::string& prefix) {
  if (prefix.empty()) return RolloutId();
  const StatusOr<rollout::Rollout> rollout = parts.coordinator->Get(prefix);
  if (rollout.ok()) return rollout->id;
  // The id of a campaign, whose events are in the same history.
  if (const auto id = jobs::CampaignId(parts, prefix); id.ok()) return RolloutId(*id);
  return rollout.status();
}

// Reads the store from a cursor on, so a slow reader misses nothing; new records only wake it.
class EventSource final : public jobs::Source<pb::WatchEventsResponse> {
 public:
  EventSource(const jobs::Parts& parts, RolloutId rollout, uint64_t since)
      : parts_(parts), rollout_(std::move(rollout)), cursor_(since) {}

  void Subscribe(const std::shared_ptr<Stream>& stream) {
    subscription_ = parts_.coordinator->SubscribeRecords(
        [stream](const store::StoredRecord&) { stream->Poke(); });
  }

  jobs::Found Find(pb::WatchEventsResponse* message) override {
    if (page_.empty()) {
      auto records = parts_.rollouts->ListRecords(rollout_, cursor_, kEventsDefault);
      if (!records.ok()) return jobs::Found::End(rpc::ToGrpc(records.status()));
      page_.assign(records->begin(), records->end());
    }
    if (page_.empty()) return jobs::Found::Nothing();
    cursor_ = page_.front().sequence;
    ToProto(page_.front(), message->mutable_event());
    page_.pop_front();
    return jobs::Found::Message();
  }

  void Close() override { parts_.coordinator->Unsubscribe(subscription_); }

 private:
  const jobs::Parts& parts_;
  const RolloutId rollout_;
  uint64_t cursor_;
  std::deque<store::StoredRecord> page_;
  driver::SubscriptionId subscription_ = 0;
};

// The store cannot select the fleet's events by their cluster, so a page can be short.
Status ListBackwards(const jobs::Parts& parts, const pb::ListEventsRequest& request, uint32_t size,
                     pb::ListEventsResponse* response) {
  constexpr int kMostReads = 50;
  const std::string& cluster = request.cluster();
  uint64_t before = request.before_sequence() == 0 ? UINT64_MAX : request.before_sequence();
  uint64_t newest = request.since_sequence();
  bool more = true;
  for (int reads = 0; more && reads < kMostReads && std::cmp_less(response->events_size(), size);
       ++reads) {
    DROVER_ASSIGN_OR_RETURN(const auto records,
                            parts.rollouts->ListRecordsBackwards(cluster, request.since_sequence(),
                                                                 before, kEventsMax));
    for (const store::StoredRecord& record : records) {
      if (std::cmp_equal(response->events_size(), size)) break;
      newest = std::max(newest, before = record.sequence);
      const auto named = record.record.fields.find("cluster");
      if (cluster.empty() || record.cluster == cluster ||
          (named != record.record.fields.end() && named->second == cluster))
        ToProto(record, response->add_events());
    }
    more = records.size() == kEventsMax || (!records.empty() && records.back().sequence < before);
  }
  std::ranges::reverse(*response->mutable_events());
  response->set_more(more);
  response->set_next_sequence(newest);
  if (more) response->set_previous_sequence(before);
  return OkStatus();
}

grpc::Status List(const jobs::Parts& parts, const pb::ListEventsRequest& request,
                  pb::ListEventsResponse* response) {
  const auto rollout = Resolve(parts, request.rollout_id());
  if (!rollout.ok()) return rpc::ToGrpc(rollout.status());
  const uint32_t size =
      request.page_size() == 0 ? kEventsDefault : std::min(request.page_size(), kEventsMax);
  if (request.has_before_sequence() ? !rollout->empty() : request.has_cluster())
    return rpc::ToGrpc(InvalidArgument("cluster needs before_sequence, which excludes rollout_id"));
  if (request.has_before_sequence())
    return rpc::ToGrpc(ListBackwards(parts, request, size, response));
  auto records = parts.rollouts->ListRecords(*rollout, request.since_sequence(), size + 1);
  if (!records.ok()) return rpc::ToGrpc(records.status());
  response->set_more(records->size() > size);
  if (response->more()) records->resize(size);
  for (const auto& record : *records) ToProto(record, response->add_events());
  response->set_next_sequence(records->empty() ? request.since_sequence()
                                               : records->back().sequence);
  return grpc::Status::OK;
}

}  // namespace

Handler EventService::ListEvents() {
  return Unary<pb::ListEventsRequest, pb::ListEventsResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return List(parts_, question, answer);
      });
}

Handler EventService::WatchEvents() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::WatchEventsResponse>>>;
  return Streaming<pb::WatchEventsRequest, pb::WatchEventsResponse>(
      [this](const Caller&, const pb::WatchEventsRequest& question, const auto& stream) -> Made {
        DROVER_ASSIGN_OR_RETURN(const RolloutId rollout, Resolve(parts_, question.rollout_id()));
        auto source = std::make_unique<EventSource>(parts_, rollout, question.since_sequence());
        source->Subscribe(stream);
        return source;
      });
}

}  // namespace drover::api
