#include <algorithm>
#include <set>
#include <string>

#include "common/base/quoting.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kPlaceholder[] = "{bootstrap-placeholder}-";

// Nothing takes over from the only cluster manager: an operator says that this is all right.
Finding CheckSoleManager(const CheckInput& in, const std::string& name) {
  const std::vector<std::string>& asked = in.request.members;
  if (!asked.empty() && std::find(asked.begin(), asked.end(), name) == asked.end()) {
    return Pass(name + " is the only cluster-manager node, and is not restarted");
  }
  const std::string evidence =
      name + " is the only cluster-manager node: the cluster is unavailable while it restarts";
  // The plan states the downtime.
  if (in.request.accept_downtime && in.matches.size() == 1) return Pass(evidence);
  if (in.request.accept_downtime)
    return Warn(evidence, "three cluster-manager nodes would avoid this downtime");
  return Block(evidence,
               "to accept the downtime, add --accept-downtime; or run three cluster-manager nodes");
}

// OpenSearch never shrinks a voting configuration below three by itself.
std::string RemoveVote(const std::string& escaped_id) {
  return "POST _cluster/voting_config_exclusions?node_ids=" + escaped_id +
         ", then DELETE _cluster/voting_config_exclusions?wait_for_removal=false";
}

// Of a node that was to vote from the cluster's first start on, and never did: the vote stays kept
// for it, and is missed whenever another voter is away.
Finding NeverCame(const std::string& name) {
  return Block("the voting configuration has a placeholder for " + name +
                   ", which was listed in cluster.initial_cluster_manager_nodes but never joined "
                   "as a cluster manager",
               "start it as a cluster manager, or remove the placeholder: " +
                   RemoveVote("%7Bbootstrap-placeholder%7D-" + UrlWord(name)));
}

Finding RunP5(const CheckInput& in) {
  const ClusterObservation& c = in.world.cluster;
  if (!c.voting_exclusions.empty()) {
    return Block("voting exclusions are set: " + Join(c.voting_exclusions),
                 "find out who set them, then DELETE "
                 "_cluster/voting_config_exclusions?wait_for_removal=false");
  }
  if (std::set<std::string>(c.last_committed_config.begin(), c.last_committed_config.end()) !=
      std::set<std::string>(c.last_accepted_config.begin(), c.last_accepted_config.end())) {
    return Block("the voting configuration is being changed: committed and accepted differ",
                 "wait until it has settled");
  }
  for (const std::string& id : c.last_committed_config) {
    if (id.starts_with(kPlaceholder)) return NeverCame(id.substr(sizeof(kPlaceholder) - 1));
    if (c.NodeWithId(id) == nullptr) {
      return Block(
          "voter " + id + " is not in the cluster",
          "start that node; if it is gone for good, remove its vote: " + RemoveVote(UrlWord(id)));
    }
  }
  if (in.request.strategy == Strategy::kFull) {
    return Pass("in a full-cluster restart, all voting nodes restart together");
  }
  if (const NodeView* sole = c.SoleManager()) return CheckSoleManager(in, sole->name);
  const auto managers = std::count_if(c.nodes.begin(), c.nodes.end(),
                                      [](const NodeView& node) { return node.ManagerEligible(); });
  if (managers == 2) {
    return Pass("2 cluster-manager nodes: the voting node is excluded from voting before it stops");
  }
  const size_t voters = c.last_committed_config.size();
  if (voters < 3) {
    return Block(std::to_string(voters) + " voters of " + std::to_string(managers) +
                     " cluster-manager nodes: stopping one would lose the quorum",
                 "wait until the voting configuration has grown");
  }
  return Pass(std::to_string(voters) + " voters, all present");
}

}  // namespace

Check P5() {
  return {
      .id = "P5",
      .title = "Voting configuration",
      .asks = "GET _cluster/state/metadata: cluster_coordination",
      .not_waivable = "without a quorum, the cluster is unavailable until the voting nodes return",
      .needs_downtime = true,
      .repeat = Repeat::kByStopGate,
      .run = &RunP5};
}

}  // namespace drover::rollout
