#include "controller/cli/local/programs.h"

#include <pwd.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "common/base/files.h"
#include "common/base/words.h"
#include "controller/cli/local/policy.h"

namespace drover::cli::local {
namespace {

// sudo's PATH lacks some of these on several distributions.
constexpr char kUsualPath[] =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin";
constexpr char kDefaultEngine[] = "unix:///var/run/docker.sock";
constexpr char kVariablesFile[] = "environment";
constexpr char kRolloutConfigFile[] = "rollout-docker-config";

std::string SearchPath(const Environment& env) {
  const std::string own = env.variable("PATH");
  if (own.empty()) return kUsualPath;
  return env.variable("SUDO_USER").empty() ? own : own + ":" + kUsualPath;
}

std::string HomeOf(const std::string& user) {
  const passwd* account = ::getpwnam(user.c_str());
  return account == nullptr ? "" : account->pw_dir;
}

// The registry logins and Compose plugin of the user who ran sudo, if root has none.
std::string DockerConfigOfSudoUser(const Environment& env) {
  const auto is_used = [](const std::string& home) {
    return !home.empty() && (IsFile(home + "/.docker/config.json") ||
                             IsFile(home + "/.docker/cli-plugins/docker-compose"));
  };
  const std::string home = HomeOf(env.variable("SUDO_USER"));
  return is_used(home) && !is_used(env.variable("HOME")) ? home + "/.docker" : "";
}

// /run/docker.sock and /var/run/docker.sock are one socket.
bool IsSameEngine(const std::string& one, const std::string& other) {
  const auto resolved = [](const std::string& address) {
    std::error_code ignored;
    return std::filesystem::weakly_canonical(address.substr(address.find(':') + 1), ignored);
  };
  return one == other || resolved(one) == resolved(other);
}

}  // namespace

std::string FindInPath(const std::string& name, const std::string& search_path) {
  for (const std::string& directory : Split(search_path, ':')) {
    std::string path = directory + "/" + name;
    if (directory.starts_with('/') && IsFile(path) && ::access(path.c_str(), X_OK) == 0)
      return path;
  }
  return "";
}

StatusOr<std::string> FindProgram(const Environment& env, const std::string& name) {
  const std::string own = std::filesystem::path(env.executable).parent_path();
  std::string path = FindInPath(name, own + ":" + SearchPath(env));
  if (!path.empty()) return path;
  return NotFound("this command needs " + name + ", which is neither in " + own +
                  " nor in PATH: unpack the whole archive, or install the package " + name);
}

StatusOr<Arguments> ControllerCommand(const Environment& env) {
  DROVER_ASSIGN_OR_RETURN(const std::string program, FindProgram(env, "drover-controller"));
  const StatusOr<ProcessOutput> plain = RunProcess({program, "--version"}, {});
  if (plain.ok() && plain->ok) return Arguments{program};
  const std::string runtime =
      std::filesystem::path(program).parent_path().parent_path() / "lib/drover/runtime";
  const std::string loader = runtime + "/ld.so";
  const StatusOr<ProcessOutput> bundled =
      RunProcess({loader, "--library-path", runtime, program, "--version"}, {});
  if (bundled.ok() && bundled->ok) return Arguments{loader, "--library-path", runtime, program};
  return FailedPrecondition(
      "drover-controller cannot run on this host: " +
      (plain.ok() ? plain->text : Message(plain.status())) +
      "\nUnpack the whole archive, which has the libraries in lib/drover/runtime, or install "
      "libcurl and OpenSSL 3 (apt-get install libcurl4, or dnf install libcurl)");
}

StatusOr<ProcessVariables> ChildVariables(const Environment& env, const LocalState& state) {
  ProcessVariables variables = {{"PATH", SearchPath(env)},
                                {kLocalDirectoryVariable, state.directory}};
  for (const char* name : {"HOME", "LANG", "TZ", "DOCKER_HOST", "DOCKER_CONFIG", "DROVER_LOG_LEVEL",
                           "DROVER_LOCAL_IDLE", "DROVER_AGENT_STATE_DIR"}) {
    if (std::string value = env.variable(name); !value.empty()) variables[name] = std::move(value);
  }
  if (std::string config = DockerConfigOfSudoUser(env); !config.empty()) {
    variables.emplace("DOCKER_CONFIG", std::move(config));
  }
  if (std::string config = ReadFile(state.Path(kRolloutConfigFile)).value_or(""); !config.empty()) {
    variables.emplace("DOCKER_CONFIG", std::move(config));
  }
  variables["DROVER_AGENT_POLICY"] = OwnersPolicy(env).value_or(state.Policy());
  const ProcessVariables saved = SavedVariables(state);
  const auto before = saved.find("DOCKER_HOST");
  if (before != saved.end()) variables.insert(*before);
  const std::string& engine = variables.emplace("DOCKER_HOST", kDefaultEngine).first->second;
  if (before == saved.end() || IsSameEngine(before->second, engine)) return variables;
  return FailedPrecondition(state.directory + " holds the rollouts of the Docker Engine at " +
                            before->second + ", but DOCKER_HOST is " + engine +
                            ": unset it, or set " + kLocalDirectoryVariable +
                            " to another directory for that Engine");
}

StatusOr<bool> SaveVariables(const LocalState& state, const ProcessVariables& variables) {
  std::string text;
  for (const char* name : {"DOCKER_HOST", "DOCKER_CONFIG", "DROVER_AGENT_POLICY"}) {
    if (variables.contains(name)) text += std::string(name) + "=" + variables.at(name) + "\n";
  }
  if (ReadFile(state.Path(kVariablesFile)).value_or("") == text) return false;
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(state.Path(kVariablesFile), text, 0600));
  return true;
}

ProcessVariables SavedVariables(const LocalState& state) {
  return SplitAssignments(ReadFile(state.Path(kVariablesFile)).value_or(""));
}

void TrackDockerConfig(const LocalState& state, bool rollout_open) {
  const std::string path = state.Path(kRolloutConfigFile);
  if (!rollout_open) {
    ::unlink(path.c_str());
  } else if (!IsFile(path)) {
    WriteFileAtomically(path, SavedVariables(state)["DOCKER_CONFIG"], 0600).IgnoreError();
  }
}

std::string DescribeDockerConfig(const Environment& env, const ProcessVariables& variables) {
  const auto config = variables.find("DOCKER_CONFIG");
  if (config == variables.end() || !env.variable("DOCKER_CONFIG").empty()) return "";
  return "Docker logins and plugins from " + config->second +
         (DockerConfigOfSudoUser(env).empty() ? ", with which the open rollout began"
                                              : ", of user " + env.variable("SUDO_USER"));
}

}  // namespace drover::cli::local
