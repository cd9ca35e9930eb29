#include "controller/jobs/kept_writes/merge.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/cluster_objects.h"
#include "controller/jobs/kept_writes/lifted_settings.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/objects/cluster_settings.h"
#include "controller/jobs/kept_writes/objects/object_copy.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using control::v1::KeepWritesResponse;
using control::v1::KeptIndex;
using opensearch::At;

bool HasSameDefinition(const std::string& index, const rollout::WriteMarks& before,
                       const rollout::WriteMarks& now) {
  const auto was = before.indexes.find(index), is = now.indexes.find(index);
  return was != before.indexes.end() && is != now.indexes.end() &&
         was->second.uuid == is->second.uuid && was->second.revision == is->second.revision;
}

// What has happened to an index on the two sides.
struct Activity {
  uint64_t since_rollback = 0;  // operations
  uint64_t copied_before = 0;   // those of them that an earlier merge has made
  bool live_has_appended = true, retained_has_appended = true;  // and done nothing else
};

class Merger {
 public:
  explicit Merger(const CopyJob& job)
      : job_(job), plan_(job.plan), retained_(job.retained), run_(job) {}

  StatusOr<KeepWritesResponse> Run() {
    DROVER_RETURN_IF_ERROR(ReturnLiftedSettings(*plan_.live, &results_));
    DROVER_ASSIGN_OR_RETURN(const RetainedState* const state, retained_.Read());
    DROVER_ASSIGN_OR_RETURN(live_, ReadWriteMarks(*plan_.live, opensearch::Checkpoint::kLocal));
    DROVER_RETURN_IF_ERROR(
        MatchClusterObjects(*plan_.live, state->metadata, ObjectChanges::kOnlyAdd, &results_));
    DROVER_RETURN_IF_ERROR(
        MatchClusterSettings(plan_, state->settings, SettingsToMatch::kOnlyMissing, &results_));
    // A new index gets its job from the policies that are there by then.
    const ObjectCopyOrder objects{job_, run_, *state, /*is_open=*/true};
    DROVER_RETURN_IF_ERROR(run_.Explain(CopyObjects(objects, &objects_)));
    DROVER_RETURN_IF_ERROR(run_.Explain(CopyJobs(objects, &objects_)));
    // No client has deleted an index that was missing at the opening, so it is copied whole.
    const rollout::RetainedWrites& writes = plan_.writes;
    std::erase_if(backup_.indexes, [&writes](const auto& one) {
      return writes.is_exact() && !writes.restored().indexes.contains(one.first);
    });
    ShardsToCopy shards;
    for (const auto& [name, changed] : ChangesOf(*state)) {
      if (plan_.HasFinished(name) || changed.is_system ||
          (changed.is_deleted ? !live_.indexes.contains(name) || IsAuditLog(name)
                              : state->indexes.contains(name) && !state->IsCopied(name)))
        continue;
      KeptIndex& result = results_[name];
      result.set_was_deleted(changed.is_deleted);
      if (!changed.gap.empty()) NoteNotKept(changed.gap, 0, false, &result);
      for (const ChangedShard& shard : changed.shards) {
        shards.emplace_back(name, shard);
        run_.total += shard.retained.operations - shard.backup.operations;
      }
    }
    DROVER_RETURN_IF_ERROR(run_.Explain(
        run_.ForEachShard(std::move(shards), std::bind_front(&Merger::KeepShard, this))));
    DROVER_RETURN_IF_ERROR(run_.Explain(CopyJobs(objects, &objects_)));
    return Conclude(*state);
  }

 private:
  // An index whose definition alone has changed gets a shard without operations.
  [[nodiscard]] std::map<std::string, ChangedIndex> ChangesOf(const RetainedState& state) const {
    std::map<std::string, ChangedIndex> changes = ChooseShards(backup_, state.nodes);
    for (const auto& [name, index] : state.marks.indexes) {
      const auto before = backup_.indexes.find(name);
      const std::optional<size_t> node = NewestCopy(state.nodes, {name, 0}, index.uuid);
      if (changes.contains(name) || before == backup_.indexes.end() || !node ||
          before->second.revision == index.revision || !state.IsCopied(name))
        continue;
      changes[name].shards = {
          {0, *node, backup_.Of(name, 0), state.nodes[*node].marks.Of(name, 0)}};
    }
    return changes;
  }

