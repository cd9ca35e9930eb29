// A service comes up. Its container from before stays until a new one has started, and is the way
// back until then.
#include "agent/compose/containers/closing.h"
#include "agent/compose/containers/dry_run_up.h"
#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/settle.h"
#include "agent/compose/editing/traced_image.h"
#include "agent/compose/operations/data_directories.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/operations/saved_container.h"
#include "agent/compose/operations/start_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/service_hooks.h"
#include "agent/docker/create_request.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

constexpr Millis kNeighbourGrace{10'000};

std::string WhyNotRunning(const ContainerDetail& container) {
  std::string why = "exit code " + std::to_string(container.exit_code);
  if (!container.error.empty()) why = ShowableLine(container.error);
  return container.oom_killed ? why + ", out of memory" : why;
}

v1::OperationEnd CameUp(const ContainerDetail& now, const ContainerDetail* before) {
  v1::OperationEnd end = Succeeded();
  v1::UpServiceResult& result = *end.mutable_up_service();
  result.set_container_id(now.id);
  result.set_image_id(now.image_id);
  result.set_recreated(before == nullptr || before->id != now.id);
  return end;
}

Status KeepsDirectories(const ContainerDetail& container, const std::vector<ContainerMount>& used) {
  for (size_t i = 0; i < used.size(); ++i) {
    const ContainerMount& mount = container.mounts[i];
    if (used[i].source == mount.source || !mount.writable || IsFile(mount.source)) continue;
    return VerbError(
        v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
        "The container " + container.name + " was not started: it had " + used[i].source + " at " +
            mount.destination + ", and " + mount.source +
            " is another directory now; make that path lead to the original directory");
  }
  return OkStatus();
}

// Removes a container that was created without its data: its mounts would count as the right ones.
StatusOr<std::optional<ContainerDetail>> SettleWithData(const std::string& state_dir,
                                                        Engine* engine, const std::string& project,
                                                        const std::string& service) {
  DROVER_ASSIGN_OR_RETURN(auto container, SettleContainers(engine, project, service));
  if (container && WasCreatedWithoutData(state_dir, engine, *container)) {
    DROVER_RETURN_IF_ERROR(engine->RemoveStopped(container->id));
    container.reset();
  }
  return container;
}

}  // namespace

Status StartOperations::CheckBackupIsCurrent(const Job& job, const ContainerDetail& before) {
  const v1::UpService& verb = job.order.verb().up_service();
  if (verb.backup().empty() || before.image_id == verb.kept().image_id()) return OkStatus();
  const StatusOr<SavedContainer> saved = LoadContainer(
      parts_.retained->copies().PathOf({job.order.project(), verb.service(), verb.backup()}));
  // A backup may lack the container, and one by an earlier release lacks its time.
  const bool has_time = saved.ok() && saved->container.started_at != Time{};
  const Time last_start = has_time ? saved->container.started_at : before.started_at;
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail now, parts_.engine->InspectContainer(before.id));
  if (now.state != "running" && now.started_at <= last_start) return OkStatus();
  return VerbError(v1::OPERATION_ERROR_CODE_COMPOSE_FAILED,
                   "Something started the old container " + before.name +
                       " after its backup, which may lack writes now; try again for a new backup");
}

// The new container of a service is there and was not started yet.
Status StartOperations::MayStart(const Job& job, const std::optional<ContainerDetail>& before,
                                 const std::string& id) {
  const v1::UpService& verb = job.order.verb().up_service();
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail next, parts_.engine->InspectContainer(id));
  if (!IsServiceContainer(next.labels)) return OkStatus();
  DROVER_RETURN_IF_ERROR(KeepsImage(verb.service(), verb.kept(), next.image_id));
  DROVER_RETURN_IF_ERROR(CheckDataVersion(parts_.engine, next, verb.kept()));
  if (!before) return CheckDataIsMounted(parts_.state_dir, parts_.engine, next, verb.kept());
  DROVER_RETURN_IF_ERROR(CheckBackupIsCurrent(job, *before));
  return KeepsPlaces(verb.service(), parts_.mounts->Of(*before).mounts, next.mounts,
                     verb.kept().paths());
}

