#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P48Test, EveryHostMustBeAbleToRunEveryHook) {
  World world = HealthyWorld();
  ClusterSpec spec = HealthySpec();
  ExpectPasses(RunOne("P48", world, spec), "names no hook");
  spec.hooks = {{"lb"}, {"smoke"}};
  for (HostView& host : world.hosts) {
    host.hooks = {{"lb", {Millis(1'000), true}}, {"smoke", {}}};
  }
  ExpectPasses(RunOne("P48", world, spec), "lb and smoke");
  HostView& host = world.hosts[1];
  host.hooks["smoke"].has_undo = true;
  ExpectBlocks(RunOne("P48", world, spec), "smoke has an undo on h2");
  host.hooks["lb"].problem = "/opt must be owned by root";
  ExpectBlocks(RunOne("P48", world, spec), "cannot run on h2: /opt");
  host.hooks.erase("lb");
  ExpectBlocks(RunOne("P48", world, spec), "h2 has no hook lb");
  host.connected = false;
  EXPECT_EQ(RunOne("P48", world, spec).verdict, Verdict::kNotChecked);
}

TEST(P48Test, WhileANodeStaysDrainedOnlyThatNodeMayStop) {
  World world = HealthyWorld();
  ClusterSpec spec = HealthySpec();
  spec.hooks = {{"lb"}, {}};
  for (HostView& host : world.hosts) {
    host.hooks = {{"lb", {Millis(1'000), true}}};
  }
  world.unverified_nodes = {{"os-3", "h3"}};
  ExpectBlocks(RunOne("P48", world, spec), "os-3 failed a verify hook and is still drained");
  PlanRequest restart;
  restart.kind = Kind::kRestart;
  restart.members = {"os-3"};
  ExpectPasses(RunOne("P48", world, spec, restart), "lb");
  restart.members = {"os-2", "os-3"};
  ExpectBlocks(RunOne("P48", world, spec, restart), "os-3 failed");
}

}  // namespace
}  // namespace drover::rollout::testing
