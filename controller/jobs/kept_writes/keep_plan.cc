#include "controller/jobs/kept_writes/keep_plan.h"

#include <algorithm>

#include "common/base/node_memory.h"
#include "common/base/words.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/find_rollout.h"
#include "controller/jobs/kept_writes/copy_permissions.h"
#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/target_index.h"
#include "controller/model/agent_protocol.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/unkept_history.h"

namespace drover::jobs {
namespace {

using opensearch::At;

Status CheckHostForCopy(const Parts& parts, const rollout::Match& match,
                        const rollout::World& world) {
  const std::string& name = match.spec->host;
  const rollout::HostView* host = world.Host(name);
  if (host == nullptr || !host->connected)
    return Unavailable("the agent of " + name + " is not connected");
  DROVER_RETURN_IF_ERROR(rollout::CheckProtocol({host}));
  if (host->memory_available_bytes != 0 && host->memory_available_bytes < kLeastMemoryForNode)
    return FailedPrecondition(name + " has " + std::to_string(host->memory_available_bytes >> 20) +
                              " MiB of memory available, and the temporary node needs " +
                              std::to_string(kLeastMemoryForNode >> 20) + " MiB; free some there");
  const rollout::Watermark mark = rollout::WatermarkOf(world.cluster);
  if (!host->disks.empty() && mark.IsReached(static_cast<double>(host->disks[0].total_bytes),
                                             static_cast<double>(host->disks[0].free_bytes)))
    return FailedPrecondition("the disk of " + name +
                              " has reached its high watermark; free space there");
  fleet::ProjectQuestion question;
  question.verbs = {"Rehearse", "UpService"};
  return AskHost(*parts.agents, name, match.spec->project, question);
}

// While the newer version runs, it knows its own changes.
Status PreviewChanges(opensearch::RestClient& live, const rollout::WriteMarks& marks,
                      control::v1::KeepWritesResponse* shown) {
  RetainedContents now;
  DROVER_ASSIGN_OR_RETURN(now.marks,
                          ReadWriteMarks(live, opensearch::Checkpoint::kLocal, &now.started));
  for (const auto& [name, changed] : ChooseShards(marks, {now})) {
    if (changed.is_system || changed.is_deleted) continue;
    DROVER_ASSIGN_OR_RETURN(const IndexDefinition index, ReadDefinition(live, name));
    DROVER_ASSIGN_OR_RETURN(std::string why, WhyNotExact(live, index));
    if (why.empty()) why = changed.gap;
    if (marks.indexes.contains(name) && marks.indexes.at(name).uuid != now.marks.indexes[name].uuid)
      why = "it was built again under the same name, or restored";
    if (!why.empty()) shown->add_notes(name + " cannot be kept: " + why);
  }
  return OkStatus();
}

Status CheckRetainedData(fleet::Leftovers& leftovers, const rollout::PlannedMember& node,
                         const std::string& name) {
  constexpr Millis kListRetainedTimeout{60'000};
  DROVER_ASSIGN_OR_RETURN(const auto listed,
                          driver::AskAgent<std::vector<fleet::Leftover>>([&](const auto& done) {
                            leftovers.ListLeftovers(node.host, kListRetainedTimeout, done);
                          }).get());
  const bool exists = std::ranges::any_of(listed, [&](const fleet::Leftover& one) {
    return one.kind == fleet::LeftoverKind::kKeptVolume && one.name == name && !one.missing &&
           one.project == node.project && one.service == node.service;
  });
  return exists ? OkStatus()
                : FailedPrecondition("the retained data " + name + " of " + node.name +
                                     " was removed");
}

Status PlanSources(const Parts& parts, const rollout::UpgradeHistory& history,
                   const rollout::Rollout& upgrade, const rollout::Rollout& rollback,
                   const rollout::ClusterSpec& spec, const rollout::World& world, KeepPlan* plan) {
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout* first,
                          FindRollbackToRevert(rollback.id, history.rollouts()));
  const rollout::Plan revert = DraftRevert(PlanId(), *first, upgrade, spec);
  plan->shown.set_retained(revert.undo->copies);
  if (first != &rollback)
    plan->shown.add_notes("what was written between the attempts at the rollback is not copied");
  const std::vector<rollout::Match> matches = MatchMembers(spec, world);
  for (const rollout::PlannedMember& member : revert.members) {
    const auto match = std::ranges::find_if(matches, [&member](const rollout::Match& one) {
      return one.spec->host == member.host && one.spec->project == member.project &&
             one.spec->service == member.service;
    });
    if (member.had_no_data ||
        (match != matches.end() && match->node != nullptr && !match->node->HoldsData()))
      continue;
    if (match == matches.end())
      return FailedPrecondition("the cluster file no longer has " + member.name);
    DROVER_RETURN_IF_ERROR(CheckRetainedData(*parts.leftovers, member, revert.undo->copies));
    DROVER_ASSIGN_OR_RETURN(plan->sources.emplace_back(),
                            PlanRetainedSource(revert, member, *match, world.cluster));
  }
  return OkStatus();
}

}  // namespace

StatusOr<std::set<std::string>> IndexesWithDeletions(
    opensearch::RestClient& live, const rollout::WriteMarks& backup,
    const std::map<std::string, uint64_t>& own_deletions) {
  DROVER_ASSIGN_OR_RETURN(const auto now, ReadWriteMarks(live, opensearch::Checkpoint::kLocal));
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(live, {.path = "/_stats/"
                             "indexing?expand_wildcards=open,hidden&filter_path=indices.*."
                             "primaries.indexing.delete_total"}));
  std::set<std::string> names;
  for (const auto& [name, index] : now.indexes) {
    const uint64_t deletions = opensearch::Unsigned(
        At(stats, {"indices", name.c_str(), "primaries", "indexing", "delete_total"}));
    const auto before = backup.indexes.find(name);
    bool has_restarted = false;
    for (size_t i = 0; i < index.shards.size(); ++i) {
      const bool is_restored = before != backup.indexes.end() && i < before->second.shards.size();
      has_restarted = has_restarted ||
                      index.shards[i].term > (is_restored ? before->second.shards[i].term : 0) + 1;
    }
    if (!IsSystemIndex(name, index) &&
        (has_restarted || deletions > (own_deletions.contains(name) ? own_deletions.at(name) : 0)))
      names.insert(name);
  }
  return names;
}

