// What a node's disk and log show, whether or not it answers.
#ifndef DROVER_CONTROLLER_DRIVER_REPAIR_DISK_ADVICE_H_
#define DROVER_CONTROLLER_DRIVER_REPAIR_DISK_ADVICE_H_

#include "controller/driver/repair/repair_report.h"
#include "controller/fleet/leftovers.h"

namespace drover::driver {

// Names each full disk, and the backups on it. True if there is such a disk.
bool AdviseOnFullDisks(fleet::Leftovers& leftovers, RepairReport* report);

// For a cluster whose nodes run, and do not answer.
void AdviseOnSilentNodes(RepairReport* report);

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_REPAIR_DISK_ADVICE_H_
