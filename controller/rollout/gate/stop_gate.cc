#include "controller/rollout/gate/stop_gate.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/model/version.h"
#include "controller/rollout/drain/draining.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/full_restart/full_stop.h"
#include "controller/rollout/gate/external_files.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/gate/opening.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/gate/repeated_checks.h"
#include "controller/rollout/gate/stop_clock.h"
#include "controller/rollout/health/retrying.h"
#include "controller/rollout/health/watching.h"
#include "controller/rollout/hooks/hooks.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/node/goals.h"
#include "controller/rollout/phases/downtime.h"
#include "controller/rollout/phases/recovering.h"
#include "controller/rollout/phases/snapshotting.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/polling.h"
#include "controller/rollout/rollback/restore_check.h"
#include "controller/rollout/rollback/unmoved_data.h"
#include "controller/rollout/rolling/new_shards.h"
#include "controller/rollout/trial/trial_starts.h"

namespace drover::rollout {
namespace {

struct VerdictEffect {
  Engine& e;
  StopGate& gate;
  const char* rule;

  // While allocation is restricted, a missing replica cannot come back. PENDING lifts that.
  void ReturnToPending() const {
    for (const int i : gate.batch) e.EnterStep(i, MemberStep::kPending);
  }

  void operator()(const verdict::Pass& pass) const {
    if (pass.only.empty()) return;
    WorkOnlyOn(e, gate.batch, pass.only);
    gate.batch = pass.only;
  }

  void operator()(const verdict::Wait& wait) const {
    const ClusterObservation& cluster = gate.world.cluster;
    const RecoveryView& recovery = cluster.recovery;
    const Millis limit = e.rules().recover_stall;
    const std::string why = NamesOf(e, gate.batch) + " may not stop yet: " + wait.reasons.front();
    const std::string recovered = std::to_string(recovery.bytes_done) + "/" +
                                  std::to_string(recovery.files_done) + "/" +
                                  std::to_string(recovery.translog_done);
    const std::string mark = (gate.first_pass ? "" : kSecondPassMark) + why +
                             std::to_string(wait.reasons.size()) + "/" +
                             (wait.for_recovery ? recovered : "");
    const bool allocates = wait.for_recovery && gate.first_pass && !e.plan().StopsAll();
    if (allocates && MayRecoverIfAsked(cluster) && BeginsCopiesAnew(e, mark, cluster)) return;
    const std::string explanation = wait.for_recovery ? ExplainUnassigned(e, cluster) : "";
    if (e.Stalled(mark, limit)) {
      return Pause(e, why + "; nothing changed for " + FormatDuration(limit) + explanation);
    }
    ReturnToPending();
    e.WaitFor(kOwnSlot, "a safe stop: " + why + explanation + " (rule: " + rule + ")",
              RecoverUntil(e), {WaitKind::kGate});
    e.RetryLater(kOwnSlot, GateInterval(e));
  }

  void operator()(const verdict::WaitForAnswer& /*wait*/) const {
    const std::string& error = gate.world.cluster_error;
    if (PausesOfSilence(e, error)) return;
    LookAtSoleManager(e, gate.batch);
    e.WaitFor(kOwnSlot, "the cluster: " + error, RecoverUntil(e), {WaitKind::kCluster});
    e.RetryLater(kOwnSlot, GateInterval(e));
  }

  void operator()(const verdict::WaitForRollout& wait) const {
    ReturnToPending();
    e.r().progress_at.reset();
    e.WaitFor(kOwnSlot, wait.reason, std::nullopt, {wait.kind});
    e.RetryLater(kOwnSlot, wait.retry);
  }

  void operator()(const verdict::WaitUntil& wait) const {
    ReturnToPending();
    e.r().progress_at.reset();
    e.WaitFor(kOwnSlot, wait.reason, wait.until, {wait.kind});
    e.RetryLater(kOwnSlot, wait.retry);
  }

  void operator()(const verdict::Retry& /*retry*/) const { ReturnToPending(); }

