#include "controller/rollout/rollback/undo_plan.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/planned_members.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/rollback/current_nodes.h"
#include "controller/rollout/rollback/estimate.h"
#include "controller/rollout/rollback/planned_loss.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_files.h"
#include "controller/rollout/rollback/undo_refusal.h"
#include "controller/rollout/rollback/undo_validation.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

const ClusterObservation* ClusterOf(const World& world) {
  return world.cluster_error.empty() ? &world.cluster : nullptr;
}

// The cluster's own indexes first, then the smaller ones, so that most of it serves soon. Where the
// snapshot cannot be seen now, those that had documents when the undone rollout was planned.
std::vector<std::vector<std::string>> RestoreGroups(const Rollout& undone, const World& world,
                                                    bool is_admin) {
  const std::map<std::string, uint64_t>& documents = undone.plan->documents;
  std::vector<std::pair<uint64_t, std::string>> by_size;
  if (world.way_back && IsWhole(*world.way_back)) {
    for (const std::string& index : world.way_back->indices) {
      const auto docs = documents.find(index);
      by_size.emplace_back(docs == documents.end() ? UINT64_MAX : docs->second, index);
    }
  } else {
    for (const auto& [index, docs] : documents) by_size.emplace_back(docs, index);
  }
  std::sort(by_size.begin(), by_size.end());
  std::vector<std::string> own, others;
  for (const auto& [docs, index] : by_size) {
    if (NeedsAdmin(index) && !is_admin) continue;
    const bool of_users = !index.starts_with(".") || index.starts_with(".ds-");
    (of_users ? others : own).push_back(index);
  }
  std::vector<std::vector<std::string>> groups;
  for (auto* group : {&own, &others}) {
    if (!group->empty()) groups.push_back(std::move(*group));
  }
  return groups;
}

VolumeChange ChangeOf(int tier, const Rollout& undone, size_t i) {
  if (tier != 2 || undone.plan->members[i].added) return VolumeChange::kSetAside;
  const bool is_as_backed_up = !undone.members[i].NewImageRan() && !undone.backups.outdated();
  return is_as_backed_up ? VolumeChange::kNone : VolumeChange::kRestore;
}

std::string DataPathOf(const PlannedMember& member, const World& world) {
  if (!member.data_path.empty()) return member.data_path;
  if (!member.cold_copy.empty()) return member.cold_copy;
  const NodeView* node = NodeOf(member, world.cluster.nodes);
  return node == nullptr || node->data_paths.empty() ? "" : node->data_paths.front();
}

// What was planned, or, of a plan that did not say, what its node says now.
std::string SeveralFoldersOf(const PlannedMember& member, const World& world) {
  std::vector<std::string> paths = {member.data_path};
  paths.insert(paths.end(), member.more_data_paths.begin(), member.more_data_paths.end());
  const NodeView* node = NodeOf(member, world.cluster.nodes);
  if (paths.size() == 1 && node != nullptr) paths = node->data_paths;
  return SeveralFolders(member.name, paths);
}

// What a floating tag meant then may be another version by now: the exact one goes back, where its
// registry has it.
std::string ImageBefore(PlannedMember was, const Plan& undone, const World& world) {
  const std::string& version = undone.from_version;
  // The image that the files named before a repair may be unable to open its backup.
  if (undone.request.repair)
    return undone.ChangesVersion() && !was.retains_image ? WithTag(was.to_image, version)
                                                         : was.to_image;
  was.from_image = OriginalImage(was, undone);
  if (undone.request.from_files) return was.from_image;  // what reverted files name
  const std::string exact = WithTag(was.from_image, version);
  const bool pinned = !ParseImage(was.from_image).digest.empty();
  if (pinned || KindOfTag(was.from_image, version) != TagKind::kFloating) return was.from_image;
  const ProjectView* project = world.Project(was.host, was.project);
  for (const ImageView& image : project == nullptr ? std::vector<ImageView>() : project->images) {
    if (image.reference == exact && !image.not_found.empty()) return was.from_image;
  }
  return exact;
}

