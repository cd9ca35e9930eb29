#include "controller/cli/render/plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/render/checks.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

// A restart may be of fewer members than the cluster has nodes.
std::string VerifiedNodes(const v1::Plan& plan) {
  const size_t verified = plan.repository_verified_nodes();
  const auto members = static_cast<size_t>(plan.members_size());
  if (verified > members) return Count(verified, "node");
  return std::to_string(verified) + " of " + Count(members, "node");
}

void AppendPreparation(Lines& out, const v1::Plan& plan, const View& view) {
  // A rollback takes none; only a fresh cluster is filled from the one that is there.
  if (!plan.undoes().empty()) {
    if (plan.tier() == 3) {
      AppendWrapped(out,
                    "snapshot " + plan.snapshot() + " in repository " + plan.repository() +
                        ", registered read-only",
                    0, Tone::kPlain, view);
    }
  } else if (plan.snapshot().empty() && !plan.backup().empty()) {
    AppendWrapped(out, "backup: " + plan.backup(), 0, Tone::kPlain, view);
  } else if (!plan.repository().empty()) {
    std::string text = "snapshot ";
    if (!plan.snapshot().empty()) text += plan.snapshot() + " in ";
    const bool own = !plan.own_repository().empty();
    text += own ? "its own repository " + plan.own_repository() + ", under " : "repository ";
    text += plan.repository();
    if (!plan.repository_type().empty()) text += " (" + plan.repository_type() + ")";
    text += plan.repository_verified_nodes() == 0
                ? ", not registered yet: registered and verified when the rollout starts"
                : ", verified by " + VerifiedNodes(plan);
    AppendWrapped(out, text, 0, Tone::kPlain, view);
    if (plan.has_snapshot_cost()) {
      AppendWrapped(out, CostText(plan.snapshot_cost()), 2, Tone::kPlain, view);
    }
  }
  for (const std::string& image : plan.prefetch_images()) {
    const std::string text = "pull " + image + " on " + Count(HostCount(plan), "host");
    AppendWrapped(out, text, 0, Tone::kPlain, view);
  }
}

std::string WhyHere(const v1::PlannedMember& member) {
  if (!member.note().empty() || !member.has_kept_out()) return Sanitize(member.note());
  // A rule's number could be taken for the ID of a check.
  return Sanitize(member.kept_out().reason() + " (batch rule " + member.kept_out().rule() + ")");
}

struct PlanRow {
  Line line;
  std::string why;
};

// A batch of many is one line, unless each is asked for.
std::vector<PlanRow> RowsOf(const std::vector<const v1::PlannedMember*>& members, const Line& label,
                            int column, bool each) {
  constexpr size_t kMostRows = 4;
  std::vector<PlanRow> rows;
  if (!each && members.size() > kMostRows) {
    Line line = label;
    line.To(column).Add(Count(members.size(), "node"), Tone::kBold);
    line.Add(" " + MemberName(members.front()->member()) + " … " +
             MemberName(members.back()->member()));
    return {{line, WhyHere(*members.front())}};
  }
  std::string said;
  for (const v1::PlannedMember* member : members) {
    Line line = rows.empty() ? label : Line();
    line.To(column).Add(MemberName(member->member()), Tone::kBold);
    line.Add(" (" + Sanitize(member->member().host()) + ")");
    const std::string why = WhyHere(*member);
    rows.push_back({line, why == said ? "" : why});
    said = why;
  }
  return rows;
}

void AppendBatches(Lines& out, const v1::Plan& plan, const View& view) {
  std::map<uint32_t, std::vector<const v1::PlannedMember*>> batches;
  for (const v1::PlannedMember& member : plan.members()) {
    batches[member.batch()].push_back(&member);
  }
  if (batches.empty()) return;
  const int column = 8 + static_cast<int>(std::to_string(batches.rbegin()->first).size());
  std::vector<PlanRow> rows;
  for (const auto& [batch, members] : batches) {
    const Line label("batch " + std::to_string(batch));
    const std::vector<PlanRow> more = RowsOf(members, label, column, view.verbose);
    rows.insert(rows.end(), more.begin(), more.end());
  }
  int widest = 0;
  for (const PlanRow& row : rows) widest = std::max(widest, row.line.width());
  for (PlanRow& row : rows) {
    const bool fits = view.width == 0 || widest + 3 + DisplayWidth(row.why) <= view.width;
    if (!row.why.empty() && fits) row.line.To(widest + 3).Add(row.why, Tone::kDim);
    out.push_back(row.line);
    if (!fits) AppendWrapped(out, row.why, column + 2, Tone::kDim, view);
  }
  if (!plan.slowed_by().empty()) AppendWrapped(out, plan.slowed_by(), 0, Tone::kWarn, view);
}

void AppendCompanions(Lines& out, const v1::Plan& plan, const View& view) {
  if (plan.companions().empty()) return;
  std::string text = "then companions " + Joined(plan.companions(), ", ", [](const auto& one) {
                       return MemberName(one.member()) + " to " + Sanitize(one.to_image());
                     });
  text += ": pulled with the nodes' images";
  if (plan.companions_size() > 1) text += "; all stop, one starts, then the others";
  AppendWrapped(out, text, 0, Tone::kPlain, view);
}

void AppendWaysBack(Lines& out, const v1::Plan& plan, const View& view) {
  for (const std::string& line : plan.no_return()) AppendWrapped(out, line, 0, Tone::kWarn, view);
  if (plan.ways_back().empty()) return;
  out.emplace_back("rollback options");
  for (const std::string& way : plan.ways_back()) {
    AppendWrapped(out, way, 2, Tone::kPlain, view);
  }
  out.emplace_back();
}

