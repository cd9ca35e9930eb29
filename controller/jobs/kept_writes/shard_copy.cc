#include "controller/jobs/kept_writes/shard_copy.h"

#include <algorithm>
#include <future>
#include <map>
#include <span>
#include <utility>

#include "common/base/quoting.h"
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
using ById = std::map<std::string, const StoredDocument*>;  // within a page

class ShardCopier {
 public:
  ShardCopier(const NodeAccess& retained, std::shared_ptr<RestClient> live,
              const ShardCopyOrder& order, control::v1::KeptIndex* result)
      : retained_(retained), live_(std::move(live)), order_(order), result_(*result) {}

  Status Run() {
    const uint64_t mark = order_.marks.backup.operations, end = order_.marks.retained.operations;
    if (order_.target.is_restored) {
      DROVER_ASSIGN_OR_RETURN(history_, ReadLiveHistory());
      if (mark > 0 && !order_.marks.ContinuesBackup(history_)) NoteUnknownOrigin(0);
    }
    DROVER_ASSIGN_OR_RETURN(
        const uint64_t seen,
        ForEachPage(retained_, {order_.index.name, order_.index.settings, order_.shard, mark, end},
                    std::bind_front(&ShardCopier::WritePage, this), &result_));
    // A deletion takes a sequence number too, and leaves no document with it.
    return order_.target.is_restored && seen < end - mark ? DeleteMissing() : OkStatus();
  }

 private:
  [[nodiscard]] bool IsInRestoredIndex(const StoredDocument& present) const {
    return order_.target.is_restored && present.index == order_.index.name;
  }

  [[nodiscard]] Origin OriginOf(const StoredDocument& present) const {
    return IsInRestoredIndex(present)
               ? order_.marks.OriginOf(history_, present.sequence, present.term)
               : Origin::kSinceRollback;
  }

  void NoteUnknownOrigin(uint64_t documents) {
    NoteNotKept(
        "Drover cannot tell whether some documents are from the backup or were written since the "
        "rollback, so it has not updated or deleted them",
        documents, false, &result_);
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
    for (size_t i = 0; i < results.size(); ++i) {
      if (!results[i].IsDone() && !results[i].IsConflict())
        NoteRejected(results[i], actions[i], &result_);
    }
    return results;
  }

  static uint64_t CountDone(const Results& results) {
    return static_cast<uint64_t>(std::ranges::count_if(results, &WriteResult::IsDone));
  }

