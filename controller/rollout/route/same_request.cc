#include "controller/rollout/route/same_request.h"

#include <algorithm>

#include "common/base/version_range.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::rollout {
namespace {

bool IsInRange(const std::string& range, const std::optional<Version>& from,
               const std::optional<Version>& version) {
  if (!version || !IsVersionRange(range)) return version && version == ParseVersion(range);
  return from && !VersionsInRange({*version}, range, *from).empty();
}

// Whether `request` names only the version, after the nodes have returned from a special build of
// it.
bool LeavesFailedBuild(const Rollout& open, const PlanRequest& request) {
  const Plan& plan = *open.plan;
  if (request.kind != Kind::kUpgrade || !request.image.empty() ||
      request.to_version != plan.Target() || plan.request.image.empty() ||
      !plan.request.final_version.empty() || !IsPausedAfterReturn(open))
    return false;
  // The tag that the version alone stands for has the form of the old one.
  const PlannedMember& node = plan.members.front();
  const auto before = ParseVersionTag(node.from_image), tried = ParseVersionTag(node.to_image);
  return before && tried && before->suffix.empty() && !tried->suffix.empty();
}

}  // namespace

RolloutType TypeOf(const Plan& plan) {
  const PlanRequest& request = plan.request;
  const RolloutFields fields{
      .restores = request.restored.has_value(),
      .repairs = request.repair,
      .reverts = plan.Reverts(),
      .rolls_back = plan.undo.has_value(),
      .backs_up = request.backup_only,
      .drains = request.drain.has_value(),
      .upgrades = plan.ChangesVersion(),
      .has_only_companions = plan.members.empty() && !plan.companions.empty()};
  return fields.Type();
}

bool NamesTarget(const std::string& to, const Plan& plan) {
  const std::string& last = plan.request.final_version;
  const auto has_tag = [&to](const PlannedMember& node) {
    return node.from_image != node.to_image &&
           IsInRange(to, VersionOfTag(node.from_image), VersionOfTag(node.to_image));
  };
  const std::optional<Version> from = ParseVersion(plan.from_version);
  if (!last.empty()) return IsInRange(to, from, ParseVersion(last));
  return IsInRange(to, from, ParseVersion(plan.Target())) ||
         std::ranges::any_of(plan.members, has_tag);
}

bool Fulfills(const Rollout& rollout, const PlanRequest& request) {
  if (LeavesFailedBuild(rollout, request)) return false;
  const Plan& plan = *rollout.plan;
  const PlanRequest& open = plan.request;
  if (request.repair || open.repair) return request.repair && open.repair && !open.restored;
  if (request.kind == Kind::kRollback || plan.undo)
    return request.kind == Kind::kRollback && plan.undo && !plan.Reverts() &&
           !(request.discard_writes && plan.undo->KeepsWrites()) &&
           !(request.accept_loss && plan.undo->goal == WritesGoal::kKeepAll);
  if (open.KeepsContainers() || open.from_files != request.from_files) return false;
  // An upgrade to another image of the running version is planned as a restart.
  if (request.kind == Kind::kUpgrade ? !open.HasTarget() : plan.ChangesVersion()) return false;
  if (!request.to_version.empty() && !NamesTarget(request.to_version, plan)) return false;
  const auto is_planned = [&plan](const std::string& name) {
    return std::ranges::count(plan.members, name, &PlannedMember::name) > 0;
  };
  if (request.members.empty() ? !open.members.empty() && !open.from_files
                              : !std::ranges::all_of(request.members, is_planned))
    return false;
  // Without an image, a restart keeps the one in the files, and an upgrade names only a version.
  if (request.image.empty()) return request.kind == Kind::kUpgrade || open.image.empty();
  return request.image == open.image_pattern ||
         std::ranges::count(plan.members, FillVersion(request.image, plan.Target()),
                            &PlannedMember::to_image) > 0;
}

bool NeedsNewWaiver(const Rollout& open, const PlanRequest& request) {
  const bool is_blocked = HasHold(open, PauseCause::kFailure) &&
                          open.resume_phase == Phase::kRolling &&
                          std::ranges::none_of(open.members, [](const MemberState& node) {
                            return node.failure || node.node.stopped();
                          });
  return std::ranges::any_of(request.waivers, [&](const Waiver& one) {
    return is_blocked || !open.plan->request.Waives(one.check);
  });
}

}  // namespace drover::rollout
