// The drains of hosts, from the rollouts that carry them out.
#ifndef DROVER_CONTROLLER_ATTENTION_DRAINS_H_
#define DROVER_CONTROLLER_ATTENTION_DRAINS_H_

#include <map>
#include <string>

#include "controller/attention/state.h"

namespace drover::attention {

using DrainsByHost = std::map<std::string, pb::Drain>;

// Adds an open rollout's part to the drain of its host; any other rollout changes nothing.
void AddToDrains(const pb::Rollout& rollout, DrainsByHost* drains);
DrainsByHost DrainsOf(const State& state);

// "drain of h2", "reboot of h2".
std::string DrainTitle(const pb::Drain& drain);

}  // namespace drover::attention

#endif  // DROVER_CONTROLLER_ATTENTION_DRAINS_H_
