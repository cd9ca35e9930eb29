#include "controller/cli/local/local.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>
#include <utility>

#include "common/base/files.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/cli/backup/restic.h"
#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/controller_protocol.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/default_mode.h"
#include "controller/cli/local/invocation.h"
#include "controller/cli/local/login.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/local/project.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/local/startup.h"
#include "controller/cli/local/stopped_project.h"
#include "controller/cli/local/supervisor.h"
#include "controller/cli/output.h"
#include "controller/cli/unattended/unattended.h"

namespace drover::cli::local {
namespace {

constexpr Millis kNodeStartPatience{180'000};
constexpr Millis kNodeStartPoll{1'000};

Status CheckUsage(const GlobalOptions& options, const Invocation& command) {
  const std::string path = command.Path();
  if (!options.address.empty() || !options.context.empty() ||
      !(options.ca + options.certificate + options.key).empty()) {
    return InvalidArgument((path.empty() ? "--local" : "the path " + path) +
                           " selects single-host mode, which cannot be combined with --address, "
                           "--context, --ca, --certificate or --key");
  }
  // A restore may write the file, such as .env.
  if (!command.needs().before && !options.password_file.empty() && options.password_file != "-" &&
      ::access(options.password_file.c_str(), F_OK) != 0) {
    return NotFound("the password file " + options.password_file + " does not exist");
  }
  PlanArgs args;
  args.cluster = path.empty() ? command.Positional("CLUSTER") : path;
  args.to = command.Value("--to");
  args.choice = {command.Value("--selector"), command.Has("--all")};
  if (!path.empty()) DROVER_RETURN_IF_ERROR(CheckWhich(args, ""));
  return CheckCommand(args);
}

Status CheckRoot(const Environment& env, const std::vector<std::string>& arguments) {
  if (env.is_root) return OkStatus();
  std::string command = "sudo " + ProgramOn(env, StateOf(env));
  for (const std::string& word : arguments) command += " " + ShellWord(word);
  return PermissionDenied("single-host mode must run as root, to back up the data volumes: " +
                          command);
}

Status CheckNotInFleet(const Environment& env, const Invocation& command) {
  const StatusOr<std::string> text = ReadFile(FleetIdentityPath(env));
  if (text.status().code() == StatusCode::kNotFound) return OkStatus();
  const nlohmann::json identity = nlohmann::json::parse(text.value_or(""), nullptr, false);
  const auto field = [&identity](const char* key) {
    return identity.contains(key) && identity[key].is_string() ? identity[key].get<std::string>()
                                                               : "?";
  };
  std::string instead = "run the command without --local";
  if (!command.Path().empty()) {
    instead = "run: drover " + command.Words() + " CLUSTER" +
              (command.Has("--to") ? " --to " + command.Value("--to") : "");
  }
  if (command.needs().in_fleet != nullptr)
    instead = std::string("run: ") + command.needs().in_fleet;
  return FailedPrecondition("this host belongs to a fleet, as " + field("host_name") +
                            " of the controller at " + field("controller") + " (" +
                            FleetIdentityPath(env) + "). On that controller's machine, " + instead);
}

// The cluster that a command without a path will send requests to; empty if there is none.
std::string ClusterOfCommand(Session& session, const Invocation& command) {
  using Rollouts = v1::RolloutService::Stub;
  if (const std::string id = command.Positional("ROLLOUT"); !id.empty()) {
    const bool given = !session.options().password_file.empty() || !session.options().user.empty();
    if (command.needs().login != LoginTo::kRollout && !given) return "";
    v1::GetRolloutRequest request;
    request.set_id(id);
    const auto response = Ask(session.connection().rollouts(), &Rollouts::GetRollout, request);
    return response.ok() ? response->rollout().cluster() : "";
  }
  if (const std::string plan = command.Positional("PLAN"); !plan.empty()) {
    v1::Plan saved;
    if (FromJson(ReadFile(plan).value_or(""), plan, saved).ok()) return saved.cluster();
    v1::GetPlanRequest request;
    request.set_id(plan);
    const auto response = Ask(session.connection().rollouts(), &Rollouts::GetPlan, request);
    return response.ok() ? response->plan().cluster() : "";
  }
  return command.needs().login == LoginTo::kNever ? "" : command.Positional("CLUSTER");
}

// Commands that ask every cluster. They run even without a password.
void LogInToAll(Session& session, const std::vector<ClusterFile>& registered) {
  for (const ClusterFile& file : registered) {
    const Status status = EnsureLogin(session, file, false);
    if (!status.ok()) session.Say("warning: " + Message(status), Tone::kWarn);
  }
}

StatusOr<std::optional<ClusterFile>> PrepareNamedCluster(Session& session,
                                                         const Invocation& command) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<ClusterFile> registered, RegisteredClusters(session));
  const std::string name = ClusterOfCommand(session, command);
  if (name.empty() && command.needs().login == LoginTo::kNamedOrAll)
    LogInToAll(session, registered);
  const auto file = std::ranges::find(registered, name, &ClusterFile::name);
  // The command itself reports an unknown name.
  if (file == registered.end()) return std::optional<ClusterFile>();
  DROVER_RETURN_IF_ERROR(EnsureLogin(session, *file, false));
  return std::optional(*file);
}

StatusOr<std::optional<ClusterFile>> PrepareProject(Session& session, const Invocation& command,
                                                    const Inspection& inspection) {
  DROVER_ASSIGN_OR_RETURN(const ClusterFile file,
                          command.Repairs(inspection)
                              ? RegisterForRepair(session, inspection)
                              : RegisterProject(session, inspection, command.UsesHistory(),
                                                command.needs().login != LoginTo::kNever));
  if (IsBusy(session.connection(), file.name)) {
    // Its rollout says what to do about nodes that are down.
    if (command.StartsNodes(inspection)) DROVER_RETURN_IF_ERROR(EnsureLogin(session, file, false));
  } else if (const std::string down = inspection.DescribeDown(command.Path());
             !down.empty() && !command.Repairs(inspection)) {
    session.Say(down, Tone::kWarn);
  }
  if (session.is_short()) return std::optional(file);
  for (const auto& [project, directory] : inspection.directories) {
    if (file.HasMemberIn({project}))
      session.Say("project " + project + " in " + directory, Tone::kDim);
  }
  session.Say("cluster file " + ClusterFilePath(session, file.name), Tone::kDim);
  return std::optional(file);
}

// Waits for nodes that are starting, as after a reboot: a rollout that has stopped no node yet
// would fail if it continued without them. A rollout that is running waits by itself. But it may be
// another project's, so a timer waits in any case.
StatusOr<Inspection> InspectWhenStarted(Environment& env, const GlobalOptions& options,
                                        const LocalState& state, const ProcessVariables& variables,
                                        const Invocation& command) {
  const auto deadline = std::chrono::steady_clock::now() + kNodeStartPatience;
  for (bool told = false;; told = true) {
    DROVER_ASSIGN_OR_RETURN(Inspection inspection, Inspect(env, variables, command.Path()));
    if (inspection.starting.empty() || std::chrono::steady_clock::now() > deadline ||
        (!command.Has("--unattended") && IsFile(state.ActiveMarker()) &&
         ConnectIfListening(state) != nullptr)) {
      return inspection;
    }
    if (!told)
      Session(env, options, nullptr)
          .Say("waiting for " + ListInWords(inspection.starting) + " to start");
    std::this_thread::sleep_for(kNodeStartPoll);
  }
}

// Everything that can be refused without creating a file or starting a process.
StatusOr<Inspection> CheckHost(Environment& env, const GlobalOptions& options,
                               const LocalState& state, const ProcessVariables& variables,
                               const Invocation& command, bool* is_down) {
  const std::string path = command.Path();
  if (path.empty()) {
    if (IsFile(state.ClientsLock())) return Inspection();
    return NotFound(
        "single-host mode has not been used on this host (" + state.directory +
        " has no state). In the project's directory, start with: drover cluster check .");
  }
  const bool has_history = command.UsesHistory() && IsFile(state.ClientsLock());
  DROVER_ASSIGN_OR_RETURN(Inspection inspection,
                          has_history
                              ? Inspect(env, variables, path)
                              : InspectWhenStarted(env, options, state, variables, command));
  if (!inspection.problem.empty() && !command.Repairs(inspection)) {
    *is_down = !inspection.directories.empty();
    // An open rollout may have stopped the nodes.
    if ((!IsFile(state.ActiveMarker()) && !has_history) || inspection.directories.empty()) {
      return FailedPrecondition(inspection.problem);
    }
  } else if (!options.cluster_file.empty()) {
    DROVER_RETURN_IF_ERROR(ReadOwnClusterFile(options.cluster_file, inspection).status());
  }
  DROVER_RETURN_IF_ERROR(ControllerCommand(env).status());
  return inspection;
}

// In every command at or below `command`, whose words are `words`.
void PrintPathForName(const ArgParser& command, const std::string& words, const std::string& name,
                      Mode& mode) {
  for (const ArgParser* sub : command.Subcommands())
    PrintPathForName(*sub, words + sub->get_name() + " ", name, mode);
  if (const ArgOption* target = TargetOf(command); target != nullptr && target->IsPositional())
    mode.hints.KeepPathCommand(words + ShellWord(mode.path), words + name);
}

StatusOr<Exit> RunLocally(Environment& env, const GlobalOptions& options, const Invocation& command,
                          Mode& mode, const std::function<Exit(Session&)>& run, bool* is_down) {
  const std::string path = command.Path();
  DROVER_ASSIGN_OR_RETURN(const ProcessVariables variables, ChildVariables(env, mode.state));
  if (command.needs().before) {
    Session offline(env, options, nullptr, &mode);
    if (const std::optional<Exit> exit = command.needs().before(offline)) return *exit;
  }
  DROVER_ASSIGN_OR_RETURN(const Inspection inspection,
                          CheckHost(env, options, mode.state, variables, command, is_down));
  for (const std::string& project : inspection.Projects()) {
    DROVER_RETURN_IF_ERROR(CheckNoRestoreIsOpen(mode.state, project,
                                                command.needs().before != nullptr,
                                                !inspection.DescribeDown(path).empty()));
  }
  DROVER_RETURN_IF_ERROR(StopOlderPrograms(env, mode.state));
  DROVER_ASSIGN_OR_RETURN(const FileLock client, RegisterClient(mode.state));
  // `drover-agent join` may have held the lock.
  DROVER_RETURN_IF_ERROR(CheckNotInFleet(env, command));
  DROVER_RETURN_IF_ERROR(Grant(mode.state, inspection.grants));
  const std::optional<std::string> owners_policy = OwnersPolicy(env);
  const bool awaits_report =
      !owners_policy && (inspection.problem.empty() || command.Repairs(inspection));
  DROVER_ASSIGN_OR_RETURN(
      const std::unique_ptr<Connection> connection,
      StartAndConnect(env, mode.state, variables,
                      awaits_report ? inspection.Projects() : std::set<std::string>()));
  Session session(env, options, connection.get(), &mode);
  DROVER_ASSIGN_OR_RETURN(const v1::GetControllerResponse controller,
                          GetLocalController(*connection));
  DROVER_RETURN_IF_ERROR(rpc::FromGrpc(CheckProtocol(session, controller)));
  if (const std::string config = DescribeDockerConfig(env, variables); !config.empty())
    session.Say(config, Tone::kDim);
  if (owners_policy && !path.empty()) session.Say("host policy " + *owners_policy, Tone::kDim);
  DROVER_ASSIGN_OR_RETURN(const std::optional<ClusterFile> file,
                          path.empty() ? PrepareNamedCluster(session, command)
                                       : PrepareProject(session, command, inspection));
  if (!session.has_logged_in() && !(options.user + options.password_file).empty() &&
      !(file && HasStoredLogin(session, *file)))
    session.Say(
        "warning: --user and --password-file were not used: no cluster has asked this command for "
        "a login, or refused the one that Drover has",
        Tone::kWarn);
  if (file) {
    DROVER_RETURN_IF_ERROR(GrantCluster(session, *file, command.Value("--image")));
    mode.cluster = file->name;
    if (file->is_generated) {
      mode.hints.Replace("cluster apply FILE",
                         "cluster apply " + ShellWord(ClusterFilePath(session, file->name)));
    }
    if (!path.empty()) command.ReplacePathBy(file->name);
    if (!path.empty() && options.cluster.empty() && options.cluster_file.empty()) {
      PrintPathForName(command.app(), "", file->name, mode);
      mode.hints.KeepPathCommand("rollback " + ShellWord(path) + " --revert",
                                 "rollout revert " + file->name);
    }
    mode.starts_nodes =
        command.StartsNodes(inspection) && !IsBusy(session.connection(), file->name);
    mode.downtime_accepted |= mode.starts_nodes;
    mode.can_snapshot = file->has_repository || file->is_service;
  }
  return run(session);
}

void AddPathOptions(ArgParser& command, GlobalOptions& options, const NeedsByCommand& needs) {
  for (ArgParser* sub : command.Subcommands()) AddPathOptions(*sub, options, needs);
  const PathUse use = NeedsOf(&command, needs).path;
  ArgOption* const target = TargetOf(command);
  if (target == nullptr || !target->IsPositional() || command.get_option("--cluster") != nullptr)
    return;
  if (target->TypeName() == "CLUSTER") {
    target->description(NeedsOf(&command, needs).in_fleet != nullptr
                            ? "Directory of a Compose project on this host, such as ."
                            : "Cluster name, or a project's directory on this host, such as .");
  }
  ArgOption* const cluster =
      command
          .add_option("--cluster", options.cluster,
                      "With a path: the cluster or one of its services, if several run there")
          ->type_name("NAME");
  if (use != PathUse::kProject) return;
  command
      .add_option("--cluster-file", options.cluster_file,
                  "With a path: use this cluster file instead of generating one")
      ->type_name("FILE")
      ->excludes(cluster);
}

}  // namespace

void AddOptions(ArgParser& app, GlobalOptions& options, const NeedsByCommand& needs) {
  app.add_flag("--local", options.local,
               "Single-host mode: use this host's own controller, and start it if needed");
  app.add_option("--user", options.user,
                 "OpenSearch user, in single-host mode (default: the last one, or admin)")
      ->type_name("USER");
  app.add_option("--password-file", options.password_file,
                 "File with that user's password; - is standard input")
      ->type_name("FILE");
  AddPathOptions(app, options, needs);
}

std::optional<Exit> RunIfLocal(Environment& env, const GlobalOptions& options, const ArgParser& app,
                               const NeedsByCommand& needs,
                               const std::vector<std::string>& arguments,
                               const std::function<Exit(Session&)>& run) {
  const Invocation command(app, needs, env.CanAsk());
  Session plain(env, options, nullptr);
  if (command.Path().empty() && !(options.cluster.empty() && options.cluster_file.empty())) {
    return plain.Fail("--cluster and --cluster-file need the path of a project, such as .");
  }
  if (command.Path().empty() && !options.local &&
      (command.IsForFleet() || !IsSingleHost(env, options))) {
    if (const char* instead = command.needs().in_fleet)
      return plain.Fail(
          "this command needs the path of a project on this host, such as . In a fleet, run: " +
          std::string(instead));
    if (options.user.empty() && options.password_file.empty()) return std::nullopt;
    return plain.Fail(
        "--user and --password-file need a path or --local; in a fleet, set auth in "
        "the cluster file");
  }
  const Status usage = CheckUsage(options, command);
  // A timer's mistake is the result of its run.
  for (const Status& status : {command.Has("--unattended") ? OkStatus() : usage,
                               CheckRoot(env, arguments), CheckNotInFleet(env, command)}) {
    if (!status.ok()) return plain.Fail(status);
  }
  const LocalState state = StateOf(env);
  Mode mode{state, Hints(env, state), command.Has("--strategy"), command.Has("--accept-downtime"),
            command.Has("--from-files")};
  mode.path = command.Path();
  mode.is_unattended = command.Has("--unattended") && !command.Has("--dry-run");
  std::error_code ignored;
  mode.target = !mode.path.empty() ? std::filesystem::weakly_canonical(mode.path, ignored).string()
                : command.Has("--all")
                    ? "all clusters"
                    : command.Positional("CLUSTER") + command.Value("--selector");
  mode.asks_for_password = command.needs().asks_for_password;
  mode.needs_login = command.needs().needs_login;
  for (const char* name : {"rollback ", "repair "}) {
    if (!mode.path.empty()) mode.hints.KeepPathCommand(name + ShellWord(mode.path));
  }
  for (const auto& [group, declared] : needs) {
    const std::string name = group->get_name() + " ";
    if (declared.for_fleet) mode.hints.KeepPathCommand("--local " + name, name);
  }
  bool is_down = false;
  const StatusOr<Exit> exit =
      usage.ok() ? RunLocally(env, options, command, mode, run, &is_down) : usage;
  if (exit.ok()) return *exit;
  Session session(env, options, nullptr, &mode);
  if (!command.Has("--unattended")) return session.Fail(exit.status());
  return ReportFailures(session,
                        {{is_down ? Exit::kProblems : Exit::kError, Message(exit.status())}});
}

}  // namespace drover::cli::local
