#include "controller/rollout/planning/planned_members.h"

#include <algorithm>
#include <iterator>

#include "common/base/retained_image.h"
#include "common/base/version_range.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// Of what it runs, what has to come back, and how long its stop may take.
void NoteContainer(const ServiceView& service, PlannedMember* member) {
  if (service.container) member->image_id = service.container->image_id;
  member->stop_grace = service.stop_grace_period;
}

// An upgrade leaves the exact version behind in the file: what a floating tag meant is said here.
void NoteTag(const std::string& version, PlannedMember* member) {
  if (KindOfTag(member->from_image, version) != TagKind::kFloating) return;
  AddNote(DescribeTag(member->from_image, version), member);
}

// Whether a member beside the companion runs the old image while its file names the new one: then
// that says nothing of what the companion runs either.
bool IsFileAhead(const World& world, const Plan& plan, const CompanionSpec& companion) {
  return plan.request.adopt || plan.request.companions_only ||
         std::any_of(plan.members.begin(), plan.members.end(), [&](const PlannedMember& member) {
           const ServiceView* service = world.Service(member.host, member.project, member.service);
           return member.host == companion.host && member.project == companion.project &&
                  service != nullptr && FileIsAhead(plan.request, *service);
         });
}

// Who gets another image by the edits of the plan's members and companions.
void AddSharers(const World& world, Plan* plan) {
  for (auto* planned : {&plan->members, &plan->companions}) {
    for (PlannedMember& member : *planned) {
      const ServicePlace place{member.host, member.project, member.service};
      member.along = SharersOf(plan->spec, plan->request, world, place, member.to_image).along;
      const ProjectView* project = world.Project(member.host, member.project);
      const ImageEdit* edit =
          project == nullptr ? nullptr : project->Edit(member.service, member.to_image);
      if (edit == nullptr || (edit->others.empty() && edit->variables.empty())) continue;
      std::string note = "edits " + EditedLine(*edit);
      for (const auto& [name, image] : edit->others) note += ", also the image of " + name;
      AddNote(note, &member);
    }
  }
}

}  // namespace

PlannedMember ToPlanned(const Match& match, const PlanRequest& request,
                        const ClusterObservation& cluster) {
  PlannedMember member;
  member.name = match.Name();
  member.host = match.spec->host;
  member.project = match.spec->project;
  member.service = match.spec->service;
  if (match.node != nullptr) {
    member.node_id = match.node->id;
    member.roles = match.node->roles;
    member.home = HomeOf(*match.node);
    member.repo_paths = match.node->repo_paths;
    member.elected_manager = match.node->id == cluster.manager_node_id;
    if (const auto paths = DataPaths(*match.node); !paths.empty()) {
      member.data_path = paths.front();
      member.more_data_paths.assign(paths.begin() + 1, paths.end());
    }
  } else if (request.adopt && !match.expected_name.empty()) {
    member.name = match.expected_name;
  }
  if (match.service != nullptr) {
    member.from_image = PresentImage(request, *match.service);
    member.to_image = WantedImage(request, match.service->image);
    if (request.KeepsContainers() && match.service->container)
      member.from_image = member.to_image = match.service->container->image;
    NoteContainer(*match.service, &member);
    if (request.from_files) PlanLocalImage(*match.service, &member);
    if (member.retains_image) {
      AddNote("its running image is retained as " + std::string(kRetainedRepository), &member);
    } else if (request.kind == Kind::kRestart && request.HasTarget() &&
               member.from_image != member.to_image) {
      AddNote("gets " + member.to_image, &member);
    }
    if (match.node != nullptr && request.kind == Kind::kUpgrade) {
      NoteTag(match.node->version, &member);
      member.needed_plugins = PluginsAddedByHand(*match.service, *match.node);
    }
  }
  const ImageEdit* planned =
      match.project == nullptr ? nullptr : match.project->Edit(member.service, member.to_image);
  if (planned != nullptr && planned->tracked) member.tracked_file = planned->path;
  return member;
}

