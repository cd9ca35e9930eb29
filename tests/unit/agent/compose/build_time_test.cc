#include <gtest/gtest.h>

#include "agent/compose/inspection/image_tags.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

TEST(BuildTimeTest, ARebuiltTagKeepsItsAge) {
  const TempFolder folder;
  const Time first = FromUnixMillis(1'800'000'000'000), later = first + std::chrono::hours(720);
  EXPECT_EQ(FirstBuildTime(folder.At(""), "os:2.19.4", first), first);
  EXPECT_EQ(FirstBuildTime(folder.At(""), "os:2.19.4", later), first);
  EXPECT_EQ(FirstBuildTime(folder.At(""), "os:2.19.5", later), later);
}

}  // namespace
}  // namespace drover::agent
