#include "controller/cli/render/outlook.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/table.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr int kMostColumns = 90;  // of a reason
// On a terminal that many rows push those that need work off the screen.
constexpr int kMostListed = 20;

// In the order in which they are shown.
struct Group {
  v1::Outlook outlook;
  const char* word;    // in a cluster's line
  const char* counts;  // behind their number
  Tone tone;
};
constexpr Group kGroups[] = {
    {v1::OUTLOOK_BLOCKED, "blocked", "blocked", Tone::kBad},
    {v1::OUTLOOK_UNREACHABLE, "unreachable", "unreachable", Tone::kBad},
    {v1::OUTLOOK_READY, "ready", "ready", Tone::kGood},
    {v1::OUTLOOK_STAYS, "pinned", "pinned by the cluster file", Tone::kWarn},
    {v1::OUTLOOK_NEWER, "newer", "already newer", Tone::kPlain},
    {v1::OUTLOOK_DONE, "at target", "at the target", Tone::kPlain},
};

const Group* GroupOf(const v1::ClusterOutlook& cluster) {
  const auto* const found =
      std::find_if(std::begin(kGroups), std::end(kGroups),
                   [&cluster](const Group& group) { return group.outlook == cluster.outlook(); });
  return found == std::end(kGroups) ? nullptr : found;
}

std::vector<std::string> Ids(const v1::ClusterOutlook& cluster, v1::Verdict verdict) {
  std::vector<std::string> ids;
  for (const v1::CheckResult& check : cluster.checks()) {
    if (check.verdict() == verdict) ids.push_back(check.id());
  }
  return ids;
}

// What a person has to do on the way; "" where there is nothing.
std::string WorkOnTheWay(const v1::ClusterOutlook& cluster) {
  for (const v1::Hop& hop : cluster.hops()) {
    for (const v1::HopNeed& need : hop.needs()) {
      if (need.kind() != v1::HOP_NEED_KIND_NO_RETURN) return need.text();
    }
  }
  return "";
}

std::string Way(const v1::ClusterOutlook& cluster) {
  std::vector<std::string> stops = {cluster.hops(0).from_version()};
  for (const v1::Hop& hop : cluster.hops()) stops.push_back(hop.to_version());
  const std::string work = WorkOnTheWay(cluster);
  return Joined(stops, " → ") + (work.empty() ? "" : "; " + work);
}

// Another major version: only a backup leads back, and a campaign leaves such a cluster out.
bool HasNoReturn(const v1::ClusterOutlook& cluster) {
  return std::any_of(cluster.hops().begin(), cluster.hops().end(), [](const v1::Hop& hop) {
    return std::any_of(hop.needs().begin(), hop.needs().end(), [](const v1::HopNeed& need) {
      return need.kind() == v1::HOP_NEED_KIND_NO_RETURN;
    });
  });
}

std::string Why(const v1::ClusterOutlook& cluster) {
  if (!cluster.reason().empty()) return cluster.reason();
  if (cluster.outlook() == v1::OUTLOOK_READY && cluster.hops_size() > 1) return Way(cluster);
  if (cluster.outlook() == v1::OUTLOOK_READY && HasNoReturn(cluster)) {
    return "major upgrade: needs --accept-no-return";
  }
  std::vector<std::string> ids = Ids(cluster, v1::VERDICT_BLOCK);
  if (ids.empty()) {
    ids = Ids(cluster, v1::VERDICT_WARN);
    std::vector<std::string> parts;
    if (!ids.empty()) parts.push_back("warnings: " + Joined(ids, ", "));
    ids = Ids(cluster, v1::VERDICT_NOT_CHECKED);
    if (!ids.empty()) parts.push_back("not checked: " + Joined(ids, ", "));
    return Joined(parts, "; ");
  }
  const auto first = std::find_if(
      cluster.checks().begin(), cluster.checks().end(),
      [](const v1::CheckResult& check) { return check.verdict() == v1::VERDICT_BLOCK; });
  return Joined(ids, ", ") + ": " + first->evidence();
}

// On one line.
std::string Shortened(const std::string& text, const View& view) {
  std::string line = Sanitize(text);
  std::replace(line.begin(), line.end(), '\n', ' ');
  return view.verbose ? line : Truncate(line, kMostColumns);
}

// There is nothing to do or to know before it goes, or nothing for it to go to.
bool IsPlain(const v1::ClusterOutlook& cluster) {
  switch (cluster.outlook()) {
    case v1::OUTLOOK_READY:
      return cluster.hops_size() <= 1 && !HasNoReturn(cluster);
    case v1::OUTLOOK_NEWER:
    case v1::OUTLOOK_DONE:
      return true;
    default:
      return false;
  }
}

