// The one way in which a rollout leaves the controller.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_

#include <string>

#include "controller/api/advice/next_steps.h"
#include "controller/api/convert/convert.h"
#include "controller/api/server/authorize.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/targets.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// As ToProto, for `caller`: a container's log may hold anything, so that who may not call TailLog
// gets no line of it here either.
inline void ShowTo(const Caller& caller, const rollout::Rollout& rollout, Time now,
                   pb::Rollout* out, const rollout::UpgradeHistory* history = nullptr) {
  ToProto(rollout, now, out, history);
  if (Authorize(caller, "FleetService/TailLog").ok()) return;
  for (pb::PendingUndo& undo : *out->mutable_pending_undo()) undo.clear_output();
  for (auto* list : {out->mutable_members(), out->mutable_companions()}) {
    for (pb::MemberProgress& member : *list) {
      if (member.has_failure()) member.mutable_failure()->clear_log_lines();
    }
  }
}

// The same, without the commands that other rollouts of its cluster rule out. The newest one gets
// the cluster's next steps, unless it has reached its target.
inline void ShowWithHistory(const jobs::Parts& parts, const Caller& caller,
                            const rollout::Rollout& rollout, pb::Rollout* out) {
  if (!HasEnded(rollout.phase) && rollout.phase != rollout::Phase::kPaused)
    return ShowTo(caller, rollout, parts.clock->Now(), out);
  const std::string& cluster = rollout.plan->spec.name;
  const bool is_unfinished = HasStoppedShort(rollout) || rollout.plan->request.repair;
  const auto history = driver::LoadHistory(*parts.rollouts, cluster,
                                           is_unfinished ? "" : driver::HistoryStartOf(rollout));
  ShowTo(caller, rollout, parts.clock->Now(), out, history.ok() ? &*history : nullptr);
  const auto spec = parts.coordinator->AppliedFile(cluster);
  if (!is_unfinished || !spec || spec->service || !history.ok() || history->rollouts().empty() ||
      history->rollouts().front().id != rollout.id)
    return;
  ActionList steps = NextSteps(
      *spec, FindRecordedSteps(*history, /*is_ending=*/true),
      rollout::ReportedCondition(*spec, driver::ReportedWorld(*parts.agents, *spec, "").hosts,
                                 parts.clock->Now()));
  if (HasStoppedShort(rollout) || !steps.empty()) *out->mutable_next_steps() = std::move(steps);
}

// None if the history cannot be read.
inline ActionList ChoicesOf(const jobs::Parts& parts, const std::string& cluster,
                            const rollout::Route& route) {
  if (route.step != rollout::RouteStep::kDecision) return {};
  const auto history = driver::LoadHistory(*parts.rollouts, cluster);
  return history.ok() ? ChoicesOf(route, *history) : ActionList();
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_
