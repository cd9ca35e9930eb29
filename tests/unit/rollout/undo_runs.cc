#include "tests/unit/rollout/undo_runs.h"

#include <gtest/gtest.h>

#include "controller/rollout/rollback/undo_plan.h"

namespace drover::rollout::testing {

Harness FullStop() {
  PlanRequest request = UpgradeRequest();
  request.strategy = Strategy::kFull;
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, HealthySpec(), HealthyWorld(), {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  Harness h(*plan, HealthyWorld());
  for (IndexView& index : h.world.cluster.indices) index.operations = 100;
  h.Ask(Request::kStart);
  return h;
}

Harness PausedStop() {
  World world = HealthyWorld();
  Node(world, "os-3").roles = {"data"};
  world.cluster.endpoints = {{"http://h1:9200", "os-1", "search", "uuid", ""}};
  PlanRequest request = UpgradeRequest();
  request.strategy = Strategy::kFull;
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, HealthySpec(), world, {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  Harness h(*plan, world);
  for (const char* name : {"os-1", "os-2"}) h.members[name].boot = Harness::Member::Boot::kCrashes;
  h.Ask(Request::kStart);
  h.Run([&] { return h.rollout().phase == Phase::kPaused; });
  EXPECT_EQ(h.rollout().phase, Phase::kPaused) << h.rollout().reason;
  return h;
}

World Told(World world) {
  for (auto& [key, project] : world.projects) {
    project.services.front().environment["cluster.initial_cluster_manager_nodes"] =
        "os-1,os-2,os-3";
  }
  return world;
}

StatusOr<Plan> UndoOf(const Harness& h, int tier, bool discard_writes) {
  World world = Told(h.Now());
  world.at = h.now();
  bool answers = false;
  for (const auto& [name, member] : h.members) answers = answers || member.running;
  if (!answers) {
    world.cluster = {};
    world.cluster_error = "no endpoint answers";
  }
  StatusOr<PlanRequest> request = UndoRequest(h.rollout(), tier, world);
  if (!request.ok()) return request.status();
  request->discard_writes = discard_writes;
  return MakeUndoPlan(PlanId("b0b0b0b0"), *request, h.rollout(),
                      world.applied_file.value_or(HealthySpec()), world, {});
}

Harness Back(const Harness& undone, const Plan& plan) {
  Harness h(plan, Told(undone.world));
  h.Advance(undone.now() - h.now());
  h.members = undone.members;
  h.settings = undone.settings;
  h.snapshot = undone.snapshot;
  h.policies_stopped = undone.policies_stopped;
  return h;
}

Harness PausedRoll() {
  ClusterSpec spec = HealthySpec();
  spec.rules.pause_after = {"first"};
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), UpgradeRequest(), spec, HealthyWorld(), {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  Harness h(*plan, HealthyWorld());
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused) << h.rollout().reason;
  return h;
}

void MovePrimariesOff(World* world, const std::string& from) {
  for (ShardView& shard : world->cluster.shards) {
    if (shard.node_id == from && shard.primary) {
      shard.primary = false;
      for (ShardView& other : world->cluster.shards) {
        const bool same = other.index == shard.index && other.shard == shard.shard;
        if (same && other.node_id != from) other.primary = true;
      }
    }
  }
}

Harness TierOne(const std::function<bool(const Harness&)>& there, std::string* upgraded) {
  Harness undone = PausedRoll();
  *upgraded = undone.rollout().plan->members.front().name;
  MovePrimariesOff(&undone.world, Node(undone.world, *upgraded).id);
  const auto plan = UndoOf(undone);
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  Harness h = Back(undone, *plan);
  h.Ask(Request::kStart);
  h.Run([&] { return there(h); });
  return h;
}

}  // namespace drover::rollout::testing
