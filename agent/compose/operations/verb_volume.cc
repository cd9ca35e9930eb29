#include <filesystem>

#include "agent/compose/operations/volume_operations.h"
#include "agent/compose/operations/volume_order.h"
#include "agent/compose/project/outcome.h"

namespace drover::agent {
namespace {

// What a verb about volumes names.
struct VolumeArguments {
  std::string path;
  std::vector<std::string> names;
};

VolumeArguments ArgumentsOf(const v1::Verb& verb) {
  switch (verb.verb_case()) {
    case v1::Verb::kCopyVolume:
      if (verb.copy_volume().purpose() == v1::COPY_PURPOSE_CONTAINER)
        return {"/", {verb.copy_volume().name()}};
      return {verb.copy_volume().path(), {verb.copy_volume().name()}};
    case v1::Verb::kReleaseBackup:
      return {"/", {verb.release_backup().name()}};
    case v1::Verb::kRestoreVolume:
      return {verb.restore_volume().path(),
              {verb.restore_volume().name(), verb.restore_volume().aside()}};
    case v1::Verb::kSetAsideVolume:
      return {verb.set_aside_volume().path(), {verb.set_aside_volume().name()}};
    case v1::Verb::kCompareVolume:
      return {"/", {verb.compare_volume().name()}};
    case v1::Verb::kRestoreContainer: {
      const v1::RestoreVolume& volume = verb.restore_container().volume();
      if (verb.restore_container().keep_data()) return {"/", {volume.name()}};
      return {volume.path(), {volume.name(), volume.aside()}};
    }
    case v1::Verb::kUpService:
      if (verb.up_service().backup().empty()) return {"/", {}};
      return {"/", {verb.up_service().backup()}};
    default:
      if (verb.trial_start().backup().empty()) return {"/", {}};
      return {"/", {verb.trial_start().backup()}};
  }
}

// Absolute, without "." and "..", without a slash at its end.
bool IsPlainPath(const std::string& path) {
  const std::filesystem::path asked(path);
  return asked.is_absolute() && asked.lexically_normal().string() == path &&
         (path.back() != '/' || path == "/") && path.find('\0') == std::string::npos;
}

v1::OperationEnd Told(const v1::Verb& verb, const KeptVolumes::Kept& kept,
                      const std::string& copy) {
  v1::OperationEnd end = Succeeded();
  if (verb.has_set_aside_volume()) {
    end.mutable_set_aside_volume()->set_aside(kept.path);
    end.mutable_set_aside_volume()->set_bytes(kept.bytes);
  } else {
    end.mutable_restore_volume()->set_aside(kept.path);
    end.mutable_restore_volume()->set_copy(copy);
    end.mutable_restore_volume()->set_bytes(kept.bytes);
  }
  return end;
}

}  // namespace

Status CheckVolume(const v1::Verb& verb) {
  const VolumeArguments arguments = ArgumentsOf(verb);
  for (const std::string& name : arguments.names) {
    if (IsVolumeName(name)) continue;
    return VerbError(v1::OPERATION_ERROR_CODE_POLICY_DENIED,
                     "\"" + name.substr(0, 200) +
                         "\" is not a valid backup name; use letters, digits, dots and dashes");
  }
  if (IsPlainPath(arguments.path)) return OkStatus();
  return VerbError(v1::OPERATION_ERROR_CODE_POLICY_DENIED,
                   "\"" + arguments.path.substr(0, 200) +
                       "\" is not a valid container path; it must be absolute, without . or ..");
}

VolumePlace PlaceOf(const v1::StartOperation& order) {
  const v1::Verb& verb = order.verb();
  if (verb.has_copy_volume()) {
    return {order.project(), verb.copy_volume().service(), verb.copy_volume().name()};
  }
  if (verb.has_restore_volume()) {
    return {order.project(), verb.restore_volume().service(), verb.restore_volume().aside()};
  }
  return {order.project(), verb.set_aside_volume().service(), verb.set_aside_volume().name()};
}

StatusOr<v1::OperationEnd> VolumeOperations::RestoreVolume(const Job& job) {
  const v1::RestoreVolume& verb = job.order.verb().restore_volume();
  const VolumePlace place = PlaceOf(job.order);
  const auto backup = parts_.retained->copies().Find({place.project, place.service, verb.name()});
  if (backup.ok() && backup->temporary) {
    return FailedPrecondition(backup->path +
                              " is only for the return of this node; nothing was moved");
  }
  DROVER_ASSIGN_OR_RETURN(
      const std::string folder,
      parts_.folders->StoppedFolder(place.project, place.service, verb.path(), /*to_change=*/true));
  const auto lock = parts_.retained->BlockRemoval();
  CopyOptions options = CopyOptionsOf(job);
  options.shards.assign(verb.shards().begin(), verb.shards().end());
  DROVER_ASSIGN_OR_RETURN(const KeptVolumes::Kept kept,
                          parts_.retained->kept_volumes().Restore(
                              place, folder, verb.name(), parts_.retained->copies(), options,
                              parts_.folders->StillStoppedAt(folder, place, verb.path())));
  return Told(job.order.verb(), kept,
              parts_.retained->copies().PathOf({place.project, place.service, verb.name()}));
}

StatusOr<v1::OperationEnd> VolumeOperations::SetAsideVolume(const Job& job) {
  const v1::SetAsideVolume& verb = job.order.verb().set_aside_volume();
  const VolumePlace place = PlaceOf(job.order);
  DROVER_ASSIGN_OR_RETURN(
      const std::string folder,
      parts_.folders->StoppedFolder(place.project, place.service, verb.path(), /*to_change=*/true));
  const auto lock = parts_.retained->BlockRemoval();
  DROVER_ASSIGN_OR_RETURN(
      const KeptVolumes::Kept kept,
      parts_.retained->kept_volumes().SetAside(
          place, folder, parts_.folders->StillStoppedAt(folder, place, verb.path())));
  return Told(job.order.verb(), kept, "");
}

bool VolumeOperations::HasMovedNothing(const v1::StartOperation& order) const {
  const v1::Verb& verb = order.verb();
  if (!verb.has_restore_volume() && !verb.has_set_aside_volume()) return false;
  // The request may have been refused for one of these names.
  const VolumePlace place = PlaceOf(order);
  return IsProjectName(place.project) && IsServiceName(place.service) && IsVolumeName(place.name) &&
         (!parts_.retained->kept_volumes().MayHaveMoved(place) ||
          parts_.retained->kept_volumes().WasMovedBack(place));
}

// What is half done is done by the same order again.
StatusOr<v1::OperationEnd> VolumeOperations::ExamineVolume(const v1::StartOperation& order) const {
  const VolumePlace place = PlaceOf(order);
  const StatusOr<KeptVolumes::Kept> kept = parts_.retained->kept_volumes().Find(place);
  const std::string& copy = order.verb().restore_volume().name();
  if (kept.ok() && kept->restored == copy) {
    return Told(order.verb(), *kept,
                parts_.retained->copies().PathOf({place.project, place.service, copy}));
  }
  v1::OperationEnd end;
  if (!kept.ok() && kept.status().code() != StatusCode::kNotFound) return kept.status();
  end.set_state(v1::OPERATION_STATE_INTERRUPTED);
  return end;
}

}  // namespace drover::agent