void AppendTargetNotes(Lines& out, const v1::Plan& plan, const View& view) {
  for (const std::string& note : plan.target_notes())
    AppendWrapped(out, note, 2, Tone::kPlain, view);
}

void AppendEnd(Lines& out, const v1::Plan& plan, const View& view) {
  std::vector<std::string> parts;
  if (plan.has_expected()) {
    std::string expected = "expected " + FormatClock(ToMillis(plan.expected()));
    if (!plan.expected_from().empty()) expected += " (" + plan.expected_from() + ")";
    parts.push_back(expected);
  }
  if (plan.promises().empty() && plan.max_unavailable() > 0) {
    parts.push_back(plan.max_unavailable() == 1
                        ? "one node down at a time"
                        : "at most " + Count(plan.max_unavailable(), "node") + " down at a time");
  }
  parts.insert(parts.end(), plan.promises().begin(), plan.promises().end());
  if (plan.has_min_healthy_time()) parts.push_back(WatchInWords(plan));
  if (!parts.empty()) AppendWrapped(out, Joined(parts, " · "), 0, Tone::kPlain, view);
  Line last("plan ");
  last.Add(Sanitize(plan.id()), Tone::kBold);
  if (IsBlocked(plan)) {
    last.Add(" · can't be started: a check blocks", Tone::kBad);
  } else {
    last.Add(" · valid until the hosts, files, images or cluster change");
  }
  out.push_back(last);
}

}  // namespace

std::string WatchInWords(const v1::Plan& plan) {
  return std::string(plan.members_size() == 1 ? "the node" : "the first data node") +
         " must stay healthy for " + Brief(ToMillis(plan.min_healthy_time()));
}

size_t HostCount(const v1::Plan& plan) {
  std::set<std::string> hosts;
  for (const v1::PlannedMember& member : plan.members()) hosts.insert(member.member().host());
  return hosts.size();
}

std::string CostText(const v1::SnapshotCost& cost) {
  const std::string total = FormatBytes(cost.total_bytes());
  std::string text = "to copy: ";
  if (cost.has_copy_bytes()) {
    text += "about " + FormatBytes(cost.copy_bytes()) + " of " + total + ", in about " +
            Brief(std::chrono::ceil<std::chrono::seconds>(ToMillis(cost.expected())));
  } else {
    text += cost.has_total_bytes() ? "unknown, up to " + total : "unknown";
  }
  return text + " (" + cost.basis() + ")";
}

void AppendHops(Lines& out, const v1::Plan& plan, const View& view, int indent, int column) {
  const bool several = plan.hops_size() > 1;
  if (!several && (plan.hops_size() == 0 || plan.hops(0).needs().empty())) return;
  for (int i = 0; i < plan.hops_size(); ++i) {
    const v1::Hop& hop = plan.hops(i);
    Line head = Line(std::string(indent, ' ') + (several ? "hop " + std::to_string(i + 1) : "hop"));
    head.To(column).Add(Versions(hop.from_version(), hop.to_version()), Tone::kBold);
    if (several && i == 0) head.Add("   this plan");
    out.push_back(head);
    for (const v1::HopNeed& need : hop.needs()) {
      const bool to_do = need.kind() != v1::HOP_NEED_KIND_NO_RETURN;
      AppendWrapped(out, need.text(), column, to_do ? Tone::kWarn : Tone::kPlain, view);
    }
  }
  out.emplace_back();
}

bool IsBlocked(const v1::Plan& plan) { return !plan.startable() || AnyBlocks(plan.checks()); }

bool ChangesNothing(const v1::Plan& plan) {
  return plan.has_changed() && !plan.changed() && !IsBlocked(plan);
}

Lines RenderPlan(const v1::Plan& plan, const View& given) {
  const View view = WithServiceNames(given, plan.members());
  if (ChangesNothing(plan)) {
    const std::string version = Sanitize(plan.from_version());
    // A rollout from files that keeps the version is planned as a restart.
    const std::string state = plan.kind() == v1::ROLLOUT_KIND_UPGRADE
                                  ? " already runs " + version
                                  : " runs what its Compose files name (" + version + ")";
    Lines out{Line(Sanitize(plan.cluster()), Tone::kBold).Add(state + "; nothing was changed")};
    AppendTargetNotes(out, plan, view);
    return out;
  }
  Line head(KindWord(plan.kind()) + " " + Sanitize(plan.cluster()), Tone::kBold);
  const std::string versions = Versions(plan.from_version(), plan.to_version());
  if (!versions.empty()) head.Add(" ").Add(versions, Tone::kBold);
  head.Add(", " + StrategyWord(plan.strategy()) + ", ");
  head.Add(Count(static_cast<size_t>(plan.members_size()), "node") + " on " +
           Count(HostCount(plan), "host"));
  Lines out{head};
  AppendTargetNotes(out, plan, view);
  out.emplace_back();
  if (!plan.undoes().empty()) {
    AppendWrapped(out,
                  (plan.reverts().empty()
                       ? "rolls back rollout " + plan.undoes() + " " + RollbackMethod(plan.tier())
                       : "reverts rollback " + plan.reverts()) +
                      ": " + plan.loss(),
                  0, Tone::kBold, view);
    out.emplace_back();
  }
  AppendHops(out, plan, view);
  Append(out, RenderChecks(plan.checks(), view));
  out.emplace_back();
  const size_t before = out.size();
  AppendPreparation(out, plan, view);
  AppendBatches(out, plan, view);
  AppendCompanions(out, plan, view);
  if (out.size() != before) out.emplace_back();
  AppendWaysBack(out, plan, view);
  AppendEnd(out, plan, view);
  return out;
}

}  // namespace drover::cli
