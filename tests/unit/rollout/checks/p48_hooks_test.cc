#include <gtest/gtest.h>

#include "common/base/capabilities.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P48Test, EveryHostMustBeAbleToRunEveryHook) {
  World world = HealthyWorld();
  ClusterSpec spec = HealthySpec();
  ExpectPasses(RunOne("P48", world, spec), "names no hook");
  spec.hooks = {{"lb"}, {"smoke"}};
  for (HostView& host : world.hosts) {
    host.capabilities.insert(capability::kHooks);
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
  host.capabilities.erase(capability::kHooks);
  ExpectBlocks(RunOne("P48", world, spec), "h2 is too old");
  host.connected = false;
  EXPECT_EQ(RunOne("P48", world, spec).verdict, Verdict::kNotChecked);
}

}  // namespace
}  // namespace drover::rollout::testing
