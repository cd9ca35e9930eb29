// `drover rollback`: does what `rollout rollback` does, with a cluster's last upgrade.
#include "controller/cli/commands/commands.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/render/format.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

// One that is paused, or cleans up for a pause or an abort, is replaced by a new plan instead.
bool IsRunningRollback(const v1::Rollout& rollout) {
  return !rollout.undoes().empty() && rollout.reverts().empty() && !HasEnded(rollout.state()) &&
         rollout.state() != v1::ROLLOUT_STATE_PAUSED &&
         rollout.state() != v1::ROLLOUT_STATE_RESTORING;
}

Exit AttachToRollback(Session& session, const std::string& id) {
  session.Say("rollback " + id + " has already started; attaching to it");
  const Exit exit = Watch(session, {.id = id});
  return exit == Exit::kRolledBack ? Exit::kOk : exit;
}

Exit RollBackLastUpgrade(Session& session, const RollBackArgs& given) {
  const std::string cluster = local::ClusterNamed(session.local(), given.id);
  if (const grpc::Status found = FindCluster(session, cluster); !found.ok())
    return session.Fail(found);
  if (!given.plan_only && !given.detach && given.tier == 0) {
    v1::ListRolloutsRequest request;
    request.set_cluster(cluster);
    request.set_open_only(true);
    v1::ListRolloutsResponse open;
    const grpc::Status status = session.Call(
        session.connection().rollouts(), &v1::RolloutService::Stub::ListRollouts, request, open);
    if (!status.ok()) return session.Fail(status);
    for (const v1::Rollout& rollout : open.rollouts()) {
      if (IsRunningRollback(rollout)) return AttachToRollback(session, rollout.id());
    }
  }
  RollBackArgs args = given;
  args.id = "/";  // matches nothing; to release 8d5fa22, an empty ID is a prefix of every ID
  args.cluster = cluster;
  return RollBack(session, args);
}

}  // namespace

void AddRollBackOptions(ArgParser* sub, RollBackArgs& args) {
  if (!args.revert) {
    sub->add_option("--tier", args.tier,
                    "1: rebuild nodes from replicas; 2: restore volume backups; 3: restore the "
                    "snapshot into a new cluster (default: the best available)")
        ->type_name("N");
  }
  AddWaive(sub, args.waive);
  sub->add_flag("--plan", args.plan_only, "Only print the plan; start it later with drover apply");
  sub->add_flag("-y,--yes", args.yes, "Do not ask for confirmation");
  sub->add_flag("--detach", args.detach, "Start the rollout without watching it");
}

void AddRollBack(ArgParser& app, Command& selected) {
  auto args = std::make_shared<RollBackArgs>();
  ArgParser* sub =
      app.add_subcommand("rollback", "Roll back the last upgrade, after showing any data loss");
  AddName(sub, "name", args->id, "CLUSTER", "Cluster name");
  AddRollBackOptions(sub, *args);
  OnRun(sub, selected, args, &RollBackLastUpgrade);
  Declare(sub, selected, {.path = local::PathUse::kHistory});
}

}  // namespace drover::cli
