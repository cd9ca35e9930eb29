// An image that is not what its tag says.
#include <gmock/gmock.h>

#include "tests/lab/fault_fixture.h"

namespace drover::lab {
namespace {

using testing::HasSubstr;

constexpr char kImage[] = "registry.lab:5000/opensearch:";

class LongMemberFaultTest : public FaultTest {
 protected:
  void TearDown() override {
    FaultTest::TearDown();
    // Its files name a tag that is no version.
    if (!IsSkipped() && !tag_.empty()) Lab({"down", "--cluster", kName});
  }
};

// The tag is pulled before anything stops, and the image is looked into.
TEST_F(LongMemberFaultTest, AnImageOfAnotherVersionStopsNoMember) {
  tag_ = to_ + "-wrong";
  MustLab({"tag", tag_, "--of", from_});
  ASSERT_NO_FATAL_FAILURE(
      Begin({"--image", kImage + tag_, "--waive", "T1", "--reason", "fails in the cluster"}));
  EXPECT_EQ(AwaitEnd(), kRefused);
  EXPECT_THAT(Show()["reason"], HasSubstr("does not contain OpenSearch " + to_));
  ExpectKept({{"os-1", 0}, {"os-2", 0}, {"os-3", 0}});
}

}  // namespace
}  // namespace drover::lab
