#include "agent/compose/trial/trials.h"

#include <algorithm>
#include <filesystem>
#include <thread>

#include "agent/compose/containers/closing.h"
#include "agent/compose/containers/definition.h"
#include "agent/compose/containers/dry_run_up.h"
#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/path_faults.h"
#include "agent/compose/containers/settle.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/editing/variables_after_edit.h"
#include "agent/compose/inspection/host_reporter.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/service_hooks.h"
#include "agent/compose/trial/trial_container.h"
#include "agent/compose/trial/trial_watch.h"
#include "agent/compose/tunnel/container_addresses.h"
#include "agent/docker/create_request.h"
#include "agent/docker/image_store.h"
#include "common/base/log.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "common/health/node_log.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr Millis kTrialPoll{250};

// As on a macvlan network, where no port can be published either.
bool LacksRoute(const ContainerDetail& container) {
  const auto is_published = [](const ContainerPort& port) { return port.host_port != 0; };
  return !AddressOf(container).empty() && RoutableAddresses(container, 0).empty() &&
         std::ranges::none_of(container.ports, is_published);
}

std::map<std::string, std::string> EnvironmentOf(const ContainerPreview& definition) {
  std::map<std::string, std::string> variables;
  for (const auto& [path, entry] : definition.fields) {
    if (path.size() == 3 && path[1] == "Env")
      variables[path[2]] = entry.substr(entry.find('=') + 1);
  }
  return variables;
}

}  // namespace

Status Trials::Clear() {
  is_clear_ = false;
  DROVER_RETURN_IF_ERROR(
      RemoveLabelled(parts_.engine, std::string(kTrialLabel) + "=" + parts_.state_dir));
  std::error_code error;
  std::filesystem::remove_all(parts_.state_dir + "/trial", error);
  if (error) return Internal(parts_.state_dir + "/trial cannot be removed: " + error.message());
  is_clear_ = true;
  return OkStatus();
}

void Trials::RemoveLeftovers() {
  const std::unique_lock turn(turn_, std::try_to_lock);
  if (!turn || is_clear_) return;
  // It exists before a container is created, and is removed after it.
  std::error_code error;
  is_clear_ = !std::filesystem::exists(parts_.state_dir + "/trial", error);
  if (is_clear_) return;
  if (const Status cleared = Clear(); !cleared.ok()) LogDebug("trial", Message(cleared));
}

StatusOr<ContainerPreview> Trials::NextDefinition(const Job& job, const Prepared& prepared,
                                                  const std::string& image_id) {
  const v1::TrialStart& verb = job.order.verb().trial_start();
  ProjectPlace place = prepared.place;
  if (!verb.image().empty()) {
    for (const auto& [name, value] : VariablesAfterEdit(
             place, prepared.files, parts_.catalog->environment(), verb.service(), verb.image())) {
      place.shell[name] = value;
    }
  }
  DROVER_ASSIGN_OR_RETURN(const auto config,
                          parts_.catalog->Resolve(place, prepared.files, OptionsOf(job)));
  DROVER_RETURN_IF_ERROR(RefuseHostProgram(*config, verb.service()));
  GuardRules rules;
  rules.dry_run_image = image_id;
  rules.real_images = ExtraImages(prepared.files, verb.service());
  DROVER_ASSIGN_OR_RETURN(const Guarded guarded,
                          parts_.guarded->GuardService(place.name, verb.service(), rules));
  StatusOr<ContainerPreview> next =
      parts_.guarded->DryRunUp(place, verb.service(), guarded, OptionsOf(job));
  if (next.ok()) next->files = InlineFilesOf(config->services.at(verb.service()), prepared.files);
  if (!next.ok() || next->removed_network.empty()) return next;
  return FailedPrecondition("Compose would recreate the network " + next->removed_network);
}

StatusOr<ContainerPreview> Trials::RunningDefinition(const Job& job, const Prepared& prepared,
                                                     const ContainerDetail& current) {
  const std::string& service = job.order.verb().trial_start().service();
  return ExistingDefinition(parts_.engine, current,
                            ConfigOf(parts_.catalog, job, prepared, service), prepared.files);
}

