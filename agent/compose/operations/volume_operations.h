// CopyVolume (verb_copy.cc), RestoreVolume and SetAsideVolume (verb_volume.cc), CompareVolume and
// RestoreContainer (restore_container.cc).
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_VOLUME_OPERATIONS_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_VOLUME_OPERATIONS_H_

#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/operations/job.h"
#include "agent/compose/operations/retained_data.h"

namespace drover::agent {

// Thread safe.
class VolumeOperations {
 public:
  struct Parts {
    StoppedFolders* folders = nullptr;
    RetainedData* retained = nullptr;
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    ImageOperations* images = nullptr;
  };

  explicit VolumeOperations(Parts parts) : parts_(parts) {}

  // What the query's planned backup and restore of `service` would meet (volume_preview.cc).
  // `data_path` is for those that name no path.
  void Preview(const v1::InspectProject& query, const ContainerDetail& container,
               const std::string& data_path, v1::Service* service) const;

  StatusOr<v1::OperationEnd> Release(const Job& job);
  StatusOr<v1::OperationEnd> Copy(const Job& job, const Prepared& prepared);
  StatusOr<v1::OperationEnd> ExamineCopy(const v1::StartOperation& order) const;

  StatusOr<v1::OperationEnd> RestoreVolume(const Job& job);
  StatusOr<v1::OperationEnd> SetAsideVolume(const Job& job);
  StatusOr<v1::OperationEnd> ExamineVolume(const v1::StartOperation& order) const;
  // For OperationError.nothing_moved.
  [[nodiscard]] bool HasMovedNothing(const v1::StartOperation& order) const;

  StatusOr<v1::OperationEnd> Compare(const Job& job) const;
  v1::OperationEnd RestoreContainer(const Job& job, const Prepared& prepared);

 private:
  StatusOr<std::string> FolderToCopy(const Job& job, const Prepared& prepared);
  CopyOptions CopyOptionsOf(const Job& job) const;

  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_VOLUME_OPERATIONS_H_
