// Where Podman differs from Docker. The responses are shortened from those of Podman 5.8.6.
#include <gtest/gtest.h>

#include "agent/docker/engine_json.h"
#include "agent/docker/process_tree.h"
#include "tests/unit/agent/compose/temp_folder.h"
#include "tests/unit/agent/docker/fake_engine_server.h"

namespace drover::agent {
namespace {

class PodmanTest : public ::testing::Test {
 protected:
  PodmanTest() {
    server_.Set("GET /version", {200,
                                 {R"({"Components":[{"Name":"Podman Engine"}],)",
                                  R"("Version":"5.8.6","ApiVersion":"1.44"})"}});
  }
  void State(const std::string& fields) {
    server_.Set("GET /v1.41/containers/c1/json",
                {200, {R"({"Id":"c1","State":{)" + fields + "}}"}});
  }

  FakeEngineServer server_;
  std::unique_ptr<Engine> engine_ = MakeEngineClient(server_.socket_path());
};

TEST_F(PodmanTest, ProcessIdsOfAnotherNamespaceAreNeverReturned) {
  server_.Set("GET /v1.41/containers/c1/top",
              {200, {R"({"Processes":[["6","1","java"]],"Titles":["PID","PPID","COMMAND"]})"}});
  State(R"("Status":"running","Pid":)" + std::to_string(getpid()));
  EXPECT_EQ(engine_->ListProcesses("c1").status().code(), StatusCode::kFailedPrecondition);
}

TEST_F(PodmanTest, TheSignalsOfAStopFollowFromTheState) {
  const auto signals = engine_->WatchSignals("c1");
  ASSERT_TRUE(signals.ok()) << signals.status();
  const auto next = [&] {
    EngineEvent event = (*signals)->Next(Millis(1)).value_or(EngineEvent());
    return event.action + event.attributes["signal"];
  };
  State(R"("Status":"running","Running":true)");
  EXPECT_EQ(next(), "");
  State(R"("Status":"running","Running":false)");
  EXPECT_EQ(next(), "kill15");
  EXPECT_EQ(next(), "");
  State(R"("Status":"exited","ExitCode":137)");
  EXPECT_EQ(next(), "kill9");
  EXPECT_EQ(next(), "die");
}

TEST_F(PodmanTest, AStoppingContainerStillRuns) {
  EXPECT_EQ(ParseContainerList(R"([{"State":"stopping"}])")->at(0).state, "running");
}

TEST(ProcessTree, HasOnlyTheContainersProcesses) {
  const TempFolder proc;
  proc.Write("344/stat", "344 (a) b) S 333 0");
  proc.Write("344/mountinfo", "321 309 0:68 /containers/c1/hostname /etc/hostname rw\n");
  proc.Write("356/stat", "356 (java) S 344 0");
  proc.Write("400/stat", "400 (java) S 333 0");
  proc.Write("400/mountinfo", "30 29 0:69 / /containers/c1/shm rw\n");
  ContainerDetail container;
  container.id = "c1";
  container.pid = 344;
  const auto tree = ReadProcessTree(proc.path(), container);
  ASSERT_TRUE(tree.ok()) << tree.status();
  ASSERT_EQ(tree->size(), 2U);
  EXPECT_EQ(tree->at(0).name, "a) b");
  EXPECT_EQ(tree->at(1).pid, 356);
  container.pid = 400;
  EXPECT_FALSE(ReadProcessTree(proc.path(), container).ok());
}

}  // namespace
}  // namespace drover::agent
