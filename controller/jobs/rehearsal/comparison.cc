#include "controller/jobs/rehearsal/comparison.h"

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "controller/jobs/rehearsal/search_results.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Escape;
using opensearch::Text;
using opensearch::WireAnswer;

constexpr Millis kCurrentTimeout{20'000};
constexpr Millis kTargetTimeout{60'000};
constexpr Millis kRecordingLimit{600'000};
constexpr size_t kMostGenerated = 500;
constexpr size_t kMostRecorded = 200;
constexpr char kInsightsPrefix[] = "top_queries-";

// The search is at fault, not the node or its host.
bool IsOfRequest(const Status& status) {
  return status.code() == StatusCode::kDeadlineExceeded ||
         status.code() == StatusCode::kResourceExhausted;
}

std::string RequestFault(const Status& status, Millis timeout) {
  return status.code() == StatusCode::kDeadlineExceeded
             ? "gives no answer within " + FormatDuration(timeout)
             : "gives more than 1 MiB of results";
}

// Null if the request fails.
StatusOr<json> Get(opensearch::Transport& node, const std::string& path) {
  const StatusOr<WireAnswer> answer = node.Send({"GET", path, "", kTargetTimeout});
  if (IsOfRequest(answer.status())) return json();
  if (!answer.ok()) return answer.status();
  return answer->status < 300 ? opensearch::ParseJson(answer->body) : json();
}

void Conclude(pb::ComparedRequest& outcome, pb::ComparisonResult result, const std::string& text) {
  outcome.set_result(result);
  outcome.set_text(text);
}

void Skip(pb::ComparedRequest& outcome, const std::string& why) {
  Conclude(outcome, pb::COMPARISON_RESULT_NOT_COMPARED, why);
}

}  // namespace

Comparison::Comparison(const std::vector<Search>& given, Time now) : now_(now) {
  for (const Search& search : given) entries_.push_back(EntryOf(search, pb::SEARCH_SOURCE_GIVEN));
}

Comparison::Entry Comparison::EntryOf(Search search, pb::SearchSource source) const {
  FixTime(std::chrono::duration_cast<Millis>(now_.time_since_epoch()).count(), &search);
  pb::ComparedRequest outcome;
  outcome.set_name(search.name);
  outcome.set_source(source);
  outcome.set_index(search.target.empty() ? "_all" : search.target);
  return {std::move(search), outcome};
}

Status Comparison::AddIndex(const std::string& index, const std::string& name_on_node) {
  // These belong to plugins.
  if ((index.starts_with('.') && !index.starts_with(".ds-")) || index.starts_with(kInsightsPrefix))
    return OkStatus();
  const std::string path = "/" + Escape(name_on_node);
  DROVER_ASSIGN_OR_RETURN(const json described, Get(*node_, path + "?flat_settings=true"));
  const json& own = At(described, {name_on_node.c_str()});
  DROVER_ASSIGN_OR_RETURN(const json found, Get(*node_, path + "/_search?size=3"));
  const json& hits = At(found, {"hits", "hits"});
  if (own.is_null() || found.is_null())
    left_out_.push_back("The mappings or documents of " + index + " could not be read.");
  if (hits.empty()) return OkStatus();
  // Of each kind the last by name counts, which is usually the one that clients write to.
  Kind& kind = kinds_[Text(At(own, {"settings", "index.version.created"})) + " " +
                      std::to_string(std::hash<json>()(At(own, {"mappings"})))];
  kind.entries.clear();
  for (Search& search : SearchesFromMappings(At(own, {"mappings"}), hits)) {
    search.target = Escape(name_on_node);
    kind.entries.push_back(EntryOf(std::move(search), pb::SEARCH_SOURCE_MAPPINGS));
    kind.entries.back().outcome.set_index(index);
  }
  for (const char* block : {"index.blocks.write", "index.blocks.read_only"}) {
    if (opensearch::Truth(At(own, {"settings", block}))) return OkStatus();
  }
  const json& document = At(hits[0], {"_source"});
  if (document.is_null()) return OkStatus();
  const std::string stream = Text(At(own, {"data_stream"}));
  const std::string routing = Text(At(hits[0], {"_routing"}));
  kind.write = Write{{"POST",
                      (stream.empty() ? path : "/" + Escape(stream)) + "/_doc?timeout=10s" +
                          (routing.empty() ? "" : "&routing=" + Escape(routing)),
                      opensearch::Dump(document), kTargetTimeout},
                     {}};
  kind.write->outcome.set_name("write");
  kind.write->outcome.set_index(index);
  return OkStatus();
}

Status Comparison::AddRecorded() {
  constexpr size_t kPage = 25;
  constexpr size_t kMostRead = 2000;
  std::vector<Entry> entries;
  std::set<std::string> seen;
  for (size_t from = 0; from < kMostRead && entries.size() < kMostRecorded; from += kPage) {
    DROVER_ASSIGN_OR_RETURN(
        const json page,
        Get(*node_, std::string("/") + kInsightsPrefix +
                        "*/_search?expand_wildcards=open,hidden&_source=indices,source&"
                        "sort=timestamp:desc&size=" +
                        std::to_string(kPage) + "&from=" + std::to_string(from)));
    const json& hits = At(page, {"hits", "hits"});
    for (Search& search : RecordedSearches(hits)) {
      if (!seen.insert(search.target + " " + search.body).second) continue;
      const bool is_cut = search.body.empty();
      entries.push_back(EntryOf(std::move(search), pb::SEARCH_SOURCE_QUERY_INSIGHTS));
      if (is_cut) Skip(entries.back().outcome, "its record is cut off or too long");
    }
    if (hits.size() < kPage) break;
  }
  std::ranges::move(entries, std::back_inserter(entries_));
  return OkStatus();
}

Status Comparison::CollectSearches() {
  DROVER_RETURN_IF_ERROR(AddRecorded());
  // In turns, so that the limit leaves each kind of index some.
  size_t generated = 0;
  for (size_t turn = 0, before = 1; before != generated; ++turn) {
    before = generated;
    for (auto& [key, kind] : kinds_) {
      if (turn < kind.entries.size() && ++generated <= kMostGenerated)
        entries_.push_back(std::move(kind.entries[turn]));
    }
  }
  if (generated > kMostGenerated) {
    left_out_.push_back("Of " + std::to_string(generated) + " searches from the mappings, " +
                        std::to_string(kMostGenerated) +
                        " were sent; choose indexes with --indices.");
  }
  for (auto& [key, kind] : kinds_) {
    if (kind.write) writes_.push_back(*std::move(kind.write));
  }
  kinds_.clear();
  return OkStatus();
}

// A merge changes scores and the order of equal hits.
StatusOr<std::string> Comparison::SegmentsOf(const std::string& target) {
  DROVER_ASSIGN_OR_RETURN(
      const json stats,
      Get(*node_, "/" + (target.empty() ? "_all" : target.substr(0, target.find('/'))) +
                      "/_stats/docs,segments?filter_path=_all.primaries.docs.count,"
                      "_all.primaries.docs.deleted,_all.primaries.segments.count"));
  return opensearch::Dump(stats);
}

Status Comparison::RecordOne(Entry& entry) {
  const Search& search = entry.search;
  const auto skip = [&entry](const std::string& why) {
    Skip(entry.outcome, why);
    return OkStatus();
  };
  if (std::chrono::steady_clock::now() > *record_until_)
    return skip("the searches before it took " + FormatDuration(kRecordingLimit));
  if (search.target.find(':') != std::string::npos) return skip("it needs a remote cluster");
  if (!segments_.contains(search.target)) {
    DROVER_ASSIGN_OR_RETURN(const std::string segments, SegmentsOf(search.target));
    segments_[search.target] = segments;
  }
  for (const bool is_first : {true, false}) {
    StatusOr<WireAnswer> answer =
        node_->Send({"POST", RequestPath(search), search.body, kCurrentTimeout});
    if (IsOfRequest(answer.status()))
      return skip("it " + RequestFault(answer.status(), kCurrentTimeout));
    if (!answer.ok()) return answer.status();
    if (const std::string failure = FailureOf(*answer); !failure.empty())
      return skip("it fails on the current version with " + failure);
    const json body = opensearch::ParseJson(answer->body);
    if (At(body, {"_shards", "total"}) == 0) return skip("no index matches it");
    if (opensearch::Truth(At(body, {"timed_out"}))) return skip("it times out");
    if (!is_first && !search.depends_on_time && !ChangedResults(entry.before, *answer).empty())
      return skip("its results vary on the current version");
    entry.before = *std::move(answer);
  }
  return OkStatus();
}

StatusOr<bool> Comparison::Record() {
  if (!record_until_) {
    DROVER_RETURN_IF_ERROR(CollectSearches());
    record_until_ = std::chrono::steady_clock::now() + kRecordingLimit;
  }
  if (recorded_ == entries_.size()) return true;
  if (entries_[recorded_].outcome.result() == pb::COMPARISON_RESULT_UNSPECIFIED)
    DROVER_RETURN_IF_ERROR(RecordOne(entries_[recorded_]));
  return ++recorded_ == entries_.size();
}

Status Comparison::CompareOne(Entry& entry) {
  const Search& search = entry.search;
  const auto end = [&entry](pb::ComparisonResult result, const std::string& text) {
    Conclude(entry.outcome, result, text);
    if (result == pb::COMPARISON_RESULT_DIFFERENT &&
        entry.outcome.source() != pb::SEARCH_SOURCE_GIVEN)
      entry.outcome.set_body(entry.search.body);
    return OkStatus();
  };
  const auto differs = std::bind_front(end, pb::COMPARISON_RESULT_DIFFERENT);
  const auto skip = std::bind_front(end, pb::COMPARISON_RESULT_NOT_COMPARED);
  const StatusOr<WireAnswer> answer =
      node_->Send({"POST", RequestPath(search), search.body, kTargetTimeout});
  if (IsOfRequest(answer.status())) return differs(RequestFault(answer.status(), kTargetTimeout));
  if (!answer.ok()) return answer.status();
  if (const std::string failure = NewFailure(entry.before, *answer); !failure.empty())
    return differs(failure);
  if (const double factor = ScoreFactor(entry.before, *answer); factor > 0)
    score_factors_.push_back(factor);
  const std::string changed = ChangedResults(entry.before, *answer);
  if (changed.empty()) return end(pb::COMPARISON_RESULT_SAME, "");
  if (search.depends_on_time) return skip("its results depend on the time");
  DROVER_ASSIGN_OR_RETURN(const std::string segments, SegmentsOf(search.target));
  if (segments != segments_[search.target])
    return skip("its indexes were merged or written to between the versions");
  const bool has_min_score = opensearch::ParseJson(search.body).contains("min_score");
  return differs(changed + (has_min_score ? ". It has min_score" : ""));
}

StatusOr<bool> Comparison::Compare() {
  if (compared_ < entries_.size()) {
    Entry& entry = entries_[compared_];
    if (entry.outcome.result() == pb::COMPARISON_RESULT_UNSPECIFIED)
      DROVER_RETURN_IF_ERROR(CompareOne(entry));
    entry.before = {};
    ++compared_;
    return false;
  }
  for (Write& write : writes_) {
    if (write.outcome.result() != pb::COMPARISON_RESULT_UNSPECIFIED) continue;
    DROVER_ASSIGN_OR_RETURN(const WireAnswer answer, node_->Send(write.request));
    const std::string failure = FailureOf(answer);
    write.outcome.set_result(failure.empty() ? pb::COMPARISON_RESULT_SAME
                                             : pb::COMPARISON_RESULT_DIFFERENT);
    if (!failure.empty()) write.outcome.set_text("fails with " + failure);
    return false;
  }
  return true;
}

std::set<std::string> Comparison::RejectedWrites() const {
  std::set<std::string> indexes;
  for (const Write& write : writes_) {
    if (write.outcome.result() == pb::COMPARISON_RESULT_DIFFERENT)
      indexes.insert(write.outcome.index());
  }
  return indexes;
}

StatusOr<bool> Comparison::RepeatRejectedWrites() {
  for (Write& write : writes_) {
    if (write.outcome.result() != pb::COMPARISON_RESULT_DIFFERENT || write.is_repeated) continue;
    DROVER_ASSIGN_OR_RETURN(const WireAnswer answer, node_->Send(write.request));
    write.is_repeated = true;
    if (const std::string failure = FailureOf(answer); !failure.empty())
      Skip(write.outcome, "it fails on the current version too, with " + failure);
    return false;
  }
  return true;
}

pb::RehearsalComparison Comparison::Result() const {
  pb::RehearsalComparison result;
  const auto add = [](const pb::ComparedRequest& outcome, pb::ComparedRequest* out) {
    *out = outcome;
    if (outcome.result() == pb::COMPARISON_RESULT_UNSPECIFIED)
      Skip(*out, "the rehearsal has ended before it");
  };
  for (const Entry& entry : entries_) add(entry.outcome, result.add_searches());
  for (const Write& write : writes_) add(write.outcome, result.add_writes());
  for (const std::string& sentence : left_out_) result.add_left_out(sentence);
  std::vector<double> factors = score_factors_;
  std::ranges::sort(factors);
  if (!factors.empty()) result.set_score_factor(factors[factors.size() / 2]);
  return result;
}

}  // namespace drover::jobs
