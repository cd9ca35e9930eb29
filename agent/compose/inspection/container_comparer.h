// Compares a service's container with the one from a dry run of Compose (compare.cc).
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_CONTAINER_COMPARER_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_CONTAINER_COMPARER_H_

#include <string>
#include <utility>

#include "agent/compose/containers/guarded_compose.h"
#include "agent/compose/containers/mount_identity.h"
#include "agent/compose/project/project_catalog.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Thread safe.
class ContainerComparer {
 public:
  struct Parts {
    Engine* engine = nullptr;
    Compose* compose = nullptr;
    ProjectCatalog* catalog = nullptr;
    GuardedCompose* guarded = nullptr;
    const MountIdentity* mounts = nullptr;
    std::string proc;
  };

  explicit ContainerComparer(Parts parts) : parts_(std::move(parts)) {}

  // `service` has a container.
  void Compare(const v1::InspectProject& query, const ProjectView& view, const RunOptions& options,
               v1::Service* service);

 private:
  Status CompareByDryRun(const v1::LayerRules& rules, const ReadWay& way,
                         const ContainerDetail& container, const RunOptions& options,
                         v1::Service* service);

  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_CONTAINER_COMPARER_H_
