#include "agent/compose/project/compose_cli.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <limits>

#include "agent/compose/project/accounts.h"
#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/operator_environment.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr Millis kAskTimeout{60'000};
// The first with API 1.45, which no longer says of an image what docker-compose 1.x reads when it
// makes a container anew.
constexpr int kFirstEngineWithoutV1 = 26;
// Exit statuses: of a shell, and of `docker` where it refuses its arguments; Compose has others.
constexpr int kNoProgram = 127, kDockerFailed = 125;
constexpr char kDefaultEngineSocket[] = "/var/run/docker.sock";
constexpr char kNoEngineSocket[] = "/dev/null";

// "2.26.1" in "v2.26.1\n" or "docker-compose version 1.29.2, build unknown".
std::string FirstVersion(const std::string& text) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (std::isdigit(static_cast<unsigned char>(text[i])) == 0) continue;
    size_t end = i;
    while (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) != 0 ||
                                 text[end] == '.' || text[end] == '-' || text[end] == '+')) {
      ++end;
    }
    const std::string version = text.substr(i, end - i);
    if (version.find('.') != std::string::npos) return version;
    i = end;
  }
  return "";
}

// `up --pull` is there from 2.8 on.
bool UpTakesPull(const ComposeSpelling& spelling) {
  const size_t dot = spelling.version.find('.');
  const int minor = dot == std::string::npos ? 0 : std::atoi(spelling.version.c_str() + dot + 1);
  return spelling.major > 2 || (spelling.major == 2 && minor >= 8);
}

std::vector<std::string> CommandLine(const ProjectPlace& project, const ComposeSpelling& spelling,
                                     const std::vector<std::string>& verb) {
  std::vector<std::string> argv = spelling.argv;
  argv.insert(argv.end(), {"--project-directory", project.working_dir, "-p", project.name});
  for (const std::string& file : project.files) argv.insert(argv.end(), {"-f", file});
  for (const std::string& file : project.env_files) argv.insert(argv.end(), {"--env-file", file});
  argv.insert(argv.end(), verb.begin(), verb.end());
  return argv;
}

std::vector<std::string> UpVerb(const ComposeSpelling& spelling, bool pull) {
  std::vector<std::string> verb = {"up", "-d", "--no-deps", "--no-build"};
  // Above all a `pull_policy` of the service: what it would bring is not what was checked.
  if (!pull && UpTakesPull(spelling)) verb.insert(verb.end(), {"--pull", "never"});
  return verb;
}

// Drover's own variables replace those in `environment`, which in turn override env files.
Command DockerCommand(std::vector<std::string> argv, const std::string& engine_socket,
                      Variables::Environment environment = CommandEnvironment({})) {
  environment["DOCKER_HOST"] = "unix://" + engine_socket;
  environment["COMPOSE_REMOVE_ORPHANS"] = "false";
  Command command;
  command.argv = std::move(argv);
  command.environment.assign(environment.begin(), environment.end());
  command.clean_environment = true;
  return command;
}

Command ProjectCommand(const ProjectPlace& project, std::vector<std::string> argv,
                       const std::string& engine_socket) {
  const Variables::Environment inherited = InheritedEnvironment();
  const StatusOr<ProjectFiles> files = LoadProjectFiles(project, inherited);
  // Files that cannot be loaded here, such as Foresee's copy in memory, may use any variable.
  const Variables::Environment passed = files.ok() ? CommandEnvironment(files->files) : inherited;
  Command command =
      DockerCommand(std::move(argv), engine_socket, OperatorEnvironment(project, passed));
  command.working_dir = project.started_in.empty() ? project.working_dir : project.started_in;
  const auto mentioned = [&files](const std::string& name) {
    return files.ok() && std::ranges::any_of(files->files, [&name](const ProjectFile& file) {
             return file.text.find(name) != std::string::npos;
           });
  };
  for (const char* name : kLoaderVariables) {
    if (!files.ok() || mentioned(name)) command.environment.emplace_back(name, "");
  }
  // Compose would interpolate the variable into the files. The option selects the Engine too, and
  // takes precedence over env files and contexts, but not every wrapper of Compose accepts it.
  if (mentioned("DOCKER_HOST")) {
    std::erase_if(command.environment, [](const auto& one) { return one.first == "DOCKER_HOST"; });
    command.argv.insert(command.argv.begin() + 1, {"--host", "unix://" + engine_socket});
  }
  return command;
}

}  // namespace

ComposeCli::ComposeCli(CommandRunner* runner, std::string engine_socket, Engine* engine)
    : runner_(runner), engine_socket_(std::move(engine_socket)), engine_(engine) {}

std::optional<ComposeSpelling> ComposeCli::Ask(const std::vector<std::string>& argv,
                                               bool* answered) {
  Command command = DockerCommand(argv, engine_socket_);
  command.argv.insert(command.argv.end(), {"version", "--short"});
  RunOptions options;
  options.deadline = std::chrono::steady_clock::now() + kAskTimeout;
  const StatusOr<CommandResult> result = runner_->Run(command, options);
  // A program that is not there has answered as well; one that is too slow has not.
  *answered = !result.ok() || !result->timed_out;
  if (!result.ok() || !result->ok()) return std::nullopt;
  ComposeSpelling spelling;
  spelling.argv = argv;
  spelling.spelling = Joined(argv, " ");
  spelling.version = FirstVersion(result->out);
  spelling.major = std::atoi(spelling.version.c_str());
  // A build without a version number, such as conda-forge's, counts as current.
  if (result->out == "dev\n") {
    spelling.version = "dev";
    spelling.major = std::numeric_limits<int>::max();
  }
  if (spelling.major < 1) return std::nullopt;
  return spelling;
}

