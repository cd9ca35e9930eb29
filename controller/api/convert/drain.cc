#include "controller/api/convert/drain.h"

#include "controller/rollout/control.h"
#include "controller/rollout/drain/drain_peers.h"

namespace drover::api {
namespace {

pb::DrainState DrainStateOf(const rollout::Rollout& rollout) {
  using enum rollout::DrainStage;
  if (HasEnded(rollout.phase)) return pb::DRAIN_STATE_UNSPECIFIED;
  if (rollout.phase == rollout::Phase::kPaused || IsPausing(rollout)) {
    return HoldsNodes(rollout) ? pb::DRAIN_STATE_OVERDUE : pb::DRAIN_STATE_PAUSED;
  }
  if (rollout.phase == rollout::Phase::kRestoring || rollout.drain.stage >= kReleased) {
    return pb::DRAIN_STATE_STARTING;
  }
  if (rollout.drain.stage == kStopping) return pb::DRAIN_STATE_STOPPING;
  return DrainOf(rollout)->action.empty() ? pb::DRAIN_STATE_DRAINED : pb::DRAIN_STATE_ACTION;
}

}  // namespace

void DrainToProto(const rollout::Rollout& rollout, pb::Rollout* out) {
  const rollout::DrainRequest* request = DrainOf(rollout);
  if (request == nullptr) return;
  pb::Drain* drain = out->mutable_drain();
  drain->set_host(request->host);
  drain->set_state(DrainStateOf(rollout));
  drain->set_reason(request->reason);
  drain->set_by(rollout.started_by);
  drain->set_action(request->action);
  drain->set_campaign(request->campaign);
  drain->mutable_rollouts()->Assign(request->rollouts.begin(), request->rollouts.end());
  drain->add_clusters(rollout.plan->spec.name);
  drain->set_detail(rollout.reason);
  if (rollout.drain.drained_at) ToProto(*rollout.drain.drained_at, drain->mutable_drained_at());
  if (rollout.drain.drained_at && rollout.drain.until) {
    ToProto(*rollout.drain.until, drain->mutable_until());
  }
  if (HasEnded(rollout.phase) && !rollout.drain.action_result.empty()) {
    out->add_outcome("action: " + rollout.drain.action_result);
  }
}

std::vector<std::string> DrainPromises(const rollout::Plan& plan) {
  const rollout::DrainRequest drain = plan.request.drain.value_or(rollout::DrainRequest());
  std::vector<std::string> promises = {
      "its nodes on " + drain.host + " stay down until " +
          (drain.action.empty() ? "drover host undrain " + drain.host : drain.action + " is done"),
      "the same containers start again"};
  if (drain.outage) promises.push_back(plan.spec.name + " may not serve meanwhile");
  return promises;
}

}  // namespace drover::api
