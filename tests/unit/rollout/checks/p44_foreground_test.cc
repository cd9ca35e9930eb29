#include <gtest/gtest.h>
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P44Test, AForegroundComposeBlocksAndAnUnseenProcessListIsNoPass) {
  World world = HealthyWorld();
  ServiceView& service = Project(world, "h2").services[0];
  service.comparison.emplace().foreground_pids = {812};
  ExpectBlocks(RunOne("P44", world), "process 812");
  EXPECT_NE(RunOne("P44", world).remedy.find("RemainAfterExit=yes"), std::string::npos);
  service.comparison.emplace().foreground_error = "needs --pid=host";
  ExpectNotChecked(RunOne("P44", world), "--pid=host");
}

}  // namespace
}  // namespace drover::rollout::testing
