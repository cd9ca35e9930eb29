#include "controller/jobs/kept_writes/closed/closed_copy.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/jobs/kept_writes/closed/closed_ending.h"
#include "controller/jobs/kept_writes/closed/closed_plan.h"
#include "controller/jobs/kept_writes/closed/closed_shard.h"
#include "controller/jobs/kept_writes/closed/primary_terms.h"
#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/cluster_objects.h"
#include "controller/jobs/kept_writes/lifted_settings.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/objects/cluster_settings.h"
#include "controller/jobs/kept_writes/objects/object_copy.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/model/ism_index.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/ism.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::Escape;
using Indexes = std::vector<std::string>;
using Omissions = std::vector<std::string>;

class ClosedCopier {
 public:
  explicit ClosedCopier(const CopyJob& job) : job_(job), live_(*job.plan.live), run_(job) {}

  Status Run(rollout::CopyResult* copy) {
    Status status = Copy();
    status.Update(ReturnLiftedSettings(
        live_, &results_, [&] { return status.ok() && is_planned_ ? Finish() : OkStatus(); }));
    if (status.ok() && is_planned_)
      status =
          MatchClusterSettings(job_.plan, retained_->settings, SettingsToMatch::kAll, &results_);
    *copy = Conclude(status.ok());
    return run_.Explain(status);
  }

 private:
  using Step = Status (ClosedCopier::*)(const std::string& index);

  Status Copy() {
    DROVER_ASSIGN_OR_RETURN(retained_, job_.retained.Read());
    if (IsOtherCluster(backup_, *retained_)) {
      return PlanClosedCopy(backup_, *retained_, {}).indexes.empty()
                 ? OkStatus()
                 : FailedPrecondition(
                       "the retained data is of a cluster that has started empty, so it must not "
                       "replace the backup");
    }
    // Indexes need some of them, and others can go only after an index.
    KeptIndexes later;
    DROVER_RETURN_IF_ERROR(MatchClusterSettings(job_.plan, retained_->settings,
                                                SettingsToMatch::kWithoutBlocks, &later));
    DROVER_RETURN_IF_ERROR(
        MatchClusterObjects(live_, retained_->metadata, ObjectChanges::kAll, &later));
    DROVER_RETURN_IF_ERROR(RecordLiftedSettings(live_, *retained_));
    DROVER_RETURN_IF_ERROR(LiftMetadataBlocks(live_).status());
    DROVER_RETURN_IF_ERROR(CopyObjects({job_, run_, *retained_}, &objects_));
    DROVER_RETURN_IF_ERROR(Plan());
    for (const Indexes& round : Rounds()) {
      Indexes created = round;
      std::erase_if(created, [this](const std::string& name) {
        return !plan_.indexes[name].is_whole || !IndexOf(name).stream.empty();
      });
      DROVER_RETURN_IF_ERROR(WithoutTemplates(
          live_, created, [&] { return ForEach(created, &ClosedCopier::Create); }));
      DROVER_RETURN_IF_ERROR(ForEach(round, &ClosedCopier::Prepare));
      DROVER_RETURN_IF_ERROR(CopyShards(round));
    }
    DROVER_RETURN_IF_ERROR(DeleteIndexes());
    DROVER_ASSIGN_OR_RETURN(rollovers_, ReadRollovers(live_));
    DROVER_RETURN_IF_ERROR(ForEach(prepared_, &ClosedCopier::MatchRollovers));
    DROVER_RETURN_IF_ERROR(ForEach(prepared_, &ClosedCopier::MatchAliasesOf));
    DROVER_RETURN_IF_ERROR(
        MatchClusterObjects(live_, retained_->metadata, ObjectChanges::kAll, &results_));
    return PassSettingsVersions(live_, *retained_, present_, &results_, &notes_);
  }

  // After a break, another copy has to look at each index again.
  rollout::CopyResult Conclude(bool is_whole) {
    rollout::CopyResult copy{.objects = objects_, .notes = notes_};
    for (const auto& [name, work] : plan_.indexes) {
      control::v1::KeptIndex& result = results_[name];
      if (work.shards.empty()) continue;
      const uint64_t left = work.documents - std::min(work.documents, HandledDocuments(result));
      result.set_not_kept(result.not_kept() + left);
      if (result.reason().empty()) result.set_reason("its copy has broken off");
    }
    for (auto& [name, result] : results_) {
      result.set_name(name);
      if (!is_whole) result.set_can_retry(true);
      AddToResult(result, &copy);
    }
    if (retained_ == nullptr) return copy;
    std::ranges::copy(retained_->doubts, std::back_inserter(copy.losses));
    return copy;
  }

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

  // An error that concerns only this index is noted, and the copy goes on.
  Status Judge(const std::string& name, const Status& status, KeptIndexes* results = nullptr) {
    if (status.ok() || run_.IsEndedBy(status)) return status;
    failed_.insert(name);
    NoteNotKept(status, 0, &(results == nullptr ? results_ : *results)[name]);
    return OkStatus();
  }

