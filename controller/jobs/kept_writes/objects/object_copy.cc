#include "controller/jobs/kept_writes/objects/object_copy.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/jobs/kept_writes/closed/primary_terms.h"
#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/cluster_objects.h"
#include "controller/jobs/kept_writes/document_origin.h"
#include "controller/jobs/kept_writes/objects/object_documents.h"
#include "controller/model/ism_index.h"
#include "controller/rollout/writes/changed_objects.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::Escape;
using rollout::ObjectKind;
using DocumentIds = std::set<std::string>;

struct LiveIndexes {
  rollout::WriteMarks marks;
  std::map<std::string, IndexDefinition> definitions;
};

const ObjectDocument* FindDocument(const ObjectDocuments& documents, const std::string& id) {
  return documents.contains(id) ? &documents.at(id) : nullptr;
}

// For one index. Either name is empty if that side lacks it.
class ObjectCopier {
 public:
  ObjectCopier(const ObjectCopyOrder& order, const LiveIndexes& live, std::string source,
               std::string target)
      : order_(order), now_(live), source_(std::move(source)), target_(std::move(target)) {}

  Status Run(rollout::ObjectCounts* kept) {
    DROVER_RETURN_IF_ERROR(ReadRetained());
    DROVER_RETURN_IF_ERROR(ReadLive());
    Translate();
    const DocumentIds ids = ChooseDocuments();
    if (!ids.empty()) DROVER_RETURN_IF_ERROR(Copy(ids));
    const ObjectDocuments after = Applied(written_);
    for (const auto& [kind, names] : ChangedObjects(present_, after))
      (*kept)[kind->Key()] += names.size();
    for (const auto& [why, failed] : failures_) {
      rollout::ObjectCounts lost;
      for (const auto& [kind, names] : ChangedObjects(present_, Applied(failed)))
        lost[kind->Key()] = names.size();
      // Each of those has nothing but a job's progress or state.
      const std::string objects = ListInWords(rollout::DescribeCounts(lost));
      NoteLoss(objects.empty() || IsOfUnknownPlugin() ? Contents() : objects, NeverCopied(why));
    }
    return OkStatus();
  }

  void NoteLoss(const std::string& objects, const Status& why) const {
    control::v1::KeptIndex& result = order_.run.results[objects];
    result.set_is_system(true);
    NoteNotKept(why, 0, &result);
  }

  [[nodiscard]] std::string Contents() const { return rollout::DescribeContents(Name()); }

 private:
  [[nodiscard]] const std::string& Name() const { return target_.empty() ? source_ : target_; }
  [[nodiscard]] bool IsOfUnknownPlugin() const {
    return *rollout::KindsIn(Name())[0]->indexes == '\0';
  }
  [[nodiscard]] bool IsOfSecurity() const { return Name() == rollout::kSecurityIndex; }

  Status ReadRetained() {
    if (source_.empty()) return OkStatus();
    const rollout::IndexMarks& index = order_.retained.marks.indexes.at(source_);
    for (size_t shard = 0; shard < index.shards.size(); ++shard) {
      const auto node = NewestCopy(order_.retained.nodes, {source_, shard}, index.uuid);
      if (!node) return NeverCopied("no node has retained a current copy of their index");
      DROVER_ASSIGN_OR_RETURN(const NodeAccess access, order_.job.retained.Open(*node, source_));
      DROVER_ASSIGN_OR_RETURN(const auto client, access(/*has_failed=*/false));
      DROVER_RETURN_IF_ERROR(ReadObjectDocuments(*client, source_, shard, &wanted_).status());
      terms_[{Name(), shard}] = order_.retained.nodes[*node].marks.Of(source_, shard).term;
    }
    return OkStatus();
  }

