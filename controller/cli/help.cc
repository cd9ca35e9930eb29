#include "controller/cli/help.h"

#include <initializer_list>
#include <map>

#include "controller/cli/examples.h"

namespace drover::cli {
namespace {

constexpr char kFirstScreen[] =
    R"(Upgrade and restart OpenSearch clusters that run on Docker Compose.
CLUSTER is a project's directory on this host, such as ., or a cluster's name.

  upgrade CLUSTER --to VERSION  Check, back up and upgrade. Repeat to continue
  rehearse CLUSTER --to VERSION Compare your searches on a copy, without downtime
  status [CLUSTER]              Show health, and what to do next
  rollback CLUSTER              Go back to the previous version
  repair CLUSTER                Find out why a node is down, and start it
  restart CLUSTER               Apply changed settings
  host add USER@HOST...         Set up a cluster on several hosts

On one host, in the project's directory:
  sudo drover upgrade . --to 2.19
On several hosts:
  sudo drover host add admin@h1 admin@h2 admin@h3
  sudo drover upgrade search --to 2.19

A command's main options: drover COMMAND --help
All commands and options: drover help all
)";

constexpr char kClusterArgument[] =
    "CLUSTER is a project's directory on this host, such as ., or a cluster's name.\n";
constexpr char kAskingOptions[] = R"(  --dry-run             Show the plan, and change nothing
  -y,--yes              Do not ask for confirmation
)";
constexpr char kContinueOption[] =
    "  --continue            With --yes: also go on after a failure\n";
constexpr char kDowntimeOption[] =
    "  --accept-downtime     With --yes: allow search to be down, as on one node\n";
constexpr char kPasswordOption[] =
    "  --password-file FILE  With a directory: the password of --user\n";

void PutUnder(const char* heading, ArgParser& command, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    ArgOption* const option = command.get_option(name);
    if (option != nullptr && !option->IsHidden()) option->group(heading);
  }
}

}  // namespace

std::string ReferenceSections() {
  return R"(Exit codes:
  0   Success
  1   Wrong usage, no connection or no confirmation
  2   Refused by a check or policy, or your decision is needed
  3   The plan is stale
  4   Failed
  5   Paused; the output says how to go on
  6   Rolled back
  7   Aborted or interrupted
  8   Hosts are unreachable
  9   The command has ended, but its work goes on
  10  Done, but a problem remains
  11  Refused after an earlier step has changed something
  12  With --unattended: a release is held back or the registry is unreachable

Environment:
  DROVER_ADDRESS, DROVER_CA, DROVER_CERTIFICATE, DROVER_KEY
                    Defaults for the options of those names
  DROVER_LOCAL_DIR  State directory of single-host mode
  NO_COLOR          Disables colors

Files:
  /run/drover/control.sock        Socket of a fleet's controller
  /var/lib/drover-local           State and backups of single-host mode
  ~/.config/drover/contexts.yaml  Controllers for --context)";
}

std::string ShortHelp(const std::string& command) {
  if (command == "drover") return kFirstScreen;
  struct Screen {
    std::string summary, arguments, options;
  };
  const std::string asking = kAskingOptions;
  const std::map<std::string, Screen> screens = {
      {"drover upgrade",
       {"Check, back up and upgrade. After a failure or Ctrl-C, run it again.",
        "CLUSTER --to VERSION",
        "  --to VERSION          2.19.4, or the newest in a range: 2.19, 2, patch, latest\n"
        "  --image REF           Use this image instead of the current one with a new tag\n"
        "  --rehearse            First compare searches on a copy; see --searches FILE\n" +
            asking + kDowntimeOption + kContinueOption + kPasswordOption +
            "  --waive CHECK         Go on although this check blocks; needs --reason\n"}},
      {"drover status", {"Show health, and what to do next.", "[CLUSTER]", kPasswordOption}},
      {"drover rollback",
       {"Go back to the previous version. It first shows any data that would be lost.", "CLUSTER",
        asking + "  --accept-loss         Go back even if some writes cannot be kept\n" +
            kContinueOption + kPasswordOption}},
      {"drover repair",
       {"Find out why a node is down, and start it on a version that works.", "CLUSTER",
        asking + kPasswordOption}},
      {"drover restart",
       {"Restart the nodes in a safe order, with what their Compose files say now.", "CLUSTER",
        "  --members A,B         Restart only the nodes with these names\n" + asking +
            kDowntimeOption + kContinueOption + kPasswordOption}},
      {"drover host add",
       {"Install the agent on each host over SSH, and register the clusters there.\n"
        "Run it again after a change of the password or the nodes.",
        "USER@HOST...",
        asking + "  --password-file FILE  The OpenSearch password of --user\n"
                 "  --cluster NAME        Update only this cluster; needs no host\n"}}};
  const auto found = screens.find(command);
  if (found == screens.end()) return "";
  const Screen& screen = found->second;
  const bool takes_cluster = screen.arguments.find("CLUSTER") != std::string::npos;
  return screen.summary + "\nUsage: " + command + " " + screen.arguments + "\n" +
         (takes_cluster ? kClusterArgument : "") + "\nOptions:\n" + screen.options + "\n" +
         ExampleFooter(command) + "\n\nAll options: drover help" +
         command.substr(command.find(' ')) + "\n";
}

std::string GlobalOptionsSection(const std::string& command) {
  if (ShortHelp(command).find(kPasswordOption) == std::string::npos) return "";
  return R"(Global options:
  --user USER                 With a directory: the OpenSearch user (default: the last one, or admin)
  --password-file FILE        File with that user's password; - is standard input
  For the others, such as --output and --verbose: drover help all

)";
}

void GroupOptions(ArgParser& app) {
  constexpr char kSingleHost[] = "Single-host options";
  constexpr char kFleet[] = "Fleet options";
  PutUnder(kFleet, app, {"--context", "--address", "--ca", "--certificate", "--key"});
  PutUnder(kSingleHost, app, {"--local", "--user", "--password-file"});
  for (const char* name : {"plan", "upgrade", "restart", "rollback", "repair", "status"}) {
    ArgParser& command = *app.get_subcommand(name);
    PutUnder(kSingleHost, command,
             {"--cluster", "--cluster-file", "--restic-repository", "--restic-password-file"});
    PutUnder(kFleet, command, {"--outside-window", "--wait-for-window", "--selector", "--all"});
    PutUnder("Campaign options", command,
             {"--waves", "--soak", "--at-once", "--max-failed", "--max-unreachable", "--ask"});
  }
}

}  // namespace drover::cli
