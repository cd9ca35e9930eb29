// A scenario as text, which a failing run prints and a regression test loads. It does not depend
// on how scenarios are drawn from seeds.
//
//   seed=911 members=5 full_stop controllers=2
//   LinkDown host=1 at=5951 lasts=90242
//   lease Frozen trigger=change count=3 lasts=30000
//
// Each line has the fields that differ from their defaults: first those of Scenario and
// StandbySetup, then those of one Fault or LeaseFault. Times are in milliseconds.
#ifndef DROVER_TESTS_SIMULATION_SCENARIO_TEXT_H_
#define DROVER_TESTS_SIMULATION_SCENARIO_TEXT_H_

#include <string>

#include "common/base/status.h"
#include "tests/simulation/scenario.h"

namespace drover::simulation {

std::string Describe(const Scenario& scenario);

// Ignores indentation and empty lines.
StatusOr<Scenario> ParseScenario(const std::string& text);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SCENARIO_TEXT_H_
