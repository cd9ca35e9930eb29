#include "controller/rollout/repair/serving_advice.h"

#include <algorithm>
#include "common/base/words.h"
#include "common/health/node_log.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::rollout {
namespace {

// The end of the last line that names the voting configuration, from that phrase on.
std::string VotersInLog(const std::vector<std::string>& log) {
  for (auto line = log.rbegin(); line != log.rend(); ++line) {
    for (const char* phrase :
         {"does not have quorum in voting configuration", "an election requires"}) {
      const size_t at = line->find(phrase);
      if (at != std::string::npos) return line->substr(at, line->find_first_of("]}", at) - at + 1);
    }
  }
  return "";
}

std::string WhereIs(const DiagnosedNode& node, const std::string& setting) {
  return node.LocationOf(setting).empty() ? "" : " in " + node.LocationOf(setting);
}

const ServiceView* RunningService(const World& world, const MemberSpec& member) {
  const ServiceView* service = world.Service(member.host, member.project, member.service);
  const bool runs =
      service != nullptr && service->container && service->container->state == "running";
  return runs ? service : nullptr;
}

// Until then, a node that waits for an election has no fault.
bool IsFirstElectionOver(const ClusterSpec& spec, const World& world) {
  return std::ranges::none_of(spec.members, [&world](const MemberSpec& member) {
    const ServiceView* service = RunningService(world, member);
    return service != nullptr &&
           world.at - service->container->started_at < std::chrono::minutes(2);
  });
}

}  // namespace

std::optional<Advice> AdviceForLostQuorum(const DiagnosedNode& node,
                                          const std::vector<std::string>& log) {
  const std::string voters = VotersInLog(log);
  const bool lacks_discovery =
      health::ContainsAny(health::RootCause(log), {"default discovery settings are unsuitable"});
  if (voters.empty() && !lacks_discovery) return std::nullopt;
  std::vector<std::string> volumes;
  for (const UnusedVolume& one : node.facts().unused_volumes) {
    const bool may_vote = voters.empty() ? one.name.starts_with(node.member.project + "_")
                                         : voters.find(one.node_id) != std::string::npos;
    if (may_vote && !one.node_id.empty() && one.node_id != node.facts().node_id)
      volumes.push_back("the unused volume " + one.name + " has the data of node " + one.node_id);
  }
  if (voters.empty() && volumes.empty()) {
    return Advice{"Set discovery.type=single-node for " + node.member.service +
                  " if it has always been the only node. Otherwise set discovery.seed_hosts to the "
                  "other nodes."};
  }
  const std::string single_node = WhereIs(node, "discovery.type");
  return Advice{
      (voters.empty()
           ? node.name +
                 " has no discovery settings, and its data may belong to a cluster with other nodes"
           : node.name +
                 " has no quorum: its data belongs to a cluster that elects its cluster manager "
                 "with the vote of another node (" +
                 voters + ")") +
      ". Do not delete any volume" + (volumes.empty() ? "" : ": " + ListInWords(volumes)) +
      ". Put the missing node back with its data and the earlier discovery settings" +
      (single_node.empty() ? "" : ", without discovery.type" + single_node) +
      ", and run the repair again. To remove a node after that, first send POST "
      "/_cluster/voting_config_exclusions?node_names=NAME. Only if its data is gone for good, use "
      "opensearch-node unsafe-bootstrap, which can lose data."};
}

bool MayAwaitElection(const ClusterSpec& spec, const World& world) {
  return !world.cluster_error.empty() && world.cluster_fault == AccessFault::kOther &&
         IsFirstElectionOver(spec, world);
}

void FindLostQuorumInLogs(const ClusterSpec& spec, World* world) {
  const auto awaits = [world](const MemberSpec& member) {
    const ServiceView* service = RunningService(*world, member);
    return service != nullptr && service->node != nullptr &&
           health::AwaitsElection(service->node->log);
  };
  // Before its first answer, Drover may not even know that the cluster uses TLS.
  if (world->cluster_error.empty() || world->cluster_fault >= AccessFault::kNoManager ||
      !IsFirstElectionOver(spec, *world) || std::ranges::none_of(spec.members, awaits))
    return;
  world->cluster_fault = AccessFault::kNoManager;
  world->cluster_error.insert(0, "the nodes log that they have no cluster manager; ");
}

std::optional<Advice> AdviceForRunningNode(const DiagnosedNode& node, const ClusterSpec& spec,
                                           const World& world) {
  if (node.health.cause == health::Cause::kRejectsRequests) {
    std::string where = node.LocationOf("OPENSEARCH_JAVA_OPTS");
    if (where.empty()) where = node.LocationOf("jvm.options");
    return Advice{node.name + " needs a restart, because " + FullHeapRemedy(where) + ", then run:",
                  RestartCommand(spec)};
  }
  if (world.cluster_fault == AccessFault::kNoManager && !IsFirstElectionOver(spec, world))
    return Advice{"Nodes are starting. Wait for them, and then:", "drover status " + spec.name};
  if (world.cluster_fault == AccessFault::kNoManager)
    return AdviceForLostQuorum(node, node.facts().log);
  const std::optional<ContainerView>& container = node.service.container;
  if (!node.health.Serves() || !container || container->health != "unhealthy") return std::nullopt;
  const std::string output =
      container->health_output.empty() ? "" : " (" + container->health_output + ")";
  const std::string fault =
      node.health.cause == health::Cause::kHealthCheck
          ? ""
          : node.name + " answers, but its Docker health check fails" + output + ". ";
  const bool stays_yellow = spec.members.size() == 1 && world.cluster.health.status == "yellow";
  return Advice{
      fault + "Correct the health check" + WhereIs(node, "healthcheck") + ", or what it tests." +
      (stays_yellow
           ? " If it waits for green: a single node stays yellow while an index has replicas."
           : "")};
}

}  // namespace drover::rollout