// The name under which the undone rollout retained the member's image; empty if it did not.
std::string RetainedBy(const Plan& undone, const PlannedMember& was) {
  return was.retains_image ? RetainedName(RolloutId(undone.id.str())) : "";
}

// For a revert, which cannot look into the retained data.
void NoteData(const ServiceView* service, const NodeView* node, PlannedMember* member) {
  if (node != nullptr) {
    member->data_version = node->version;
  } else if (service != nullptr && service->node != nullptr &&
             service->node->mounted_directory.empty()) {
    member->data_version = service->node->version;
    member->had_no_data = HasNoData(service);
  }
}

// The member as it is now, on its way back to the image from before.
StatusOr<PlannedMember> Returning(const PlannedMember& was, VolumeChange change, const Plan& undone,
                                  const World& world) {
  PlannedMember member = was;
  member.to_image = ImageBefore(was, undone, world);
  member.from_image = was.to_image;
  member.restores_image = RetainedBy(undone, was);
  member.cold_copy.clear();
  if (undone.request.repair && undone.ChangesVersion()) member.to_image_id.clear();
  member.batch = 0;
  member.elected_manager = false;
  member.volume = change;
  member.note = change == VolumeChange::kRestore    ? "its volume backup is restored"
                : change == VolumeChange::kSetAside ? "starts on an empty volume"
                                                    : "its volume is as it was";
  const ServiceView* service = world.Service(was.host, was.project, was.service);
  if (service != nullptr && !service->image.empty()) member.from_image = service->image;
  const bool has_container = service != nullptr && service->container;
  member.image_id = has_container ? service->container->image_id : "";
  member.data_path = DataPathOf(was, world);
  NoteData(service, NodeOf(was, world.cluster.nodes), &member);
  // An earlier rollback may have given it another one, and a revert returns to the present one.
  const NodeView* node = NodeOf(was, world.cluster.nodes);
  member.was_down = node == nullptr && world.cluster_error.empty();
  if (node != nullptr && was.node_id.empty()) member.roles = node->roles;
  if (node != nullptr && change == VolumeChange::kSetAside &&
      node->version != undone.from_version) {
    member.node_id = node->id;
  }
  if (member.data_path.empty() && change != VolumeChange::kNone) {
    return FailedPrecondition("where " + was.name + " keeps its data is not known: " +
                              (world.cluster_error.empty()
                                   ? "its node says so once it is in the cluster"
                                   : "the cluster cannot be asked: " + world.cluster_error));
  }
  const std::string folders = SeveralFoldersOf(was, world);
  if (!folders.empty() && change != VolumeChange::kNone) {
    return FailedPrecondition(
        folders +
        "; a rollback changes one: the old image would find what the new one has written in the "
        "others. Finish the upgrade, or restore your own backups while the node is down");
  }
  return member;
}

void AddMembers(const Rollout& undone, const World& world, Plan* plan, Status* status) {
  const int tier = plan->request.tier;
  const std::vector<size_t> upgraded = UpgradedMembers(undone, ClusterOf(world));
  for (size_t i = undone.plan->members.size(); i-- > 0;) {
    const PlannedMember& was = undone.plan->members[i];
    const bool left = tier == 1 && std::find(upgraded.begin(), upgraded.end(), i) == upgraded.end();
    if (left) {
      plan->others.push_back(was);
      continue;
    }
    StatusOr<PlannedMember> member = Returning(was, ChangeOf(tier, undone, i), *undone.plan, world);
    if (!member.ok()) {
      *status = member.status();
      return;
    }
    if (plan->request.from_files) PlanReturnFromFiles(plan->Target(), world, &*member);
    // The last that was upgraded goes first.
    member->batch = tier == 1 ? static_cast<int>(plan->members.size()) : 0;
    plan->members.push_back(std::move(*member));
  }
  plan->batches = tier == 1 ? static_cast<int>(plan->members.size()) : 1;
}