  // In any of its indexes. Nothing for a plain index, where a conflict shows that an ID is taken.
  StatusOr<Documents> FindInStream(const Documents& page) {
    Documents present;
    if (order_.index.stream.empty()) return present;
    json ids = json::array();
    for (const StoredDocument& one : page) ids.push_back(one.id);
    opensearch::PageReader reader(*live_, order_.index.stream,
                                  opensearch::WithoutPipeline(order_.target.settings),
                                  {{"size", opensearch::LargestPage(order_.target.settings)},
                                   {"_source", false},
                                   {"query", {{"ids", {{"values", ids}}}}}});
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const Documents hits, reader.NextDocuments());
      if (hits.empty()) return present;
      present.insert(present.end(), hits.begin(), hits.end());
    }
  }

  // Takes those out of `open` that are equal to one of `present`. An answer may be too long, and a
  // document that cannot be read counts as different.
  void TakeEqual(std::span<const StoredDocument> present, ById* open) {
    if (present.empty()) return;
    const auto other = std::ranges::find_if(
        present, [&](const auto& one) { return one.index != present[0].index; });
    auto split = static_cast<size_t>(other - present.begin());
    if (other == present.end()) {
      const auto found = GetDocuments(*live_, present[0].index, present, /*with_source=*/true);
      for (size_t i = 0; found.ok() && i < found->size(); ++i) {
        const auto wanted = open->find(present[i].id);
        const auto& stored = (*found)[i];
        if (wanted == open->end() || !stored || stored->source != wanted->second->source) continue;
        open->erase(wanted);
        result_.set_present(result_.present() + 1);
        if (order_.copied_before != nullptr &&
            (!IsInRestoredIndex(*stored) || stored->sequence >= order_.marks.EndOfBackup()))
          ++*order_.copied_before;
      }
      split = present.size() / 2;
      if (found.status().code() != StatusCode::kFailedPrecondition || split == 0) return;
    }
    TakeEqual(present.first(split), open);
    TakeEqual(present.subspan(split), open);
  }

  // `present` have taken the IDs of `open`. One that is missing there has just been deleted.
  Status Update(ById open, Documents present) {
    std::vector<std::string> updates;
    std::erase_if(present, [&](const StoredDocument& one) {
      const StoredDocument& wanted = *open.at(one.id);
      if (OriginOf(one) != Origin::kBackup || one.sequence >= wanted.sequence) return false;
      updates.push_back(Action("index", one.index, wanted, &one));
      open.erase(one.id);
      return true;
    });
    TakeEqual(present, &open);
    for (const StoredDocument& one : present) {
      if (!open.contains(one.id)) continue;
      if (!order_.index.stream.empty() && !IsInRestoredIndex(one)) {
        NoteNotKept(
            "the write index of its data stream has other documents with their IDs; to add them "
            "beside those, send POST /" +
                UrlWord(order_.index.stream) + "/_rollover",
            open.erase(one.id), true, &result_);
      } else if (OriginOf(one) != Origin::kSinceRollback) {
        NoteUnknownOrigin(open.erase(one.id));
      }
    }
    DROVER_ASSIGN_OR_RETURN(const Results results, ChangeBackupDocuments(updates));
    result_.set_updated(result_.updated() + CountDone(results));
    // In a conflict, a client was faster.
    result_.set_superseded(
        result_.superseded() + open.size() +
        static_cast<uint64_t>(std::ranges::count_if(results, &WriteResult::IsConflict)));
    return OkStatus();
  }

  Status Create(const Documents& page, const ById& open) {
    const std::string& target =
        order_.index.stream.empty() ? order_.index.name : order_.index.stream;
    std::vector<const StoredDocument*> sent;
    std::vector<std::string> creations;
    for (const StoredDocument& one : page) {
      if (open.contains(one.id))
        creations.push_back(Action("create", target, *sent.emplace_back(&one), nullptr));
    }
    DROVER_ASSIGN_OR_RETURN(const Results results, SendActions(creations));
    result_.set_created(result_.created() + CountDone(results));
    ById conflicts;
    std::map<std::string, Documents> taken;  // by live index
    for (size_t i = 0; i < sent.size(); ++i) {
      if (!results[i].IsConflict()) continue;
      conflicts[sent[i]->id] = sent[i];
      taken[results[i].index].push_back(
          {.index = "", .id = sent[i]->id, .routing = sent[i]->routing, .source = ""});
    }
    Documents present;
    for (const auto& [index, documents] : taken) {
      DROVER_ASSIGN_OR_RETURN(const auto found, GetDocuments(*live_, index, documents, false));
      for (const auto& one : found) {
        if (one) present.push_back(*one);
      }
    }
    return Update(std::move(conflicts), std::move(present));
  }

  // The indexes of a data stream can each have a document of one ID.
  Status WritePage(const Documents& page) {
    ById open, restored;
    for (const StoredDocument& one : page) open[one.id] = &one;
    DROVER_ASSIGN_OR_RETURN(Documents in_stream, FindInStream(page));
    Documents own;
    std::erase_if(in_stream, [&](const StoredDocument& one) {
      if (!IsInRestoredIndex(one) || !open.contains(one.id)) return false;
      restored.insert(open.extract(own.emplace_back(one).id));
      return true;
    });
    DROVER_RETURN_IF_ERROR(Update(std::move(restored), std::move(own)));
    std::ranges::sort(in_stream, {}, &StoredDocument::index);
    TakeEqual(in_stream, &open);
    return Create(page, open);
  }

  // A document is deleted only if the retained shard has had its sequence number, and says that it
  // lacks its ID. So neither an outdated shard nor a read that breaks off deletes a wrong one.
  Status DeleteMissing() {
    ShardReader reader([this](bool /*has_failed*/) { return live_; },
                       {order_.index.name, order_.target.settings, order_.shard, 0,
                        order_.marks.retained.operations},
                       /*with_source=*/false);
    for (;;) {
      DROVER_RETURN_IF_ERROR(order_.go_on(Millis(0)));
      DROVER_ASSIGN_OR_RETURN(Documents page, reader.Next());
      if (page.empty()) return OkStatus();
      std::erase_if(page, [this](const StoredDocument& one) {
        return OriginOf(one) == Origin::kSinceRollback;
      });
      DROVER_ASSIGN_OR_RETURN(const auto retained, retained_(/*has_failed=*/false));
      DROVER_ASSIGN_OR_RETURN(const auto kept,
                              GetDocuments(*retained, order_.index.name, page, false));
      std::vector<std::string> deletions;
      for (size_t i = 0; i < page.size(); ++i) {
        if (kept[i]) continue;
        OriginOf(page[i]) == Origin::kBackup
            ? deletions.push_back(Action("delete", page[i].index, page[i], &page[i]))
            : NoteUnknownOrigin(1);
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
  std::string history_;  // of the live shard, if that was restored
};

}  // namespace

Status CopyShard(const NodeAccess& retained, std::shared_ptr<RestClient> live,
                 const ShardCopyOrder& order, control::v1::KeptIndex* result) {
  return ShardCopier(retained, std::move(live), order, result).Run();
}

StatusOr<uint64_t> ForEachPage(const NodeAccess& retained, ShardRange range,
                               const std::function<Status(Documents)>& write,
                               control::v1::KeptIndex* result) {
  ShardReader reader(retained, std::move(range), /*with_source=*/true);
  uint64_t seen = 0;
  for (StatusOr<Documents> page = reader.Next(); !page.ok() || !page->empty();) {
    DROVER_RETURN_IF_ERROR(page.status());
    seen += page->size();
    if (const size_t unread =
            std::erase_if(*page, [](const auto& one) { return one.source.empty(); }))
      NoteNotKept("the retained data does not return them: " + reader.last_failure(), unread, false,
                  result);
    auto next = std::async(std::launch::async, [&reader] { return reader.Next(); });
    DROVER_RETURN_IF_ERROR(write(*std::move(page)));
    page = next.get();
  }
  return seen;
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