  Status ForEach(const Indexes& names, Step step) {
    for (const std::string& name : names) {
      if (failed_.contains(name)) continue;
      DROVER_RETURN_IF_ERROR(run_.GoOn(Millis(0)));
      DROVER_RETURN_IF_ERROR(Judge(name, (this->*step)(name)));
      for (const std::string& why : std::exchange(omissions_, {}))
        NoteNotKept(why, 0, false, &results_[name]);
    }
    return OkStatus();
  }

  // Finds the indexes that cannot be kept, before any is deleted.
  Status Plan() {
    DROVER_ASSIGN_OR_RETURN(present_, ReadLiveState(live_));
    plan_ = PlanClosedCopy(backup_, *retained_, present_);
    is_planned_ = true;
    DROVER_RETURN_IF_ERROR(ForEach(Kept(), &ClosedCopier::CheckExact));
    Indexes replacing = Kept();
    std::erase_if(replacing,
                  [this](const std::string& one) { return !plan_.indexes[one].replaces; });
    DROVER_RETURN_IF_ERROR(
        WithoutTemplates(live_, replacing.empty() ? Indexes() : Indexes{kOwnIndex},
                         [&] { return ForEach(replacing, &ClosedCopier::TryDefinition); }));
    for (const std::string& name : Kept()) {
      // The backup's stream stays, unless all of the new one can take its place.
      const std::string& stream = IndexOf(name).stream;
      const auto is_beside = [&](const std::string& one) { return IndexOf(one).stream == stream; };
      if (plan_.replaced_streams.contains(stream) && std::ranges::any_of(failed_, is_beside)) {
        DROVER_RETURN_IF_ERROR(
            Judge(name, NeverCopied("another index of its data stream is not kept")));
      } else {
        run_.total += plan_.indexes[name].documents;
      }
    }
    return OkStatus();
  }

  Status CheckExact(const std::string& name) {
    const IndexWork& work = plan_.indexes[name];
    std::string why = work.gap;
    if (why.empty() && !work.shards.empty()) {
      // Only an index with vectors is asked, so no other needs its node now.
      std::shared_ptr<opensearch::RestClient> node;
      if (IndexOf(name).settings.contains(kDerivedVectors)) {
        DROVER_ASSIGN_OR_RETURN(const NodeAccess access,
                                job_.retained.Open(work.shards[0].node, name));
        DROVER_ASSIGN_OR_RETURN(node, access(/*has_failed=*/false));
      }
      DROVER_ASSIGN_OR_RETURN(why,
                              WhyNotExact(node ? *node : live_, WithoutObstacles(IndexOf(name))));
    }
    return why.empty() ? OkStatus() : NeverCopied(why);
  }

  // Without aliases, which move once it is full. An ism_template would give it a job that runs.
  [[nodiscard]] IndexDefinition EmptyIndex(const std::string& name) const {
    IndexDefinition index = WithoutObstacles(IndexOf(name));
    index.aliases = json::object();
    for (const char* setting : opensearch::kAutoManageSettings) {
      if (retained_->indexes.contains(rollout::kIsmIndex)) index.settings[setting] = "false";
    }
    return index;
  }

  Status TryDefinition(const std::string& name) {
    IndexDefinition trial = EmptyIndex(name);
    trial.name = kOwnIndex;
    trial.mappings.erase(kTimestamp);
    trial.settings["index.number_of_replicas"] = 0;
    trial.settings.erase("index.write.wait_for_active_shards");
    DROVER_RETURN_IF_ERROR(FreeName(trial.name));
    Omissions later;
    DROVER_RETURN_IF_ERROR(Annotate(CreateIndex(live_, trial, job_.plan.version, &later),
                                    "the older version has not accepted its definition"));
    return DeleteIndex(trial.name);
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
    const std::string path = "/_data_stream/" + Escape(name);
    DROVER_ASSIGN_OR_RETURN(const json stream, ReadIfExists(live_, path));
    return stream.empty() ? OkStatus() : ChangeDefinition(live_, "DELETE", path);
  }

  Status Create(const std::string& name) {
    DROVER_RETURN_IF_ERROR(FreeName(name));
    return CreateIndex(live_, EmptyIndex(name), job_.plan.version, &omissions_);
  }

