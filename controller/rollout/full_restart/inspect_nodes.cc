#include "controller/rollout/full_restart/inspect_nodes.h"

#include <algorithm>

namespace drover::rollout {
namespace {

bool UpgradesAllAtOnce(const Plan& plan) {
  return plan.StopsAll() && plan.ChangesVersion() && !plan.undo;
}

bool HadItsInspection(const MemberState& m) {
  return m.restoring.examined || m.restoring.awaited || !m.restoring.fate.empty() ||
         m.attempts > 0 || WaitsFor(m.wait, WaitKind::kEngine);
}

}  // namespace

bool AwaitsInspectionOfAllNodes(Engine& e) {
  if (!UpgradesAllAtOnce(e.plan())) return false;
  bool pending = false;
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& planned = e.planned(i);
    if (HadItsInspection(e.member(i)) || e.Lost(planned.host)) continue;
    if (!e.Busy(i)) {
      e.Do(i, "look", ReadContainer{planned.host, planned.project, planned.service, true});
    }
    pending = pending || std::ranges::any_of(e.r().outstanding, [i](const Outstanding& o) {
                return o.member == i && std::holds_alternative<ReadContainer>(o.action);
              });
  }
  return pending;
}

bool OnOtherNodeInspected(Engine& e, int i, const ContainerSeen& seen) {
  if (!UpgradesAllAtOnce(e.plan()) || StartsAgain(e, e.member(i))) return false;
  e.member(i).restoring.examined = true;
  NoteNewImage(e, i, seen.container);
  return true;
}

}  // namespace drover::rollout
