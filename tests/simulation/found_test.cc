// What the simulation has found, a run each: the shortest list of faults that broke a promise then.
#include <gtest/gtest.h>

#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

Scenario Of(uint64_t seed, std::vector<Fault> faults) {
  Scenario scenario;
  scenario.seed = seed;
  scenario.faults = std::move(faults);
  return scenario;
}

Fault At(FaultKind kind, int at_ms, int host = 0, int lasts_ms = 0) {
  return {kind, Millis(at_ms), 0, host, Millis(lasts_ms)};
}

void ExpectKept(const Scenario& scenario) {
  EXPECT_EQ(Simulate(scenario).violation, "") << Report(scenario);
}

TEST(Found, AFreezeThatLandsAfterTheThaw) {
  ExpectKept(Of(911, {At(FaultKind::kCallsLate, 17'500, 0, 19'000)}));
}

TEST(Found, ARestoredControllerBacksUpOneNodeWhileTheOthersServe) {
  Scenario scenario = Of(4400002062, {{FaultKind::kAgentDiesBeforeWrite, {}, 9, 0},
                                      At(FaultKind::kStartFails, 6'652),
                                      At(FaultKind::kRestoredBackup, 3'704)});
  scenario.companions = 2;
  scenario.via_agents = scenario.allocation_was_set = scenario.full_stop = true;
  ExpectKept(scenario);
}

TEST(Found, AnEditOfASharedFileThatLandsAfterAnAbort) {
  Scenario scenario =
      Of(4812262812, {At(FaultKind::kLinkDown, 5'951, 1, 90'242), At(FaultKind::kAbort, 19'447)});
  scenario.companions = 1;
  scenario.pause_after_first = scenario.allocation_was_set = scenario.major = true;
  scenario.shared = scenario.hooks = scenario.homeless_replica = true;
  ExpectKept(scenario);
}

TEST(Found, ARestoredControllerRecreatesANodeThatServes) {
  Scenario scenario = Of(4812501875, {At(FaultKind::kRestoredBackup, 3'392)});
  scenario.members = 5;
  scenario.max_unavailable = 2;
  scenario.restart = scenario.same_version = scenario.search_replica = true;
  ExpectKept(scenario);
}

TEST(Found, ARestoredControllerStartsTheOldVersionBesideTheNewOne) {
  Scenario scenario = Of(4812400934, {At(FaultKind::kEngineDown, 7'847, 2, 21'786),
                                      At(FaultKind::kRestoredBackup, 18'296),
                                      At(FaultKind::kFileChanges, 19'148, 0, 111'200)});
  scenario.companions = 1;
  scenario.managers = 2;
  scenario.via_agents = scenario.full_stop = scenario.hooks = true;
  scenario.external_files = scenario.built = true;
  ExpectKept(scenario);
}

TEST(Found, ASettingsChangeThatAFrozenAgentHolds) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Scenario scenario =
        Of(seed, {At(FaultKind::kCallsLate, 2'000 * static_cast<int>(seed), 0, 19'000)});
    scenario.via_agents = true;
    ExpectKept(scenario);
  }
}

TEST(Found, EveryEndpointIsLostWithItsAgent) {
  for (int at = 2'000; at <= 50'000; at += 4'000) {
    Scenario scenario = Of(1, {});
    scenario.via_agents = true;
    for (int host = 0; host < 3; ++host) {
      scenario.faults.push_back(At(FaultKind::kLinkDown, at, host, 100'000));
    }
    ExpectKept(scenario);
  }
}

TEST(Found, AStopThatWaitedForItsAgentWhileAnotherControllerWorked) {
  Scenario scenario = Of(2277, {At(FaultKind::kSecondController, 6'000)});
  scenario.members = 5;
  ExpectKept(scenario);
}

TEST(Found, ATimerWhoseTimeHadPassedWasSetAgainAndAgain) {
  Scenario scenario =
      Of(1583, {At(FaultKind::kNodeNeverJoins, 3'600, 1), At(FaultKind::kAbort, 36'800)});
  scenario.allocation_was_set = true;
  ExpectKept(scenario);
}

TEST(Found, ANodeThatWasRecoveringTheOnlyCopyWasStopped) {
  Fault dies;
  dies.kind = FaultKind::kControllerDiesBeforeCommit;
  dies.count = 17;
  Scenario scenario = Of(
      20450, {At(FaultKind::kNodeKilled, 16'000, 0), At(FaultKind::kNodeKilled, 63'700, 2), dies});
  scenario.pause_after_first = scenario.allocation_was_set = true;
  ExpectKept(scenario);
}

TEST(Found, TheOldImageStartedByTheMemoryOfACopy) {
  ExpectKept(Of(56224, {At(FaultKind::kSecondController, 2'300), At(FaultKind::kAbort, 5'300)}));
}

TEST(Found, ASnapshotThatBeganAfterItWasDeleted) {
  Scenario scenario = Of(23571, {At(FaultKind::kCallsLate, 2'600, 0, 18'000)});
  scenario.members = 5;
  scenario.max_unavailable = 2;
  ExpectKept(scenario);
}

TEST(Found, APolicyThatWasStoppedAfterItWasStarted) {
  Scenario scenario =
      Of(43002, {At(FaultKind::kSnapshotFails, 10'100), At(FaultKind::kCallsLate, 300, 0, 14'500)});
  scenario.allocation_was_set = true;
  ExpectKept(scenario);
}

// The copy of a rollout that had ended elsewhere paused, and nobody looked at it any more.
TEST(Found, ARolloutThatPausedAfterItsCopyHadEnded) {
  Fault dies;
  dies.kind = FaultKind::kControllerDiesBeforeAction;
  dies.count = 94;
  const Scenario scenario = Of(36854, {At(FaultKind::kSecondController, 12'200), dies});
  ExpectKept(scenario);
  EXPECT_EQ(Simulate(scenario).phase, rollout::Phase::kSucceeded);
}

// Given up after three tries, and without it the cluster takes no setting back.
TEST(Found, TheOnlyManagerCannotBeStartedAtFirstAfterAnAbort) {
  Scenario scenario = Of(4912, {At(FaultKind::kAbort, 82'800), At(FaultKind::kStartFails, 62'000),
                                At(FaultKind::kNodeCrashLoops, 1'700)});
  scenario.members = scenario.managers = scenario.companions = 1;
  ExpectKept(scenario);
}

TEST(Found, TheOnlyManagerEndsAtBootWhileItIsAborted) {
  Scenario scenario =
      Of(532929, {At(FaultKind::kAbort, 48'800), At(FaultKind::kNodeEndsAtBoot, 1'400)});
  scenario.members = scenario.managers = scenario.companions = 1;
  ExpectKept(scenario);
}

TEST(Found, TheOnlyManagerStoppedByAControllerThatWasFenced) {
  Scenario scenario = Of(32746, {At(FaultKind::kSecondController, 22'700)});
  scenario.managers = 1;
  ExpectKept(scenario);
}

// A run of a million seeds found these.

// The first controller had started it again, the copy ordered it to be made anew while it ran.
TEST(Found, ARestartedMemberThatTheOtherControllerHadStartedAgain) {
  Scenario scenario = Of(282868, {At(FaultKind::kSecondController, 551)});
  scenario.restart = true;
  ExpectKept(scenario);
}

// The same where its agent came long after the order.
TEST(Found, ARestartedMemberWhoseUpWasOrderedLongBefore) {
  Scenario scenario = Of(728947, {At(FaultKind::kCallsFail, 9'535, 0, 15'400),
                                  At(FaultKind::kSecondController, 23'031)});
  scenario.restart = true;
  ExpectKept(scenario);
}

TEST(Found, TheOnlyManagerRestartedByAControllerThatWasFenced) {
  Scenario scenario = Of(89877, {At(FaultKind::kSecondController, 11'073)});
  scenario.restart = scenario.unreplicated_index = scenario.allocation_was_set = true;
  scenario.managers = 1;
  ExpectKept(scenario);
}

// Its call took effect after the controller's death, later than the same call of the next one.
TEST(Found, ASettingThatADeadControllerPutLate) {
  Scenario scenario =
      Of(539985, {At(FaultKind::kCallsLate, 3'000, 0, 20'000), At(FaultKind::kAbort, 23'626),
                  At(FaultKind::kControllerDies, 10'781)});
  scenario.allocation_was_set = true;
  ExpectKept(scenario);
}

// Its late effect was not seen: the cluster did not answer the last look.
TEST(Found, ASettingThatChangedAfterTheLastLookThatWasAnswered) {
  const Scenario scenario = Of(
      312234,
      {At(FaultKind::kCallsLate, 31'183, 0, 4'600), At(FaultKind::kStartFails, 11'044, 0),
       At(FaultKind::kCallsFail, 44'650, 0, 40'100), At(FaultKind::kEngineDown, 12'850, 1, 2'600)});
  ExpectKept(scenario);
}

TEST(Found, ACompanionLeftStoppedByAControllerThatWasFenced) {
  Scenario scenario =
      Of(822638, {At(FaultKind::kAbort, 52'790), At(FaultKind::kSecondController, 20'868),
                  At(FaultKind::kRepliesLost, 38'090, 0, 35'100)});
  scenario.companions = 2;
  ExpectKept(scenario);
}

// A controller from an older backup goes on in a full stop: the members had served since the copies
// of the first stop, and it took them for its own.
TEST(Found, ColdCopiesOfAStopThatAnotherControllerHadMade) {
  Fault dies;
  dies.kind = FaultKind::kAgentDiesBeforeWrite;
  dies.count = 6;
  Scenario scenario = Of(325090, {dies, At(FaultKind::kSecondController, 3'762)});
  scenario.full_stop = true;
  ExpectKept(scenario);
}

// Its stop had failed and taken effect, and the abort came before it was tried again.
TEST(Found, APolicyWhoseStopWasAboutToBeTriedAgain) {
  Scenario scenario =
      Of(2000074646, {At(FaultKind::kApprove, 26'938), At(FaultKind::kAbort, 39'575),
                      At(FaultKind::kRepliesLost, 15'838, 0, 20'249)});
  scenario.restart = scenario.pause_after_first = true;
  ExpectKept(scenario);
  scenario =
      Of(2000142388, {At(FaultKind::kCallsLate, 1'522, 0, 16'537), At(FaultKind::kAbort, 9'600)});
  scenario.pause_after_first = true;
  scenario.undo = 1;
  ExpectKept(scenario);
}

// Nobody answered, and its host said that it was down: it went the whole way while the others
// served.
TEST(Found, TheOnlyManagerThatEndedBeforeAFullStop) {
  Scenario scenario =
      Of(900261126, {At(FaultKind::kNodeKilled, 10'831, 0), At(FaultKind::kNodeKilled, 6'311, 2)});
  scenario.full_stop = true;
  scenario.managers = 1;
  scenario.companions = 2;
  ExpectKept(scenario);
}

// The controller died between the commit of a stop and its order, and another node left meanwhile.
TEST(Found, AStopThatWasOrderedByARecoveredController) {
  Fault dies;
  dies.kind = FaultKind::kControllerDiesBeforeAction;
  dies.count = 27;
  Scenario scenario = Of(4020259, {dies, At(FaultKind::kNodeJoinsAndLeaves, 3'224, 1),
                                   At(FaultKind::kSecondController, 10'459)});
  scenario.unreplicated_index = true;
  ExpectKept(scenario);
}

// They had served since, on the old version: a file could not be edited. The agents still answered
// the restored controller that its copies were made.
TEST(Found, CopiesOfBeforeWereTakenForThoseOfNow) {
  Scenario scenario = Of(4005806, {At(FaultKind::kComposeFails, 3'918, 4, 95'300),
                                   At(FaultKind::kRestoredBackup, 5'189)});
  scenario.members = 5;
  scenario.managers = 2;
  scenario.full_stop = scenario.shared = scenario.major = scenario.search_replica = true;
  ExpectKept(scenario);
}

// Of the simulated world and its judge.

// The disk was full while an agent left and came back: that it had left was committed last.
TEST(Found, AnAgentThatWasLostAfterItHadConnected) {
  Scenario scenario =
      Of(2000486232, {At(FaultKind::kNodeNeverJoins, 1'575), At(FaultKind::kAgentDies, 53'778, 2),
                      At(FaultKind::kCommitsFail, 51'675, 0, 5'155)});
  scenario.full_stop = true;
  scenario.companions = 1;
  ExpectKept(scenario);
  scenario = Of(900031984, {At(FaultKind::kNodeEndsAtBoot, 2'131),
                            At(FaultKind::kCommitsFail, 63'045, 0, 7'237),
                            At(FaultKind::kAgentDies, 64'927, 2)});
  scenario.full_stop = true;
  scenario.managers = 1;
  ExpectKept(scenario);
}

// Given up by an abort, it was made late and nobody counts on it.
TEST(Found, AColdCopyThatWasMadeAfterItWasGivenUp) {
  Fault controller, agent;
  controller.kind = FaultKind::kControllerDiesBeforeCommit;
  controller.count = 27;
  agent.kind = FaultKind::kAgentDiesAfterWrite;
  agent.count = 13;
  agent.host = 1;
  Scenario scenario = Of(900381457, {At(FaultKind::kAbort, 40'298), controller, agent,
                                     At(FaultKind::kMessagesLate, 2'587, 1, 43'125),
                                     At(FaultKind::kSettingsRefused, 16'066, 0, 36'355)});
  scenario.full_stop = true;
  scenario.companions = 2;
  ExpectKept(scenario);
}

// The copy that ran on after the end of the first said so itself.
TEST(Found, AMemberThatTheOtherControllerLeftStopped) {
  Fault dies;
  dies.kind = FaultKind::kControllerDiesBeforeCommit;
  dies.count = 54;
  Scenario scenario = Of(900237734, {At(FaultKind::kLinkDown, 27'250, 2, 54'662),
                                     At(FaultKind::kNodeEndsAtBoot, 44'688, 2), dies,
                                     At(FaultKind::kSecondController, 10'338)});
  scenario.restart = scenario.allocation_was_set = true;
  ExpectKept(scenario);
}

}  // namespace
}  // namespace drover::simulation