  [[nodiscard]] ShardMarks MarksOf(const std::string& name, size_t shard) const {
    return {backup_.Of(name, shard),
            {},
            plan_.writes.restored().Of(name, shard),
            plan_.writes.is_exact()};
  }

  // Before the first write to it. An update that changes nothing takes no sequence number.
  StatusOr<Activity> ReadActivity(const std::string& name) {
    const std::string path = "/" + opensearch::Escape(name);
    Activity activity;
    if (!live_.indexes.contains(name)) return activity;
    plan_.live->Call({.method = "POST", .path = path + "/_refresh"}).IgnoreError();
    DROVER_ASSIGN_OR_RETURN(
        const nlohmann::json stats,
        AskJson(*plan_.live,
                {.path = path + "/_stats/indexing?level=shards&forbid_closed_indices=false"}));
    for (const auto& [number, copies] : At(stats, {"indices", name.c_str(), "shards"}).items()) {
      for (const nlohmann::json& copy : copies) {
        if (!opensearch::Truth(At(copy, {"routing", "primary"}))) continue;
        const size_t shard = opensearch::Unsigned(number);
        const uint64_t from = MarksOf(name, shard).EndOfBackup();
        const auto reached =
            static_cast<uint64_t>(opensearch::Integer(At(copy, {"seq_no", "max_seq_no"})) + 1);
        const uint64_t operations = reached - std::min(reached, from);
        const uint64_t unchanged =
            opensearch::Unsigned(At(copy, {"indexing", "noop_update_total"}));
        activity.since_rollback += operations + unchanged;
        if (unchanged > 0 || CountChanged(*plan_.live, name, shard, from).value_or(0) < operations)
          activity.live_has_appended = false;
      }
    }
    return activity;
  }

  Status CopyChanges(const NodeAccess& access, const std::string& name, const ChangedShard& shard,
                     KeptIndex* result) {
    DROVER_ASSIGN_OR_RETURN(const auto node, access(/*has_failed=*/false));
    if (!activities_.contains(name)) {
      DROVER_ASSIGN_OR_RETURN(activities_[name], ReadActivity(name));
    }
    Activity& activity = activities_[name];
    ShardCopyOrder order{
        .index = {},
        .target = {},
        .shard = shard.shard,
        .marks = {shard.backup, shard.retained, plan_.writes.restored().Of(name, shard.shard),
                  plan_.writes.is_exact()},
        .go_on = std::bind_front(&CopyRun::GoOn, &run_),
        .copied_before = &activity.copied_before};
    DROVER_ASSIGN_OR_RETURN(order.index, ReadDefinition(*node, name));
    const auto backup = backup_.indexes.find(name);
    DROVER_ASSIGN_OR_RETURN(
        order.target,
        PrepareTarget(*plan_.live, *node, order.index,
                      backup == backup_.indexes.end() ? nullptr : &backup->second, plan_.version));
    for (const std::string& why : order.target.omissions) NoteNotKept(why, 0, false, result);
    prepared_.insert(name);
    targets_.insert(order.index.stream.empty() ? name : order.index.stream);
    DROVER_ASSIGN_OR_RETURN(const uint64_t left,
                            CountChanged(*node, name, shard.shard, shard.backup.operations));
    if (left < shard.retained.operations - shard.backup.operations)
      activity.retained_has_appended = false;
    return CopyShard(access, plan_.live, order, result);
  }

  Status KeepShard(const std::string& name, const ChangedShard& shard,
                   const StatusOr<NodeAccess>& access) {
    KeptIndex& result = results_[name];
    const uint64_t before = HandledDocuments(result);
    Status copied = access.ok() ? CopyChanges(*access, name, shard, &result) : access.status();
    if (copied.ok() || run_.IsEndedBy(copied)) return copied;
    uint64_t changed = shard.retained.operations - shard.backup.operations;
    if (const auto node = access.ok() ? (*access)(/*has_failed=*/false) : access.status();
        node.ok())
      changed = CountChanged(**node, name, shard.shard, shard.backup.operations).value_or(changed);
    NoteNotKept(copied, changed - std::min(changed, HandledDocuments(result) - before), &result);
    return OkStatus();
  }

