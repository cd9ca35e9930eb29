// Refusals that need a cluster of their own. Each ends with its exit code and says why, and nothing
// is touched while clients write.
#include <gmock/gmock.h>

#include "tests/lab/fault_fixture.h"
#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr char kImage[] = "registry.lab:5000/opensearch:";

class LongRefusalMoreTest : public RollTest {};

// Known only once the new image is there: after the pull and the snapshot, before anything stops.
TEST_F(LongRefusalMoreTest, APluginThatTheNewImageLacks) {
  ASSERT_NO_FATAL_FAILURE(
      Bring("plugless", "2.19.3", {"2.19.4"}, {"--style", "plain"}, "opensearch-security"));
  MustLab({"images", "2.19.4"});
  const std::string plain = std::string(kImage) + "2.19.4";

  const Outcome outcome =
      ExpectUntouchedBy({"upgrade", name(), "--to", "2.19.4", "--image", plain, "--yes"}, kRefused);

  EXPECT_THAT(outcome.Text(), AllOf(HasSubstr("P12"), HasSubstr("runs opensearch-security, and"),
                                    HasSubstr(plain + " does not have it")));
}

}  // namespace
}  // namespace drover::lab
