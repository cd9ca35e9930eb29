#include "controller/cli/help.h"

#include <initializer_list>

namespace drover::cli {
namespace {

void PutUnder(const char* heading, ArgParser& command, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    ArgOption* const option = command.get_option(name);
    if (option != nullptr && !option->IsHidden()) option->group(heading);
  }
}

}  // namespace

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
