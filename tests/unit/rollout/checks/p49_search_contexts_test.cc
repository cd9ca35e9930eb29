#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P49Test, WarnsOfOpenContexts) {
  World world = HealthyWorld();
  ExpectPasses(RunOne("P49", world), "no scroll");
  world.inspection.search_contexts = {{"os-1", {}}, {"os-2", {2, 1}}};
  EXPECT_EQ(RunOne("P49", world).verdict, Verdict::kWarn);
  EXPECT_THAT(RunOne("P49", world).evidence,
              ::testing::HasSubstr("2 scroll and 1 point-in-time contexts are open on os-2;"));
  world.inspection.search_contexts.reset();
  EXPECT_EQ(RunOne("P49", world).verdict, Verdict::kNotChecked);
}

}  // namespace
}  // namespace drover::rollout::testing
