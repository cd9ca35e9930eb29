// Files that another tool owns, built images, and another image of the same version.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

std::vector<Scenario> ExternalModes() {
  std::vector<Scenario> modes(7);
  for (Scenario& mode : modes) {
    mode.seed = 42;
    mode.external_files = true;
  }
  modes[0].companions = 1;
  modes[1].restart = modes[1].same_version = true;
  modes[2].built = true;
  modes[3].full_stop = true;
  modes[4].undo = 1;
  modes[4].pause_after_first = true;
  modes[5].undo = 2;
  modes[5].full_stop = modes[5].built = true;
  modes[6].undo = 3;
  return modes;
}

// One second is shorter than any step that waits for a host.
void AtEverySecond(Scenario scenario, Fault fault, bool reaches_target) {
  const Outcome undisturbed = Simulate(scenario);
  ASSERT_EQ(undisturbed.violation, "") << Report(scenario);
  for (int second = 0; second < 50; second += DROVER_SAMPLE_STEP) {
    fault.at = Millis(1'000 * second);
    fault.host = second % 3;
    scenario.faults = {fault};
    const Outcome outcome = Simulate(scenario);
    ASSERT_EQ(outcome.violation, "") << Report(scenario);
    // Before the start, the change only makes the plan stale.
    if (reaches_target && outcome.touched) {
      ASSERT_EQ(outcome.phase, undisturbed.phase) << Report(scenario);
    }
  }
}

TEST(ExternalFiles, AFileChangesAtEveryStep) {
  for (const Scenario& mode : ExternalModes()) {
    AtEverySecond(mode, {.kind = FaultKind::kFileChanges, .lasts = Millis(30'000)}, true);
  }
}

TEST(ExternalFiles, AnAbortAtEveryStepWritesNoFile) {
  for (const Scenario& mode : ExternalModes())
    AtEverySecond(mode, {.kind = FaultKind::kAbort}, false);
}

TEST(ExternalFiles, AnImageOfTheSameVersionReachesEveryNode) {
  for (const bool external : {false, true}) {
    Scenario scenario;
    scenario.restart = scenario.same_version = true;
    scenario.external_files = external;
    const Outcome outcome = Simulate(scenario);
    EXPECT_EQ(outcome.violation, "") << Report(scenario);
    EXPECT_EQ(std::ranges::count(outcome.changes, HostChanges{1, 1, external ? 0 : 1}), 3);
  }
}

TEST(ExternalFiles, KeepThePromisesAmongOtherFaults) {
  for (uint64_t seed = 1; seed <= 300; seed += DROVER_SAMPLE_STEP) {
    Scenario scenario = MakeScenario(seed);
    if (!scenario.external_files && !scenario.same_version) ChooseImageMode(&scenario);
    ASSERT_EQ(Simulate(scenario).violation, "") << Report(scenario);
  }
}

}  // namespace
}  // namespace drover::simulation
