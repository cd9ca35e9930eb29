// Rollouts whose first stop comes long after their snapshot, and snapshots whose status is lost.
#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

// The rule's five minutes, and what the steps between the gate and the stop may take here.
constexpr Millis kOldestBackup{420'000};

std::vector<Scenario> LateModes() {
  std::vector<Scenario> modes(4);
  modes[0].waits_for_window = true;
  modes[1].waits_for_approval = true;
  modes[2].waits_for_window = modes[2].full_stop = true;
  modes[3].waits_for_window = modes[3].waits_for_approval = modes[3].restart = true;
  return modes;
}

void ExpectLateStop(const Scenario& scenario, const Outcome& outcome) {
  ASSERT_EQ(outcome.violation, "") << Report(scenario);
  if (outcome.first_stop == Millis(0)) return;
  EXPECT_GE(outcome.first_stop, kLongWait) << Describe(scenario);
  if (scenario.no_repository) return;
  EXPECT_LT(outcome.backup_age, kOldestBackup) << Describe(scenario);
}

TEST(LateStop, FollowsAFreshSnapshotWhereverTheControllerDies) {
  for (Scenario scenario : LateModes()) {
    const Outcome undisturbed = Simulate(scenario);
    ExpectLateStop(scenario, undisturbed);
    ASSERT_EQ(undisturbed.phase, rollout::Phase::kSucceeded) << Describe(scenario);
    EXPECT_LT(undisturbed.backup_age, Millis(5'000));
    // The first stop is within these commits.
    for (int commit = 2; commit <= 60; commit += DROVER_SAMPLE_STEP) {
      scenario.faults = {
          {.kind = FaultKind::kControllerDiesAfterCommit, .count = commit, .lasts = Millis(2'000)}};
      const Outcome outcome = Simulate(scenario);
      ExpectLateStop(scenario, outcome);
      EXPECT_EQ(outcome.phase, rollout::Phase::kSucceeded) << Describe(scenario);
    }
  }
}

TEST(LateStop, KeepsThePromisesAmongFaultsAroundTheWindowsStart) {
  for (uint64_t seed = 1; seed <= 200; seed += DROVER_SAMPLE_STEP) {
    Scenario scenario = MakeScenario(seed);
    if (scenario.undo > 0) continue;
    if (scenario.restart) scenario.full_stop = false;  // `drover backup` takes no snapshot
    scenario.waits_for_window = true;
    for (Fault& fault : scenario.faults) {
      if (seed % 4 != 0 && fault.at > Millis(0)) fault.at += kLongWait - Millis(5'000);
    }
    ExpectLateStop(scenario, Simulate(scenario));
  }
}

TEST(LateStop, FailedStatusPollsDoNotDiscardTheSnapshot) {
  for (uint64_t seed = 2; seed <= 40; seed += 4) {
    Scenario scenario;
    scenario.seed = seed;
    scenario.faults = {
        {.kind = FaultKind::kSnapshotStalls, .lasts = Millis(45'000)},
        {.kind = FaultKind::kCallsFail, .at = Millis(5'000), .lasts = Millis(35'000)}};
    const Outcome outcome = Simulate(scenario);
    EXPECT_EQ(outcome.violation, "") << Report(scenario);
    EXPECT_EQ(outcome.phase, rollout::Phase::kSucceeded) << Describe(scenario);
  }
}

}  // namespace
}  // namespace drover::simulation