StatusOr<v1::TrialRun> Trials::Watch(const Job& job, const std::string& id, uint16_t closed_port) {
  const v1::TrialStart& verb = job.order.verb().trial_start();
  SteadyTime until = std::chrono::steady_clock::now() + ToMillis(verb.timeout());
  // A query has no deadline, and the default one may be shorter than the timeout.
  if (job.order.has_deadline()) until = std::min(until, job.deadline);
  if (Status started = parts_.engine->StartContainer(id); !started.ok()) {
    if (started.code() == StatusCode::kUnavailable) return started;
    v1::TrialRun run;
    run.set_outcome(v1::TRIAL_OUTCOME_EXITED);
    run.set_exit_code(parts_.engine->InspectContainer(id).value_or(ContainerDetail()).exit_code);
    run.add_log(ShowableLine(Message(started)));
    return run;
  }
  TrialWatch watch(parts_.engine, parts_.proc, verb, until, closed_port);
  for (;; std::this_thread::sleep_for(kTrialPoll)) {
    if (job.stop.canceled) return Aborted("The trial start was canceled");
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, parts_.engine->InspectContainer(id));
    if (auto run = watch.Check(container, std::chrono::steady_clock::now())) return *std::move(run);
  }
}

StatusOr<v1::TrialRun> Trials::Try(const Job& job, const ContainerPreview& definition,
                                   const std::string& image_id, const TrialData& data,
                                   const std::optional<ContainerDetail>& to_close) {
  const v1::TrialStart& verb = job.order.verb().trial_start();
  const std::string& variable = verb.java_options_variable();
  const auto [java_options, limit] = MemoryOf(definition, variable);
  const StatusOr<TrialMemory> fitted = FitTrial(java_options, limit, AvailableMemory());
  if (!fitted.ok() && limit > 0 && HeapIn(java_options) >= limit) {
    // That needs no start.
    v1::TrialRun run;
    run.set_memory_limit_bytes(limit);
    run.set_heap_bytes(HeapIn(java_options));
    run.set_small_heap(true);
    return run;
  }
  DROVER_ASSIGN_OR_RETURN(const TrialMemory memory, fitted);
  TrialContainer trial{
      .name = "drover-trial-" + crypto::Sha256Hex(parts_.state_dir).substr(0, 8),
      .service = verb.service(),
      .scratch = parts_.state_dir + "/trial",
      .data = data,
      .java_options_variable = variable,
      .memory = memory,
      .isolation = {.image = image_id,
                    .labels = {{kTrialLabel, parts_.state_dir}},
                    .environment = {verb.environment().begin(), verb.environment().end()}}};
  std::vector<std::string> omitted;
  const auto start = [&]() -> StatusOr<v1::TrialRun> {
    Closing closing;
    if (to_close) {
      DROVER_ASSIGN_OR_RETURN(
          closing, PrepareClosing(parts_.engine, {job.order.project(), verb.service(), image_id,
                                                  trial.scratch + "/closed", to_close,
                                                  EnvironmentOf(definition)}));
    }
    ContainerPreview edited = definition;
    closing.files.RemoveFrom(edited.mounts);
    trial.isolation.mounts = closing.files.mounts;
    for (const auto& [name, value] : closing.settings) trial.isolation.environment[name] = value;
    DROVER_ASSIGN_OR_RETURN(const std::string id,
                            CreateTrialContainer(parts_.engine, edited, trial, &omitted));
    if (to_close) CloseOwnSettings(parts_.engine, id, closing);
    DROVER_ASSIGN_OR_RETURN(v1::TrialRun run, Watch(job, id, closing.port));
    // Its TLS says nothing about that of the open node.
    if (closing.has_certificate && run.access() == v1::HTTP_ACCESS_TLS) run.clear_access();
    return run;
  };
  if (!is_clear_) DROVER_RETURN_IF_ERROR(Clear());
  is_clear_ = false;
  StatusOr<v1::TrialRun> run = start();
  if (const Status cleared = Clear(); !cleared.ok()) LogWarning("trial", Message(cleared));
  if (!run.ok()) return run;
  for (const std::string& part : omitted) run->add_omitted(ValidUtf8(part));
  std::string user = FieldOf(definition.fields, {"Config", "User"});
  if (user.empty()) user = parts_.engine->InspectImage(image_id).value_or(ImageDetail()).user;
  // The data of a rollback is not the directory that is mounted now.
  if (!verb.empty_data()) {
    AddPathFaults(parts_.engine, {definition.mounts, user, data.paths},
                  Joined(health::ErrorLines({run->log().begin(), run->log().end()}), "\n"),
                  run->mutable_path_faults());
  }
  run->set_memory_limit_bytes(limit);
  run->set_heap_bytes(memory.heap_bytes);
  run->set_small_heap(!memory.java_options.empty());
  run->set_lower_limit(memory.lower_limit > 0);
  return run;
}

