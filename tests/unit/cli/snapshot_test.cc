// snapshot create and prove: how each end ends, and what is said where they are left.
#include <gmock/gmock.h>

#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// What goes to stderr; knows when something was said of a snapshot.
class Telling final : public std::stringbuf {
 public:
  std::atomic<bool> told = false;

 private:
  int sync() override {
    if (str().find("IN_PROGRESS") != std::string::npos) told = true;
    return 0;
  }
};

class SnapshotTest : public CliTest {
 protected:
  SnapshotTest() { Seen("IN_PROGRESS"); }

  void Seen(const std::string& state) {
    v1::Snapshot snapshot;
    snapshot.set_name("s1");
    snapshot.set_state(state);
    snapshots_.progress.push_back(snapshot);
  }

  // Ctrl-C, once all was written. The command may not listen yet.
  void InterruptAtTheEnd() {
    snapshots_.then_hang = [this] {
      while (!interrupts_.Trigger()) std::this_thread::yield();
    };
  }
};

// The controller ends the stream of one that did not become whole with an error.
TEST_F(SnapshotTest, OneThatDidNotBecomeWholeIsExitFour) {
  for (const char* state : {"PARTIAL", "FAILED"}) {
    snapshots_.progress.clear();
    Seen(state);
    snapshots_.create_status =
        grpc::Status(grpc::StatusCode::FAILED_PRECONDITION,
                     std::string("snapshot s1 ended as ") + state + ": logs[0]: disk full");
    const Result result = Run({"snapshot", "create", "search"});
    EXPECT_EQ(result.exit, Exit::kFailed) << result.err;
    EXPECT_THAT(result.err, HasSubstr("error: snapshot s1 ended as"));
    EXPECT_THAT(result.out, HasSubstr(state));
  }
}

TEST_F(SnapshotTest, WhatNeverEndedIsAnErrorOfTheCall) {
  snapshots_.create_status =
      grpc::Status(grpc::StatusCode::UNAVAILABLE, "the cluster does not answer");
  EXPECT_EQ(Run({"snapshot", "create", "search"}).exit, Exit::kError);
  snapshots_.progress.clear();
  snapshots_.create_status = grpc::Status(grpc::StatusCode::ALREADY_EXISTS, "s1 exists already");
  EXPECT_EQ(Run({"snapshot", "create", "search"}).exit, Exit::kError);
}

TEST_F(SnapshotTest, CtrlCLeavesItAndSaysHowToLook) {
  Telling told;
  std::ostream err(&told);
  std::ostringstream out;
  env_.err = &err;
  env_.out = &out;
  snapshots_.then_hang = [&] {
    while (!told.told) std::this_thread::yield();
    EXPECT_TRUE(interrupts_.Trigger());
  };
  EXPECT_EQ(cli::Run({"snapshot", "create", "search"}, env_), Exit::kWatchEnded);
  EXPECT_THAT(told.str(), AllOf(HasSubstr("detached: snapshot s1 is still running"),
                                HasSubstr("drover snapshot show search s1")));
  EXPECT_FALSE(interrupts_.Trigger());
}

TEST_F(SnapshotTest, SoDoesATimeout) {
  snapshots_.then_hang = [] {};
  const Result result = Run({"snapshot", "create", "search", "--timeout", "300ms"});
  EXPECT_EQ(result.exit, Exit::kWatchEnded);
  EXPECT_THAT(result.err, HasSubstr("is still running"));
}

// Nobody has seen it begin.
TEST_F(SnapshotTest, LeftBeforeTheFirstAnswerItMayNotHaveBegun) {
  snapshots_.progress.clear();
  InterruptAtTheEnd();
  const Result result = Run({"snapshot", "create", "search"});
  EXPECT_EQ(result.exit, Exit::kWatchEnded);
  EXPECT_THAT(result.err,
              HasSubstr("if it started, it keeps running and drover snapshot ls search lists it"));
}

TEST_F(SnapshotTest, AProofThatIsLeftDoesNotSayWhatItDoesNotKnow) {
  InterruptAtTheEnd();
  const Result result = Run({"snapshot", "prove", "search", "nightly"});
  EXPECT_EQ(result.exit, Exit::kWatchEnded);
  EXPECT_THAT(result.err,
              AllOf(HasSubstr("interrupted: the indexes of the test restore are being deleted"),
                    Not(HasSubstr("is deleted"))));
}

TEST_F(SnapshotTest, SetupPrintsTheLinesAndAsksNothing) {
  v1::FileLines& file = *snapshots_.prepared.add_files();
  file.set_host("h1");
  file.set_path("/srv/ops/compose.yaml");
  file.set_below("services: opensearch: environment:");
  file.add_lines("- path.repo=/snap");
  snapshots_.prepared.add_next("drover restart ops");
  const Result result = Run({"snapshot", "setup", "ops", "--type", "fs", "--place", "/mnt/nas"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_EQ(snapshots_.preparing.type(), "fs");
  EXPECT_EQ(snapshots_.preparing.place(), "/mnt/nas");
  EXPECT_THAT(result.out, AllOf(HasSubstr("add to /srv/ops/compose.yaml on h1"),
                                HasSubstr("- path.repo=/snap\n"), HasSubstr("drover restart ops")));
  const Result json = Run({"snapshot", "setup", "ops", "-o", "json"});
  EXPECT_THAT(json.out, HasSubstr("\"- path.repo=/snap\""));
  EXPECT_EQ(Run({"snapshot", "setup", "ops", "--type", "nfs"}).exit, Exit::kError);
}

}  // namespace
}  // namespace drover::cli