StatusOr<KeepPlan> PlanKeepWrites(const Parts& parts, const std::string& cluster) {
  DROVER_ASSIGN_OR_RETURN(const auto record, parts.clusters->GetCluster(cluster));
  DROVER_ASSIGN_OR_RETURN(const auto spec, parts.parse_cluster_file(record.file, cluster));
  DROVER_ASSIGN_OR_RETURN(const auto history, driver::LoadHistory(*parts.rollouts, cluster));
  KeepPlan plan{cluster, {}};
  const rollout::Rollout* upgrade = history.LastUpgrade();
  // The rollback says that there is nothing to undo.
  if (upgrade == nullptr) return plan;
  const rollout::Rollout* rollback = LatestRollback(history);
  if (const auto* undone = rollback ? history.Find(rollback->plan->undo->rollout) : nullptr)
    upgrade = undone;
  for (const rollout::UnkeptWrites& earlier : FindUnkeptWrites(history)) {
    if (!earlier.is_latest)
      plan.shown.add_notes("this does not cover the writes that the earlier rollback " +
                           earlier.rollback + " has lost");
  }
  if (rollback != nullptr) {
    plan.shown.set_rollback(rollback->id.str());
    plan.shown.set_is_complete(!rollback->plan->undo->lossy ||
                               rollback->writes.state == rollout::WritesState::kKept);
    if (plan.shown.is_complete()) return plan;
    plan.marks = rollback->plan->undo->expected.marks;
    plan.writes = rollback->writes;
  } else if (const auto inventory = history.WithSnapshotInventory(*upgrade).inventory) {
    plan.marks = inventory->marks.is_read ? inventory->marks : inventory->marks_at_stop;
  }
  if (!plan.marks.is_read) {
    return FailedPrecondition("upgrade " + upgrade->id.str() +
                              " has not recorded where its backup ends, probably because an "
                              "earlier release of Drover ran it");
  }
  DROVER_ASSIGN_OR_RETURN(const rollout::World world, parts.coordinator->Observe(cluster));
  for (const rollout::Match& match : MatchMembers(spec, world))
    DROVER_RETURN_IF_ERROR(CheckHostForCopy(parts, match, world));
  if (!world.cluster_error.empty()) {
    if (rollback != nullptr) return Unavailable(world.cluster_error);
    plan.shown.add_notes(
        "the cluster does not answer, so its indexes and Drover's permissions are checked only "
        "after the rollback");
    return plan;
  }
  const std::shared_ptr<opensearch::RestClient> live = parts.rest_client(spec);
  live->Bind({.uuid = world.cluster.cluster_uuid});
  DROVER_RETURN_IF_ERROR(CheckCopyPermissions(*live, world.cluster));
  if (rollback == nullptr) {
    const Status previewed = PreviewChanges(*live, plan.marks, &plan.shown);
    if (!previewed.ok())
      plan.shown.add_notes("not all indexes were checked: " + Message(previewed));
    return plan;
  }
  DROVER_RETURN_IF_ERROR(CheckKnownCluster(*upgrade, history.rollouts(), world));
  DROVER_RETURN_IF_ERROR(PlanSources(parts, history, *upgrade, *rollback, spec, world, &plan));
  DROVER_ASSIGN_OR_RETURN(std::set<std::string> names, IndexesWithDeletions(*live, plan.marks, {}));
  std::erase_if(names, [&plan](const std::string& name) { return plan.HasFinished(name); });
  if (!names.empty()) {
    plan.shown.add_notes(
        "documents that clients have deleted since the rollback may come back in " +
        NearestInWords({names.begin(), names.end()}, ""));
  }
  plan.live = live;
  plan.version = rollout::ParseVersion(rollback->plan->Target()).value_or(rollout::Version());
  plan.watermark = rollout::WatermarkOf(world.cluster);
  return plan;
}

}  // namespace drover::jobs
