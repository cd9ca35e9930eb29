#include "controller/rollout/returning/return_rules.h"

#include <algorithm>

#include "controller/model/version.h"
#include "controller/rollout/gate/repeated_checks.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/returning/join_rules.h"
#include "controller/rollout/rolling/rolling_steps.h"

namespace drover::rollout {
namespace {

// It failed before it was done, in its first run on this backup. Its translogs show any write.
bool FailedWhileOpeningShards(const Engine& e, const MemberState& m) {
  return m.failure && m.failure->cause != health::Cause::kNone &&
         m.failure->step > MemberStep::kJoined && m.failure->step < MemberStep::kDone &&
         m.watch.retried_at <= e.r().backups.taken_at();
}

bool HasJoinedOnNewVersion(const Engine& e, const MemberState& m) {
  return !m.node.stopped() || (!m.version.empty() && m.version != e.plan().from_version);
}

// Every node counts, because they all return or none does.
std::string FullRestartObstacle(const Engine& e) {
  if (e.r().backups.outdated()) return "a node may have run since the backups";
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.member(i);
    const std::string& name = e.planned(i).name;
    if (m.skipped) return name + " was skipped";
    if ((HasJoinedOnNewVersion(e, m) && !FailedWhileOpeningShards(e, m)) ||
        (m.failure && m.failure->other_data)) {
      return name + " has served, so clients may have written";
    }
    if (m.NewImageRan() && !m.backup.taken())
      return name + " has no volume backup of its latest data";
  }
  return "";
}

bool BlamesContainer(const MemberFailure& failure) {
  return failure.step <= MemberStep::kJoined || health::IsFaultOfContainer(failure.cause);
}

bool ServesNobody(const Engine& e, int i, const World& world) {
  const PlannedMember& node = e.planned(i);
  const auto* reported = ReportOf(world, node);
  return reported != nullptr && HealthOf(*reported, e.now()).needs_start;
}

}  // namespace

bool NeedsReturn(const Engine& e, int i) {
  const MemberState& m = e.member(i);
  if (e.plan().StopsAll()) return m.NewImageRan();
  if (!m.failure || m.skipped) return false;
  if (e.plan().ChangesVersion()) return m.NewImageRan();
  return (m.NewImageRan() || m.node.renewed()) && BlamesContainer(*m.failure);
}

std::string ReturnObstacle(const Engine& e, int i) {
  const MemberState& m = e.member(i);
  const PlannedMember& node = e.planned(i);
  if (m.new_security == Security::kOn)
    return "that would turn the security of " + node.name + " off again";
  if (e.plan().StopsAll()) return FullRestartObstacle(e);
  if (m.failure && m.failure->other_data) return node.name + " has served on other data";
  if (e.plan().ChangesVersion() && HasJoinedOnNewVersion(e, m))
    return node.name + " has joined, so it may have taken writes";
  if (!m.version.empty() && m.version != e.plan().from_version)
    return m.version + " has opened the data of " + node.name;
  if (m.return_backup.state() == ReturnBackup::State::kTaken) return "";
  const std::string& why = node.no_return.empty() ? m.return_backup.error() : node.no_return;
  return node.name + (why.empty() ? " has no backup from its last stop" : ": " + why);
}

std::string ClusterObstacle(const Engine& e, int i, const World& world) {
  const ClusterObservation& cluster = world.cluster;
  const MemberState& m = e.member(i);
  const std::string& name = e.planned(i).name;
  const bool was_late = m.failure && m.failure->cause == health::Cause::kNotJoined;
  if (NodeOf(e, i, cluster.nodes) != nullptr && (e.plan().ChangesVersion() || was_late))
    return name + " has joined since";
  const std::optional<Version> old = ParseVersion(e.plan().from_version);
  const std::string why = e.plan().ChangesVersion() && old ? JoinRefusal(cluster, *old) : "";
  return why.empty() ? "" : "OpenSearch would not let " + name + " join, because " + why;
}

std::string StopObstacle(const Engine& e, int i, const World& world) {
  // Its data has just shown that it has not joined.
  if (e.plan().ChangesVersion()) return "";
  if (!world.cluster_error.empty()) {
    return TakesClusterDown(e.plan(), i) || ServesNobody(e, i, world)
               ? ""
               : "the cluster does not answer: " + world.cluster_error;
  }
  if (NodeOf(e, i, world.cluster.nodes) == nullptr) return "";
  std::vector<int> stopping;
  for (int k = 0; k < e.members(); ++k) {
    if (k == i || e.member(k).node.stopped()) stopping.push_back(k);
  }
  const GateVerdict safe = MayStopNow(e, stopping, world.cluster);
  return safe.holds ? WhyCopiesWouldBeLost({e, {i}, world}) : safe.reasons.front();
}

// A restore makes the node forget its vote. That is harmless once a majority follows a cluster
// manager without it: none of them takes part in another election of that term.
NodeUse ForbiddenUse(const Engine& e, bool has_manager) {
  if (e.plan().StopsAll() || e.r().NodeCount() == 1) return NodeUse::kWrite;
  return has_manager ? NodeUse::kJoin : NodeUse::kVote;
}

}  // namespace drover::rollout
