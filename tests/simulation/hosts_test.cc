// Host maintenance over clusters that share machines; `scripts/simulate --hosts` runs more seeds.
#include <gtest/gtest.h>

#include "common/base/log.h"
#include "tests/simulation/hosts/run.h"

namespace drover::simulation {
namespace {

class HostMaintenance : public testing::Test {
 protected:
  void SetUp() override { SetLogLevel(LogLevel::kError); }

  static HostOutcome Passes(const HostScenario& scenario) {
    HostOutcome outcome = SimulateHosts(scenario);
    EXPECT_EQ(outcome.violation, "") << "seed " << scenario.seed << "\n" << Report(scenario);
    return outcome;
  }

  static HostScenario CrashingAt(HostScenario scenario, int commit, bool after) {
    const FaultKind kind =
        after ? FaultKind::kControllerDiesAfterCommit : FaultKind::kControllerDiesBeforeCommit;
    scenario.faults.push_back({.fault = {.kind = kind, .count = commit}});
    return scenario;
  }

  static int Done(const HostOutcome& outcome) {
    return campaign::Count(outcome.campaign, campaign::Standing::kDone);
  }
};

constexpr Playbook kSharedMachine{.machine = 0, .at = Millis(1'000), .works = Millis(30'000)};

TEST_F(HostMaintenance, CompetingDrainsTakeTurns) {
  HostScenario scenario{.clusters = 3};
  for (const int machine : {0, 2, 4}) {
    scenario.playbooks.push_back({.machine = machine, .at = Millis(1'000), .works = Millis(5'000)});
  }
  EXPECT_EQ(Passes(scenario).drained, 3);
}

TEST_F(HostMaintenance, AnExpiredHoldPausesAndStartsNothing) {
  HostScenario scenario{.playbooks = {kSharedMachine}};
  scenario.playbooks[0].killed = true;
  EXPECT_EQ(Passes(scenario).expired, 1);
}

TEST_F(HostMaintenance, EachMachineRebootsOnceWithEitherRestartPolicy) {
  for (const bool always : {false, true}) {
    const HostOutcome outcome =
        Passes({.clusters = 3, .restart_always = always, .action = "reboot", .at_once = 3});
    EXPECT_EQ(outcome.actions, 6);
    EXPECT_EQ(Done(outcome), 6);
  }
}

TEST_F(HostMaintenance, AFailedActionIsNotRepeatedOrCountedAsDone) {
  for (const ActionFault fault : {ActionFault::kFails, ActionFault::kNoEffect}) {
    const HostOutcome outcome = Passes({.action = "reboot", .action_fault = fault});
    EXPECT_EQ(outcome.actions, 4);
    EXPECT_EQ(outcome.campaign.clusters[0].standing, campaign::Standing::kFailed);
    EXPECT_EQ(Done(outcome), 3);
  }
}

TEST_F(HostMaintenance, NoMachineFollowsOneThatNeverReturns) {
  const HostOutcome outcome =
      Passes({.action = "reboot", .action_fault = ActionFault::kNeverReturns});
  EXPECT_EQ(outcome.actions, 1);
  EXPECT_EQ(Done(outcome), 0);
}

TEST_F(HostMaintenance, ADrainSurvivesACrashAtEveryCommit) {
  const HostScenario scenario{.playbooks = {kSharedMachine}};
  const int commits = Passes(scenario).commits;
  ASSERT_GT(commits, 40);
  for (int i = 2; i < 2 * commits + 2 && !HasFailure(); i += DROVER_SAMPLE_STEP) {
    EXPECT_EQ(Passes(CrashingAt(scenario, i / 2, i % 2 == 1)).drained, 1) << "crash point " << i;
  }
}

TEST_F(HostMaintenance, ARebootSurvivesACrashAtEveryCommit) {
  const HostScenario scenario{.restart_always = true, .action = "reboot", .campaign_machines = 1};
  const int commits = Passes(scenario).commits;
  ASSERT_GT(commits, 40);
  for (int i = 2; i < 2 * commits + 2 && !HasFailure(); i += DROVER_SAMPLE_STEP) {
    const HostOutcome outcome = Passes(CrashingAt(scenario, i / 2, i % 2 == 1));
    EXPECT_EQ(outcome.actions, 1) << "crash point " << i << "\n"
                                  << Report(CrashingAt(scenario, i / 2, i % 2 == 1));
    EXPECT_EQ(Done(outcome), 1) << "crash point " << i;
  }
}

TEST_F(HostMaintenance, SeedsKeepThePromisesAndComeToAnEnd) {
  int drained = 0, actions = 0;
  for (uint64_t seed = 1; seed <= 250 / DROVER_SAMPLE_STEP && !HasFailure(); ++seed) {
    const HostOutcome outcome = Passes(MakeHostScenario(seed));
    drained += outcome.drained;
    actions += outcome.actions;
  }
  EXPECT_GT(drained, 0);
  EXPECT_GT(actions, 0);
}

}  // namespace
}  // namespace drover::simulation