Line Word(const v1::ClusterOutlook& cluster) {
  const Group* const group = GroupOf(cluster);
  if (group == nullptr) return Line("?");
  const bool hops = cluster.outlook() == v1::OUTLOOK_READY && cluster.hops_size() > 1;
  return Line(hops ? "in " + std::to_string(cluster.hops_size()) + " hops" : group->word,
              group->tone);
}

std::string PlanWords(const v1::ClusterOutlook& cluster) {
  if (cluster.batches() == 0) return "-";
  const std::string count =
      cluster.batches() == 1 ? "1 batch" : std::to_string(cluster.batches()) + " batches";
  return (cluster.hops_size() > 1 ? "first hop: " : "") + count + ", about " +
         Brief(ToMillis(cluster.expected()));
}

Line Sums(const v1::CheckClustersResponse& response, const std::string& to_version) {
  Line line(Count(static_cast<size_t>(response.clusters_size()), "cluster") + " to " + to_version);
  const char* separator = ": ";
  for (const Group& group : kGroups) {
    const auto count =
        std::count_if(response.clusters().begin(), response.clusters().end(),
                      [&group](const auto& cluster) { return cluster.outlook() == group.outlook; });
    if (count == 0) continue;
    line.Add(separator).Add(std::to_string(count) + " " + group.counts, group.tone);
    separator = " · ";
  }
  return line;
}

// "P17 in 12, P2 in 3": where work on one thing helps most.
std::string WhatBlocks(const v1::CheckClustersResponse& response) {
  std::map<std::string, int> counts;
  for (const v1::ClusterOutlook& cluster : response.clusters()) {
    if (cluster.outlook() != v1::OUTLOOK_BLOCKED) continue;
    for (const std::string& id : Ids(cluster, v1::VERDICT_BLOCK)) ++counts[id];
  }
  std::vector<std::pair<std::string, int>> sorted(counts.begin(), counts.end());
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const auto& a, const auto& b) { return a.second > b.second; });
  std::vector<std::string> words;
  words.reserve(sorted.size());
  for (const auto& [id, count] : sorted) words.push_back(id + " in " + std::to_string(count));
  return Joined(words, ", ");
}

}  // namespace

void SortOutlooks(v1::CheckClustersResponse& response) {
  const auto key = [](const v1::ClusterOutlook& cluster) {
    const Group* const group = GroupOf(cluster);
    const bool easy = WorkOnTheWay(cluster).empty();
    return std::make_tuple(group == nullptr ? 0 : group - kGroups, easy, -cluster.hops_size(),
                           cluster.name());
  };
  auto& clusters = *response.mutable_clusters();
  std::sort(clusters.pointer_begin(), clusters.pointer_end(),
            [&key](const auto* a, const auto* b) { return key(*a) < key(*b); });
}

Lines RenderOutlooks(const v1::CheckClustersResponse& response, const OutlookTable& table,
                     const View& view) {
  if (response.clusters().empty()) return RenderHowToBegin("no clusters yet", view);
  std::vector<std::string> headers = {"CLUSTER", "VERSION", "TO " + table.to_version, "WHY"};
  if (table.plans) headers.insert(headers.end() - 1, "PLAN");
  Table rows(headers);
  const bool brief = view.width > 0 && !view.verbose && response.clusters_size() > kMostListed;
  int plain = 0;
  for (const v1::ClusterOutlook& cluster : response.clusters()) {
    if (brief && IsPlain(cluster)) {
      ++plain;
      continue;
    }
    std::vector<Line> row = {Line(Sanitize(cluster.name()), Tone::kBold),
                             Line(cluster.version().empty() ? "-" : Sanitize(cluster.version())),
                             Word(cluster), Line(Shortened(Why(cluster), view))};
    if (table.plans) row.insert(row.end() - 1, Line(PlanWords(cluster)));
    rows.Add(std::move(row));
  }
  Lines out = rows.Fit(view);
  if (plain > 0) {
    out.emplace_back((rows.empty() ? "" : "and ") + std::to_string(plain) +
                     " that need no preparation; -v lists them");
  }
  out.emplace_back();
  out.push_back(Sums(response, table.to_version));
  const std::string blocks = WhatBlocks(response);
  if (!blocks.empty()) out.emplace_back("blocking checks: " + blocks);
  return out;
}

Exit ExitOf(const v1::CheckClustersResponse& response) {
  const auto any = [&response](v1::Outlook outlook) {
    return std::any_of(response.clusters().begin(), response.clusters().end(),
                       [outlook](const auto& cluster) { return cluster.outlook() == outlook; });
  };
  if (any(v1::OUTLOOK_UNREACHABLE)) return Exit::kHostsUnreachable;
  return any(v1::OUTLOOK_BLOCKED) ? Exit::kRefused : Exit::kOk;
}

}  // namespace drover::cli
