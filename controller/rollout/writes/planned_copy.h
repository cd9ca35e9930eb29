// What a rollback's plan and its ending say about the writes since the backup. Pure.

#ifndef DROVER_CONTROLLER_ROLLOUT_WRITES_PLANNED_COPY_H_
#define DROVER_CONTROLLER_ROLLOUT_WRITES_PLANNED_COPY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/planning/world/world.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// What the running cluster shows of a copy that is yet to come.
struct CopyPreview {
  std::string obstacle = {};  // why no write can be kept
  bool needs_admin_certificate = false;
  std::vector<Loss> losses = {};
};

// Where the backup ends. Not read if neither the upgrade nor the rollback has recorded that.
const WriteMarks& MarksOfBackup(const Rollout& rollback);
// Whether the closed cluster has to show them, on its restored volumes.
bool LacksMarksOfVolumes(const Plan& plan);

// False only if no node has served since its backup. `states` is empty before the rollback starts.
bool MayHaveWrites(const Plan& plan, const std::vector<MemberState>& states, const World& world);
// The writes and deletions of clients since `before`.
uint64_t OperationsOn(const std::string& name, const IndexMarks& index, const WriteMarks& before);
// Those of all indexes. No value if the marks cannot say.
std::optional<uint64_t> OperationsToCopy(const Undo& undo, const WriteMarks& now);
// Whether an index of clients, or its definition, differs.
bool HaveClientsWritten(const WriteMarks& before, const WriteMarks& now);

// Of a plan that keeps the writes: chooses its goal, and puts its own words before `undo.loss`,
// which has the exceptions.
void PlanCopy(const World& world, bool has_outdated_backup, Plan* plan);
Millis ExpectedCopyTime(const Plan& plan, const World& world);
// With its tier and its waivers.
std::string CommandToRepeat(const Plan& rollback);
Loss LossBetweenAttempts(const RolloutId& rollback);
// B12. `last` is the cluster's newest rollout.
CheckResult CheckCopy(const Plan& plan, const CopyPreview& preview, const World& world,
                      const Rollout& last);
CheckResult CheckRevertLoss(const Plan& plan, const World& world);

// "Kept every write since the backup: …"
std::string DescribeCopy(const RetainedWrites& writes);
// What a rollback could not keep; for an automatic revert, its cause.
std::vector<std::string> DescribeUnkeptWrites(const Rollout& rollout);
// Whether a copy has changed the cluster, which is then no longer compared with the backup.
bool WasCopiedTo(const Rollout& rollout);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_WRITES_PLANNED_COPY_H_