  void operator()(const verdict::Reorder& order) const {
    if (!order.text.empty()) e.Say("rollout.order", order.text, kOwnSlot, order.fields);
    ReturnToPending();
    for (const int i : order.first) e.member(i).held = false;
    for (const int i : order.later) e.member(i).held = true;
    if (!order.batch) return;
    e.r().batch = *order.batch;
    e.r().rolling.rerouted = false;
    e.r().wait.reset();
    e.r().progress_at.reset();
  }

  void operator()(const verdict::DoFirst& first) const { first.work(e); }

  void operator()(const verdict::Pause& pause) const { Pause(e, pause.reason, pause.cause); }

  void operator()(const verdict::End& end) const {
    if (end.blocking_check) {
      Replace(*end.blocking_check, &e.r().checks);
      e.r().refused = Refused::kCheck;
    }
    BeginRestore(e, end.phase, end.reason);
  }
};

// Running nodes wait while another cluster's nodes are down on their hosts.
RuleVerdict HostsAreFree(const StopGate& gate) {
  const World& world = gate.world;
  for (const int i : gate.batch) {
    const auto busy = world.busy_hosts.find(gate.e.planned(i).host);
    if (!gate.first_pass || busy == world.busy_hosts.end()) continue;
    if (NodeOf(gate.e, i, world.cluster.nodes) == nullptr) continue;
    return verdict::WaitForRollout{
        "host " + busy->first + ", on which " + busy->second + " is restarting a node",
        WaitKind::kHosts, StateInterval(gate.e.plan())};
  }
  return verdict::Pass{};
}

// An agent may have connected while the cluster was being observed.
RuleVerdict ImagesArePulled(const StopGate& gate) {
  if (gate.first_pass && (AwaitsImage(gate.e, gate.batch) || AwaitsTrial(gate.e, gate.batch)))
    return verdict::Retry{};
  return verdict::Pass{};
}

// The request may have come while the cluster was being observed or flushed.
RuleVerdict NoPauseWasAsked(const StopGate& gate) {
  if (!HasHold(gate.e.r(), PauseCause::kOperator)) return verdict::Pass{};
  return verdict::DoFirst{PauseForHolds};
}

// Of a node that is down, only its data or a container that somebody else has made says something
// new.
std::optional<Version> CurrentVersion(const StopGate& gate, int i) {
  if (const NodeView* node = NodeOf(gate.e, i, gate.world.cluster.nodes))
    return ParseVersion(node->version);
  const PlannedMember& planned = gate.e.planned(i);
  const ServiceView* service = gate.world.Service(planned.host, planned.project, planned.service);
  const Plan& plan = gate.e.plan();
  if (service != nullptr && service->node && !plan.undo && !plan.request.repair &&
      ParseVersion(service->node->version) > ParseVersion(plan.Target()))
    return ParseVersion(service->node->version);
  if (service == nullptr || !service->container) return std::nullopt;
  // The repair has read the data. A rollback may have restored it below this container.
  if (plan.request.repair && !planned.image_id.empty() &&
      service->container->image_id == planned.image_id)
    return std::nullopt;
  const std::string& image = service->container->image;
  const auto tag = ParseVersionTag(image);
  if (!tag || image == planned.from_image || image == planned.to_image) return std::nullopt;
  return tag->version;
}

// Somebody else may have started a newer version, whose data the planned one cannot open.
RuleVerdict NoNodeIsDowngraded(const StopGate& gate) {
  const Engine& e = gate.e;
  const bool is_rollback = e.plan().undo && !e.plan().Reverts();
  if (is_rollback || e.plan().spec.service || !e.plan().ChangesImages()) return verdict::Pass{};
  for (const int i : gate.batch) {
    if (e.plan().Reverts() && AwaitsReplacement(e.planned(i), e.member(i))) continue;
    const std::optional<Version> target = ParseVersion(e.plan().TargetOf(e.planned(i)));
    const std::optional<Version> current = CurrentVersion(gate, i);
    if (!target || !current || *current <= *target) continue;
    return verdict::Pause{e.planned(i).name + " was started on " + current->ToString() + ", and " +
                          target->ToString() +
                          " cannot open its data, so it was not changed. To continue with that "
                          "version: " +
                          printed::Upgrade(e.plan().spec.name, current->ToString())};
  }
  return verdict::Pass{};
}

// The agent would refuse the edit, but only after the stop.
RuleVerdict FilesCanBeEdited(const StopGate& gate) {
  const Engine& e = gate.e;
  for (const int i : gate.batch) {
    const PlannedMember& planned = e.planned(i);
    const ServiceView* service = gate.world.Service(planned.host, planned.project, planned.service);
    const NodeView* node = NodeOf(e, i, gate.world.cluster.nodes);
    if (!e.plan().EditsFiles() || service == nullptr || node == nullptr || IsDone(e, i, gate.world))
      continue;
    const std::string& image = service->image;
    if (image.empty() || image == planned.from_image || image == planned.to_image) continue;
    return verdict::Pause{"the Compose file of " + planned.name + " now names " + image +
                          ", which is not in the plan, so the node was not stopped. To continue, "
                          "set it to " +
                          planned.to_image + " again" +
                          (e.plan().undo ? "" : ", or give the new image with --image")};
  }
  return verdict::Pass{};
}

constexpr GateRule kFirstRules[] = {
    {"drain", DrainGoesOn, ForgetDrainGate},
    {"pause", NoPauseWasAsked},
    {"maintenance window", WindowIsOpen},  // in both passes: the flush can outlast the window
    {"node membership", PlanFitsMembership,
     [](Engine& e, const StopGate& gate) { NoteMembership(e, gate.world); }},
    {"shared hosts", HostsAreFree},
    {"images", ImagesArePulled},
    {"Compose files", NobodyElseDeploys, RecordRecreatedContainers},
    {"versions", NoNodeIsDowngraded},
    {"Compose edits", FilesCanBeEdited},
    {"backup files and disk space", DataCanBeReplaced, RecordRunningNodes},
    {"evidence", nullptr, [](Engine& e, const StopGate& gate) { ApplyEvidence(e, gate.world); }},
    {"endpoints", nullptr, RecordEndpoints},
    {"failed nodes", nullptr, RecordNeededRestarts}};

constexpr GateRule kLastRules[] = {{"pending edits", ContainersWereJustCompared},
                                   {"other clusters", OtherGatesAreOpen, RecordDrainGate},
                                   {"hooks", HooksAllowStop}};

}  // namespace

RuleVerdict Require(const GateVerdict& condition) {
  if (condition.holds) return verdict::Pass{};
  return verdict::Wait{condition.reasons};
}

bool ApplyVerdict(Engine& e, StopGate* gate, const char* rule, const RuleVerdict& decision) {
  std::visit(VerdictEffect{e, *gate, rule}, decision);
  return std::holds_alternative<verdict::Pass>(decision);
}

void OnGate(Engine& e, const World& world, bool first_pass) {
  StopGate gate{e, e.Batch(), world, first_pass};
  const auto passes = [&](const GateRule& rule) {
    const RuleVerdict decision = rule.decide == nullptr ? verdict::Pass{} : rule.decide(gate);
    if (rule.record != nullptr) rule.record(e, gate);
    return ApplyVerdict(e, &gate, rule.name, decision);
  };
  if (!std::ranges::all_of(kFirstRules, passes) || !std::ranges::all_of(e.steps().gate, passes) ||
      !std::ranges::all_of(kLastRules, passes)) {
    return;
  }
  if (!first_pass) e.r().progress_mark.clear();
  EndWaitBeforeSecondPass(e.r());
  e.r().rolling.rerouted = false;
  const MemberStep next = first_pass ? e.steps().after_first_pass : MemberStep::kStop;
  if (next == MemberStep::kStop) {
    RecordInterruptedTasks(e, world.cluster);
    NoteOperationsBeforeStop(e, world);
  } else if (RefreshesSnapshot(e, world.cluster)) {
    return;
  } else {
    PlanNodeExclusion(e, gate);
  }
  for (const int i : gate.batch) e.EnterStep(i, next);
  BeginDowntime(e, world);
}

}  // namespace drover::rollout
