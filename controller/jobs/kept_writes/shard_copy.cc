#include "controller/jobs/kept_writes/shard_copy.h"

#include <algorithm>
#include <future>
#include <map>
#include <utility>

#include "controller/jobs/kept_writes/documents.h"
#include "controller/jobs/rehearsal/generated_searches.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/write_marks.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Escape;
using opensearch::RestClient;
using Documents = std::vector<StoredDocument>;

constexpr uint64_t kPageOperations = 2'000;
constexpr size_t kPageBytes = size_t{4} << 20;
constexpr Millis kBulkTimeout{75'000};
constexpr Millis kFirstBackoff{500}, kLongestBackoff{64'000};

json OperationsBetween(uint64_t from, uint64_t to) {
  return {{"range", {{"_seq_no", {{"gte", from}, {"lt", to}}}}}};
}

// Reads one shard in pages of sequence numbers, which need no scroll.
class PageReader {
 public:
  PageReader(RestClient& client, const ShardCopyOrder& order, const std::string& options,
             uint64_t from, bool with_source)
      : client_(client),
        path_("/" + Escape(order.index.name) +
              "/_search?preference=_shards:" + std::to_string(order.shard) + "&" + options),
        next_(from),
        end_(with_source ? order.retained.operations : order.backup.operations),
        with_source_(with_source) {}

  // Empty at the end.
  StatusOr<Documents> Next() {
    while (next_ < end_) {
      const uint64_t to = std::min(next_ + size_, end_);
      StatusOr<Documents> page = SearchDocuments(
          client_, path_,
          {{"size", size_}, {"_source", with_source_}, {"query", OperationsBetween(next_, to)}});
      // The answer may have been too long.
      if (!page.ok() && size_ == 1) return page;
      size_t bytes = page.ok() ? 0 : 2 * kPageBytes;
      for (size_t i = 0; page.ok() && i < page->size(); ++i) bytes += (*page)[i].source.size();
      if (bytes > kPageBytes) size_ = std::max<uint64_t>(size_ / 4, 1);
      if (bytes < kPageBytes / 2) size_ = std::min(2 * size_, kPageOperations);
      if (!page.ok()) continue;
      next_ = to;
      if (!page->empty()) return page;
    }
    return Documents();
  }

 private:
  RestClient& client_;
  const std::string path_;
  uint64_t next_, size_ = kPageOperations / 8;
  const uint64_t end_;
  const bool with_source_;
};

class ShardCopier {
 public:
  ShardCopier(RestClient& retained, RestClient& live, const ShardCopyOrder& order,
              control::v1::KeptIndex* result)
      : retained_(retained), live_(live), order_(order), result_(*result) {}

  Status Run() {
    const uint64_t mark = order_.backup.operations;
    if (order_.target.is_restored && mark > 0) DROVER_RETURN_IF_ERROR(FindBackupHistory());
    PageReader reader(retained_, order_, WithoutPipeline(order_.index.settings), mark, true);
    uint64_t seen = 0;
    for (StatusOr<Documents> page = reader.Next(); !page.ok() || !page->empty();) {
      DROVER_RETURN_IF_ERROR(page.status());
      auto next = std::async(std::launch::async, [&reader] { return reader.Next(); });
      seen += page->size();
      DROVER_RETURN_IF_ERROR(WritePage(*page));
      page = next.get();
    }
    // A deletion takes a sequence number too, and leaves no document with it.
    return !history_.empty() && seen < order_.retained.operations - mark ? DeleteMissing()
                                                                         : OkStatus();
  }

 private:
  enum class Outcome : uint8_t { kDone, kConflict, kRejected };

  [[nodiscard]] bool IsOfBackup(const StoredDocument& present) const {
    return !history_.empty() && present.index == order_.index.name &&
           present.sequence < order_.backup.operations;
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
    } else {
      result_.set_reason(
          "Drover cannot tell which of its documents are from the backup, so it has copied no "
          "update or deletion");
    }
    return OkStatus();
  }

  StatusOr<std::string> ReadLiveHistory() {
    return opensearch::ReadHistory(live_, {order_.index.name, order_.shard});
  }

  // The owner may have restored the index since the copy began.
  StatusOr<std::vector<Outcome>> ChangeBackupDocuments(const std::vector<std::string>& actions) {
    if (actions.empty()) return std::vector<Outcome>();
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
    return opensearch::Dump({{type, target}}) + "\n" +
           (document.source.empty() ? "" : document.source + "\n");
  }

  // Counts the rejections. What gets a 429 or no answer is sent again, later each time.
  StatusOr<std::vector<Outcome>> SendActions(const std::vector<std::string>& actions) {
    std::vector<Outcome> outcomes(actions.size());
    std::vector<size_t> open(actions.size());
    for (size_t i = 0; i < open.size(); ++i) open[i] = i;
    for (Millis delay{}; !open.empty(); delay = std::max(2 * delay, kFirstBackoff)) {
      if (delay > kLongestBackoff)
        return Unavailable("the cluster has taken no writes for two minutes");
      DROVER_RETURN_IF_ERROR(order_.go_on(delay));
      std::string lines;
      for (const size_t i : open) lines += actions[i];
      const StatusOr<json> answer = AskJson(
          live_, {.method = "POST",
                  .path = "/_bulk?pipeline=_none&filter_path=items.*.status,items.*.error.type",
                  .body = lines,
                  .timeout = kBulkTimeout});
      if (answer.status().code() == StatusCode::kUnavailable) continue;
      DROVER_RETURN_IF_ERROR(answer.status());
      const json& items = At(*answer, {"items"});
      if (items.size() != open.size()) return Internal("the cluster has not answered each write");
      std::vector<size_t> again;
      for (size_t i = 0; i < open.size(); ++i) {
        const int64_t status = opensearch::Integer(At(items[i].front(), {"status"}));
        if (status == 429 || status > 500) {
          again.push_back(open[i]);
        } else if (status == 409) {
          outcomes[open[i]] = Outcome::kConflict;
        } else if (status >= 300) {
          outcomes[open[i]] = Outcome::kRejected;
          result_.set_not_kept(result_.not_kept() + 1);
          result_.set_reason("the cluster has rejected writes with " +
                             opensearch::Text(At(items[i].front(), {"error", "type"})));
        }
      }
      open = std::move(again);
    }
    return outcomes;
  }

  // Returns how many took effect. In a conflict, a client was faster.
  StatusOr<uint64_t> CountConflicts(StatusOr<std::vector<Outcome>> sent) {
    DROVER_ASSIGN_OR_RETURN(const std::vector<Outcome> outcomes, std::move(sent));
    result_.set_superseded(result_.superseded() +
                           static_cast<uint64_t>(std::ranges::count(outcomes, Outcome::kConflict)));
    return static_cast<uint64_t>(std::ranges::count(outcomes, Outcome::kDone));
  }

  // By ID. Nothing for an index, where a conflict shows that a document is present.
  StatusOr<std::map<std::string, StoredDocument>> FindInStream(const Documents& page) {
    std::map<std::string, StoredDocument> present;
    if (order_.index.stream.empty()) return present;
    json ids = json::array();
    for (const StoredDocument& one : page) ids.push_back(one.id);
    DROVER_ASSIGN_OR_RETURN(
        Documents hits,
        SearchDocuments(
            live_, "/" + Escape(order_.index.stream) + "/_search?" + order_.target.search_options,
            {{"size", 4 * page.size()}, {"query", {{"ids", {{"values", ids}}}}}}));
    for (StoredDocument& hit : hits) {
      if (hit.index == order_.index.name || !present.contains(hit.id)) present[hit.id] = hit;
    }
    return present;
  }

  void Compare(const StoredDocument& document, const std::optional<StoredDocument>& present,
               std::vector<std::string>* updates) {
    if (present && IsOfBackup(*present)) {
      updates->push_back(Action("index", present->index, document, &*present));
    } else if (present && present->source == document.source) {
      result_.set_present(result_.present() + 1);
    } else {
      result_.set_superseded(result_.superseded() + 1);
    }
  }

  Status WritePage(const Documents& page) {
    if (std::ranges::any_of(page, &std::string::empty, &StoredDocument::source))
      return FailedPrecondition("a document has no _source");
    const std::string& stream = order_.index.stream;
    DROVER_ASSIGN_OR_RETURN(const auto in_stream, FindInStream(page));
    std::vector<std::string> creations, updates;
    for (const StoredDocument& one : page) {
      if (in_stream.contains(one.id)) {
        Compare(one, in_stream.at(one.id), &updates);
      } else {
        creations.push_back(
            Action("create", stream.empty() ? order_.index.name : stream, one, nullptr));
      }
    }
    uint64_t created = 0;
    if (stream.empty()) {
      DROVER_ASSIGN_OR_RETURN(const std::vector<Outcome> outcomes, SendActions(creations));
      created = static_cast<uint64_t>(std::ranges::count(outcomes, Outcome::kDone));
      Documents conflicts;
      for (size_t i = 0; i < page.size(); ++i) {
        if (outcomes[i] == Outcome::kConflict) conflicts.push_back(page[i]);
      }
      DROVER_ASSIGN_OR_RETURN(const auto present,
                              GetDocuments(live_, order_.index.name, conflicts, true));
      for (size_t i = 0; i < conflicts.size(); ++i) Compare(conflicts[i], present[i], &updates);
    } else {
      DROVER_ASSIGN_OR_RETURN(created, CountConflicts(SendActions(creations)));
    }
    result_.set_created(result_.created() + created);
    DROVER_ASSIGN_OR_RETURN(const uint64_t updated, CountConflicts(ChangeBackupDocuments(updates)));
    result_.set_updated(result_.updated() + updated);
    return OkStatus();
  }

  // A document is deleted only if the retained shard has had its sequence number, and says that it
  // lacks its ID. So neither an outdated shard nor a read that breaks off deletes a wrong one.
  Status DeleteMissing() {
    PageReader reader(live_, order_, order_.target.search_options, 0, false);
    for (;;) {
      DROVER_RETURN_IF_ERROR(order_.go_on(Millis(0)));
      DROVER_ASSIGN_OR_RETURN(Documents page, reader.Next());
      if (page.empty()) return OkStatus();
      std::erase_if(page, [this](const StoredDocument& one) { return !IsOfBackup(one); });
      DROVER_ASSIGN_OR_RETURN(const auto kept,
                              GetDocuments(retained_, order_.index.name, page, false));
      std::vector<std::string> deletions;
      for (size_t i = 0; i < page.size(); ++i) {
        if (!kept[i]) deletions.push_back(Action("delete", page[i].index, page[i], &page[i]));
      }
      // A conflict is no news here: the search may not have seen an update of this copy yet.
      DROVER_ASSIGN_OR_RETURN(const std::vector<Outcome> outcomes,
                              ChangeBackupDocuments(deletions));
      result_.set_deleted(result_.deleted() +
                          static_cast<uint64_t>(std::ranges::count(outcomes, Outcome::kDone)));
    }
  }

  RestClient& retained_;
  RestClient& live_;
  const ShardCopyOrder& order_;
  control::v1::KeptIndex& result_;
  std::string history_;  // of the live shard; empty unless it continues the backup
};

}  // namespace

Status CopyShard(RestClient& retained, RestClient& live, const ShardCopyOrder& order,
                 control::v1::KeptIndex* result) {
  return ShardCopier(retained, live, order, result).Run();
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
