#include "agent/compose/operations/image_holder.h"
#include "agent/compose/operations/saved_container.h"
#include "agent/compose/operations/saved_project.h"
#include "agent/compose/operations/volume_operations.h"
#include "agent/compose/operations/volume_order.h"
#include "agent/compose/project/outcome.h"
#include "common/base/files.h"
#include "common/base/log.h"

namespace drover::agent {
namespace {

constexpr Millis kProgressEach{1000};

v1::OperationEnd Told(const ColdCopies::Copy& copy) {
  v1::OperationEnd end = Succeeded();
  v1::CopyVolumeResult* result = end.mutable_copy_volume();
  result->set_source(copy.source);
  result->set_copy(copy.location.empty() ? copy.path : copy.location);
  result->set_bytes(copy.sum.bytes);
  result->set_shared_bytes(copy.shared_bytes);
  result->set_files(copy.sum.files);
  result->set_sha256(copy.sum.sha256);
  return end;
}

}  // namespace

CopyOptions VolumeOperations::CopyOptionsOf(const Job& job) const {
  CopyOptions options;
  options.go_on = [&job] {
    if (job.stop.canceled) return Aborted("The copy was canceled");
    const bool late = std::chrono::steady_clock::now() > job.deadline;
    return late ? DeadlineExceeded("The copy timed out") : OkStatus();
  };
  const auto total = std::make_shared<uint64_t>(0);
  options.total = [total](uint64_t bytes) { *total = bytes; };
  options.progress = [&job, total, next = SteadyTime{}](uint64_t bytes) mutable {
    const SteadyTime now = std::chrono::steady_clock::now();
    if (now < next) return;
    next = now + kProgressEach;
    v1::OperationProgress progress;
    progress.set_text("copied " + std::to_string(bytes >> 20) + " MiB");
    progress.set_current_bytes(static_cast<int64_t>(bytes));
    progress.set_total_bytes(static_cast<int64_t>(*total));
    job.progress(progress);
  };
  return options;
}

StatusOr<std::string> VolumeOperations::FolderToCopy(const Job& job, const Prepared& prepared) {
  const v1::CopyVolume& verb = job.order.verb().copy_volume();
  const std::string& project = job.order.project();
  if (verb.purpose() == v1::COPY_PURPOSE_CONTAINER) return "";
  if (verb.purpose() == v1::COPY_PURPOSE_LIVE) {
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail node,
                            parts_.catalog->FindContainer(project, verb.service()));
    return FolderAt(parts_.engine, node, verb.path(), /*to_change=*/true);
  }
  if (!verb.or_configured() && prepared.scan.ContainerOf(project, verb.service()) == nullptr)
    DROVER_RETURN_IF_ERROR(parts_.catalog->FindContainer(project, verb.service()).status());
  return parts_.folders->StoppedFolder(project, verb.service(), verb.path(), /*to_change=*/false);
}

StatusOr<v1::OperationEnd> VolumeOperations::Copy(const Job& job, const Prepared& prepared) {
  const v1::CopyVolume& verb = job.order.verb().copy_volume();
  DROVER_ASSIGN_OR_RETURN(const std::string source, FolderToCopy(job, prepared));
  const auto lock = parts_.retained->BlockRemoval();
  ColdCopies& copies = parts_.retained->copies();
  const VolumePlace place = PlaceOf(job.order);
  CopyOptions options = CopyOptionsOf(job);
  options.omitted.assign(verb.omitted().begin(), verb.omitted().end());
  const WriteOnceFiles write_once{{verb.write_once().begin(), verb.write_once().end()},
                                  verb.checksum_marker()};
  if (verb.purpose() == v1::COPY_PURPOSE_LIVE) {
    std::optional<DiskLimit> limit;
    if (verb.max_used_percent() > 0) limit = {verb.max_used_percent(), verb.min_free_bytes()};
    DROVER_ASSIGN_OR_RETURN(const auto live,
                            copies.MakeLive(place, source, options, write_once, limit));
    return Told(live);
  }
  const StatusOr<ColdCopies::Copy> copy =
      verb.purpose() == v1::COPY_PURPOSE_UNSPECIFIED
          ? copies.Make(place, source, options, write_once)
          : copies.MakeTemporary(place, source, options, write_once);
  if (!copy.ok()) return copy.status();
  // Only RestoreContainer needs it.
  const auto container = parts_.catalog->FindContainer(job.order.project(), verb.service());
  const Status saved = container.ok()
                           ? SaveContainer(parts_.engine, *container,
                                           ConfigOf(parts_.catalog, job, prepared, verb.service()),
                                           prepared.files, copy->path)
                           : container.status();
  if (!saved.ok() && copy->temporary && !IsFile(copy->path + "/container.json")) {
    copies.Release(place).IgnoreError();
    return saved;
  }
  if (!saved.ok()) LogWarning("compose", "the container was not saved: " + Message(saved));
  if (copy->temporary) return Told(*copy);
  // Only an upload needs it.
  const auto config = parts_.catalog->Resolve(prepared.place, prepared.files, OptionsOf(job));
  const Status project = config.ok()
                             ? SaveProject(prepared.place, prepared.files, **config, copy->path)
                             : config.status();
  if (!project.ok()) LogWarning("compose", "the project was not saved: " + Message(project));
  return Told(*copy);
}

StatusOr<v1::OperationEnd> VolumeOperations::Release(const Job& job) {
  const v1::ReleaseBackup& verb = job.order.verb().release_backup();
  const auto lock = parts_.retained->BlockRemoval();
  const VolumePlace place{job.order.project(), verb.service(), verb.name()};
  DROVER_RETURN_IF_ERROR(parts_.retained->copies().Release(place));
  ReleaseImage(parts_.engine, parts_.retained->copies().PathOf(place));
  return Succeeded();
}

// At the agent's start, when nothing is being copied: what is half there was cut off.
StatusOr<v1::OperationEnd> VolumeOperations::ExamineCopy(const v1::StartOperation& order) const {
  const StatusOr<ColdCopies::Copy> copy = parts_.retained->copies().FindOrClear(PlaceOf(order));
  if (copy.ok() && (copy->live || IsFile(copy->path + "/container.json"))) return Told(*copy);
  if (!copy.ok() && copy.status().code() != StatusCode::kNotFound) return copy.status();
  v1::OperationEnd end;
  end.set_state(v1::OPERATION_STATE_INTERRUPTED);
  return end;
}

}  // namespace drover::agent