void AddCompanions(const Rollout& undone, const World& world, Plan* plan) {
  std::vector<PlannedMember> companions = undone.plan->companions;
  // A plan that adopts leaves out those that were upgraded before it.
  for (const CompanionSpec& spec : undone.plan->spec.companions) {
    if (ListsService(companions, spec) || !undone.plan->adopted) continue;
    companions.push_back(ToPlanned(spec, undone.plan->Target()));
    companions.back().from_image = companions.back().to_image;
  }
  for (const PlannedMember& was : companions) {
    const ServiceView* service = world.Service(was.host, was.project, was.service);
    const std::string before = ImageBefore(was, *undone.plan, world);
    const bool from_files = plan->request.from_files;
    if (service == nullptr) continue;
    const bool old_container = !service->container || HasOldImage(was, *service->container) ||
                               (!from_files && service->container->image == before);
    const bool old_file = from_files || service->image == before;
    // Whatever its version, Dashboards would write to the emptied cluster.
    const bool must_stop = plan->request.tier == 3 && service->container &&
                           service->container->state == "running" &&
                           (service->container->dashboards || IsDashboards(was.to_image));
    if (!must_stop && old_container && old_file) continue;
    PlannedMember companion = was;
    // A revert returns to this one.
    companion.from_image = old_file && !old_container ? service->container->image : service->image;
    companion.image_id = service->container ? service->container->image_id : "";
    companion.to_image = before;
    companion.restores_image = RetainedBy(*undone.plan, was);
    if (from_files) PlanReturnFromFiles(plan->Target(), world, &companion);
    plan->companions.push_back(std::move(companion));
  }
}

// A service may have been created since the upgrade, from the line that goes back. The agent would
// refuse that edit after the stop. Dashboards goes back too; others keep their containers.
void AddSharers(const World& world, Plan* plan) {
  for (PlannedMember& member : plan->members) {
    const ProjectView* project = world.Project(member.host, member.project);
    const ImageEdit* edit =
        project == nullptr ? nullptr : project->Edit(member.service, member.to_image);
    if (edit == nullptr || !plan->EditsFiles()) continue;
    for (const auto& [name, image] : edit->others) {
      const ServiceView* service = project->Service(name);
      if (service == nullptr || !service->container || std::ranges::count(member.along, name) > 0)
        continue;
      member.along.push_back(name);
      const CompanionSpec spec{member.host, member.project, name, image};
      if (!IsDashboards(image) || service->container->image == image ||
          ListsService(plan->companions, spec))
        continue;
      PlannedMember companion = ToPlanned(spec, plan->Target());
      companion.from_image = service->image;
      companion.image_id = service->container->image_id;
      plan->companions.push_back(std::move(companion));
    }
  }
}

// What the undone rollout changed and what is changed again once it is undone: what it still owes,
// and, in the copies, whatever was changed before the stop, be it by another controller.
void AddDebts(const Rollout& undone, Undo* undo) {
  for (const VotingExclusion& exclusion : undone.cleanup.exclusions()) {
    if (exclusion.set || undo->tier == 2) undo->exclusions.push_back(exclusion.node);
  }
  for (const RecordedSetting& setting : undone.cleanup.settings()) {
    if (undo->tier == 2 || setting.changed) {
      undo->settings[setting.name] = setting.before;
    }
  }
  undo->transient = undone.cleanup.LostTransient();
  if (undo->tier != 1 || undone.cleanup.policies_stopped())
    undo->policies = undone.cleanup.policies();
}

// The owner may have changed them since the upgrade has put them back. The copy needs allocation.
void FollowOwner(const ClusterObservation& cluster, Undo* undo) {
  for (auto& [name, value] : undo->settings) {
    if (name != kAllocation) value = ValueOf(cluster, name);
  }
  if (!cluster.snapshot_policies.ok()) return;
  std::erase_if(undo->policies, [&cluster](const std::string& name) {
    return std::ranges::none_of(*cluster.snapshot_policies, [&name](const SnapshotPolicyView& one) {
      return one.name == name && one.enabled;
    });
  });
}

}  // namespace