Status StartOperations::UpByCompose(const Job& job, const Prepared& prepared,
                                    const std::optional<ContainerDetail>& before) {
  const v1::UpService& verb = job.order.verb().up_service();
  GuardRules rules;
  if (before) {
    DROVER_RETURN_IF_ERROR(CheckBackupIsCurrent(job, *before));  // before Compose would stop it
    rules.keep = before->id;
    rules.aside = NameAside(before->name);
  }
  DROVER_ASSIGN_OR_RETURN(const std::string image,
                          ImageToStart(parts_.catalog, prepared, verb.service()));
  DROVER_RETURN_IF_ERROR(KeepsFileImage(verb.service(), verb.kept(), image));
  rules.pulls = BuildFileOf(prepared.files, verb.service()).empty() &&
                parts_.engine->InspectImage(image).status().code() == StatusCode::kNotFound;
  const std::string directory =
      ClosedDirectory(parts_.state_dir, job.order.project(), verb.service());
  const std::shared_lock starting(closings_);
  Closing closing;
  if (verb.closed()) {
    std::optional<ContainerDetail> example = before;
    // Only a container shows the files that the node will read.
    if (!example) {
      DROVER_RETURN_IF_ERROR(parts_.guarded->GuardedUp(
          prepared.place, prepared.files,
          {.service = verb.service(), .pull = rules.pulls, .no_start = true}, rules,
          OptionsOf(job)));
      DROVER_ASSIGN_OR_RETURN(const std::set<std::string> ids,
                              ContainerIds(parts_.engine, job.order.project(), verb.service()));
      for (const std::string& id : ids) {
        DROVER_ASSIGN_OR_RETURN(example, parts_.engine->InspectContainer(id));
      }
    }
    DROVER_ASSIGN_OR_RETURN(
        ResolvedConfig config,
        parts_.catalog->ResolveAfresh(prepared.place, prepared.files, OptionsOf(job)));
    DROVER_ASSIGN_OR_RETURN(
        closing, PrepareClosing(parts_.engine, {job.order.project(),
                                                verb.service(),
                                                image,
                                                directory,
                                                example,
                                                config.services[verb.service()].environment,
                                                {verb.bootstrap().begin(), verb.bootstrap().end()},
                                                verb.without_jobs()}));
    rules.edit_request = [closing](const std::string& request) {
      return ClosedRequest(request, closing.port, closing.settings, closing.files.mounts);
    };
  }
  rules.may_start = [&](const std::string& id) {
    if (verb.closed()) CloseOwnSettings(parts_.engine, id, closing);
    return MayStart(job, before, id);
  };
  RunOptions options = OptionsOf(job);
  options.on_line = TellingLines(job.progress);
  UpRequest request{verb.service(), verb.recreate() || verb.closed(), rules.pulls};
  // Only Compose runs that hook, which would wait for the node's port, or write to it.
  request.no_start = verb.closed() && HasHooks(prepared.files, verb.service(), "post_start");
  DROVER_RETURN_IF_ERROR(
      parts_.guarded->GuardedUp(prepared.place, prepared.files, request, rules, options));
  if (request.no_start) {
    DROVER_ASSIGN_OR_RETURN(std::set<std::string> ids,
                            ContainerIds(parts_.engine, job.order.project(), verb.service()));
    ids.erase(rules.keep);
    if (ids.size() != 1) return Internal("Compose did not create exactly one container");
    DROVER_RETURN_IF_ERROR(rules.may_start(*ids.begin()));
    return parts_.engine->StartContainer(*ids.begin());
  }
  std::error_code ignored;
  if (!verb.closed()) std::filesystem::remove_all(directory, ignored);
  return OkStatus();
}

void StartOperations::RemoveLeftovers() {
  const std::unique_lock idle(closings_, std::try_to_lock);
  if (idle) RemoveUnusedClosings(parts_.engine, parts_.state_dir);
}

StatusOr<StartOperations::Definition> StartOperations::DefinitionOf(const Job& job,
                                                                    const HostScan& scan,
                                                                    const std::string& service) {
  Definition result;
  DROVER_ASSIGN_OR_RETURN(result.place, ProjectCatalog::Find(scan, job.order.project(), service));
  DROVER_ASSIGN_OR_RETURN(result.files, parts_.catalog->Open(result.place));
  parts_.catalog->AddShell(scan, {service}, &result.files, &result.place);
  DROVER_ASSIGN_OR_RETURN(const auto config,
                          parts_.catalog->Resolve(result.place, result.files, OptionsOf(job)));
  const auto found = config->services.find(service);
  if (found == config->services.end()) return NotFound("The files have no service " + service);
  result.service = found->second;
  return result;
}

