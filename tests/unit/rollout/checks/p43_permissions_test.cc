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

TEST(P43Test, PoliciesThatCannotBeListedAreNotNone) {
  World world = HealthyWorld();
  world.cluster.snapshot_policies = PermissionDenied("403");
  ExpectBlocks(RunOne("P43", world), "snapshot_management/policy/search");
  world.cluster.snapshot_policies = FailedPrecondition("answered with 500");
  ExpectNotChecked(RunOne("P43", world), "answered with 500");
}

}  // namespace

}  // namespace drover::rollout::testing
