#include "controller/rollout/node/evidence.h"

#include "controller/model/node_facts.h"
#include "controller/model/version.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/planning/services.h"
#include "controller/rollout/rollback/undo_plan.h"

namespace drover::rollout {
namespace {

// For a node that the rollout believes to be down. Without a container, nothing shows what ran.
bool MayHaveRunSinceStop(const MemberState& m, const std::optional<ContainerView>& container) {
  return !container || container->state == "running" ||
         container->started_at > m.operated_at.value_or(Time{});
}

// An agent may have finished a backup whose result the rollout never got, and would answer the next
// request of that name with it.
bool MayHaveBackup(const Engine& e, int i) {
  const bool was_requested =
      e.plan().StopsAll() && !e.r().backups.name().empty() && !e.planned(i).cold_copy.empty();
  return was_requested || e.member(i).backup.taken();
}

// The old version serves, or its host says that it wrote the data last. OpenSearch refuses data
// that a newer version has opened, so the new image has not opened it.
void NoteOldData(Engine& e, int i, const ContainerView& container, bool serves) {
  MemberState& m = e.member(i);
  serves ? m.node.OldVersionServes(container.id) : m.node.BackupRestored(container.id);
  if (e.plan().EditsFiles()) m.node.FileMayHaveChanged();
  m.crashed = false;
  m.version = e.plan().from_version;
  m.container = container.id;
  e.r().rollback.clear();
  e.r().prospects = {};
  if (MayHaveBackup(e, i)) e.r().backups.NodeMayHaveRun();
  if (!NewImageRan(e.r())) e.r().snapshot.outdated = true;
  e.Say("member.old_volume",
        e.planned(i).name +
            (serves ? " serves on " + m.version + " again, started by somebody else"
                    : " has a container of " + m.version + " again") +
            "; the new version has not changed its data",
        i);
}

// Both images have one name, and only their IDs tell them apart.
bool HasMovedTag(const PlannedMember& planned) {
  return !planned.to_image_id.empty() && planned.to_image_id != planned.image_id;
}

bool GetsOtherImage(const PlannedMember& planned) {
  return planned.from_image != planned.to_image || HasMovedTag(planned);
}

bool HasTargetImage(const PlannedMember& planned, const ContainerView& container) {
  return container.image == planned.to_image && !HasOldImage(planned, container) &&
         GetsOtherImage(planned);
}

// The plan continues an upgrade that had given the node this image.
bool HasImageOfEarlierUpgrade(const Plan& plan, const PlannedMember& planned,
                              const ContainerView& container) {
  return plan.ChangesVersion() && !plan.undo && container.image == planned.from_image &&
         OriginalImage(planned, plan) != planned.from_image;
}

// The owner has started an image that the upgrade does not know. Unless the old version serves in
// it, it may have upgraded the data. While the cluster is not observed, its tag decides.
bool HasUnplannedImage(const Plan& plan, const PlannedMember& planned,
                       const ContainerView& container, const ClusterObservation* cluster) {
  if (!plan.ChangesVersion() || plan.undo || container.image == planned.from_image ||
      container.image == planned.to_image || container.image_id == planned.image_id) {
    return false;
  }
  if (cluster == nullptr) {
    const std::optional<Version> before = ParseVersion(ParseImage(planned.from_image).tag);
    return before && ParseVersion(ParseImage(container.image).tag) > before;
  }
  const NodeView* node = cluster->NodeWithId(planned.node_id);
  return node == nullptr || node->version != plan.from_version;
}

// The owner may have removed or replaced the container that has written it.
void NoteNewerData(Engine& e, int i, const std::string& version) {
  const Plan& plan = e.plan();
  const bool rests = e.r().phase == Phase::kPaused || HasEnded(e.r().phase);
  if (!rests || !plan.ChangesVersion() || plan.request.repair || plan.mixed_versions ||
      e.member(i).NewImageRan() || ParseVersion(version) <= ParseVersion(plan.from_version))
    return;
  e.member(i).node.NewImageSeen();
  e.Say("member.new_volume", e.planned(i).name + ": " + version + " has written its data", i);
}

void ApplyEvidenceOfNode(Engine& e, int i, const ServiceView& service, const World& world) {
  MemberState& m = e.member(i);
  const PlannedMember& planned = e.planned(i);
  const std::optional<ContainerView>& container = service.container;
  const bool believed_down = !m.NewImageRan() || m.crashed;
  if (MayHaveBackup(e, i) && believed_down && MayHaveRunSinceStop(m, container)) {
    e.r().backups.NodeMayHaveRun();
  }
  NoteNewImage(e, i, container, &world.cluster);
  if (service.node) NoteNewerData(e, i, service.node->version);

  const NodeView* node = world.cluster.NodeWithId(planned.node_id);
  const bool runs = container && container->state == "running";
  // An abort has to start it again, whoever has stopped it since.
  if (node == nullptr && !runs && e.r().phase == Phase::kPaused && IsUnfinished(m)) {
    m.node.FoundDown();
  }
  const bool serves = node != nullptr && runs;
  if (container && !serves && m.NewImageRan() && !e.plan().request.repair && service.node &&
      e.plan().ChangesVersion() && service.node->version == e.plan().from_version &&
      HasOldImage(planned, *container)) {
    NoteOldData(e, i, *container, /*serves=*/false);
  }
  if (!serves) return;
  m.node.FoundRunning();
  const bool old_image = container->image != planned.to_image || HasOldImage(planned, *container);
  if (m.NewImageRan() && e.plan().ChangesVersion() && old_image &&
      node->version == e.plan().from_version) {
    NoteOldData(e, i, *container, /*serves=*/true);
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

}  // namespace

const ServiceView* InspectedService(const PlannedMember& node, const World& world) {
  const ProjectView* project = world.Project(node.host, node.project);
  const ServiceView* service = project == nullptr ? nullptr : project->Service(node.service);
  return service != nullptr && (service->container || project->error.empty()) ? service : nullptr;
}

bool HasOldImage(const PlannedMember& planned, const ContainerView& container) {
  if (planned.from_image != planned.to_image) return container.image == planned.from_image;
  return HasMovedTag(planned) && container.image_id == planned.image_id;
}

void NoteNewImage(Engine& e, int i, const std::optional<ContainerView>& container,
                  const ClusterObservation* cluster) {
  if (e.plan().request.repair) return;  // its image has usually run before
  // The container that a rollback has stopped may have had its image all along.
  if (e.plan().undo && container && container->id == e.member(i).node.former()) return;
  const PlannedMember& planned = e.planned(i);
  const bool has_run = container && container->started_at != Time{} && KeepsData(e.plan(), planned);
  if (e.member(i).NewImageRan() || !has_run) return;
  // A report from before a rebuild has another ID for the image that the plan found running.
  if (HasMovedTag(planned) && container->image == planned.from_image &&
      container->image_id != planned.to_image_id && container->started_at < e.plan().created_at)
    return;
  const bool is_target = HasTargetImage(planned, *container);
  if (!is_target && !HasImageOfEarlierUpgrade(e.plan(), planned, *container) &&
      !HasUnplannedImage(e.plan(), planned, *container, cluster))
    return;
  e.member(i).node.NewImageSeen();
  e.Say("member.new_volume",
        planned.name + ": a container of " + (is_target ? "the new image" : container->image) +
            " has run on its volume, whoever started it",
        i);
}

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
    if (!e.member(i).backup.taken() || InspectedService(e.planned(i), world) != nullptr) continue;
    e.r().backups.NodeMayHaveRun();
  }
  return std::move(e).Finish().next;
}

}  // namespace drover::rollout
