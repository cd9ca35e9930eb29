#include "controller/rollout/backups/linking.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "common/base/time_name.h"
#include "common/base/words.h"
#include "controller/model/watermark.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/gate/stop_clock.h"
#include "controller/rollout/node/volumes.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

using LinkStage = LinkedBackups::Stage;

constexpr int kMostLinkAttempts = 5;
constexpr Millis kLinkLimit = std::chrono::minutes(10);
constexpr Millis kLinksFreshFor = std::chrono::minutes(5);
constexpr Millis kLinksAwaitAgent = std::chrono::minutes(1);

bool AreLinksDue(const Engine& e) {
  const LinkedBackups& links = e.r().backups.links();
  if (LacksItsOnlyBackup(e)) return true;
  if (!e.plan().links || NewImageRan(e.r()) || links.stage == LinkStage::kSkipped) return false;
  return links.stage != LinkStage::kTaken || e.now() - links.ended_at > kLinksFreshFor;
}

std::vector<Outstanding> LinkOrders(const Engine& e) {
  std::vector<Outstanding> orders = e.r().outstanding;
  std::erase_if(orders, [](const Outstanding& one) {
    const auto* start = std::get_if<StartOperation>(&one.action);
    return start == nullptr || !IsLiveBackup(start->order.verb);
  });
  return orders;
}

// Empty if the cluster is still the whole old one.
std::string WhyNotTheOldCluster(const Engine& e, const World& world) {
  if (!world.cluster_error.empty()) return world.cluster_error;
  for (int i = 0; i < e.members(); ++i) {
    const NodeView* node = NodeOf(e, i, world.cluster.nodes);
    if (node == nullptr) return e.planned(i).name + " is not in the cluster";
    if (node->version != e.plan().from_version)
      return node->name + " already runs " + node->version;
  }
  return std::ssize(world.cluster.nodes) > e.members()
             ? "the cluster has a node that is not in the plan"
             : "";
}

// Only while all nodes run the old version: otherwise another controller may rely on them.
void ReleaseLinks(Engine& e) {
  const std::string name = std::exchange(e.r().backups.links().set, {}).name;
  for (int i = 0; i < e.members() && !name.empty(); ++i) {
    const PlannedMember& node = e.planned(i);
    if (!e.Lost(node.host))
      e.Perform(StartOperation{
          {{}, node.host, node.project, ReleaseBackup{node.service, name}, e.now() + kLinkLimit}});
  }
}

void FailLinkAttempt(Engine& e, const std::string& why) {
  LinkedBackups& links = e.r().backups.links();
  links.stage = LinkStage::kNone;
  links.routing.clear();
  links.error = why;
  if (++links.attempts < kMostLinkAttempts) {
    e.Say("member.copy_given_up", "the volume backups are taken again: " + why);
    return e.RetryLater(kOwnSlot, kRetryDelay);
  }
  links.attempts = 0;
  if (LacksItsOnlyBackup(e))
    return Pause(e, "no node is upgraded without the volume backups, and they have failed: " + why);
  links.stage = LinkStage::kSkipped;
  e.Say("member.copy_given_up", DescribeMissingLinks(e));
}

// Without a snapshot, the backups stay whatever happens to their disks.
std::string WatermarkForLinks(const Plan& plan, const ClusterObservation& cluster) {
  if (plan.snapshot.empty()) return "";
  if (!cluster.disk_threshold_enabled) return "95%";
  return cluster.low_disk_watermark.empty() ? "85%" : cluster.low_disk_watermark;
}

void BeginLinks(Engine& e, const World& world) {
  LinkedBackups& links = e.r().backups.links();
  std::string why = WhyNotTheOldCluster(e, world);
  if (why.empty()) why = Message(world.contents.routing.status());
  if (why.empty() && !(world.contents.marks.is_read && e.r().inventory))
    why = "the sequence numbers could not be read";
  if (!why.empty() && links.stage != LinkStage::kTaken) return FailLinkAttempt(e, why);
  links.ended_at = e.now();
  if (!why.empty()) return;  // the older ones will do
  ReleaseLinks(e);
  RenewInventory(e, world);
  links.stage = LinkStage::kLinking;
  links.error.clear();
  links.set = {"drover-" + e.r().id.str() + "-" + NameByTime(e.now()) + "-live",
               std::vector<std::string>(e.r().members.size()), e.now(), CountOperations(world)};
  for (const auto& [uuid, index] : *world.contents.routing) links.routing[uuid] = index.checksum;
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& node = e.planned(i);
    e.Order(i, "link",
            CopyVolume{.service = node.service,
                       .path = node.data_path,
                       .name = links.set.name,
                       .purpose = CopyPurpose::kLive,
                       .watermark = WatermarkForLinks(e.plan(), world.cluster)},
            kLinkLimit);
  }
}

