#include <algorithm>
#include <future>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/operations/data_directories.h"
#include "agent/compose/operations/stop_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/service_hooks.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

// The controller's reasons for the stop must still hold after a pull.
constexpr Millis kPullBeforeStop{20'000};

bool Runs(const std::string& state) {
  return state == "running" || state == "paused" || state == "restarting";
}

// Rounded up: a process is never given less time than asked for.
int64_t Seconds(Millis duration) { return (duration.count() + 999) / 1000; }

Status StartedAgain(const std::string& stop, const ContainerDetail& container,
                    const std::vector<std::string>& output) {
  return VerbError(v1::OPERATION_ERROR_CODE_COMPOSE_FAILED,
                   stop + " succeeded, but the container " + container.name + " is " +
                       container.state + "; check whether something else restarts it",
                   output);
}

}  // namespace

v1::StopServiceResult StopOperations::StopResult(const ContainerDetail& stopped, Time since,
                                                 SentSignals sent) {
  v1::StopServiceResult result;
  result.set_container_id(stopped.id);
  result.set_exit_code(stopped.exit_code);
  // From a second before: the Engine's clock and this one are the same, but not their rounding.
  const auto events =
      sent.first ? StatusOr<std::vector<EngineEvent>>(std::vector<EngineEvent>())
                 : parts_.engine->PastEvents(stopped.id, since - Millis(1000), parts_.clock->Now());
  for (const EngineEvent& event : events.value_or(std::vector<EngineEvent>())) {
    if (event.action != "kill") continue;
    if (!sent.first) sent.first = event.time;
    sent.killed = sent.killed || IsKill(event);
  }
  result.set_killed(sent.first ? sent.killed : stopped.exit_code == 137 && !stopped.oom_killed);
  const Millis took = std::max(stopped.finished_at - sent.first.value_or(since), Millis(0));
  *result.mutable_took() = ToDuration(took);
  return result;
}

Millis StopOperations::StopTime(const Job& job, const Prepared& prepared) {
  const v1::StopService& verb = job.order.verb().stop_service();
  const Millis ordered = ToMillis(verb.timeout());
  if (!verb.has_kept()) return ordered;  // the configuration was not asked for
  const auto config = parts_.catalog->Resolve(prepared.place, prepared.files, OptionsOf(job));
  if (!config.ok() || (*config)->services.count(verb.service()) == 0) return ordered;
  const Millis own = (*config)->services.at(verb.service()).stop_grace_period.value_or(Millis(0));
  return std::max(ordered, std::min(own, parts_.policy->Current()->LongestStop()));
}

// Asked right before the stop: files, tags and containers may have changed since the last check.
Status StopOperations::ComesBack(const Job& job, const Prepared& prepared, const std::string& id) {
  const v1::StopService& verb = job.order.verb().stop_service();
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail now, parts_.engine->InspectContainer(id));
  DROVER_ASSIGN_OR_RETURN(const auto config,
                          parts_.catalog->Resolve(prepared.place, prepared.files, OptionsOf(job)));
  DROVER_RETURN_IF_ERROR(RefuseHostProgram(*config, verb.service()));
  Job pull = job;
  pull.deadline = std::min(job.deadline, std::chrono::steady_clock::now() + kPullBeforeStop);
  DROVER_RETURN_IF_ERROR(
      parts_.images->PullExtraImages(pull, prepared, verb.service(), verb.kept().image()));
  const bool is_replaced = verb.kept().data_was_replaced();
  is_replaced ? parts_.mounts->RememberPaths(now) : parts_.mounts->Remember(now);
  DROVER_RETURN_IF_ERROR(
      RecordDataDirectories(parts_.state_dir, parts_.engine, *parts_.mounts, now, verb.kept()));
  const auto next = config->services.find(verb.service());
  if (next == config->services.end()) return OkStatus();
  DROVER_RETURN_IF_ERROR(KeepsPlaces(verb.service(),
                                     is_replaced ? now.mounts : parts_.mounts->Of(now).mounts,
                                     NextMounts(now, next->second), verb.kept().paths()));
  DROVER_RETURN_IF_ERROR(KeepsFileImage(verb.service(), verb.kept(), next->second.image));
  const std::string& image = verb.kept().image().empty() ? next->second.image : verb.kept().image();
  const StatusOr<ImageDetail> here = parts_.engine->InspectImage(image);
  if (here.status().code() == StatusCode::kNotFound) {
    return VerbError(v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND,
                     "The image " + image + " of " + verb.service() +
                         " is not on this host any more; nothing was stopped: plan again");
  }
  DROVER_RETURN_IF_ERROR(here.status());
  return KeepsImage(verb.service(), verb.kept(), here->id);
}

