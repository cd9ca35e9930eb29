#include "controller/driver/rollout_driver.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/unkept_writes.h"
#include "controller/rollout/gate/host_locks.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/missed_time.h"
#include "controller/rollout/writes/automatic_revert.h"

namespace drover::driver {
namespace {

// An observation gets older than this while the database is down or the process is frozen. If the
// repetitions are as old, the cluster is just slow.
constexpr Millis kMaxObservationAge{5'000};
constexpr int kMaxRepetitions = 2;

bool MustBeginSoon(const rollout::Outstanding& action) {
  const auto* start = std::get_if<rollout::StartOperation>(&action.action);
  return start != nullptr && start->order.begin_by.has_value();
}

// The outstanding action with that ID, if there is one.
std::vector<rollout::Outstanding> Asking(const rollout::Rollout& rollout,
                                         const rollout::ActionId& id) {
  const auto found = std::ranges::find(rollout.outstanding, id, &rollout::Outstanding::id);
  if (found == rollout.outstanding.end()) return {};
  return {*found};
}

// Progress changes what is shown, and nothing that must survive: it is not worth a commit.
bool IsPassing(const rollout::Event& event, const rollout::Transition& transition) {
  if (!transition.records.empty() || !transition.actions.empty()) return false;
  if (std::holds_alternative<rollout::OperationProgressed>(event.body)) return true;
  if (std::holds_alternative<rollout::ContainersReported>(event.body)) return true;
  const auto* snapshot = std::get_if<rollout::SnapshotSeen>(&event.body);
  return snapshot != nullptr && snapshot->snapshot.state == "IN_PROGRESS";
}

}  // namespace

RolloutDriver::RolloutDriver(store::RolloutStore& store, Effects& effects, Observer observer)
    : store_(store), effects_(effects), observer_(std::move(observer)) {}

Status RolloutDriver::Recover(Time now) {
  DROVER_RETURN_IF_ERROR(RecoverPendingUndo(now));
  DROVER_ASSIGN_OR_RETURN(const auto unrecorded, ReadWritesFromEvents(store_));
  for (const auto& [id, update] : unrecorded) DROVER_RETURN_IF_ERROR(Handle(id, {now, update}));
  DROVER_ASSIGN_OR_RETURN(std::vector<rollout::Rollout> unfinished, store_.LoadUnfinished());
  for (rollout::Rollout& rollout : unfinished) {
    const RolloutId id = rollout.id;
    active_[id] = std::move(rollout);
  }
  // These come first, so that the rollouts they start also wait for their agents.
  CompleteDrains(now);
  while (!reverts_due_.empty())
    DROVER_RETURN_IF_ERROR(BeginRevert(RolloutId(*reverts_due_.begin()), now));
  for (const RolloutId& id : Active()) {
    if (!active_.contains(id)) continue;  // it has ended with its drain
    DROVER_RETURN_IF_ERROR(Handle(id, {now, rollout::Recovered{}}));
  }
  return OkStatus();
}

// Only the newest rollout of a cluster can have one, or lack its revert.
Status RolloutDriver::RecoverPendingUndo(Time now) {
  const auto newest = store_.FindEntries({.open = false, .newest_per_cluster = true});
  if (newest.status().code() == StatusCode::kUnimplemented) return OkStatus();
  DROVER_RETURN_IF_ERROR(newest.status());
  for (const store::Entry& entry : *newest) {
    const RolloutId id(entry.id);
    StatusOr<rollout::Rollout> ended = store_.LoadRollout(id);
    // A damaged record of the past does not keep the controller from starting.
    if (ended.status().code() == StatusCode::kDataLoss) {
      LogWarning("driver", "rollout " + entry.id + ": " + Message(ended.status()));
      continue;
    }
    DROVER_RETURN_IF_ERROR(ended.status());
    if (rollout::HasLeftToRevert(*ended)) reverts_due_.insert(id);
    if (!rollout::HasPendingUndo(*ended)) continue;
    undoing_[id] = *std::move(ended);
    DROVER_RETURN_IF_ERROR(Handle(id, {now, rollout::Recovered{}}));
  }
  return OkStatus();
}

Status RolloutDriver::Start(const std::shared_ptr<const rollout::Plan>& plan, const std::string& by,
                            Time now) {
  const RolloutId id(plan->id.str());
  const rollout::Event event{now, rollout::Asked{rollout::Request::kStart, by, ""}};
  if (const rollout::Rollout* const known = Find(id)) {
    return known->phase == rollout::Phase::kPlanned ? Handle(id, event) : OkStatus();
  }
  DROVER_RETURN_IF_ERROR(CheckIdle(plan->spec));
  return plan->request.drain ? StartDrain(*plan->request.drain, by, now) : Begin(plan, by, now);
}

Status RolloutDriver::Begin(const std::shared_ptr<const rollout::Plan>& plan, const std::string& by,
                            Time now) {
  const RolloutId id(plan->id.str());
  const rollout::Event event{now, rollout::Asked{rollout::Request::kStart, by, ""}};
  rollout::Rollout created = rollout::NewRollout(plan, now);
  const auto earlier = std::ranges::find_if(undoing_, [&plan](const auto& entry) {
    return entry.second.plan->spec.name == plan->spec.name;
  });
  if (earlier != undoing_.end()) rollout::InheritUndo(earlier->second, &created);
  rollout::Transition first = rollout::Step(created, event);
  first.records.insert(first.records.begin(),
                       {"rollout.created", "", "", "rollout " + id.str(), {}});
  DROVER_RETURN_IF_ERROR(Take(std::move(first), event));
  if (earlier == undoing_.end()) return OkStatus();
  // If this is not committed, the earlier rollout only goes on showing what the new one does.
  const RolloutId ended = earlier->first;
  const std::string text = "rollout " + id.str() + " takes over the pending undo of hooks";
  Handle(ended, {now, rollout::Asked{rollout::Request::kHandOver, by, text}}).IgnoreError();
  undoing_.erase(ended);
  return OkStatus();
}

Status RolloutDriver::EndForRevert(const rollout::Rollout& rollback, rollout::Event observed) {
  auto& seen = std::get<rollout::Observed>(observed.body);
  DROVER_ASSIGN_OR_RETURN(const auto history,
                          LoadHistory(store_, rollback.plan->spec.name, HistoryStartOf(rollback)));
  const StatusOr<rollout::Plan> plan = rollout::PlanAutomaticRevert(rollback, history, seen.world);
  seen.no_revert = Message(plan.status());
  const Status saved = plan.ok() ? store_.SavePlan(*plan) : OkStatus();
  if (saved.code() != StatusCode::kAlreadyExists) DROVER_RETURN_IF_ERROR(saved);
  const RolloutId id = rollback.id;
  DROVER_RETURN_IF_ERROR(Take(rollout::Step(rollback, observed), observed));
  if (active_.contains(id)) return OkStatus();
  reverts_due_.insert(id);
  return BeginRevert(id, observed.at);
}

Status RolloutDriver::BeginRevert(const RolloutId& rollback, Time now) {
  const RolloutId id = rollout::IdOfRevert(rollback);
  Status status = store_.LoadRollout(id).status();
  if (status.code() == StatusCode::kNotFound) {
    DROVER_ASSIGN_OR_RETURN(const auto plan, store_.LoadPlan(PlanId(id.str())));
    status = Begin(plan, plan->created_by, now);
  }
  if (status.ok()) reverts_due_.erase(rollback);
  return status;
}

Status RolloutDriver::Handle(const RolloutId& id, const rollout::Event& event) {
  if (reverts_due_.contains(id) && std::holds_alternative<rollout::Observed>(event.body))
    return BeginRevert(id, event.at);
  if (undoing_.contains(id)) return Take(rollout::Step(undoing_.at(id), event), event);
  const auto it = active_.find(id);
  if (it == active_.end() && std::holds_alternative<rollout::WritesUpdated>(event.body)) {
    DROVER_ASSIGN_OR_RETURN(const rollout::Rollout ended, store_.LoadRollout(id));
    return Take(rollout::Step(ended, event), event);
  }
  if (it == active_.end()) return NotFound("no active rollout " + id.str());
  if (const auto* seen = std::get_if<rollout::Observed>(&event.body);
      seen != nullptr && it->second.writes.IsReverting() && !Asking(it->second, seen->id).empty())
    return EndForRevert(it->second, event);
  const std::shared_ptr<const rollout::Plan> plan = it->second.plan;
  const auto& drain = plan->request.drain;
  if (drain && std::holds_alternative<rollout::Asked>(event.body)) {
    DROVER_RETURN_IF_ERROR(AskDrain(it->second, event));
  } else {
    DROVER_ASSIGN_OR_RETURN(rollout::Transition transition, Step(it->second, event));
    DROVER_RETURN_IF_ERROR(Take(std::move(transition), event));
  }
  if (drain) AbortOrphans(*drain, event.at);
  return OkStatus();
}

bool RolloutDriver::ObservesAgain(const rollout::Transition& transition,
                                  const rollout::Event& event) {
  const auto* seen = std::get_if<rollout::Observed>(&event.body);
  if (seen == nullptr || event.at - seen->world.at <= kMaxObservationAge) return false;
  const rollout::Rollout* before = Find(transition.next.id);
  const auto repeated = repeated_.find(seen->id);
  return before != nullptr && !Asking(*before, seen->id).empty() &&
         (repeated == repeated_.end() || repeated->second < kMaxRepetitions) &&
         std::ranges::any_of(transition.actions, MustBeginSoon);
}

Status RolloutDriver::Take(rollout::Transition transition, const rollout::Event& event) {
  const auto* seen = std::get_if<rollout::Observed>(&event.body);
  const bool again = seen != nullptr && ObservesAgain(transition, event);
  if (again) {
    transition.next = active_.at(transition.next.id);
    transition.actions = Asking(transition.next, seen->id);
    transition.records.clear();
  }
  std::vector<store::StoredRecord> stored;
  if (!IsPassing(event, transition)) {
    DROVER_RETURN_IF_ERROR(store_.Commit(&transition.next, event.at, transition.records, &stored));
  }
  if (again) ++repeated_[seen->id];
  if (seen != nullptr && !again) repeated_.erase(seen->id);
  const RolloutId id = transition.next.id;
  const rollout::Rollout& now = active_[id] = std::move(transition.next);
  for (const rollout::Outstanding& action : transition.actions) effects_.Perform(now, action);
  observer_(now, stored);
  if (!rollout::HasEnded(now.phase)) return OkStatus();
  undoing_.erase(id);
  if (rollout::HasPendingUndo(now)) undoing_[id] = now;
  active_.erase(id);
  return OkStatus();
}

// What was observed gets the hosts that other rollouts have: right before the step, so that no two
// see one free.
StatusOr<rollout::Transition> RolloutDriver::Step(const rollout::Rollout& stored,
                                                  const rollout::Event& event) const {
  const auto restarted = rollout::RestartTimeoutsAfterOutage(stored, event.at);
  const rollout::Rollout& rollout = restarted ? *restarted : stored;
  if (!std::holds_alternative<rollout::Observed>(event.body)) return rollout::Step(rollout, event);
  std::vector<const rollout::Rollout*> others;
  for (const auto& [id, other] : active_) {
    if (id != rollout.id) others.push_back(&other);
  }
  const auto busy = rollout::BusyHosts(rollout, others);
  const bool drains = rollout.plan->request.drain.has_value();
  if (busy.empty() && !drains) return rollout::Step(rollout, event);
  rollout::Event told = event;
  rollout::World& world = std::get<rollout::Observed>(told.body).world;
  world.busy_hosts = busy;
  if (drains) {
    DROVER_ASSIGN_OR_RETURN(world.drain, PeersOf(rollout, event.at));
  }
  return rollout::Step(rollout, told);
}

std::vector<RolloutId> RolloutDriver::Active() const {
  std::vector<RolloutId> ids;
  for (const auto& [id, rollout] : active_) ids.push_back(id);
  return ids;
}

const rollout::Rollout* RolloutDriver::Find(const RolloutId& id) const {
  const auto it = active_.find(id);
  return it == active_.end() ? nullptr : &it->second;
}

}  // namespace drover::driver
