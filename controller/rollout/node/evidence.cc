#include "controller/rollout/node/evidence.h"

#include "controller/rollout/engine.h"

namespace drover::rollout {
namespace {

// For a node that the rollout believes to be down. Without a container, nothing shows what ran.
bool MayHaveRunSinceStop(const MemberState& m, const std::optional<ContainerView>& container) {
  return !container || container->state == "running" ||
         container->started_at > m.operated_at.value_or(Time{});
}

// OpenSearch refuses data that a newer version has opened, so the new image has not opened it.
void NoteOldVersionServes(Engine& e, int i, const ContainerView& container) {
  MemberState& m = e.member(i);
  m.node.OldVersionServes(container.id);
  if (e.plan().EditsFiles()) m.node.FileMayHaveChanged();
  m.crashed = false;
  m.version = e.plan().from_version;
  m.container = container.id;
  e.r().rollback.clear();
  if (!m.cold_copy.empty()) e.r().offline_backups.copies_outdated = true;
  if (!NewImageRan(e.r())) e.r().snapshot.outdated = true;
  e.Say("member.old_volume",
        e.planned(i).name + " serves on " + m.version +
            " again, started by somebody else; the new version has not changed its data",
        i);
}

// The owner has started an image that the upgrade does not know. Unless the old version serves in
// it, it may have upgraded the data.
void NoteUnplannedImage(Engine& e, int i, const ContainerView& container, const NodeView* node) {
  const PlannedMember& planned = e.planned(i);
  const bool is_unplanned = container.image != planned.from_image &&
                            container.image != planned.to_image &&
                            container.image_id != planned.image_id;
  const bool serves_old = node != nullptr && node->version == e.plan().from_version;
  if (!is_unplanned || serves_old || container.started_at == Time{} || e.member(i).NewImageRan() ||
      !e.plan().ChangesVersion() || e.plan().request.repair) {
    return;
  }
  e.member(i).node.NewImageSeen();
  e.Say("member.new_volume",
        planned.name + ": somebody else has started " + container.image + " on its volume", i);
}

void ApplyEvidenceOfNode(Engine& e, int i, const ServiceView& service, const World& world) {
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  const std::optional<ContainerView>& container = service.container;
  const bool believed_down = !m.NewImageRan() || m.crashed;
  if (!m.cold_copy.empty() && believed_down && MayHaveRunSinceStop(m, container)) {
    e.r().offline_backups.copies_outdated = true;
  }
  NoteNewImage(e, i, container);

  const NodeView* node = world.cluster.NodeWithId(planned.node_id);
  if (container) NoteUnplannedImage(e, i, *container, node);
  const bool runs = container && container->state == "running";
  // An abort has to start it again, whoever has stopped it since.
  if (node == nullptr && !runs && e.r().phase == Phase::kPaused && IsUnfinished(m)) {
    m.node.FoundDown();
  }
  if (node == nullptr || !runs) return;
  m.node.FoundRunning();
  const bool old_image = container->image != planned.to_image || HasOldImage(planned, *container);
  if (m.NewImageRan() && e.plan().ChangesVersion() && old_image &&
      node->version == e.plan().from_version) {
    NoteOldVersionServes(e, i, *container);
  }
}

// In a paused rollback. Both images have run before it, so a container says nothing about the data.
void NoteWhetherItServes(Engine& e, int i, const ServiceView& service, const World& world) {
  NodeState& node = e.member(i).node;
  if (!service.container || service.container->state != "running") {
    if (IsUnfinished(e.member(i))) node.FoundDown();
  } else if (NodeOf(e, i, world.cluster.nodes) != nullptr) {
    node.FoundRunning();
  }
}

// The node's service as its agent has just inspected it; null if it could not.
const ServiceView* InspectedService(const PlannedMember& node, const World& world) {
  const ProjectView* project = world.Project(node.host, node.project);
  const ServiceView* service = project == nullptr ? nullptr : project->Service(node.service);
  return service != nullptr && (service->container || project->error.empty()) ? service : nullptr;
}

}  // namespace

bool ApplyEvidence(Engine& e, const World& world) {
  // A drain watches its own containers.
  if (e.plan().OfService() || e.plan().request.drain) return false;
  if (e.plan().undo && e.r().phase != Phase::kPaused) return false;
  bool changed = false;
  for (int i = 0; i < e.members(); ++i) {
    const ServiceView* service = InspectedService(e.planned(i), world);
    if (service == nullptr || e.Busy(i)) continue;
    const MemberState& m = e.member(i);
    const auto before = std::pair(m.node.stopped(), m.node.new_image());
    e.plan().undo ? NoteWhetherItServes(e, i, *service, world)
                  : ApplyEvidenceOfNode(e, i, *service, world);
    changed = changed || before != std::pair(m.node.stopped(), m.node.new_image());
  }
  return changed;
}

Rollout WithEvidence(const Rollout& rollout, const World& world) {
  Engine e(rollout, world.at);
  ApplyEvidence(e, world);
  // A node that cannot be inspected may have been started since its backup.
  for (int i = 0; i < e.members(); ++i) {
    if (e.member(i).cold_copy.empty() || InspectedService(e.planned(i), world) != nullptr) continue;
    e.r().offline_backups.copies_outdated = true;
  }
  return std::move(e).Finish().next;
}

}  // namespace drover::rollout
