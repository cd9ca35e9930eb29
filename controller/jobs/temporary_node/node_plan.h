// The definition of an isolated node that runs beside one of a cluster. Pure.
#ifndef DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_NODE_PLAN_H_
#define DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_NODE_PLAN_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/model/observation.h"
#include "controller/model/operation.h"
#include "controller/model/watermark.h"

namespace drover::rollout {

// The node attribute by which a rehearsal knows its node. Its value is the rehearsal's ID.
inline constexpr char kRehearsalAttribute[] = "drover_rehearsal";

inline constexpr char kDefaultHome[] = "/usr/share/opensearch";

// As in fleet::RehearsalOrder.
struct TemporaryNodePlan {
  std::string project, service, image;
  std::map<std::string, std::string> environment, settings;
  std::vector<std::string> inherited_environment, left_out_mounts, settings_files;
  uint64_t memory_bytes = 0;
  std::vector<std::string> data_paths;  // of a copy, which has no snapshot
  Watermark watermark;

  [[nodiscard]] bool IsOnCopy() const { return !data_paths.empty(); }
};

// Whether the chosen host allows it, by what its agent says of the image and the verb "Rehearse":
// PERMISSION_DENIED with its sentences.
Status CheckHost(const std::string& host, const ProjectView& project);

Watermark WatermarkOf(const ClusterObservation& cluster);
std::string HomeOrDefault(const NodeView& node);

// `plan` has the settings that depend on its source of data. An image may read either variables or
// opensearch.yml, so each setting goes into both.
void AddCommonSettings(const std::string& id, const NodeView& node, TemporaryNodePlan* plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_NODE_PLAN_H_