std::vector<ComposeSpelling> ComposeCli::Spellings() {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (spellings_) return *spellings_;
  std::vector<ComposeSpelling> found;
  bool all_answered = true;
  for (const std::vector<std::string>& argv : {std::vector<std::string>{"docker", "compose"},
                                               std::vector<std::string>{"docker-compose"}}) {
    bool answered = false;
    if (std::optional<ComposeSpelling> spelling = Ask(argv, &answered)) found.push_back(*spelling);
    all_answered = all_answered && answered;
  }
  // A host without Compose is asked again: it may be installed at any time.
  if (!found.empty() && all_answered) spellings_ = found;
  return found;
}

void ComposeCli::Forget() {
  const std::lock_guard<std::mutex> lock(mutex_);
  spellings_.reset();
}

StatusOr<ComposeSpelling> ComposeCli::Choose(const ProjectPlace& project) {
  std::vector<ComposeSpelling> spellings = Spellings();
  if (spellings.empty()) {
    return FailedPrecondition("This host has neither docker compose nor docker-compose for " +
                              AgentUser() +
                              ", the agent's user; install one of them for all users (the agent "
                              "cannot use a plugin in another user's home directory)");
  }
  const StatusOr<EngineInfo> engine =
      engine_ == nullptr ? StatusOr<EngineInfo>(EngineInfo()) : engine_->Info();
  if (engine.ok() && std::atoi(engine->version.c_str()) >= kFirstEngineWithoutV1) {
    const std::string v1 = spellings.back().version;
    std::erase_if(spellings, [](const ComposeSpelling& spelling) { return spelling.is_v1(); });
    if (spellings.empty()) {
      return FailedPrecondition(
          "docker-compose " + v1 + " cannot recreate containers on this host's Docker Engine " +
          engine->version + "; install the docker compose plugin for all users");
    }
  }
  const bool made_by_v1 = project.made_by.rfind("1.", 0) == 0;
  for (const ComposeSpelling& spelling : spellings) {
    if (spelling.is_v1() == made_by_v1) return spelling;
  }
  return spellings[0];
}

StatusOr<CommandResult> ComposeCli::Run(const ProjectPlace& project,
                                        const ComposeSpelling& spelling,
                                        const std::vector<std::string>& verb,
                                        const RunOptions& options,
                                        const std::string& engine_socket) {
  Command command = ProjectCommand(project, CommandLine(project, spelling, verb),
                                   engine_socket.empty() ? engine_socket_ : engine_socket);
  if (!engine_socket.empty()) command.hidden_paths = {engine_socket_, kDefaultEngineSocket};
  StatusOr<CommandResult> result = runner_->Run(command, options);
  // Compose may have been replaced or removed since it was asked for its version.
  const bool no_plugin =
      result.ok() && result->exit_status == kDockerFailed && spelling.argv.front() == "docker";
  if (!result.ok() || result->exit_status == kNoProgram || no_plugin) Forget();
  if (!no_plugin) return result;
  return FailedPrecondition(
      "The `" + spelling.spelling +
      "` plugin is no longer installed on this host; reinstall it for all users");
}

StatusOr<CommandResult> ComposeCli::Config(const ProjectPlace& project,
                                           const std::vector<std::string>& profiles,
                                           const RunOptions& options) {
  DROVER_ASSIGN_OR_RETURN(const ComposeSpelling spelling, Choose(project));
  std::vector<std::string> verb = {"config"};
  if (!spelling.is_v1()) verb.insert(verb.end(), {"--format", "json"});
  std::vector<std::string> words;
  for (const std::string& profile : profiles) words.insert(words.end(), {"--profile", profile});
  words.insert(words.end(), verb.begin(), verb.end());
  return Run(project, spelling, words, options, kNoEngineSocket);
}

StatusOr<CommandResult> ComposeCli::Stop(const ProjectPlace& project, const std::string& service,
                                         int64_t timeout_seconds, const std::string& engine_socket,
                                         const RunOptions& options) {
  DROVER_ASSIGN_OR_RETURN(const ComposeSpelling spelling, Choose(project));
  std::vector<std::string> verb = {"stop"};
  if (timeout_seconds >= 0) verb.insert(verb.end(), {"-t", std::to_string(timeout_seconds)});
  verb.push_back(service);
  return Run(project, spelling, verb, options, engine_socket);
}

StatusOr<CommandResult> ComposeCli::Up(const ProjectPlace& project, const UpRequest& request,
                                       const RunOptions& options) {
  DROVER_ASSIGN_OR_RETURN(const ComposeSpelling spelling, Choose(project));
  std::vector<std::string> verb = UpVerb(spelling, request.pull);
  if (request.recreate) verb.push_back("--force-recreate");
  if (request.no_start) *std::ranges::find(verb, "-d") = "--no-start";
  if (request.renew_anonymous_volumes) verb.push_back("--renew-anon-volumes");
  if (request.no_recreate) verb.push_back("--no-recreate");
  verb.push_back(request.service);
  return Run(project, spelling, verb, options, request.engine_socket);
}

StatusOr<std::vector<std::string>> ComposeCli::UpCommand(const ProjectPlace& project) {
  DROVER_ASSIGN_OR_RETURN(const ComposeSpelling spelling, Choose(project));
  return CommandLine(project, spelling, UpVerb(spelling, /*pull=*/false));
}

StatusOr<CommandResult> ComposeCli::Pull(const std::string& image, const std::string& platform,
                                         const RunOptions& options) {
  Command command = DockerCommand({"docker", "pull"}, engine_socket_);
  if (!platform.empty()) command.argv.push_back("--platform=" + platform);
  command.argv.push_back(image);
  return runner_->Run(command, options);
}

}  // namespace drover::agent
