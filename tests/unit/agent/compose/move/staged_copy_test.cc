#include "agent/compose/move/staged_copy.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

class StagedCopyTest : public ::testing::Test {
 protected:
  StagedCopy Of(const std::string& id, int64_t started_at = 1) {
    ContainerDetail container;
    container.id = id;
    container.started_at = FromUnixMillis(started_at);
    return {volume_.path(), container};
  }

  void Stage(const StagedCopy& copy, const std::string& file) {
    ASSERT_TRUE(copy.Begin().ok());
    volume_.Write(std::string(kMoveStaging) + "/data/nodes/" + file, "x");
  }

  TempFolder volume_;
};

TEST_F(StagedCopyTest, AVerifiedCopyStaysUntilANewerOneIs) {
  Stage(Of("a"), "interrupted");
  EXPECT_FALSE(Of("a").IsCurrent());
  Stage(Of("a"), "first");
  ASSERT_TRUE(Of("a").Commit("data").ok());
  EXPECT_TRUE(Of("a").IsCurrent());
  EXPECT_EQ(volume_.Read("nodes/interrupted"), "");

  const StagedCopy restarted = Of("a", 2);
  EXPECT_FALSE(restarted.IsCurrent());
  Stage(restarted, "second");
  EXPECT_EQ(volume_.Read("nodes/first"), "x");
  ASSERT_TRUE(restarted.Commit("data").ok());
  EXPECT_EQ(volume_.Read("nodes/first"), "");
  EXPECT_EQ(volume_.Read("nodes/second"), "x");
}

TEST_F(StagedCopyTest, OnlyItsOwnCopyIsRemoved) {
  Stage(Of("a"), "file");
  ASSERT_TRUE(Of("a").Commit("data").ok());
  EXPECT_FALSE(Of("b").Begin().ok());
  Of("b").Discard(/*all=*/true);
  Of("a").Release();
  EXPECT_FALSE(Of("a").Begin().ok());
  Of("a").Discard(/*all=*/true);
  EXPECT_EQ(volume_.Read("nodes/file"), "x");
}

}  // namespace
}  // namespace drover::agent
