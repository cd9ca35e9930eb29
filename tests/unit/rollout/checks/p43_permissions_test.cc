#include <gmock/gmock.h>
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P43Test, OnlyWhatTheRolloutNeedsBlocks) {
  World world = HealthyWorld();
  ClusterSpec spec = HealthySpec();
  ExpectPasses(RunOne("P43", world, spec), "without credentials");
  spec.auth.username = "drover";
  EXPECT_EQ(RunOne("P43", world, spec).verdict, Verdict::kNotChecked);
  world.permissions = {{"repository/put", PermissionUse::kUpgradeRepository, true, "403"}};
  ExpectBlocks(RunOne("P43", world, spec), "denied: repository/put");
  spec.snapshot.shared_folder = true;
  ExpectPasses(RunOne("P43", world, spec), "authorized");
  world.permissions = {{"flush", PermissionUse::kOptional, true, "403"}};
  ExpectWarns(RunOne("P43", world, spec), "denied: flush");
}

}  // namespace

}  // namespace drover::rollout::testing
