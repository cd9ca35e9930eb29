// Which nodes of a repair need another data volume.
#ifndef DROVER_CONTROLLER_DRIVER_REPAIR_VOLUME_ADVICE_H_
#define DROVER_CONTROLLER_DRIVER_REPAIR_VOLUME_ADVICE_H_

#include "controller/driver/repair/repair_report.h"

namespace drover::driver {

// Fills `volume_needs` except for their checks, and adds the advice. `is_new_cluster`: the nodes
// are known to have had other data.
void AdviseOnVolumes(const std::string& cluster, const rollout::World& world, bool is_new_cluster,
                     RepairReport* report);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_REPAIR_VOLUME_ADVICE_H_
