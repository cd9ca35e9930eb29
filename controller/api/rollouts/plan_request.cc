#include "controller/api/rollouts/plan_request.h"
#include "common/base/printed_commands.h"
#include "common/base/version_range.h"
#include "controller/api/convert/convert.h"

namespace drover::api {

StatusOr<rollout::PlanRequest> ReadPlanRequest(const Caller& caller,
                                               const pb::CreatePlanRequest& request) {
  rollout::PlanRequest plan;
  plan.cluster = request.cluster();
  plan.to_version = request.to_version();
  plan.image = request.image();
  plan.adopt = request.adopt();
  plan.from_files = request.from_files();
  plan.accept_downtime = request.accept_downtime();
  plan.members.assign(request.members().begin(), request.members().end());
  plan.follow_path = request.follow_path() && !plan.adopt;
  plan.accept_no_return = request.accept_no_return();
  plan.wait_for_window = request.wait_for_window();
  plan.via.assign(request.via().begin(), request.via().end());
  if (request.kind() == pb::ROLLOUT_KIND_RESTART) {
    plan.kind = rollout::Kind::kRestart;
    if (!plan.to_version.empty() && !plan.image.empty()) {
      return InvalidArgument("a restart keeps the version: omit to_version, or plan an upgrade");
    }
  } else if (request.kind() == pb::ROLLOUT_KIND_ROLLBACK) {
    return InvalidArgument("a rollback is planned from the rollout that it undoes: run " +
                           printed::RollbackOf("ID"));
  } else if (request.kind() != pb::ROLLOUT_KIND_UPGRADE) {
    return InvalidArgument("the kind of rollout is missing: expected upgrade or restart");
  }
  if (request.strategy() == pb::STRATEGY_FULL) plan.strategy = rollout::Strategy::kFull;
  plan.any_strategy = request.strategy() == pb::STRATEGY_UNSPECIFIED;
  plan.without_repository = request.without_repository();
  plan.leave_failed = request.leave_failed();
  plan.backup_only = request.backup_only();
  plan.unattended = request.unattended();
  if (!request.ends().empty()) plan.takeover = rollout::Takeover{request.ends()};
  if (request.has_min_healthy_time()) {
    const auto& time = request.min_healthy_time();
    if (time.seconds() < 0 || time.nanos() < 0 ||
        std::chrono::seconds(time.seconds()) > std::chrono::hours(168))
      return InvalidArgument("the minimum healthy time must be between 0s and 168h");
    plan.min_healthy_time = ToMillis(time);
  }
  constexpr std::chrono::days kLongestReleaseAge{3650};
  if (const auto& age = request.min_release_age();
      age.seconds() < 0 || age.nanos() < 0 ||
      std::chrono::seconds(age.seconds()) > kLongestReleaseAge)
    return InvalidArgument("the minimum release age must be between 0s and 3650d");
  plan.min_release_age = ToMillis(request.min_release_age());
  plan.waivers = WaiversOf(request, caller.name);
  if (!request.own_backup().empty()) {
    plan.own_backup =
        rollout::OwnBackup{request.own_backup(), request.own_backup_reason(), caller.name};
  }
  if (!plan.waivers.empty() || plan.own_backup) {
    DROVER_RETURN_IF_ERROR(Authorize(caller, "RolloutService/WaiveCheck"));
  }
  return plan;
}

Status CheckTargetOfSeveral(const rollout::PlanRequest& wanted) {
  const std::string& to = wanted.to_version;
  const bool valid = to.empty() ? wanted.from_files || !wanted.image.empty()
                                : rollout::ParseVersion(to) || IsVersionRange(to);
  return valid ? OkStatus() : InvalidArgument(NotATarget(to));
}

void WritePlanRequest(const rollout::Plan& plan, pb::GetPlanResponse* out) {
  const rollout::PlanRequest& asked = plan.request;
  const auto add_waivers = [&asked](auto* to) {
    for (const rollout::Waiver& waiver : asked.waivers) {
      to->add_waive(waiver.check);
      to->set_waive_reason(waiver.reason);
    }
    if (asked.takeover) to->set_ends(asked.takeover->rollout);
  };
  if (plan.undo) {
    pb::RollBackRolloutRequest* const rollback = out->mutable_rollback();
    rollback->set_id(plan.Reverts() ? plan.undo->reverts : plan.undo->rollout);
    rollback->set_revert(plan.Reverts());
    if (asked.discard_writes) rollback->set_discard_writes(true);
    if (asked.accept_loss) rollback->set_accept_loss(true);
    // The planned tier, because another one could lose more data.
    if (!plan.Reverts()) rollback->set_tier(static_cast<uint32_t>(plan.undo->tier));
    return add_waivers(rollback);
  }
  pb::CreatePlanRequest* const request = out->mutable_request();
  request->set_cluster(plan.spec.name);
  const bool upgrade = plan.ChangesVersion() || asked.from_files;
  request->set_from_files(asked.from_files);
  request->set_kind(upgrade ? pb::ROLLOUT_KIND_UPGRADE : pb::ROLLOUT_KIND_RESTART);
  request->set_strategy(plan.StopsAll() ? pb::STRATEGY_FULL : pb::STRATEGY_ROLLING);
  if (upgrade)
    request->set_to_version(asked.final_version.empty() ? asked.to_version : asked.final_version);
  request->set_image(asked.image_pattern.empty() ? asked.image : asked.image_pattern);
  request->set_adopt(asked.adopt);
  // From files, the planner selected the members.
  if (!asked.from_files)
    for (const std::string& member : asked.members) request->add_members(member);
  request->set_accept_downtime(asked.accept_downtime);
  request->set_follow_path(asked.follow_path);
  for (const std::string& version : asked.via) request->add_via(version);
  request->set_accept_no_return(asked.accept_no_return);
  request->set_wait_for_window(asked.wait_for_window);
  if (asked.without_repository) request->set_without_repository(true);
  request->set_leave_failed(asked.leave_failed);
  request->set_backup_only(asked.backup_only);
  request->set_unattended(asked.unattended);
  if (asked.min_healthy_time) ToProto(*asked.min_healthy_time, request->mutable_min_healthy_time());
  if (asked.min_release_age > Millis(0))
    ToProto(asked.min_release_age, request->mutable_min_release_age());
  add_waivers(request);
  if (asked.own_backup) {
    request->set_own_backup(asked.own_backup->name);
    request->set_own_backup_reason(asked.own_backup->reason);
  }
}

}  // namespace drover::api
