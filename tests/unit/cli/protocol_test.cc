// A controller or an agent with another protocol number, as the CLI meets them.
#include <gmock/gmock.h>
#include <signal.h>
#include <sys/wait.h>

#include <filesystem>

#include "common/base/files.h"
#include "controller/cli/local/startup.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

using ProtocolTest = CliTest;

TEST_F(ProtocolTest, NoCommandUsesAnOlderController) {
  fleet_.protocol = kProtocol - 1;
  clusters_.clusters.add_clusters()->set_name("logs");
  for (const std::vector<std::string>& command :
       std::vector<std::vector<std::string>>{{"status"},
                                             {"upgrade", "logs", "--to", "patch", "--unattended"},
                                             {"host", "revoke", "h1", "--yes"},
                                             {"host", "add", "--cluster", "logs"}}) {
    const Result result = Run(command);
    EXPECT_EQ(result.exit, Exit::kError);
    EXPECT_THAT(result.err, ::testing::EndsWith("): update drover-controller\n")) << command[0];
  }
  EXPECT_EQ(rollouts_.calls, 0);
  EXPECT_EQ(fleet_.revoked, 0);
  EXPECT_EQ(Run({"version"}).exit, Exit::kOk);
}

TEST_F(ProtocolTest, ANewerControllerServes) {
  fleet_.protocol = kProtocol + 1;
  EXPECT_EQ(Run({"host", "ls"}).exit, Exit::kOk);
}

TEST_F(ProtocolTest, ListsMarkEveryOtherAgentAndExplainTheFirstOnes) {
  rollouts_.list = [](const auto&, auto&) { return grpc::Status::OK; };
  for (int i = 1; i <= 7; ++i) {
    v1::Host& host = *fleet_.hosts.add_hosts();
    host.set_name("h" + std::to_string(i));
    host.set_connected(true);
    host.set_protocol_mismatch("update " + host.name());
  }
  for (const Result& result : {Run({"host", "ls"}), Run({"status"})}) {
    EXPECT_THAT(result.out, ::testing::ContainsRegex("h7 +connected, needs update"));
    EXPECT_THAT(result.out, ::testing::HasSubstr("update h5\nand 2 more hosts"));
  }
  EXPECT_THAT(Run({"host", "show", "h7"}).out, ::testing::HasSubstr("update h7"));
}

// The fake answers for the background programs, and three processes hold their locks.
class OlderProgramsTest : public CliTest {
 protected:
  void SetUp() override {
    state_.directory = std::filesystem::path(Path("control.sock")).parent_path();
    env_.executable = Path("drover");
    for (const std::string name : {"supervisor", "controller", "agent"}) {
      const auto lock = FileLock::Acquire(Path(name + ".lock"), FileLock::Mode::kExclusive);
      ASSERT_TRUE(lock.ok());
      const auto pid = local::StartDaemon({"/bin/sleep", "120"}, {}, Path("log"), lock->fd());
      ASSERT_TRUE(pid.ok());
      pids_.push_back(*pid);
      ASSERT_TRUE(WriteFileAtomically(Path(name + ".pid"), std::to_string(*pid)).ok());
    }
  }
  void TearDown() override {
    for (const pid_t pid : pids_) {
      ::kill(pid, SIGKILL);
      ::waitpid(pid, nullptr, 0);
    }
  }

  void Install(const std::string& program, const std::string& version) {
    const std::string script = "#!/bin/sh\necho " + program + " " + version + "\n";
    ASSERT_TRUE(WriteFileAtomically(Path(program), script, 0700).ok());
  }

  int RunningAfterCommand() {
    const Status status = local::StopOlderPrograms(env_, state_);
    EXPECT_TRUE(status.ok()) << status;
    return Running();
  }

  int Running() {
    int count = 0;
    for (const std::string name : {"supervisor", "controller", "agent"})
      count +=
          FileLock::Acquire(Path(name + ".lock"), FileLock::Mode::kExclusiveNoWait).ok() ? 0 : 1;
    return count;
  }

  LocalState state_;
  std::vector<pid_t> pids_;
};

TEST_F(OlderProgramsTest, AnOlderControllerStopsOnceAnotherIsInstalled) {
  Install("drover-controller", "0.2.0");
  EXPECT_EQ(RunningAfterCommand(), 3);
  fleet_.protocol = kProtocol - 1;
  Install("drover-controller", "0.1.0");
  EXPECT_EQ(RunningAfterCommand(), 3);
  Install("drover-controller", "0.2.0");
  EXPECT_EQ(RunningAfterCommand(), 0);
}

TEST_F(OlderProgramsTest, SoDoesAnOlderAgent) {
  v1::Host& host = *fleet_.hosts.add_hosts();
  host.set_name(kLocalHost);
  host.set_agent_version("0.1.0");
  host.set_protocol_mismatch("older");
  Install("drover-agent", "0.1.0");
  EXPECT_EQ(RunningAfterCommand(), 3);
  Install("drover-agent", "0.2.0");
  EXPECT_EQ(RunningAfterCommand(), 0);
}

TEST_F(OlderProgramsTest, TheJobOfAnotherCommandIsNotEnded) {
  fleet_.protocol = kProtocol - 1;
  Install("drover-controller", "0.2.0");
  const auto other = FileLock::Acquire(state_.ClientsLock(), FileLock::Mode::kShared);
  EXPECT_THAT(Message(local::StopOlderPrograms(env_, state_)),
              ::testing::HasSubstr("another drover command"));
  EXPECT_EQ(Running(), 3);
}

}  // namespace
}  // namespace drover::cli
