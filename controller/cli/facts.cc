#include "controller/cli/facts.h"

#include <algorithm>
#include <map>

namespace drover::cli {
namespace {

v1::ActionPurpose PurposeOfOlderCommand(const std::string& command) {
  static const std::map<std::string, v1::ActionPurpose> kPurposes = {
      {"drover rollout show ", v1::ACTION_PURPOSE_INSPECT},
      {"drover events ", v1::ACTION_PURPOSE_LIST_EVENTS},
      {"drover snapshot ls ", v1::ACTION_PURPOSE_INSPECT},
      {"drover cluster show ", v1::ACTION_PURPOSE_INSPECT},
      {"drover cluster check ", v1::ACTION_PURPOSE_INSPECT},
      {"drover rollout resume ", v1::ACTION_PURPOSE_CONTINUE},
      {"drover rollout approve ", v1::ACTION_PURPOSE_APPROVE},
      {"drover rollout abort ", v1::ACTION_PURPOSE_ABORT},
      {"drover rollout rollback ", v1::ACTION_PURPOSE_ROLL_BACK},
      {"drover rollout revert ", v1::ACTION_PURPOSE_REVERT},
      {"drover rollout waive-undo ", v1::ACTION_PURPOSE_WAIVE_UNDO},
      {"drover repair ", v1::ACTION_PURPOSE_DIAGNOSE},
      {"drover logs ", v1::ACTION_PURPOSE_READ_LOG}};
  for (const auto& [start, purpose] : kPurposes) {
    if (command.starts_with(start)) return purpose;
  }
  return v1::ACTION_PURPOSE_UNSPECIFIED;
}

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

v1::ActionPurpose PurposeOf(const v1::Action& action, const v1::Rollout& rollout) {
  if (action.has_purpose()) return action.purpose();
  if (action.kind() == v1::ACTION_KIND_SKIP) return v1::ACTION_PURPOSE_SKIP;
  if (action.command() == "drover rollout show " + rollout.id()) return v1::ACTION_PURPOSE_SHOW;
  const v1::ActionPurpose purpose = PurposeOfOlderCommand(action.command());
  const bool has_failed = rollout.pause_cause() == v1::PAUSE_CAUSE_FAILURE;
  return purpose == v1::ACTION_PURPOSE_CONTINUE && has_failed ? v1::ACTION_PURPOSE_RETRY : purpose;
}

v1::ActionPurpose PurposeOf(const v1::AttentionItem& item) {
  return item.has_purpose() ? item.purpose() : PurposeOfOlderCommand(item.command());
}

v1::ActionPurpose PurposeOfNextCommand(const v1::Rollout& rollout, int index) {
  if (rollout.actions_size() == rollout.next_commands_size())
    return PurposeOf(rollout.actions(index), rollout);
  v1::Action action;
  action.set_command(rollout.next_commands(index));
  return PurposeOf(action, rollout);
}

bool HasDowntime(const v1::Plan& plan) {
  if (plan.has_has_downtime()) return plan.has_downtime();
  return plan.strategy() == v1::STRATEGY_FULL ||
         std::ranges::any_of(plan.checks(), [](const v1::CheckResult& check) {
           return check.id() == "P5" && check.verdict() == v1::VERDICT_WARN;
         });
}

bool HasDatabaseFault(const v1::GetControllerResponse& controller) {
  if (controller.fault() == v1::CONTROLLER_FAULT_UNSPECIFIED)
    return controller.problem().starts_with("the database ");
  return controller.fault() == v1::CONTROLLER_FAULT_DATABASE;
}

bool IsAboutHost(const v1::LeftoversUnseen& unseen, const std::string& host) {
  return unseen.has_host() ? unseen.host() == host : unseen.what() == "host " + host;
}

}  // namespace drover::cli
