// What there is to go back to when the first member stops (architecture.md, promise 1).
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_BACKUP_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_BACKUP_H_

#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// By what was asked for and what is there. kSnapshot also where an upgrade needs one and none can
// be taken: then P17 blocks.
Backup ChooseBackup(const CheckInput& in);

// Why a full-cluster restart does without its optional repository; empty if it does not.
std::string WhyRepositoryIsSkipped(const CheckInput& in);

// P17 says it.
std::string WhyNoSnapshot(const std::vector<CheckResult>& checks);

// "snapshot", "cold copies", "elsewhere", "none": for programs that read events.
std::string Name(Backup backup);

// A sentence: what the backup is and where it lies, or that there is none and why. Empty for a
// rollback, which goes back to what there is, and for a service.
std::string DescribeBackup(const Plan& plan);

// The same of the operator's own alone: "'restic 2026-12-17 on nas1' of alice"; empty where the
// plan rests on another one.
std::string OwnBackupOf(const Plan& plan);

// INVALID_ARGUMENT where a backup of the operator's own has no name or no reason.
Status CheckOwnBackup(const PlanRequest& request);

// Their primaries load the data from remote storage, whatever a volume has.
std::vector<std::string> RemoteBackedIndexes(const ClusterObservation& cluster);

bool RunsSeveralVersions(const ClusterObservation& cluster);
// Why a rolling upgrade cannot back up the volumes of its running nodes; empty if it can.
std::string WhyNoLinks(const CheckInput& in);
// Sets Plan::links or Plan::no_links.
void PlanLinks(const CheckInput& in, Plan* plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_SNAPSHOTS_BACKUP_H_
