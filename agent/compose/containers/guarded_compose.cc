// Runs Compose for one service, behind a guard that keeps it from changing anything else.
#include "agent/compose/compose_verbs.h"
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

StatusOr<ComposeVerbs::Guarded> ComposeVerbs::GuardService(const std::string& project,
                                                           const std::string& service,
                                                           GuardRules rules) {
  rules.socket_path =
      parts_.state_dir + "/engine-" + std::to_string(next_guard_.fetch_add(1)) + ".sock";
  rules.labels = {{kProjectLabel, project}, {kServiceLabel, service}};
  DROVER_ASSIGN_OR_RETURN(std::unique_ptr<EngineGuard> guard, parts_.engine->Guard(rules));
  return Guarded{std::move(guard), rules.socket_path};
}

Status ComposeVerbs::FailureOf(const std::string& what, const Guarded& guarded,
                               const StatusOr<CommandResult>& result) {
  const Status refusal = guarded.guard->refusal();
  if (refusal.ok()) return FailureOf(what, result);
  return refusal.code() == StatusCode::kFailedPrecondition
             ? AsVerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, refusal)
             : refusal;
}

Status ComposeVerbs::GuardedUp(const Prepared& prepared, UpRequest request, const GuardRules& rules,
                               const RunOptions& options) {
  DROVER_ASSIGN_OR_RETURN(const auto config,
                          catalog_.Resolve(prepared.place, prepared.files, options));
  DROVER_RETURN_IF_ERROR(RefuseHostProgram(*config, request.service));
  DROVER_ASSIGN_OR_RETURN(const Guarded guarded,
                          GuardService(prepared.place.name, request.service, rules));
  request.engine_socket = guarded.socket;
  return FailureOf("compose up for " + request.service, guarded,
                   parts_.compose->Up(prepared.place, request, options));
}

}  // namespace drover::agent