std::string OriginalImage(const PlannedMember& member, const Plan& plan) {
  // A node is listed by its place if others came to the same image from another one.
  for (const std::string& key :
       {Place({member.host, member.project, member.service, ""}), member.from_image}) {
    if (plan.adopted && plan.adopted->images.contains(key)) return plan.adopted->images.at(key);
  }
  if (!plan.adopted && !plan.mixed_versions) return member.from_image;
  const std::optional<Version> version = VersionOfTag(member.from_image);
  // The owner has set a tag from before the upgrade's start, so that one cannot be the original.
  const bool is_older = version && version < ParseVersion(plan.from_version) &&
                        VersionOfTag(member.to_image) == ParseVersion(plan.Target());
  if (is_older && plan.adopted && plan.adopted->images.contains(member.to_image))
    return plan.adopted->images.at(member.to_image);
  // An adoption may replace the target of its upgrade by a newer patch.
  const bool upgraded =
      member.from_image == member.to_image ||
      (version > ParseVersion(plan.from_version) && version <= ParseVersion(plan.Target()));
  return upgraded || is_older ? WithTag(member.from_image, plan.from_version) : member.from_image;
}

std::vector<PlannedMember> ReturningMembers(const Rollout& upgrade, const World& world) {
  const Rollout undone = WithCurrentNodes(upgrade, CurrentFile(*upgrade.plan, world), world);
  std::vector<PlannedMember> members = undone.plan->members;
  members.insert(members.end(), undone.plan->companions.begin(), undone.plan->companions.end());
  for (PlannedMember& member : members) {
    member.to_image = ImageBefore(member, *undone.plan, world);
    member.restores_image = RetainedBy(*undone.plan, member);
  }
  return members;
}

const std::string& CopiesOf(const Plan& plan) {
  return plan.undo->copies.empty() ? plan.snapshot : plan.undo->copies;
}

std::string CopyName(const PlannedMember& member, const std::string& copy) {
  return member.host + "/" + member.project + "/" + member.service + " " + copy;
}

StatusOr<PlanRequest> UndoRequest(const Rollout& upgrade, int tier, const World& world) {
  DROVER_RETURN_IF_ERROR(CheckUndoable(upgrade));
  const Rollout undone = WithCurrentNodes(upgrade, CurrentFile(*upgrade.plan, world), world);
  const std::string id = undone.id.str();
  if (tier < 0 || tier > 3) {
    return InvalidArgument("--tier " + std::to_string(tier) + ": expected 1, 2 or 3");
  }
  const WayBack way = FindWayBack(undone, ClusterOf(world), tier);
  if (way.tier == kNoTier) {
    return FailedPrecondition("there is no rollback of rollout " + id +
                              (tier == 0 ? "" : " " + drover::RollbackMethod(tier)) + ": " +
                              way.because);
  }
  if (UpgradedMembers(undone, ClusterOf(world)).empty() && tier <= 1) {
    return FailedPrecondition("the new image has opened no volume, there is nothing to undo. " +
                              (HasEnded(undone.phase)
                                   ? "The data is still that of " + undone.plan->from_version
                                   : printed::Abort(id) + " starts the old image again"));
  }
  PlanRequest request;
  request.cluster = undone.plan->spec.name;
  request.kind = Kind::kRollback;
  request.strategy = way.tier == 1 ? Strategy::kRolling : Strategy::kFull;
  request.to_version = undone.plan->from_version;
  request.undoes = id;
  request.tier = way.tier;
  if (!way.because.empty())
    request.target_notes = {"it needs the snapshot, because " + way.because};
  // No file is edited for an image that is built on its host.
  const auto is_built = [&world](const PlannedMember& node) {
    const ServiceView* service = world.Service(node.host, node.project, node.service);
    return service != nullptr && service->built;
  };
  request.from_files =
      undone.plan->request.from_files ||
      (undone.plan->request.repair && std::ranges::any_of(undone.plan->members, is_built));
  return request;
}