// Compose does not stop a container whose pre_stop hook fails, or cannot begin.
bool StopOperations::CannotRunHooks(const v1::StopService& verb, const std::string& id) {
  const StatusOr<ContainerDetail> container = parts_.engine->InspectContainer(id);
  if (!container.ok()) return false;
  if (container->state != "running" || container->closed_port != 0) return true;
  if (verb.process().empty()) return false;  // it is not a node
  const health::NodeRun run = parts_.runs->Read(*container, /*fresh=*/true);
  // On an unusual port and without INFO logs, `started` stays false for a node that serves.
  return run.fatal_error || (!run.started && run.listening_ports && run.listening_ports->empty());
}

Status StopOperations::StopByCompose(const Job& job, const Prepared& prepared,
                                     const std::string& id, int64_t seconds) {
  const std::string& service = job.order.verb().stop_service().service();
  DROVER_ASSIGN_OR_RETURN(const Guarded guarded,
                          parts_.guarded->GuardService(prepared.place.name, service, {}));
  RunOptions options = OptionsOf(job);
  options.on_line = TellingLines(job.progress);
  const StatusOr<CommandResult> result =
      parts_.compose->Stop(prepared.place, service, seconds, guarded.socket, options);
  const std::string what = "compose stop for " + service;
  DROVER_RETURN_IF_ERROR(parts_.guarded->FailureOf(what, guarded, result));
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail after, parts_.engine->InspectContainer(id));
  return Runs(after.state) ? StartedAgain(what, after, LastLines(*result)) : OkStatus();
}

StatusOr<v1::OperationEnd> StopOperations::Stop(const Job& job, const Prepared& prepared) {
  const v1::StopService& verb = job.order.verb().stop_service();
  v1::OperationEnd end = Succeeded();
  const ContainerSummary* found = prepared.scan.ContainerOf(job.order.project(), verb.service());
  if (found == nullptr) {
    end.mutable_stop_service()->set_was_stopped(true);
    return end;
  }
  if (!Runs(found->state)) {
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail stopped,
                            parts_.engine->InspectContainer(found->id));
    if (verb.kept().data_was_replaced()) parts_.mounts->RememberPaths(stopped);
    end.mutable_stop_service()->set_container_id(stopped.id);
    end.mutable_stop_service()->set_exit_code(stopped.exit_code);
    end.mutable_stop_service()->set_was_stopped(true);
    return end;
  }
  if (verb.has_kept()) DROVER_RETURN_IF_ERROR(ComesBack(job, prepared, found->id));
  const Time since = parts_.clock->Now();
  // Not at all where the system has no thread to spare.
  const std::future<void> beside = std::async([&] { parts_.files->ForeseeImage(job, prepared); });
  SignalRelay relay(parts_.engine, found->id, verb.process(), parts_.terminate);
  const int64_t seconds = verb.has_timeout() ? Seconds(StopTime(job, prepared)) : -1;
  const bool has_hooks = HasHooks(prepared.files, verb.service(), "pre_stop");
  bool by_engine = verb.by_engine() || (has_hooks && CannotRunHooks(verb, found->id));
  if (!by_engine) {
    const Status status = StopByCompose(job, prepared, found->id, seconds);
    // It may have crashed meanwhile.
    by_engine = !status.ok() && has_hooks && CannotRunHooks(verb, found->id);
    if (!by_engine) DROVER_RETURN_IF_ERROR(status);
  }
  if (by_engine) {
    DROVER_RETURN_IF_ERROR(
        parts_.engine->StopContainer(found->id, seconds, {job.deadline, &job.stop.canceled}));
  }
  const std::string passed_on = relay.Finish();
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail stopped,
                          parts_.engine->InspectContainer(found->id));
  if (Runs(stopped.state)) return StartedAgain("docker stop", stopped, {});
  *end.mutable_stop_service() = StopResult(stopped, since, relay.sent());
  end.mutable_stop_service()->set_passed_on(passed_on);
  end.mutable_stop_service()->set_skipped_hooks(by_engine && has_hooks);
  return end;
}

StatusOr<v1::OperationEnd> StopOperations::ExamineStop(const v1::StopService& verb,
                                                       const Prepared& prepared, Time started_at) {
  v1::OperationEnd end = Succeeded();
  const ContainerSummary* found = prepared.scan.ContainerOf(prepared.place.name, verb.service());
  if (found == nullptr) {
    end.mutable_stop_service()->set_was_stopped(true);
    return end;
  }
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail container,
                          parts_.engine->InspectContainer(found->id));
  if (Runs(container.state)) return Interrupted();
  if (container.finished_at >= started_at) {
    *end.mutable_stop_service() = StopResult(container, started_at, {});
    return end;
  }
  end.mutable_stop_service()->set_container_id(container.id);
  end.mutable_stop_service()->set_exit_code(container.exit_code);
  end.mutable_stop_service()->set_was_stopped(true);
  return end;
}

}  // namespace drover::agent
