// Compares a service's whole container with the one that Compose would create after Drover's edit.
#include <re2/re2.h>
#include <unistd.h>
#include <algorithm>
#include <iterator>
#include "agent/compose/containers/closing.h"
#include "agent/compose/containers/definition.h"
#include "agent/compose/containers/dry_run_up.h"
#include "agent/compose/containers/edited_config.h"
#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/editing/variables_after_edit.h"
#include "agent/compose/inspection/container_comparer.h"
#include "agent/compose/inspection/field_differences.h"
#include "agent/compose/inspection/writable_layer.h"
#include "agent/compose/project/discovery.h"
#include "agent/compose/project/operator_environment.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/service_hooks.h"
#include "agent/compose/project/service_settings.h"
#include "agent/compose/project/shell_variables.h"
#include "agent/docker/container_fields.h"
#include "agent/docker/image_store.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

void AddDifferences(std::vector<v1::Difference> differences, v1::Service* service) {
  for (v1::Difference& difference : differences)
    *service->add_differences() = std::move(difference);
}

Variables::Environment VariablesAfterEdits(const v1::InspectProject& query, const ReadWay& way,
                                           const Variables::Environment& environment) {
  Variables::Environment changed;
  for (const v1::WantedImage& wanted : query.wanted_images()) {
    changed.merge(
        VariablesAfterEdit(way.place, *way.files, environment, wanted.service(), wanted.image()));
  }
  return changed;
}

// Names the variables that make a mount differ.
void ExplainMounts(const ProjectFiles& files, const Variables::Environment& edited,
                   const std::set<std::string>& before_edit, v1::Service* service) {
  std::vector<std::string> names;
  for (const auto& [name, value] : edited) names.push_back(name);
  for (v1::Difference& difference : *service->mutable_differences()) {
    if (difference.kind() != v1::DIFFERENCE_KIND_MOUNT) continue;
    const std::vector<std::string> unset = UnsetInMount(files, service->name(), difference.name());
    if (!names.empty() && !before_edit.contains(difference.name())) {
      difference.set_fix(
          ValidUtf8("use " + ListInWords(names) + ", which Drover edits, only in image names"));
    } else if (!unset.empty()) {
      difference.set_fix(ValidUtf8("if " + ListInWords(unset) +
                                   " was set only in a shell, add it to " + files.env_file));
    }
  }
}

// Drover neither reads nor edits it, but the owner's next `compose up` may.
void NoteUnusedOverride(const ProjectPlace& place, v1::Service* service) {
  const std::vector<std::string> files = DefaultFiles(place.working_dir);
  if (files.size() < 2 || place.files != std::vector{files[0]}) return;
  v1::Difference& difference = *service->add_differences();
  difference.set_kind(v1::DIFFERENCE_KIND_SETTING);
  difference.set_name(ValidUtf8(files[1]));
  difference.set_unused_file(true);
  difference.set_now("not applied");
  difference.set_next("not applied or edited, but a plain docker compose up would apply it");
}

// Services in the network namespace of `service` are recreated with it.
Status CheckVariables(Engine* engine, const ReadWay& way, const ResolvedConfig& config,
                      const std::string& service) {
  for (const auto& [name, resolved] : config.services) {
    if (name != service && resolved.network_mode != "service:" + service) continue;
    DROVER_ASSIGN_OR_RETURN(const auto ids, ContainerIds(engine, way.place.name, name));
    if (ids.empty()) continue;
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail container,
                            engine->InspectContainer(*ids.begin()));
    const std::set<std::string> withheld = WithheldVariables(*way.files, name, container);
    if (withheld.empty()) continue;
    return FailedPrecondition(
        "the service " + name + " needs " + ListInWords({withheld.begin(), withheld.end()}) +
        ", which Drover does not pass on because it would configure Compose itself; write the "
        "value in the Compose file, or rename the variable");
  }
  return OkStatus();
}

}  // namespace