  // A client's write may rest on what it has read before the merge.
  static void JudgeActivity(const Activity& activity, KeptIndex* result) {
    const bool has_changed =
        result->created() + result->updated() + result->deleted() + result->superseded() > 0;
    const bool both_have_appended = activity.live_has_appended && activity.retained_has_appended &&
                                    result->updated() + result->superseded() == 0;
    if (activity.since_rollback <= activity.copied_before || !has_changed || both_have_appended)
      return;
    result->set_may_undo_deletions(result->created() > 0 && !activity.live_has_appended);
    NoteNotKept(
        "clients have written to it since the rollback, so the merge may have undone or missed a "
        "change; "
        "check it, or fill it again from its source",
        0, false, result);
  }

  // Returns what it has not set. A change since the rollback wins.
  [[nodiscard]] std::string KeepSettings(const RetainedState& state,
                                         const std::string& name) const {
    if (HasSameDefinition(name, backup_, state.marks)) return "";
    const bool may_replace =
        !plan_.writes.was_opened() && HasSameDefinition(name, plan_.writes.restored(), live_);
    const auto left = MergeSettings(*plan_.live, state.indexes.at(name), may_replace);
    if (left.ok()) return Joined(*left, ", ");
    return left.status().code() == StatusCode::kNotFound
               ? ""
               : "its settings: " + Message(left.status());
  }

  KeepWritesResponse Conclude(const RetainedState& state) {
    for (const std::string& target : targets_)
      plan_.live->Call({.method = "POST", .path = "/" + opensearch::Escape(target) + "/_refresh"})
          .IgnoreError();
    for (const auto& [name, activity] : activities_) {
      if (!IsAuditLog(name)) JudgeActivity(activity, &results_[name]);
    }
    for (const rollout::Loss& loss : plan_.writes.copy().losses) {
      const bool is_index =
          state.marks.indexes.contains(loss.object) || live_.indexes.contains(loss.object);
      if (is_index && !results_.contains(loss.object))
        NoteNotKept(loss.reason, loss.documents, false, &results_[loss.object]);
    }
    for (const rollout::Loss& doubt : state.doubts)
      NoteNotKept(doubt.reason, 0, true, &results_["the cluster"]);
    KeepWritesResponse ending = plan_.shown;
    ending.clear_notes();
    ending.set_is_complete(true);
    for (const std::string& count : rollout::DescribeCounts(objects_)) ending.add_objects(count);
    for (auto& [name, result] : results_) {
      result.set_name(name);
      if (!result.reason().empty()) ending.set_is_complete(false);
      *ending.add_indexes() = result;
      if (!prepared_.contains(name) || !state.indexes.contains(name)) continue;
      if (const std::string left = KeepSettings(state, name); !left.empty())
        ending.add_notes("a merge does not set these of " + name + ": " + left);
    }
    return ending;
  }

  const CopyJob& job_;
  const KeepPlan& plan_;
  RetainedCluster& retained_;
  CopyRun run_;
  KeptIndexes& results_ = run_.results;
  rollout::WriteMarks backup_ = plan_.marks;
  rollout::WriteMarks live_;  // before the merge
  std::map<std::string, Activity> activities_;
  rollout::ObjectCounts objects_;
  std::set<std::string> prepared_;  // retained indexes that have a target
  std::set<std::string> targets_;   // indexes and data streams
};

}  // namespace

StatusOr<KeepWritesResponse> MergeWrites(const CopyJob& job) { return Merger(job).Run(); }

rollout::CopyResult ResultOfMerge(const rollout::CopyResult& before,
                                  const KeepWritesResponse& ending) {
  rollout::CopyResult copy = before;
  copy.losses.clear();
  if (!ending.objects().empty())
    copy.notes.push_back("also kept: the changes to " +
                         ListInWords({ending.objects().begin(), ending.objects().end()}));
  for (const KeptIndex& index : ending.indexes()) AddToResult(index, &copy);
  return copy;
}

}  // namespace drover::jobs
