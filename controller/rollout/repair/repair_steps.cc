#include "controller/rollout/repair/repair_steps.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/health/watching.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/phases/stack.h"
#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/repair/repair_plan.h"
#include "controller/rollout/repair/restored_backup.h"

namespace drover::rollout {
namespace {

constexpr Millis kShardsSettle{15'000};

// Its restart policy or its owner has started it. The repair must still fit.
bool RunsWithoutRepair(const Engine& e, int i, const World& world) {
  const PlannedMember& planned = e.planned(i);
  const NodeFacts& facts = *world.Service(planned.host, planned.project, planned.service)->node;
  const auto& container = world.Service(planned.host, planned.project, planned.service)->container;
  if (container && container->closed) return false;
  // The repair was asked to replace that image, which may run between two crashes.
  if (!e.plan().request.image.empty() && container && container->image != planned.to_image)
    return false;
  if (std::ranges::count(e.plan().request.members,
                         Place({planned.host, planned.project, planned.service, ""})) > 0)
    return false;
  const bool listens = planned.volume == VolumeChange::kNone && facts.listens == true;
  return !e.member(i).node.renewed() && (listens || NodeOf(e, i, world.cluster.nodes) != nullptr);
}

// Null unless it has the planned image and data.
const ContainerView* ContainerAsPlanned(const Engine& e, int i, const World& world) {
  const PlannedMember& planned = e.planned(i);
  const ServiceView& service = *world.Service(planned.host, planned.project, planned.service);
  const bool fits = planned.volume == VolumeChange::kNone &&
                    (service.image == planned.to_image || StartsPlannedContainer(e, i)) &&
                    service.node->version == e.plan().TargetOf(planned);
  return fits && service.container && service.container->image == planned.to_image
             ? &*service.container
             : nullptr;
}

void BeginRepair(Engine& e, const World& world) {
  NoteWhoIsDown(e, world);
  EnterAtBoundary(e, Phase::kPrefetching);
}

// There are no counts from before to compare with.
void ReportRepair(Engine& e, const World& world) {
  ReportStack(e, world);
  ReportHealth(e, world);
  const ClusterObservation& cluster = world.cluster;
  std::vector<StackProblem>& problems = e.r().stack.problems;
  const auto is_target = [&e](const NodeView& node) { return node.version == e.plan().Target(); };
  if (!std::ranges::all_of(cluster.nodes, is_target))
    problems.push_back({"the nodes run different versions: their upgrade is not finished"});
  if (const GateVerdict shards = HasRecovered(cluster); !shards.holds) {
    problems.push_back({Join(shards.reasons, 3) + "; for the reason and your choices: " +
                        printed::Repair(e.plan().spec.name)});
  }
  std::vector<std::string> missing = e.plan().stored_indexes;
  std::map<std::string, uint64_t> counts;
  for (const IndexView& index : cluster.indices) {
    std::erase(missing, index.name);
    const auto counted = world.contents.documents.find(index.name);
    counts[index.name] =
        counted == world.contents.documents.end() ? index.docs.value_or(0) : counted->second;
  }
  if (!missing.empty())
    problems.push_back({"these indexes were on disk, and are not in the cluster: " + Join(missing) +
                        "; see GET _dangling"});
  CompareWithBackup(e, world, counts);
  SummarizeDocuments(e, counts);
  const uint64_t documents = e.r().summary.documents.value_or(0);
  e.r().outcome.push_back(Routine(e, "documents: " + std::to_string(documents)));
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.member(i);
    if (!m.backup.taken() && m.aside.empty()) continue;
    e.r().outcome.push_back(Routine(e, "the data of " + e.planned(i).name + " from before is in " +
                                           m.backup.path() + m.aside + " on " + e.planned(i).host));
  }
}

}  // namespace

Steps RepairSteps(Steps steps) {
  steps.preflight = RunRepairChecks;
  steps.needs_planned_state = false;
  steps.report = ReportRepair;
  steps.begin = BeginRepair;
  steps.check_images = [](Engine& e, const World& /*world*/) { BeginRolling(e); };
  return steps;
}

RuleVerdict RepairStillFits(const StopGate& gate) {
  const Engine& e = gate.e;
  if (!e.plan().request.repair) return verdict::Pass{};
  for (const int i : gate.batch) {
    const PlannedMember& planned = e.planned(i);
    std::string why = WhyRepairDoesNotFit(e.plan(), planned, gate.world);
    // It has connected only after this observation.
    const HostView* host = gate.world.Host(planned.host);
    if (!why.empty() && host != nullptr && !host->connected) return verdict::Wait{{why}};
    if (why.empty() && RunsWithoutRepair(e, i, gate.world) &&
        ContainerAsPlanned(e, i, gate.world) == nullptr)
      why = planned.name + " runs again without the repair";
    if (!why.empty())
      return verdict::End{Phase::kFailed, why + "; to see what is left to do: " +
                                              printed::Repair(e.plan().spec.name)};
  }
  return verdict::Pass{};
}

bool AdoptRecoveredNode(Engine& e, int i, const World& world) {
  if (!e.plan().request.repair || !RunsWithoutRepair(e, i, world)) return false;
  MemberState& m = e.member(i);
  m.container = ContainerAsPlanned(e, i, world)->id;
  m.node.Recreated();
  m.watch.retried_at = e.now();
  e.Say("member.upgraded", e.planned(i).name + " runs again by itself, on " + e.plan().Target(), i);
  e.EnterStep(i, MemberStep::kJoined);
  return true;
}

bool StartsPlannedContainer(const Engine& e, int i) {
  // A rollback has copies of the repair's nodes.
  return e.plan().request.repair && !e.planned(i).container.empty();
}

bool RepairHasSettled(Engine& e, const ClusterObservation& cluster, const std::string& mark) {
  const HealthView& health = cluster.health;
  return e.plan().request.repair &&
         health.initializing + health.in_flight_fetch + health.pending_tasks == 0 &&
         e.Stalled(mark, kShardsSettle);
}

}  // namespace drover::rollout
