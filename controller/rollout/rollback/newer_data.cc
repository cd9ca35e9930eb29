#include "controller/rollout/rollback/newer_data.h"

#include <algorithm>
#include <string>

#include "common/base/printed_commands.h"

namespace drover::rollout {

bool IsUpgradedAgain(const Rollout& rollback, size_t member, const std::optional<Version>& seen) {
  const Plan& plan = *rollback.plan;
  const MemberState& node = rollback.members[member];
  return HasNewerData(node) || (plan.undo && !plan.Reverts() && !node.aside.empty() &&
                                seen > ParseVersion(plan.TargetOf(plan.members[member])));
}

Status CheckRestoredData(const Rollout& rollout) {
  const Plan& plan = *rollout.plan;
  const auto node = std::ranges::find_if(rollout.members, HasNewerData);
  if (node == rollout.members.end()) return OkStatus();
  const std::string& name = plan.members[static_cast<size_t>(node - rollout.members.begin())].name;
  return FailedPrecondition(
      "rollback " + rollout.id.str() + " cannot continue: " + name +
      " has data of a newer version than " + plan.Target() +
      " again. To replace that data: " + printed::Rollback(plan.spec.name) +
      "; or to leave the nodes as they are: " + printed::Close(rollout.id.str()));
}

}  // namespace drover::rollout
