#include "controller/jobs/rehearsal/comparison.h"

#include <re2/re2.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "controller/jobs/rehearsal/live_cluster.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::ParseJson;
using opensearch::WireAnswer;

constexpr Millis kCurrentTimeout{20'000};
constexpr Millis kTargetTimeout{60'000};
constexpr Millis kRecordingLimit{600'000};
constexpr size_t kMostGenerated = 2000;
constexpr size_t kMostStoredBytes = size_t{64} << 20;
constexpr char kNoMemory[] = "the temporary node has too little memory for it";

void Conclude(pb::ComparedRequest& outcome, pb::ComparisonResult result, const std::string& text) {
  outcome.set_result(result);
  outcome.set_text(text);
}

void Skip(pb::ComparedRequest& outcome, const std::string& why) {
  Conclude(outcome, pb::COMPARISON_RESULT_NOT_COMPARED, why);
}

bool HasResult(const pb::ComparedRequest& outcome) {
  return outcome.result() != pb::COMPARISON_RESULT_UNSPECIFIED;
}

bool HasMinScore(const Search& search) {
  return (search.parameters + search.body).find("min_score") != std::string::npos;
}

}  // namespace

struct Comparison::Answer {
  json summary = {};           // null if the whole search has failed
  std::string failure = {};    // "fails with 400 …", also if only some shards have
  bool is_over_limit = false;  // of time, size or memory
  bool lacks_memory = false;
};

Comparison::Comparison(const Input& input, const rollout::RehearsalPlan& plan,
                       const IndexResults& indexes)
    : now_(input.now), live_(input.live), plan_(plan), indexes_(indexes) {
  for (const Search& search : input.given) Add({search, search.target}, pb::SEARCH_SOURCE_GIVEN);
}

void Comparison::Add(const CollectedSearch& collected, pb::SearchSource source) {
  static const RE2 remote(R"((^|,)[\w*.-]+(:|%3A))");
  pb::ComparedRequest outcome;
  outcome.set_name(collected.search.name);
  outcome.set_source(source);
  outcome.set_index(collected.index.empty() ? "_all" : collected.index);
  if (RE2::PartialMatch(collected.search.target, remote))
    Skip(outcome, "it needs a remote cluster");
  if (!collected.problem.empty()) Skip(outcome, collected.problem);
  entries_.push_back({collected.search, outcome});
}

Status Comparison::CollectSearches() {
  const std::string records = std::string(rollout::kInsightsPrefix) + "*";
  DROVER_ASSIGN_OR_RETURN(
      const auto recorded,
      CollectRecorded(*node_, plan_.IsOnCopy() ? records : rollout::RehearsedName(records), now_));
  for (const CollectedSearch& one : recorded) Add(one, pb::SEARCH_SOURCE_QUERY_INSIGHTS);
  has_no_records_ =
      recorded.empty() && std::ranges::none_of(plan_.expected, [this](const auto& index) {
        return index.first.starts_with(rollout::kInsightsPrefix) &&
               !indexes_.WhyNotCompared(index.first).empty();
      });
  // In turns, so that the limit leaves each kind of index some.
  size_t generated = 0;
  for (size_t turn = 0, before = 1; before != generated; ++turn) {
    before = generated;
    for (const auto& [id, kind] : kinds_) {
      if (turn < kind.searches.size() && ++generated <= kMostGenerated)
        Add(kind.searches[turn], pb::SEARCH_SOURCE_MAPPINGS);
    }
  }
  if (generated > kMostGenerated) {
    Add({{std::to_string(generated - kMostGenerated) + " more searches from the mappings", ""},
         "",
         "the limit is " + std::to_string(kMostGenerated) + "; choose indexes with --indices"},
        pb::SEARCH_SOURCE_MAPPINGS);
  }
  for (auto& [id, kind] : std::exchange(kinds_, {})) {
    for (CollectedWrite& one : kind.writes) {
      pb::ComparedRequest& outcome =
          writes_.emplace_back(Write{std::move(one.request), {}}).outcome;
      outcome.set_name("write");
      outcome.set_index(one.index);
      if (!one.problem.empty()) Skip(outcome, one.problem);
    }
  }
  return OkStatus();
}

// A merge changes scores and the order of equal hits.
StatusOr<std::string> Comparison::SegmentsOf(const Search& search) {
  DROVER_ASSIGN_OR_RETURN(
      const WireAnswer stats,
      node_->Send(IndexesRequest(search,
                                 "_stats/"
                                 "docs,segments?filter_path=_all.primaries.docs.count,_all."
                                 "primaries.docs.deleted,_all.primaries.segments.count")));
  return stats.status == 200 ? stats.body : "";
}

StatusOr<const Comparison::Target*> Comparison::TargetOf(const Entry& entry) {
  const opensearch::WireRequest request = IndexesRequest(entry.search);
  if (targets_.contains(request.path)) return &targets_[request.path];
  Target target;
  DROVER_ASSIGN_OR_RETURN(target.segments, SegmentsOf(entry.search));
  DROVER_ASSIGN_OR_RETURN(target.indexes, IndexesIn(entry.search, node_->Send(request)));
  if (entry.outcome.source() != pb::SEARCH_SOURCE_MAPPINGS) {
    const auto live = IndexesIn(entry.search, live_->Read(request));
    DROVER_ASSIGN_OR_RETURN(
        const WireAnswer aliases,
        node_->Send(IndexesRequest(entry.search, "_alias?filter_path=*.aliases.*.filter")));
    target.depends_on_time =
        !target.indexes.contains(entry.search.target) && DependsOnTime(aliases.body);
    target.is_empty = live.ok() && live->empty();
    target.gap = live.ok()
                     ? indexes_.WhatASearchLacks(*live, target.indexes)
                     : "the cluster does not say which indexes it reads: " + Message(live.status());
  }
  return &(targets_[request.path] = std::move(target));
}

StatusOr<Comparison::Answer> Comparison::Send(const Search& search, const std::string& definition,
                                              Millis timeout) {
  const StatusOr<WireAnswer> wire = node_->Send({"GET", RequestPath(search), search.body, timeout});
  if (IsOfRequest(wire.status())) {
    return Answer{.failure = wire.status().code() == StatusCode::kDeadlineExceeded
                                 ? "gives no answer within " + FormatDuration(timeout)
                                 : "gives more than 16 MiB of results",
                  .is_over_limit = true};
  }
  DROVER_RETURN_IF_ERROR(wire.status());
  // A node allows only 500 open scrolls.
  if (!ParametersOf(search, "scroll").empty())
    node_->Send({"DELETE", "/_search/scroll/_all", "", timeout}).IgnoreError();
  json body = ParseJson(wire->body);
  if (IsLackOfMemory(opensearch::Dump(body.contains("error") ? body : At(body, {"_shards"}))))
    return Answer{{}, kNoMemory, true, true};
  if (const std::string failure = FailureOf(wire->status, body); !failure.empty())
    return Answer{.failure = "fails with " + failure};
  const std::string shards = FailedShards(body);
  return Answer{Summarize(ParseJson(definition), std::move(body)),
                shards.empty() ? "" : "fails on " + shards};
}

Status Comparison::Define(Entry& entry) {
  json body = ParseJson(entry.search.body);
  if (entry.search.endpoint == "_search/template") {
    DROVER_ASSIGN_OR_RETURN(
        const WireAnswer rendered,
        node_->Send({"GET", "/_render/template", entry.search.body, kCurrentTimeout}));
    body = At(ParseJson(rendered.body), {"template_output"});
  }
  entry.definition = opensearch::Dump(DefinitionOf(entry.search, std::move(body)));
  return OkStatus();
}

Status Comparison::RecordOne(Entry& entry) {
  const auto skip = [&entry](const std::string& why) {
    Skip(entry.outcome, why);
    return OkStatus();
  };
  if (std::chrono::steady_clock::now() > *record_until_)
    return skip("the searches before it took " + FormatDuration(kRecordingLimit));
  DROVER_ASSIGN_OR_RETURN(const Target* const target, TargetOf(entry));
  DROVER_RETURN_IF_ERROR(Define(entry));
  Search search = entry.search;
  search.body = WithFixedTime(search.body, now_);
  DROVER_ASSIGN_OR_RETURN(Answer first, Send(search, entry.definition, kCurrentTimeout));
  if (!first.failure.empty() && !first.is_over_limit && search.body != entry.search.body) {
    search = entry.search;
    DROVER_ASSIGN_OR_RETURN(first, Send(search, entry.definition, kCurrentTimeout));
  }
  if (first.is_over_limit) return skip(first.lacks_memory ? kNoMemory : "it " + first.failure);
  entry.gap = target->gap;
  if (target->is_empty &&
      (first.summary.is_null() || At(first.summary, {"_shards", "total"}) == 0 ||
       !target->indexes.empty())) {
    entry.is_broken = true;
    return skip("the cluster has no such index");
  }
  if (entry.gap.empty() && !first.failure.empty()) {
    entry.is_broken =
        entry.outcome.source() == pb::SEARCH_SOURCE_GIVEN && FailsOnCluster(*live_, search);
    entry.gap = (entry.outcome.source() == pb::SEARCH_SOURCE_MAPPINGS
                     ? "Drover's own search does not fit this field; it "
                 : entry.is_broken ? "on the cluster too, it "
                                   : "on the temporary node of the current version, it ") +
                first.failure;
  }
  if (first.summary.is_null()) return skip(entry.gap);
  DROVER_ASSIGN_OR_RETURN(const Answer second, Send(search, entry.definition, kCurrentTimeout));
  entry.depends_on_time =
      DependsOnTime(search.endpoint == "_search/template" ? entry.definition : search.body) ||
      DependsOnTime(RequestPath(search)) || target->depends_on_time;
  entry.varies = !entry.depends_on_time && !Differences(first.summary, second.summary).empty();
  entry.search = search;
  std::string before = opensearch::Dump(first.summary);
  if (stored_bytes_ + before.size() > kMostStoredBytes)
    return skip("the answers before it take 64 MiB; split the file");
  stored_bytes_ += before.size();
  entry.before = std::move(before);
  return OkStatus();
}

StatusOr<bool> Comparison::Record() {
  if (collected_ < plan_.indices.size()) {
    // The last by name comes first, which is usually the one that clients write to.
    const rollout::RehearsedIndex& index = plan_.indices[plan_.indices.size() - 1 - collected_];
    if (!index.kind.id.empty() && indexes_.WhyNotCompared(index.name).empty()) {
      DROVER_ASSIGN_OR_RETURN(kinds_[index.kind.id],
                              CollectFromIndex(*node_, index.name, kinds_[index.kind.id]));
    }
    ++collected_;
    return false;
  }
  if (!record_until_) {
    DROVER_RETURN_IF_ERROR(CollectSearches());
    record_until_ = std::chrono::steady_clock::now() + kRecordingLimit;
  }
  if (recorded_ == entries_.size()) return true;
  if (!HasResult(entries_[recorded_].outcome))
    DROVER_RETURN_IF_ERROR(RecordOne(entries_[recorded_]));
  return ++recorded_ == entries_.size();
}

void Comparison::Differ(Entry& entry, const std::string& text) {
  Conclude(entry.outcome, pb::COMPARISON_RESULT_DIFFERENT,
           text + (HasMinScore(entry.search) ? ". It has min_score" : ""));
  if (entry.outcome.source() != pb::SEARCH_SOURCE_GIVEN) entry.outcome.set_body(entry.search.body);
}

Status Comparison::CompareOne(Entry& entry) {
  DROVER_ASSIGN_OR_RETURN(const Answer after, Send(entry.search, entry.definition, kTargetTimeout));
  const json before = ParseJson(entry.before);
  if (const double factor = ScoreFactor(before, after.summary); factor > 0)
    score_factors_.push_back(factor);
  const std::vector<Difference> differences = Differences(before, after.summary);
  if (after.lacks_memory) {
    Skip(entry.outcome, kNoMemory);
  } else if (after.summary.is_null() ||
             At(after.summary, {"_shards", "failed"}) > At(before, {"_shards", "failed"})) {
    Differ(entry, after.failure);
  } else if (At(before, {"timed_out"}) == true || At(after.summary, {"timed_out"}) == true) {
    Skip(entry.outcome, "it reaches its timeout on the temporary node");
  } else if (entry.varies) {
    Skip(entry.outcome, "its results vary on the current version");
  } else if (differences.empty()) {
    Conclude(entry.outcome,
             entry.gap.empty() ? pb::COMPARISON_RESULT_SAME : pb::COMPARISON_RESULT_NOT_COMPARED,
             entry.gap);
  } else {
    return JudgeDifferences(entry, differences);
  }
  return OkStatus();
}

Status Comparison::JudgeDifferences(Entry& entry, const std::vector<Difference>& differences) {
  const Target& target = targets_[IndexesRequest(entry.search).path];
  DROVER_ASSIGN_OR_RETURN(const std::string segments, SegmentsOf(entry.search));
  const json was = At(ParseJson(target.segments), {"_all", "primaries"});
  const json is = At(ParseJson(segments), {"_all", "primaries"});
  const Difference& first = differences.front();
  // A merge does not change which documents match.
  if (first.part == kTotalPart && !HasMinScore(entry.search)
          ? At(was, {"docs", "count"}) != At(is, {"docs", "count"})
          : was != is) {
    Skip(entry.outcome,
         "its indexes were merged or written to between the versions, which may explain this: " +
             first.text);
  } else if (entry.depends_on_time) {
    Skip(entry.outcome, "it depends on the time, which may explain this: " + first.text);
    entry.differences = differences;
    to_repeat_.insert(target.indexes.begin(), target.indexes.end());
  } else {
    Differ(entry, first.text);
  }
  return OkStatus();
}

Status Comparison::RepeatOne(Entry& entry) {
  DROVER_ASSIGN_OR_RETURN(const Answer again, Send(entry.search, entry.definition, kTargetTimeout));
  const std::vector<Difference> by_time = Differences(ParseJson(entry.before), again.summary);
  for (const Difference& one : std::exchange(entry.differences, {})) {
    if (std::ranges::count(by_time, one.part, &Difference::part) > 0) continue;
    Differ(entry, one.text);
    break;
  }
  return OkStatus();
}

// To the target version, or again to the current one.
Status Comparison::SendWrite(Write& write) {
  DROVER_ASSIGN_OR_RETURN(const WireAnswer answer, node_->Send(write.request));
  const std::string failure = FailureOf(answer.status, ParseJson(answer.body));
  write.is_repeated = HasResult(write.outcome);
  if (failure.empty()) {
    if (!write.is_repeated) write.outcome.set_result(pb::COMPARISON_RESULT_SAME);
  } else if (IsLackOfMemory(answer.body)) {
    Skip(write.outcome, kNoMemory);
  } else if (write.is_repeated) {
    Skip(write.outcome, "it fails on the current version too, with " + failure);
  } else {
    Conclude(write.outcome, pb::COMPARISON_RESULT_DIFFERENT, "fails with " + failure);
    to_repeat_.insert(write.outcome.index());
  }
  return OkStatus();
}

StatusOr<bool> Comparison::Compare() {
  if (compared_ < entries_.size()) {
    Entry& entry = entries_[compared_];
    if (!HasResult(entry.outcome)) DROVER_RETURN_IF_ERROR(CompareOne(entry));
    ++compared_;
    return false;
  }
  const auto write = std::ranges::find_if_not(writes_, HasResult, &Write::outcome);
  if (write != writes_.end()) DROVER_RETURN_IF_ERROR(SendWrite(*write));
  return write == writes_.end();
}

StatusOr<bool> Comparison::Repeat() {
  for (Entry& entry : entries_) {
    if (entry.differences.empty()) continue;
    DROVER_RETURN_IF_ERROR(RepeatOne(entry));
    return false;
  }
  for (Write& write : writes_) {
    if (write.outcome.result() != pb::COMPARISON_RESULT_DIFFERENT || write.is_repeated) continue;
    DROVER_RETURN_IF_ERROR(SendWrite(write));
    return false;
  }
  return true;
}

std::vector<std::string> Comparison::MissingSearches() const {
  size_t given = 0;
  std::vector<std::string> broken, missing;
  for (const Entry& entry : entries_) {
    if (entry.outcome.source() != pb::SEARCH_SOURCE_GIVEN) continue;
    ++given;
    if (entry.outcome.result() == pb::COMPARISON_RESULT_NOT_COMPARED)
      (entry.is_broken ? broken : missing).push_back(entry.outcome.name());
  }
  // A file that shows nothing must not pass.
  return broken.size() == given ? broken : missing;
}

pb::RehearsalComparison Comparison::Result() const {
  pb::RehearsalComparison result;
  result.set_no_records(has_no_records_);
  const auto add = [](const pb::ComparedRequest& outcome, pb::ComparedRequest* out) {
    *out = outcome;
    if (!HasResult(outcome)) Skip(*out, "the rehearsal has ended before it");
  };
  for (const Entry& entry : entries_) add(entry.outcome, result.add_searches());
  for (const Write& write : writes_) add(write.outcome, result.add_writes());
  std::vector<double> factors = score_factors_;
  std::ranges::sort(factors);
  if (!factors.empty()) result.set_score_factor(factors[factors.size() / 2]);
  return result;
}

}  // namespace drover::jobs