  Status ReadLive() {
    if (target_.empty()) return OkStatus();
    Refresh().IgnoreError();  // few users may, and the plugins refresh after their own writes
    DROVER_ASSIGN_OR_RETURN(ShardSizes sizes, ReadShardSizes(live_));
    for (size_t shard = 0; shard < now_.marks.indexes.at(target_).shards.size(); ++shard) {
      const StatusOr<size_t> seen = ReadObjectDocuments(live_, target_, shard, &present_);
      // The Security plugin answers with no hit.
      if (seen.ok() ? *seen == 0 && sizes[{target_, shard}] > 0
                    : seen.status().code() == StatusCode::kPermissionDenied)
        return PermissionDenied(
            "Drover's user may not read them; add --admin-certificate FILE --admin-key FILE");
      DROVER_RETURN_IF_ERROR(seen.status());
    }
    return OkStatus();
  }

  void Translate() {
    if (rollout::HasSavedObjects(Name())) MoveAdvancedSettings(present_, &wanted_);
    // A version may drop a document that an older one needs.
    if (IsOfSecurity()) wanted_.insert_range(present_);
    std::map<std::string, std::string> uuids;
    for (const auto& [name, index] : order_.retained.marks.indexes) {
      if (now_.marks.indexes.contains(name)) uuids[index.uuid] = now_.marks.indexes.at(name).uuid;
    }
    MoveIndexJobs(uuids, &wanted_);
    EnableIndexJobs(&wanted_);
    for (const ObjectDocument& one : wanted_ | std::views::values) {
      if (order_.managed != nullptr && one.source.contains("managed_index"))
        order_.managed->insert(one.Objects().begin()->first);
    }
  }

  [[nodiscard]] bool IsSinceRollback(const ObjectDocument& present) const {
    const rollout::RetainedWrites& writes = order_.job.plan.writes;
    const ShardMarks marks{order_.job.plan.marks.Of(target_, present.shard),
                           {},
                           writes.restored().Of(target_, present.shard),
                           writes.is_exact()};
    return present.stored.sequence >= marks.EndOfBackup();
  }

  [[nodiscard]] bool IsSinceBackup(const ObjectDocument& wanted) const {
    return wanted.stored.sequence >= order_.job.plan.marks.Of(source_, wanted.shard).operations;
  }

  // Whether that document has to be written or deleted. At least one of them is not null.
  bool Chooses(const std::string& id, const ObjectDocument* wanted, const ObjectDocument* present) {
    const auto objects = [](const ObjectDocument* one) {
      return one == nullptr ? opensearch::ObjectRevisions() : one->Objects();
    };
    const ObjectKind& kind = *(wanted == nullptr ? present : wanted)->kind;
    const bool is_lost = kind.keeping == rollout::Keeping::kLost;
    // A closed cluster also gets the state of its jobs.
    if (objects(wanted) == objects(present))
      return !is_lost && !order_.is_open && !IsOfSecurity() && wanted->source != present->source;
    const char* why = is_lost ? rollout::kObjectsNotCopied : nullptr;
    if (order_.is_open && (present == nullptr || IsSinceRollback(*present))) {
      if (wanted == nullptr || (!IsSinceBackup(*wanted) && !IsIndexJob(*wanted))) return false;
      if (present != nullptr) why = "they were changed since the rollback too";
    }
    if (wanted != nullptr && !KnowsMigrations(order_.job.plan.version, wanted->source))
      why = "the older Dashboards may not be able to read them";
    if (why != nullptr) failures_[why].insert(id);
    return why == nullptr;
  }

  DocumentIds ChooseDocuments() {
    DocumentIds all, ids;
    for (const ObjectDocuments* side : {&wanted_, &present_})
      all.insert_range(*side | std::views::keys);
    for (const std::string& id : all) {
      const ObjectDocument *wanted = FindDocument(wanted_, id),
                           *present = FindDocument(present_, id);
      // A running job writes its progress, which is valid only with that job.
      const bool follows = order_.is_open && id.ends_with("#metadata");
      if (follows ? ids.contains(id.substr(0, id.find('#'))) : Chooses(id, wanted, present))
        ids.insert(id);
    }
    return ids;
  }