StatusOr<Plan> MakeUndoPlan(const PlanId& id, const PlanRequest& request, const Rollout& upgrade,
                            const ClusterSpec& spec, const World& world, const History& history,
                            const std::vector<Rollout>& newest) {
  const Rollout undone = WithCurrentNodes(upgrade, spec, world);
  const WayBack way = FindWayBack(undone, ClusterOf(world), request.tier);
  if (way.tier != request.tier) {
    return FailedPrecondition("a rollback " + drover::RollbackMethod(request.tier) +
                              " is no longer available: " + way.because);
  }
  Plan plan;
  plan.id = id;
  plan.request = request;
  plan.spec = spec;
  plan.created_at = world.at;
  plan.from_version = NewestVersion(*undone.plan, world);
  plan.repository = StoredRepository(*undone.plan);
  plan.snapshot = undone.SnapshotName();
  plan.snapshot_cost.total_bytes = undone.plan->snapshot_cost.total_bytes;
  plan.own_repository = undone.plan->own_repository;
  plan.observed_nodes = undone.plan->observed_nodes;
  plan.observed_shards = undone.plan->observed_shards;
  plan.documents = undone.plan->documents;
  plan.homeless = undone.plan->homeless;
  plan.managers_answer = undone.plan->managers_answer;
  Undo undo;
  undo.rollout = undone.id.str();
  undo.tier = request.tier;
  undo.loss = way.loss;
  undo.lossy = way.lossy;
  if (request.tier > 1 && !request.discard_writes) undo.goal = WritesGoal::kKeepIfAny;
  if (undo.KeepsWrites()) undo.loss.clear();
  undo.start_uuid = UuidIfRunBy(undone.plan->members, world);
  AddDebts(undone, &undo);
  if (request.tier == 2) {
    undo.operations = undone.backups.operations();
    undo.copies = undone.backups.name();
  }
  const auto has_pending = [](const Rollout& one) { return one.cleanup.NextRequest().has_value(); };
  if (undo.KeepsWrites() && world.cluster_error.empty() &&
      LeftNothingPending(undo.rollout, newest) && std::ranges::none_of(newest, has_pending))
    FollowOwner(world.cluster, &undo);
  const bool is_admin = !spec.tls.client_certificate.empty() || !request.Waives(kClosedStartCheck);
  if (request.tier == 3) undo.restore = RestoreGroups(undone, world, is_admin);
  if (request.tier == 1) plan.homeless = FindHomeless(world.cluster);
  plan.undo = std::move(undo);
  if (request.tier == 3) AddRepositoriesInUse(undone, world, &plan);
  Status status;
  AddMembers(undone, world, &plan, &status);
  DROVER_RETURN_IF_ERROR(status);
  AddCompanions(undone, world, &plan);
  AddSharers(world, &plan);
  AddSafeguards(world, &plan);
  if (const auto uuid = undone.plan->fingerprint.find("cluster uuid");
      uuid != undone.plan->fingerprint.end()) {
    plan.fingerprint.insert(*uuid);
  }
  if (plan.StopsAll()) {
    AddInventory(undone, world, &plan);
    AddFirstAttempt(newest, world, &plan);
  }
  if (plan.undo->KeepsWrites() && plan.undo->first_attempt.empty() &&
      std::ranges::all_of(plan.members, &PlannedMember::had_no_data)) {
    plan.undo->goal = WritesGoal::kLose;
    plan.undo->loss = way.loss + plan.undo->loss;
  }
  if (plan.undo->KeepsWrites())
    PlanCopy(world, request.tier == 2 && undone.backups.outdated(), &plan);
  plan.checks = RunUndoChecks(plan, world);
  EstimateRollback(undone, history, world, &plan);
  return plan;
}

}  // namespace drover::rollout
