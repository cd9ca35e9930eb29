// What a plan says of each member and companion: what runs, what it goes to, what has to come back.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_PLANNED_MEMBERS_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_PLANNED_MEMBERS_H_

#include <string>
#include <vector>

#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

PlannedMember ToPlanned(const Match& match, const PlanRequest& request,
                        const ClusterObservation& cluster);

// Adds to what the plan says of the member.
void AddNote(const std::string& text, PlannedMember* member);

// Splits off the members that a restart is not of. INVALID_ARGUMENT for a name that is none.
Status SelectMembers(const std::vector<std::string>& names, Plan* plan);

// A companion that has the image already has nothing to do. Notes as well who gets another image
// by the same edit.
void AddCompanions(const World& world, Plan* plan);

// Notes of which volumes copies are made before the new image opens them.
void AddColdCopies(const ClusterObservation& cluster, Plan* plan);

// A companion on its way to `version`, without what its host says of it.
PlannedMember ToPlanned(const CompanionSpec& spec, const std::string& version);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_PLANNED_MEMBERS_H_
