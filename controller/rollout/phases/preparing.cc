// CHECKING and PREFETCHING: with SNAPSHOTTING everything before a member is touched (opensearch.md
// M1 steps 0–4).
#include "controller/rollout/phases/preparing.h"

#include <algorithm>

#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/gate/opening.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/unattended/checks.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/trial/trial_starts.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

constexpr Millis kReconnect{30'000};
constexpr Millis kAgentRetry{1'000};

bool OwesAnything(const Engine& e) {
  return !e.r().cleanup.SettingsToRestore().empty() || e.r().cleanup.HasExclusions();
}

void Refuse(Engine& e, Refused refused, const World& world, const std::string& reason) {
  // A rollback has taken over what the rollout that it undoes still owes. A cluster that is down
  // takes nothing back, so that no end is reached there: it goes on once what refused it is mended.
  const bool down = !world.cluster_error.empty();
  if (IsClosed(e.r()) || (down && ((e.plan().undo && e.plan().StopsAll()) || OwesAnything(e)))) {
    if (down && !IsOwnFault(world.cluster_fault)) NoteWhoIsDown(e, world);
    e.r().resume_phase = Phase::kChecking;
    return Pause(e, reason);
  }
  e.r().refused = refused;
  if (e.r().cleanup.NextRequest()) return BeginRestore(e, Phase::kFailed, reason);
  e.r().reason = reason;
  e.Enter(Phase::kFailed);
}

// After a start of the controller its agents need a moment to connect; that is no refusal. The
// checks also need the hosts of nodes that this rollout does not restart.
bool AwaitsAgents(Engine& e, const World& world) {
  const auto lost = LostHosts(e.plan(), world, true);
  if (lost.empty() || !e.r().progress_at || e.now() - *e.r().progress_at > kReconnect) return false;
  e.WaitFor(kOwnSlot, "the agent of " + lost.front() + " to connect to the controller again",
            *e.r().progress_at + kReconnect, {WaitKind::kAgentConnects, lost.front()});
  e.RetryLater(kOwnSlot, kAgentRetry);
  return true;
}

// The plan counts on a snapshot that cannot be taken now, and P17 does not block for it.
std::string LostRepository(const Engine& e, const World& world) {
  const Plan& plan = e.plan();
  if (plan.undo || plan.adopted || plan.backup != Backup::kSnapshot) return "";
  const std::vector<Match> matches = MatchMembers(plan.spec, world);
  if (ChooseBackup({plan.request, plan.spec, world, matches}) == Backup::kSnapshot) return "";
  return "it relies on a snapshot, but now " + WhyNoSnapshot(e.r().checks);
}

// Of a snapshot its own events tell.
void SayBackup(Engine& e) {
  if (e.plan().backup == Backup::kSnapshot) return;
  std::map<std::string, std::string> fields = {{"backup", Name(e.plan().backup)}};
  if (const auto& own = e.plan().request.own_backup) {
    fields["name"] = own->name;
    fields["by"] = own->by;
    fields["reason"] = own->reason;
  }
  e.Say("rollout.backup", "backup: " + DescribeBackup(e.plan()), kOwnSlot, std::move(fields));
}

std::string WhatIsThere(const Engine& e) {
  std::string there = e.plan().ChangesImages() ? "; every host has the images" : "";
  if (e.plan().snapshot.empty()) return there;
  return there + (there.empty() ? "; " : " and ") + "snapshot " + e.plan().snapshot + " is done";
}

// Whether an adoption gives the node another image of the new version.
bool ReplacesBuild(const Plan& plan, const PlannedMember& node) {
  return plan.adopted && node.from_image != node.to_image &&
         (!plan.ChangesVersion() || OriginalImage(node, plan) != node.from_image);
}

std::vector<std::string> ChangesSincePlan(const Plan& plan, const World& world) {
  std::map<std::string, std::string> planned = plan.fingerprint;
  auto now = NamedAsPlanned(planned, Fingerprint(plan.spec, world));
  // A node that crashes on a faulty build comes and goes until it is replaced.
  for (const PlannedMember& node : plan.members) {
    const bool goes_first = node.node_id.empty() || node.batch == plan.members.front().batch;
    const std::string key = "node " + node.name;
    if (!goes_first || !ReplacesBuild(plan, node) || planned.contains(key) == now.contains(key))
      continue;
    planned.erase(key);
    now.erase(key);
  }
  return Differences(planned, now);
}

// What the rollout before changed counts as changed by this one, to be put back in every ending.
void TakeOver(Engine& e, const ClusterObservation& cluster) {
  for (const auto& [name, before] : e.plan().adopted->settings) {
    RecordedSetting setting;
    setting.name = name;
    setting.before = before;
    const auto it = cluster.persistent_settings.find(name);
    if (it != cluster.persistent_settings.end()) setting.now = it->second;
    setting.changed = setting.now != setting.before;
    e.r().cleanup.Record(std::move(setting));
  }
  for (const std::string& node : cluster.voting_exclusions) e.r().cleanup.Excludes(node);
  e.r().cleanup.RecordPolicies(e.plan().adopted->policies, true);
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& node = e.planned(i);
    // An abort or a refusal would start it on the replacement, which has not passed its checks yet.
    if (node.node_id.empty() && !ReplacesBuild(e.plan(), node)) e.member(i).node.FoundDown();
  }
}

// Nodes that somebody else has upgraded count for a rollback from the start.
void NoteUpgradedNodes(Engine& e, const ClusterObservation& cluster) {
  if (e.plan().request.kind != Kind::kUpgrade || !e.plan().ChangesVersion()) return;
  for (int i = 0; i < e.members(); ++i) {
    const NodeView* node = cluster.NodeWithId(e.planned(i).node_id);
    if (node != nullptr && node->version == e.plan().TargetOf(e.planned(i))) MarkUpgraded(e, i);
  }
}

// The snapshot is there; a new one would be of a cluster that is half upgraded.
void BeginAdopted(Engine& e, const World& world) {
  if (!world.adoptable || world.adoptable->name != e.plan().snapshot) {
    return Refuse(e, Refused::kStale, world,
                  "snapshot " + e.plan().snapshot + " is not the newest one");
  }
  TakeOver(e, world.cluster);
  e.r().snapshot.state = world.adoptable->state;
  e.r().snapshot.shards_done = world.adoptable->shards_done;
  e.r().snapshot.shards_total = world.adoptable->shards_total;
  e.r().snapshot.started_at = world.adoptable->started_at;
  e.r().snapshot.ended_at = world.adoptable->ended_at;
  e.r().snapshot_done = true;
  e.Say("rollout.adopted", "continues rollout " + e.plan().adopted->rollout + " with its " +
                               "snapshot " + e.plan().snapshot);
  EnterAtBoundary(e, Phase::kPrefetching);
}

}  // namespace

