#include "common/base/log.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "common/base/files.h"
#include "common/base/log_file.h"
#include "tests/support/temp_folder.h"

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

bool RotatesItsLog() {
  const testing::TempFolder directory;
  const std::string log = directory.path() + "/agent.log";
  ::dup2(::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600), STDERR_FILENO);
  ::setenv(kLogFileVariable, log.c_str(), 1);
  for (int i = 0; i < 35; ++i) LogInfo("test", std::string(kMaxLogFileBytes / 10, 'x'));
  std::fputs("a crash\n", stderr);
  int files = 0;
  for (const auto& file : std::filesystem::directory_iterator(directory.path())) {
    if (file.file_size() > kMaxLogFileBytes) return false;
    ++files;
  }
  return files == 2 && ReadFile(log).value_or("").ends_with("x\na crash\n");
}

TEST(LogTest, RotatesItsFileAndRedirectsStandardErrorToTheNewOne) {
  // The sink is chosen once, so this needs a new process.
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(::_exit(RotatesItsLog() ? 0 : 1), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace drover
