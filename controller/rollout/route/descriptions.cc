#include "controller/rollout/route/descriptions.h"

#include <algorithm>
#include <cctype>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/route/same_request.h"

namespace drover::rollout {

std::string DescribeStates(const std::vector<const NodeSituation*>& nodes) {
  constexpr size_t kMostStates = 3;
  std::vector<std::string> states;
  states.reserve(nodes.size());
  for (const NodeSituation* node : nodes) states.push_back(node->name + " " + node->state);
  if (states.size() > kMostStates) return std::to_string(states.size()) + " nodes are down. ";
  return states.empty() ? "" : Joined(states, "; ") + ". ";
}

std::string DescribeOpenRollout(const Rollout& open) {
  const Plan& plan = *open.plan;
  std::string type = NounOf(TypeOf(plan));
  type.front() = static_cast<char>(std::toupper(type.front()));
  const Hold* hold = FindHold(open, PauseCause::kOperator);
  const std::string state = open.phase == Phase::kRestoring        ? " is cleaning up"
                            : open.phase != Phase::kPaused         ? " is running"
                            : hold != nullptr && !hold->by.empty() ? " was paused by " + hold->by
                            : HasHold(open, PauseCause::kFailure)  ? " is paused after a failure"
                                                                   : " is paused";
  return type + " " + open.id.str() + (plan.ChangesVersion() ? " to " + plan.Target() : "") +
         state + ".";
}

std::string DescribeWaitOf(const Rollout& open) {
  const auto node =
      std::ranges::find_if(open.members, [](const auto& one) { return one.wait.has_value(); });
  const std::optional<Wait>& wait = node == open.members.end() ? open.wait : node->wait;
  return DescribeOpenRollout(open) + (wait ? " It waits for " + wait->reason + "." : "");
}

std::string DescribeLostHosts(const Situation& now) {
  std::vector<std::string> hosts;
  size_t nodes = 0;
  for (const NodeSituation& node : now.nodes) {
    const std::string& host = node.member.host;
    if (!node.is_enrolled) {
      return "Host " + host + " is not enrolled. If it is gone for good, remove its nodes with " +
             printed::UpdateCluster(now.cluster);
    }
    nodes += node.has_agent ? 0 : 1;
    if (!node.has_agent && std::ranges::count(hosts, host) == 0) hosts.push_back(host);
  }
  const std::string text =
      hosts.size() == 1 ? "The agent of host " + hosts.front() + " is not connected. "
                        : "The agents of hosts " + ListInWords(hosts) + " are not connected. ";
  if (!now.answers && 2 * nodes >= now.nodes.size()) {
    return text + "The cluster needs a quorum first, so start " + ListInWords(hosts) +
           " and drover-agent there.";
  }
  return text + "Decide whether " + (hosts.size() == 1 ? "the host" : hosts.front()) +
         " comes back. If it does, start it and drover-agent. If it is gone for good, " +
         printed::HowToRetire(now.cluster, hosts.front());
}

std::string DescribeNothingToRollBack(const Situation& now) {
  if (const Rollout* attempt = now.EndedAttempt()) {
    return "The upgrade to " + attempt->plan->Target() +
           " has already ended, and has changed nothing." +
           (now.upgrade == nullptr
                ? ""
                : " To undo the one before it: " + printed::RollbackOf(now.upgrade->id.str()));
  }
  const Rollout* last = now.history->LastUpgrade();
  // If its version never stayed on a node, the owner may mean the upgrade before it.
  const Rollout* earlier = last != nullptr && now.upgrade == nullptr && !NewImageRan(*last)
                               ? now.history->LastRestorable(/*only_upgrades=*/true)
                               : nullptr;
  const std::string offer =
      earlier == nullptr ? ""
                         : " To undo the one before it: " + printed::RollbackOf(earlier->id.str());
  return now.cluster + " runs " + now.Oldest().value_or(Version()).ToString() +
         (last != nullptr || now.EndsWithRollback()
              ? "; its last upgrade is already undone." + offer
              : ". Drover has not upgraded it, so it has no backup from just before that version.");
}

}  // namespace drover::rollout
