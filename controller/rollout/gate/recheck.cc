#include "controller/rollout/gate/recheck.h"
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>
#include "common/base/printed_commands.h"
#include "controller/rollout/checks/allocation_filters.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/gate/repeated_checks.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/snapshots/write_hold.h"
#include "controller/rollout/planning/unattended/checks.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {
namespace {

constexpr Millis kPreflightValidFor{5 * 60'000};
constexpr Check kRecheck{
    .id = "R1", .title = "Changes since the preflight checks", .repeat = Repeat::kAfterDelay};

bool IsUntouched(const MemberState& m) {
  return m.step == MemberStep::kPending && !m.skipped && !m.node.stopped() && !m.NewImageRan();
}

// Empty if the agent has compared the whole container.
std::string WhyNotCompared(const PlannedMember& member, const World& world) {
  const HostView* host = world.Host(member.host);
  if (host == nullptr || !host->connected)
    return "the agent of " + member.host + " is not connected";
  const ProjectView* project = world.Project(member.host, member.project);
  if (project != nullptr && !project->error.empty()) return project->error;
  const ServiceView* service = world.Service(member.host, member.project, member.service);
  if (service != nullptr && !service->container) return "";
  if (service == nullptr || !service->comparison)
    return "the agent of " + member.host + " did not inspect it";
  return Join(service->comparison->gaps);
}

bool CanBeAwaited(const Engine& e, const PlannedMember& member, const World& world) {
  return !e.Lost(member.host) && NodeOf(member, world.cluster.nodes) != nullptr;
}

struct Rechecked {
  std::vector<Problem> blocks;
  std::vector<std::string> awaited;  // unknown, and needed for the next stop
  std::vector<std::string> unknown;
  std::vector<std::string> warnings;
  std::vector<std::string> passes;
};

void RecheckContainers(Engine& e, const World& world, Rechecked* found) {
  Plan left = e.plan();
  left.members.clear();
  for (int i = 0; i < e.members(); ++i) {
    if (!IsUntouched(e.member(i))) continue;
    const PlannedMember& member = e.planned(i);
    const std::string why = WhyNotCompared(member, world);
    const bool is_waived = left.request.Waives("P31") &&
                           (!left.request.unattended || left.request.Waives(kOnlyImageCheck));
    if (why.empty() || is_waived) {
      left.members.push_back(member);
    } else {
      const bool awaited = member.batch == e.r().batch && CanBeAwaited(e, member, world);
      (awaited ? found->awaited : found->unknown)
          .push_back("the container of " + member.name + " was not compared: " + why);
    }
  }
  if (left.request.unattended) {
    const CheckResult edits = CheckOnlyImageChanges(left, world);
    if (edits.verdict == Verdict::kBlock) {
      found->blocks.push_back(
          {edits.evidence, HasStopped(e.r()) ? "undo them, and resume" : edits.remedy});
    }
  }
  const CheckResult result = CheckRecreated(left, world);
  if (result.verdict == Verdict::kBlock) {
    found->blocks.push_back({result.evidence, result.remedy + HowToWaive(e.plan(), result.id)});
  } else {
    (result.verdict == Verdict::kPass ? found->passes : found->warnings).push_back(result.evidence);
  }
}

void RecheckSnapshot(const Engine& e, const World& world, Rechecked* found) {
  const std::string what = "snapshot " + e.r().SnapshotName();
  const bool same_cluster = world.cluster.cluster_uuid == e.plan().ClusterUuid();
  const bool unregistered = world.way_back_unregistered && same_cluster;
  if (unregistered || (world.way_back && !IsWhole(*world.way_back))) {
    found->blocks.push_back(
        {what + " is no longer in repository " + e.plan().SnapshotRepository(),
         NewImageRan(e.r())
             ? "to continue, bring it back: a new one cannot be restored on the old version"
             : "bring it back, or start again after " + printed::Abort(e.r().id.str())});
  } else if (world.way_back) {
    found->passes.push_back(what + " exists");
  } else if (!world.way_back_error.empty()) {
    // A cluster that an earlier rollback created may not know the repository.
    (e.plan().undo && !same_cluster ? found->unknown : found->awaited)
        .push_back(what + " could not be read: " + world.way_back_error);
  }
}

void RecheckSettings(const Engine& e, const ClusterObservation& cluster, Rechecked* found) {
  for (const RecordedSetting& setting : e.r().cleanup.settings()) {
    // Neither is set beside one of the owner's.
    if (setting.name == kExcludedNodes || IsWriteHoldSetting(setting.name)) continue;
    if (cluster.transient_settings.contains(setting.name) && !e.plan().undo) {
      found->blocks.push_back(
          {setting.name + " has a transient value, which overrides the rollout's",
           "remove it: " + PutClusterSettings("transient", {{setting.name, std::nullopt}})});
    }
    const std::optional<std::string> now = ValueOf(cluster, setting.name);
    if (setting.changed || now == setting.before) continue;
    const std::string what = setting.name + " is now " + now.value_or("unset") +
                             ", and the rollout resets it to " +
                             setting.before.value_or("its default");
    // Drover's own value may come from a request that took effect late, and "all" is the default.
    if (IsRollingValue(e, setting.name, now) || now.value_or("all") == "all") {
      found->warnings.push_back(what);
    } else {
      found->blocks.push_back(
          {what, "find out who set it; to continue: " +
                     PutClusterSettings("persistent", {{setting.name, setting.before}})});
    }
  }
}

// For example, a node that was alone at the preflight checks may now have others to find.
void RecheckHosts(const Engine& e, const World& world, Rechecked* found) {
  const Plan& plan = e.plan();
  const std::vector<Match> matches = MatchMembers(plan.spec, world);
  for (const Check& check : AllChecks()) {
    // RecheckContainers runs P31, without the containers that the rollout has changed.
    if (check.repeat != Repeat::kAfterDelay || std::string_view(check.id) == "P31" ||
        FindCheck(plan.checks, check.id) == nullptr || plan.request.Waives(check.id))
      continue;
    const Finding finding = check.run({plan.request, plan.spec, world, matches});
    if (finding.verdict == Verdict::kBlock)
      found->blocks.push_back({finding.evidence, finding.remedy});
  }
}

void RecordRecheck(Engine& e, const Finding& finding) {
  Replace(Judge(kRecheck, finding, {}), &e.r().checks);
}

void ListAsNotChecked(Engine& e, const std::string& reason) {
  RecordRecheck(e, NotChecked(reason, "nothing to do: it runs before the next stop"));
}

}  // namespace

void RequireRecheck(Engine& e) {
  if (std::ranges::none_of(e.r().members, IsUntouched)) return;
  if (FindCheck(e.r().checks, kRecheck.id) == nullptr) e.r().checks.emplace_back().id = kRecheck.id;
  ListAsNotChecked(e, "they may have been changed since they were compared");
}

void RequireRecheckIfDue(Engine& e) {
  const bool is_upgrade = e.plan().ChangesVersion() && !e.plan().undo && !e.plan().request.repair;
  if (is_upgrade || e.now() - e.r().started_at.value_or(e.now()) > kPreflightValidFor)
    RequireRecheck(e);
}

bool NeedsRecheckAfterAll(Engine& e, const World& world) {
  // With external files, the gate has to see a recreated container first.
  if (!world.cluster_error.empty() || e.plan().request.from_files) return false;
  const auto before = std::ranges::count_if(e.r().members, IsUntouched);
  ApplyEvidence(e, world);
  if (std::ranges::count_if(e.r().members, IsUntouched) <= before) return false;
  RequireRecheck(e);
  return true;
}

void AskForRecheck(const Engine& e, ObserveWorld* look) {
  const Plan& plan = e.plan();
  const bool has_snapshot = !plan.undo && plan.ChangesVersion() && !plan.snapshot.empty();
  // Before the first stop, a trial restore has just read it.
  look->with_way_back =
      has_snapshot && !plan.StopsAll() && HasStopped(e.r()) &&
      std::ranges::all_of(e.Batch(), [&e](int i) { return IsUntouched(e.member(i)); });
  const CheckResult* found = FindCheck(e.r().checks, kRecheck.id);
  if (found == nullptr || found->verdict != Verdict::kNotChecked) return;
  for (const int i : e.Batch()) {
    if (!IsUntouched(e.r().members[static_cast<size_t>(i)]))
      return;  // nodes that are down come first
  }
  look->with_hosts = look->with_images = true;
  look->with_inventory = RenewsInventory(e);
  look->with_way_back = plan.undo ? plan.undo->tier == 3 : has_snapshot;
}

RuleVerdict SnapshotStillExists(const StopGate& gate) {
  Rechecked found;
  RecheckSnapshot(gate.e, gate.world, &found);
  if (!found.awaited.empty()) return verdict::Wait{.reasons = found.awaited, .for_recovery = false};
  if (found.blocks.empty()) return verdict::Pass{};
  return verdict::DoFirst{RequireRecheck};
}

std::vector<Problem> ConflictingSettings(const Engine& e, const ClusterObservation& cluster) {
  Rechecked found;
  RecheckSettings(e, cluster, &found);
  return found.blocks;
}

RuleVerdict ContainersWereJustCompared(const StopGate& gate) {
  const Engine& e = gate.e;
  const PlanRequest& request = e.plan().request;
  const auto is_untouched = [&e](int i) { return IsUntouched(e.member(i)); };
  const auto is_due = [&](int i) {
    const PlannedMember& node = e.planned(i);
    const ServiceView* service = gate.world.Service(node.host, node.project, node.service);
    const bool is_compared = service != nullptr && (service->comparison || !service->container);
    return !is_compared && CanBeAwaited(e, node, gate.world);
  };
  if (!request.unattended || request.Waives(kOnlyImageCheck) ||
      !std::ranges::all_of(gate.batch, is_untouched) || std::ranges::none_of(gate.batch, is_due))
    return verdict::Pass{};
  return verdict::DoFirst{RequireRecheck};
}

bool RecheckHolds(Engine& e, const World& world) {
  if (!world.cluster_error.empty()) return false;
  Rechecked found;
  RecheckContainers(e, world, &found);
  RecheckSnapshot(e, world, &found);
  RecheckSettings(e, world.cluster, &found);
  RecheckHosts(e, world, &found);
  if (!found.blocks.empty()) {
    const Finding block = BlockOf(found.blocks);
    RecordRecheck(e, block);
    const std::string reason =
        "R1: changed since the start: " + block.evidence + "; " + block.remedy;
    if (e.plan().request.unattended && !e.plan().undo && !HasStopped(e.r())) {
      e.r().refused = Refused::kCheck;
      BeginRestore(e, Phase::kFailed, reason);
    } else {
      Pause(e, reason);
    }
    return true;
  }
  if (!found.awaited.empty()) {
    StopGate gate{e, e.Batch(), world};
    ApplyVerdict(e, &gate, kRecheck.id, verdict::Wait{found.awaited});
    return true;
  }
  if (!found.unknown.empty()) {
    found.unknown.insert(found.unknown.begin(), found.warnings.begin(), found.warnings.end());
    ListAsNotChecked(e, Join(found.unknown));
  } else if (!found.warnings.empty()) {
    RecordRecheck(e, Warn(Join(found.warnings), "pause the rollout if that is not intended"));
    e.Say("check.warning", "R1: " + Join(found.warnings), kOwnSlot, {{"check", kRecheck.id}});
  } else {
    RecordRecheck(e, Pass(Join(found.passes)));
  }
  return false;
}

}  // namespace drover::rollout
