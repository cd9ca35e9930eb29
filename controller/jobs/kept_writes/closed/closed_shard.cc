#include "controller/jobs/kept_writes/closed/closed_shard.h"

#include <algorithm>
#include <future>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/opensearch/documents/bulk_writer.h"
#include "controller/opensearch/documents/page_reader.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Documents;
using opensearch::StoredDocument;
using opensearch::WriteResult;

// Well within search.max_buckets.
constexpr uint64_t kMostBuckets = 10'000;
constexpr uint64_t kPartsOfBucket = 10;
constexpr size_t kMostRanges = 500;          // within indices.query.bool.max_clause_count
constexpr double kLargestExactSum = 0x1p53;  // of a double
constexpr int kMostVersionSteps = 100;

struct Bucket {
  uint64_t documents = 0;
  double sum = 0;  // of their sequence numbers
};
using Buckets = std::map<uint64_t, Bucket>;                 // by their first number
using PageWrite = std::future<std::pair<Documents, bool>>;  // the page, and whether it is written

class ClosedShardCopier {
 public:
  ClosedShardCopier(const NodeAccess& retained, opensearch::RestClient& live,
                    const ClosedShardOrder& order, control::v1::KeptIndex* result)
      : retained_(retained), live_(live), order_(order), result_(*result) {}

  Status Run() {
    DROVER_ASSIGN_OR_RETURN(const uint64_t mark, SharedOperations());
    DROVER_ASSIGN_OR_RETURN(const uint64_t seen, CopyAbove(mark));
    // A deletion takes a sequence number too, and leaves no document with it.
    if (order_.is_new || (seen == order_.shard.retained.operations - mark && !order_.checks_mark))
      return OkStatus();
    DROVER_ASSIGN_OR_RETURN(bool has_more, HasMoreDocuments());
    if (!has_more) return OkStatus();
    uint64_t interval = 1;
    while (interval * kMostBuckets < mark) interval *= kPartsOfBucket;
    DROVER_RETURN_IF_ERROR(
        DeleteBelowMark(mark, json::array({OperationsBetween(0, mark)}), interval));
    DROVER_ASSIGN_OR_RETURN(has_more, HasMoreDocuments());
    // The backup also has what was written after its mark.
    return has_more ? DeleteAbsent(OperationsBetween(mark, INT64_MAX)) : OkStatus();
  }

 private:
  [[nodiscard]] std::string IndexPath() const {
    return "/" + opensearch::Escape(order_.index.name);
  }

  [[nodiscard]] std::string SearchOptions() const {
    const std::string pipeline = opensearch::WithoutPipeline(order_.index.settings);
    return "preference=_shards:" + std::to_string(order_.shard.shard) +
           (pipeline.empty() ? "" : "&" + pipeline);
  }

  [[nodiscard]] json TargetOf(const StoredDocument& document) const {
    json target = {{"_index", order_.index.name}, {"_id", document.id}};
    if (document.routing) target["routing"] = *document.routing;
    return target;
  }

  StatusOr<json> Search(opensearch::RestClient& client, const json& search) const {
    return AskForDocuments(
        client, "POST",
        IndexPath() + "/_search?allow_partial_search_results=false&" + SearchOptions(),
        opensearch::Dump(search));
  }

  // None if the retained shard has used a number below the mark after the backup.
  StatusOr<uint64_t> SharedOperations() {
    const rollout::ShardMark& mark = order_.shard.backup;
    if (!order_.checks_mark || mark.operations == 0) return mark.operations;
    DROVER_ASSIGN_OR_RETURN(const auto retained, retained_(/*has_failed=*/false));
    DROVER_ASSIGN_OR_RETURN(const json answer,
                            Search(*retained, {{"size", 1},
                                               {"_source", false},
                                               {"seq_no_primary_term", true},
                                               {"query", OperationsBetween(0, mark.operations)},
                                               {"sort", {{"_seq_no", "desc"}}}}));
    const json& last = At(answer, {"hits", "hits"});
    const bool is_later =
        !last.empty() && opensearch::Unsigned(At(last.front(), {"_primary_term"})) > mark.term;
    return is_later ? 0 : mark.operations;
  }

  StatusOr<uint64_t> CopyAbove(uint64_t mark) {
    StatusOr<uint64_t> seen = ForEachPage(
        retained_,
        {order_.index.name, order_.index.settings, order_.shard.shard, mark,
         order_.shard.retained.operations},
        [this](Documents page) {
          return order_.index.stream.empty() ? BeginWrite(std::move(page))
                                             : WriteToStream(std::move(page));
        },
        &result_);
    if (seen.ok()) DROVER_RETURN_IF_ERROR(EndWrite(std::move(writing_)));
    return seen;
  }

  // Two pages are under way at a time, so that the node never waits for the next.
  Status BeginWrite(Documents page) {
    DROVER_RETURN_IF_ERROR(order_.go_on(Millis(0)));
    if (page.empty()) return OkStatus();
    return EndWrite(std::exchange(
        writing_, std::async(std::launch::async, [this, page = std::move(page)]() mutable {
          const bool is_written = TryVersionedWrites(live_, order_.index.name, page);
          return std::pair(std::move(page), is_written);
        })));
  }

