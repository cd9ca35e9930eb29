#include "controller/cli/render/short/short_plan.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include "common/base/words.h"
#include "common/health/dashboards_image.h"
#include "controller/cli/render/checks.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/text.h"
#include "controller/cli/rollout_type.h"

namespace drover::cli {
namespace {

using PlannedServices = google::protobuf::RepeatedPtrField<v1::PlannedMember>;

constexpr int kValueColumn = 13;
constexpr int kMostNamedNodes = 6;
constexpr Millis kLongRollout{120'000};

std::string PlanTitle(const v1::Plan& plan) {
  const std::string cluster = Sanitize(plan.cluster());
  const std::string versions = Versions(plan.from_version(), plan.to_version());
  std::string subject = cluster + (versions.empty() ? "" : ": " + versions);
  switch (TypeOf(plan)) {
    case RolloutType::kCompanions:
      return "Upgrade the companions of " + cluster;
    case RolloutType::kBackup:
      return "Back up " + cluster;
    case RolloutType::kRestore:
    case RolloutType::kRepair:
      return "Repair " + subject;
    case RolloutType::kRevert:
      return "Revert the rollback of " + subject;
    case RolloutType::kRollback:
      return "Roll back " + subject;
    case RolloutType::kDrain:
    case RolloutType::kRestart:
      return "Restart " + subject;
    case RolloutType::kUpgrade:
      return "Upgrade " + subject;
  }
  return subject;
}

std::string ServicesInWords(const PlannedServices& planned) {
  std::vector<std::string> names;
  for (const v1::PlannedMember& one : planned) names.push_back(one.member().service());
  return ListInWords(names);
}

std::string OrderOfServices(const v1::Plan& plan) {
  if (plan.members().empty()) return ServicesInWords(plan.companions());
  std::string text = ServicesInWords(plan.members());
  if (plan.members_size() > 1) {
    text += plan.strategy() == v1::STRATEGY_FULL ? " together" : " in turn";
  }
  return plan.companions().empty() ? text : text + ", then " + ServicesInWords(plan.companions());
}

std::string NodesInWords(const PlannedServices& planned, const std::string& noun) {
  if (planned.size() > kMostNamedNodes) return Count(static_cast<size_t>(planned.size()), noun);
  std::vector<std::string> names;
  for (const v1::PlannedMember& one : planned) names.push_back(MemberName(one.member()));
  return ListInWords(names);
}

std::string OrderOfNodes(const v1::Plan& plan) {
  if (plan.members().empty()) return "none; only " + NodesInWords(plan.companions(), "companion");
  std::set<uint32_t> batches;
  for (const v1::PlannedMember& one : plan.members()) batches.insert(one.batch());
  std::string text = NodesInWords(plan.members(), "node") + " on " + Count(HostCount(plan), "host");
  if (batches.size() > 1) text += ", in " + std::to_string(batches.size()) + " batches";
  return plan.companions().empty()
             ? text
             : text + "; then " + NodesInWords(plan.companions(), "companion");
}

// A node that an earlier attempt has upgraded. A tag that floats or is built from files may name
// another image by now.
bool KeepsRunning(const v1::Plan& plan, const v1::PlannedMember& node) {
  return plan.kind() == v1::ROLLOUT_KIND_UPGRADE && plan.strategy() != v1::STRATEGY_FULL &&
         !plan.has_changed() && !node.node_id().empty() && node.from_image() == node.to_image() &&
         node.to_image().find(":" + plan.to_version()) != std::string::npos;
}

std::string OrderOfStops(const v1::Plan& plan, const View& view) {
  v1::Plan rest = plan;
  rest.clear_members();
  PlannedServices upgraded;
  for (const v1::PlannedMember& node : plan.members())
    *(KeepsRunning(plan, node) ? upgraded.Add() : rest.add_members()) = node;
  std::string order = view.in_fleet ? OrderOfNodes(rest) : OrderOfServices(rest);
  if (upgraded.empty()) return order;
  if (rest.members().empty() && rest.companions().empty()) order = "none";
  return order + "; already upgraded: " +
         (view.in_fleet ? NodesInWords(upgraded, "node") : ServicesInWords(upgraded));
}

std::string FleetBackupInWords(const v1::Plan& plan) {
  if (plan.snapshot().empty()) return plan.backup();
  std::string text = "a snapshot in repository " + plan.repository();
  if (plan.has_snapshot_cost()) text += "; " + CostText(plan.snapshot_cost());
  if (plan.volume_backups()) text += "; also the data volumes, on their hosts";
  return plan.has_no_volume_backups() ? text + "; " + plan.no_volume_backups() : text;
}

// A rollback's loss has its own row.
std::string ImpactInWords(const v1::Plan& plan) {
  std::vector<std::string> parts(plan.promises().begin(), plan.promises().end());
  std::erase(parts, plan.loss());
  return Joined(parts, "; ");
}

std::string NewImages(const v1::Plan& plan) {
  std::set<std::string> images;
  for (const v1::PlannedMember& one : plan.members().empty() ? plan.companions() : plan.members()) {
    if (!one.to_image().empty() && one.to_image() != one.from_image())
      images.insert(one.to_image());
  }
  if (images.empty()) return "";
  return ListInWords({images.begin(), images.end()}) +
         (plan.has_changed() ? "; no file is edited" : ", set in your Compose files");
}

std::string BackupInWords(const v1::Plan& plan) {
  if (plan.backup_only())
    return "the nodes' data, and no other service's; then the same containers start again";
  if (plan.members().empty()) return "none; the data of your indexes does not change";
  std::vector<std::string> parts;
  if (!plan.own_backup().empty()) parts.push_back(plan.own_backup() + ", which you restore");
  if (!plan.snapshot().empty()) parts.push_back("a snapshot in repository " + plan.repository());
  if (plan.strategy() == v1::STRATEGY_FULL || plan.volume_backups()) {
    const auto is_elsewhere = [&plan](const v1::PlannedMember& one) {
      return one.member().host() != plan.members(0).member().host();
    };
    parts.push_back(std::string(plan.members_size() > 1 ? "the data volumes" : "the data volume") +
                    (std::ranges::any_of(plan.members(), is_elsewhere) ? ", on their hosts"
                                                                       : ", on this host") +
                    (parts.empty() ? "; does not survive a disk failure" : ""));
  }
  if (parts.empty())
    return plan.kind() == v1::ROLLOUT_KIND_UPGRADE && plan.from_version() != plan.to_version()
               ? plan.backup()
               : "none; the data does not change";
  return Joined(parts, ", and ") +
         (plan.has_no_volume_backups() ? "; " + plan.no_volume_backups() : "");
}

std::string RestoreInWords(const v1::Plan& plan) {
  if (!plan.reverts().empty()) return "the data from before rollback " + Sanitize(plan.reverts());
  if (plan.tier() == 1) return "the data from the other nodes' replicas";
  return plan.tier() == 2 ? "the volume backup" : "snapshot " + plan.snapshot();
}

std::string DowntimeInWords(const v1::Plan& plan) {
  if (!plan.has_downtime()) return plan.companions().empty() ? "none" : "none for search";
  if (!plan.undoes().empty() && plan.strategy() == v1::STRATEGY_FULL)
    return "search is unavailable for about " + Brief(ToMillis(plan.expected()));
  return std::string("search is unavailable while ") +
         (plan.members_size() == 1               ? "the node restarts"
          : plan.strategy() == v1::STRATEGY_FULL ? "the nodes restart"
                                                 : "the only cluster manager restarts");
}

std::pair<int, int> MajorAndMinor(const std::string& version) {
  std::pair<int, int> numbers{-1, -1};
  char dot = 0;
  std::istringstream(version) >> numbers.first >> dot >> numbers.second;
  return numbers;
}

std::string DashboardsInWords(const v1::Plan& plan) {
  const auto is_dashboards = [](const v1::PlannedMember& one) {
    return health::IsDashboardsImage(one.to_image());
  };
  if (std::ranges::none_of(plan.companions(), is_dashboards)) return "";
  if (!plan.undoes().empty())
    return plan.tier() == 3 ? "is stopped until the snapshot is restored"
                            : "restarts after the nodes";
  const int major = MajorAndMinor(plan.to_version()).first;
  const bool turns_red =
      !plan.members().empty() && MajorAndMinor(plan.from_version()).first != major;
  return (turns_red ? "does not work from the first " + std::to_string(major) +
                          ".x node until it is upgraded after the last one"
                    : std::string("is unavailable while it restarts")) +
         ", and may migrate its saved objects to a new index";
}

// The releases on OpenSearch's page whose changes docs/reference/versions.md lists without a check.
std::string UncheckedChanges(const v1::Plan& plan) {
  const auto from = MajorAndMinor(plan.from_version());
  const auto to =
      MajorAndMinor(plan.final_version().empty() ? plan.to_version() : plan.final_version());
  std::vector<std::string> crossed;
  for (const char* release : {"2.0", "2.5", "2.18", "2.19", "3.0"}) {
    if (from.first > 0 && from < MajorAndMinor(release) && MajorAndMinor(release) <= to)
      crossed.emplace_back(release);
  }
  const auto is_node = [](const v1::PlannedMember& one) { return !one.roles().empty(); };
  if (crossed.empty() || std::ranges::none_of(plan.members(), is_node)) return "";
  return "breaking changes in " + ListInWords(crossed) +
         " that no check covers: https://docs.opensearch.org/latest/breaking-changes/";
}

void AppendWhatChanges(Lines& out, const v1::Plan& plan, const View& view) {
  const auto row = [&](const std::string& label, const std::string& value,
                       Tone tone = Tone::kPlain) { AppendPlanRow(out, label, value, tone, view); };
  row(view.in_fleet ? "Nodes" : "Services", OrderOfStops(plan, view));
  if (plan.has_ends()) row("Ends", "rollout " + plan.ends() + ", once the checks have passed");
  row("Batches", plan.slowed_by(), Tone::kWarn);
  row("Image", NewImages(plan));
  if (plan.undoes().empty()) {
    row("Backup", view.in_fleet ? FleetBackupInWords(plan) : BackupInWords(plan));
  } else {
    row("Restores", RestoreInWords(plan) + (view.in_fleet ? "" : "; the current data is retained"));
    row("Data", plan.loss(), plan.keeps_writes() ? Tone::kPlain : Tone::kWarn);
  }
  view.in_fleet ? row("Impact", ImpactInWords(plan)) : row("Downtime", DowntimeInWords(plan));
  row("Dashboards", DashboardsInWords(plan));
  if (plan.undoes().empty()) row("To read", UncheckedChanges(plan));
  if (plan.backup_only())
    row("", "about " + Brief(ToMillis(plan.expected())) +
                "; only snapshots need none: drover snapshot " +
                (plan.repository().empty() ? "setup " : "create ") + plan.cluster());
  if (plan.has_min_healthy_time()) row("Watch", WatchInWords(plan));
  for (const std::string& line : plan.no_return()) row("Warning", line, Tone::kWarn);
  // The downtime of such a rollback is its duration.
  if (!view.in_fleet && !plan.undoes().empty() && plan.strategy() == v1::STRATEGY_FULL) return;
  if (const Millis expected = ToMillis(plan.expected()); expected >= kLongRollout)
    row("Duration", "about " + std::to_string(expected.count() / 60'000) + " min in all");
}

}  // namespace

void AppendPlanRow(Lines& out, const std::string& label, const std::string& value, Tone tone,
                   const View& view) {
  if (value.empty()) return;
  Line first("  " + label, Tone::kDim);
  View rest = view;
  if (view.width != 0) rest.width = std::max(20, view.width - kValueColumn);
  Lines parts;
  AppendWrapped(parts, value, 0, tone, rest);
  for (const Line& part : parts) {
    out.push_back(std::exchange(first, Line()).To(kValueColumn).Add(part).KeepWhole());
  }
}

Lines RenderShortPlan(const v1::Plan& plan, const View& given) {
  const View view = WithServiceNames(given, plan.members());
  Lines out{Line(PlanTitle(plan), Tone::kBold), Line()};
  const auto row = [&](const std::string& label, const std::string& value,
                       Tone tone = Tone::kPlain) { AppendPlanRow(out, label, value, tone, view); };
  AppendHops(out, plan, view, 2, kValueColumn);
  std::vector<std::string> notes(plan.target_notes().begin(), plan.target_notes().end());
  if (plan.undoes().empty()) row("Target", Joined(std::exchange(notes, {}), "; "));
  if (!IsBlocked(plan)) AppendWhatChanges(out, plan, view);
  for (const std::string& note : notes) row("Note", note);
  Checks checks;
  for (const v1::CheckResult& check : plan.checks()) {
    if (check.runs_later()) continue;
    const bool repeats_loss =
        check.verdict() == v1::VERDICT_WARN && check.evidence() == plan.loss();
    if (!repeats_loss || IsBlocked(plan)) *checks.Add() = check;
  }
  out.push_back(Line("  Checks", Tone::kDim).To(kValueColumn).Add(CountChecks(checks, false)));
  Checks others;
  std::vector<v1::CheckResult> warnings;  // those with the same remedy are one
  for (const v1::CheckResult& check : checks) {
    const auto same = std::ranges::find(warnings, check.remedy(), &v1::CheckResult::remedy);
    // What follows an empty line is a script, which is printed as it is.
    if (check.verdict() != v1::VERDICT_WARN || check.remedy().find("\n\n") != std::string::npos) {
      *others.Add() = check;
    } else if (!check.problems().empty()) {
      for (const v1::CheckProblem& problem : check.problems()) {
        warnings.push_back(check);
        warnings.back().set_evidence(problem.evidence());
        warnings.back().set_remedy(problem.remedy());
      }
    } else if (same == warnings.end() || check.remedy().empty()) {
      warnings.push_back(check);
    } else {
      same->set_evidence(same->evidence() + "; " + check.evidence());
      same->set_id(same->id() + ", " + check.id());
    }
  }
  for (const v1::CheckResult& check : warnings) {
    const std::string remedy = check.remedy().empty() ? "" : "; " + check.remedy();
    // The owner restarts in order to apply an edit.
    const bool is_wanted = plan.kind() == v1::ROLLOUT_KIND_RESTART && check.id() == "P31";
    row(is_wanted ? "Changes" : "Warning", check.evidence() + remedy + " (" + check.id() + ")",
        is_wanted ? Tone::kPlain : Tone::kWarn);
  }
  Append(out, RenderFindings(others, view));
  return out;
}

}  // namespace drover::cli
