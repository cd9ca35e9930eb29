// The one way in which a rollout leaves the controller.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_

#include <string>

#include "controller/api/convert/convert.h"
#include "controller/api/rollouts/current_steps.h"
#include "controller/api/server/authorize.h"
#include "controller/driver/find_rollout.h"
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

// The same, without the commands that other rollouts of its cluster rule out.
inline void ShowWithHistory(const jobs::Parts& parts, const Caller& caller,
                            const rollout::Rollout& rollout, pb::Rollout* out) {
  if (!HasEnded(rollout.phase) && rollout.phase != rollout::Phase::kPaused)
    return ShowTo(caller, rollout, parts.clock->Now(), out);
  const auto history = driver::LoadHistory(*parts.rollouts, rollout.plan->spec.name,
                                           driver::HistoryStartOf(rollout));
  ShowTo(caller, rollout, parts.clock->Now(), out, history.ok() ? &*history : nullptr);
  UpdateNextSteps(parts, rollout, out);
}

// None if `id` is empty.
inline google::protobuf::RepeatedPtrField<pb::Action> NextStepsOf(const jobs::Parts& parts,
                                                                  const Caller& caller,
                                                                  const std::string& id) {
  pb::Rollout shown;
  if (id.empty()) return {};
  if (const auto rollout = parts.coordinator->Get(id); rollout.ok())
    ShowWithHistory(parts, caller, *rollout, &shown);
  return shown.next_steps();
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_
