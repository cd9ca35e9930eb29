// Runs `drover-agent move-data`. See docs/adr/2026-12-29-moving-data.md.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_DATA_MOVE_H_
#define DROVER_CONTROLLER_CLI_LOCAL_DATA_MOVE_H_

#include <string>
#include <vector>

#include "controller/cli/control.h"
#include "controller/cli/session.h"

namespace drover::cli::local {

struct VolumeChoice {
  v1::VolumeNeed need;
  std::string volume = {};  // an unused one; empty: the node's data is moved

  // As the agent takes it.
  [[nodiscard]] std::string Argument() const;
};
using VolumeChoices = std::vector<VolumeChoice>;

VolumeChoices MovableNodes(const v1::PlanRepairResponse& diagnosis);
// `typed` are the values of --mount-volume.
StatusOr<VolumeChoices> NamedVolumes(const v1::PlanRepairResponse& diagnosis,
                                     const std::vector<std::string>& typed);
// What to offer on a terminal: the only unused volume to the only node without data, or else the
// moves without which there is no repair.
VolumeChoices SuggestedVolumes(const v1::PlanRepairResponse& diagnosis);

struct DataMove {
  VolumeChoices choices;
  std::string id;
  Lines lines;  // its steps and its diff, as rows of a plan
};

StatusOr<DataMove> PlanDataMove(Session& session, const VolumeChoices& choices);
// Leaves the nodes stopped, for a repair.
Status RunDataMove(Session& session, const DataMove& move);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_DATA_MOVE_H_
