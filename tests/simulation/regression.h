// Replays a scenario that the simulator has printed.
#ifndef DROVER_TESTS_SIMULATION_REGRESSION_H_
#define DROVER_TESTS_SIMULATION_REGRESSION_H_

#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/simulation.h"

namespace drover::simulation {

inline void ExpectNoViolation(const std::string& text) {
  const StatusOr<Scenario> scenario = ParseScenario(text);
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  EXPECT_EQ(Simulate(*scenario).violation, "") << Report(*scenario);
}

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_REGRESSION_H_