ObserveWorld ObservationForChecks(const Plan& plan) {
  ObserveWorld look = ObserveWorld::ForPreflight();
  look.with_repository = false;
  look.with_operations = plan.undo ? plan.undo->tier == 2 : plan.StopsAll();
  look.with_way_back = plan.undo && plan.undo->tier == 3;
  look.with_images = plan.undo.has_value();
  return look;
}

std::vector<std::string> LostHosts(const Plan& plan, const World& world, bool with_others) {
  std::vector<std::string> lost;
  for (const auto* list : {&plan.members, &plan.companions, &plan.others}) {
    if (list == &plan.others && !with_others) continue;
    for (const PlannedMember& member : *list) {
      const HostView* host = world.Host(member.host);
      if (host != nullptr && host->connected) continue;
      if (std::ranges::count(lost, member.host) == 0) lost.push_back(member.host);
    }
  }
  return lost;
}

void SayWaived(Engine& e, const std::vector<CheckResult>& checks) {
  for (const CheckResult& check : checks) {
    if (check.verdict != Verdict::kWaived) continue;
    e.Say("check.waived",
          check.id + " " + check.title + ": waived by " + check.waived_by + ": " +
              check.waived_reason,
          kOwnSlot,
          {{"check", check.id}, {"by", check.waived_by}, {"reason", check.waived_reason}});
  }
}