StatusOr<v1::OperationEnd> Trials::Run(const Job& job, const Prepared& prepared) {
  const v1::TrialStart& verb = job.order.verb().trial_start();
  std::string reference = verb.image();
  if (reference.empty()) {
    DROVER_ASSIGN_OR_RETURN(reference, ImageToStart(parts_.catalog, prepared, verb.service()));
    DROVER_RETURN_IF_ERROR(parts_.policy->Current()->AllowsImage(reference));
  }
  DROVER_ASSIGN_OR_RETURN(const ImageDetail image, parts_.engine->InspectImage(reference));
  const auto found = parts_.catalog->FindContainer(job.order.project(), verb.service());
  if (!verb.only_next()) DROVER_RETURN_IF_ERROR(found.status());
  const ContainerDetail current = found.value_or(ContainerDetail());
  DROVER_ASSIGN_OR_RETURN(ContainerPreview next, NextDefinition(job, prepared, image.id));
  AddSharedVolumes(current, &next);
  const TrialData real{{verb.data_paths().begin(), verb.data_paths().end()}, verb.metadata()};
  TrialData data = verb.empty_data() ? TrialData{real.paths} : real;
  if (!verb.backup().empty()) {
    DROVER_ASSIGN_OR_RETURN(
        const ColdCopies::Copy backup,
        parts_.retained->copies().Find({job.order.project(), verb.service(), verb.backup()}));
    DROVER_ASSIGN_OR_RETURN(data.owner, ColdCopies::TopOf(backup));
    // Now, because search is down during the restore.
    const auto go_on = [&job] {
      return job.stop.canceled ? Aborted("The trial start was canceled") : OkStatus();
    };
    if (backup.live) DROVER_RETURN_IF_ERROR(ColdCopies::Verify(backup, {.go_on = go_on}));
  }
  std::unique_lock turn(turn_, std::defer_lock);
  while (!turn.try_lock_for(kTrialPoll)) {
    if (job.stop.canceled) return Aborted("The trial start was canceled");
  }
  v1::OperationEnd end = Succeeded();
  v1::TrialStartResult& result = *end.mutable_trial_start();
  DROVER_ASSIGN_OR_RETURN(
      *result.mutable_next(),
      Try(job, next, image.id, data, verb.closed() ? std::optional(current) : std::nullopt));
  if (verb.closed() && result.next().outcome() == v1::TRIAL_OUTCOME_EXITED) {
    const std::string cause =
        health::RootCause({result.next().log().begin(), result.next().log().end()});
    if (const auto open = Try(job, next, image.id, data);
        open.ok() && open->outcome() == v1::TRIAL_OUTCOME_STARTED) {
      *result.mutable_next() = *open;
      result.mutable_next()->set_not_closed("it does not start with the settings that close it" +
                                            (cause.empty() ? "" : " (" + cause + ")"));
    }
  }
  if (verb.closed() && LacksRoute(current))
    result.mutable_next()->set_not_closed("its agent has no route to it");
  if (HasHooks(prepared.files, verb.service(), "pre_start"))
    result.mutable_next()->add_omitted("its pre_start hooks");
  const bool failed = result.next().outcome() == v1::TRIAL_OUTCOME_EXITED ||
                      result.next().outcome() == v1::TRIAL_OUTCOME_TIMED_OUT;
  if (!failed || verb.only_next()) return end;
  const auto running = RunningDefinition(job, prepared, current);
  if (!running.ok()) return end;
  const StatusOr<v1::TrialRun> control =
      Try(job, *running, LocalImageId(parts_.engine, current), real);
  if (!control.ok()) return end;
  // With less time than the first trial, a timeout says nothing about the running definition.
  const bool was_cut = control->outcome() == v1::TRIAL_OUTCOME_TIMED_OUT &&
                       job.order.has_deadline() && std::chrono::steady_clock::now() >= job.deadline;
  if (!was_cut) *result.mutable_current() = *control;
  return end;
}

}  // namespace drover::agent