  // A page that has met any obstacle is written again, with a result for each document.
  Status EndWrite(PageWrite write) {
    if (!write.valid()) return OkStatus();
    auto [page, is_written] = write.get();
    if (!is_written) return WriteVersions(std::move(page));
    result_.set_created(result_.created() + page.size());
    return OkStatus();
  }

  // Sends an action for each document, and returns those with a conflict.
  StatusOr<Documents> Send(Documents documents,
                           const std::function<std::string(const StoredDocument&)>& action) {
    std::vector<std::string> actions;
    actions.reserve(documents.size());
    for (const StoredDocument& one : documents) actions.push_back(action(one));
    DROVER_ASSIGN_OR_RETURN(const auto results, WriteInBulk(live_, actions, order_.go_on));
    Documents conflicts;
    for (size_t i = 0; i < results.size(); ++i) {
      const WriteResult& one = results[i];
      if (one.IsConflict()) {
        conflicts.push_back(std::move(documents[i]));
      } else if (!one.IsDone()) {
        NoteRejected(one, actions[i], &result_);
      } else if (one.result == "deleted") {
        result_.set_deleted(result_.deleted() + 1);
      } else {
        result_.set_created(result_.created() + 1);
      }
    }
    return conflicts;
  }

  StatusOr<Documents> Delete(const Documents& documents) {
    return Send(documents, [this](const StoredDocument& one) {
      return opensearch::BulkAction("delete", TargetOf(one), "");
    });
  }

  Status WriteVersions(Documents page) {
    const auto action = std::bind_front(opensearch::VersionedAction, order_.index.name);
    DROVER_ASSIGN_OR_RETURN(page, Send(std::move(page), action));
    if (page.empty()) return OkStatus();
    // These were deleted and created again, with a lower version. A deletion keeps its own for
    // this long.
    const char* setting = "index.gc_deletes";
    const std::scoped_lock lock(*order_.settings);
    const std::string path = IndexPath() + "/_settings";
    DROVER_RETURN_IF_ERROR(ChangeDefinition(live_, "PUT", path, {{setting, "-1"}}));
    const uint64_t deleted = result_.deleted();
    StatusOr<Documents> left = Delete(page);
    result_.set_deleted(deleted);
    if (left.ok()) left = Send(std::move(page), action);
    DROVER_RETURN_IF_ERROR(
        ChangeDefinition(live_, "PUT", path, {{setting, At(order_.index.settings, {setting})}}));
    DROVER_RETURN_IF_ERROR(left.status());
    if (!left->empty())
      NoteNotKept("they cannot get their versions", left->size(), false, &result_);
    return OkStatus();
  }

  // A stream takes only new documents, and its indexes only updates, which add one to the version.
  Status WriteToStream(Documents page) {
    if (order_.takes_new) {
      Documents updated;
      std::ranges::copy_if(page, std::back_inserter(updated),
                           [](const StoredDocument& one) { return one.version > 1; });
      DROVER_ASSIGN_OR_RETURN(page, Send(std::move(page), [this](const StoredDocument& one) {
                                json target = TargetOf(one);
                                target["_index"] = order_.index.stream;
                                return opensearch::BulkAction("create", target, one.source);
                              }));
      std::erase_if(page, [](const StoredDocument& one) { return one.version > 1; });
      std::ranges::move(updated, std::back_inserter(page));
    }
    const uint64_t created = result_.created();
    for (int step = 0; step < kMostVersionSteps && !page.empty(); ++step) {
      DROVER_ASSIGN_OR_RETURN(page, UpdateInStream(std::move(page)));
      if (step == 0 && !order_.takes_new) result_.set_updated(result_.updated() + page.size());
    }
    result_.set_created(created);
    return OkStatus();
  }

  // Returns those that it has written.
  StatusOr<Documents> UpdateInStream(Documents page) {
    DROVER_ASSIGN_OR_RETURN(const auto found, GetDocuments(live_, order_.index.name, page, true));
    Documents outdated;
    for (size_t i = 0; i < page.size(); ++i) {
      const auto& present = found[i];
      if (!present && !order_.takes_new)
        NoteNotKept("its data stream has rolled over in the restored cluster", 1, false, &result_);
      if (!present || (present->source == page[i].source && present->version >= page[i].version))
        continue;
      page[i].sequence = present->sequence;
      page[i].term = present->term;
      outdated.push_back(std::move(page[i]));
    }
    const uint64_t rejected = result_.not_kept();
    DROVER_RETURN_IF_ERROR(
        Send(outdated, [this](const StoredDocument& one) {
          json target = TargetOf(one);
          target.update({{"if_seq_no", one.sequence}, {"if_primary_term", one.term}});
          return opensearch::BulkAction("index", target, one.source);
        }).status());
    return result_.not_kept() == rejected ? outdated : Documents();
  }

