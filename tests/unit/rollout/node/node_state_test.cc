#include "controller/rollout/node/node_state.h"

#include <gtest/gtest.h>

namespace drover::rollout {
namespace {

NodeState StoppedAndStarting() {
  NodeState node;
  node.StopOrdered();
  node.FormerIdentified("old");
  node.StartOrdered(true);
  return node;
}

TEST(NodeStateTest, TheFormerContainerMayStartOnlyOnceTheNewStartIsDisproved) {
  NodeState node = StoppedAndStarting();
  EXPECT_FALSE(node.CanStartFormer());
  node.StartDisproved();
  EXPECT_TRUE(node.CanStartFormer());
}

TEST(NodeStateTest, AStartThatWasSeenOutlastsLaterStopsAndStarts) {
  NodeState node = StoppedAndStarting();
  node.StartConfirmed();
  node.StopOrdered();
  node.StartOrdered(true);
  node.FormerStartedInstead("old");
  EXPECT_EQ(node.new_image(), NewImage::kYes);
  EXPECT_FALSE(node.CanStartFormer());
}

TEST(NodeStateDeathTest, AnOlderImageNeverStartsOnNewerData) {
  NodeState node = StoppedAndStarting();
  EXPECT_DEATH(node.OldImageOrdered(), "the old image starts only on data");
  node.StartConfirmed();
  EXPECT_DEATH(node.StartDisproved(), "is not forgotten");
  node.VolumeChangeOrdered();
  EXPECT_DEATH(node.OldVersionServes("old"), "data that was replaced");
}

}  // namespace
}  // namespace drover::rollout
