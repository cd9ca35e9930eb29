#include "controller/cli/backup/restic.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "common/base/files.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/policy.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/progress.h"
#include "controller/cli/render/format.h"

namespace drover::cli {
namespace {

using nlohmann::json;

constexpr char kRepositoryVariable[] = "RESTIC_REPOSITORY";
constexpr char kRepositoryFileVariable[] = "RESTIC_REPOSITORY_FILE";
constexpr char kPasswordFileVariable[] = "RESTIC_PASSWORD_FILE";

std::string ResticPath(const LocalState& state, const std::string& name) {
  ::mkdir(state.Path("restic").c_str(), 0700);
  return state.Path("restic/" + name);
}

// restic runs in another directory.
std::string AbsolutePath(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::absolute(path, ignored);
}

// All of this shell's, because each of restic's backends has its own.
StatusOr<local::ProcessVariables> ResticVariables(Session& session, const ResticArgs& args) {
  local::ProcessVariables variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry, name = text.substr(0, text.find('='));
    if (std::string value = session.env().variable(name); !value.empty())
      variables[name] = std::move(value);
  }
  DROVER_ASSIGN_OR_RETURN(variables[kRepositoryVariable], RepositoryLocation(session.env(), args));
  variables.erase(kRepositoryFileVariable);
  if (!args.password_file.empty()) {
    variables[kPasswordFileVariable] = args.password_file;
    variables.erase("RESTIC_PASSWORD_COMMAND");
  }
  for (const char* name : {kPasswordFileVariable, "RESTIC_CACHE_DIR", "RESTIC_CACERT",
                           "GOOGLE_APPLICATION_CREDENTIALS"}) {
    if (variables.contains(name)) variables[name] = AbsolutePath(variables[name]);
  }
  if (variables.contains(kPasswordFileVariable)) {
    if (!IsFile(variables[kPasswordFileVariable]))
      return NotFound("the restic password file " + variables[kPasswordFileVariable] +
                      " does not exist, or is not a regular file");
  } else if (!variables.contains("RESTIC_PASSWORD") &&
             !variables.contains("RESTIC_PASSWORD_COMMAND")) {
    return InvalidArgument("the repository's password is missing: add --restic-password-file FILE");
  }
  if (!variables.contains("HOME"))
    variables.emplace("RESTIC_CACHE_DIR", ResticPath(session.local()->state, "cache"));
  variables["RESTIC_PROGRESS_FPS"] = "1";
  variables["TZ"] = "UTC";  // of --time
  return variables;
}

StatusOr<json> ReadResticAnswer(Session& session, std::istream& lines,
                                const std::string& repository) {
  StatusOr<json> result =
      Aborted("drover-agent ended without an answer: it was killed, or is older than drover");
  Progress progress(session);
  for (std::string line; std::getline(lines, line);) {
    const json answer = json::parse(line, nullptr, /*allow_exceptions=*/false);
    if (answer.contains("say")) session.Say(WithoutUrlPassword(answer.at("say"), repository));
    if (answer.contains("warning"))
      session.Say("warning: " + answer.value("warning", ""), Tone::kWarn);
    if (answer.contains("progress"))
      progress.Tell("Uploading", " · " + FormatBytes(answer.at("progress")));
    if (answer.contains("error"))
      result = FailedPrecondition(WithoutUrlPassword(answer.at("error"), repository));
    if (answer.contains("result")) result.emplace(answer.at("result"));
  }
  return result;
}

// Ctrl-C becomes an error, so that the caller can say what is left to do. When the agent ends,
// restic gets SIGINT and removes its lock.
StatusOr<json> AwaitResticAnswer(Session& session, pid_t agent, std::istream& lines,
                                 const std::string& repository) {
  std::atomic<bool> interrupted = false;
  const Interrupts::Scope scope(*session.env().interrupts, [&] {
    interrupted = true;
    ::kill(agent, SIGKILL);
  });
  StatusOr<json> result = ReadResticAnswer(session, lines, repository);
  if (interrupted) return Aborted("interrupted");
  return result;
}

std::string RestoreLockPath(const LocalState& state, const std::string& project) {
  return state.directory + "/restore-" + project + ".lock";
}

}  // namespace

void AddResticOptions(ArgParser* sub, ResticArgs& args) {
  const auto not_empty = [](const std::string& text) {
    return std::string(text.empty() ? "it must not be empty" : "");
  };
  sub->add_option("--restic-repository", args.repository,
                  "restic repository for the volume backup, such as sftp:USER@HOST:/PATH")
      ->type_name("REPO")
      ->check(not_empty);
  sub->add_option("--restic-password-file", args.password_file,
                  "File with that repository's password")
      ->type_name("FILE")
      ->check(not_empty);
}

StatusOr<std::string> RepositoryLocation(const Environment& env, const ResticArgs& args) {
  std::string location =
      args.repository.empty() ? env.variable(kRepositoryVariable) : args.repository;
  if (const std::string file = env.variable(kRepositoryFileVariable);
      location.empty() && !file.empty()) {
    DROVER_ASSIGN_OR_RETURN(location, ReadFile(file));
    location = Trimmed(location);
  }
  if (location.empty())
    return InvalidArgument(
        "the repository is missing: add --restic-repository, such as sftp:USER@HOST:/PATH. For the "
        "snapshots of OpenSearch, see: drover help snapshot");
  if (location.starts_with("local:")) return AbsolutePath(location.substr(location.find(':') + 1));
  if (location.find(':') != std::string::npos) return location;
  if (location.starts_with('~') || location.find('@') < location.find('/'))
    return InvalidArgument("the repository " + location + " would be the directory " +
                           AbsolutePath(location) +
                           " on this host; use an absolute path, or sftp:USER@HOST:/PATH");
  return AbsolutePath(location);
}

