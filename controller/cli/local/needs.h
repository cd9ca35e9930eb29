// What single-host mode must do before a command runs. Each command declares its own.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_NEEDS_H_
#define DROVER_CONTROLLER_CLI_LOCAL_NEEDS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "common/args/arg_parser.h"
#include "controller/cli/session.h"

namespace drover::cli::local {

// What a path means in place of the cluster's name. Each adds --cluster.
enum class PathUse : uint8_t {
  kName,     // as kHistory, but the command gets the cluster's name and never sees the path
  kHistory,  // a cluster that Drover knows, whether or not its nodes run
  kProject,  // the project as it runs now; adds --cluster-file
};

// What happens if the nodes at that path are down.
enum class WhenDown : uint8_t {
  kRefuse,
  kStart,   // they are started first, unless they have failed or a timer runs the command
  kRepair,  // the command handles them
};

// Which clusters need their password if no path is given.
enum class LoginTo : uint8_t {
  kNamed,       // that of the CLUSTER or PLAN argument; an open rollout still has its password
  kNamedOrAll,  // all of them if the command names none
  kRollout,     // that of the ROLLOUT argument, which may have finished
  kNever,
};

struct Needs {
  PathUse path = PathUse::kName;
  WhenDown down = WhenDown::kRefuse;
  LoginTo login = LoginTo::kNamed;
  const char* in_fleet = nullptr;  // if it is refused there: what to use instead
  // Runs without a controller, before the path is inspected. A result ends the command.
  std::function<std::optional<Exit>(Session&)> before = nullptr;
  bool asks_for_password = true;  // false: it uses one only if a file has it
  bool for_fleet = false;         // of a group of commands: they never imply single-host mode
  bool needs_login = true;        // false: it reports a refused one, and goes on
};

// A command that is not listed has the defaults.
using NeedsByCommand = std::map<const ArgParser*, Needs>;

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_NEEDS_H_
