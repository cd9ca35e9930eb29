// The rolling minor upgrade of a cluster under load, and the shapes that clusters have.
#include <gmock/gmock.h>

#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using testing::HasSubstr;

using LongRollTest = RollTest;

TEST_F(LongRollTest, TwoMembersOnOneHost) {
  ASSERT_NO_FATAL_FAILURE(
      Bring("pairs", "2.19.1", {"2.19.4"}, {"--members-per-host", "2", "--style", "plain"}));
  Roll("2.19.4");
}

// Images up to 2.14: the main process is a shell that keeps the Engine's signal to itself.
class OldImageTest : public RollTest {
 protected:
  void SetUp() override {
    RollTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    MustLab({"images", "2.17.1", "2.19.1"});
    MustLab({"tag", "2.17.1", "--of", "2.17.1", "--repository", kRepository, "--below-a-shell"});
    MustLab({"tag", "2.19.1", "--of", "2.19.1", "--repository", kRepository});
    ASSERT_NO_FATAL_FAILURE(Bring("old", "2.17.1", {}, {"--style", "plain"}, kRepository));
  }
  static constexpr char kRepository[] = "opensearch-old";
};

class LongOldImageRollTest : public OldImageTest {};

TEST_F(LongOldImageRollTest, ItsServerGetsTheSignalAndEndsByItself) {
  const json found = Roll("2.19.1");
  for (const auto& [member, container] : found["containers"].items()) {
    EXPECT_THAT(container["exit_codes"].dump(), HasSubstr("143")) << member;
  }
  const Outcome events = Drover({"events", "-o", "ndjson"});
  EXPECT_THAT(events.out, HasSubstr("SIGTERM passed on to java"));
}

// What happens without it: Docker kills the server after its time-out.
}  // namespace
}  // namespace drover::lab
