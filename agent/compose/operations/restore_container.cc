#include <algorithm>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/settle.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/operations/saved_container.h"
#include "agent/compose/operations/volume_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/create_request.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr uint32_t kSavedLogLines = 2000;

// The new container has a name that SettleContainers takes back, or removes it by.
StatusOr<std::string> CreateAgain(Engine* engine, const SavedContainer& saved) {
  std::string request = saved.request;
  // The tag may have moved.
  if (engine->InspectImage(saved.image).value_or(ImageDetail()).id != saved.image_id) {
    DROVER_ASSIGN_OR_RETURN(request, WithImage(request, saved.image_id));
  }
  return engine->CreateFromRequest(NameAside(saved.name), request);
}

// Compose copies configs and secrets that have no file of their own into a new container.
Status CopyInlineFiles(Engine* engine, const ResolvedConfig& config, const std::string& service,
                       const ContainerDetail& from, const std::string& to_id) {
  const auto resolved = config.services.find(service);
  if (resolved == config.services.end()) return OkStatus();
  for (const std::string& path : resolved->second.configs) {
    if (MountAt(from.mounts, path) != nullptr) continue;
    DROVER_RETURN_IF_ERROR(engine->CopyFile(from.id, path, to_id));
  }
  return OkStatus();
}

}  // namespace

StatusOr<v1::OperationEnd> VolumeOperations::Compare(const Job& job) const {
  const v1::CompareVolume& verb = job.order.verb().compare_volume();
  DROVER_ASSIGN_OR_RETURN(
      const ColdCopies::Copy backup,
      parts_.retained->copies().Find({job.order.project(), verb.service(), verb.name()}));
  v1::OperationEnd end = Succeeded();
  const auto find = verb.ignore_empty_translogs() ? ColdCopies::FindWritten : ColdCopies::FindAdded;
  DROVER_ASSIGN_OR_RETURN(
      const std::string added,
      find(backup, backup.source, {verb.patterns().begin(), verb.patterns().end()}));
  end.mutable_compare_volume()->set_added(ValidUtf8(added));
  return end;
}

Status VolumeOperations::RestoreUnlessUsed(const Job& job, const ColdCopies::Copy& backup,
                                           const ContainerDetail& failed,
                                           v1::RestoreContainerResult* result) {
  const v1::RestoreContainer& verb = job.order.verb().restore_container();
  const v1::RestoreVolume& volume = verb.volume();
  const VolumePlace place{job.order.project(), volume.service(), volume.aside()};
  KeptVolumes& kept = parts_.retained->kept_volumes();
  if (const auto done = kept.Find(place); done.ok() && failed.started_at > done->created_at) {
    return FailedPrecondition(failed.name + " has run again since its data was restored");
  }
  DROVER_ASSIGN_OR_RETURN(const std::string folder,
                          parts_.folders->StoppedFolder(place.project, place.service, volume.path(),
                                                        /*to_change=*/true));
  if (folder != backup.source) {
    return FailedPrecondition(failed.name + " uses " + folder + " instead of " + backup.source);
  }
  const std::vector<std::string> patterns(verb.unless_added().begin(), verb.unless_added().end());
  DROVER_ASSIGN_OR_RETURN(std::string added, ColdCopies::FindAdded(backup, folder, patterns));
  // Shards are also gone if an interrupted restore has moved them.
  if (verb.ignore_empty_translogs() && !(added.empty() && kept.MayBeHalfMoved(place))) {
    DROVER_ASSIGN_OR_RETURN(added, ColdCopies::FindWritten(backup, folder, patterns));
    if (!added.empty())
      return FailedPrecondition("the shard of " + added + " may have changed since the backup");
  }
  if (!added.empty()) return FailedPrecondition(added + " was created after the backup");
  DROVER_ASSIGN_OR_RETURN(
      const KeptVolumes::Kept replaced,
      kept.Restore(place, folder, volume.name(), parts_.retained->copies(), CopyOptionsOf(job),
                   parts_.folders->StillStoppedAt(folder, place, volume.path())));
  result->set_aside(ValidUtf8(replaced.path));
  return OkStatus();
}

// Whatever can fail comes before the data moves. A repetition continues where this was cut off.
Status VolumeOperations::RestoreDataAndContainer(const Job& job, const Prepared& prepared,
                                                 v1::RestoreContainerResult* result) {
  const v1::RestoreContainer& verb = job.order.verb().restore_container();
  const std::string& project = job.order.project();
  const std::string& service = verb.volume().service();
  Engine* const engine = parts_.engine;
  DROVER_ASSIGN_OR_RETURN(const ColdCopies::Copy backup,
                          parts_.retained->copies().Find({project, service, verb.volume().name()}));
  DROVER_ASSIGN_OR_RETURN(const SavedContainer saved, LoadContainer(backup.path));
  if (saved.image_id != verb.image_id()) {
    return FailedPrecondition("the container that was saved with the backup has another image");
  }
  DROVER_ASSIGN_OR_RETURN(const std::optional<ContainerDetail> failed,
                          SettleContainers(engine, project, service));
  if (!failed) return FailedPrecondition(service + " has no container");
  const std::string log = backup.path + "/failed.log";
  const auto done = parts_.retained->kept_volumes().Find({project, service, verb.volume().aside()});
  if (done.ok() && failed->image_id == saved.image_id) {
    result->set_container_id(failed->id);
    result->set_aside(ValidUtf8(done->path));
    if (IsFile(log)) result->set_log(ValidUtf8(log));
    return OkStatus();
  }
  const std::string lines = Joined(ReadLastLines(engine, *failed, kSavedLogLines), "\n") + "\n";
  if (WriteFileAtomically(log, lines, 0600).ok()) result->set_log(ValidUtf8(log));
  DROVER_ASSIGN_OR_RETURN(const auto config,
                          parts_.catalog->Resolve(prepared.place, prepared.files, OptionsOf(job)));
  DROVER_ASSIGN_OR_RETURN(const std::string id, CreateAgain(engine, saved));
  DROVER_RETURN_IF_ERROR(CopyInlineFiles(engine, *config, service, *failed, id));
  DROVER_RETURN_IF_ERROR(RestoreUnlessUsed(job, backup, *failed, result));
  DROVER_RETURN_IF_ERROR(engine->RemoveStopped(failed->id));
  result->set_container_id(id);
  return engine->RenameContainer(id, saved.name);
}

v1::OperationEnd VolumeOperations::RestoreContainer(const Job& job, const Prepared& prepared) {
  const v1::RestoreVolume& volume = job.order.verb().restore_container().volume();
  const auto lock = parts_.retained->BlockRemoval();
  v1::OperationEnd end = Succeeded();
  v1::RestoreContainerResult* const result = end.mutable_restore_container();
  const Status restored = RestoreDataAndContainer(job, prepared, result);
  result->set_intact(!parts_.retained->kept_volumes().MayBeHalfMoved(
      {job.order.project(), volume.service(), volume.aside()}));
  if (restored.ok()) return end;
  // Removes the container that was created in vain.
  SettleContainers(parts_.engine, job.order.project(), volume.service()).IgnoreError();
  end.set_state(v1::OPERATION_STATE_FAILED);
  *end.mutable_error() = ToOperationError(restored);
  return end;
}

}  // namespace drover::agent
