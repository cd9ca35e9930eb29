// drover-agent: the program. Reads its settings, builds the real parts and lets them run.
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <iostream>
#include <memory>
#include <optional>
#include <random>
#include <string>

#include "agent/compose/make_host_verbs.h"
#include "agent/compose/move/move_command.h"
#include "agent/journal/journal.h"
#include "agent/local/inspect.h"
#include "agent/local/takeover.h"
#include "agent/policy/policy_file.h"
#include "agent/restic/serve.h"
#include "agent/session/identity.h"
#include "agent/session/join.h"
#include "agent/session/session.h"
#include "common/args/arg_parser.h"
#include "common/base/build_version.h"
#include "common/base/files.h"
#include "common/base/local_state.h"
#include "common/base/log.h"
#include "common/base/notify.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "common/crypto/crypto.h"
#include "common/crypto/join_token.h"
#include "common/rpc/channel.h"
#include "common/rpc/set_up.h"

namespace drover::agent {
namespace {

constexpr char kRoom[] = "agent";
constexpr int kError = 1;
constexpr int kRefused = 2;

// Below systemd's TimeoutStopSec (deploy/): a `compose up` or a pull often ends within it; a stop
// of a service may not, then the next start examines it.
constexpr Millis kStopGrace{10'000};
// For the supervisor of single-host mode to notice that the last command has ended.
constexpr Millis kLocalPatience{3'000};

struct Settings {
  std::string state_folder = kFleetAgentDirectory;
  std::string policy_path = "/etc/drover/agent.yaml";
  std::string log_level = "info";
  std::string controller;    // empty: the address that the host joined at
  std::string boot_id_file;  // empty: the kernel's

  std::string IdentityPath() const { return state_folder + "/identity.json"; }
  std::string JournalPath() const { return state_folder + "/journal.db"; }
};

int Fail(const Status& status, int code) {
  std::cerr << "drover-agent: " << Message(status) << "\n";
  return code;
}

void UseLogLevel(const std::string& name) {
  if (name == "debug") SetLogLevel(LogLevel::kDebug);
  if (name == "info") SetLogLevel(LogLevel::kInfo);
  if (name == "warning") SetLogLevel(LogLevel::kWarning);
  if (name == "error") SetLogLevel(LogLevel::kError);
}

std::string HostName() {
  char name[256] = {};
  return ::gethostname(name, sizeof(name) - 1) == 0 ? name : "";
}

std::string BootId(const std::string& file) {
  auto id = ReadFile(file.empty() ? "/proc/sys/kernel/random/boot_id" : file);
  if (!id.ok()) return "";
  while (!id->empty() && id->back() == '\n') id->pop_back();
  return *id;
}

std::optional<Time> BootTime(const std::string& boot_id_file) {
  if (!boot_id_file.empty()) {
    struct stat about {};
    if (::stat(boot_id_file.c_str(), &about) != 0) return std::nullopt;
    return FromUnixMillis(about.st_mtim.tv_sec * 1000 + about.st_mtim.tv_nsec / 1'000'000);
  }
  timespec uptime{};
  if (::clock_gettime(CLOCK_BOOTTIME, &uptime) != 0) return std::nullopt;
  return SystemClock().Now() - Millis(uptime.tv_sec * 1000 + uptime.tv_nsec / 1'000'000);
}

// One agent a state folder: two would both begin operations. Held until the process ends.
Status LockStateFolder(const std::string& folder) {
  const std::string path = folder + "/lock";
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) {
    return MakeStatus(
        StatusCode::kUnavailable,
        "cannot open " + path + ": " + std::strerror(errno) + "; the agent has to run as root");
  }
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return OkStatus();
  return FailedPrecondition("another drover-agent uses " + folder +
                            ": stop it first, or give this one another --state-dir");
}

std::shared_ptr<grpc::Channel> DialController(const Settings& settings,
                                              const HostIdentity& identity) {
  HostIdentity dialed = identity;
  if (!settings.controller.empty()) dialed.controller = settings.controller;
  return rpc::MakeLeaderChannel(dialed.Addresses(),
                                {identity.ca, identity.key, identity.certificate_chain});
}

// In all threads, before the first one is made: signals go to the one that waits for them.
sigset_t BlockSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
  return signals;
}

void Notify(const std::string& state) {
  const Status status = NotifyServiceManager(state);
  if (!status.ok()) LogWarning(kRoom, Message(status));
}

// Ready once the journal is in order and connecting has begun: a controller that is away for a
// while must not fail the start of the hosts' services. Whether it is connected is in STATUS=.
int ServeUntilSignal(Session& session, const sigset_t& signals) {
  Notify("READY=1");
  int signal = 0;
  sigwait(&signals, &signal);
  LogInfo(kRoom, std::string("stopping on ") + ::strsignal(signal));
  Notify("STOPPING=1");
  if (session.Stop(kStopGrace)) return 0;
  // A verb's thread does not end; the journal says that it runs, so the next start examines it.
  LogWarning(kRoom, "exiting while an operation is still running");
  std::_Exit(0);
}

int Run(const Settings& settings, const std::string& version) {
  const sigset_t signals = BlockSignals();
  const IdentityFile identity_file(settings.IdentityPath());
  const auto identity = identity_file.Load();
  if (identity.status().code() == StatusCode::kNotFound) return Fail(identity.status(), kRefused);
  if (!identity.ok()) return Fail(identity.status(), kError);
  const Status locked = LockStateFolder(settings.state_folder);
  if (!locked.ok()) return Fail(locked, kError);

  SystemClock clock;
  const auto journal = Journal::Open({.path = settings.JournalPath()}, clock.Now());
  if (!journal.ok()) return Fail(journal.status(), kError);
  HostVerbsOptions verbs_options;
  verbs_options.policy_path = settings.policy_path;
  verbs_options.state_dir = settings.state_folder + "/files";
  verbs_options.booted_at = BootTime(settings.boot_id_file);
  const auto verbs = MakeHostVerbs(verbs_options);
  if (!verbs.ok()) return Fail(verbs.status(), kError);

  std::mt19937 generator(std::random_device{}());
  SessionOptions options;
  options.agent_version = version;
  options.boot_id = BootId(settings.boot_id_file);
  options.random = [&generator] { return std::uniform_real_distribution<double>(0, 1)(generator); };
  options.on_status = [](const std::string& text) { Notify("STATUS=" + text); };
  LogInfo(kRoom, "drover-agent " + version + " for host " + identity->host_name + " (" +
                     identity->host_id + ")");
  Session session(
      {.journal = journal->get(),
       .verbs = verbs->get(),
       .clock = &clock,
       .identity = &identity_file,
       .channels = [&settings](const HostIdentity& own) { return DialController(settings, own); }},
      std::move(options));
  const Status started = session.Start();
  if (!started.ok()) return Fail(started, kError);
  return ServeUntilSignal(session, signals);
}

// The single-host state that this agent takes over. An agent with a state directory of its own
// choice may be a temporary one, so it takes only what DROVER_LOCAL_DIR names.
std::optional<LocalState> LocalStateToTakeOver(const Settings& settings) {
  const char* const variable = std::getenv(kLocalDirectoryVariable);
  const std::string chosen = variable == nullptr ? "" : variable;
  if (chosen.empty() && settings.state_folder != kFleetAgentDirectory) return std::nullopt;
  const LocalState state{chosen.empty() ? kLocalDirectory : chosen};
  const bool is_own = settings.state_folder == state.AgentDirectory();
  return !is_own && IsFile(state.ClientsLock()) ? std::optional(state) : std::nullopt;
}

StatusOr<std::string> InspectWithEnrollment(const Settings& settings) {
  const auto identity = IdentityFile(settings.IdentityPath()).Load();
  if (identity.status().code() != StatusCode::kNotFound) DROVER_RETURN_IF_ERROR(identity.status());
  const HostIdentity own = identity.value_or(HostIdentity());
  return InspectHost(settings.policy_path,
                     {{"version", BuildVersion()},
                      {"host_id", own.host_id},
                      {"host_name", own.host_name},
                      {"controller", own.Addresses()},
                      {"ca_digest", crypto::CertificateDigest(own.ca).value_or("")}});
}

int RunProbe(const std::string& address, const std::string& ca_digest) {
  const Status status = crypto::FetchPinnedAuthority(address, ca_digest, Millis(5'000)).status();
  return status.ok() ? 0 : Fail(status, JoinExitCode(status));
}

int Print(const StatusOr<std::string>& report) {
  if (!report.ok()) return Fail(report.status(), kError);
  std::cout << *report;
  return 0;
}

ArgParser* AddMoveData(ArgParser& app, MoveCommand& move) {
  ArgParser* command = app.add_subcommand(
      "move-data", "Move the data of nodes to named volumes, or mount unused volumes");
  command->add_option("nodes", move.nodes, "PROJECT/SERVICE, or PROJECT/SERVICE=VOLUME")
      ->required();
  command->add_option("--confirm", move.confirm, "ID of the plan to run; default: only show it");
  command->add_flag("--json", move.json, "Show the plan as JSON");
  command->footer("Example:\n  drover-agent move-data search/opensearch");
  return command;
}

int RunCheckPolicy(const std::string& path) {
  const StatusOr<Policy> policy = ReadPolicy(path);
  if (!policy.ok()) return Fail(policy.status(), kRefused);
  for (const std::string& line : policy->Summary()) std::cout << line << "\n";
  return 0;
}

// Later errors would print the argument.
std::string RefuseMisplacedToken(const std::string& argument) {
  return crypto::LooksLikeJoinToken(argument) ? "this is a join token; pass it with --token" : "";
}

int RunJoin(JoinRequest request, const std::string& token_file, const Settings& settings) {
  if (token_file == "-") {
    std::getline(std::cin, request.token);
  } else if (!token_file.empty()) {
    const auto token = ReadFile(token_file, 4096);
    if (!token.ok()) return Fail(token.status(), kRefused);
    request.token = *token;
  } else if (request.token.empty()) {
    return Fail(InvalidArgument("--token is required, or --token-file or DROVER_JOIN_TOKEN; create "
                                "a token with drover token create"),
                kRefused);
  }
  request.state_folder = settings.state_folder;
  if (request.name.empty()) request.name = HostName();
  const std::optional<LocalState> local = LocalStateToTakeOver(settings);
  std::optional<FileLock> local_lock;
  if (local && !IsFile(settings.IdentityPath())) {
    StatusOr<FileLock> lock = LockIdleLocalState(*local, kLocalPatience);
    if (!lock.ok()) return Fail(lock.status(), JoinExitCode(lock.status()));
    local_lock = *std::move(lock);
  }
  const auto joined = Join(request, RealJoinNetwork());
  if (!joined.ok()) return Fail(joined.status(), JoinExitCode(joined.status()));
  const HostIdentity& identity = joined->identity;
  std::cout << (joined->repeated ? "already " : "") << "enrolled as " << identity.host_name << " ("
            << identity.host_id << ") with the controller at " << identity.controller << "\n";
  if (!joined->unconfirmed.ok()) {
    std::cerr << "warning: could not check that this host is not revoked: "
              << Message(joined->unconfirmed) << "\n";
  }
  if (local) std::cerr << TakeOverLeftovers(*local, settings.state_folder);
  if (local_lock) std::cout << DescribeTakeover(*local, identity.host_name) << std::flush;
  if (!joined->repeated) std::cerr << "now start the agent: systemctl enable --now drover-agent\n";
  return 0;
}

int PrintJournal(const Settings& settings, Time now) {
  const auto journal = Journal::Open({.path = settings.JournalPath(), .read_only = true}, now);
  if (journal.status().code() == StatusCode::kNotFound) {
    std::cout << "journal      none yet\n";
    return 0;
  }
  if (!journal.ok()) return Fail(journal.status(), kError);
  const auto epoch = (*journal)->HighestEpoch();
  const auto open = (*journal)->OpenOperations();
  if (!epoch.ok()) return Fail(epoch.status(), kError);
  if (!open.ok()) return Fail(open.status(), kError);
  std::cout << "journal      epoch " << *epoch << ", " << open->size() << " open operations\n";
  for (const OpenOperation& operation : *open) {
    std::cout << "  " << operation.order.operation_id() << " in project "
              << operation.order.project() << ": "
              << (operation.started_at ? "running since " + FormatTime(*operation.started_at)
                                       : "waiting since " + FormatTime(operation.accepted_at))
              << "\n";
  }
  return 0;
}

int PrintStatus(const Settings& settings) {
  const auto identity = IdentityFile(settings.IdentityPath()).Load();
  if (!identity.ok()) return Fail(identity.status(), kError);
  const Time now = SystemClock().Now();
  const auto certificate = crypto::ReadCertificate(identity->certificate_chain);
  if (!certificate.ok()) return Fail(certificate.status(), kError);
  const Time end = certificate->not_after;
  std::cout << "host         " << identity->host_name << " (" << identity->host_id << ")\n"
            << "controller   " << identity->Addresses() << "\n"
            << "certificate  "
            << (end > now ? "expires " + FormatTime(end)
                          : "expired " + FormatTime(end) + ": " + HowToReenroll(*identity))
            << "\n";
  return PrintJournal(settings, now);
}

int Main(int argc, char** argv) {
  // Not for people, so it is not in the help.
  if (argc == 3 && std::string(argv[1]) == "restic") return restic::ServeRequest(argv[2]);
  Settings settings;
  JoinRequest join;
  ArgParser app("Run Compose operations on this Docker host for a Drover controller");
  app.set_version_flag("--version", std::string("drover-agent ") + BuildVersion());
  app.fallthrough();
  app.add_option("--state-dir", settings.state_folder,
                 "Directory for the host's identity and journal")
      ->envname("DROVER_AGENT_STATE_DIR")
      ->capture_default_str();
  app.add_option("--policy", settings.policy_path, "Host policy file")
      ->envname("DROVER_AGENT_POLICY")
      ->capture_default_str();
  app.add_option("--boot-id-file", settings.boot_id_file,
                 "File that is rewritten with a new ID at each boot; default: the kernel's boot ID")
      ->envname("DROVER_AGENT_BOOT_ID_FILE");
  app.add_option("--log-level", settings.log_level, "debug, info, warning or error")
      ->envname("DROVER_LOG_LEVEL")
      ->OneOf({"debug", "info", "warning", "error"})
      ->capture_default_str();
  app.require_subcommand(0, 1);
  ArgParser* run_command =
      app.add_subcommand("run", "Connect to the controller and run its operations (default)");
  run_command->add_option("--controller", settings.controller,
                          "HOST:PORT of the controller, if it has moved since this host joined");
  ArgParser* join_command = app.add_subcommand("join", "Enroll this host with a join token");
  join_command->add_option("--token", join.token, "DROVER-1-…, from drover token create")
      ->envname("DROVER_JOIN_TOKEN");
  std::string token_file;
  join_command
      ->add_option("--token-file", token_file,
                   "Read the token from this file instead; - is standard input")
      ->check(RefuseMisplacedToken);
  join_command
      ->add_option("address", join.address,
                   "HOST:PORT of the controller; with standbys, of each, separated by commas")
      ->check(RefuseMisplacedToken)
      ->required();
  join_command->add_option("--name", join.name, "Name of this host; default: its host name");
  join_command->add_flag("--force", join.force, "Replace an existing enrollment");
  ArgParser* status_command =
      app.add_subcommand("status", "Show this host's enrollment and unfinished operations");
  ArgParser* check_command = app.add_subcommand(
      "check-policy", "Check the contents of the host policy, and print what it allows");
  check_command->footer("Example:\n  drover-agent --policy new-agent.yaml check-policy");
  std::optional<std::string> project_path;
  ArgParser* inspect_command = app.add_subcommand(
      "inspect", "Print, as JSON, what a policy must allow for the Compose project at a path");
  inspect_command->add_option("path", project_path, "Directory or Compose file; default: all");
  inspect_command->footer("Example:\n  drover-agent inspect /srv/search");
  bool with_passwords = false;
  inspect_command->add_flag("--passwords", with_passwords, "Add the initial admin passwords");
  MoveCommand move;
  const ArgParser* move_command = AddMoveData(app, move);
  std::string ca_digest;
  ArgParser* probe_command =
      app.add_subcommand("probe", "Check that this host reaches a controller, without joining");
  probe_command->add_option("address", join.address, "HOST:PORT of the controller")->required();
  probe_command->add_option("digest", ca_digest, "SHA-256 digest of its CA")->required();
  probe_command->footer("Example:\n  drover-agent probe controller.example:7441 \"$CA_DIGEST\"");
  app.footer("Example:\n  drover-agent --policy /etc/drover/agent.yaml");
  run_command->footer("Example:\n  drover-agent run --log-level debug");
  join_command->footer(
      "Example:\n  drover-agent join --token-file token.txt controller.example:7441");
  status_command->footer("Example:\n  drover-agent status");
  if (const auto status = app.ParseOrExplain(argc, argv, kRefused)) return *status;
  UseLogLevel(settings.log_level);
  if (join_command->parsed()) return RunJoin(std::move(join), token_file, settings);
  if (inspect_command->parsed())
    return Print(project_path ? InspectDirectory(*project_path, with_passwords)
                              : InspectWithEnrollment(settings));
  if (move_command->parsed())
    return Print(RunMoveCommand(move, settings.policy_path, settings.state_folder));
  if (probe_command->parsed()) return RunProbe(join.address, ca_digest);
  if (check_command->parsed()) return RunCheckPolicy(settings.policy_path);
  if (status_command->parsed()) return PrintStatus(settings);
  return Run(settings, BuildVersion());
}

}  // namespace
}  // namespace drover::agent

int main(int argc, char** argv) {
  // Few threads of an agent are busy at once; an arena for each would cost more than it saves.
  ::mallopt(M_ARENA_MAX, 2);
  drover::rpc::SetUpGrpcClient();
  return drover::agent::Main(argc, argv);
}
