#include <gmock/gmock.h>
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

TEST(P42Test, ALongTaskBlocksAndAShortOneWarns) {
  World world = HealthyWorld();
  ExpectPasses(RunOne("P42", world), "no reindex");
  world.cluster.tasks = {{"n:7", "reindex", 1, 9, Millis(20)}};
  ExpectWarns(RunOne("P42", world), "reindex task n:7");
  world.cluster.tasks.front().running = Millis(20'000);
  ExpectBlocks(RunOne("P42", world), "1 of 9 documents");
}

TEST(P42Test, UnknownTasksBlock) {
  World world = HealthyWorld();
  world.cluster.tasks_error = "403";
  ExpectBlocks(RunOne("P42", world), "403");
}

}  // namespace

}  // namespace drover::rollout::testing
