#include "controller/jobs/kept_writes/shard_copy.h"

#include <algorithm>
#include <future>
#include <map>
#include <utility>

#include <span>
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/opensearch/documents/bulk_writer.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/write_marks.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Documents;
using opensearch::Escape;
using opensearch::RestClient;
using opensearch::StoredDocument;
using opensearch::WriteResult;
using Results = std::vector<WriteResult>;

class ShardCopier {
 public:
  ShardCopier(const NodeAccess& retained, std::shared_ptr<RestClient> live,
              const ShardCopyOrder& order, control::v1::KeptIndex* result)
      : retained_(retained), live_(std::move(live)), order_(order), result_(*result) {}

  Status Run() {
    const uint64_t mark = order_.backup.operations, end = order_.retained.operations;
    if (order_.target.is_restored) DROVER_RETURN_IF_ERROR(FindBackupHistory());
    ShardReader reader(retained_,
                       {order_.index.name, order_.index.settings, order_.shard, mark, end},
                       /*with_source=*/true);
    uint64_t seen = 0;
    for (StatusOr<Documents> page = reader.Next(); !page.ok() || !page->empty();) {
      DROVER_RETURN_IF_ERROR(page.status());
      seen += page->size();
      if (const size_t unread =
              std::erase_if(*page, [](const auto& one) { return one.source.empty(); }))
        NoteNotKept("the retained data does not return them: " + reader.last_failure(), unread,
                    false, &result_);
      auto next = std::async(std::launch::async, [&reader] { return reader.Next(); });
      DROVER_RETURN_IF_ERROR(WritePage(*page));
      page = next.get();
    }
    // A deletion takes a sequence number too, and leaves no document with it.
    return !history_.empty() && seen < end - mark ? DeleteMissing() : OkStatus();
  }

 private:
  [[nodiscard]] bool IsOfBackup(const StoredDocument& present) const {
    return !history_.empty() && present.index == order_.index.name &&
           (present.sequence < order_.backup.operations || present.term < first_term_);
  }

  // Volume backups keep the history, and a snapshot begins another one with the same documents. A
  // mark of release 0.1.0 has none, so only the first can be recognized.
  Status FindBackupHistory() {
    DROVER_ASSIGN_OR_RETURN(const std::string now, ReadLiveHistory());
    const rollout::ShardMark &backup = order_.backup, &restored = order_.restored;
    const bool is_same =
        now == order_.retained.history || (!backup.history.empty() && now == restored.history);
    if (is_same && (restored.history.empty() || restored.operations >= backup.operations)) {
      history_ = now;
      // A node that starts on a volume backup raises the term. A snapshot can have any.
      if (restored.is_first_term) first_term_ = restored.term;
      if (now == order_.retained.history) first_term_ = std::max<uint64_t>(backup.term, 1) + 1;
    } else if (backup.operations > 0) {
      NoteNotKept(
          "Drover cannot tell which of its documents are from the backup, so it has copied no "
          "update or deletion",
          0, false, &result_);
    }
    return OkStatus();
  }

  StatusOr<std::string> ReadLiveHistory() {
    return opensearch::ReadHistory(*live_, {order_.index.name, order_.shard});
  }

  // The owner may have restored the index since the copy began.
  StatusOr<Results> ChangeBackupDocuments(const std::vector<std::string>& actions) {
    if (actions.empty()) return Results();
    DROVER_ASSIGN_OR_RETURN(const std::string now, ReadLiveHistory());
    if (now != history_) return FailedPrecondition("it was replaced during the copy");
    return SendActions(actions);
  }

  // With `present`, it takes effect only if nobody has changed that since it was read.
  static std::string Action(const char* type, const std::string& index,
                            const StoredDocument& document, const StoredDocument* present) {
    json target = {{"_index", index}, {"_id", document.id}};
    if (document.routing) target["routing"] = *document.routing;
    if (present != nullptr)
      target.update({{"if_seq_no", present->sequence}, {"if_primary_term", present->term}});
    return opensearch::BulkAction(type, target, document.source);
  }

