// Rollouts with hooks. SimHooks holds what must be true of them.
#include <gtest/gtest.h>

#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

TEST(SimulatedHooks, KeepThePromisesAmongAllFaults) {
  for (uint64_t seed = 1; seed <= 300; seed += DROVER_SAMPLE_STEP) {
    Scenario scenario = MakeScenario(seed);
    ChooseHooks(&scenario);
    ASSERT_EQ(Simulate(scenario).violation, "") << Report(scenario);
  }
}

TEST(SimulatedHooks, ACrashAtAnyPointRepeatsNoRunAndLosesNoUndo) {
  Scenario scenario;
  scenario.seed = 42;
  scenario.hooks = scenario.restart = true;
  const Outcome whole = Simulate(scenario);
  ASSERT_EQ(whole.violation, "") << Report(scenario);
  for (const auto& [kind, points] :
       {std::pair(FaultKind::kControllerDiesBeforeCommit, whole.commits),
        {FaultKind::kControllerDiesAfterCommit, whole.commits},
        {FaultKind::kAgentDiesBeforeWrite, whole.agent_writes[0]},
        {FaultKind::kAgentDiesAfterWrite, whole.agent_writes[0]}}) {
    for (int n = 1; n <= points; n += DROVER_SAMPLE_STEP) {
      scenario.faults = {{kind, Millis(0), n, 0, Millis(0)}};
      const Outcome outcome = Simulate(scenario);
      ASSERT_EQ(outcome.violation, "") << Report(scenario);
      ASSERT_EQ(outcome.phase, rollout::Phase::kSucceeded) << Report(scenario);
    }
  }
}

}  // namespace
}  // namespace drover::simulation
