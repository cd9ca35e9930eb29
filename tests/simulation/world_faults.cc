#include "tests/simulation/world_faults.h"

#include <algorithm>

namespace drover::simulation {
namespace {

SimHost& HostOf(const Surroundings& around, const Fault& fault) {
  return *around.hosts[static_cast<size_t>(fault.host)];
}

void BeginInCluster(const Surroundings& around, FaultKind kind) {
  switch (kind) {
    case FaultKind::kIndexRed:
      around.promises.OnDisturbance();
      return around.cluster.SetBroken(true);
    case FaultKind::kRecoveryStuck:
      return around.cluster.SetStuck(true);
    case FaultKind::kNoManager:
      around.promises.OnDisturbance();
      return around.cluster.SetNoManager(true);
    case FaultKind::kElectionMoves:
      return around.cluster.MoveElection();
    case FaultKind::kSnapshotFails:
      around.cluster.next_snapshot_state = "FAILED";
      return;
    case FaultKind::kSnapshotPartial:
      around.cluster.next_snapshot_state = "PARTIAL";
      return;
    case FaultKind::kSnapshotStalls:
      return around.cluster.SetSnapshotStalled(true);
    default:
      return;
  }
}

// The switch of a kind that calls to the cluster have; null: it is another kind.
bool* CallsOf(SimRest& rest, FaultKind kind) {
  switch (kind) {
    case FaultKind::kSettingsRefused:
      return &rest.settings_refused;
    case FaultKind::kCallsFail:
      return &rest.calls_fail;
    case FaultKind::kRepliesLost:
      return &rest.replies_lost;
    case FaultKind::kCallsLate:
      return &rest.calls_late;
    case FaultKind::kCallsSlow:
      return &rest.calls_slow;
    default:
      return nullptr;
  }
}

}  // namespace

void BeginFault(const Surroundings& around, SimAgent& agent, const Fault& fault) {
  if (bool* const calls = CallsOf(around.rest, fault.kind)) {
    *calls = true;
    return;
  }
  switch (fault.kind) {
    case FaultKind::kAgentDies:
      return agent.Die();
    case FaultKind::kLinkDown:
      return around.network.SetLink(fault.host, false);
    case FaultKind::kMessagesDoubled:
      return around.network.SetDoubled(fault.host, true);
    case FaultKind::kMessagesLate:
      return around.network.SetLate(fault.host, true);
    case FaultKind::kHostReboots:
      HostOf(around, fault).Reboot(fault.lasts);
      return agent.Die();
    case FaultKind::kRegistryDown:
      for (auto& each : around.hosts) each->Break(fault.kind);
      return;
    case FaultKind::kNodeKilled:
      return HostOf(around, fault).KillNode();
    case FaultKind::kIndexRed:
    case FaultKind::kRecoveryStuck:
    case FaultKind::kNoManager:
    case FaultKind::kElectionMoves:
    case FaultKind::kSnapshotFails:
    case FaultKind::kSnapshotPartial:
    case FaultKind::kSnapshotStalls:
      return BeginInCluster(around, fault.kind);
    case FaultKind::kHooksFail:
      return around.promises.hooks().SetFailing(HostOf(around, fault).node(), true);
    default:
      return HostOf(around, fault).Break(fault.kind);
  }
}

void EndFault(const Surroundings& around, const Fault& fault) {
  if (bool* const calls = CallsOf(around.rest, fault.kind)) {
    *calls = false;
    return;
  }
  switch (fault.kind) {
    case FaultKind::kLinkDown:
      return around.network.SetLink(fault.host, true);
    case FaultKind::kMessagesDoubled:
      return around.network.SetDoubled(fault.host, false);
    case FaultKind::kMessagesLate:
      return around.network.SetLate(fault.host, false);
    case FaultKind::kHostReboots:
      return;  // the host comes up by itself
    case FaultKind::kRegistryDown:
      for (auto& each : around.hosts) each->Mend(fault.kind);
      return;
    case FaultKind::kIndexRed:
      return around.cluster.SetBroken(false);
    case FaultKind::kRecoveryStuck:
      return around.cluster.SetStuck(false);
    case FaultKind::kNoManager:
      return around.cluster.SetNoManager(false);
    case FaultKind::kSnapshotStalls:
      return around.cluster.SetSnapshotStalled(false);
    case FaultKind::kHooksFail:
      return around.promises.hooks().SetFailing(HostOf(around, fault).node(), false);
    default:
      return HostOf(around, fault).Mend(fault.kind);
  }
}

void RecordOutages(const Surroundings& around, bool controller_works) {
  const Time now = around.schedule.now();
  bool has_endpoint = !around.rest.via_agents;
  for (const auto& host : around.hosts) {
    const bool reachable = controller_works && around.network.IsReachable(host->index());
    // Nodes that share a host have a link each, and the controller sees one agent.
    const bool cut_off = std::ranges::any_of(around.hosts, [&](const auto& other) {
      return other->name() == host->name() && !around.network.IsReachable(other->index());
    });
    around.promises.host_outages(host->index())
        .Record(now, !controller_works || cut_off || !host->engine_up());
    has_endpoint = has_endpoint || (reachable && host->running());
  }
  const bool available =
      controller_works && has_endpoint && around.cluster.HasManager() && !around.rest.Faulty();
  around.promises.cluster_outages().Record(now, !available);
}

}  // namespace drover::simulation
