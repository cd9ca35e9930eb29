// Runs that once failed with a second controller, or with one that was restored from a backup.
#include <gmock/gmock.h>

#include "tests/simulation/regression.h"

namespace drover::simulation {
namespace {

TEST(Regression, ABackupFromBeforeTheFirstChangeOfSettings) {
  ExpectNoViolation(R"(
    seed=3100014463 companions=1 no_repository
    AgentDiesAfterWrite count=7
    Resume at=3083
    CallsSlow at=20373 lasts=16027
    RepliesLost at=44851 lasts=13610
    RepliesLost at=4963 lasts=8009
    NoManager at=37375 lasts=14202
    NodeKilled host=2 at=43380
    EngineDown host=2 at=6798 lasts=34911
    ElectionMoves at=13523
    RestoredBackup at=16995)");
}

TEST(Regression, ARevertThatTheOtherControllerHasFinished) {
  ExpectNoViolation(R"(
    seed=8510768 undo=2 major full_stop watches
    SecondController at=9145
    ControllerDiesAfterAction count=38
    DiskFull host=1 at=1091 lasts=59645
    AgentDies host=2 at=637)");
}

TEST(Regression, ALateRequestThatTheBackupDoesNotKnow) {
  ExpectNoViolation(R"(
    seed=6700070037
    CallsLate at=19528 lasts=16026
    IndexRed at=56115 lasts=35215
    NodeEndsAtBoot host=1 at=57734
    HostSlow at=1320 lasts=8145
    RestoredBackup at=15003)");
}

TEST(Regression, AResumeWhileAnAgentIsAway) {
  ExpectNoViolation(R"(
    seed=6700086580 members=5 max_unavailable=2 managers=2 allocation_was_set homeless_replica search_replica
    EngineDown host=3 at=8274 lasts=18038
    StartFails host=1 at=7857
    MessagesLate host=3 at=32896 lasts=5087
    SecondController at=9255
    ComposeFails host=2 at=67419 lasts=22267)");
}

TEST(Regression, AnotherControllerHasUpgradedNodesSinceTheirBackup) {
  ExpectNoViolation(R"(
    seed=6800180509 members=5 full_stop
    Abort at=12377
    NodeKilled at=19798
    Pause at=63790
    ComposeFails at=23026 lasts=115195
    ElectionMoves at=19091
    RestoredBackup at=6188)");
  ExpectNoViolation(R"(
    seed=6800218180 managers=2 companions=2 full_stop no_repository
    Approve at=36900
    AgentDiesAfterWrite host=1 count=12
    HostReboots host=2 at=42912 lasts=69993
    ComposeFails host=2 at=13924 lasts=93738
    RestoredBackup at=6322)");
}

TEST(Regression, AJournalRepeatsAStopOfANodeThatRunsAgain) {
  ExpectNoViolation(R"(
    seed=7000087927 managers=2 companions=2 full_stop no_repository
    Abort at=59134
    ControllerDiesBeforeCommit count=12
    RegistryDown at=2907 lasts=19052
    ComposeFails host=1 at=23804 lasts=27007
    RestoredBackup at=15063)");
  ExpectNoViolation(R"(
    seed=7000180346 major full_stop no_repository homeless_replica
    SnapshotPartial at=57934
    RegistryDown at=8778 lasts=35517
    DiskFull at=50013 lasts=43124
    ComposeFails at=3180 lasts=33831
    ElectionMoves at=29165
    RestoredBackup at=3596)");
}

TEST(Regression, ANodeThatAnotherControllerHasReturnedIsNotDone) {
  ExpectNoViolation(R"(
    seed=6400039559 companions=1 allocation_was_set full_stop shared homeless_replica
    SecondController at=9422
    AgentDiesAfterWrite count=12
    NodeUnreachable host=1)");
}

TEST(Regression, ASuccessNamesACompanionThatItCannotSeeAtTheEnd) {
  ExpectNoViolation(R"(
    seed=5730028804 companions=2 allocation_was_set no_repository
    ControllerDiesAfterCommit count=90
    ControllerDiesAfterCommit count=26
    AgentDiesAfterWrite count=6
    SecondController at=33641)");
}

TEST(Regression, APauseStartsNoOldNodeAfterAnotherControllerHasStartedNewOnes) {
  ExpectNoViolation(R"(
    seed=5938037460 members=5 max_unavailable=2 companions=2 full_stop search_replica
    SecondController at=6245
    HostReboots host=3 at=14346 lasts=143929)");
  // The agents of the new nodes are disconnected.
  ExpectNoViolation(R"(
    seed=107048296 members=5 full_stop
    SecondController at=5732
    HostReboots host=1 at=11230 lasts=143929)");
}

TEST(Regression, ARestoredControllerComparesAgainBeforeItStopsANodeThatHasReturned) {
  ExpectNoViolation(R"(
    seed=5939116641 members=5 full_stop hooks
    StartFails at=4113
    RestoredBackup at=11092)");
}

TEST(Regression, AnOldResultOfABackupDoesNotShowThatItsNodeIsDown) {
  ExpectNoViolation(
      R"(seed=6500014134 companions=1 unreplicated_index restart via_agents same_version
    AgentDiesAfterWrite host=2 count=4
    SecondController at=7468)");
}

TEST(Regression, AnAbortLeavesNoNodeThatAnotherControllerHasClosed) {
  ExpectNoViolation(R"(seed=7715948 undo=2 allocation_was_set full_stop hooks
    SecondController at=4897
    Abort at=29089)");
}

TEST(Regression, ARevertedRollbackIsNotResumedByAnotherController) {
  ExpectNoViolation(R"(seed=8210244 undo=2 full_stop no_repository watches
    SecondController at=11823)");
  ExpectNoViolation(R"(seed=7407041 undo=2 full_stop hooks
    AgentDiesAfterWrite count=5
    NodeJoinsAndLeaves host=2 at=7145
    RestoredBackup at=10770)");
}

TEST(Regression, ALateStopOfAReturnSparesTheOldVersion) {
  ExpectNoViolation(R"(seed=6700039993 major full_stop no_repository watches
    EngineDown at=11605 lasts=17145
    RestoredBackup at=15415
    NodeFillsDisk host=2)");
}

TEST(Regression, ARestoredControllerCannotReturnWithoutItsBackup) {
  ExpectNoViolation(R"(seed=6700047379 members=1 managers=1 major external_files built
    NodeCrashLoops at=14898
    Resume at=69872
    RestoredBackup at=54922)");
}

TEST(Regression, BackupsAreCheckedAgainAfterAWaitForAnAgent) {
  ExpectNoViolation(R"(seed=7300040736 members=5 managers=2 full_stop watches
    ControllerDiesBeforeAction count=32
    LinkDown host=2 at=26390 lasts=92296
    HostReboots host=1 at=11646 lasts=93081
    AgentDiesAfterWrite count=16
    RestoredBackup at=60089)");
}

TEST(Regression, AnInterruptedStartDoesNotRecreateANodeThatServes) {
  ExpectNoViolation(R"(seed=7400002839 allocation_was_set restart watches
    SecondController at=14776
    AgentDiesAfterWrite host=2 count=12)");
}

TEST(Regression, AFileThatTheOtherControllerHasSetBackIsEditedAgain) {
  ExpectNoViolation(R"(seed=8300003550 via_agents
    NodeJoinsAndLeaves host=2 at=48979
    SecondController at=10351
    OtherVolume host=2 at=29333 lasts=83935
    NodeOutOfMemory host=1
    NodeOutOfMemory host=2)");
}

TEST(Regression, ARestoredControllerReturnsANodeWithTheBackupOnItsHost) {
  ExpectNoViolation(
      R"(seed=77700030970 members=5 max_unavailable=2 companions=1 unreplicated_index allocation_was_set creates_indexes clients watches
    ControllerDiesAfterAction count=94
    HostReboots host=2 at=34880 lasts=33967
    NodeEndsAtBoot at=4756
    ElectionMoves at=9547
    RestoredBackup at=54658)");
}

TEST(Regression, ARestoredControllerPutsBackTheContainerThatItsHostHasSaved) {
  ExpectNoViolation(
      R"(seed=77700038214 managers=2 companions=1 allocation_was_set restart via_agents homeless_replica external_files same_version
    RecoveryStuck at=9243 lasts=23621
    NodeEndsAtBoot host=2 at=9626
    RestoredBackup at=720)");
}

TEST(Regression, ARestoredControllerBlamesTheStoppedClusterManager) {
  const StatusOr<Scenario> scenario = ParseScenario(
      R"(seed=93600000537 members=5 max_unavailable=2 managers=1 companions=1 allocation_was_set
    NodeEndsAtBoot at=25300
    RestoredBackup at=25181)");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const std::vector<std::string> history = Simulate(*scenario, /*with_history=*/true).history;
  EXPECT_THAT(history, testing::Contains(testing::HasSubstr(
                           "cannot join, because no cluster manager can be elected: os-1 ")));
  EXPECT_THAT(history, testing::Each(testing::Not(testing::HasSubstr("did not join within"))));
}

TEST(Regression, ABackupFromBeforeAnAutomaticRevert) {
  ExpectNoViolation(R"(
    seed=7406669 undo=2 major full_stop watches
    RestoredBackup at=1624)");
}

}  // namespace
}  // namespace drover::simulation
