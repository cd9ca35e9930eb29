#include "controller/jobs/kept_writes/merge.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/cluster_objects.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/rollback/lost_writes.h"
#include "controller/rollout/rollback/unkept_history.h"

namespace drover::jobs {
namespace {

using control::v1::KeepWritesResponse;
using control::v1::KeptIndex;
using opensearch::At;

constexpr Millis kCheckInterval{5'000};

uint64_t HandledDocuments(const KeptIndex& index) {
  return index.created() + index.updated() + index.present() + index.superseded() +
         index.not_kept();
}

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
  Merger(const KeepPlan& plan, RetainedCluster& retained, const std::function<Status(Millis)>& wait,
         const MergeProgress& progress)
      : plan_(plan), retained_(retained), wait_(wait), progress_(progress) {}

  StatusOr<KeepWritesResponse> Run() {
    DROVER_ASSIGN_OR_RETURN(const RetainedState* const state, retained_.Read());
    DROVER_ASSIGN_OR_RETURN(live_, ReadWriteMarks(*plan_.live, opensearch::Checkpoint::kLocal));
    DROVER_RETURN_IF_ERROR(
        MatchClusterObjects(*plan_.live, state->metadata, ObjectChanges::kOnlyAdd, &results_));
    std::multimap<std::pair<bool, size_t>, std::pair<std::string, ChangedShard>> by_node;
    for (const auto& [name, changed] : ChangesOf(*state)) {
      if (plan_.HasFinished(name) || (changed.is_system && rollout::IsHousekeepingIndex(name)) ||
          (changed.is_deleted && !live_.indexes.contains(name)))
        continue;
      KeptIndex& result = results_[name];
      result.set_is_system(changed.is_system);
      result.set_was_deleted(changed.is_deleted);
      if (changed.is_system) continue;
      result.set_reason(changed.gap);
      for (const ChangedShard& shard : changed.shards) {
        by_node.emplace(std::pair(!retained_.IsOpen(shard.node), shard.node),
                        std::pair(name, shard));
        total_ += shard.retained.operations - shard.backup.operations;
      }
    }
    for (const auto& [node, one] : by_node) {
      KeepShard(one.first, one.second);
      DROVER_RETURN_IF_ERROR(stop_);
    }
    return Conclude(*state);
  }

 private:
  // An index whose definition alone has changed gets a shard without operations.
  [[nodiscard]] std::map<std::string, ChangedIndex> ChangesOf(const RetainedState& state) const {
    std::map<std::string, ChangedIndex> changes = ChooseShards(plan_.marks, state.nodes);
    for (const auto& [name, index] : state.marks.indexes) {
      const auto before = plan_.marks.indexes.find(name);
      const std::optional<size_t> node = NewestCopy(state.nodes, {name, 0}, index.uuid);
      if (changes.contains(name) || before == plan_.marks.indexes.end() || !node ||
          before->second.revision == index.revision || IsSystemIndex(name, index))
        continue;
      changes[name].shards = {
          {0, *node, plan_.marks.Of(name, 0), state.nodes[*node].marks.Of(name, 0)}};
    }
    return changes;
  }

  Status GoOn(const std::string& index, Millis delay) {
    stop_ = wait_(delay);
    const auto now = std::chrono::steady_clock::now();
    if (!stop_.ok() || now < next_check_) return stop_;
    retained_.KeepAlive();
    uint64_t done = 0;
    for (const auto& [name, result] : results_) done += HandledDocuments(result) + result.deleted();
    progress_(index, std::min(done, total_), total_);
    DROVER_RETURN_IF_ERROR(CheckDisks(*plan_.live, plan_.watermark));
    next_check_ = now + kCheckInterval;
    return OkStatus();
  }

  [[nodiscard]] ShardMarks MarksOf(const std::string& name, size_t shard) const {
    return {plan_.marks.Of(name, shard),
            {},
            plan_.writes.restored.Of(name, shard),
            plan_.writes.is_exact};
  }

  // Before the first write to it. An update that changes nothing takes no sequence number.
  StatusOr<Activity> ReadActivity(const std::string& name) {
    const std::string path = "/" + opensearch::Escape(name);
    Activity activity;
    if (!ReadDefinition(*plan_.live, name).ok()) return activity;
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
        .marks = {shard.backup, shard.retained, plan_.writes.restored.Of(name, shard.shard),
                  plan_.writes.is_exact},
        .go_on = [this, &name](Millis delay) { return GoOn(name, delay); },
        .copied_before = &activity.copied_before};
    DROVER_ASSIGN_OR_RETURN(order.index, ReadDefinition(*node, name));
    const auto backup = plan_.marks.indexes.find(name);
    DROVER_ASSIGN_OR_RETURN(
        order.target, PrepareTarget(*plan_.live, *node, order.index,
                                    backup == plan_.marks.indexes.end() ? nullptr : &backup->second,
                                    plan_.version));
    for (const std::string& why : order.target.omissions) NoteNotKept(why, 0, false, result);
    prepared_.insert(name);
    targets_.insert(order.index.stream.empty() ? name : order.index.stream);
    DROVER_ASSIGN_OR_RETURN(const uint64_t left,
                            CountChanged(*node, name, shard.shard, shard.backup.operations));
    if (left < shard.retained.operations - shard.backup.operations)
      activity.retained_has_appended = false;
    return CopyShard(access, plan_.live, order, result);
  }

