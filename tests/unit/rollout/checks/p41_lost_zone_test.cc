#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::Node;
using testing::RunOne;

constexpr char kForced[] = "cluster.routing.allocation.awareness.force.zone.values";

TEST(P41Test, AZoneThatIsLostWouldBeCopied) {
  World world = HealthyWorld();
  ClusterSpec spec = HealthySpec();
  spec.rules.whole_zones = true;
  ExpectPasses(RunOne("P41", world, spec), "awareness is not configured");
  world.cluster.persistent_settings["cluster.routing.allocation.awareness.attributes"] = "zone";
  for (const std::string n : {"1", "2", "3"}) Node(world, "os-" + n).attributes["zone"] = "z" + n;
  for (IndexView& index : world.cluster.indices) index.store_bytes = 0;
  world.cluster.indices[0].store_bytes = 12'000'000'000;
  const CheckResult found = RunOne("P41", world, spec);
  ExpectWarns(found, "all its shard copies, up to ");
  EXPECT_NE(found.remedy.find("z1,z2,z3"), std::string::npos) << found.remedy;
  ExpectPasses(RunOne("P41", world), "nodes restart one at a time");
  world.cluster.persistent_settings[kForced] = "z1,z2,z3";
  ExpectPasses(RunOne("P41", world, spec), "forced awareness is configured");
}

}  // namespace
}  // namespace drover::rollout
