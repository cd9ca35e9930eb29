// Plans to give nodes another data volume. See docs/adr/2026-12-29-moving-data.md.
#ifndef DROVER_AGENT_COMPOSE_MOVE_MOVE_PLAN_H_
#define DROVER_AGENT_COMPOSE_MOVE_MOVE_PLAN_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/compose/containers/guarded_compose.h"
#include "agent/compose/editing/mount_editor.h"
#include "agent/docker/volumes/volume_calls.h"

namespace drover::agent {

struct MoveParts {
  Engine* engine = nullptr;
  VolumeCalls* volumes = nullptr;
  Compose* compose = nullptr;
  ProjectCatalog* catalog = nullptr;
  GuardedCompose* guarded = nullptr;
  const Policy* policy = nullptr;
};

struct MoveRequest {
  std::string project, service;
  std::string volume;  // an unused one to mount; empty: the node keeps its data
};

struct DataCopy {
  ContainerMount to;
  std::optional<VolumeDetail> missing_volume = {};
  uint64_t bytes = 0;  // at most
};

struct NodeMove {
  MoveRequest request;
  ProjectPlace place;
  ProjectFiles files;
  std::optional<ContainerDetail> container;
  ContainerMount mount;             // of the next container, at the data path
  std::optional<WantedMount> edit;  // unless the files have that mount
  std::optional<DataCopy> copy;
  bool keeps_image = false;  // that of `container`; otherwise a repair chooses one
};

struct FileChangeText {
  std::string before, after;
};

struct MovePlan {
  std::vector<NodeMove> nodes;
  std::map<std::string, FileChangeText> files;  // by real path

  [[nodiscard]] std::vector<std::string> Steps() const;
  [[nodiscard]] std::vector<std::string> Diff() const;
  // Differs if a file, a container or a volume does.
  [[nodiscard]] std::string Id() const;
};

// Changes nothing.
StatusOr<MovePlan> PlanMove(const MoveParts& parts, const std::vector<MoveRequest>& requests);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_MOVE_MOVE_PLAN_H_
