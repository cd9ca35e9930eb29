#include <gtest/gtest.h>
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P46Test, AnUnreachableDataDirectoryBlocksAnOfflineBackup) {
  World world = HealthyWorld();
  ServiceView& service = Project(world, "h2").services[0];
  service.comparison.emplace().unreachable_mounts = {{"/usr/share/opensearch/data", "no access"}};
  ExpectWarns(RunOne("P46", world), "a rollback could not");
  PlanRequest full = UpgradeRequest();
  full.strategy = Strategy::kFull;
  ExpectBlocks(RunOne("P46", world, HealthySpec(), full), "backup would fail: no access");
}

}  // namespace
}  // namespace drover::rollout::testing
