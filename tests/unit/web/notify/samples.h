// Rollouts as the controller shows them, and a clock that a test moves.
#ifndef DROVER_TESTS_UNIT_WEB_NOTIFY_SAMPLES_H_
#define DROVER_TESTS_UNIT_WEB_NOTIFY_SAMPLES_H_

#include <atomic>
#include <string>

#include "common/base/time.h"
#include "drover/control/v1/rollout.pb.h"
#include "web/notify/observer.h"

namespace drover::web::notify {

namespace pb = drover::control::v1;

inline constexpr int64_t kStart = 1'800'000'000'000;

class TestClock final : public Clock {
 public:
  Time Now() override { return FromUnixMillis(now_); }
  void Advance(Millis span) { now_ += span.count(); }
  void MoveTo(Time at) { now_ = ToUnixMillis(at); }

 private:
  std::atomic<int64_t> now_ = kStart;
};

inline void SetTime(Time at, google::protobuf::Timestamp* stamp) {
  stamp->set_seconds(ToUnixMillis(at) / 1000);
  stamp->set_nanos(static_cast<int32_t>(ToUnixMillis(at) % 1000 * 1'000'000));
}

inline pb::Rollout Running(uint64_t sequence, const std::string& id = "7f3c9a1e") {
  pb::Rollout rollout;
  rollout.set_id(id);
  rollout.set_cluster("search-prod");
  rollout.set_kind(pb::ROLLOUT_KIND_UPGRADE);
  rollout.set_from_version("2.17.1");
  rollout.set_to_version("2.19.1");
  rollout.set_state(pb::ROLLOUT_STATE_ROLLING);
  rollout.set_started_by("alice");
  rollout.set_batch(2);
  rollout.set_batches(3);
  rollout.set_sequence(sequence);
  return rollout;
}

inline pb::Rollout Paused(uint64_t sequence, pb::PauseCause cause, const std::string& reason,
                          Time since) {
  pb::Rollout rollout = Running(sequence);
  rollout.set_state(pb::ROLLOUT_STATE_PAUSED);
  rollout.set_pause_cause(cause);
  rollout.set_reason(reason);
  rollout.add_holds()->set_cause(cause);
  rollout.mutable_holds(0)->set_reason(reason);
  SetTime(since, rollout.mutable_wait()->mutable_since());
  pb::Action* const action = rollout.add_actions();
  action->set_kind(pb::ACTION_KIND_RESUME);
  action->set_text("Goes on where it is.");
  action->set_command("drover rollout resume 7f3c9a1e");
  return rollout;
}

inline pb::Rollout Ended(uint64_t sequence, pb::RolloutState state, Time at) {
  pb::Rollout rollout = Running(sequence);
  rollout.set_state(state);
  SetTime(at - Millis(600'000), rollout.mutable_started_at());
  SetTime(at, rollout.mutable_ended_at());
  return rollout;
}

// With the item that the controller lists for a pause.
inline Observation Seen(const pb::Rollout& rollout) {
  Observation seen;
  seen.rollouts = {rollout};
  SetTime(FromUnixMillis(kStart), seen.attention.mutable_now());
  if (!rollout.has_ended_at()) seen.attention.add_open_rollouts(rollout.id());
  if (rollout.holds().empty() || rollout.pause_cause() == pb::PAUSE_CAUSE_CAMPAIGN) return seen;
  pb::AttentionItem& item = *seen.attention.add_items();
  item.set_subject("rollout " + rollout.id());
  item.set_kind(pb::ATTENTION_KIND_ROLLOUT_PAUSED);
  item.set_severity(pb::SEVERITY_WARNING);
  item.set_summary(rollout.cluster() + " is paused");
  item.set_reason(rollout.reason());
  item.set_rollout_id(rollout.id());
  item.add_clusters(rollout.cluster());
  *item.mutable_actions() = rollout.actions();
  return seen;
}

}  // namespace drover::web::notify

#endif  // DROVER_TESTS_UNIT_WEB_NOTIFY_SAMPLES_H_
