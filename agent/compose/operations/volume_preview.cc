// What a backup or a restore would meet, found out while the node still runs.
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "agent/compose/operations/volume_operations.h"
#include "agent/compose/project/outcome.h"

namespace drover::agent {
namespace {

void AddBackupEstimate(const ColdCopies& copies, const v1::CopyVolume& backup,
                       const std::string& source, v1::Service* service) {
  const StatusOr<BackupCost> cost =
      copies.Measure(source, {{backup.write_once().begin(), backup.write_once().end()}},
                     {backup.omitted().begin(), backup.omitted().end()});
  struct stat from {};
  struct stat to {};
  struct statvfs disk {};
  if (!cost.ok() || cost->total_bytes == 0 || ::stat(source.c_str(), &from) != 0 ||
      ::stat(cost->directory.c_str(), &to) != 0 || ::statvfs(cost->directory.c_str(), &disk) != 0)
    return;
  v1::BackupEstimate& estimate = *service->mutable_backup();
  estimate.set_links(cost->links);
  estimate.set_copied_bytes(cost->copied_bytes);
  estimate.set_directory(ValidUtf8(cost->directory));
  estimate.set_device(to.st_dev);
  estimate.set_free_bytes(uint64_t{disk.f_bavail} * disk.f_frsize);
  estimate.set_on_data_disk(from.st_dev == to.st_dev);
}

}  // namespace

void VolumeOperations::Preview(const v1::InspectProject& query, const ContainerDetail& container,
                               const std::string& data_path, v1::Service* service) const {
  const auto directory_of = [&](const std::string& path) {
    return FolderAt(parts_.engine, container, path.empty() ? data_path : path, /*to_change=*/true);
  };
  const ColdCopies& copies = parts_.retained->copies();
  for (const v1::CopyVolume& backup : query.planned_backups()) {
    if (backup.service() != service->name()) continue;
    if (const auto source = directory_of(backup.path()); source.ok())
      AddBackupEstimate(copies, backup, *source, service);
  }
  const auto check = [&](const v1::RestoreVolume& restore) -> Status {
    if (!restore.name().empty() && !IsVolumeName(restore.name()))
      return InvalidArgument("the name of its backup is not valid");
    DROVER_ASSIGN_OR_RETURN(const std::string source, directory_of(restore.path()));
    return parts_.retained->kept_volumes().CheckRestore(
        {query.project(), service->name(), restore.name()}, source, copies);
  };
  for (const v1::RestoreVolume& restore : query.planned_restores()) {
    if (restore.service() == service->name())
      service->set_restore_obstacle(ValidUtf8(Message(check(restore))));
  }
}

}  // namespace drover::agent