  Status RollOverTo(const IndexDefinition& index) {
    if (plan_.replaced_streams.erase(index.stream) > 0 ||
        present_.marks.indexes.contains(index.stream))
      DROVER_RETURN_IF_ERROR(FreeName(index.stream));
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const std::string newest, WriteIndexOf(live_, index.stream));
      if (newest == index.name) writable_.insert(newest);
      if (newest >= index.name) return OkStatus();
      DROVER_RETURN_IF_ERROR(run_.GoOn(Millis(0)));
      DROVER_RETURN_IF_ERROR(
          ChangeDefinition(live_, "POST", "/" + Escape(index.stream) + "/_rollover"));
    }
  }

  Status Prepare(const std::string& name) {
    if (const IndexDefinition& index = IndexOf(name); !index.stream.empty()) {
      const auto roll_over = [&] { return RollOverTo(index); };
      DROVER_RETURN_IF_ERROR(
          plan_.indexes[name].is_whole
              ? WithTemplateOf(live_, EmptyIndex(name), job_.plan.version, roll_over)
              : roll_over());
    }
    prepared_.push_back(name);
    return PrepareIndex(live_, IndexOf(name), &omissions_);
  }

  Status CopyShard(const std::string& name, const ChangedShard& shard,
                   const StatusOr<NodeAccess>& access, KeptIndexes* results,
                   const CopyWait& go_on) {
    std::unique_lock lock(shards_mutex_);
    if (failed_.contains(name)) return OkStatus();
    IndexWork& work = plan_.indexes[name];
    const ClosedShardOrder order{IndexOf(name),
                                 shard,
                                 writable_.contains(name),
                                 work.is_whole || IsAuditLog(name),
                                 go_on,
                                 work.lacks_marks || job_.plan.writes.backup().is_read,
                                 &settings_mutex_};
    lock.unlock();
    const Status copied =
        access.ok() ? CopyClosedShard(*access, live_, order, &(*results)[name]) : access.status();
    lock.lock();
    // What stays there is not copied.
    if (copied.ok())
      std::erase_if(work.shards, [&](const ChangedShard& one) { return one.shard == shard.shard; });
    return Judge(name, copied, results);
  }

  Status CopyShards(const Indexes& names) {
    ShardsToCopy shards;
    std::map<opensearch::ShardOfIndex, uint64_t> terms;
    for (const std::string& name : names) {
      if (failed_.contains(name)) continue;
      for (const ChangedShard& shard : plan_.indexes[name].shards) {
        shards.emplace_back(name, shard);
        if (shard.retained.operations > 0) terms[{name, shard.shard}] = shard.retained.term;
      }
    }
    DROVER_RETURN_IF_ERROR(RaisePrimaryTerms(live_, terms, std::bind_front(&CopyRun::GoOn, &run_)));
    return run_.ForEachShardByHost(shards, std::bind_front(&ClosedCopier::CopyShard, this));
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
    const bool is_own = !backup_.indexes.contains(name) && DocumentsOf(name, present_) == 0;
    if (!backup_.indexes.contains(name) && IsAuditLog(name)) return OkStatus();
    if (!is_own && !WasDeleted(name, backup_, *retained_))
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
    DROVER_ASSIGN_OR_RETURN(present_, ReadLiveState(live_));
    Indexes gone;
    for (const auto& [name, index] : present_.marks.indexes) {
      if (IsCopiedWhole(name, index) && !retained_->marks.indexes.contains(name))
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

  Status MatchRollovers(const std::string& name) {
    if (!IndexOf(name).stream.empty() || !retained_->rollovers.contains(name)) return OkStatus();
    for (const std::string& alias : retained_->rollovers.at(name)) {
      if (rollovers_[name].contains(alias)) continue;
      Status recorded = RecordRollover(live_, name, alias);
      if (recorded.code() == StatusCode::kUnavailable) return recorded;
      if (!recorded.ok()) omissions_.push_back("it lacks the record of its rollover of " + alias);
    }
    return OkStatus();
  }

  Status Refresh(const std::string& name) {
    return ChangeDefinition(live_, "POST", "/" + Escape(name) + "/_refresh");
  }

  // What may act on the indexes comes after their comparison.
  Status Finish() {
    DROVER_RETURN_IF_ERROR(CompareWithRetained(live_, *retained_, failed_, run_));
    std::set<std::string> managed;
    DROVER_RETURN_IF_ERROR(CopyJobs({job_, run_, *retained_, false, &managed}, &objects_));
    DROVER_RETURN_IF_ERROR(MatchAutoManage(live_, *retained_, managed, run_));
    return ForEach(prepared_, &ClosedCopier::ContinuePattern);
  }

  Status ContinuePattern(const std::string& name) {
    DROVER_ASSIGN_OR_RETURN(
        const std::string note,
        ContinueDatePattern(live_, IndexOf(name), retained_->rollovers, job_.plan.version));
    if (!note.empty()) notes_.push_back(note);
    return OkStatus();
  }

  const CopyJob& job_;
  opensearch::RestClient& live_;
  const rollout::WriteMarks& backup_ = job_.plan.marks;
  CopyRun run_;
  KeptIndexes& results_ = run_.results;
  const RetainedState* retained_ = nullptr;
  std::mutex shards_mutex_, settings_mutex_;  // the first is for all members, in CopyShard
  LiveState present_;
  ClosedPlan plan_;
  bool is_planned_ = false;
  Omissions omissions_;  // of the present step
  Indexes prepared_;
  Rollovers rollovers_;  // of the live cluster
  rollout::ObjectCounts objects_;
  std::vector<std::string> notes_;
  std::set<std::string> failed_, writable_, matched_;  // indexes, write indexes of streams, aliases
};

}  // namespace

Status CopyWhileClosed(const CopyJob& job, rollout::CopyResult* copy) {
  return ClosedCopier(job).Run(copy);
}

}  // namespace drover::jobs
