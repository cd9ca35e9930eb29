#include "controller/jobs/kept_writes/shard_reader.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using opensearch::Documents;

// Larger windows take more memory.
constexpr uint64_t kFirstWindow = 32, kLargestWindow = 1'000;
constexpr size_t kWindowBytes = size_t{1} << 20;

}  // namespace

nlohmann::json OperationsBetween(uint64_t from, uint64_t to) {
  return {{"range", {{"_seq_no", {{"gte", from}, {"lt", to}}}}}};
}

ShardReader::ShardReader(NodeAccess node, ShardRange range, bool with_source)
    : node_(std::move(node)),
      range_(std::move(range)),
      with_source_(with_source),
      largest_(opensearch::LargestPage(range_.settings, kLargestWindow)),
      window_(with_source ? std::min(kFirstWindow, largest_) : largest_) {}

std::string ShardReader::SearchOptions() const {
  return "preference=_shards:" + std::to_string(range_.shard) + "&" +
         opensearch::WithoutPipeline(range_.settings);
}

StatusOr<Documents> ShardReader::ReadWindow(uint64_t to, bool with_source) {
  DROVER_ASSIGN_OR_RETURN(const auto client, node_(/*has_failed=*/false));
  opensearch::PageReader reader(*client, range_.index, SearchOptions(),
                                {{"size", largest_},
                                 {"_source", with_source},
                                 {"query", OperationsBetween(range_.from, to)}});
  for (Documents all;;) {
    DROVER_ASSIGN_OR_RETURN(Documents page, reader.NextDocuments());
    if (page.empty()) return all;
    std::ranges::move(page, std::back_inserter(all));
  }
}

Status ShardReader::ReadSource(opensearch::StoredDocument* document) {
  DROVER_ASSIGN_OR_RETURN(const auto client, node_(/*has_failed=*/false));
  auto found = GetDocuments(*client, range_.index, {document, 1}, /*with_source=*/true);
  if (!found.ok()) {
    last_failure_ = Message(found.status());
    return node_(/*has_failed=*/true).status();
  }
  if (auto& stored = found->front()) document->source = std::move(stored->source);
  return OkStatus();
}

StatusOr<Documents> ShardReader::ReadSingly() {
  Documents page;
  for (size_t bytes = 0; !listed_.empty() && bytes < kWindowBytes; listed_.pop_back()) {
    // The first failure may be the connection's.
    for (int attempt = 0; attempt < 2 && listed_.back().source.empty(); ++attempt)
      DROVER_RETURN_IF_ERROR(ReadSource(&listed_.back()));
    bytes += page.emplace_back(std::move(listed_.back())).source.size();
  }
  return page;
}

StatusOr<uint64_t> ShardReader::EndOfWindow() {
  if (!is_sparse_) return std::min(range_.from + window_, range_.to);
  DROVER_ASSIGN_OR_RETURN(const auto client, node_(/*has_failed=*/false));
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json answer,
      AskForDocuments(*client, "POST",
                      "/" + opensearch::Escape(range_.index) +
                          "/_search?allow_partial_search_results=false&" + SearchOptions(),
                      opensearch::Dump({{"from", window_ - 1},
                                        {"size", 1},
                                        {"_source", false},
                                        {"track_total_hits", false},
                                        {"seq_no_primary_term", true},
                                        {"query", OperationsBetween(range_.from, range_.to)},
                                        {"sort", nlohmann::json::array({"_seq_no"})}})));
  const nlohmann::json& last = opensearch::At(answer, {"hits", "hits"});
  if (last.empty()) return range_.to;
  return std::max(opensearch::Unsigned(opensearch::At(last.front(), {"_seq_no"})), range_.from) + 1;
}

StatusOr<Documents> ShardReader::Next() {
  while (listed_.empty() && range_.from < range_.to) {
    DROVER_ASSIGN_OR_RETURN(const uint64_t to, EndOfWindow());
    StatusOr<Documents> page = ReadWindow(to, with_source_);
    // The answer may have been too long, for the agent or for the node's heap.
    if (!page.ok() && with_source_) {
      DROVER_RETURN_IF_ERROR(node_(/*has_failed=*/true).status());
      DROVER_ASSIGN_OR_RETURN(listed_, ReadWindow(to, /*with_source=*/false));
      std::ranges::reverse(listed_);
      range_.from = to;
      window_ = 1;
      continue;
    }
    DROVER_RETURN_IF_ERROR(page.status());
    is_sparse_ = 2 * page->size() < to - std::exchange(range_.from, to);
    if (page->empty()) continue;
    size_t bytes = 1;
    for (const opensearch::StoredDocument& one : *page) bytes += one.source.size();
    window_ = std::clamp<uint64_t>(page->size() * kWindowBytes / bytes, 1,
                                   std::min(4 * window_, largest_));
    return page;
  }
  return ReadSingly();
}

}  // namespace drover::jobs
