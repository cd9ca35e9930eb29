#include "controller/cli/render/rehearsal.h"

#include <algorithm>
#include <iomanip>
#include <map>
#include <set>
#include <sstream>

#include "common/base/words.h"
#include "common/rpc/proto_time.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/table.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

Line Verdict(const v1::RehearsedIndex& index) {
  return index.verdict() == v1::REHEARSAL_VERDICT_PASSED ? Line("✔ opened", Tone::kGood)
                                                         : Line("✖ failed", Tone::kBad);
}

// Of a node's log several lines.
void AppendText(Lines& out, const std::string& text, const View& view) {
  for (const std::string& line : SplitLines(text)) {
    AppendWrapped(out, Sanitize(line), 4, Tone::kPlain, view);
  }
}

void AppendRemedy(Lines& out, const std::string& remedy, const View& view) {
  if (!remedy.empty()) AppendWrapped(out, "remedy: " + Sanitize(remedy), 4, Tone::kDim, view);
}

using ComparedRequests = google::protobuf::RepeatedPtrField<v1::ComparedRequest>;

size_t CountOf(const ComparedRequests& requests, v1::ComparisonResult result) {
  return static_cast<size_t>(std::ranges::count(requests, result, &v1::ComparedRequest::result));
}

// Those that were given come first.
void AppendRequests(Lines& out, const v1::RehearsalComparison& comparison,
                    v1::ComparisonResult result, const View& view) {
  constexpr size_t kMostShown = 20;
  size_t count = 0;
  for (const ComparedRequests* requests : {&comparison.writes(), &comparison.searches()}) {
    for (const v1::ComparedRequest& one : *requests) {
      if (one.result() != result || (++count > kMostShown && !view.verbose)) continue;
      const bool is_named = one.source() == v1::SEARCH_SOURCE_GIVEN ||
                            one.source() == v1::SEARCH_SOURCE_QUERY_INSIGHTS;
      out.push_back(Line("  " + Sanitize(is_named ? one.name() + ", " + one.index()
                                                  : one.index() + ", " + one.name()),
                         result == v1::COMPARISON_RESULT_DIFFERENT ? Tone::kBad : Tone::kPlain));
      AppendText(out, one.text(), view);
    }
  }
  if (count > kMostShown && !view.verbose)
    out.emplace_back("  and " + std::to_string(count - kMostShown) +
                     " more; -v or -o json shows all");
}

void AppendOtherIndexes(Lines& out, const v1::RehearseResponse& all, const View& view) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const v1::LeftIndex& index : all.not_compared())
    by_reason[index.reason()].push_back(index.name());
  if (!by_reason.empty()) out.emplace_back("Indexes that were not compared:", Tone::kBold);
  for (const auto& [reason, names] : by_reason) {
    AppendWrapped(out, Sanitize(view.verbose ? ListInWords(names) : NearestInWords(names, "")), 2,
                  Tone::kPlain, view);
    AppendText(out, reason, view);
  }
}

// "; not compared: 2 indexes and 1 search"
std::string NotComparedInWords(const v1::RehearseResponse& all) {
  const int indexes = all.not_compared_size() + all.place().left_alone_size();
  const size_t searches = CountOf(all.comparison().searches(), v1::COMPARISON_RESULT_NOT_COMPARED);
  const size_t writes = CountOf(all.comparison().writes(), v1::COMPARISON_RESULT_NOT_COMPARED);
  std::vector<std::string> parts;
  if (indexes > 0) parts.push_back(Count(indexes, "index"));
  if (searches > 0) parts.push_back(Count(searches, "search"));
  if (writes > 0) parts.push_back(Count(writes, "write"));
  return parts.empty() ? "" : "; not compared: " + ListInWords(parts);
}

void AppendFindings(Lines& out, const v1::RehearseResponse& all, bool incomplete,
                    const View& view) {
  for (const v1::RehearsalFinding& finding : all.findings()) {
    if (finding.incomplete() != incomplete) continue;
    out.push_back(finding.fails() ? Line("✖ " + Sanitize(finding.subject()), Tone::kBad)
                                  : Line("! " + Sanitize(finding.subject()), Tone::kWarn));
    AppendText(out, finding.text(), view);
    AppendRemedy(out, finding.remedy(), view);
  }
}