  // The present documents, after those of `ids` have become the wanted ones.
  [[nodiscard]] ObjectDocuments Applied(const DocumentIds& ids) const {
    ObjectDocuments documents = present_;
    for (const std::string& id : ids) {
      documents.erase(id);
      if (wanted_.contains(id)) documents[id] = wanted_.at(id);
    }
    return documents;
  }

  static std::map<const ObjectKind*, std::set<std::string>> ChangedObjects(
      const ObjectDocuments& before, const ObjectDocuments& after) {
    std::map<std::tuple<const ObjectKind*, std::string, uint64_t>, int> balance;
    for (const ObjectDocuments* side : {&before, &after}) {
      for (const ObjectDocument& one : *side | std::views::values) {
        for (const auto& [name, revision] : one.Objects())
          balance[{one.kind, name, revision}] += side == &before ? 1 : -1;
      }
    }
    std::map<const ObjectKind*, std::set<std::string>> changed;
    for (const auto& [object, count] : balance) {
      if (count != 0 && *std::get<0>(object)->one != '\0')
        changed[std::get<0>(object)].insert(std::get<1>(object));
    }
    return changed;
  }

  // Dashboards would migrate a tenant's index that has the mapping of another version.
  Status CreateTarget() {
    IndexDefinition index = WithoutObstacles(order_.retained.indexes.at(source_));
    for (const auto& [lasting, name] : FindObjectIndexes(now_.definitions, now_.marks)) {
      if (rollout::HasSavedObjects(source_) && rollout::HasSavedObjects(name))
        index.mappings = now_.definitions.at(name).mappings;
    }
    std::vector<std::string> omissions;  // the documents show whether they matter
    return WithoutTemplates(live_, {source_}, [&] {
      return CreateIndex(live_, index, order_.job.plan.version, &omissions);
    });
  }

  Status Refresh() { return ChangeDefinition(live_, "POST", "/" + Escape(Name()) + "/_refresh"); }

  // Deletes those that `from` lacks. Returns those that the cluster has rejected.
  StatusOr<DocumentIds> Write(const DocumentIds& ids, const ObjectDocuments& from) {
    std::vector<std::string> actions;
    for (const std::string& id : ids) {
      const ObjectDocument* one = FindDocument(from, id);
      const ObjectDocument& any = present_.contains(id) ? present_.at(id) : wanted_.at(id);
      json target = {{"_index", Name()}, {"_id", id}};
      if (any.stored.routing) target["routing"] = *any.stored.routing;
      actions.push_back(
          opensearch::BulkAction(one == nullptr ? "delete" : "index", target,
                                 one == nullptr ? "" : opensearch::Dump(one->source)));
    }
    DROVER_ASSIGN_OR_RETURN(const auto results, WriteInBulk(live_, actions, go_on_));
    DROVER_RETURN_IF_ERROR(Refresh());
    DocumentIds rejected;
    for (const auto& [id, result] : std::views::zip(ids, results)) {
      if (result.status == 403) return PermissionDenied("Drover's user may not change them");
      if (!result.IsDone()) rejected.insert(id);
    }
    return rejected;
  }

  // Returns those whose objects the plugin does not list. Dashboards does not run.
  StatusOr<DocumentIds> ReadBack(const DocumentIds& ids) {
    std::map<const ObjectKind*, StatusOr<opensearch::ObjectRevisions>> lists;
    DocumentIds unread;
    for (const std::string& id : ids) {
      const ObjectDocument* one = FindDocument(wanted_, id);
      if (one == nullptr || *one->kind->path == '\0' || rollout::HasSavedObjects(Name())) continue;
      if (!lists.contains(one->kind)) lists.emplace(one->kind, ListObjects(live_, *one->kind));
      const auto& listed = lists.at(one->kind);
      if (order_.run.IsEndedBy(listed.status())) return listed.status();
      const auto is_listed = [&listed](const auto& object) {
        return listed->contains(object.first) || listed->size() >= opensearch::kMostListedObjects;
      };
      if (!listed.ok() || !std::ranges::all_of(one->Objects(), is_listed)) unread.insert(id);
    }
    return unread;
  }

