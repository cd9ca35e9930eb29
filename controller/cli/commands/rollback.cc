// `drover rollback`: finds a cluster's last upgrade, and does what `rollout rollback` does with it.
#include <algorithm>
#include <set>

#include "controller/cli/commands/commands.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/render/format.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

// False if it ended before it changed anything.
bool HasEffect(const v1::Rollout& upgrade) {
  return !HasEnded(upgrade.state()) || upgrade.state() == v1::ROLLOUT_STATE_SUCCEEDED ||
         std::ranges::count(upgrade.actions(), v1::ACTION_KIND_ROLL_BACK, &v1::Action::kind) > 0;
}

// A paused one is replaced by a new plan instead.
bool IsRunningRollback(const v1::Rollout& rollout) {
  return !rollout.undoes().empty() && rollout.reverts().empty() && !HasEnded(rollout.state()) &&
         rollout.state() != v1::ROLLOUT_STATE_PAUSED;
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
  v1::ListRolloutsRequest request;
  request.set_cluster(cluster);
  const bool attaches = !given.plan_only && !given.detach && given.tier == 0;
  std::set<std::string> undone;
  do {
    v1::ListRolloutsResponse page;
    const grpc::Status status = session.Call(
        session.connection().rollouts(), &v1::RolloutService::Stub::ListRollouts, request, page);
    if (!status.ok()) return session.Fail(status);
    for (const v1::Rollout& rollout : page.rollouts()) {
      if (attaches && IsRunningRollback(rollout)) return AttachToRollback(session, rollout.id());
      undone.insert(rollout.undoes());
      if (rollout.kind() != v1::ROLLOUT_KIND_UPGRADE) continue;
      // The controller says so if it was rolled back already. An earlier one is not meant.
      if (!undone.contains(rollout.id()) && !HasEffect(rollout)) continue;
      RollBackArgs args = given;
      args.id = rollout.id();
      return RollBack(session, args);
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return session.Fail("Drover has not upgraded " + cluster + ", so there is nothing to roll back");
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
}

}  // namespace drover::cli