// Everything is there, and nothing has stopped. Where a person has asked for a pause that one comes
// first: the rule asks once it is resumed.
void BeginRolling(Engine& e) {
  if (ApplyTrialResults(e) == Flow::kWait) return;
  const bool asks = AsksAtStart(e.plan());
  if (asks && PausesIfAsked(e)) return;
  e.r().resume_phase = Phase::kRolling;
  RequireRecheckIfDue(e);
  if (!asks) return e.Enter(Phase::kRolling);
  Pause(e, "the cluster file requires approval before the first node stops" + WhatIsThere(e),
        PauseCause::kRule);
}

void EnterAtBoundary(Engine& e, Phase phase) {
  e.r().resume_phase = phase;
  if (!PausesIfAsked(e)) e.Enter(phase);
}

void RecordSettings(Engine& e, const ClusterObservation& cluster) {
  std::vector<std::string> names = {kAllocation, kRebalance};
  // A value that somebody chose for the cluster stands. Bytes per second stay limited by
  // indices.recovery.max_bytes_per_sec however many shards recover at once.
  if (e.rules().recovery_concurrency > 0 && !cluster.persistent_settings.contains(kConcurrency)) {
    names.emplace_back(kConcurrency);
  }
  for (const std::string& name : names) {
    RecordedSetting setting;
    setting.name = name;
    const auto it = cluster.persistent_settings.find(name);
    if (it != cluster.persistent_settings.end()) setting.before = it->second;
    setting.now = setting.before;
    e.r().cleanup.Record(std::move(setting));
  }
  if (e.r().cleanup.policies_stopped() || !cluster.snapshot_policies.ok()) return;  // see P43
  std::vector<std::string> enabled;
  for (const SnapshotPolicyView& policy : *cluster.snapshot_policies) {
    if (policy.enabled) enabled.push_back(policy.name);
  }
  e.r().cleanup.RecordPolicies(std::move(enabled), false);
}

void AdvanceChecking(Engine& e) {
  if (e.Busy(kOwnSlot)) return;
  if (!e.r().wait) {
    e.WaitFor(kOwnSlot, "the preflight checks", std::nullopt, {WaitKind::kObservation});
  }
  ObserveWorld look = ObservationForChecks(e.plan());
  look.with_repository = e.steps().needs_planned_state;
  e.Do(kOwnSlot, "check", look);
}

void OnCheckingObserved(Engine& e, const World& world) {
  if (AwaitsAgents(e, world)) return;
  const Plan& plan = e.plan();
  std::vector<CheckResult> checks = e.steps().preflight(plan, world);
  AddUnattendedChecks(plan, world, &checks);
  const ClusterSpec schedule = WithCurrentSchedule(plan, world);
  Replace(CheckWindows(plan.request, schedule, world, plan.ExpectedInWindow()), &checks);
  Replace(CheckPin(plan.request, schedule, world), &checks);
  e.r().checks = checks;
  if (const auto lost = LostHosts(plan, world); !lost.empty()) {
    e.r().changes = lost;
    return Refuse(e, Refused::kHosts, world, "the agent of " + lost.front() + " is not connected");
  }
  const auto changes =
      e.steps().needs_planned_state ? ChangesSincePlan(plan, world) : std::vector<std::string>();
  if (!changes.empty()) {
    e.r().changes = changes;
    return Refuse(e, Refused::kStale, world, "the plan is stale: " + changes.front());
  }
  for (const CheckResult& check : checks) {
    if (check.verdict != Verdict::kBlock) continue;
    return Refuse(e, Refused::kCheck, world, check.id + " " + check.title + ": " + check.evidence);
  }
  if (const std::string lost = LostRepository(e, world); !lost.empty()) {
    e.r().changes = {lost};
    return Refuse(e, Refused::kStale, world, "the plan is stale: " + lost);
  }
  for (const HomelessReplicas& shard : FindRedShards(world.cluster)) {
    if (!e.steps().needs_planned_state || plan.adopted) break;
    if (std::ranges::count(plan.homeless, shard) > 0) continue;
    e.r().changes = {"index " + shard.index + " has turned red"};
    return Refuse(e, Refused::kStale, world, "the plan is stale: " + e.r().changes.front());
  }
  SayWaived(e, checks);
  RecordInventory(e, world);
  e.steps().begin(e, world);
}