PlannedMember ToPlanned(const CompanionSpec& spec, const std::string& version) {
  PlannedMember companion;
  companion.host = spec.host;
  companion.project = spec.project;
  companion.service = spec.service;
  companion.name = spec.service + "@" + spec.host;
  companion.roles = {"companion"};
  companion.to_image = CompanionImage(spec, version);
  return companion;
}

void AddNote(const std::string& text, PlannedMember* member) {
  member->note += (member->note.empty() ? "" : "; ") + text;
}

Status SelectMembers(const std::vector<std::string>& names, Plan* plan) {
  // A restart from files lists every node that differs.
  const bool listed = plan->request.from_files && !plan->ChangesVersion() && !plan->request.adopt;
  if (names.empty() && !listed && !plan->request.companions_only) return OkStatus();
  std::string known;
  for (const PlannedMember& member : plan->members) {
    const bool absent = member.node_id.empty() && !plan->OfService();
    known +=
        (known.empty() ? "" : ", ") + member.name + (absent ? " (not in the cluster now)" : "");
  }
  for (const std::string& name : names) {
    const bool found = std::any_of(plan->members.begin(), plan->members.end(),
                                   [&](const PlannedMember& m) { return m.name == name; });
    if (found) continue;
    return InvalidArgument("the cluster has no node '" + name + "'; its nodes are: " + known);
  }
  const auto left_out = std::stable_partition(
      plan->members.begin(), plan->members.end(), [&](const PlannedMember& member) {
        return std::find(names.begin(), names.end(), member.name) != names.end();
      });
  std::move(left_out, plan->members.end(), std::back_inserter(plan->others));
  plan->members.erase(left_out, plan->members.end());
  return OkStatus();
}

void AddCompanions(const World& world, Plan* plan) {
  if (!plan->ChangesImages()) return;
  const bool from_files = plan->request.from_files;
  for (const CompanionSpec& spec : plan->spec.companions) {
    if (!plan->request.MovesCompanions()) break;
    PlannedMember companion = ToPlanned(spec, plan->Target());
    const ServiceView* service = world.Service(spec.host, spec.project, spec.service);
    if (from_files && (service == nullptr || !ImageDiffers(*service))) continue;
    if (plan->request.companions_only && service != nullptr &&
        RunsNewerThan(*service, plan->Target()))
      continue;
    companion.to_image = WantedImage(plan->request, spec, service);
    if (from_files) PlanLocalImage(*service, &companion);
    if (service != nullptr) {
      const bool ahead = service->container && service->image == companion.to_image &&
                         (from_files || IsFileAhead(world, *plan, spec));
      companion.from_image = ahead ? service->container->image : service->image;
      NoteContainer(*service, &companion);
    }
    const bool taken =
        std::any_of(plan->companions.begin(), plan->companions.end(),
                    [&](const PlannedMember& c) { return c.name == companion.name; });
    if (taken) companion.name = spec.project + "/" + companion.name;
    if (from_files || companion.from_image != companion.to_image)
      plan->companions.push_back(std::move(companion));
  }
  if (!from_files) AddSharers(world, plan);
}

// A member of a full stop may have been seen by no node.
void AddColdCopies(const ClusterObservation& cluster, Plan* plan) {
  if (plan->StopsAll()) {
    for (PlannedMember& member : plan->members) member.cold_copy = member.data_path;
    return;
  }
  for (PlannedMember& member : plan->members) {
    const NodeView* node = cluster.NodeWithId(member.node_id);
    if (node == nullptr || !IsCopied(plan->request, plan->from_version, *node)) continue;
    member.cold_copy = DataPaths(*node).front();
  }
}

std::string CompanionImage(const CompanionSpec& companion, const std::string& version) {
  return FillVersion(companion.image, version);
}

}  // namespace drover::rollout
