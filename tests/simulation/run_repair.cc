// Runs that are repaired: an undisturbed upgrade, a mishap, and the repair among the faults.
#include "controller/rollout/repair/repair_plan.h"
#include "tests/simulation/run.h"

namespace drover::simulation {

void Simulation::PlanRepair() {
  for (auto& each : hosts_) {
    if (scenario_.set_back) each->UpByHand(kOldVersion);
    if (scenario_.damaged && each->index() == 1) each->DamageData();
  }
  bool has_settled = false;
  schedule_.After(Millis(10'000), [&has_settled] { has_settled = true; });
  while (!has_settled) schedule_.RunNext();
  for (auto& each : hosts_) each->BeginRepair();

  rollout::Plan plan;
  plan.id = PlanId(NextRolloutId());
  plan.spec = SpecOf(scenario_);
  plan.request.cluster = plan.spec.name;
  plan.request.repair = true;
  const rollout::World world = Inspect();
  const auto nodes = rollout::Diagnose(plan.spec, world);
  if (!nodes.ok()) return promises_.Violated("no diagnosis: " + nodes.status().ToString());
  const auto targets = rollout::RepairTargets(*nodes, plan.spec, world, std::nullopt);
  if (targets.empty()) return promises_.Violated("no repair");
  const std::string version = targets.front().version.ToString();
  rollout::ProjectView project;
  project.edits = world.projects.begin()->second.edits;  // of a shared file
  project.images.emplace_back().reference = WantedImage(version);
  project.images.front().id = "sha256:" + version;
  for (const rollout::DiagnosedNode& node : *nodes) {
    if (!node.down) continue;
    plan.members.push_back(rollout::PlanRepairOf(node, targets.front(), project));
    plan.members.back().name = node.service.environment.at("node.name");  // as the checks call it
  }
  rollout::CompleteRepairPlan(*nodes, targets.front(), world, &plan);
  promises_.OnRepair(version);
  ContinueWith(std::move(plan));
}

void Simulation::CheckRepair() {
  const rollout::Rollout& rollout = Active().rollout();
  if (cluster_.Lost() > 0)
    promises_.Violated("a repair lost " + std::to_string(cluster_.Lost()) + " shards");
  for (const auto& each : hosts_) {
    if (scenario_.damaged && each->index() != 1 && each->changes() != HostChanges{})
      promises_.Violated("a repair changed " + each->node() + ", which was serving");
  }
  if (scenario_.faults.empty() && !forgot_ && rollout.phase != rollout::Phase::kSucceeded)
    promises_.Violated("an undisturbed repair is " + Name(rollout.phase) + ": " + rollout.reason);
}

}  // namespace drover::simulation
