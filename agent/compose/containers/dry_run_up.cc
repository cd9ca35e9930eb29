#include "agent/compose/containers/dry_run_up.h"

#include <re2/re2.h>

#include <algorithm>

#include "common/base/files.h"

namespace drover::agent {

void AddSharedVolumes(const ContainerDetail& container, ContainerPreview* next) {
  const std::vector<std::string> field = {"HostConfig", "VolumesFrom"};
  if (!next->fields.contains(field)) return;
  for (const ContainerMount& mount : container.mounts) {
    if (std::ranges::count(next->mounts, mount.destination, &ContainerMount::destination) == 0)
      next->mounts.push_back(mount);
  }
}

StatusOr<std::set<std::string>> ContainerIds(Engine* engine, const std::string& project,
                                             const std::string& service) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<ContainerSummary> containers,
                          engine->ListContainers({std::string(kProjectLabel) + "=" + project,
                                                  std::string(kServiceLabel) + "=" + service}));
  std::set<std::string> ids;
  for (const ContainerSummary& container : containers) {
    if (IsServiceContainer(container.labels)) ids.insert(container.id);
  }
  return ids;
}

StatusOr<ContainerPreview> GuardedCompose::DryRunUp(const ProjectPlace& place,
                                                    const std::string& service,
                                                    const Guarded& guarded,
                                                    const RunOptions& options) {
  DROVER_ASSIGN_OR_RETURN(const auto before, ContainerIds(parts_.engine, place.name, service));
  // It always fails: the guard refuses whatever follows the creation.
  const auto result = parts_.compose->Up(place, {service, true, false, guarded.socket}, options);
  DROVER_ASSIGN_OR_RETURN(const auto after, ContainerIds(parts_.engine, place.name, service));
  if (before != after) {
    return FailedPrecondition(
        "its container was replaced during the dry run of Compose. Unless someone else did that, "
        "this host's Compose ignores the socket that Drover gives it: check the node, and install "
        "Docker's own Compose plugin");
  }
  Status failure = FailureOf("the dry run of Compose for " + service, result);
  if (!result.ok() || result->timed_out || result->canceled) return failure;
  const auto has_jobs = [](const std::string& file) {
    return RE2::PartialMatch(ReadFile(file).value_or(""), "(?m)^jobs:");
  };
  if (!failure.ok() && std::ranges::any_of(place.files, has_jobs)) {
    failure = Annotate(failure,
                       "Compose registers scheduled jobs over gRPC, which Drover's socket does not "
                       "pass on; move the project's jobs to another project");
  }
  if (!guarded.guard->used()) {
    return FailedPrecondition(
        "Compose sent no request to Drover's socket in the dry run" +
        (failure.ok()
             ? ", so it may have used the Engine directly; install Docker's own Compose plugin"
             : ": " + Message(failure)));
  }
  StatusOr<ContainerPreview> next = guarded.guard->preview();
  // To recreate a network, Compose first stops the containers on it.
  if (next.ok() && !next->removed_network.empty()) return next;
  DROVER_RETURN_IF_ERROR(guarded.guard->refusal());
  if (next.status().code() == StatusCode::kNotFound) DROVER_RETURN_IF_ERROR(failure);
  return next;
}

}  // namespace drover::agent
