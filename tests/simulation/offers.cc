#include "tests/simulation/offers.h"

#include <algorithm>
#include <map>

#include "controller/api/advice/actions.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/step.h"

namespace drover::simulation {
namespace {

namespace pb = control::v1;
using rollout::Request;
using rollout::Rollout;

std::string RefusalOfRequest(const Rollout& rollout, const pb::Action& action, Time now) {
  static const std::map<pb::ActionKind, Request> kRequests = {
      {pb::ACTION_KIND_PAUSE, Request::kPause},
      {pb::ACTION_KIND_RESUME, Request::kResume},
      {pb::ACTION_KIND_SKIP, Request::kResume},
      {pb::ACTION_KIND_APPROVE, Request::kApprove},
      {pb::ACTION_KIND_ABORT, Request::kAbort}};
  if (!kRequests.contains(action.kind())) return "";
  const rollout::Asked asked{kRequests.at(action.kind()), "operator", "",
                             action.kind() == pb::ACTION_KIND_SKIP ? action.member() : ""};
  const rollout::Transition result = Step(rollout, {now, asked});
  for (const rollout::Record& record : result.records) {
    if (record.kind == "operator.ignored") return record.text;
  }
  return "";
}

// The engine accepts such a skip, and then waits at the gate. One voter can hand over its vote.
std::string RefusalOfGate(const Rollout& rollout, const std::string& skipped,
                          const rollout::ClusterObservation& cluster) {
  std::vector<std::string> voters = cluster.last_committed_config;
  const size_t all = voters.size();
  std::erase_if(voters, [&](const std::string& id) { return cluster.NodeWithId(id) == nullptr; });
  if (rollout.plan->StopsAll() || all < 3 || voters.size() > (all / 2) + 1) return "";
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    const rollout::PlannedMember& node = rollout.plan->members[i];
    const rollout::MemberState& state = rollout.members[i];
    const bool must_stop = state.step == rollout::MemberStep::kPending && !state.skipped &&
                           !state.NewImageRan() && !state.node.renewed();
    const rollout::NodeView* seen = cluster.NodeWithId(node.node_id);
    const bool is_upgraded = rollout.plan->ChangesVersion() && seen != nullptr &&
                             seen->version == rollout.plan->Target();
    if (node.name != skipped && must_stop && !is_upgraded &&
        std::ranges::count(voters, node.node_id) > 0)
      return "the quorum needs " + node.name;
  }
  return "";
}

std::string RefusalOfRollback(const Rollout& upgrade, const pb::Action& action,
                              const rollout::World& world) {
  const auto request = UndoRequest(upgrade, 0, world);
  if (!request.ok()) return Message(request.status());
  const auto plan = MakeUndoPlan(PlanId("rollback"), *request, upgrade,
                                 world.applied_file.value_or(upgrade.plan->spec), world, {});
  if (!plan.ok()) return Message(plan.status());
  if (action.cost().empty()) return "it names no cost";
  const bool promises_no_loss = action.cost().find("loses nothing") != std::string::npos;
  return promises_no_loss && request->tier != 1 ? "it promises no loss, and restores a backup" : "";
}

std::string RefusalOf(const Rollout& rollout, const pb::Action& action, Time now,
                      const rollout::World* world) {
  std::string refusal = RefusalOfRequest(rollout, action, now);
  if (!refusal.empty() || world == nullptr) return refusal;
  if (action.kind() == pb::ACTION_KIND_SKIP)
    return RefusalOfGate(rollout, action.member(), world->cluster);
  if (action.command() == "drover rollout rollback " + rollout.id.str())
    return RefusalOfRollback(rollout, action, *world);
  if (action.command() == "drover rollout revert " + rollout.id.str())
    return Message(rollout::FindRollbackToRevert(rollout.id, {rollout}).status());
  return "";
}

}  // namespace

std::string FindRefusedOffer(const Rollout& rollout, Time now, const rollout::World* world) {
  for (const pb::Action& action : api::ActionsOf(rollout)) {
    if (action.purpose() == pb::ACTION_PURPOSE_UNSPECIFIED)
      return "offered without a purpose: " + action.command();
    if (const std::string why = RefusalOf(rollout, action, now, world); !why.empty())
      return "offered and not accepted: " + action.command() + ": " + why;
  }
  return "";
}

}  // namespace drover::simulation