bool NamesRepository(const Environment& env, const ResticArgs& args) {
  return args.given() || !env.variable(kRepositoryVariable).empty() ||
         !env.variable(kRepositoryFileVariable).empty();
}

std::string WithoutUrlPassword(const std::string& text, const std::string& repository) {
  const size_t scheme = repository.find("://"), end = repository.rfind('@');
  if (scheme == std::string::npos || end == std::string::npos) return text;
  const size_t begin = repository.find(':', scheme + 1);
  return begin >= end ? text : Replaced(text, repository.substr(begin, end + 1 - begin), ":***@");
}

StatusOr<FileLock> LockBackups(const LocalState& state, const std::string& project) {
  auto lock = FileLock::Acquire(ResticPath(state, "project-" + project + ".lock"),
                                FileLock::Mode::kExclusiveNoWait);
  if (lock.status().code() != StatusCode::kAlreadyExists) return lock;
  return AlreadyExists("another command is backing up or restoring project " + project +
                       "; wait for it to finish");
}

StatusOr<FileLock> LockForRestore(const LocalState& state, const std::string& project) {
  return FileLock::Acquire(RestoreLockPath(state, project), FileLock::Mode::kExclusive);
}

std::string UnfinishedRestoreMarker(const LocalState& state, const std::string& project) {
  return state.directory + "/restore-" + project + ".unfinished";
}

std::string OriginMarker(const LocalState& state, const std::string& project) {
  return ResticPath(state, "origin-" + project);
}

Status CheckNoRestoreIsOpen(const LocalState& state, const std::string& project, bool is_restore,
                            bool is_down) {
  const std::string lock = RestoreLockPath(state, project);
  Status status = IsFile(lock) ? FileLock::Acquire(lock, FileLock::Mode::kExclusiveNoWait).status()
                               : OkStatus();
  if (status.code() == StatusCode::kAlreadyExists)
    return AlreadyExists("another command is restoring project " + project +
                         "; wait for it to finish");
  if (!status.ok() || is_restore) return status;
  const std::string marker = UnfinishedRestoreMarker(state, project);
  if (!is_down) ::unlink(marker.c_str());
  if (!IsFile(marker)) return OkStatus();
  return FailedPrecondition("the restore of project " + project +
                            " is not finished, and a node is down. Run the same restore command "
                            "again. To give the restore up instead, delete the file " +
                            marker);
}

StatusOr<json> CallRestic(Session& session, const ResticArgs& args, const std::string& scratch,
                          json request) {
  const Environment& env = session.env();
  const LocalState& state = session.local()->state;
  DROVER_ASSIGN_OR_RETURN(const auto variables, ResticVariables(session, args));
  DROVER_ASSIGN_OR_RETURN(const auto of_agent, local::ChildVariables(env, state));
  DROVER_ASSIGN_OR_RETURN(const std::string agent, local::FindProgram(env, "drover-agent"));
  const std::string program = local::FindInPath("restic", of_agent.at("PATH"));
  if (program.empty())
    return NotFound(
        "restic is not installed, or not in PATH. Install 0.14 or later, for example with: sudo "
        "apt-get install restic");
  const std::string& repository = variables.at(kRepositoryVariable);
  request.update({{"program", program},
                  {"variables", variables},
                  {"scratch", ResticPath(state, scratch)},
                  {"policy", local::OwnersPolicy(env).value_or("")},
                  {"used_marker", ResticPath(state, "used-" + crypto::Sha256Hex(WithoutUrlPassword(
                                                                  repository, repository)))}});
  request["origin"] = ReadFile(OriginMarker(state, request.value("project", ""))).value_or("");
  if (const auto deadline = session.watch_deadline(); deadline != decltype(deadline)::max()) {
    const auto left =
        std::chrono::ceil<std::chrono::seconds>(deadline - std::chrono::steady_clock::now());
    request["limit_ms"] = std::max<Millis>(left, Millis()).count();
  }
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Unavailable("cannot create a pipe");
  // It holds secrets, so it is neither an argument nor a file on disk.
  const int input = ::memfd_create("request", MFD_CLOEXEC);
  std::ofstream("/proc/self/fd/" + std::to_string(input))
      << request.dump(-1, ' ', false, json::error_handler_t::replace);
  std::ifstream lines("/proc/self/fd/" + std::to_string(ends[0]));
  const StatusOr<pid_t> pid =
      local::StartPiped({agent, "restic", state.AgentDirectory() + "/files"}, of_agent, input,
                        ends[1], /*keeps_terminal=*/true);
  for (const int descriptor : {input, ends[0], ends[1]}) ::close(descriptor);
  DROVER_RETURN_IF_ERROR(pid.status());
  StatusOr<json> result = AwaitResticAnswer(session, *pid, lines, repository);
  ::waitpid(*pid, nullptr, 0);
  return result;
}

}  // namespace drover::cli
