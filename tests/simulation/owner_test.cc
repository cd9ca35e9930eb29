// Upgrades during whose pauses the owner intervenes by hand.
#include <gtest/gtest.h>

#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

TEST(OwnerTest, EveryLossIsAnnouncedAndEveryRolloutEnds) {
  for (uint64_t seed = 1; seed <= 1000 / DROVER_SAMPLE_STEP; ++seed) {
    const Scenario scenario = MakeOwnerScenario(seed);
    ASSERT_EQ(Simulate(scenario).violation, "") << Report(scenario);
  }
}

}  // namespace
}  // namespace drover::simulation
