#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P47Test, AnImageThatLostItsTagMustStillBeOnTheHost) {
  World world = HealthyWorld();
  PlanRequest request = UpgradeRequest();
  request.from_files = true;
  ExpectPasses(RunOne("P47", world, HealthySpec(), request), "no tag");
  ServiceView& service = Project(world, "h2").services.front();
  service.image_id = "sha256:new";
  ExpectPasses(RunOne("P47", world, HealthySpec(), request), "os-2 gets a new tag");
  service.container->image_bytes = 0;
  ExpectBlocks(RunOne("P47", world, HealthySpec(), request), "deleted the running image");
}

}  // namespace
}  // namespace drover::rollout::testing
