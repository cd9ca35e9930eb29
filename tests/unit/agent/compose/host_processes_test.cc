#include "agent/compose/inspection/host_processes.h"
#include <gmock/gmock.h>
#include <algorithm>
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

}  // namespace
}  // namespace drover::agent
