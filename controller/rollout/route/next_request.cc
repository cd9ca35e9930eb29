#include "controller/rollout/route/next_request.h"

#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/route/same_request.h"

namespace drover::rollout {
namespace {

PlanRequest ForwardRequest(const Plan& plan, Kind kind) {
  const PlanRequest& before = plan.request;
  const bool has_hops = !before.final_version.empty();
  const size_t nodes = plan.spec.members.size();
  PlanRequest request;
  request.cluster = plan.spec.name;
  request.kind = kind;
  request.from_files = before.from_files;
  if (kind == Kind::kUpgrade) request.to_version = has_hops ? before.final_version : plan.Target();
  if (kind == Kind::kRestart) request.members = before.members;
  request.image = has_hops ? before.image_pattern : before.image;
  if (plan.StopsAll() && !before.repair && nodes > 1) request.strategy = Strategy::kFull;
  request.accept_downtime = !plan.downtime_of.empty() || nodes == 1;
  request.accept_no_return = before.accept_no_return && kind == Kind::kUpgrade;
  request.own_backup = before.own_backup;
  request.without_repository = plan.backup == Backup::kColdCopies && before.without_repository;
  return request;
}

std::optional<PlanRequest> RequestWithoutWaivers(const Plan& plan) {
  switch (TypeOf(plan)) {
    case RolloutType::kRollback:
      return RollbackRequest(plan.spec.name);
    case RolloutType::kRepair:
      return plan.request.image.empty() ? RepairRequest(plan.spec.name)
                                        : ForwardRequest(plan, Kind::kUpgrade);
    case RolloutType::kUpgrade:
    case RolloutType::kCompanions:
      return ForwardRequest(plan, Kind::kUpgrade);
    case RolloutType::kRestart:
      return ForwardRequest(plan, plan.request.MovesCompanions() ? Kind::kUpgrade : Kind::kRestart);
    case RolloutType::kRestore:
    case RolloutType::kRevert:
    case RolloutType::kBackup:
    case RolloutType::kDrain:
      break;
  }
  return std::nullopt;
}

}  // namespace

std::optional<PlanRequest> RequestToContinue(const Plan& plan) {
  if (plan.OfService()) return std::nullopt;
  std::optional<PlanRequest> request = RequestWithoutWaivers(plan);
  if (request) request->waivers = plan.request.waivers;
  return request;
}

PlanRequest RollbackRequest(const std::string& cluster) {
  PlanRequest request;
  request.cluster = cluster;
  request.kind = Kind::kRollback;
  return request;
}

PlanRequest RepairRequest(const std::string& cluster) {
  PlanRequest request;
  request.cluster = cluster;
  request.repair = true;
  return request;
}

std::string CommandFor(const PlanRequest& request) {
  const std::string& cluster = request.cluster;
  std::string command = request.repair                    ? printed::Repair(cluster)
                        : request.kind == Kind::kRollback ? printed::Rollback(cluster)
                        : request.kind == Kind::kRestart  ? printed::Restart(cluster)
                        : request.from_files              ? printed::UpgradeFromFiles(cluster)
                                                          : printed::Upgrade(cluster);
  command += printed::Option("--to", request.to_version) +
             printed::Option("--image", request.image) +
             printed::Option("--members", Joined(request.members, ","));
  if (request.strategy == Strategy::kFull) command += " --strategy full";
  if (request.without_repository) command += " --strategy rolling";
  if (request.accept_downtime) command += " --accept-downtime";
  if (request.accept_no_return) command += " --accept-no-return";
  // A command has one reason for all of these.
  std::string reason;
  if (request.own_backup) {
    command += printed::Option("--own-backup", request.own_backup->name);
    reason = request.own_backup->reason;
  }
  std::vector<std::string> checks;
  for (const Waiver& waiver : request.waivers) {
    checks.push_back(waiver.check);
    reason = waiver.reason;
  }
  return command + printed::Waivers(checks, reason);
}

}  // namespace drover::rollout
