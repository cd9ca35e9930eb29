#include "agent/compose/move/move_command.h"

#include <re2/re2.h>
#include <sys/stat.h>
#include <csignal>
#include <nlohmann/json.hpp>

#include "agent/compose/move/move_run.h"
#include "agent/compose/project/compose_cli.h"
#include "agent/compose/project/compose_environment.h"
#include "common/base/local_state.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

const std::atomic<bool>& CancelOnSignals() {
  static std::atomic<bool> canceled = false;
  for (const int number : {SIGINT, SIGTERM, SIGHUP})
    (void)std::signal(number, [](int) { canceled = true; });
  (void)std::signal(SIGPIPE, SIG_IGN);
  return canceled;
}

StatusOr<std::vector<MoveRequest>> ParseMoveRequests(const std::vector<std::string>& words) {
  std::vector<MoveRequest> requests;
  for (const std::string& word : words) {
    MoveRequest& one = requests.emplace_back();
    if (!RE2::FullMatch(word, R"((\w[\w.-]*)/(\w[\w.-]*)(?:=(\w[\w.-]*))?)", &one.project,
                        &one.service, &one.volume))
      return InvalidArgument(ShellWord(word) +
                             ": expected PROJECT/SERVICE or PROJECT/SERVICE=VOLUME");
  }
  return requests;
}

std::string DescribeMove(const MovePlan& plan, bool json) {
  if (json) {
    const nlohmann::json document = {
        {"id", plan.Id()}, {"steps", plan.Steps()}, {"diff", plan.Diff()}};
    return document.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  }
  return Joined(plan.Steps(), "\n") + "\n" + Joined(plan.Diff(), "\n") +
         "\nNothing was changed. To stop these nodes and do this, add: --confirm " + plan.Id() +
         "\n";
}

}  // namespace

StatusOr<std::string> RunMoveCommand(const MoveCommand& command, const std::string& policy_path,
                                     const std::string& state_dir) {
  DROVER_ASSIGN_OR_RETURN(const auto requests, ParseMoveRequests(command.nodes));
  const std::string directory = state_dir + "/move";
  ::mkdir(directory.c_str(), S_IRWXU);
  const auto lock = FileLock::Acquire(directory + "/lock", FileLock::Mode::kExclusiveNoWait);
  if (lock.status().code() == StatusCode::kAlreadyExists)
    return FailedPrecondition(
        "another drover-agent move-data is running on this host; try again when it has finished");
  DROVER_RETURN_IF_ERROR(lock.status());

  DROVER_ASSIGN_OR_RETURN(const std::string socket, EngineSocketPath());
  const std::unique_ptr<Engine> engine = MakeEngineClient(socket);
  VolumeCalls volumes(socket);
  PosixCommandRunner runner;
  ComposeCli compose(&runner, socket, engine.get());
  PolicyFile policy_file(policy_path);
  const std::shared_ptr<const Policy> policy = policy_file.Current();
  ProjectCatalog catalog(engine.get(), &compose, &policy_file, InheritedEnvironment());
  GuardedCompose guarded({engine.get(), &compose, &catalog, directory});
  const MoveParts parts{engine.get(), &volumes, &compose, &catalog, &guarded, policy.get()};

  DROVER_ASSIGN_OR_RETURN(const MovePlan plan, PlanMove(parts, requests));
  if (command.confirm.empty()) return DescribeMove(plan, command.json);
  if (command.confirm != plan.Id())
    return FailedPrecondition(
        "a file or a container has changed since the plan was shown; nothing was moved, so plan it "
        "again");
  DROVER_RETURN_IF_ERROR(RunMove(parts, plan, CancelOnSignals()));
  return std::string(
      "The new containers have not been started. To start them, run drover repair for their "
      "cluster.\n");
}

}  // namespace drover::agent
