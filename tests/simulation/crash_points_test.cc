// Every crash point of one rollout of three members: the controller before and after each commit
// and each action, the agent of each host before and after each write of its journal. The end is
// the same as without a crash, and nothing is done twice.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/simulation/sim_host.h"
#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

Scenario Undisturbed() {
  Scenario scenario;
  scenario.seed = 42;
  return scenario;
}

Scenario UndisturbedRestart() {
  Scenario scenario = Undisturbed();
  scenario.restart = true;
  return scenario;
}

Scenario TwoManagersWithCompanions() {
  Scenario scenario = Undisturbed();
  scenario.managers = 2;
  scenario.companions = 2;
  return scenario;
}

Scenario UndisturbedFullStop() {
  Scenario scenario = Undisturbed();
  scenario.full_stop = true;
  return scenario;
}

Scenario UndisturbedRollback(int tier) {
  Scenario scenario = Undisturbed();
  scenario.undo = tier;
  scenario.pause_after_first = tier == 1;
  scenario.full_stop = tier == 2;
  return scenario;
}

void ExpectSameEnd(const Scenario& scenario) {
  const Outcome outcome = Simulate(scenario);
  ASSERT_EQ(outcome.violation, "") << Report(scenario);
  const bool undone = scenario.undo > 0;
  ASSERT_EQ(outcome.phase, undone ? rollout::Phase::kRolledBack : rollout::Phase::kSucceeded)
      << Report(scenario);
  const std::string version = scenario.restart || undone ? kOldVersion : kNewVersion;
  ASSERT_EQ(outcome.members_at, std::vector<std::string>(3, version)) << Report(scenario);
  // Stopped, edited and started once: a verb that a crash interrupts is looked at, never repeated.
  // A rollback from a backup starts its nodes closed first.
  const int starts = scenario.undo > 1 ? 2 : 1;
  const HostChanges once = {starts, starts, scenario.restart ? 0 : 1};
  const int changed = scenario.undo == 1 ? 1 : 3;
  ASSERT_EQ(std::count(outcome.changes.begin(), outcome.changes.end(), once), changed)
      << Report(scenario);
  ASSERT_EQ(std::count(outcome.changes.begin(), outcome.changes.end(), HostChanges{}), 3 - changed)
      << Report(scenario);
}

void EachPoint(FaultKind kind, int points, int host = 0, const Scenario& pattern = Undisturbed()) {
  ASSERT_GT(points, 0);
  for (int n = 1; n <= points; n += DROVER_SAMPLE_STEP) {
    Scenario scenario = pattern;
    Fault fault;
    fault.kind = kind;
    fault.count = n;
    fault.host = host;
    scenario.faults.push_back(fault);
    ExpectSameEnd(scenario);
    if (testing::Test::HasFatalFailure()) return;
  }
}

TEST(CrashPoints, UndisturbedRunIsThePattern) { ExpectSameEnd(Undisturbed()); }

TEST(CrashPoints, ControllerBeforeEachCommit) {
  EachPoint(FaultKind::kControllerDiesBeforeCommit, Simulate(Undisturbed()).commits);
}

TEST(CrashPoints, ControllerAfterEachCommit) {
  EachPoint(FaultKind::kControllerDiesAfterCommit, Simulate(Undisturbed()).commits);
}

TEST(CrashPoints, ControllerBeforeEachAction) {
  EachPoint(FaultKind::kControllerDiesBeforeAction, Simulate(Undisturbed()).actions);
}

TEST(CrashPoints, ControllerAfterEachAction) {
  EachPoint(FaultKind::kControllerDiesAfterAction, Simulate(Undisturbed()).actions);
}

TEST(CrashPoints, AgentBeforeEachWrite) {
  const Outcome pattern = Simulate(Undisturbed());
  for (int host = 0; host < 3; ++host) {
    EachPoint(FaultKind::kAgentDiesBeforeWrite, pattern.agent_writes[static_cast<size_t>(host)],
              host);
  }
}

TEST(CrashPoints, AgentAfterEachWrite) {
  const Outcome pattern = Simulate(Undisturbed());
  for (int host = 0; host < 3; ++host) {
    EachPoint(FaultKind::kAgentDiesAfterWrite, pattern.agent_writes[static_cast<size_t>(host)],
              host);
  }
}

void EveryPointOf(const Scenario& scenario) {
  ExpectSameEnd(scenario);
  const Outcome pattern = Simulate(scenario);
  EachPoint(FaultKind::kControllerDiesAfterCommit, pattern.commits, 0, scenario);
  EachPoint(FaultKind::kControllerDiesBeforeAction, pattern.actions, 0, scenario);
  EachPoint(FaultKind::kControllerDiesAfterAction, pattern.actions, 0, scenario);
  for (int host = 0; host < 3; ++host) {
    const int writes = pattern.agent_writes[static_cast<size_t>(host)];
    if (writes == 0 && scenario.undo == 1) continue;  // it was not upgraded
    EachPoint(FaultKind::kAgentDiesBeforeWrite, writes, host, scenario);
    EachPoint(FaultKind::kAgentDiesAfterWrite, writes, host, scenario);
  }
}

TEST(CrashPoints, OfAFullStop) { EveryPointOf(UndisturbedFullStop()); }

TEST(CrashPoints, OfAFullStopThatRestsOnItsCopiesAlone) {
  Scenario scenario = UndisturbedFullStop();
  scenario.no_repository = true;
  EveryPointOf(scenario);
}

