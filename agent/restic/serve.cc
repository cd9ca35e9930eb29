#include "agent/restic/serve.h"

#include <sys/prctl.h>
#include <sys/stat.h>

#include <csignal>
#include <iostream>

#include "agent/restic/task.h"
#include "common/base/files.h"
#include "common/base/local_state.h"

namespace drover::agent::restic {
namespace {

bool IsOnSameFileSystem(const std::string& one, const std::string& other) {
  struct stat first {
  }, second{};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

// A repository that was used before is not created again: its disk may just not be mounted.
StatusOr<nlohmann::json> CheckRepository(const Task& task) {
  const std::string marker = task.request.at("used_marker");
  const std::string location = task.request.at("variables").at("RESTIC_REPOSITORY");
  if (const auto listed = task.repository.List(/*lock=*/true); listed.ok()) {
    DROVER_RETURN_IF_ERROR(CheckIsOriginal(
        task, *listed,
        {"", "", task.request.value("project", ""), task.request.value("origin", ""), Time()}));
  } else {
    if (IsFile(marker) || !task.repository.Run({"init"}).ok()) return listed.status();
    Emit("say", "Created the restic repository " + location +
                    ". Keep a copy of its password on another machine.");
  }
  if (IsOnSameFileSystem(location, task.scratch) || IsOnSameFileSystem(location, "/"))
    Emit("warning",
         "the repository " + location + " is on this host's own disk, and is lost with it");
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(marker, "", 0600));
  return nlohmann::json::object();
}

StatusOr<nlohmann::json> AnswerRequest(const std::string& agent_files) try {
  const nlohmann::json request = nlohmann::json::parse(std::cin);
  const std::string scratch = request.at("scratch"), step = request.at("step");
  const auto lock = FileLock::Acquire(scratch + ".lock", FileLock::Mode::kExclusiveNoWait);
  if (lock.status().code() == StatusCode::kAlreadyExists)
    return AlreadyExists("another command is transferring a backup of this project; wait for it");
  DROVER_RETURN_IF_ERROR(lock.status());
  DROVER_ASSIGN_OR_RETURN(const std::string socket, EngineSocketPath());
  const std::unique_ptr<Engine> engine = MakeEngineClient(socket);
  fs::remove_all(scratch);
  fs::create_directories(scratch);
  std::optional<Millis> limit;
  if (request.contains("limit_ms")) limit = Millis(request.at("limit_ms").get<int64_t>());
  const Task task{request,
                  Repository(request.at("program"), request.at("variables"), limit),
                  engine.get(),
                  agent_files,
                  request.at("policy"),
                  fs::canonical(scratch)};
  auto result = step == "check"    ? CheckRepository(task)
                : step == "upload" ? Upload(task)
                                   : Restore(task);
  fs::remove_all(scratch);
  return result;
} catch (const fs::filesystem_error& error) {
  return Internal(error.what());
} catch (const nlohmann::json::exception& error) {
  // Its text can quote the request, which holds secrets.
  return DataLoss("cannot read the description of the backup (JSON error " +
                  std::to_string(error.id) + "); install the newest drover and drover-agent");
}

}  // namespace

int ServeRequest(const std::string& agent_files) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::umask(022);  // a node has to enter the directories that a restore creates
  const StatusOr<nlohmann::json> result = AnswerRequest(agent_files);
  result.ok() ? Emit("result", *result) : Emit("error", Message(result.status()));
  return result.ok() ? 0 : 1;
}

}  // namespace drover::agent::restic
