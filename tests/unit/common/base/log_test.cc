#include "common/base/log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace drover {
namespace {

TEST(LogTest, WritesOneLineWithTimeAndLevelFromTheChosenLevelUp) {
  ::testing::internal::CaptureStderr();
  LogDebug("driver", "dropped by default");
  LogInfo("driver", "100% {done}");
  SetLogLevel(LogLevel::kWarning);
  LogInfo("driver", "dropped");
  LogWarning("session", "slow");
  LogError("session", "lost");
  SetLogLevel(LogLevel::kInfo);
  const std::string time = "[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z ";
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::MatchesRegex(time + "info driver: 100% \\{done\\}\n" + time +
                                      "warning session: slow\n" + time + "error session: lost\n"));
}

}  // namespace
}  // namespace drover
