// The one way in which a rollout leaves the controller.
#ifndef DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_

#include <string>

#include "controller/api/convert/convert.h"
#include "controller/api/server/authorize.h"

namespace drover::api {

// As ToProto, for `caller`: a container's log may hold anything, so that who may not call TailLog
// gets no line of it here either.
inline void ShowTo(const Caller& caller, const rollout::Rollout& rollout, Time now,
                   pb::Rollout* out, const std::string& undone_by = "") {
  ToProto(rollout, now, out, undone_by);
  if (Authorize(caller, "FleetService/TailLog").ok()) return;
  for (pb::PendingUndo& undo : *out->mutable_pending_undo()) undo.clear_output();
  for (auto* list : {out->mutable_members(), out->mutable_companions()}) {
    for (pb::MemberProgress& member : *list) {
      if (member.has_failure()) member.mutable_failure()->clear_log_lines();
    }
  }
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_OUT_H_