void ContainerComparer::Compare(const v1::InspectProject& query, const ProjectView& view,
                                const RunOptions& options, v1::Service* service) {
  v1::Comparison& comparison = *service->mutable_comparison();
  const ReadWay* way = WayOf(view.ways, service->name());
  StatusOr<ContainerDetail> container = parts_.engine->InspectContainer(service->container().id());
  if (!container.ok() || way == nullptr || !view.services.contains(service->name()))
    return service->clear_comparison();
  container->image_id = LocalImageId(parts_.engine, *container);
  if (const Status proven = ProveRecreation(parts_.engine, *container); !proven.ok()) {
    comparison.set_return_obstacle(
        ShowableLine("the Engine cannot create its container again: " + Message(proven)));
  }
  MountsInUse used = parts_.mounts->Of(*container);
  container->mounts = std::move(used.mounts);
  for (const ContainerMount& mount : container->mounts) {
    if (!mount.writable || mount.type == "tmpfs") continue;
    const std::string at = ValidUtf8(mount.destination);
    if (std::ranges::count(used.unverified, mount.destination) > 0)
      comparison.add_unverified_mounts(at);
    const StatusOr<std::string> directory = FolderOfMount(parts_.engine, *container, mount);
    if (directory.ok() && ::access(directory->c_str(), R_OK | W_OK) == 0) continue;
    (*comparison.mutable_unreachable_mounts())[at] =
        ValidUtf8(directory.ok() ? "the agent cannot read and write " + *directory
                                 : Message(directory.status()));
  }
  const auto attached = ForegroundCompose(parts_.proc, way->place, *container);
  if (attached.ok()) {
    comparison.mutable_foreground_pids()->Add(attached->begin(), attached->end());
  } else {
    comparison.set_foreground_error(Message(attached.status()));
  }
  std::set<std::string> before_edit;
  for (const v1::Difference& difference : service->differences())
    before_edit.insert(difference.name());
  const Variables::Environment edited =
      VariablesAfterEdits(query, *way, parts_.catalog->environment());
  ReadWay after = *way;
  for (const auto& [name, value] : edited) after.place.shell[name] = value;
  const Status compared = CompareByDryRun(query.layer_rules(), after, *container, options, service);
  if (!compared.ok()) comparison.add_gaps(ValidUtf8(ToOperationError(compared).message()));
  DropDifferencesOfClosing(*container, service);
  ExplainMounts(*way->files, edited, before_edit, service);
  NoteUnusedOverride(way->place, service);
  for (const std::string& name :
       {std::string(kInitialAdminPassword), AdminPasswordVariable(*way->files, service->name())}) {
    if (way->place.exported.contains(name)) comparison.set_shell_password(name);
  }
  comparison.set_env_file(ValidUtf8(way->files->env_file));
}

Status ContainerComparer::CompareByDryRun(const v1::LayerRules& rules, const ReadWay& way,
                                          const ContainerDetail& container,
                                          const RunOptions& options, v1::Service* service) {
  const std::string& name = service->name();
  DROVER_ASSIGN_OR_RETURN(const auto config,
                          parts_.catalog->Resolve(way.place, *way.files, options));
  DROVER_RETURN_IF_ERROR(RefuseHostProgram(*config, name));
  if (const Status needs = CheckVariables(parts_.engine, way, *config, name); !needs.ok())
    service->mutable_comparison()->add_gaps(ValidUtf8(Message(needs)));
  GuardRules dry;
  dry.real_images = ExtraImages(*way.files, name);
  dry.dry_run_image = container.image_id;
  // The containerd image store deletes an image that loses its last tag, even one in use.
  if (parts_.engine->InspectImage(container.image_id).status().code() == StatusCode::kNotFound) {
    const auto successor = parts_.engine->InspectImage(container.image);
    if (successor.ok()) dry.dry_run_image = successor->id;
  }
  DROVER_ASSIGN_OR_RETURN(const Guarded guarded,
                          parts_.guarded->GuardService(way.place.name, name, dry));
  StatusOr<ContainerPreview> next = parts_.guarded->DryRunUp(way.place, name, guarded, options);
  DROVER_RETURN_IF_ERROR(next.status());
  if (!next->removed_network.empty()) {
    v1::Difference& difference = *service->add_differences();
    difference.set_kind(v1::DIFFERENCE_KIND_NETWORK_OPTIONS);
    difference.set_name(ValidUtf8(next->removed_network));
    return FailedPrecondition("nothing else was compared because of that network");
  }
  AddSharedVolumes(container, &*next);
  service->clear_differences();
  AddDifferences(DifferencesOf(container, name, *config, parts_.engine, &next->mounts), service);
  AddDifferences(FieldDifferences(container, *next), service);
  for (const ContainerPort& port : container.ports) {
    if (!HasFixedPort(next->fields, port))
      service->mutable_comparison()->add_lost_ports(port.host_port);
  }
  const auto processes = parts_.engine->ListProcesses(container.id);
  const TimeRange startup =
      LastStartup(parts_.proc, container, processes.value_or(std::vector<ContainerProcess>()));
  for (const std::string& file : EditedConfigFiles(container.mounts, startup.until))
    service->mutable_comparison()->add_edited_files(file);
  auto files =
      LayerDifferences({container, *next, rules, startup, config->services.at(name).configs,
                        options.deadline.value_or(SteadyTime::max())},
                       parts_.engine);
  if (!files.ok()) {
    const bool is_faulty = RE2::FullMatch(parts_.engine->Info().value_or(EngineInfo()).version,
                                          R"(29\.(5\.[1-9]\d*|[67]\.\d+|8\.[01]))");
    return Annotate(files.status(),
                    std::string("the writable layer could not be read") +
                        (is_faulty ? " (Docker Engine 29.5.1 to 29.8.1 cannot do that beside some "
                                     "mounted files, moby#53716; install a newer one)"
                                   : ""));
  }
  AddDifferences(std::move(files->differences), service);
  // Nothing is gained by keeping a container that the Engine cannot start.
  service->mutable_comparison()->set_may_have_edits(files->may_have_edits &&
                                                    container.error.empty());
  for (const std::string& path : files->added_at_startup)
    service->mutable_comparison()->add_added_at_startup(ValidUtf8(path));
  return OkStatus();
}

}  // namespace drover::agent
