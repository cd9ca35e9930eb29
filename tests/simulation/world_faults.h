// What goes wrong in a cluster, on its hosts and between them and a controller: all but what
// befalls the controller itself, and what operators ask.
#ifndef DROVER_TESTS_SIMULATION_WORLD_FAULTS_H_
#define DROVER_TESTS_SIMULATION_WORLD_FAULTS_H_

#include "tests/simulation/scenario.h"
#include "tests/simulation/sim_reach.h"

namespace drover::simulation {

// `agent` is that of the fault's host.
void BeginFault(const Surroundings& around, SimAgent& agent, const Fault& fault);
void EndFault(const Surroundings& around, const Fault& fault);

// Call after every event. While the controller does not work, it reaches no host and no cluster.
void RecordOutages(const Surroundings& around, bool controller_works);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_WORLD_FAULTS_H_