// The neighbor's definition, if it was in the network of a removed container of `service`.
std::optional<StartOperations::Definition> StartOperations::LostNetwork(
    const Job& job, const HostScan& scan, const ContainerDetail& neighbor,
    const std::string& service) {
  const std::string prefix = "container:";
  if (!neighbor.network_mode.starts_with(prefix)) return std::nullopt;
  const auto owner = parts_.engine->InspectContainer(neighbor.network_mode.substr(prefix.size()));
  if (owner.status().code() != StatusCode::kNotFound) return std::nullopt;
  StatusOr<Definition> own = DefinitionOf(job, scan, Label(neighbor.labels, kServiceLabel));
  if (!own.ok() || own->service.network_mode != "service:" + service) return std::nullopt;
  return *std::move(own);
}

// Services in the network of the container `former` have none any more: it is gone, or was stopped.
std::string StartOperations::BringNeighbours(const Job& job, const Prepared& prepared,
                                             const std::string& former,
                                             const ContainerDetail& now) {
  std::string done;
  for (const ContainerSummary& container : prepared.scan.containers) {
    if (Label(container.labels, kProjectLabel) != job.order.project()) continue;
    const StatusOr<ContainerDetail> neighbour = parts_.engine->InspectContainer(container.id);
    if (!neighbour.ok()) continue;
    const bool shares = neighbour->network_mode == "container:" + former;
    const std::optional<Definition> lost =
        shares ? std::nullopt
               : LostNetwork(job, prepared.scan, *neighbour, Label(now.labels, kServiceLabel));
    if (!shares && !lost) continue;
    if (neighbour->state != "running" && neighbour->state != "restarting") continue;
    const std::string name = Label(container.labels, kServiceLabel);
    const bool restarts = shares && former == now.id;
    const Status status = restarts ? parts_.engine->RestartContainer(container.id, kNeighbourGrace)
                                   : parts_.guarded->GuardedUp(lost ? lost->place : prepared.place,
                                                               lost ? lost->files : prepared.files,
                                                               {name, true}, {}, OptionsOf(job));
    done += (done.empty() ? "" : "; ") + name + ", which shares its network namespace, " +
            (status.ok() ? "was " : "could not be ") + (restarts ? "restarted" : "recreated") +
            (status.ok() ? "" : ": " + Message(status));
  }
  return done;
}

// Only Compose runs `pre_start` and `post_start` hooks. Says why they failed; empty if they ran, or
// if the service has none.
std::string StartOperations::StartWithHooks(const Job& job, const Prepared& prepared,
                                            const ContainerDetail& container) {
  const std::string service = Label(container.labels, kServiceLabel);
  const StatusOr<Definition> own = DefinitionOf(job, prepared.scan, service);
  if (!own.ok() ||
      (!HasHooks(own->files, service, "pre_start") && !HasHooks(own->files, service, "post_start")))
    return "";
  parts_.images->PullExtraImages(job, {own->place, own->files, {}}, service).IgnoreError();
  GuardRules rules;
  rules.configured_image = own->service.image;  // the files may still name the one that failed
  rules.keep = container.id;
  rules.aside = NameAside(container.name);
  const Status started = parts_.guarded->GuardedUp(
      own->place, own->files, {.service = service, .no_recreate = true}, rules, OptionsOf(job));
  return started.ok() ? "" : "its start hooks failed: " + Message(started);
}

StatusOr<v1::OperationEnd> StartOperations::StartAsItIs(const Job& job, const Prepared& prepared,
                                                        const ContainerDetail& container) {
  std::string hooks;
  if (container.state != "running") {
    DROVER_RETURN_IF_ERROR(CheckDataDirectories(parts_.state_dir, container));
    // Docker resolves the paths again, also for an existing container.
    DROVER_RETURN_IF_ERROR(KeepsDirectories(container, parts_.mounts->Of(container).mounts));
    hooks = StartWithHooks(job, prepared, container);
    DROVER_ASSIGN_OR_RETURN(const auto after, parts_.engine->InspectContainer(container.id));
    const Status started =
        after.state == "running" ? OkStatus() : parts_.engine->StartContainer(container.id);
    if (!started.ok()) {
      return Annotate(started, "The container " + container.name + " could not be started again");
    }
  }
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail now, parts_.engine->InspectContainer(container.id));
  v1::OperationEnd end = CameUp(now, &container);
  end.mutable_up_service()->set_former(true);
  const std::string others = BringNeighbours(job, prepared, now.id, now);
  end.mutable_up_service()->set_followed(hooks + (hooks.empty() || others.empty() ? "" : "; ") +
                                         others);
  return end;
}

