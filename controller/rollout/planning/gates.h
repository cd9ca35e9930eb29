// Conditions that must hold before the next step, each with its reason where it does not
// (opensearch.md section 5, R1–R4, and section 4b, M1 step 16).
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_GATES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_GATES_H_

#include <set>
#include <string>
#include <vector>

#include "controller/model/observation.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

struct GateVerdict {
  bool holds = true;
  std::vector<std::string> reasons;  // a sentence each; empty where it holds
  // Why copies that are missing are not missed, a sentence for each reason.
  std::vector<std::string> explained;
  bool loses_quorum = false;  // one of the reasons, R3
};

// What a gate lets pass because the plan says so.
struct Allowances {
  // Nothing can take over from the only cluster manager, or the only data node: accepted.
  bool downtime = false;
  std::vector<HomelessReplicas> homeless;
  int min_copies = 1;  // of each shard, that stay started where several members stop
};

// Why the nodes of a role that are left could not take over the load of several that stop (R6);
// empty: they could, or it is not known. `load`: percent of a node, of all that are there.
std::string OverloadReason(const std::string& role, double load, int left);

// Cluster managers that may be away at once: one, and several only where one more than the majority
// of the voters is left. `missing`: those that are away already.
int MostVotersAway(const ClusterObservation& cluster, const std::vector<NodeView>& missing);

// Whether the nodes with these ids may be down together now: every shard they hold has a started
// copy elsewhere and owes no recovery (R1, R2; P16 judges shards that cannot have a second copy),
// the quorum survives (R3), no role loses its last node, or half of them to several (R4), and the
// others can take over the load of several (R6).
// Nodes that are down already count as down: `missing` are those that belong to the cluster and are
// not in it (id, name and roles are read).
GateVerdict MayStop(const ClusterObservation& cluster, const std::set<std::string>& node_ids,
                    const std::vector<NodeView>& missing = {}, const Allowances& allowed = {});

// Then replicas are always unassigned, and yellow is the cluster's normal state.
bool HasOneDataNode(const ClusterObservation& cluster);

// Whether the cluster is whole again: green, or yellow with nothing moving and no node that could
// take what is unassigned (shard_copies.h). Search replicas are awaited too, and named apart.
// Shards that were red before the rollout are not awaited (IsStillRed).
GateVerdict HasRecovered(const ClusterObservation& cluster,
                         const std::vector<HomelessReplicas>& homeless = {},
                         const std::vector<NodeView>& missing = {});

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_GATES_H_
