#include "controller/cli/render/attention.h"

#include <algorithm>
#include <set>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/short/short_ending.h"
#include "controller/cli/render/text.h"
#include "controller/cli/render/verdict.h"

namespace drover::cli {
namespace {

constexpr int kItemsWithDetails = 10;
constexpr int kItemsOnTerminal = 30;

void AppendAttentionItem(Lines& out, const v1::AttentionItem& item, bool details,
                         const View& view) {
  std::string text = "? unconfirmed: ";
  Tone tone = Tone::kDim;
  if (item.severity() != v1::SEVERITY_UNKNOWN) {
    const bool critical = item.severity() == v1::SEVERITY_CRITICAL;
    text = critical ? "✖ " : "! ";
    tone = critical ? Tone::kBad : Tone::kWarn;
  }
  text += item.summary();
  if (item.has_since()) text += " · " + Ago(item.since(), view.now);
  AppendWrapped(out, text, 0, tone, view);
  if (!details) return;
  if (!item.reason().empty()) AppendWrapped(out, item.reason(), 4, Tone::kPlain, view);
  if (!item.campaign_id().empty() && !item.clusters().empty()) {
    const std::vector<std::string> names(item.clusters().begin(), item.clusters().end());
    AppendWrapped(
        out, "clusters: " + (view.width == 0 ? Joined(names, ", ") : NearestInWords(names, "")), 4,
        Tone::kPlain, view);
  }
  for (const Line& line : RenderNextSteps(item.next_steps(), view))
    out.push_back(Line("  ").Add(line).KeepWhole());
  if (!item.command().empty() && item.next_steps().empty())
    out.emplace_back("    " + Sanitize(item.command()), Tone::kDim);
  if (item.dismissible())
    out.emplace_back("    to hide this without a fix: drover dismiss " + Sanitize(item.subject()),
                     Tone::kDim);
}

}  // namespace

Lines RenderAttention(const v1::GetAttentionResponse& list, const View& view) {
  const int count = list.items_size();
  if (count == 0) return {Line("nothing needs attention", Tone::kGood)};
  Lines out = {Line("needs attention (" + std::to_string(count) + ")", Tone::kBold)};
  const int shown = view.width == 0 ? count : std::min(count, kItemsOnTerminal);
  std::set<std::string> advised;  // the items of one cluster often have the same next steps
  for (int i = 0; i < shown; ++i) {
    v1::AttentionItem item = list.items(i);
    if (!item.next_steps().empty() && !advised.insert(item.command()).second) {
      item.clear_next_steps();
      item.clear_command();
    }
    AppendAttentionItem(out, item, view.width == 0 || i < kItemsWithDetails, view);
  }
  if (view.width != 0 && count > kItemsWithDetails) {
    out.emplace_back((shown < count ? std::to_string(count - shown) + " more; " : "") +
                     "for all items with details: drover status | less");
  }
  return out;
}

Lines RenderHealthAndAttention(const v1::ListClustersResponse& clusters,
                               v1::GetAttentionResponse list, const View& view,
                               const Lines& waits) {
  Lines out;
  int count = 0;
  bool all_serve = true;
  for (const v1::Cluster& cluster : clusters.clusters()) {
    if (!HasBadVerdict(cluster) && cluster.verdict().single_copy_shards() == 0) continue;
    all_serve = all_serve && cluster.problem().empty();
    if (++count > kItemsWithDetails) continue;
    const std::string line = cluster.name() + " " + cluster.verdict().text();
    AppendWrapped(out, line, 0, ToneOfVerdict(cluster.verdict().state()), view);
    // A rollout may explain these, and then there is no item.
    for (const v1::ClusterMember& node : cluster.members()) {
      const std::string& verdict = node.health().verdict();
      if (!list.items().empty() || (verdict != "stopped" && verdict != "failed")) continue;
      all_serve = false;
      AppendWrapped(out, MemberName(node.member()) + " " + node.health().text(), 2, Tone::kPlain,
                    view);
    }
    for (v1::AttentionItem& item : *list.mutable_items()) {
      if ((item.reason() + "\n").starts_with(line + "\n"))
        item.mutable_reason()->erase(0, line.size() + 1);
    }
  }
  if (count > kItemsWithDetails)
    out.emplace_back("and " + std::to_string(count - kItemsWithDetails) +
                     " more: drover cluster ls");
  Append(out, waits);
  // Planned downtime is no item, but no reason for a green line either.
  if ((all_serve && waits.empty()) || !list.items().empty())
    Append(out, RenderAttention(list, view));
  return out;
}

std::string ClusterProblems(const v1::Cluster& cluster) {
  std::vector<std::string> parts;
  for (const v1::AttentionItem& item : cluster.attention()) {
    const bool of_health = item.rollout_id().empty() && item.campaign_id().empty();
    if (of_health && !cluster.problem().empty()) continue;
    // The row already has the name.
    std::string text = item.summary();
    for (const char* separator : {": ", " is ", " "}) {
      const std::string prefix = cluster.name() + separator;
      if (!text.starts_with(prefix)) continue;
      text.erase(0, prefix.size());
      break;
    }
    parts.push_back(text);
  }
  // The error of a request would suggest other causes than the one that the hosts show.
  if (!cluster.problem().empty())
    parts.push_back(cluster.verdict().state() == "down" ? "no node works" : cluster.problem());
  return Joined(parts, "; ");
}

}  // namespace drover::cli
