#include "controller/jobs/kept_writes/closed_copy.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/closed_plan.h"
#include "controller/jobs/kept_writes/closed_shard.h"
#include "controller/jobs/kept_writes/cluster_objects.h"
#include "controller/jobs/kept_writes/deferred_indexes.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/ism.h"
#include "controller/rollout/rollback/lost_writes.h"
#include "controller/rollout/rollback/unkept_history.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::Escape;
using Indexes = std::vector<std::string>;
using Omissions = std::vector<std::string>;

class ClosedCopier {
 public:
  ClosedCopier(const ClosedCopyOrder& order, rollout::CopyResult* copy)
      : order_(order), live_(order.live), copy_(*copy) {}

  Status Run() {
    DROVER_RETURN_IF_ERROR(LiftMetadataBlocks(live_).status());
    DROVER_RETURN_IF_ERROR(Plan());
    if (IsOtherCluster(order_.backup, *retained_)) {
      return plan_.indexes.empty()
                 ? OkStatus()
                 : FailedPrecondition(
                       "the retained data is of a cluster that has started empty, so it must not "
                       "replace the backup");
    }
    // Indexes need some of them, and others can go only after an index.
    KeptIndexes later;
    DROVER_RETURN_IF_ERROR(
        MatchClusterObjects(live_, retained_->metadata, ObjectChanges::kAll, &later));
    DROVER_RETURN_IF_ERROR(ForEach(Kept(), &ClosedCopier::CheckExact));
    copy_.deferred = ChooseDeferred({order_.retained, *retained_, live_, present_, plan_}, Kept());
    CountTotal();
    for (const Indexes& round : Rounds()) {
      Indexes created = round;
      std::erase_if(created, [this](const std::string& name) {
        return !plan_.indexes[name].is_whole || !IndexOf(name).stream.empty();
      });
      DROVER_RETURN_IF_ERROR(WithoutTemplates(
          live_, created, [&] { return ForEach(created, &ClosedCopier::Create); }));
      DROVER_RETURN_IF_ERROR(ForEach(round, &ClosedCopier::Prepare));
      DROVER_RETURN_IF_ERROR(CopyShards(round, /*only_adds=*/false));
    }
    DROVER_RETURN_IF_ERROR(DeleteIndexes());
    DROVER_RETURN_IF_ERROR(MatchAliases());
    DROVER_RETURN_IF_ERROR(MatchPolicies());
    DROVER_RETURN_IF_ERROR(
        MatchClusterObjects(live_, retained_->metadata, ObjectChanges::kAll, &results_));
    DROVER_RETURN_IF_ERROR(ForEach(prepared_, &ClosedCopier::Finish, /*also_failed=*/true));
    DROVER_RETURN_IF_ERROR(Compare());
    return ForEach(retained_->metadata_blocks, &ClosedCopier::BlockMetadata);
  }

  Status RunDeferred() {
    const Indexes deferred = std::exchange(copy_.deferred, {});
    DROVER_RETURN_IF_ERROR(Plan());
    std::erase_if(plan_.indexes,
                  [&](const auto& one) { return std::ranges::count(deferred, one.first) == 0; });
    CountTotal();
    DROVER_RETURN_IF_ERROR(CopyShards(Kept(), /*only_adds=*/true));
    return ForEach(Kept(), &ClosedCopier::Refresh);
  }

  // After a break, another copy has to look at each index again.
  void Conclude(bool is_whole) {
    for (auto& [name, result] : results_) {
      result.set_name(name);
      if (!is_whole || std::ranges::count(copy_.deferred, name) > 0) result.set_can_retry(true);
      AddToResult(result, &copy_);
    }
    if (!is_whole) copy_.deferred.clear();
  }

 private:
  using Step = Status (ClosedCopier::*)(const std::string& index);

  [[nodiscard]] const IndexDefinition& IndexOf(const std::string& name) const {
    return retained_->indexes.at(name);
  }

  [[nodiscard]] Indexes Kept() const {
    Indexes names;
    for (const auto& [name, work] : plan_.indexes) {
      if (!failed_.contains(name)) names.push_back(name);
    }
    return names;
  }

  Status GoOn(Millis delay) {
    uint64_t done = 0;
    for (const auto& [name, result] : results_)
      done += result.created() + result.updated() + result.present();
    stop_.Update(order_.go_on(delay, std::min(done, total_), total_));
    return stop_;
  }

  // An error that concerns only this index is noted, and the copy goes on.
  Status Judge(const std::string& name, const Status& status) {
    if (!stop_.ok() || status.code() == StatusCode::kUnavailable) return status;
    if (status.ok()) return OkStatus();
    failed_.insert(name);
    NoteNotKept(status, 0, &results_[name]);
    return OkStatus();
  }

