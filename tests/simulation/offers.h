// The property "every offered command is accepted".
#ifndef DROVER_TESTS_SIMULATION_OFFERS_H_
#define DROVER_TESTS_SIMULATION_OFFERS_H_

#include <string>

#include "controller/rollout/rollout.h"

namespace drover::simulation {

// Tries each command that the rollout offers on a copy of it, and returns the first violation, or
// an empty string. `world` is the observation that has led to its present phase. Without one, only
// the requests to the engine are tried.
std::string FindRefusedOffer(const rollout::Rollout& rollout, Time now,
                             const rollout::World* world);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_OFFERS_H_