  Status Copy(const DocumentIds& ids) {
    if (target_.empty()) DROVER_RETURN_IF_ERROR(CreateTarget());
    if (!order_.is_open) DROVER_RETURN_IF_ERROR(RaisePrimaryTerms(live_, terms_, go_on_));
    DROVER_ASSIGN_OR_RETURN(DocumentIds failed, Write(ids, wanted_));
    written_ = ids;
    std::erase_if(written_, [&failed](const std::string& id) { return failed.contains(id); });
    DROVER_ASSIGN_OR_RETURN(DocumentIds unread, ReadBack(written_));
    failed.merge(unread);
    if (!failed.empty()) DROVER_RETURN_IF_ERROR(TakeBack(failed));
    if (!IsOfSecurity() || !order_.is_open) return OkStatus();  // the opening loads them
    return ChangeDefinition(live_, "DELETE", "/_plugins/_security/api/cache");
  }

  // The Security plugin would let nobody in. An index stays unmanaged rather than get the backup's
  // job, which could delete it earlier.
  Status TakeBack(const DocumentIds& failed) {
    for (const std::string& id : failed) {
      written_.erase(id);
      // Such as the sample allow list, which 2.x adds by itself.
      if (present_.contains(id) ||
          !opensearch::IsDisabledFeature(*wanted_.at(id).kind, wanted_.at(id).source))
        failures_["the older version cannot read them"].insert(id);
    }
    ObjectDocuments before = present_;
    std::erase_if(before, [](const auto& one) { return IsIndexJob(one.second); });
    return Write(failed, before).status();
  }

  const ObjectCopyOrder& order_;
  const LiveIndexes& now_;
  const std::string source_, target_;
  opensearch::RestClient& live_ = *order_.job.plan.live;
  const opensearch::BeforeBulk go_on_ = std::bind_front(&CopyRun::GoOn, &order_.run);
  std::map<opensearch::ShardOfIndex, uint64_t> terms_;
  ObjectDocuments wanted_, present_;
  DocumentIds written_;
  std::map<std::string, DocumentIds> failures_;  // by their reason
};

Status CopyIndexes(const ObjectCopyOrder& order, bool of_jobs, rollout::ObjectCounts* kept) {
  const rollout::WriteMarks& backup = order.job.plan.marks;
  const auto changes = ChooseShards(backup, order.retained.nodes);
  auto sources = FindObjectIndexes(order.retained.indexes, order.retained.marks);
  LiveIndexes live;
  DROVER_ASSIGN_OR_RETURN(live.marks,
                          ReadWriteMarks(*order.job.plan.live, opensearch::Checkpoint::kLocal));
  DROVER_ASSIGN_OR_RETURN(live.definitions, ReadDefinitions(*order.job.plan.live));
  auto targets = FindObjectIndexes(live.definitions, live.marks);
  // Any other is one that a plugin has created since the restore.
  for (const auto& [lasting, name] : targets) {
    if (backup.indexes.contains(name)) sources[lasting];
  }
  for (const auto& [lasting, source] : sources) {
    const std::string& target = targets[lasting];
    if (of_jobs ? lasting != rollout::kIsmIndex
                : lasting == rollout::kIsmIndex || (source == target && !changes.contains(source)))
      continue;
    DROVER_RETURN_IF_ERROR(order.run.GoOn(Millis(0)));
    ObjectCopier copier(order, live, source, target);
    Status status = copier.Run(kept);
    if (order.run.IsEndedBy(status)) return status;
    if (!status.ok()) copier.NoteLoss(copier.Contents(), status);
  }
  return OkStatus();
}

}  // namespace

Status CopyObjects(const ObjectCopyOrder& order, rollout::ObjectCounts* kept) {
  return CopyIndexes(order, /*of_jobs=*/false, kept);
}

Status CopyJobs(const ObjectCopyOrder& order, rollout::ObjectCounts* kept) {
  return CopyIndexes(order, /*of_jobs=*/true, kept);
}

}  // namespace drover::jobs