void BeginWithBackup(Engine& e, const World& world) {
  NoteUpgradedNodes(e, world.cluster);
  if (e.plan().adopted) return BeginAdopted(e, world);
  RecordSettings(e, world.cluster);
  NoteOperationsBeforeStop(e, world);  // the owner may stop the nodes before the gate counts again
  SayBackup(e);
  const bool nothing_to_do = e.plan().snapshot.empty() && e.r().cleanup.policies().empty();
  EnterAtBoundary(e, nothing_to_do ? Phase::kPrefetching : Phase::kSnapshotting);
}

void AdvancePrefetching(Engine& e) {
  StartPulls(e);
  const bool trials_run = AdvanceTrials(e) == Flow::kWait;
  std::map<std::string, std::pair<std::string, std::string>> digest_of;  // image → digest, host
  for (int i = 0; i < e.slots(); ++i) {
    if (!e.plan().ChangesImages()) break;
    if (!e.member(i).prefetched) {
      return e.WaitFor(kOwnSlot, "the images on every host", std::nullopt, {WaitKind::kImages});
    }
    if (e.member(i).digest.empty()) continue;  // what its host had
    const auto [it, is_new] = digest_of.emplace(
        e.planned(i).to_image, std::make_pair(e.member(i).digest, e.planned(i).host));
    if (!is_new && it->second.first != e.member(i).digest) {
      return BeginRestore(e, Phase::kFailed,
                          e.planned(i).to_image + " is " + it->second.first + " on " +
                              it->second.second + " but " + e.member(i).digest + " on " +
                              e.planned(i).host + ": the tag was moved; pull it again everywhere");
    }
  }
  if (trials_run) return e.r().wait.reset();  // each node shows its own
  if (e.Busy(kOwnSlot)) return;
  // A rollback has checked the images that it did not pull. Of a service's image nothing is known.
  if ((e.plan().undo && digest_of.empty()) || e.plan().OfService()) return BeginRolling(e);
  e.WaitFor(kOwnSlot, "the new image to be inspected on every host", std::nullopt,
            {WaitKind::kObservation});
  e.Do(kOwnSlot, "images", ObserveWorld::ForNewImages());
}

void OnPrefetchingObserved(Engine& e, const World& world) {
  // The controller may have started in the phase before this one.
  if (!e.r().progress_at) e.r().progress_at = e.now();
  if (!AwaitsAgents(e, world)) e.steps().check_images(e, world);
}

void CheckNewImages(Engine& e, const World& world) {
  if (!world.cluster_error.empty()) {
    if (++e.r().attempts < kMaxAttempts) return e.RetryLater(kOwnSlot, kRetryDelay);
    return BeginRestore(e, Phase::kFailed,
                        "the checks of the new image cannot run: " + world.cluster_error);
  }
  e.r().attempts = 0;
  for (const CheckResult& now : RunImageChecks(e.plan().request, e.plan().spec, world)) {
    for (CheckResult& before : e.r().checks) {
      if (before.id == now.id) before = now;
    }
    // A restart has neither the checks nor the backup for an image of another version.
    const bool unverified = !e.plan().ChangesVersion() && now.id == "P32" && now.not_checked &&
                            !e.plan().request.Waives(now.id);
    if (now.verdict != Verdict::kBlock && !unverified) continue;
    e.r().refused = Refused::kCheck;
    return BeginRestore(e, Phase::kFailed, now.id + " " + now.title + ": " + now.evidence);
  }
  BeginRolling(e);
}

}  // namespace drover::rollout
