#include "controller/cli/rollout_type.h"

namespace drover::cli {
namespace {

template <typename PlanOrRollout>
RolloutFields TypeFieldsOf(const PlanOrRollout& one) {
  return {.repairs = one.repair(),
          .reverts = !one.reverts().empty(),
          .rolls_back = one.kind() == v1::ROLLOUT_KIND_ROLLBACK,
          .backs_up = one.backup_only(),
          .upgrades = one.kind() == v1::ROLLOUT_KIND_UPGRADE,
          .has_only_companions = one.members().empty() && !one.companions().empty()};
}

}  // namespace

RolloutType TypeOf(const v1::Plan& plan) { return TypeFieldsOf(plan).Type(); }

RolloutType TypeOf(const v1::Rollout& rollout) {
  RolloutFields fields = TypeFieldsOf(rollout);
  fields.restores = rollout.restores_backup();
  fields.drains = rollout.has_drain();
  return fields.Type();
}

}  // namespace drover::cli
