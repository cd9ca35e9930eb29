// What an edit of a project's files would do, asked before anything stops.
#include <algorithm>

#include "agent/compose/editing/shared_place.h"
#include "agent/compose/inspection/edit_preview.h"
#include "agent/compose/project/git_index.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "agent/docker/image_store.h"

namespace drover::agent {

Status EditPreview::DescribeEdit(const HostScan& scan, const ProjectView& view,
                                 v1::ImageEdit* edit) {
  const std::string& service = edit->service();
  DROVER_RETURN_IF_ERROR(ParseImageReference(edit->image()).status());
  const ReadWay* way = WayOf(view.ways, service);
  if (way == nullptr) return NotFound("There is no service " + service + " in the project's files");
  DROVER_RETURN_IF_ERROR(way->files.status());
  const ProjectFiles& files = *way->files;
  const ContainerSummary* found = scan.ContainerOf(way->place.name, service);
  const std::string build_file = BuildFileOf(files, service);
  if (!build_file.empty() &&
      parts_.engine->InspectImage(edit->image()).status().code() == StatusCode::kNotFound) {
    return FailedPrecondition(BuiltHere(service, build_file));
  }
  const std::string now = ResolveImage(files, service).value_or("");
  if (found != nullptr && !SameImage(now, edit->image())) {
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail container,
                            parts_.engine->InspectContainer(found->id));
    DROVER_RETURN_IF_ERROR(CheckVariables(files, service, container.image));
  }
  DROVER_ASSIGN_OR_RETURN(const ImageEdit planned,
                          PlanImageEdit(way->place, files, parts_.catalog->environment(),
                                        {service, edit->image(), now}));
  edit->set_path(ValidUtf8(planned.path));
  if (planned.already_set) return OkStatus();
  edit->set_tracked(IsTrackedByGit(planned.path));
  const auto first = std::ranges::mismatch(planned.old_text, planned.new_text).in1;
  edit->set_line(static_cast<uint32_t>(1 + std::count(planned.old_text.begin(), first, '\n')));
  for (const auto& [name, value] : planned.variables) edit->add_variables(ValidUtf8(name));
  for (const ImageChange& change :
       ImageChanges(view.ways, parts_.catalog->environment(), planned.path, planned.new_text)) {
    if (change.service == service) continue;
    v1::ChangedImage* other = edit->add_others();
    other->set_service(change.service);
    other->set_image(ValidUtf8(change.next));
  }
  DROVER_RETURN_IF_ERROR(parts_.policy->Current()->AllowsPath(planned.path));
  return parts_.may_replace(planned.path);
}

void EditPreview::AddEdits(const v1::InspectProject& query, const HostScan& scan,
                           const ProjectView& view, v1::Project* project) {
  for (const v1::WantedImage& wanted : query.wanted_images()) {
    v1::ImageEdit* edit = project->add_edits();
    edit->set_service(wanted.service());
    edit->set_image(wanted.image());
    const Status status = DescribeEdit(scan, view, edit);
    if (!status.ok()) edit->set_error(ToOperationError(status).message());
  }
}

// Why a service of `way` that runs an image of that repository could not get `wanted`. OK for
// others.
Status EditPreview::EditDenial(const ReadWay& way, const std::string& service,
                               const std::string& now, const std::string& wanted) {
  const StatusOr<ImageReference> present = ParseImageReference(now);
  const StatusOr<ImageReference> target = ParseImageReference(wanted);
  if (!present.ok() || !target.ok() || present->Repository() != target->Repository()) {
    return OkStatus();
  }
  DROVER_ASSIGN_OR_RETURN(
      const ImageEdit edit,
      PlanImageEdit(way.place, *way.files, parts_.catalog->environment(), {service, wanted, now}));
  if (edit.already_set) return OkStatus();
  std::vector<std::string> others;
  for (const auto& [other, image] : edit.others) others.push_back(other);
  if (!others.empty()) return FailedPrecondition(SharedWith(service, edit.path, others));
  return parts_.policy->Current()->AllowsPath(edit.path);
}

void EditPreview::AddEditDenials(const v1::InspectProject& query, const ProjectView& view,
                                 v1::Project* project) {
  const auto& verbs = query.verbs();
  if (!verbs.empty() && std::find(verbs.begin(), verbs.end(), "SetImage") == verbs.end()) return;
  for (const ReadWay& way : view.ways) {
    if (!way.files.ok()) continue;
    for (const auto& [service, now] : AllImages(*way.files)) {
      if (WayOf(view.ways, service) != &way) continue;
      for (const std::string& wanted : query.images()) {
        const Status denial = EditDenial(way, service, now, wanted);
        if (!denial.ok()) project->add_denials(ValidUtf8(Message(denial)));
      }
    }
  }
}

}  // namespace drover::agent