std::string ComparedInWords(const v1::RehearsalComparison& comparison, const std::string& file) {
  std::map<v1::SearchSource, size_t> counts;
  for (const v1::ComparedRequest& one : comparison.searches())
    counts[one.source()] += one.result() == v1::COMPARISON_RESULT_NOT_COMPARED ? 0 : 1;
  const bool has_records = counts.contains(v1::SEARCH_SOURCE_QUERY_INSIGHTS);
  std::vector<std::string> parts;
  if (!file.empty())
    parts.push_back(Count(counts[v1::SEARCH_SOURCE_GIVEN], "search") + " from " + file);
  parts.push_back(Count(counts[v1::SEARCH_SOURCE_MAPPINGS], "search") + " made from the mappings");
  if (has_records)
    parts.push_back(Count(counts[v1::SEARCH_SOURCE_QUERY_INSIGHTS], "search") +
                    " from Query Insights");
  parts.push_back(Count(static_cast<size_t>(comparison.writes_size()) -
                            CountOf(comparison.writes(), v1::COMPARISON_RESULT_NOT_COMPARED),
                        "write"));
  return "Compared: " + ListInWords(parts) + "." +
         (comparison.no_records() ? " Query Insights has recorded none." : "") +
         (file.empty() ? " To compare your application's searches, add --searches FILE." : "");
}

void AppendComparison(Lines& out, const v1::RehearseResponse& all, const std::string& file,
                      const View& view) {
  const v1::RehearsalComparison& comparison = all.comparison();
  const auto say = [&](const std::string& text) {
    AppendWrapped(out, Sanitize(text), 0, Tone::kPlain, view);
  };
  const auto list = [&](const std::string& heading, v1::ComparisonResult result) {
    if (CountOf(comparison.searches(), result) + CountOf(comparison.writes(), result) == 0) return;
    out.emplace_back(heading, Tone::kBold);
    AppendRequests(out, comparison, result, view);
  };
  // Otherwise the findings say why nothing was compared.
  if (HasDifferences(all) || (!all.indexes().empty() && !all.place().current_version().empty() &&
                              std::ranges::none_of(all.findings(), [](const auto& one) {
                                return one.fails() && one.subject() == "node";
                              }))) {
    list("Different on " + Sanitize(all.place().version()) + ":", v1::COMPARISON_RESULT_DIFFERENT);
    if (comparison.score_factor() > 0) {
      say("Scores change, typically by a factor of " +
          (std::ostringstream() << std::setprecision(2) << comparison.score_factor()).str() +
          ". Check min_score, and code that reads _score.");
    }
    say(ComparedInWords(comparison, file));
    list("Not compared:", v1::COMPARISON_RESULT_NOT_COMPARED);
    say("A rehearsal does not test speed, logins or permissions.");
  }
  for (const std::string& sentence : comparison.left_out()) say(sentence);
}

}  // namespace

Lines RenderRehearsalStep(const std::string& cluster, const v1::RehearseResponse& step,
                          const View& view) {
  constexpr int kSecondsColumn = 56;
  const v1::RehearsalPlace& place = step.place();
  Lines out;
  if (step.has_place()) {
    AppendWrapped(
        out,
        Sanitize("Rehearse " + cluster + ": " + Versions(place.current_version(), place.version()) +
                 ", on " + (place.copy() ? "a copy of its data" : "snapshot " + place.snapshot()) +
                 ". Search stays up."),
        0, Tone::kBold, view);
    out.emplace_back();
  }
  if (step.has_took()) {
    const std::string took = std::to_string((ToMillis(step.took()).count() + 500) / 1000) + " s";
    out.push_back(Line("  ")
                      .Add("✔", Tone::kGood)
                      .Add(" " + Sanitize(step.text()) + " ")
                      .To(kSecondsColumn - DisplayWidth(took))
                      .Add(took, Tone::kDim));
  } else if (!step.detail() || view.verbose) {
    // Of a node that ended it holds lines of its log, which the ending has too.
    out.emplace_back("  " + Sanitize(step.text().substr(0, step.text().find('\n'))));
  }
  if (step.has_place() && (!step.detail() || view.verbose)) {
    out.emplace_back("  image " + Sanitize(place.image()) + " on " + Sanitize(place.host()) +
                     ", container " + Sanitize(place.container()));
  }
  return out;
}

