// Runs that once failed, as the simulator prints them (scenario_text.h).
#include "tests/simulation/regression.h"

namespace drover::simulation {
namespace {

TEST(Regression, AnElectionBetweenTheGateAndTheStop) {
  ExpectNoViolation(R"(
    seed=3100079721 members=5 max_unavailable=2 unreplicated_index allocation_was_set shared
    NodeNeverJoins host=1 at=46874
    CallsLate at=17662 lasts=9711
    CallsLate at=28591 lasts=6541
    ElectionMoves at=34748)");
}

TEST(Regression, AnExternalFileOnAHostThatIsDownAtTheEnd) {
  ExpectNoViolation(R"(
    seed=5027202470 managers=1 companions=1 allocation_was_set via_agents shared external_files
    HostReboots host=1 at=1812 lasts=46090)");
}

TEST(Regression, APauseWhileALateRequestMayStillLand) {
  ExpectNoViolation(R"(
    seed=4496 full_stop
    Pause at=12756
    CallsLate at=2330 lasts=1888)");
}

TEST(Regression, AnAgentReturnsWhileAnAbortWaitsForItsHooks) {
  ExpectNoViolation(R"(
    seed=5728022684 members=5 major shared hooks
    Abort at=50488
    ControllerDiesBeforeAction count=49
    LinkDown host=2 at=29330 lasts=39489
    RepliesLost at=3412 lasts=12729)");
}

TEST(Regression, AResumeAfterAReturnThatWasGivenUp) {
  ExpectNoViolation(R"(
    seed=5027300749 managers=2 full_stop no_repository
    NodeCrashLoops at=3249)");
}

TEST(Regression, AnAbortAfterAFailedTrialStartsWhatTheOwnerStopped) {
  ExpectNoViolation(R"(
    seed=5027300295 members=1 managers=1 full_stop no_repository owner
    NodeRejectsOptions)");
}

TEST(Regression, ACrashedNodeRestartsOnItsEmptiedVolume) {
  ExpectNoViolation(R"(
    seed=6100004880 undo=1 pause_after_first
    MessagesDoubled host=1 at=55719 lasts=45568
    SettingsRefused at=12322 lasts=1156
    AgentDiesBeforeWrite host=1 count=5
    NodeKilled host=1 at=4536)");
}

TEST(Regression, AnAbortWhileTheEngineOfASharedFileIsDown) {
  ExpectNoViolation(R"(
    seed=6800016389 companions=1 unreplicated_index major shared
    Abort at=58264
    RepliesLost at=3285 lasts=14808
    RecoveryStuck at=52012 lasts=44300
    RegistryDown at=2140 lasts=2874
    AgentDies at=31877
    ControllerDiesBeforeCommit count=91
    EngineDown host=1 at=32695 lasts=25825)");
}

TEST(Regression, ANodeThatWasDownServesWhenItsStopArrives) {
  ExpectNoViolation(R"(
    seed=7564 allocation_was_set major hooks
    AgentDiesBeforeWrite host=2 count=5
    NodeNeverJoins at=55013
    HostReboots host=2 at=13838 lasts=58167
    SnapshotStalls at=65018 lasts=2331)");
}

TEST(Regression, AnAbortNoticesTheNewVersionThatWasStartedByHand) {
  ExpectNoViolation(R"(
    seed=4812271875 members=1 managers=1 full_stop owner
    StartFails)");
}

// The snapshot ends right after the takeover, before the last agent has connected.
TEST(Regression, TheImageCheckWaitsForAgentsInTheNextPhaseToo) {
  ExpectNoViolation(R"(
    seed=14771 managers=2 restart external_files same_version controllers=2
    lease CommitLate at=36668 lasts=959
    lease FrozenUnkillable trigger=change count=11 at=49805 lasts=9477
    lease CutOff of_standby at=25287 lasts=12182
    lease CommitLate trigger=commit count=38 at=29023 lasts=42412
    lease MachineLost at=2474 lasts=53135)");
  ExpectNoViolation(R"(
    seed=24310 restart via_agents external_files same_version controllers=3
    lease DatabaseDown at=1511 lasts=50989)");
}

TEST(Regression, AStoppedNodeStartsAgainAfterADockerEngineOutage) {
  ExpectNoViolation(R"(
    seed=561607 members=1 managers=1 controllers=3
    Abort at=58783
    EngineDown at=6896 lasts=23285
    CallsLate at=64535 lasts=13271
    ComposeFails at=3197 lasts=65740
    lease CutOff trigger=change count=5 at=31827 lasts=33564
    lease CommitLate trigger=commit count=45 at=44693 lasts=10013)");
}

TEST(Regression, TheTimeThatALeaderWasFrozenDoesNotCountAsAStall) {
  ExpectNoViolation(R"(
    seed=800497 allocation_was_set restart restart_one hooks controllers=2
    lease Frozen of_standby at=9597 lasts=9502
    lease FrozenUnkillable trigger=order count=10 at=21251 lasts=57256
    lease MachineLost at=23047 lasts=7047
    lease FrozenUnkillable trigger=order count=7 at=28270 lasts=55988
    lease DatabaseDown at=37621 lasts=56991
    lease CommitLost trigger=commit count=90 at=31264 lasts=27450
    lease CutOff trigger=commit count=90 at=31264 lasts=28527)");
}

TEST(Regression, AHookOfANodeThatIsFoundDownIsUndoneBeforeItRunsAgain) {
  ExpectNoViolation(R"(
    seed=853852 restart hooks controllers=3
    SnapshotStalls at=66757 lasts=56786
    NodeKilled at=32927
    NoManager at=45419 lasts=38535
    NodeJoinsAndLeaves host=2 at=62389
    WrongVersion host=1 at=20361
    HostReboots host=2 at=31106 lasts=32827
    lease Frozen at=35266 lasts=8587)");
}

TEST(Regression, AnAbortStartsANodeThatCannotReturnToItsOldImage) {
  ExpectNoViolation(R"(
    seed=6101006899 restart shared no_repository same_version
    NodeCrashLoops host=2 at=4082
    Abort at=39569)");
}

TEST(Regression, AVolumeThatWasSetAsideDuringAnAbortIsNotTakenForHalfMoved) {
  ExpectNoViolation(R"(
    seed=6201002228 undo=1 pause_after_first shared
    Abort at=4666)");
}

TEST(Regression, ABrokenLinkCutsOffEveryNodeOfASharedHost) {
  ExpectNoViolation(R"(
    seed=5729036794 companions=1 allocation_was_set shared
    LinkDown host=2 at=5784 lasts=88335
    ControllerDiesAfterCommit count=19)");
}

TEST(Regression, ALateRequestIsUndoneAfterManyRefusals) {
  ExpectNoViolation(R"(
    seed=6201087996 full_stop hooks
    CallsLate at=4368 lasts=5405
    SettingsRefused at=8627 lasts=19462)");
}

TEST(Regression, LossIsCountedWhenTheOwnerHadStoppedTheNodesBeforeTheBackup) {
  ExpectNoViolation(R"(
    seed=5930087599 members=1 managers=1 full_stop owner
    NodeEndsAtBoot
    Pause at=2267)");
}

TEST(Regression, OneErrorAfterASuspensionDoesNotFailTheSnapshot) {
  ExpectNoViolation(R"(
    seed=5931126046 members=5 max_unavailable=2 managers=2 allocation_was_set via_agents shared controllers=2
    lease DatabaseDown at=35793 lasts=10155
    lease DatabaseFlaky at=7954 lasts=10020
    lease Suspended trigger=order count=9 at=37631 lasts=53956)");
}

TEST(Regression, APauseRestoresTheSettingsWhenOneIsArchivedAgainDuringAnOutage) {
  ExpectNoViolation(R"(
    seed=5932094478 members=5 max_unavailable=2 managers=2 allocation_was_set major via_agents shared homeless_replica search_replica
    Pause at=35113
    CallsFail at=23893 lasts=17810
    NodeJoinsAndLeaves host=3 at=17006)");
}

TEST(Regression, ABackupWhoseResultWasLostIsNotReusedAfterTheNodeHasServed) {
  ExpectNoViolation(R"(
    seed=5940120624 members=1 managers=1 full_stop no_repository owner
    HostReboots at=4668 lasts=121138)");
}

TEST(Regression, AnAbortedRepairNamesTheNodesThatAreDown) {
  ExpectNoViolation(R"(seed=153 managers=2 set_back
    Abort at=20624
    StartFails host=1 at=7638)");
}

TEST(Regression, ARequestThatHasTimedOutIsNoObservation) {
  ExpectNoViolation(R"(seed=6500030465 restart restart_one hooks
    CallsSlow at=12701 lasts=29475
    HostReboots at=24522 lasts=91988
    CallsLate at=3493 lasts=13104)");
}

TEST(Regression, AStopThatKeepsFailingIsNotRepeatedWithoutItsGate) {
  ExpectNoViolation(R"(seed=6700019900 restart hooks
    MessagesLate at=57087 lasts=32342
    EngineDown at=28834 lasts=33963)");
}

TEST(Regression, ArchivedSettingsAreClearedWhileTheClusterAnswers) {
  ExpectNoViolation(R"(seed=6700022147 major full_stop no_repository external_files
    StartFails at=57238
    CallsLate at=2750 lasts=18384
    EngineDown at=40847 lasts=21905
    NodeKilled host=1 at=27726
    NodeJoinsAndLeaves host=1 at=18476
    ControllerDiesBeforeCommit count=57)");
}

TEST(Regression, ABackupStartsANodeAgainThatWasKilledWhileStarting) {
  ExpectNoViolation(R"(seed=6800002345 companions=2 restart full_stop no_repository homeless_replica
    NodeKilled host=1 at=5282)");
}

TEST(Regression, NoHookIsUndoneWhileItsNodeReturns) {
  ExpectNoViolation(R"(seed=6900003788 restart shared hooks
    AgentDiesAfterWrite host=1 count=14
    NodeCrashesLater at=28110)");
}

TEST(Regression, ACrashLoopIsNotStoppedAsItJoinsWithALastCopy) {
  ExpectNoViolation(R"(seed=6900004856 allocation_was_set
    Resume at=57952
    NodeOutOfMemory
    NodeOutOfMemory host=1
    NodeOutOfMemory host=2)");
}

TEST(Regression, AReturnSaysThatItWaitsForAnUndo) {
  ExpectNoViolation(R"(seed=7100006908 companions=1 restart watches hooks
    NoManager at=2269 lasts=15461
    NodeJoinsAndLeaves at=23016
    RepliesLost at=45070 lasts=17161)");
}

TEST(Regression, AReturnDoesNotStopANodeAsItJoinsWithALastCopy) {
  ExpectNoViolation(R"(seed=7100047409 restart watches hooks
    MessagesLate host=1 at=13823 lasts=33516
    NodeOutOfMemory host=1
    NodeOutOfMemory host=2)");
}

TEST(Regression, NodesThatAnotherControllerHasReturnedGetNewBackups) {
  ExpectNoViolation(R"(seed=10100002082 companions=2 full_stop
    SecondController at=16494
    EngineDown host=2 at=17187 lasts=38500
    NodeFillsDisk host=2)");
}

TEST(Regression, AReturnDoesNotStopTheOnlyCopyOfANewIndex) {
  ExpectNoViolation(R"(seed=8500002088 restart no_repository clients
    CallsSlow at=32461 lasts=22631
    NodeCrashesLater
    NodeCrashesLater host=1
    NodeCrashesLater host=2)");
}

TEST(Regression, APauseDoesNotInterruptAReturnThatHasStoppedANode) {
  ExpectNoViolation(R"(seed=1123 members=5 max_unavailable=2 restart via_agents watches
    CallsLate at=64094 lasts=17534
    ControllerDiesAfterAction count=81
    Pause at=47752
    NodeCrashLoops host=4 at=60516
    NodeOutOfMemory
    NodeOutOfMemory host=1
    NodeOutOfMemory host=2
    NodeOutOfMemory host=3
    NodeOutOfMemory host=4)");
}

TEST(Regression, AnAbortFinishesTheMoveOfANodesDataAndStartsIt) {
  ExpectNoViolation(R"(seed=1039 undo=1 pause_after_first watches
    Abort at=12619
    HostReboots host=1 at=4231 lasts=20698
    ControllerDiesAfterCommit count=104
    ControllerDiesBeforeCommit count=19)");
}

TEST(Regression, AReturnThatTheClusterRefusedStaysImpossible) {
  ExpectNoViolation(R"(seed=7400011945 managers=2 companions=1 major shared
    NodeCrashLoops at=30636
    Resume at=42476
    AgentDiesAfterWrite host=2 count=15
    NodeCrashesLater host=1 at=7203)");
}

TEST(Regression, APauseRestoresTheSettingsOnceItsNodesHaveRejoined) {
  ExpectNoViolation(
      R"(seed=77113128 unreplicated_index allocation_was_set full_stop shared no_repository
    HostReboots host=2 at=7343 lasts=76962
    ControllerDies at=32315
    Pause at=65373
    ControllerDiesAfterAction count=45
    ControllerDiesBeforeCommit count=12)");
}

TEST(Regression, AFailedNodeReturnsAlthoughItsBatchHasLostAHost) {
  ExpectNoViolation(R"(seed=83300016576 members=5 max_unavailable=2 watches
    HostReboots host=3 at=8626 lasts=126276
    NodeHangs host=4)");
}

TEST(Regression, TheOperatorStartsANodeWhoseReturnARestoredControllerDoesNotKnow) {
  ExpectNoViolation(
      R"(seed=93600000537 members=5 max_unavailable=2 managers=1 companions=1 allocation_was_set
    NodeEndsAtBoot at=25300
    RestoredBackup at=25181)");
}

TEST(Regression, APauseWhileOneNodeOfABatchHasFailedAndAnotherDoesNotJoin) {
  ExpectNoViolation(R"(
    seed=7352416 members=5 max_unavailable=2 managers=2 restart clients hooks
    NodeNeverJoins host=2 at=1512
    Pause at=24726
    NodeHangs host=4)");
}

TEST(Regression, OneNodeOfABatchReturnsWhileTheHostOfAnotherIsLost) {
  ExpectNoViolation(R"(
    seed=101000038388 members=5 max_unavailable=2 restart homeless_replica search_replica
    ControllerDiesBeforeCommit count=23
    HostReboots host=1 at=10218 lasts=111295
    NodeHangs host=1
    NodeHangs host=3)");
}

TEST(Regression, ANodeThatAnotherControllerHasReturnedIsStillBootingAtTheResume) {
  ExpectNoViolation(R"(
    seed=101000021525 full_stop links
    HostReboots at=50249 lasts=121171
    AgentDiesBeforeWrite count=14
    NodeCrashLoops host=1 at=2511
    NodeKilled at=30135
    RestoredBackup at=14152)");
}

TEST(Regression, TheElectedClusterManagerDoesNotWaitForANodeThatWaitsForIt) {
  ExpectNoViolation(R"(
    seed=8527180 managers=1 no_repository homeless_replica clients hooks
    WrongVersion host=1 at=612
    EngineDown at=57298 lasts=7919)");
}

TEST(Regression, ARestoredControllerLeavesANodeStoppedThatItFindsFailed) {
  ExpectNoViolation(R"(
    seed=8802233 members=5 shared links
    SettingsRefused at=6363 lasts=28013
    NodeJoinsAndLeaves host=1 at=7445
    NodeCrashLoops host=2 at=37451
    RestoredBackup at=34583)");
}

TEST(Regression, ASuccessNamesAFileThatAnotherControllerHasSetBack) {
  ExpectNoViolation(R"(
    seed=8703782 managers=2 restart via_agents homeless_replica same_version watches links
    ControllerDiesBeforeAction count=42
    SecondController at=7055)");
}

}  // namespace
}  // namespace drover::simulation
