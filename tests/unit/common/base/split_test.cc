#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/words.h"

namespace drover {
namespace {

TEST(SplitTest, EachKindTreatsEmptyPartsAsItSays) {
  using ::testing::ElementsAre;
  EXPECT_THAT(Split(",a,, b,", ','), ElementsAre("a", " b"));
  EXPECT_THAT(SplitList(" a ;, \t,b\r", ",;"), ElementsAre("a", "b"));
  EXPECT_THAT(SplitLines("a\n\nb\n"), ElementsAre("a", "", "b"));
  EXPECT_THAT(SplitLines(""), ElementsAre());
  EXPECT_THAT(SplitAssignments("a=1\nb\na=2=3"), ElementsAre(::testing::Pair("a", "2=3")));
}

TEST(CountTest, KnowsBothPlurals) {
  EXPECT_EQ(Count(1, "index") + ", " + Count(2, "index") + ", " + Count(0, "node"),
            "1 index, 2 indexes, 0 nodes");
}

}  // namespace
}  // namespace drover
