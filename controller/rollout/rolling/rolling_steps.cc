// A rolling upgrade or restart: the cluster keeps its quorum and a copy of every shard.
#include "controller/rollout/rolling/rolling_steps.h"
#include <algorithm>
#include <set>
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/majors.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/gate/repeated_checks.h"
#include "controller/rollout/health/retrying.h"
#include "controller/rollout/health/watching.h"
#include "controller/rollout/planning/grouping.h"
#include "controller/rollout/returning/return_to_service.h"
#include "controller/rollout/rolling/new_shards.h"

namespace drover::rollout {
namespace {

Allowances AllowancesFor(const Engine& e, const std::vector<int>& stopping) {
  Allowances allowed;
  allowed.homeless = e.plan().homeless;
  allowed.min_copies = e.rules().min_copies;
  allowed.downtime = std::any_of(stopping.begin(), stopping.end(),
                                 [&](int i) { return TakesClusterDown(e.plan(), i); });
  return allowed;
}

std::set<std::string> NodeIds(const Engine& e, const std::vector<int>& members,
                              const ClusterObservation& cluster) {
  std::set<std::string> ids;
  for (int i : members) {
    if (const NodeView* node = NodeOf(e, i, cluster.nodes)) ids.insert(node->id);
  }
  return ids;
}

// While copies are on their way the whole batch is waited for, but not for long.
bool WaitsForAll(const Engine& e, const ClusterObservation& cluster) {
  const HealthView& health = cluster.health;
  const bool moves = health.initializing + health.relocating + health.in_flight_fetch > 0;
  return moves && !HasWaitedLong(e);
}

// Some of a batch that may not stop as a whole, as the cluster has changed since the plan; none
// where the batch is still waited for. The others follow.
std::vector<int> ThoseThatMay(const Engine& e, const std::vector<int>& stopping,
                              const ClusterObservation& cluster) {
  if (WaitsForAll(e, cluster)) return {};
  std::vector<PlannedMember> planned;
  planned.reserve(stopping.size());
  for (int i : stopping) planned.push_back(e.planned(i));
  Rules rules = e.rules();
  rules.whole_zones = true;  // the plan has counted them
  const Neighbours all(cluster, rules, planned, Missing(e, cluster), e.plan().homeless);
  Grouping grouping(all);
  const int batch = grouping.Open();
  std::vector<int> may;
  for (int i = 0; i < static_cast<int>(stopping.size()); ++i) {
    if (!grouping.IsFree(i) || !grouping.WhyNot(batch, i).rule.empty()) continue;
    grouping.Join(batch, i);
    may.push_back(stopping[static_cast<size_t>(i)]);
  }
  return MayStopNow(e, may, cluster).holds ? may : std::vector<int>();
}

// An old node cannot hold a replica of a primary on a new one. So new nodes that get another image
// may have to wait until the next one is upgraded.
bool IsAheadOfOthers(const Engine& e, const std::vector<int>& batch,
                     const ClusterObservation& cluster) {
  const auto is_new = [&](int i) {
    const NodeView* node = NodeOf(e, i, cluster.nodes);
    return node != nullptr && ParseVersion(node->version) > LowestVersion(cluster);
  };
  return !e.plan().undo && std::ranges::all_of(batch, is_new);
}

// Each stop of the elected cluster manager costs an election: whoever that is by now goes last of
// those that are left, and on its own.
RuleVerdict ElectedGoesLast(const StopGate& gate) {
  const Engine& e = gate.e;
  const std::vector<int>& stopping = gate.batch;
  const ClusterObservation& cluster = gate.world.cluster;
  const auto elected = std::find_if(stopping.begin(), stopping.end(), [&](int i) {
    const NodeView* node = NodeOf(e, i, cluster.nodes);
    return node != nullptr && node->id == cluster.manager_node_id;
  });
  if (elected == stopping.end() || AwaitsRetry(e.member(*elected))) return verdict::Pass{};
  std::vector<int> left = BatchesLeft(e);
  // Those would hand the turn back.
  std::erase_if(left, [&](int batch) {
    const std::vector<int> nodes = MembersLeft(e, batch);
    return batch < e.r().batch && IsAheadOfOthers(e, nodes, cluster) &&
           !MayStopNow(e, nodes, cluster).holds;
  });
  std::vector<int> others = MembersLeft(e, e.r().batch);
  std::erase(others, *elected);
  // A drained host goes down as a whole.
  if (left.empty() && (others.empty() || e.plan().request.drain)) return verdict::Pass{};
  std::string order;
  for (const int batch : left) order += NamesOf(e, MembersLeft(e, batch)) + ", ";
  const std::string& name = e.planned(*elected).name;
  order += (others.empty() ? "" : NamesOf(e, others) + ", ") + name;
  verdict::Reorder reorder{
      .text = name + " is the elected cluster manager by now and goes last; the order is " + order,
      .fields = {{"elected", name}, {"order", order}}};
  if (left.empty()) {
    reorder.first = others;
    reorder.later = {*elected};
  } else {
    reorder.batch = left.front();
  }
  return reorder;
}

std::optional<verdict::Reorder> AfterNextBatch(const StopGate& gate) {
  const Engine& e = gate.e;
  const ClusterObservation& cluster = gate.world.cluster;
  const std::vector<int> left = BatchesLeft(e);
  if (left.empty() || left.front() < e.r().batch || WaitsForAll(e, cluster) ||
      !IsAheadOfOthers(e, gate.batch, cluster) ||
      !MayStopNow(e, MembersLeft(e, left.front()), cluster).holds)
    return std::nullopt;
  const std::string next = NamesOf(e, MembersLeft(e, left.front()));
  return verdict::Reorder{.batch = left.front(),
                          .text = NamesOf(e, gate.batch) +
                                  " goes later, as no old node can hold its replicas; " + next +
                                  " is next",
                          .fields = {{"order", next}}};
}

RuleVerdict KeepsCopiesAndQuorum(const StopGate& gate) {
  const Engine& e = gate.e;
  const ClusterObservation& cluster = gate.world.cluster;
  const GateVerdict safe = MayStopNow(e, gate.batch, cluster);
  if (safe.holds || !gate.first_pass) return Require(safe);
  if (gate.batch.size() > 1 && !e.plan().request.drain) {  // a host goes down as a whole
    if (const std::vector<int> some = ThoseThatMay(e, gate.batch, cluster); !some.empty()) {
      return verdict::Pass{some};
    }
  }
  if (const auto later = safe.loses_quorum ? std::nullopt : AfterNextBatch(gate)) return *later;
  const bool only_quorum = safe.loses_quorum && safe.reasons.size() == 1;
  const std::string node =
      only_quorum ? VoteToMove(e, cluster, NodeIds(e, gate.batch, cluster)) : "";
  if (node.empty()) return Require(safe);
  if (ExcludesAnother(e, node)) return verdict::DoFirst{ClearExclusions};
  return verdict::DoFirst{[node](Engine& engine) { MoveVote(engine, node); }};
}

// Somebody else has upgraded a node since the last inspection of its host. Its data counts as new,
// and the next observation shows its image and its files.
RuleVerdict NoNodeWasUpgradedMeanwhile(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!e.plan().ChangesVersion() || e.plan().undo) return verdict::Pass{};
  for (const int i : gate.batch) {
    const NodeView* node = NodeOf(e, i, gate.world.cluster.nodes);
    if (node == nullptr || node->version != e.plan().Target() || e.member(i).NewImageRan())
      continue;
    return verdict::DoFirst{[i, &gate](Engine& engine) {
      engine.member(i).node.NewImageSeen();
      engine.r().progress_at.reset();
      for (const int other : gate.batch) engine.EnterStep(other, MemberStep::kPending);
    }};
  }
  return verdict::Pass{};
}

void RecordSettingsAtGate(Engine& e, const StopGate& gate) {
  if (e.plan().undo) RecordSettings(e, gate.world.cluster);
  if (gate.first_pass) ClaimNodeExclusion(e, gate.world.cluster);
}

constexpr GateRule kRollingGate[] = {{"cluster", ClusterAnswers},
                                     {"settings", nullptr, RecordSettingsAtGate},
                                     {"agents", AgentsAreConnected},
                                     {"node versions", NoNodeWasUpgradedMeanwhile},
                                     {"node state", NodesNeedAStop},
                                     {"started nodes", StartedNodesAreHealthy},
                                     {"elected cluster manager last", ElectedGoesLast},
                                     {"preflight checks", ChecksStillPass},
                                     {"snapshot", SnapshotStillExists},
                                     {"shard copies and quorum", KeepsCopiesAndQuorum},
                                     {"last endpoint", AnotherEndpointAnswers},
                                     {"point of no return", NoReturnIsAccepted, AnnounceNoReturn}};

}  // namespace

GateVerdict MayStopNow(const Engine& e, const std::vector<int>& stopping,
                       const ClusterObservation& cluster) {
  return MayStop(cluster, NodeIds(e, stopping, cluster), Missing(e, cluster),
                 AllowancesFor(e, stopping));
}

Steps RollingSteps() {
  const auto preflight = [](const Plan& plan, const World& world) {
    return RunChecks(plan.request, plan.spec, world);
  };
  return {.preflight = preflight,
          .begin = BeginWithBackup,
          .check_images = CheckNewImages,
          .gate = kRollingGate,
          .may_begin = [](const Engine&, int) { return true; },
          .left = {AskWhetherLeft, LookAtLingering},
          .joined = {AskWhetherJoined, OnJoinContainer},
          .on_failure = DescribeReturn,
          .finish = AdvanceFinishing,
          .on_final_observation = OnFinishingObserved,
          .report = ReportComparison};
}

}  // namespace drover::rollout