TEST(CrashPoints, OfARollbackFromTheMiddleOfARoll) { EveryPointOf(UndisturbedRollback(1)); }

TEST(CrashPoints, OfARollbackByColdCopies) { EveryPointOf(UndisturbedRollback(2)); }

TEST(CrashPoints, OfARollbackToAFreshCluster) { EveryPointOf(UndisturbedRollback(3)); }

TEST(CrashPoints, OfARollbackThatIsReverted) {
  for (const int tier : {2, 3}) {
    Scenario scenario = UndisturbedRollback(tier);
    scenario.seed = 54;  // the older version rejects a write
    const Outcome pattern = Simulate(scenario);
    for (const auto& [kind, count] :
         {std::pair(FaultKind::kControllerDiesAfterCommit, pattern.commits),
          std::pair(FaultKind::kControllerDiesBeforeAction, pattern.actions)}) {
      for (int n = 1; n <= count; n += DROVER_SAMPLE_STEP) {
        Scenario crashed = scenario;
        crashed.faults.push_back({kind, {}, n, 0, {}});
        const Outcome outcome = Simulate(crashed);
        ASSERT_EQ(outcome.violation, "") << Report(crashed);
        ASSERT_EQ(outcome.phase, rollout::Phase::kRolledBack) << Report(crashed);
        ASSERT_EQ(outcome.members_at, std::vector<std::string>(3, kNewVersion)) << Report(crashed);
      }
    }
    EXPECT_EQ(pattern.members_at, std::vector<std::string>(3, kNewVersion));
  }
}

TEST(CrashPoints, OfARestart) { EveryPointOf(UndisturbedRestart()); }

TEST(CrashPoints, OfTwoManagersWithCompanions) { EveryPointOf(TwoManagersWithCompanions()); }

// Its host makes no new container: it serves again in the one that it had, whoever dies meanwhile,
// and the upgrade goes on once the host is mended.
Scenario ComposeFailsOnTheFirst() {
  Scenario scenario = Undisturbed();
  scenario.faults = {{FaultKind::kComposeFails, {}, 0, 1, Millis(250'000)}};
  return scenario;
}

Scenario StopsAreRefusedOnTheFirst() {
  Scenario scenario = Undisturbed();
  scenario.faults = {{FaultKind::kOtherVolume, {}, 0, 1, Millis(250'000)}};
  return scenario;
}

void EveryPointSucceeds(const Scenario& scenario) {
  const auto end = scenario.revert ? rollout::Phase::kRolledBack : rollout::Phase::kSucceeded;
  const Outcome pattern = Simulate(scenario);
  ASSERT_EQ(pattern.violation, "") << Report(scenario);
  ASSERT_EQ(pattern.phase, end) << Report(scenario);
  const std::vector<std::pair<FaultKind, int>> points = {
      {FaultKind::kControllerDiesAfterCommit, pattern.commits},
      {FaultKind::kControllerDiesBeforeAction, pattern.actions},
      {FaultKind::kAgentDiesBeforeWrite, pattern.agent_writes[1]},
      {FaultKind::kAgentDiesAfterWrite, pattern.agent_writes[1]}};
  for (const auto& [kind, count] : points) {
    for (int n = 1; n <= count; n += DROVER_SAMPLE_STEP) {
      Scenario crashed = scenario;
      crashed.faults.push_back({kind, {}, n, 1, {}});
      const Outcome outcome = Simulate(crashed);
      ASSERT_EQ(outcome.violation, "") << Report(crashed);
      ASSERT_EQ(outcome.phase, end) << Describe(crashed);
    }
  }
}

TEST(CrashPoints, OfAHostThatMakesNoContainer) { EveryPointSucceeds(ComposeFailsOnTheFirst()); }

TEST(CrashPoints, OfAStopThatIsRefused) { EveryPointSucceeds(StopsAreRefusedOnTheFirst()); }

TEST(CrashPoints, OfTheReturnOfANode) {
  for (Scenario scenario : {Undisturbed(), UndisturbedRestart()}) {
    scenario.faults = {{FaultKind::kNodeCrashLoops, {}, 0, 1}};
    EXPECT_FALSE(Simulate(scenario).exemptions.contains(Exemption::kNodeReturnUnsafe));
    EveryPointSucceeds(scenario);
  }
}

TEST(CrashPoints, OfARevert) {
  for (const int tier : {1, 2, 3}) {
    Scenario scenario = UndisturbedRollback(tier);
    scenario.revert = true;
    EveryPointSucceeds(scenario);
  }
}

TEST(CrashPoints, OfARepair) {
  for (const auto mishap : {&Scenario::set_back, &Scenario::damaged}) {
    Scenario scenario = Undisturbed();
    scenario.*mishap = true;
    EveryPointSucceeds(scenario);
  }
}

// Both sides at once: the agent at one write of the member that is upgraded first, the controller
// after every second commit.
TEST(CrashPoints, ControllerAndAgentTogether) {
  const Outcome pattern = Simulate(Undisturbed());
  for (int write = 1; write <= pattern.agent_writes[0]; ++write) {
    for (int commit = 1; commit <= pattern.commits; commit += 2 * DROVER_SAMPLE_STEP) {
      Scenario scenario = Undisturbed();
      scenario.faults = {{FaultKind::kAgentDiesAfterWrite, {}, write, 0, {}},
                         {FaultKind::kControllerDiesAfterCommit, {}, commit, 0, {}}};
      ExpectSameEnd(scenario);
      if (testing::Test::HasFatalFailure()) return;
    }
  }
}

}  // namespace
}  // namespace drover::simulation
