// UpService and StartFormer (verb_up.cc).
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_START_OPERATIONS_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_START_OPERATIONS_H_

#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>

#include "agent/compose/containers/guarded_compose.h"
#include "agent/compose/containers/mount_identity.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/operations/job.h"
#include "agent/compose/operations/retained_data.h"

namespace drover::agent {

// Thread safe.
class StartOperations {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    GuardedCompose* guarded = nullptr;
    const MountIdentity* mounts = nullptr;
    std::string state_dir;
    ImageOperations* images = nullptr;
    RetainedData* retained = nullptr;
  };

  explicit StartOperations(Parts parts) : parts_(std::move(parts)) {}

  StatusOr<v1::OperationEnd> Up(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> ExamineUp(const v1::UpService& verb, const Prepared& prepared,
                                       Time started_at);
  StatusOr<v1::OperationEnd> StartFormer(const Job& job, const Prepared& prepared);
  // The keys and files of closed containers that are gone.
  void RemoveLeftovers();

 private:
  struct Definition {
    ProjectPlace place;
    ProjectFiles files;
    ResolvedService service;
  };

  Status UpByCompose(const Job& job, const Prepared& prepared,
                     const std::optional<ContainerDetail>& before);
  Status CheckBackupIsCurrent(const Job& job, const ContainerDetail& before);
  Status MayStart(const Job& job, const std::optional<ContainerDetail>& before,
                  const std::string& id);
  std::string StartWithHooks(const Job& job, const Prepared& prepared,
                             const ContainerDetail& container);
  StatusOr<v1::OperationEnd> StartAsItIs(const Job& job, const Prepared& prepared,
                                         const ContainerDetail& container);
  // A sentence that says what was done; empty: nothing.
  std::string BringNeighbours(const Job& job, const Prepared& prepared, const std::string& former,
                              const ContainerDetail& now);
  std::optional<Definition> LostNetwork(const Job& job, const HostScan& scan,
                                        const ContainerDetail& neighbor,
                                        const std::string& service);
  // StartFormer has no prepared files, because it has to work without them.
  StatusOr<Definition> DefinitionOf(const Job& job, const HostScan& scan,
                                    const std::string& service);

  const Parts parts_;
  std::shared_mutex closings_;  // shared while a container is being created
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_START_OPERATIONS_H_
