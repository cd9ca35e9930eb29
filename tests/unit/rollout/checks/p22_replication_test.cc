#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectPasses;
using testing::ExpectWarns;
using testing::HealthyWorld;
using testing::RunOne;

TEST(P22Test, LeadersAfterFollowers) {
  World world = HealthyWorld();
  world.cluster.replicated_indices = 3;
  ExpectWarns(RunOne("P22", world), "3 indexes are replicated to a follower");
  world.cluster.indices[0].settings["index.plugins.replication.follower.leader_index"] = "logs";
  ExpectWarns(RunOne("P22", world), "follower (1 indexes) and a leader");
  world.cluster.replicated_indices = 0;
  ExpectPasses(RunOne("P22", world), "upgraded before its leaders");
}

TEST(P22Test, ARefusalNamesThePermission) {
  World world = HealthyWorld();
  world.cluster.replicated_indices = PermissionDenied("403");
  const CheckResult result = RunOne("P22", world);
  testing::ExpectNotChecked(result, "403");
  EXPECT_NE(result.remedy.find("indices:admin/plugins/replication/index/stats"), std::string::npos);
}

}  // namespace
}  // namespace drover::rollout