bool HasDifferences(const v1::RehearseResponse& all) {
  return CountOf(all.comparison().searches(), v1::COMPARISON_RESULT_DIFFERENT) +
             CountOf(all.comparison().writes(), v1::COMPARISON_RESULT_DIFFERENT) >
         0;
}

std::string RehearsalInWords(const v1::RehearseResponse& all) {
  const std::string version = Sanitize(all.place().version());
  const v1::RehearsalComparison& comparison = all.comparison();
  const auto failed =
      std::ranges::count(all.indexes(), v1::REHEARSAL_VERDICT_FAILED, &v1::RehearsedIndex::verdict);
  if (failed > 0) return version + " could not open " + Count(static_cast<int>(failed), "index");
  const auto finding = std::ranges::find(all.findings(), true, &v1::RehearsalFinding::fails);
  if (finding != all.findings().end() && !(finding->incomplete() && HasDifferences(all))) {
    return Sanitize((finding->incomplete() ? "not enough was compared (" + finding->subject() + ")"
                                           : finding->subject()) +
                    ": " + finding->text().substr(0, finding->text().find('\n')));
  }
  const size_t differing = CountOf(comparison.searches(), v1::COMPARISON_RESULT_DIFFERENT);
  const size_t compared = differing + CountOf(comparison.searches(), v1::COMPARISON_RESULT_SAME);
  std::vector<std::string> parts;
  std::set<std::string> rejecting;
  for (const v1::ComparedRequest& write : comparison.writes()) {
    if (write.result() == v1::COMPARISON_RESULT_DIFFERENT) rejecting.insert(write.index());
  }
  if (!rejecting.empty())
    parts.push_back(version + " rejects writes to " +
                    Count(static_cast<int>(rejecting.size()), "index"));
  if (differing > 0) {
    parts.push_back(std::to_string(differing) + " of " + Count(compared, "search") +
                    (differing == 1 ? " differs on " : " differ on ") + version);
  }
  if (!parts.empty()) return Joined(parts, ", and ");
  const std::string opens = version + " opens " + Count(all.indexes_size(), "index");
  if (!all.place().has_current_version()) return opens + ", but no search was compared";
  if (all.verdict() != v1::REHEARSAL_VERDICT_PASSED)
    return opens + ", but none of the searches in the file could be compared";
  return opens +
         (CountOf(comparison.writes(), v1::COMPARISON_RESULT_SAME) > 0 ? " and accepts writes"
                                                                       : "") +
         (compared == 0 ? "; no search was compared"
                        : "; " + Count(compared, "search") + " gave the same results") +
         NotComparedInWords(all);
}

Lines RenderRehearsal(const v1::RehearseResponse& all, const std::string& file, const View& view) {
  Table table({"INDEX", "CREATED BY", "IN " + Sanitize(all.place().version()), "HEALTH",
               "DOCUMENTS", "LIVE"});
  for (const v1::RehearsedIndex& index : all.indexes()) {
    const bool passed = index.verdict() == v1::REHEARSAL_VERDICT_PASSED;
    table.Add({Line(Sanitize(index.name()), Tone::kBold), Line(Sanitize(index.created_version())),
               Verdict(index), Line(Sanitize(index.health())),
               Line(passed ? std::to_string(index.documents()) : ""),
               Line(index.has_live_documents() ? std::to_string(index.live_documents()) : "")});
  }
  Lines out{Line()};
  if (view.verbose || !all.place().has_current_version()) Append(out, table.Render());
  for (const v1::LeftIndex& left : all.place().left_alone())
    out.emplace_back("- " + Sanitize(left.name()) + " is skipped: " + Sanitize(left.reason()),
                     Tone::kDim);
  for (const v1::RehearsedIndex& index : all.indexes()) {
    if (index.verdict() == v1::REHEARSAL_VERDICT_PASSED) continue;
    out.push_back(Line("✖ index " + Sanitize(index.name()), Tone::kBad)
                      .Add(index.created_version().empty()
                               ? ""
                               : ", created by " + Sanitize(index.created_version())));
    AppendText(out, index.text(), view);
    AppendRemedy(out, index.remedy(), view);
  }
  AppendFindings(out, all, /*incomplete=*/false, view);
  AppendOtherIndexes(out, all, view);
  AppendComparison(out, all, file, view);
  AppendFindings(out, all, /*incomplete=*/true, view);
  return out;
}

}  // namespace drover::cli
