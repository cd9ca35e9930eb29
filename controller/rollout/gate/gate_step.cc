// The gate of a batch: who may stop now, who is down already and only has to come up, who has come
// up meanwhile (opensearch.md M1 step 6, section 5).
#include <algorithm>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/rollout/backups/linking.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/booting_node.h"
#include "controller/rollout/health/retrying.h"
#include "controller/rollout/health/started_node.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/goals.h"
#include "controller/rollout/planning/gates.h"

namespace drover::rollout {
namespace {

// How long a whole batch is waited for where some of it could go.
constexpr Millis kPatience{60'000};
// Of the agents of a cluster one in so many may be away while members of other hosts stop.
constexpr size_t kOneIn = 10;

struct GateGroups {
  std::vector<int> upgraded, down, up;
};

GateGroups GroupBy(const Engine& e, const std::vector<int>& batch, const World& world) {
  GateGroups groups;
  for (int i : batch) {
    if (NodeOf(e, i, world.cluster.nodes) == nullptr) {
      groups.down.push_back(i);
    } else if (IsDone(e, i, world)) {
      groups.upgraded.push_back(i);
    } else {
      groups.up.push_back(i);
    }
  }
  return groups;
}

// Nothing is lost by bringing up what is down. Where it was not this rollout that stopped it, what
// is left of its container is stopped first. So it is before a hold or work on its volume:
// `stopped` does not prove that a stop was carried out, and without one the restart policy may
// start the container. Such a node may be starting, and serve when its stop arrives, so its hooks
// run too.
void PassDown(Engine& e, const std::vector<int>& group) {
  if (LacksItsOnlyBackup(e))
    return Pause(e, NamesOf(e, group) +
                        " is down, and the volume backups need every node: start it, then resume");
  const auto ours = [&e](int i) {
    const MemberState& m = e.member(i);
    // Compose would leave it running, without the owner's fix of a mounted file.
    const bool was_left_running =
        AwaitsRetry(m) && e.plan().ChangesVersion() && m.node.renewed() && !m.crashed;
    return m.node.stopped() && !was_left_running && StepAfterStop(e, i) > MemberStep::kCopy;
  };
  const bool of_cluster = !e.plan().OfService() && !e.plan().StopsAll();
  if (of_cluster && !std::ranges::all_of(group, ours) && RunsHooksAtGate(e, group)) return;
  for (int i : group) {
    e.Say("member.down", e.planned(i).name + " is already down and is started first", i);
    e.EnterStep(i, ours(i) ? StepAfterStop(e, i) : MemberStep::kStop);
  }
}

bool IsLeft(const MemberState& member) {
  return !member.skipped && member.step != MemberStep::kDone;
}

// Whoever waits for a member whose agent is away for long goes first: the others of its batch, then
// the next batch. Cluster managers stay the last.
std::optional<verdict::Reorder> OrderWithoutAgents(const Engine& e, const std::vector<int>& batch) {
  if (!HasWaitedLong(e)) return std::nullopt;
  verdict::Reorder order;
  for (int i : batch) (e.Lost(e.planned(i).host) ? order.later : order.first).push_back(i);
  if (!AgentsAreThere(e, order.first).holds) return std::nullopt;
  if (!order.first.empty()) return order;
  const std::vector<int> left = BatchesLeft(e);
  if (left.empty() || left.front() < e.r().batch) return std::nullopt;
  const std::vector<int> next = MembersLeft(e, left.front());
  if (std::any_of(next.begin(), next.end(), [&e](int i) { return IsManager(e.planned(i)); })) {
    return std::nullopt;
  }
  return verdict::Reorder{.batch = left.front(),
                          .text = NamesOf(e, batch) +
                                  " goes later, as its agent is not connected; " +
                                  NamesOf(e, next) + " is next",
                          .fields = {{"order", NamesOf(e, next)}}};
}

}  // namespace

std::vector<NodeView> Missing(const Engine& e, const ClusterObservation& cluster) {
  std::vector<NodeView> missing;
  const auto add = [&](const PlannedMember& member) {
    if (e.r().WasRemoved(member)) return;
    NodeView node;
    node.id = member.node_id;
    node.name = member.name;
    node.roles = member.roles;
    missing.push_back(std::move(node));
  };
  for (int i = 0; i < e.members(); ++i) {
    if (NodeOf(e, i, cluster.nodes) == nullptr) add(e.planned(i));
  }
  for (const PlannedMember& member : e.plan().others) {
    if (NodeOf(member, cluster.nodes) == nullptr) add(member);
  }
  return missing;
}

void PassUpgraded(Engine& e, const std::vector<int>& group) {
  for (int i : group) {
    MarkUpgraded(e, i);
    e.Say("member.upgraded",
          e.planned(i).name + (e.plan().ChangesVersion() ? " runs " + e.plan().Target() + " already"
                                                         : " was restarted already"),
          i);
    e.EnterStep(i, e.plan().OfService() ? MemberStep::kJoined : MemberStep::kThaw);
    // Whoever made it: it has to serve.
    if (e.plan().OfService()) e.member(i).container.clear();
  }
}

// Nothing is frozen or stopped while the agent of a member that is to stop is away, or more than a
// few of the others: their hosts could not be helped, and they may obey another controller now. An
// agent is connected to one, so of two controllers that run the same rollout at most one passes a
// gate. Of a hundred hosts one is always away.
GateVerdict AgentsAreThere(const Engine& e, const std::vector<int>& stopping) {
  std::set<std::string> hosts, away, needed;
  for (int i = 0; i < e.members(); ++i) {
    if (e.r().members[static_cast<size_t>(i)].skipped) continue;
    const std::string& host = e.planned(i).host;
    hosts.insert(host);
    if (!e.Lost(host)) continue;
    away.insert(host);
    if (std::find(stopping.begin(), stopping.end(), i) != stopping.end()) needed.insert(host);
  }
  GateVerdict verdict;
  for (const std::string& host : away.size() * kOneIn > hosts.size() ? away : needed) {
    verdict.reasons.push_back("the agent of " + host + " is not connected");
  }
  verdict.holds = verdict.reasons.empty();
  return verdict;
}

RuleVerdict ClusterAnswers(const StopGate& gate) {
  if (gate.world.cluster_error.empty()) return verdict::Pass{};
  return verdict::WaitForAnswer{};
}

bool PausesOfSilence(Engine& e, const std::string& error) {
  if (!e.Stalled(e.rules().recover_stall)) return false;
  e.r().resume_phase = Phase::kRolling;
  Pause(e, "the cluster gave no answer, or refused, for " +
               FormatDuration(e.rules().recover_stall) + ": " + error);
  return true;
}

void LookAtSoleManager(Engine& e, const std::vector<int>& batch) {
  // It would go the whole way alone, its volume copied and its image set while the others serve.
  if (e.plan().StopsAll()) return;
  for (int i : batch) {
    // A node that the rollout stopped may be the one behind the only endpoint.
    const bool may_be_down = e.member(i).node.stopped() || AwaitsRetry(e.member(i));
    if ((!TakesClusterDown(e.plan(), i) && !may_be_down) || e.Busy(i)) continue;
    InspectNode(e, i);
  }
}

void OnGateContainer(Engine& e, int i, const ContainerSeen& seen) {
  if (!seen.connected || !AgentsAreThere(e, e.Batch()).holds) return;
  const bool has_ended =
      !seen.container || IsDown(*seen.container) || seen.container->state == "created";
  // A failed node may be the reason why the cluster cannot be asked.
  const health::Cause cause = health::JudgeNode(FactsOfStarted(e, i, seen.container)).cause;
  const bool serves_nobody = cause == health::Cause::kHangs ||
                             (cause == health::Cause::kUnreachable && e.r().NodeCount() == 1);
  const bool restarts = !has_ended && AwaitsRetry(e.member(i)) && (seen.outdated || serves_nobody);
  if (!has_ended && !restarts) return;
  if (restarts) e.member(i).node.FoundRunning();
  e.Drop(kOwnSlot);
  WorkOnlyOn(e, e.Batch(), {i});
  e.r().progress_at.reset();
  PassDown(e, {i});
}

std::string NamesOf(const Engine& e, const std::vector<int>& members) {
  return Joined(members, ", ", [&e](int i) { return e.planned(i).name; });
}

bool EnsureGroup(Engine& e) {
  while (e.r().batch < e.plan().batches) {
    if (!e.Batch().empty()) return true;
    bool held = false;
    for (int i = 0; i < e.members(); ++i) {
      if (e.planned(i).batch != e.r().batch) continue;
      held = held || (e.member(i).held && !e.member(i).skipped);
      e.member(i).held = false;
    }
    if (held) continue;
    ++e.r().batch;
    e.r().rolling.rerouted = false;
  }
  if (const std::vector<int> put_off = BatchesLeft(e); !put_off.empty()) {
    e.r().batch = put_off.front();
    return true;
  }
  if (OweCompanions(e)) return false;
  e.r().resume_phase = Phase::kFinishing;
  e.Enter(Phase::kFinishing);
  return false;
}

void WorkOnlyOn(Engine& e, const std::vector<int>& batch, const std::vector<int>& group) {
  for (int i : batch) {
    e.member(i).held = std::find(group.begin(), group.end(), i) == group.end();
  }
}

std::vector<int> BatchesLeft(const Engine& e) {
  std::set<std::pair<bool, int>> left;
  for (int i = 0; i < e.members(); ++i) {
    const int batch = e.planned(i).batch;
    const bool is_left = IsLeft(e.r().members[static_cast<size_t>(i)]);
    if (is_left && batch != e.r().batch) left.emplace(batch < e.r().batch, batch);
  }
  std::vector<int> batches;
  batches.reserve(left.size());
  for (const auto& [put_off, batch] : left) batches.push_back(batch);
  return batches;
}

std::vector<int> MembersLeft(const Engine& e, int batch) {
  std::vector<int> members;
  for (int i = 0; i < e.members(); ++i) {
    const bool is_left = IsLeft(e.r().members[static_cast<size_t>(i)]);
    if (is_left && e.planned(i).batch == batch) members.push_back(i);
  }
  return members;
}

bool HasWaitedLong(const Engine& e) {
  return e.r().wait && e.now() - e.r().wait->since >= kPatience;
}

RuleVerdict AgentsAreConnected(const StopGate& gate) {
  const GateVerdict agents = AgentsAreThere(gate.e, gate.batch);
  if (!agents.holds && gate.first_pass) {
    if (const auto order = OrderWithoutAgents(gate.e, gate.batch)) return *order;
  }
  return Require(agents);
}

// Nodes that are upgraded or down already go first, without a gate.
RuleVerdict NodesNeedAStop(const StopGate& gate) {
  const GateGroups groups = GroupBy(gate.e, gate.batch, gate.world);
  if (!gate.first_pass || groups.up.size() == gate.batch.size()) return verdict::Pass{};
  const Time since = gate.e.r().wait ? gate.e.r().wait->since : gate.e.now();
  for (const int i : groups.down) {
    if (!groups.upgraded.empty()) break;
    if (const std::string why = WhyAwaitBoot(gate.e, i, gate.world, since); !why.empty())
      return verdict::Wait{{why}};
  }
  return verdict::DoFirst{[groups, &gate](Engine& e) {
    WorkOnlyOn(e, gate.batch, groups.upgraded.empty() ? groups.down : groups.upgraded);
    e.r().progress_at.reset();
    PassUpgraded(e, groups.upgraded);
    if (groups.upgraded.empty()) PassDown(e, groups.down);
  }};
}

}  // namespace drover::rollout
