// The commands: each Add… function adds its part of the command line to `app` and, once that part
// was typed, puts what is to run into `selected`. A positional's type name says what it is (HOST,
// CLUSTER, ROLLOUT, SNAPSHOT, PLAN, SERVICE, FILE); completion goes by it.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_COMMANDS_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_COMMANDS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/args/arg_parser.h"
#include "controller/cli/commands/clusters/cluster_access.h"
#include "controller/cli/local/needs.h"
#include "controller/cli/session.h"

namespace drover::cli {

struct Command {
  std::function<Exit(Session&)> run;
  // Needs no controller.
  bool local = false;
  // Of all commands, since they decide which options each one has.
  local::NeedsByCommand needs = {};
};

// Says what single-host mode must do for `sub`.
inline void Declare(const ArgParser* sub, Command& selected, const local::Needs& needs) {
  selected.needs[sub] = needs;
}

// Of a command without options of its own.
struct NoArgs {};

// `args` is where the options of `sub` are parsed to.
template <typename Args>
void OnRun(ArgParser* sub, Command& selected, std::shared_ptr<Args> args,
           Exit (*run)(Session&, const Args&)) {
  sub->callback([&selected, args, run] {
    selected.run = [args, run](Session& session) { return run(session, *args); };
  });
}

// A required positional.
inline ArgOption* AddName(ArgParser* sub, const std::string& name, std::string& value,
                          const std::string& type, const std::string& what) {
  return sub->add_option(name, value, what)->type_name(type)->required();
}

// --waive ID … --reason TEXT, as typed.
struct WaiveArgs {
  std::vector<std::string> checks;
  std::string reason;
};
void AddWaive(ArgParser* sub, WaiveArgs& args);

// An error where the controller knows no cluster of that name; for commands that ask first.
grpc::Status FindCluster(Session& session, const std::string& name);

void AddStatus(ArgParser& app, Command& selected);
void AddHosts(ArgParser& app, Command& selected);
// drain, undrain, reboot, run: parts of `drover host`.
void AddHostMaintenance(ArgParser& hosts, Command& selected);
void AddToken(ArgParser& app, Command& selected);
// operator create, ls, revoke.
void AddOperators(ArgParser& app, Command& selected);
// The controller's numbers for Prometheus.
void AddController(ArgParser& app, Command& selected);
void AddMetrics(ArgParser& app, Command& selected);
// web login.
void AddWeb(ArgParser& app, Command& selected);
void AddClusters(ArgParser& app, Command& selected);
void AddClusterApply(ArgParser& clusters, Command& selected);
void AddOutdated(ArgParser& app, Command& selected);
void AddRepair(ArgParser& app, Command& selected);
// Of `rollout rollback`.
struct RollBackArgs {
  std::string id;
  uint32_t tier = 0;
  bool yes = false;
  bool detach = false;
  bool plan_only = false;
  WaiveArgs waive = {};
  bool revert = false;
  std::string cluster = {};  // instead of `id`: its last upgrade
  bool may_continue = false;
  std::string ends = {};  // as in PlanArgs
  AdminCertificateArgs admin = {};
  bool keep_writes = false, discard_writes = false, accept_loss = false;
};
Exit RollBack(Session& session, const RollBackArgs& args);
void AddRollBackOptions(ArgParser* sub, RollBackArgs& args);
void AddRollBack(ArgParser& app, Command& selected);
// plan, apply, upgrade, restart.
void AddPlans(ArgParser& app, Command& selected);
// `drover cluster adopt`: a plan as well.
void AddAdopt(ArgParser& clusters, Command& selected);
void AddIndexes(ArgParser& app, Command& selected);
void AddRollouts(ArgParser& app, Command& selected);
void AddSnapshots(ArgParser& app, Command& selected);
// restore, prove, delete, prune: parts of `drover snapshot`.
void AddRestores(ArgParser& snapshots, Command& selected);
void AddLeftovers(ArgParser& app, Command& selected);
void AddRehearsals(ArgParser& app, Command& selected);
void AddEvents(ArgParser& app, Command& selected);
void AddLogs(ArgParser& app, Command& selected);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_COMMANDS_H_