  // Once the live shard has every retained document, equal counts mean equal documents.
  StatusOr<bool> HasMoreDocuments() {
    DROVER_RETURN_IF_ERROR(ChangeDefinition(live_, "POST", IndexPath() + "/_refresh"));
    DROVER_ASSIGN_OR_RETURN(const auto retained, retained_(/*has_failed=*/false));
    DROVER_ASSIGN_OR_RETURN(const uint64_t wanted,
                            CountChanged(*retained, order_.index.name, order_.shard.shard, 0));
    DROVER_ASSIGN_OR_RETURN(const uint64_t present,
                            CountChanged(live_, order_.index.name, order_.shard.shard, 0));
    return present != wanted || result_.not_kept() > 0;
  }

  StatusOr<Buckets> Histogram(opensearch::RestClient& client, const json& ranges,
                              uint64_t interval) const {
    const json numbers = {
        {"histogram", {{"field", "_seq_no"}, {"interval", interval}, {"min_doc_count", 1}}},
        {"aggs", {{"sum", {{"sum", {{"field", "_seq_no"}}}}}}}};
    DROVER_ASSIGN_OR_RETURN(const json answer,
                            Search(client, {{"size", 0},
                                            {"query", {{"bool", {{"should", ranges}}}}},
                                            {"aggs", {{"numbers", numbers}}}}));
    Buckets buckets;
    for (const json& one : At(answer, {"aggregations", "numbers", "buckets"})) {
      buckets[static_cast<uint64_t>(opensearch::Number(At(one, {"key"})))] = {
          opensearch::Unsigned(At(one, {"doc_count"})),
          opensearch::Number(At(one, {"sum", "value"}))};
    }
    return buckets;
  }

  // An update has taken a document from below the mark on both sides, so only deletions differ. If
  // a bucket has one, the sums give its number. A bucket with more is split.
  Status DeleteBelowMark(uint64_t mark, const json& ranges, uint64_t interval) {
    DROVER_RETURN_IF_ERROR(order_.go_on(Millis(0)));
    DROVER_ASSIGN_OR_RETURN(const auto retained, retained_(/*has_failed=*/false));
    auto counting =
        std::async(std::launch::async, [&] { return Histogram(*retained, ranges, interval); });
    DROVER_ASSIGN_OR_RETURN(const Buckets present, Histogram(live_, ranges, interval));
    DROVER_ASSIGN_OR_RETURN(Buckets wanted, counting.get());
    std::vector<uint64_t> numbers;
    std::vector<json> parts;  // arrays of ranges
    for (const auto& [first, bucket] : present) {
      const Bucket& kept = wanted[first];
      if (bucket.documents == kept.documents) continue;
      if (interval == 1) {
        numbers.push_back(first);
      } else if (bucket.documents == kept.documents + 1 && bucket.sum >= kept.sum &&
                 bucket.sum < kLargestExactSum) {
        numbers.push_back(static_cast<uint64_t>(bucket.sum - kept.sum));
      } else {
        if (parts.empty() || parts.back().size() == kMostRanges) parts.emplace_back();
        parts.back().push_back(OperationsBetween(first, std::min(first + interval, mark)));
      }
    }
    if (!numbers.empty()) DROVER_RETURN_IF_ERROR(DeleteAbsent({{"terms", {{"_seq_no", numbers}}}}));
    for (const json& part : parts)
      DROVER_RETURN_IF_ERROR(DeleteBelowMark(mark, part, interval / kPartsOfBucket));
    return OkStatus();
  }

  // Of the live documents that match. Only an explicit "not found" deletes one.
  Status DeleteAbsent(const json& query) {
    opensearch::PageReader reader(live_, order_.index.name, SearchOptions(),
                                  {{"size", opensearch::LargestPage(order_.index.settings)},
                                   {"_source", false},
                                   {"query", query}});
    for (;;) {
      DROVER_RETURN_IF_ERROR(order_.go_on(Millis(0)));
      DROVER_ASSIGN_OR_RETURN(const Documents page, reader.NextDocuments());
      if (page.empty()) return OkStatus();
      DROVER_ASSIGN_OR_RETURN(const auto retained, retained_(/*has_failed=*/false));
      DROVER_ASSIGN_OR_RETURN(const auto kept,
                              GetDocuments(*retained, order_.index.name, page, false));
      Documents gone;
      for (size_t i = 0; i < page.size(); ++i) {
        if (!kept[i]) gone.push_back(page[i]);
      }
      DROVER_RETURN_IF_ERROR(Delete(gone).status());
    }
  }

  const NodeAccess& retained_;
  opensearch::RestClient& live_;
  const ClosedShardOrder& order_;
  control::v1::KeptIndex& result_;
  PageWrite writing_;
};

}  // namespace

Status CopyClosedShard(const NodeAccess& retained, opensearch::RestClient& live,
                       const ClosedShardOrder& order, control::v1::KeptIndex* result) {
  return ClosedShardCopier(retained, live, order, result).Run();
}

}  // namespace drover::jobs
