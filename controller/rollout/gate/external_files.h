// A rollout from files shares its hosts with the tool that delivers them.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_EXTERNAL_FILES_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_EXTERNAL_FILES_H_

#include <string>
#include <vector>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// Gate rule: pauses if a file names another image than planned, or somebody else has recreated a
// container. Hosts that were not observed pass; their agents check the file before the stop.
RuleVerdict NobodyElseDeploys(const StopGate& gate);
// So that a resume accepts them.
void RecordRecreatedContainers(Engine& e, const StopGate& gate);

// For the outcome: the containers whose files name an image that they do not run.
void AddUndeployedFiles(const Engine& e, const World& world, std::vector<std::string>* lines);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_EXTERNAL_FILES_H_
