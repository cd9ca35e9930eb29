#include "controller/rollout/full_restart/inspect_nodes.h"

#include <algorithm>

#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/phases/starting.h"
#include "controller/rollout/planning/services.h"

namespace drover::rollout {
namespace {

bool ChangesAllAtOnce(const Plan& plan) { return plan.StopsAll() && plan.ChangesVersion(); }

bool HadItsInspection(const MemberState& m) {
  return m.restoring.examined || m.restoring.awaited || !m.restoring.fate.empty() ||
         m.attempts > 0 || WaitsFor(m.wait, WaitKind::kEngine);
}

}  // namespace

Flow InspectAllNodes(Engine& e) {
  if (!ChangesAllAtOnce(e.plan())) return Flow::kProceed;
  bool pending = false;
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& planned = e.planned(i);
    if (HadItsInspection(e.member(i)) || e.Lost(planned.host)) continue;
    if (!e.Busy(i)) {
      InspectNode(e, i);
    }
    pending = pending || std::ranges::any_of(e.r().outstanding, [i](const Outstanding& o) {
                return o.member == i && std::holds_alternative<ReadContainer>(o.action);
              });
  }
  return pending ? Flow::kWait : Flow::kProceed;
}

bool OnOtherNodeInspected(Engine& e, int i, const ContainerSeen& seen) {
  if (!ChangesAllAtOnce(e.plan()) || StartsAgain(e, e.member(i))) return false;
  e.member(i).restoring.examined = true;
  NoteNewImage(e, i, seen.container);
  return true;
}

void AskClusterAboutLostHosts(Engine& e, int i) {
  const auto is_lost = [&e](const PlannedMember& node) { return e.Lost(node.host); };
  if (ChangesAllAtOnce(e.plan()) && std::ranges::any_of(e.plan().members, is_lost)) {
    e.Do(i, "versions", ReadNodes{});
  }
}

void OnVersionsRead(Engine& e, const NodesSeen& seen) {
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& planned = e.planned(i);
    const NodeView* node = NodeOf(e, i, seen.nodes);
    if (node == nullptr || node->version != e.plan().Target() || !KeepsData(e.plan(), planned) ||
        planned.from_image == planned.to_image || e.member(i).NewImageRan()) {
      continue;
    }
    e.member(i).node.NewImageSeen();
    e.Say("member.new_volume", planned.name + " runs " + node->version + ", whoever started it", i);
  }
}

}  // namespace drover::rollout
