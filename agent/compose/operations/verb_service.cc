#include <algorithm>
#include <future>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/operations/data_directories.h"
#include "agent/compose/operations/stop_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/wire_time.h"

namespace drover::agent {
namespace {

bool Runs(const std::string& state) {
  return state == "running" || state == "paused" || state == "restarting";
}

// Rounded up: a process is never given less time than asked for.
int64_t Seconds(bool given, const google::protobuf::Duration& duration) {
  return given ? (SpanOnWire(duration).count() + 999) / 1000 : -1;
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
  *result.mutable_took() = WireSpan(took);
  return result;
}

Millis StopOperations::StopTime(const Job& job, const Prepared& prepared) {
  const v1::StopService& verb = job.order.verb().stop_service();
  const Millis ordered = SpanOnWire(verb.timeout());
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
  parts_.mounts->Remember(now);
  DROVER_RETURN_IF_ERROR(
      RecordDataDirectories(parts_.state_dir, parts_.engine, *parts_.mounts, now, verb.kept()));
  const auto next = config->services.find(verb.service());
  if (next == config->services.end()) return OkStatus();
  DROVER_RETURN_IF_ERROR(KeepsPlaces(verb.service(), parts_.mounts->Of(now).mounts,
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
    end.mutable_stop_service()->set_container_id(stopped.id);
    end.mutable_stop_service()->set_exit_code(stopped.exit_code);
    end.mutable_stop_service()->set_was_stopped(true);
    return end;
  }
  if (verb.has_kept()) DROVER_RETURN_IF_ERROR(ComesBack(job, prepared, found->id));
  DROVER_ASSIGN_OR_RETURN(const Guarded guarded,
                          parts_.guarded->GuardService(prepared.place.name, verb.service(), {}));
  const Time since = parts_.clock->Now();
  // Not at all where the system has no thread to spare.
  const std::future<void> beside = std::async([&] { parts_.files->ForeseeImage(job, prepared); });
  RunOptions options = OptionsOf(job);
  options.on_line = TellingLines(job.progress);
  SignalRelay relay(parts_.engine, found->id, verb.process(), parts_.terminate);
  const int64_t seconds =
      verb.has_timeout() ? Seconds(true, WireSpan(StopTime(job, prepared))) : -1;
  const StatusOr<CommandResult> result =
      parts_.compose->Stop(prepared.place, verb.service(), seconds, guarded.socket, options);
  const std::string passed_on = relay.Finish();
  DROVER_RETURN_IF_ERROR(
      parts_.guarded->FailureOf("compose stop for " + verb.service(), guarded, result));
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail stopped,
                          parts_.engine->InspectContainer(found->id));
  if (Runs(stopped.state)) {
    return VerbError(v1::OPERATION_ERROR_CODE_COMPOSE_FAILED,
                     "compose stop for " + verb.service() + " succeeded, but the container " +
                         stopped.name + " is " + stopped.state +
                         "; check whether something else restarts it",
                     LastLines(*result));
  }
  *end.mutable_stop_service() = StopResult(stopped, since, relay.sent());
  end.mutable_stop_service()->set_passed_on(passed_on);
  return end;
}

StatusOr<v1::OperationEnd> StopOperations::Down(const Job& job, const Prepared& prepared) {
  const v1::DownProject& verb = job.order.verb().down_project();
  const auto count = [&job](const HostScan& scan) {
    return std::count_if(scan.containers.begin(), scan.containers.end(),
                         [&job](const ContainerSummary& container) {
                           return Label(container.labels, kProjectLabel) == job.order.project();
                         });
  };
  RunOptions options = OptionsOf(job);
  options.on_line = TellingLines(job.progress);
  const StatusOr<CommandResult> result =
      parts_.compose->Down(prepared.place, Seconds(verb.has_timeout(), verb.timeout()), options);
  DROVER_RETURN_IF_ERROR(
      parts_.guarded->FailureOf("compose down for " + job.order.project(), result));
  const HostScan after = parts_.catalog->Scan();
  DROVER_RETURN_IF_ERROR(after.engine);
  v1::OperationEnd end = Succeeded();
  end.mutable_down_project()->set_removed_containers(
      static_cast<int32_t>(count(prepared.scan) - count(after)));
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

StatusOr<v1::OperationEnd> StopOperations::ExamineDown(const v1::StartOperation& order,
                                                       const Prepared& prepared) {
  const bool any = std::any_of(prepared.scan.containers.begin(), prepared.scan.containers.end(),
                               [&order](const ContainerSummary& container) {
                                 return Label(container.labels, kProjectLabel) == order.project();
                               });
  if (any) return Interrupted();
  v1::OperationEnd end = Succeeded();
  end.mutable_down_project();
  return end;
}

}  // namespace drover::agent
