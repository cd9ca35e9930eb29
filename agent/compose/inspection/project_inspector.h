// The queries InspectProject and FindProcesses (answer.cc).
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_PROJECT_INSPECTOR_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_PROJECT_INSPECTOR_H_

#include <functional>
#include <string>
#include <utility>

#include "agent/compose/containers/mount_identity.h"
#include "agent/compose/inspection/container_comparer.h"
#include "agent/compose/inspection/edit_preview.h"
#include "agent/compose/inspection/image_inspector.h"
#include "agent/compose/inspection/node_facts.h"
#include "agent/compose/inspection/node_runs.h"
#include "agent/compose/project/project_catalog.h"

namespace drover::agent {

// Thread safe.
class ProjectInspector {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    PolicyFile* policy = nullptr;
    const MountIdentity* mounts = nullptr;
    ImageInspector* images = nullptr;
    EditPreview* edits = nullptr;
    ContainerComparer* comparer = nullptr;
    std::string proc;
    Compose* compose = nullptr;
    NodeRuns* runs = nullptr;
    // Answers `planned_backups` and `planned_restores` for one service.
    std::function<void(const v1::InspectProject&, const ContainerDetail&,
                       const std::string& data_path, v1::Service*)>
        preview_volumes;
    std::function<std::string(const std::string& project, const std::string& service)>
        return_backup;
  };

  explicit ProjectInspector(Parts parts) : parts_(std::move(parts)) {}

  StatusOr<v1::Project> InspectProject(const v1::InspectProject& query, Millis limit);
  StatusOr<v1::FoundProcesses> Search(const v1::FindProcesses& query);

 private:
  void AddNodeFacts(const v1::InspectProject& query, const ReadWay& way, const NodeService& node,
                    v1::Service* service);
  void AddServiceFacts(const v1::InspectProject& query, const HostScan& scan,
                       const ProjectView& view, v1::Service* service);
  void AddContainerFacts(const v1::InspectProject& query, v1::Container* container);
  // `next` is null where the service is in no configuration.
  static void AddEnvironment(const v1::InspectProject& query, const ResolvedService* next,
                             const StatusOr<ContainerDetail>& container, v1::Service* service);

  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_PROJECT_INSPECTOR_H_