// Node ID → its shards that can be restored together. A replica that was linked after its primary
// may have more operations, and would keep them. So only an idle shard keeps its replicas.
StatusOr<std::map<std::string, std::vector<std::string>>> ChooseLinkedShards(
    const WriteMarks& marks, const std::map<std::string, std::string>& before,
    const Routing& routing) {
  std::map<std::string, std::vector<std::string>> kept;
  for (const auto& [name, index] : marks.indexes) {
    const IndexRouting& now = routing.at(index.uuid);
    if (!before.contains(index.uuid) || before.at(index.uuid) != now.checksum ||
        std::ranges::count(now.shards, "", &ShardRouting::primary) > 0)
      return Aborted("a shard of " + name + " has started, moved or failed meanwhile");
    for (size_t i = 0; i < now.shards.size(); ++i) {
      const std::string shard = index.uuid + "/" + std::to_string(i);
      kept[now.shards[i].primary].push_back(shard);
      if (now.shards[i].operations != marks.Of(name, i).operations) continue;
      for (const std::string& node : now.shards[i].replicas) kept[node].push_back(shard);
    }
  }
  return kept;
}

Status CompleteLinks(Engine& e, const World& world) {
  LinkedBackups& links = e.r().backups.links();
  if (std::ranges::count(links.set.paths, "") > 0)
    return Aborted(links.error.empty() ? "they were interrupted" : links.error);
  DROVER_ASSIGN_OR_RETURN(const Routing routing, world.contents.routing);
  Inventory inventory = *e.r().inventory;
  // An index that was deleted meanwhile may be whole or not, like one that was created.
  std::erase_if(inventory.marks_at_stop.indexes,
                [&routing](const auto& one) { return !routing.contains(one.second.uuid); });
  DROVER_ASSIGN_OR_RETURN(auto kept,
                          ChooseLinkedShards(inventory.marks_at_stop, links.routing, routing));
  for (int i = 0; i < e.members(); ++i)
    inventory.linked_shards[e.planned(i).name] =
        Joined(kept[NodeOf(e, i, world.cluster.nodes)->id], " ");
  e.r().inventory = std::make_shared<const Inventory>(std::move(inventory));
  links = {.stage = LinkStage::kTaken, .set = links.set, .ended_at = e.now()};
  return OkStatus();
}

}  // namespace

Flow AdvanceLinks(Engine& e) {
  if (!AreLinksDue(e)) return Flow::kProceed;
  LinkedBackups& links = e.r().backups.links();
  e.WaitFor(kOwnSlot, "the volume backups of the running nodes", std::nullopt,
            {WaitKind::kObservation});
  for (const Outstanding& order : LinkOrders(e)) {
    const std::string& host = e.planned(order.member).host;
    if (!e.Lost(host)) continue;
    if (!e.Stalled("links", kLinksAwaitAgent)) {
      e.RetryLater(kOwnSlot, kAskRetry);
      return Flow::kWait;
    }
    e.Take(order.id);
    links.error = "the agent of " + host + " is not connected";
    links.attempts = kMostLinkAttempts;
  }
  if (!LinkOrders(e).empty()) return Flow::kWait;
  EndWaitBeforeSecondPass(e.r());
  ObserveWorld look = ObserveWorld::ForGate();
  look.with_routing = true;
  look.with_inventory = look.with_operations = links.stage != LinkStage::kLinking;
  e.Do(kOwnSlot, "links", look);
  return Flow::kWait;
}

void OnObservedForLinks(Engine& e, const World& world) {
  if (e.r().backups.links().stage != LinkStage::kLinking) return BeginLinks(e, world);
  if (const std::string why = WhyNotTheOldCluster(e, world); !why.empty())
    return FailLinkAttempt(e, why);
  const Status completed = CompleteLinks(e, world);
  if (completed.ok()) return;
  ReleaseLinks(e);
  FailLinkAttempt(e, Message(completed));
}

bool IsLiveBackup(const Verb& verb) {
  const auto* copy = std::get_if<CopyVolume>(&verb);
  return copy != nullptr && copy->purpose == CopyPurpose::kLive;
}

void OnLiveBackupEnded(Engine& e, int i, const OperationEnd& end) {
  LinkedBackups& links = e.r().backups.links();
  if (links.stage != LinkStage::kLinking) return;
  if (end.state == OperationState::kSucceeded) {
    links.set.paths[static_cast<size_t>(i)] = end.copy;
    return SayCopied(e, i, end);
  }
  links.error = e.planned(i).name + " on " + e.planned(i).host + ": " + end.message;
  if (end.error == OperationErrorCode::kDiskFull || end.error == OperationErrorCode::kPolicyDenied)
    links.attempts = kMostLinkAttempts;
}

bool LacksItsOnlyBackup(const Engine& e) {
  return e.plan().links && e.plan().backup == Backup::kColdCopies &&
         e.r().backups.links().stage != LinkStage::kTaken;
}

std::string DescribeMissingLinks(const Engine& e) {
  const LinkedBackups& links = e.r().backups.links();
  if (!e.plan().links || links.stage == LinkStage::kTaken) return "";
  return "there are no volume backups" +
         std::string(e.plan().snapshot.empty() ? "" : ", so a rollback restores the snapshot") +
         ": " + (links.error.empty() ? "a node was upgraded before they were taken" : links.error);
}

}  // namespace drover::rollout
