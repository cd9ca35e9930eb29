#include "controller/rollout/gate/external_files.h"

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/planning/from_files.h"

namespace drover::rollout {
namespace {

const ServiceView* ObservedService(const Engine& e, int i, const World& world) {
  const PlannedMember& planned = e.planned(i);
  return world.Service(planned.host, planned.project, planned.service);
}

bool HasBegun(const MemberState& m) {
  return m.cells[static_cast<size_t>(Cell::kStop)].started_at.has_value();
}

// The node's container if it is not the one that the rollout knows; otherwise null.
const ContainerView* RecreatedContainer(const Engine& e, int i, const World& world) {
  const MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  const ServiceView* service = ObservedService(e, i, world);
  if (e.IsCompanion(i) || m.skipped || service == nullptr || !service->container) return nullptr;
  const auto at_start = e.plan().fingerprint.find(
      "container of " + Place({planned.host, planned.project, planned.service, ""}));
  std::string known = m.container;
  if (known.empty() && !HasBegun(m) && at_start != e.plan().fingerprint.end())
    known = at_start->second;
  return known.empty() || known == service->container->id ? nullptr : &*service->container;
}

}  // namespace

RuleVerdict NobodyElseDeploys(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!gate.first_pass || !e.plan().request.from_files) return verdict::Pass{};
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
    // While a node is being worked on, Drover or an operator who fixes it may recreate it.
    const bool in_progress = HasBegun(e.member(i)) && e.member(i).step != MemberStep::kDone;
    const ContainerView* container = RecreatedContainer(e, i, gate.world);
    if (container != nullptr && !in_progress)
      recreated.push_back(who + " (" + container->image + ")");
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
  if (reason.empty()) return verdict::Pass{};
  return verdict::Pause{reason};
}

void RecordRecreatedContainers(Engine& e, const StopGate& gate) {
  if (!gate.first_pass || !e.plan().request.from_files) return;
  for (int i = 0; i < e.members(); ++i) {
    const ContainerView* container = RecreatedContainer(e, i, gate.world);
    if (container == nullptr) continue;
    e.member(i).container = container->id;
    if (!e.plan().undo) NoteNewImage(e, i, *container);
  }
}

void AddUndeployedFiles(const Engine& e, const World& world, std::vector<std::string>* lines) {
  bool any = false;
  for (int i = 0; i < e.slots(); ++i) {
    const ServiceView* service = ObservedService(e, i, world);
    if (service == nullptr && e.member(i).step != MemberStep::kDone) {
      lines->push_back("the file of " + e.planned(i).name + " could not be read, and may name " +
                       e.planned(i).to_image + "; check it before you run `docker compose up`");
    }
    if (service == nullptr || !ImageDiffers(*service)) continue;
    any = true;
    lines->push_back(
        "the file of " + e.planned(i).name + " still names " + service->image +
        ", and its container has " +
        (TagHasMoved(*service) ? "the previous image of that name" : service->container->image));
  }
  if (!any) return;
  lines->emplace_back("`docker compose up` there would recreate those containers without checks");
}

}  // namespace drover::rollout