StatusOr<v1::OperationEnd> StartOperations::StartFormer(const Job& job, const Prepared& prepared) {
  const v1::StartFormer& verb = job.order.verb().start_former();
  DROVER_ASSIGN_OR_RETURN(
      const std::optional<ContainerDetail> there,
      SettleWithData(parts_.state_dir, parts_.engine, job.order.project(), verb.service()));
  if (there && there->id == verb.container_id()) return StartAsItIs(job, prepared, *there);
  return VerbError(v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE,
                   "The previous container of " + verb.service() + " in " + job.order.project() +
                       " no longer exists");
}

StatusOr<v1::OperationEnd> StartOperations::Up(const Job& job, const Prepared& prepared) {
  const v1::UpService& verb = job.order.verb().up_service();
  const std::string& project = job.order.project();
  DROVER_ASSIGN_OR_RETURN(const std::optional<ContainerDetail> before,
                          SettleWithData(parts_.state_dir, parts_.engine, project, verb.service()));
  if (before) DROVER_RETURN_IF_ERROR(CheckDataDirectories(parts_.state_dir, *before));
  Status failure = UpByCompose(job, prepared, before);
  const StatusOr<std::optional<ContainerDetail>> settled =
      SettleWithData(parts_.state_dir, parts_.engine, project, verb.service());
  if (!settled.ok()) return failure.ok() ? settled.status() : failure;
  const std::optional<ContainerDetail>& now = *settled;
  if (failure.ok() && now && now->state == "running") {
    v1::OperationEnd end = CameUp(*now, before ? &*before : nullptr);
    if (before) {
      end.mutable_up_service()->set_followed(BringNeighbours(job, prepared, before->id, *now));
    }
    return end;
  }
  if (failure.ok()) {
    failure = VerbError(v1::OPERATION_ERROR_CODE_COMPOSE_FAILED,
                        now ? "The container " + now->name + " of " + verb.service() + " is " +
                                  now->state + " (" + WhyNotRunning(*now) + ")"
                            : "compose up for " + verb.service() + " created no container");
  }
  if (!verb.or_former() || !before || !now || now->id != before->id) return failure;
  StatusOr<v1::OperationEnd> end = StartAsItIs(job, prepared, *now);
  if (!end.ok()) {
    const v1::OperationError error = ToOperationError(failure);
    return VerbError(error.code(), error.message() + "; and " + Message(end.status()),
                     {error.output().begin(), error.output().end()});
  }
  end->set_state(v1::OPERATION_STATE_FAILED);
  *end->mutable_error() = ToOperationError(failure);
  return end;
}

StatusOr<v1::OperationEnd> StartOperations::ExamineUp(const v1::UpService& verb,
                                                      const Prepared& prepared, Time started_at) {
  const ContainerSummary* found = prepared.scan.ContainerOf(prepared.place.name, verb.service());
  if (found == nullptr) return Interrupted();
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail container,
                          parts_.engine->InspectContainer(found->id));
  const bool made_since = container.created_at >= started_at;
  if (container.state != "running" || (verb.recreate() && !made_since) ||
      verb.closed() != (container.closed_port != 0))
    return Interrupted();
  const StatusOr<std::string> wanted = ImageToStart(parts_.catalog, prepared, verb.service());
  if (!wanted.ok()) return AsVerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, wanted.status());
  const StatusOr<ImageDetail> image = parts_.engine->InspectImage(*wanted);
  if (!image.ok() || image->id != container.image_id) return Interrupted();
  v1::OperationEnd end = Succeeded();
  end.mutable_up_service()->set_container_id(container.id);
  end.mutable_up_service()->set_image_id(container.image_id);
  end.mutable_up_service()->set_recreated(made_since);
  return end;
}

}  // namespace drover::agent
