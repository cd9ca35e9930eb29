// What an upgrade to the next major version needs beside the steps of every upgrade (opensearch.md
// M2 c and e).
#include <algorithm>
#include <string_view>

#include "controller/model/version.h"
#include "controller/rollout/checks/removed_settings.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/majors.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/backup.h"

namespace drover::rollout {

bool CrossesMajor(const Plan& plan) {
  const auto from = ParseVersion(plan.from_version);
  const auto to = ParseVersion(plan.request.to_version);
  return from && to && from->major < to->major;
}

namespace {

// Whether no node of the old major version is left in the cluster once `stopping` have stopped:
// then none may join any more (OpenSearch, JoinTaskExecutor.ensureMajorVersionBarrier).
bool AreLastOldNodes(const Engine& e, const std::vector<int>& stopping,
                     const ClusterObservation& cluster) {
  const auto to = ParseVersion(e.plan().request.to_version);
  return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const NodeView& node) {
    const auto version = ParseVersion(node.version);
    if (version && version->major >= to->major) return true;
    return std::any_of(stopping.begin(), stopping.end(),
                       [&](int i) { return NodeOf(e, i, cluster.nodes) == &node; });
  });
}

// With those of `more`.
std::set<std::string> UpgradedNodeIds(const Engine& e, const std::vector<int>& more,
                                      const ClusterObservation& cluster) {
  std::set<std::string> ids;
  for (const NodeView& node : cluster.nodes) {
    if (ParseVersion(node.version).value_or(Version()).major >=
        ParseVersion(e.plan().Target())->major)
      ids.insert(node.id);
  }
  for (const int i : more) {
    if (const NodeView* node = NodeOf(e, i, cluster.nodes)) ids.insert(node->id);
  }
  return ids;
}

std::string PresentRebuildObstacle(const Engine& e, const ClusterObservation& cluster) {
  return RebuildObstacle(cluster, UpgradedNodeIds(e, {}, cluster), e.plan().from_version);
}

// Whether a rollback from replicas cannot work once `stopping` are upgraded. Their stop moves each
// primary to an old node if one has a copy.
bool EndsFreeRollback(const Engine& e, const std::vector<int>& stopping,
                      const ClusterObservation& cluster) {
  const std::set<std::string> upgraded = UpgradedNodeIds(e, stopping, cluster);
  const auto has_no_old_copy = [&upgraded](const ShardCopies& shard) {
    return shard.Primary() != nullptr && shard.StartedWithout(upgraded) == 0;
  };
  return !OldQuorum(cluster, upgraded) || std::ranges::any_of(CopiesIn(cluster), has_no_old_copy) ||
         !PresentRebuildObstacle(e, cluster).empty();
}

bool ReachesNoReturn(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!gate.first_pass || e.r().no_return_announced || gate.batch.empty() ||
      !CrossesMajor(e.plan()))
    return false;
  return AreLastOldNodes(e, gate.batch, gate.world.cluster) ||
         (e.plan().pauses_while_free && EndsFreeRollback(e, gate.batch, gate.world.cluster));
}

// A person's pause comes first: the question is asked once that is over.
bool AsksLater(const Engine& e) { return !e.plan().request.accept_no_return && IsPauseDue(e); }

std::string DescribeNoReturn(const StopGate& gate) {
  const Engine& e = gate.e;
  const std::vector<int>& stopping = gate.batch;
  const std::string old = std::to_string(ParseVersion(e.plan().from_version)->major) + ".x";
  const std::string backup =
      e.plan().mixed_versions ? "a backup from before the first node was upgraded"
      : e.r().backups.ForRollback(e.r().members).linked ? "the volume backups"
      : e.plan().snapshot.empty()                       ? "your own backup " + OwnBackupOf(e.plan())
                                                        : "the snapshot " + e.r().SnapshotName();
  if (e.plan().pauses_while_free) {
    const std::string obstacle = PresentRebuildObstacle(e, gate.world.cluster);
    return "the point of no return: " +
           (obstacle.empty() ? "a rollback keeps search up now; once " + NamesOf(e, stopping) +
                                   (stopping.size() == 1 ? " is" : " are") + " upgraded, it"
                             : obstacle + ", so a rollback already") +
           " needs " + backup + ", and stops the cluster";
  }
  return "the point of no return: " + NamesOf(e, stopping) + " is the last to run " + old +
         "; once stopped, no node of " + old + " can join, and the only rollback is " + backup +
         ", restored into a new cluster";
}

}  // namespace

RuleVerdict NoReturnIsAccepted(const StopGate& gate) {
  if (!ReachesNoReturn(gate) || gate.e.plan().request.accept_no_return) return verdict::Pass{};
  if (AsksLater(gate.e)) return verdict::DoFirst{PauseForHolds};
  return verdict::Pause{DescribeNoReturn(gate), PauseCause::kNoReturn};
}

void AnnounceNoReturn(Engine& e, const StopGate& gate) {
  if (!ReachesNoReturn(gate) || AsksLater(e)) return;
  e.r().no_return_announced = true;
  e.Say("rollout.no_return", DescribeNoReturn(gate), kOwnSlot,
        {{"accepted", e.plan().request.accept_no_return ? "true" : "false"}});
}

void NoteArchived(Engine& e, const std::string& error) {
  if (error.find("archived.") != std::string::npos) e.r().clear_archived = true;
}

void OnArchivedCleared(Engine& e, const CallEnded& ended) {
  // Where it failed, the change of settings that comes next says whether it has to be tried again.
  e.r().clear_archived = false;
  if (ended.names.empty()) return;
  constexpr std::string_view kArchived = "archived.";
  std::string names;
  for (const std::string& name : ended.names) {
    names += (names.empty() ? "" : ", ") + name;
    const std::string before = name.starts_with(kArchived) ? name.substr(kArchived.size()) : name;
    std::vector<std::string>& lost = e.r().lost_settings;
    if (std::find(lost.begin(), lost.end(), before) == lost.end()) lost.push_back(before);
  }
  e.Say("settings.archived",
        "removed the settings that the new version had archived as unknown: " + names, kOwnSlot,
        {{"names", names}});
}

std::string DescribeSettings(const Engine& e) {
  const auto version = ParseVersion(e.plan().Target());
  std::string names;
  for (const std::string& name : e.r().lost_settings) {
    const RemovedSetting* rule = version ? FindUnknown(name, *version) : nullptr;
    const std::string successor = rule == nullptr ? "" : rule->successor;
    names += (names.empty() ? "" : ", ") + name +
             (successor.empty() ? "" : " (it is called " + successor + ")");
  }
  if (names.empty()) return "";
  return "those that " + e.plan().Target() + " does not support were removed: " + names;
}

}  // namespace drover::rollout