  Status ForEach(const Indexes& names, Step step, bool also_failed = false) {
    for (const std::string& name : names) {
      if (failed_.contains(name) && !also_failed) continue;
      DROVER_RETURN_IF_ERROR(GoOn(Millis(0)));
      DROVER_RETURN_IF_ERROR(Judge(name, (this->*step)(name)));
      for (const std::string& why : std::exchange(omissions_, {}))
        NoteNotKept(why, 0, false, &results_[name]);
    }
    return OkStatus();
  }

  Status ReadLive() {
    present_ = {};
    DROVER_ASSIGN_OR_RETURN(
        present_.marks, ReadWriteMarks(live_, opensearch::Checkpoint::kLocal, &present_.started));
    DROVER_ASSIGN_OR_RETURN(present_.sizes, ReadShardSizes(live_));
    return OkStatus();
  }

  Status Plan() {
    DROVER_ASSIGN_OR_RETURN(retained_, order_.retained.Read());
    DROVER_RETURN_IF_ERROR(ReadLive());
    plan_ = PlanClosedCopy(order_.backup, *retained_, present_);
    copy_.of_plugins.clear();
    for (const auto& [name, changed] : ChooseShards(order_.backup, retained_->nodes)) {
      const auto has_writes = [](const ChangedShard& one) { return one.retained.operations > 0; };
      if (changed.is_system && !rollout::IsHousekeepingIndex(name) &&
          std::ranges::any_of(changed.shards, has_writes))
        copy_.of_plugins.push_back(name);
    }
    return OkStatus();
  }

  void CountTotal() {
    for (const std::string& name : Kept()) {
      if (std::ranges::count(copy_.deferred, name) == 0) total_ += plan_.indexes[name].documents;
    }
  }

  Status CheckExact(const std::string& name) {
    const IndexWork& work = plan_.indexes[name];
    results_[name];
    std::string why = work.gap;
    if (why.empty() && !work.shards.empty()) {
      // Only an index with vectors is asked, so no other needs its node now.
      std::shared_ptr<opensearch::RestClient> node;
      if (IndexOf(name).settings.contains(kDerivedVectors)) {
        DROVER_ASSIGN_OR_RETURN(const NodeAccess access,
                                order_.retained.Open(work.shards[0].node, name));
        DROVER_ASSIGN_OR_RETURN(node, access(/*has_failed=*/false));
      }
      DROVER_ASSIGN_OR_RETURN(why,
                              WhyNotExact(node ? *node : live_, WithoutObstacles(IndexOf(name))));
    }
    if (why.empty()) return OkStatus();
    // The backup's stream stays, unless all of the new one can take its place.
    for (const auto& [other, index] : retained_->indexes) {
      if (other != name && index.stream == IndexOf(name).stream &&
          plan_.replaced_streams.contains(index.stream))
        DROVER_RETURN_IF_ERROR(
            Judge(other, NeverCopied("another index of its data stream is not kept")));
    }
    results_[name].set_not_kept(work.documents);
    return NeverCopied(why);
  }

  // A data stream has one index in each, because it must be full before the next rollover.
  [[nodiscard]] std::vector<Indexes> Rounds() const {
    std::vector<Indexes> rounds(1);
    std::map<std::string, size_t> of_stream;
    for (const std::string& name : Kept()) {
      const std::string& stream = IndexOf(name).stream;
      const size_t round = stream.empty() ? 0 : of_stream[stream]++;
      rounds.resize(std::max(rounds.size(), round + 1));
      rounds[round].push_back(name);
    }
    return rounds;
  }

  Status DeleteIndex(const std::string& name) {
    DROVER_RETURN_IF_ERROR(Unblock(live_, name));
    return ChangeDefinition(live_, "DELETE", "/" + Escape(name));
  }

  // Takes away whatever else has the name of a new index or data stream.
  Status FreeName(const std::string& name) {
    DROVER_RETURN_IF_ERROR(MatchAlias(live_, name, {}));
    if (present_.marks.indexes.erase(name) > 0) return DeleteIndex(name);
    DROVER_ASSIGN_OR_RETURN(const auto stream,
                            live_.Call({.path = "/_data_stream/" + Escape(name)}));
    return stream.status == 200 ? ChangeDefinition(live_, "DELETE", "/_data_stream/" + Escape(name))
                                : OkStatus();
  }

  Status Create(const std::string& name) {
    DROVER_RETURN_IF_ERROR(FreeName(name));
    IndexDefinition wanted = WithoutObstacles(IndexOf(name));
    // The others move once it is full.
    wanted.aliases = json::object();
    for (const auto& [alias, options] : IndexOf(name).aliases.items()) {
      if (options.contains("is_write_index") && retained_->HoldersOf(alias).size() > 1 &&
          !present_.marks.indexes.contains(alias))
        wanted.aliases[alias] = options;
    }
    return CreateIndex(live_, wanted, order_.version, &omissions_);
  }