  void KeepShard(const std::string& name, const ChangedShard& shard) {
    KeptIndex& result = results_[name];
    const StatusOr<NodeAccess> access = retained_.Open(shard.node, name);
    if (!retained_.IsOpen(shard.node)) stop_ = access.status();
    const uint64_t before = HandledDocuments(result);
    const Status copied =
        access.ok() ? CopyChanges(*access, name, shard, &result) : access.status();
    if (copied.ok() || !stop_.ok()) return;
    uint64_t changed = shard.retained.operations - shard.backup.operations;
    if (const auto node = access.ok() ? (*access)(/*has_failed=*/false) : access.status();
        node.ok())
      changed = CountChanged(**node, name, shard.shard, shard.backup.operations).value_or(changed);
    NoteNotKept(copied, changed - std::min(changed, HandledDocuments(result) - before), &result);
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
    if (HasSameDefinition(name, plan_.marks, state.marks)) return "";
    const bool may_replace =
        !plan_.writes.was_opened && HasSameDefinition(name, plan_.writes.restored, live_);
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
    for (const auto& [name, activity] : activities_) JudgeActivity(activity, &results_[name]);
    // No later merge changes these.
    for (const std::string& name : plan_.writes.copy.finished) {
      for (const std::string& problem : plan_.writes.copy.problems) {
        if (problem.starts_with(name + ": ") && !results_.contains(name) &&
            name.find(' ') == std::string::npos)
          results_[name].set_reason(problem.substr(name.size() + 2));
      }
    }
    KeepWritesResponse ending = plan_.shown;
    ending.clear_notes();
    ending.set_is_complete(true);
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

  const KeepPlan& plan_;
  RetainedCluster& retained_;
  const std::function<Status(Millis)>& wait_;
  const MergeProgress& progress_;
  rollout::WriteMarks live_;  // before the merge
  KeptIndexes results_;
  std::map<std::string, Activity> activities_;
  std::set<std::string> prepared_;  // retained indexes that have a target
  std::set<std::string> targets_;   // indexes and data streams
  uint64_t total_ = 0;
  std::chrono::steady_clock::time_point next_check_;
  Status stop_;  // why no further shard is copied
};

}  // namespace

Status CheckDisks(opensearch::RestClient& live, const rollout::Watermark& watermark) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(live,
              {.path = "/_nodes/data:true/stats/fs?filter_path=nodes.*.name,nodes.*.fs.total"}));
  for (const nlohmann::json& node : At(stats, {"nodes"})) {
    const double total = opensearch::Number(At(node, {"fs", "total", "total_in_bytes"}));
    // The margin is what can be written until the next check.
    const double margin = std::min(total / 50, static_cast<double>(1 << 30));
    if (watermark.IsReached(
            total, opensearch::Number(At(node, {"fs", "total", "available_in_bytes"})) - margin))
      return FailedPrecondition("the disk of " + opensearch::Text(At(node, {"name"})) +
                                " is near its high watermark; free space there");
  }
  return OkStatus();
}

StatusOr<KeepWritesResponse> MergeWrites(const KeepPlan& plan, RetainedCluster& retained,
                                         const std::function<Status(Millis)>& wait,
                                         const MergeProgress& progress) {
  return Merger(plan, retained, wait, progress).Run();
}

rollout::CopyResult ResultOfMerge(const rollout::CopyResult& before,
                                  const KeepWritesResponse& ending) {
  rollout::CopyResult copy = before;
  copy.problems.clear();
  copy.deferred.clear();
  copy.is_final = true;
  for (const KeptIndex& index : ending.indexes()) AddToResult(index, &copy);
  return copy;
}

}  // namespace drover::jobs
