// What plan, apply, upgrade, restart and cluster adopt are told on the command line.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_PLAN_ARGS_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_PLAN_ARGS_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/control.h"
#include "controller/cli/search_file.h"

namespace drover::cli {

// The clusters that a command is about where it names no single one.
struct Choice {
  std::string selector;
  bool all = false;
  bool empty() const { return selector.empty() && !all; }
};

// As typed.
struct ResticArgs {
  std::string repository, password_file;
  bool given() const { return !repository.empty() || !password_file.empty(); }
};

// The options that `rehearse` and `upgrade --rehearse` share.
struct RehearsalArgs {
  static constexpr uint32_t kDefaultSample = 2;
  SearchFile searches;
  std::string host, snapshot;
  std::vector<std::string> indices;
  uint32_t sample = kDefaultSample;
  bool all = false;
  bool keep = false;
};

struct PlanArgs {
  v1::RolloutKind kind = v1::ROLLOUT_KIND_UPGRADE;
  std::string cluster;
  Choice choice;  // of `plan` and `cluster check`
  std::string to;
  std::string image;
  std::string strategy;  // empty: the controller chooses
  // Of `restart`: the members; none: all.
  std::vector<std::string> members;
  bool accept_downtime = false;
  // Of `plan -o`.
  std::string out;
  // Of `apply`: a file or an id.
  std::string plan;
  std::vector<std::string> via;
  bool from_files = false;
  bool one_hop = false;
  bool accept_no_return = false;
  bool leave_failed = false;
  bool move_data = false;
  bool rehearse = false;
  RehearsalArgs rehearsal;
  bool unattended = false;
  bool offline = false;          // with `unattended`: the images on the hosts are all that there is
  std::string min_release_age;   // as typed
  std::string min_healthy_time;  // as typed; empty: the cluster's rule
  WaiveArgs waive;               // its reason serves the two below as well
  std::string own_backup;
  bool outside_window = false;
  bool wait_for_window = false;
  bool adopt = false;
  bool backup_only = false;
  ResticArgs restic;
  bool yes = false;
  bool detach = false;
  bool dry_run = false;
  bool may_continue = false;   // --continue
  std::string ends;            // the open rollout that the plan is to end
  uint32_t keep_backups = 0;   // of `upgrade`; 0: all
  std::string max_backup_age;  // as typed; empty: any
};

// As the argument of --waive. Only the CLI knows it.
inline constexpr char kRehearsalWaiver[] = "rehearsal";

v1::CreatePlanRequest RequestOf(const PlanArgs& args);

// INVALID_ARGUMENT says what is wrong with the command itself, whatever the cluster is like.
Status CheckCommand(const PlanArgs& args);

// INVALID_ARGUMENT unless either `cluster` or a choice was given; `command` is "drover plan".
Status CheckWhich(const PlanArgs& args, const std::string& command);

// The check that says why a start would be refused now and not later; null: no such thing.
const v1::CheckResult* ClosedWindow(const v1::Plan& plan);

// " --to 2.19.1", " --from-files" or both; " --image REF" if that is all.
std::string TargetOptions(const PlanArgs& args);

// With which the way goes on, or begins again, whatever has been done of it.
std::string UpgradeCommand(const PlanArgs& args);

// The options, each function a group of them.
void AddSelector(ArgParser* sub, std::string& selector);
// --selector and --all.
void AddChoice(ArgParser* sub, Choice& choice);
void AddTarget(ArgParser* sub, PlanArgs& args);
void AddStrategy(ArgParser* sub, PlanArgs& args);
// --waive, --own-backup and their --reason.
void AddExceptions(ArgParser* sub, PlanArgs& args);
// After AddExceptions.
void AddOutsideWindow(ArgParser* sub, PlanArgs& args);
void AddDryRun(ArgParser* sub, PlanArgs& args);
void AddDowntime(ArgParser* sub, PlanArgs& args);
void AddMinHealthyTime(ArgParser* sub, PlanArgs& args);
void AddStart(ArgParser* sub, PlanArgs& args);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_ROLLOUTS_PLAN_ARGS_H_
