#include "agent/compose/containers/guarded_compose.h"

#include "agent/compose/project/outcome.h"

namespace drover::agent {

Status RefuseHostProgram(const ResolvedConfig& config, const std::string& service) {
  const auto resolved = config.services.find(service);
  if (resolved == config.services.end() || resolved->second.host_program.empty()) return OkStatus();
  return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
                   "Compose would run a program on the host for the service " + service +
                       ", because of `" + resolved->second.host_program +
                       "` in the Compose file; remove that attribute");
}

StatusOr<Guarded> GuardedCompose::GuardService(const std::string& project,
                                               const std::string& service, GuardRules rules) {
  rules.socket_path =
      parts_.state_dir + "/engine-" + std::to_string(next_guard_.fetch_add(1)) + ".sock";
  rules.labels = {{kProjectLabel, project}, {kServiceLabel, service}};
  DROVER_ASSIGN_OR_RETURN(std::unique_ptr<EngineGuard> guard, parts_.engine->Guard(rules));
  return Guarded{std::move(guard), rules.socket_path};
}

Status GuardedCompose::FailureOf(const std::string& what, const StatusOr<CommandResult>& result) {
  Status failure = CommandFailure(what, result);
  if (failure.ok()) return failure;
  const v1::OperationError error = ToOperationError(failure);
  if (error.code() != v1::OPERATION_ERROR_CODE_COMPOSE_FAILED) return failure;
  // A question of which no answer is remembered.
  if (parts_.catalog->Scan().engine.ok()) return failure;
  return VerbError(v1::OPERATION_ERROR_CODE_ENGINE_DOWN,
                   "The Docker Engine does not answer: " + error.message(),
                   {error.output().begin(), error.output().end()});
}

Status GuardedCompose::FailureOf(const std::string& what, const Guarded& guarded,
                                 const StatusOr<CommandResult>& result) {
  const Status refusal = guarded.guard->refusal();
  if (refusal.ok()) return FailureOf(what, result);
  return refusal.code() == StatusCode::kFailedPrecondition
             ? AsVerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, refusal)
             : refusal;
}

Status GuardedCompose::GuardedUp(const ProjectPlace& place, const ProjectFiles& files,
                                 UpRequest request, const GuardRules& rules,
                                 const RunOptions& options) {
  DROVER_ASSIGN_OR_RETURN(const auto config, parts_.catalog->Resolve(place, files, options));
  DROVER_RETURN_IF_ERROR(RefuseHostProgram(*config, request.service));
  DROVER_ASSIGN_OR_RETURN(const Guarded guarded, GuardService(place.name, request.service, rules));
  request.engine_socket = guarded.socket;
  return FailureOf("compose up for " + request.service, guarded,
                   parts_.compose->Up(place, request, options));
}

}  // namespace drover::agent
