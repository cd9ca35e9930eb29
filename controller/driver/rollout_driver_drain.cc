// The rollouts of one drain start together, see each other's state, and take an operator's request
// together.
#include <utility>

#include "controller/driver/rollout_driver.h"
#include "controller/rollout/control.h"
#include "controller/rollout/drain/drain_peers.h"

namespace drover::driver {

// Nothing else starts between these commits, so no two drains can wait for each other. After a
// crash between them, Recover starts the rest.
Status RolloutDriver::StartDrain(const rollout::DrainRequest& drain, const std::string& by,
                                 Time now) {
  std::vector<std::shared_ptr<const rollout::Plan>> plans;
  for (const std::string& id : drain.rollouts) {
    Status known = store_.LoadRollout(RolloutId(id)).status();
    if (known.ok()) continue;
    if (known.code() != StatusCode::kNotFound) return known;
    DROVER_ASSIGN_OR_RETURN(auto plan, store_.LoadPlan(PlanId(id)));
    if (!plan->Startable()) {
      return FailedPrecondition("plan " + id + " of " + plan->spec.name + " is blocked by a check");
    }
    DROVER_RETURN_IF_ERROR(CheckIdle(plan->spec));
    plans.push_back(std::move(plan));
  }
  for (const auto& plan : plans) DROVER_RETURN_IF_ERROR(Begin(plan, by, now));
  return OkStatus();
}

void RolloutDriver::CompleteDrains(Time now) {
  for (const RolloutId& id : Active()) {
    const rollout::Rollout& rollout = *Find(id);
    const rollout::DrainRequest* drain = DrainOf(rollout);
    if (drain == nullptr || rollout.phase != rollout::Phase::kChecking) continue;
    // If this fails, the rollouts that exist end at their gates.
    StartDrain(*drain, rollout.started_by, now).IgnoreError();
  }
}

StatusOr<rollout::DrainPeers> RolloutDriver::PeersOf(const rollout::Rollout& asking,
                                                     Time now) const {
  const std::vector<std::string>& ids = DrainOf(asking)->rollouts;
  std::vector<rollout::Rollout> ended;
  ended.reserve(ids.size());
  std::vector<const rollout::Rollout*> peers;
  for (const std::string& id : ids) {
    if (id == asking.id.str()) continue;
    if (const rollout::Rollout* active = Find(RolloutId(id))) {
      peers.push_back(active);
      continue;
    }
    StatusOr<rollout::Rollout> stored = store_.LoadRollout(RolloutId(id));
    if (stored.status().code() == StatusCode::kNotFound) continue;
    if (!stored.ok()) return stored.status();
    peers.push_back(&ended.emplace_back(*std::move(stored)));
  }
  return rollout::PeersOf(asking, peers, now);
}

// Or they would finish a snapshot, or wait for an approval, for a drain that cannot happen. After
// an error here, they end at their gates.
void RolloutDriver::AbortOrphans(const rollout::DrainRequest& drain, Time now) {
  for (const std::string& id : drain.rollouts) {
    const rollout::Rollout* open = Find(RolloutId(id));
    if (open == nullptr || !rollout::IsPreparing(*open)) continue;
    const StatusOr<rollout::DrainPeers> peers = PeersOf(*open, now);
    if (!peers.ok() || peers->ended.empty()) continue;
    const rollout::Event abort{now,
                               rollout::Asked{rollout::Request::kAbort, "Drover", peers->ended}};
    Take(rollout::Step(*open, abort), abort).IgnoreError();
  }
}

Status RolloutDriver::AskDrain(const rollout::Rollout& target, const rollout::Event& event) {
  const auto& asked = std::get<rollout::Asked>(event.body);
  const std::vector<std::string>& ids = DrainOf(target)->rollouts;
  if (const rollout::Rollout* first = Find(RolloutId(ids.front()))) {
    DROVER_RETURN_IF_ERROR(rollout::CheckActionAllows(*first, asked));
  }
  std::vector<RolloutId> receivers = {target.id};
  for (const std::string& id : ids) {
    const rollout::Rollout* peer = Find(RolloutId(id));
    if (peer != nullptr && peer != &target && rollout::CanAsk(target, asked).ok() &&
        rollout::AppliesToPeer(asked, target, *peer)) {
      receivers.push_back(peer->id);
    }
  }
  for (const RolloutId& id : receivers) {
    DROVER_RETURN_IF_ERROR(Take(rollout::Step(*Find(id), event), event));
  }
  return OkStatus();
}

}  // namespace drover::driver
