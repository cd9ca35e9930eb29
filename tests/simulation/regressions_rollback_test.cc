// Runs with a rollback or a revert that once failed.
#include "tests/simulation/regression.h"

namespace drover::simulation {
namespace {

TEST(Regression, OneEmptyNodeRunsAloneBeforeARollbackIsResumed) {
  ExpectNoViolation(R"(
    seed=9800019444 undo=3
    NodeNeverJoins host=2 at=2435
    NodeCrashLoops at=6216)");
}

TEST(Regression, AnAbortWhileARollbackFromExternalFilesEmptiesAVolume) {
  ExpectNoViolation(R"(
    seed=5729027955 undo=1 pause_after_first external_files
    Abort at=4242)");
}

TEST(Regression, ARollbackPlanAnnouncesALossWhileAHostCannotBeInspected) {
  ExpectNoViolation(R"(
    seed=4913000122 members=1 managers=1 full_stop no_repository owner
    NodeRejectsOptions
    HostReboots at=62760 lasts=132528)");
}

TEST(Regression, AnAbortedRollbackNamesASharedFileThatItCannotRead) {
  ExpectNoViolation(R"(
    seed=110290 undo=1 pause_after_first shared no_repository controllers=3
    MessagesDoubled at=10774 lasts=47483
    IndexRed at=1235 lasts=6195
    EngineDown host=1 at=40757 lasts=25237
    WrongVersion host=1 at=17508
    OtherVolume host=2 at=60194 lasts=73489
    ElectionMoves at=67061
    Abort at=21908
    lease CommitLate trigger=commit count=20 at=52416 lasts=2655
    lease CommitLate at=12617 lasts=13705
    lease CutOff at=12617 lasts=14231
    lease MachineLost at=20394 lasts=42508)");
}

TEST(Regression, ARollbackStartsTheNodeWithTheLastCopyAgain) {
  ExpectNoViolation(R"(seed=6500043108 undo=1 pause_after_first allocation_was_set
    HostReboots host=2 at=2520 lasts=24137
    NodeKilled host=1 at=66044)");
}

TEST(Regression, ARevertNamesAFileThatOtherNodesShare) {
  ExpectNoViolation(R"(seed=4836 undo=1 revert pause_after_first shared)");
}

TEST(Regression, AnAbortedRollbackStartsANodeThatCrashedJustBeforeItsStop) {
  ExpectNoViolation(R"(seed=10200000561 undo=1 pause_after_first watches hooks
    NodeKilled host=1 at=4787
    Abort at=5502)");
}

TEST(Regression, NoRollbackIsOfferedIfTheNodeHasJoinedOnTheOldVersion) {
  ExpectNoViolation(R"(seed=8500000744 clients
    Abort at=47686
    SecondController at=7441
    NodeCrashLoops host=1 at=1757)");
}

TEST(Regression, NoRollbackIsOfferedIfOnlyTheClusterShowsTheOldVersion) {
  ExpectNoViolation(R"(seed=10100002908 managers=2 allocation_was_set creates_indexes hooks
    LinkDown host=2 at=32801 lasts=82692
    RestoredBackup at=11326
    NodeHangs host=2)");
}

TEST(Regression, ARevertThatBeginsDuringAnElectionKeepsTheSettings) {
  ExpectNoViolation(R"(seed=7300011655 undo=1 revert pause_after_first allocation_was_set
    ElectionMoves at=496)");
}

TEST(Regression, AnAbortedRollbackNamesAFileThatItCouldNotRead) {
  ExpectNoViolation(R"(seed=83300008524 undo=1 pause_after_first shared hooks
    Pause at=1226
    EngineDown host=2 at=52333 lasts=19105
    Abort at=69995)");
}

TEST(Regression, AnAbortedRevertNamesASharedFileThatItCouldNotRead) {
  ExpectNoViolation(R"(seed=92500004346 undo=1 revert pause_after_first shared watches
    ControllerDies at=6030
    EngineDown host=1 at=38516 lasts=15610
    Abort at=35820)");
}

TEST(Regression, ARevertThatIsRefusedWhileTheNodesAreClosed) {
  ExpectNoViolation(R"(
    seed=7310924 members=5 max_unavailable=2 undo=2 allocation_was_set full_stop hooks
    RepliesLost at=9720 lasts=10151
    ComposeFails host=4 at=23390 lasts=108716)");
}

TEST(Regression, ARevertThatPausesWhileTheNodesAreClosed) {
  ExpectNoViolation(R"(
    seed=679 members=5 max_unavailable=2 undo=3 full_stop hooks
    MessagesLate host=2 at=20255 lasts=47718
    NodeEndsAtBoot host=4 at=5582
    HostReboots at=37036 lasts=114879)");
}

TEST(Regression, APausingRollbackStartsNoNewNodeBesideThoseOfAnotherController) {
  ExpectNoViolation(R"(
    seed=8807530 members=5 max_unavailable=2 undo=2 full_stop links
    SecondController at=4943
    OtherVolume at=28294 lasts=23421)");
}

TEST(Regression, ARestoredControllerPausesARollbackThatHasClosedTheNodes) {
  ExpectNoViolation(R"(
    seed=8528938 undo=2 allocation_was_set full_stop watches links
    Pause at=19412
    AgentDiesBeforeWrite host=2 count=5
    RestoredBackup at=7903)");
}

}  // namespace
}  // namespace drover::simulation