  // Counts the rejections.
  StatusOr<Results> SendActions(const std::vector<std::string>& actions) {
    DROVER_ASSIGN_OR_RETURN(Results results, WriteInBulk(*live_, actions, order_.go_on));
    for (const WriteResult& one : results) {
      if (!one.IsDone() && !one.IsConflict()) NoteRejected(one, &result_);
    }
    return results;
  }

  static uint64_t CountDone(const Results& results) {
    return static_cast<uint64_t>(std::ranges::count_if(results, &WriteResult::IsDone));
  }

  // Returns how many took effect. In a conflict, a client was faster.
  StatusOr<uint64_t> CountConflicts(StatusOr<Results> sent) {
    DROVER_ASSIGN_OR_RETURN(const Results results, std::move(sent));
    result_.set_superseded(result_.superseded() + static_cast<uint64_t>(std::ranges::count_if(
                                                      results, &WriteResult::IsConflict)));
    return CountDone(results);
  }

  // By ID. Nothing for an index, where a conflict shows that a document is present.
  StatusOr<std::map<std::string, StoredDocument>> FindInStream(const Documents& page) {
    std::map<std::string, StoredDocument> present;
    if (order_.index.stream.empty()) return present;
    json ids = json::array();
    for (const StoredDocument& one : page) ids.push_back(one.id);
    opensearch::PageReader reader(*live_, order_.index.stream,
                                  opensearch::WithoutPipeline(order_.target.settings),
                                  {{"size", LargestPage(order_.target.settings)},
                                   {"_source", false},
                                   {"query", {{"ids", {{"values", ids}}}}}});
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const Documents hits, reader.NextDocuments());
      if (hits.empty()) return present;
      for (const StoredDocument& hit : hits) {
        if (hit.index == order_.index.name || !present.contains(hit.id)) present[hit.id] = hit;
      }
    }
  }

  // `present` are in one live index, and have the IDs of `documents`. It only decides how they are
  // counted, so one that cannot be read counts as different.
  void CountUntouched(std::span<const StoredDocument> documents,
                      std::span<const StoredDocument> present) {
    const auto found = GetDocuments(*live_, present[0].index, present, /*with_source=*/true);
    if (const size_t half = documents.size() / 2;
        found.status().code() == StatusCode::kFailedPrecondition && half > 0) {
      CountUntouched(documents.first(half), present.first(half));
      CountUntouched(documents.subspan(half), present.subspan(half));
      return;
    }
    for (size_t i = 0; i < documents.size(); ++i) {
      const bool is_equal = found.ok() && (*found)[i] && (*found)[i]->source == documents[i].source;
      is_equal ? result_.set_present(result_.present() + 1)
               : result_.set_superseded(result_.superseded() + 1);
    }
  }

  // The live cluster has the IDs of `documents`, or had them a moment ago.
  Status Update(Documents documents, const std::vector<std::optional<StoredDocument>>& present) {
    std::vector<std::string> updates;
    std::map<std::string, std::pair<Documents, Documents>> untouched;  // by live index
    for (size_t i = 0; i < documents.size(); ++i) {
      if (!present[i]) {
        result_.set_superseded(result_.superseded() + 1);
      } else if (IsOfBackup(*present[i]) && present[i]->sequence < documents[i].sequence) {
        updates.push_back(Action("index", present[i]->index, documents[i], &*present[i]));
      } else {
        untouched[present[i]->index].first.push_back(std::move(documents[i]));
        untouched[present[i]->index].second.push_back(*present[i]);
      }
    }
    for (const auto& [index, both] : untouched) CountUntouched(both.first, both.second);
    DROVER_ASSIGN_OR_RETURN(const uint64_t updated, CountConflicts(ChangeBackupDocuments(updates)));
    result_.set_updated(result_.updated() + updated);
    return OkStatus();
  }

  Status WritePage(Documents& page) {
    const std::string& stream = order_.index.stream;
    DROVER_ASSIGN_OR_RETURN(const auto in_stream, FindInStream(page));
    std::vector<std::string> creations;
    Documents conflicts;
    std::vector<std::optional<StoredDocument>> present;
    for (StoredDocument& one : page) {
      if (in_stream.contains(one.id)) {
        present.emplace_back(in_stream.at(one.id));
        conflicts.push_back(std::move(one));
      } else {
        creations.push_back(
            Action("create", stream.empty() ? order_.index.name : stream, one, nullptr));
      }
    }
    DROVER_ASSIGN_OR_RETURN(const Results results, SendActions(creations));
    result_.set_created(result_.created() + CountDone(results));
    if (stream.empty()) {
      for (size_t i = 0; i < page.size(); ++i) {
        if (results[i].IsConflict()) conflicts.push_back(std::move(page[i]));
      }
      DROVER_ASSIGN_OR_RETURN(present, GetDocuments(*live_, order_.index.name, conflicts, false));
    } else {
      DROVER_RETURN_IF_ERROR(CountConflicts(results).status());
    }
    return Update(std::move(conflicts), present);
  }

  // A document is deleted only if the retained shard has had its sequence number, and says that it
  // lacks its ID. So neither an outdated shard nor a read that breaks off deletes a wrong one.
  Status DeleteMissing() {
    ShardReader reader(
        [this](bool /*has_failed*/) { return live_; },
        {order_.index.name, order_.target.settings, order_.shard, 0, order_.retained.operations},
        /*with_source=*/false);
    for (;;) {
      DROVER_RETURN_IF_ERROR(order_.go_on(Millis(0)));
      DROVER_ASSIGN_OR_RETURN(Documents page, reader.Next());
      if (page.empty()) return OkStatus();
      std::erase_if(page, [this](const StoredDocument& one) { return !IsOfBackup(one); });
      DROVER_ASSIGN_OR_RETURN(const auto retained, retained_(/*has_failed=*/false));
      DROVER_ASSIGN_OR_RETURN(const auto kept,
                              GetDocuments(*retained, order_.index.name, page, false));
      std::vector<std::string> deletions;
      for (size_t i = 0; i < page.size(); ++i) {
        if (!kept[i]) deletions.push_back(Action("delete", page[i].index, page[i], &page[i]));
      }
      // A conflict is no news here: the search may not have seen an update of this copy yet.
      DROVER_ASSIGN_OR_RETURN(const Results results, ChangeBackupDocuments(deletions));
      result_.set_deleted(result_.deleted() + CountDone(results));
    }
  }

  const NodeAccess& retained_;
  const std::shared_ptr<RestClient> live_;
  const ShardCopyOrder& order_;
  control::v1::KeptIndex& result_;
  std::string history_;      // of the live shard; empty unless it continues the backup
  uint64_t first_term_ = 0;  // no write since the rollback has a lower one
};

}  // namespace

Status CopyShard(const NodeAccess& retained, std::shared_ptr<RestClient> live,
                 const ShardCopyOrder& order, control::v1::KeptIndex* result) {
  return ShardCopier(retained, std::move(live), order, result).Run();
}

StatusOr<uint64_t> CountChanged(RestClient& retained, const std::string& index, size_t shard,
                                uint64_t mark) {
  DROVER_ASSIGN_OR_RETURN(
      const json answer,
      AskJson(retained,
              {.method = "POST",
               .path = "/" + Escape(index) + "/_count?preference=_shards:" + std::to_string(shard),
               .body = opensearch::Dump({{"query", OperationsBetween(mark, INT64_MAX)}})}));
  return opensearch::Unsigned(At(answer, {"count"}));
}

}  // namespace drover::jobs
