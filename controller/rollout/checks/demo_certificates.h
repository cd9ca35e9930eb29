// The certificates that the official image installs unless it is given others.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_DEMO_CERTIFICATES_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_DEMO_CERTIFICATES_H_

#include "controller/model/version.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

bool ServesDemoCertificates(const ClusterObservation& cluster);

// 2.10.0 has another key for the demo CA, so neither version accepts the other's certificates
// (security#3268). Mounted copies stay as they are.
bool ReplacesDemoCa(const Version& one, const Version& other, const ClusterSpec& spec,
                    const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_DEMO_CERTIFICATES_H_