  Status RollOverTo(const IndexDefinition& index) {
    if (plan_.replaced_streams.erase(index.stream) > 0 ||
        present_.marks.indexes.contains(index.stream))
      DROVER_RETURN_IF_ERROR(FreeName(index.stream));
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const std::string newest, WriteIndexOf(live_, index.stream));
      if (newest == index.name) writable_.insert(newest);
      if (newest >= index.name) return OkStatus();
      DROVER_RETURN_IF_ERROR(GoOn(Millis(0)));
      DROVER_RETURN_IF_ERROR(
          ChangeDefinition(live_, "POST", "/" + Escape(index.stream) + "/_rollover"));
    }
  }

  Status Prepare(const std::string& name) {
    if (const IndexDefinition& index = IndexOf(name); !index.stream.empty()) {
      const auto roll_over = [&] { return RollOverTo(index); };
      DROVER_RETURN_IF_ERROR(
          plan_.indexes[name].is_whole
              ? WithTemplateOf(live_, WithoutObstacles(index), order_.version, roll_over)
              : roll_over());
    }
    prepared_.push_back(name);
    return PrepareIndex(live_, IndexOf(name), &omissions_);
  }

  // Node by node, because a host may have to start another one for each.
  Status CopyShards(const Indexes& names, bool only_adds) {
    std::multimap<std::pair<bool, size_t>, std::pair<std::string, ChangedShard>> by_node;
    for (const std::string& name : names) {
      if (std::ranges::count(copy_.deferred, name) > 0) continue;
      for (const ChangedShard& shard : plan_.indexes[name].shards)
        by_node.emplace(std::pair(!order_.retained.IsOpen(shard.node), shard.node),
                        std::pair(name, shard));
    }
    for (const auto& [node, one] : by_node) {
      const auto& [name, shard] = one;
      if (failed_.contains(name)) continue;
      const StatusOr<NodeAccess> access = order_.retained.Open(shard.node, name);
      if (!order_.retained.IsOpen(shard.node)) return access.status();
      const ClosedShardOrder order{IndexOf(name),
                                   shard,
                                   only_adds || writable_.contains(name),
                                   only_adds,
                                   std::bind_front(&ClosedCopier::GoOn, this),
                                   order_.checks_marks};
      DROVER_RETURN_IF_ERROR(
          Judge(name, access.ok() ? CopyClosedShard(*access, live_, order, &results_[name])
                                  : access.status()));
    }
    return OkStatus();
  }

  // Then the backup's indexes keep that name.
  [[nodiscard]] bool LeadsToFailedIndex(const std::string& alias) const {
    return std::ranges::any_of(failed_, [&](const std::string& name) {
      return plan_.indexes.contains(name) && plan_.indexes.at(name).is_whole &&
             IndexOf(name).aliases.contains(alias);
    });
  }

  Status DeleteIfGone(const std::string& name) {
    const StatusOr<IndexDefinition> index = ReadDefinition(live_, name);
    if (index.status().code() == StatusCode::kNotFound) return OkStatus();  // with its stream
    DROVER_RETURN_IF_ERROR(index.status());
    // A rollover or a restore has made an empty one.
    const bool is_own = !order_.backup.indexes.contains(name) && DocumentsOf(name, present_) == 0;
    if (!is_own && !WasDeleted(name, order_.backup, *retained_))
      return NeverCopied(
          "the newer version no longer had it, and has no record of its deletion, so the backup's "
          "stays");
    const auto stands_in = [this](const auto& alias) { return LeadsToFailedIndex(alias.key()); };
    if (LeadsToFailedIndex(name) || std::ranges::any_of(index->aliases.items(), stands_in))
      return NeverCopied(
          "it was deleted, but stays because the index that has replaced it is not kept");
    results_[name];
    const bool keeps_stream = std::ranges::any_of(retained_->indexes, [&index](const auto& one) {
      return one.second.stream == index->stream;
    });
    return index->stream.empty() || keeps_stream ? DeleteIndex(name) : FreeName(index->stream);
  }

  Status DeleteIndexes() {
    DROVER_RETURN_IF_ERROR(ForEach(prepared_, &ClosedCopier::Refresh));
    DROVER_RETURN_IF_ERROR(ReadLive());
    Indexes gone;
    for (const auto& [name, index] : present_.marks.indexes) {
      if (!IsSystemIndex(name, index) && !retained_->marks.indexes.contains(name))
        gone.push_back(name);
    }
    return ForEach(gone, &ClosedCopier::DeleteIfGone);
  }

  Status MatchAliasesOf(const std::string& name) {
    DROVER_ASSIGN_OR_RETURN(const IndexDefinition present, ReadDefinition(live_, name));
    for (const json* aliases : {&present.aliases, &IndexOf(name).aliases}) {
      for (const auto& alias : aliases->items()) {
        if (LeadsToFailedIndex(alias.key()) || !matched_.insert(alias.key()).second) continue;
        Status matched = MatchAlias(live_, alias.key(), retained_->HoldersOf(alias.key()));
        if (matched.code() == StatusCode::kUnavailable) return matched;
        if (!matched.ok())
          omissions_.push_back("the cluster has rejected the change of its alias " + alias.key());
      }
    }
    return OkStatus();
  }

  Status MatchAliases() { return ForEach(prepared_, &ClosedCopier::MatchAliasesOf); }

  Status MatchPolicies() {
    if (retained_->policies.empty()) return OkStatus();
    auto present = opensearch::ReadIsmAssignments(live_).value_or(opensearch::IsmAssignments());
    for (const auto& [name, wanted] : retained_->policies) {
      const bool is_new = plan_.indexes.contains(name) && plan_.indexes[name].is_whole;
      // The Security plugin may hide the present ones.
      if (failed_.contains(name) || !retained_->indexes.contains(name) ||
          !present_.marks.indexes.contains(name) ||
          IndexOf(name).settings.contains(kClosedSetting) ||
          (!is_new && (present.empty() || present[name] == wanted)))
        continue;
      DROVER_RETURN_IF_ERROR(GoOn(Millis(0)));
      Status attached = opensearch::AttachIsmPolicy(live_, name, wanted);
      if (attached.code() == StatusCode::kUnavailable) return attached;
      if (!attached.ok()) NoteNotKept(Message(attached), 0, false, &results_[name]);
    }
    return OkStatus();
  }

  Status Refresh(const std::string& name) {
    return ChangeDefinition(live_, "POST", "/" + Escape(name) + "/_refresh");
  }

  Status Finish(const std::string& name) { return FinishIndex(live_, IndexOf(name), &omissions_); }

  Status BlockMetadata(const std::string& name) {
    return ChangeDefinition(live_, "PUT", "/" + Escape(name) + "/_block/metadata");
  }

  // Nothing else lets the ending say that every write was kept.
  Status Compare() {
    DROVER_RETURN_IF_ERROR(ReadLive());
    DROVER_ASSIGN_OR_RETURN(
        const json state,
        AskJson(live_,
                {.path = "/_cluster/state/metadata?filter_path=metadata.indices.*.aliases"}));
    for (const auto& [name, marks] : retained_->marks.indexes) {
      if (IsSystemIndex(name, marks) || !retained_->indexes.contains(name) ||
          (results_.contains(name) && !results_[name].reason().empty()))
        continue;
      const uint64_t count = DocumentsOf(name, present_),
                     wanted = DocumentsOf(name, *retained_).value_or(count);
      if (count != wanted && std::ranges::count(copy_.deferred, name) == 0) {
        NoteNotKept(
            "it has " + std::to_string(count) + " documents, and had " + std::to_string(wanted), 0,
            true, &results_[name]);
      }
      Indexes aliases = opensearch::Texts(
          opensearch::At(state, {"metadata", "indices", name.c_str(), "aliases"}));
      for (const auto& alias : IndexOf(name).aliases.items()) {
        if (std::erase(aliases, alias.key()) == 0)
          NoteNotKept("it lacks the alias " + alias.key(), 0, false, &results_[name]);
      }
      for (const std::string& alias : aliases)
        NoteNotKept("it still has the alias " + alias, 0, false, &results_[name]);
    }
    return GoOn(Millis(0));
  }

  const ClosedCopyOrder& order_;
  opensearch::RestClient& live_;
  rollout::CopyResult& copy_;
  const RetainedState* retained_ = nullptr;
  LiveState present_;
  ClosedPlan plan_;
  KeptIndexes results_;
  Omissions omissions_;  // of the present step
  Indexes prepared_;
  std::set<std::string> failed_, writable_, matched_;  // indexes, write indexes of streams, aliases
  uint64_t total_ = 0;
  Status stop_;
};

}  // namespace

Status CopyWhileClosed(const ClosedCopyOrder& order, rollout::CopyResult* copy) {
  *copy = {.is_final = true};
  ClosedCopier copier(order, copy);
  Status status = copier.Run();
  copier.Conclude(status.ok());
  return status;
}

Status CopyDeferred(const ClosedCopyOrder& order, rollout::CopyResult* copy) {
  ClosedCopier copier(order, copy);
  Status status = copier.RunDeferred();
  copier.Conclude(status.ok());
  return status;
}

}  // namespace drover::jobs
