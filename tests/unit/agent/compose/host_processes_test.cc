#include "agent/compose/inspection/host_processes.h"
#include <gmock/gmock.h>
#include <unistd.h>
#include <algorithm>
#include <ctime>
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

TEST(ForegroundCompose, FindsOnlyAnAttachedUpOfTheProject) {
  TempFolder root;
  root.Write("shop/compose.yaml", "");
  ProjectPlace project;
  project.name = "shop";
  project.working_dir = root.At("shop");
  const auto run = [&](const std::string& pid, std::string command, const std::string& directory) {
    std::ranges::replace(command, ' ', '\0');
    root.Write("proc/" + pid + "/cmdline", command);
    std::filesystem::create_symlink(root.At(directory), root.At("proc/" + pid + "/cwd"));
  };
  run("1", "/plugins/docker-compose compose up --abort-on-container-exit", "shop");
  run("2", "python3 /usr/bin/docker-compose -f shop/compose.yaml up", ".");
  run("3", "docker-compose --project-name=shop up", ".");
  run("4", "docker-compose up -d", "shop");
  run("5", "docker-compose logs -f", "shop");
  run("6", "docker-compose -p other up", "shop");
  run("7", "docker-compose up", ".");
  root.Write("shop/bin/start", "");
  run("8", "docker-compose-v1 up", "shop/bin");
  ContainerDetail container;
  EXPECT_THAT(*ForegroundCompose(root.At("proc"), project, container),
              testing::UnorderedElementsAre(1, 2, 3, 8));
  container.pid = 99;
  EXPECT_FALSE(ForegroundCompose(root.At("proc"), project, container).ok());
}

TEST(LastStartup, DoesNotIncludeThePreviousRun) {
  const TempFolder root;
  timespec up{};
  clock_gettime(CLOCK_BOOTTIME, &up);
  const Time now = SystemClock().Now();
  const int64_t ticks = sysconf(_SC_CLK_TCK),
                start = (up.tv_sec * ticks) + (up.tv_nsec * ticks / 1'000'000'000);
  for (const int64_t thread : {0, 1}) {
    root.Write("7/task/" + std::to_string(thread) + "/stat",
               "7 (java) S 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 " +
                   std::to_string(start + (thread * ticks)));
  }
  ContainerDetail container;
  container.pid = 7;
  // Since Docker 27, the start is noted before the process begins.
  container.started_at = now - Millis(300);
  container.finished_at = now - Millis(500);
  const Time edited = now - Millis(1000);
  const TimeRange observed = LastStartup(root.path(), container, {{.pid = 7, .name = "java"}});
  EXPECT_FALSE(observed.Contains(edited));
  EXPECT_TRUE(observed.Contains(now + Millis(900)));
  const TimeRange estimated = LastStartup(root.path(), container, {});
  EXPECT_FALSE(estimated.Contains(edited));
  EXPECT_TRUE(estimated.is_estimate);
}

}  // namespace
}  // namespace drover::agent
