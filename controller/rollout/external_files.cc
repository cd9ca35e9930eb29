#include "controller/rollout/external_files.h"

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/from_files.h"

namespace drover::rollout {
namespace {

const ServiceView* ObservedService(const Engine& e, int i, const World& world) {
  const PlannedMember& planned = e.planned(i);
  return world.Service(planned.host, planned.project, planned.service);
}

// Records the container, so that a resume accepts it. While a node is being worked on, Drover or
// an operator who fixes it may recreate it.
bool WasRecreated(Engine& e, int i, const ContainerView& container) {
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  const auto at_start = e.plan().fingerprint.find(
      "container of " + Place({planned.host, planned.project, planned.service, ""}));
  const bool begun = m.cells[static_cast<size_t>(Cell::kStop)].started_at.has_value();
  std::string known = m.container;
  if (known.empty() && !begun && at_start != e.plan().fingerprint.end()) known = at_start->second;
  if (known.empty() || known == container.id) return false;
  m.container = container.id;
  if (!e.plan().undo) NoteNewImage(e, i, container);
  return !begun || m.step == MemberStep::kDone;
}

}  // namespace

bool NobodyElseDeploys(StopGate& gate) {
  Engine& e = gate.e;
  if (!e.plan().request.from_files) return true;
  std::vector<std::string> changed, recreated;
  for (int i = 0; i < e.slots(); ++i) {
    const PlannedMember& planned = e.planned(i);
    const ServiceView* service = ObservedService(e, i, gate.world);
    if (service == nullptr || e.member(i).skipped) continue;
    const std::string who = planned.name + " on " + planned.host;
    if (!service->image.empty() && service->image != planned.to_image) {
      changed.push_back("the files of " + who + " now name " + service->image + " instead of " +
                        planned.to_image);
    }
    if (!e.IsCompanion(i) && service->container && WasRecreated(e, i, *service->container)) {
      recreated.push_back(who + " (" + service->container->image + ")");
    }
  }
  std::string reason;
  if (!recreated.empty()) {
    reason = "somebody else recreated the container of " + Join(recreated) +
             "; stop the other tool from deploying, then resume";
  }
  if (!changed.empty()) {
    reason += (reason.empty() ? "" : ". Also, ") + Join(changed, 3) +
              "; restore them and resume, or abort and start again";
  }
  if (!reason.empty()) Pause(e, reason);
  return reason.empty();
}

void AddUndeployedFiles(const Engine& e, const World& world, std::vector<std::string>* lines) {
  bool any = false;
  for (int i = 0; i < e.slots(); ++i) {
    const ServiceView* service = ObservedService(e, i, world);
    if (service == nullptr || !ImageDiffers(*service)) continue;
    any = true;
    lines->push_back(
        "the file of " + e.planned(i).name + " still names " + service->image +
        ", and its container has " +
        (TagHasMoved(*service) ? "the previous image of that name" : service->container->image));
  }
  if (!any) return;
  const std::string next =
      e.r().after_restore == Phase::kPaused ? "drover rollout resume " + e.r().id.str()
      : e.plan().undo                       ? "drover rollout rollback " + e.plan().undo->rollout
                      : "drover upgrade " + e.plan().spec.name + " --from-files";
  lines->push_back(
      "`docker compose up` there would recreate those containers without checks; to continue: " +
      next);
}

}  // namespace drover::rollout
