// A service gets another image in the file that holds it, and that file is put back.
#include "agent/compose/editing/shared_place.h"
#include "agent/compose/operations/file_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "common/base/files.h"
#include "common/base/log.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

// Asking ahead is worth no longer wait than asking then.
constexpr Millis kForeseeLimit{10'000};

v1::OperationErrorCode EditErrorCode(const Status& status) {
  switch (status.code()) {
    case StatusCode::kNotFound:
      return v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE;
    case StatusCode::kAborted:
      return v1::OPERATION_ERROR_CODE_FILE_CHANGED;
    case StatusCode::kResourceExhausted:
      return v1::OPERATION_ERROR_CODE_DISK_FULL;
    case StatusCode::kInternal:
      return v1::OPERATION_ERROR_CODE_INTERNAL;
    default:
      return v1::OPERATION_ERROR_CODE_INVALID_PROJECT;
  }
}

Status WriteError(const Status& status, const std::string& path) {
  if (status.code() == StatusCode::kResourceExhausted) {
    return VerbError(v1::OPERATION_ERROR_CODE_DISK_FULL, Message(status) + "; free some space");
  }
  return VerbError(v1::OPERATION_ERROR_CODE_INTERNAL,
                   Message(status) + "; check that the agent has write permission on " + path +
                       " and its files");
}

// Puts `kept` back where the file is what `kept` says was written.
Status PutBack(const KeptFile& kept) {
  const StatusOr<std::string> now = drover::ReadFile(kept.path);
  if (!now.ok()) return AsVerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED, now.status());
  const std::string hash = crypto::Sha256Hex(*now);
  if (hash == kept.old_sha256) return OkStatus();
  if (hash != kept.new_sha256) {
    return VerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED,
                     kept.path +
                         " was modified outside Drover after the tag was set, so it was not "
                         "restored: revert the image manually");
  }
  const Status written = WriteFileAtomically(kept.path, kept.old_text);
  return written.ok() ? written : WriteError(written, kept.path);
}

}  // namespace

std::vector<ReadWay> FileOperations::AllWays(const Prepared& prepared, const std::string& project) {
  const StatusOr<ProjectPlace> whole = ProjectCatalog::Find(prepared.scan, project);
  return parts_.catalog->Read(prepared.scan, whole.ok() ? *whole : prepared.place);
}

// On the way back a service may get an image that was good enough before, such as one without tag.
StatusOr<ImageEdit> FileOperations::PlanEdit(const Job& job, const Prepared& prepared) {
  const v1::SetImage& verb = job.order.verb().set_image();
  WantedEdit wanted{verb.service(), verb.image(), verb.expect()};
  StatusOr<ImageEdit> edit =
      PlanImageEdit(prepared.place, prepared.files, parts_.catalog->environment(), wanted);
  const bool refused = edit.status().code() == StatusCode::kInvalidArgument ||
                       edit.status().code() == StatusCode::kFailedPrecondition;
  if (!refused) return edit;
  wanted.back =
      kept_
          .Newest([&](const KeptFile& kept) {
            return kept.project == job.order.project() && SameImage(kept.old_image, verb.image());
          })
          .has_value();
  if (!wanted.back) return edit;
  return PlanImageEdit(prepared.place, prepared.files, parts_.catalog->environment(), wanted);
}

// Those that would get another image than the one that their container has, without being asked.
std::vector<std::string> FileOperations::InTheWay(const Job& job, const Prepared& prepared,
                                                  const ImageEdit& edit) {
  const v1::SetImage& verb = job.order.verb().set_image();
  const std::set<std::string> along(verb.along().begin(), verb.along().end());
  std::vector<std::string> result;
  for (const ImageChange& change :
       ImageChanges(AllWays(prepared, job.order.project()), parts_.catalog->environment(),
                    edit.path, edit.new_text)) {
    if (change.service == verb.service() || along.count(change.service) > 0) continue;
    const ContainerSummary* container =
        prepared.scan.ContainerOf(job.order.project(), change.service);
    if (container == nullptr || IsOfImage(parts_.engine, container->id, change.next)) continue;
    result.push_back(change.service);
  }
  return result;
}

// What there was before an edit for another service gave this one its image. Nothing where Drover
// did not write the file as it is.
std::optional<KeptFile> FileOperations::FoundBefore(const Job& job, const Prepared& prepared) {
  const v1::SetImage& verb = job.order.verb().set_image();
  std::map<std::string, std::string> hashes;
  for (const ProjectFile& file : prepared.files.files) hashes[file.real_path] = file.sha256;
  const auto is_now = [&](const KeptFile& kept) {
    const auto file = hashes.find(kept.path);
    return kept.project == job.order.project() && file != hashes.end() &&
           kept.new_sha256 == file->second;
  };
  std::optional<KeptFile> kept = kept_.Newest([&](const KeptFile& one) {
    if (!is_now(one)) return false;
    std::map<std::string, std::string> texts = prepared.files.Texts();
    texts[one.path] = one.old_text;
    const auto before = LoadProjectFiles(prepared.place, parts_.catalog->environment(), texts);
    return before.ok() && !SameImage(AllImages(*before)[verb.service()], verb.image());
  });
  if (kept) return kept;
  // The same file was edited for yet another service since: only this one's image goes back.
  const StatusOr<ImageEdit> back =
      PlanImageEdit(prepared.place, prepared.files, parts_.catalog->environment(),
                    {verb.service(), verb.expect(), verb.image(), true});
  if (!back.ok() || back->already_set) return std::nullopt;
  kept = kept_.Newest([&](const auto& one) { return is_now(one) && one.path == back->path; });
  if (!kept) return std::nullopt;
  return KeptFile{"",
                  kept->project,
                  kept->path,
                  crypto::Sha256Hex(back->new_text),
                  kept->new_sha256,
                  verb.expect(),
                  back->new_text,
                  verb.service()};
}

// Kept for this order too: whichever member goes back last puts the file back.
Status FileOperations::KeepAlong(const Job& job, const Prepared& prepared,
                                 v1::SetImageResult* result) {
  const v1::SetImage& verb = job.order.verb().set_image();
  const ContainerSummary* container =
      prepared.scan.ContainerOf(job.order.project(), verb.service());
  // What it runs is what the file has to name.
  if (container != nullptr && IsOfImage(parts_.engine, container->id, verb.image())) {
    return OkStatus();
  }
  std::optional<KeptFile> kept = FoundBefore(job, prepared);
  if (!kept) return OkStatus();
  result->set_path(ValidUtf8(kept->path));
  result->set_old_sha256(kept->old_sha256);
  result->set_new_sha256(kept->new_sha256);
  if (kept->operation_id == job.order.operation_id()) return OkStatus();
  kept->operation_id = job.order.operation_id();
  kept->service = verb.service();
  const Status status = kept_.Keep(*kept);
  return status.ok() ? status : WriteError(status, parts_.state_dir);
}

StatusOr<v1::OperationEnd> FileOperations::SetImage(const Job& job, const Prepared& prepared) {
  const v1::SetImage& verb = job.order.verb().set_image();
  const StatusOr<ImageEdit> edit = PlanEdit(job, prepared);
  if (!edit.ok()) return AsVerbError(EditErrorCode(edit.status()), edit.status());
  v1::OperationEnd end = Succeeded();
  v1::SetImageResult& result = *end.mutable_set_image();
  result.set_path(ValidUtf8(edit->path));
  result.set_old_image(edit->old_image);
  result.set_old_sha256(crypto::Sha256Hex(edit->old_text));
  result.set_new_sha256(result.old_sha256());
  result.set_already_set(edit->already_set);
  if (edit->already_set) {
    DROVER_RETURN_IF_ERROR(KeepAlong(job, prepared, &result));
    return end;
  }
  const std::vector<std::string> others = InTheWay(job, prepared, *edit);
  if (!others.empty() && verb.or_leave()) {
    result.mutable_left_for()->Add(others.begin(), others.end());
    return end;
  }
  if (!others.empty()) {
    return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
                     SharedWith(verb.service(), edit->path, others));
  }
  DROVER_RETURN_IF_ERROR(parts_.policy->Current()->AllowsPath(edit->path));
  DROVER_RETURN_IF_ERROR(parts_.may_replace(edit->path));
  if (job.stop.canceled.load()) {
    return VerbError(v1::OPERATION_ERROR_CODE_CANCELED, "Canceled before the file was touched");
  }
  result.set_new_sha256(crypto::Sha256Hex(edit->new_text));
  DROVER_RETURN_IF_ERROR(WriteEdit(job, prepared, *edit, result));
  return end;
}

// Asks what Compose will say of the edit that follows a stop, while the process ends.
void FileOperations::ForeseeImage(const Job& job, const Prepared& prepared) {
  const v1::StopService& verb = job.order.verb().stop_service();
  const StatusOr<std::string> now = ResolveImage(prepared.files, verb.service());
  if (verb.kept().image().empty() || !now.ok()) return;
  const StatusOr<ImageEdit> edit =
      PlanImageEdit(prepared.place, prepared.files, parts_.catalog->environment(),
                    {verb.service(), verb.kept().image(), *now});
  if (!edit.ok() || edit->already_set) return;
  RunOptions options = OptionsOf(job);
  const SteadyTime latest = std::chrono::steady_clock::now() + kForeseeLimit;
  options.deadline = std::min(options.deadline.value_or(latest), latest);
  parts_.catalog->Foresee(prepared.place, prepared.files, *edit, options);
}

Status FileOperations::WriteEdit(const Job& job, const Prepared& prepared, const ImageEdit& edit,
                                 const v1::SetImageResult& result) {
  const v1::SetImage& verb = job.order.verb().set_image();
  // Kept before the edit: after a crash between the two the old bytes are there, and the hashes say
  // which of both the file is.
  const KeptFile kept{
      job.order.operation_id(), job.order.project(), edit.path,     result.old_sha256(),
      result.new_sha256(),      edit.old_image,      edit.old_text, verb.service()};
  if (const Status status = kept_.Keep(kept); !status.ok()) {
    return WriteError(status, parts_.state_dir);
  }
  if (const Status status = WriteFileAtomically(edit.path, edit.new_text); !status.ok()) {
    return WriteError(status, edit.path);
  }
  const Status verified = VerifyImage(prepared.place, verb.service(), verb.image(), OptionsOf(job),
                                      /*may_be_foreseen=*/true);
  if (verified.ok()) return OkStatus();
  const Status restored = PutBack(kept);
  if (restored.ok()) return verified;
  LogError("compose", "Could not restore " + edit.path + ": " + Message(restored));
  const v1::OperationError error = ToOperationError(verified);
  return VerbError(
      error.code(),
      error.message() + "; and the original file could not be restored: " + Message(restored));
}

// Asks Compose itself what the service's image is now.
Status FileOperations::VerifyImage(const ProjectPlace& place, const std::string& service,
                                   const std::string& wanted, const RunOptions& options,
                                   bool may_be_foreseen) {
  DROVER_ASSIGN_OR_RETURN(const ProjectFiles files, parts_.catalog->Open(place));
  const auto is_wanted = [&](const ResolvedConfig& config) {
    const auto it = config.services.find(service);
    return it != config.services.end() && SameImage(it->second.image, wanted);
  };
  const auto foreseen = may_be_foreseen ? parts_.catalog->Known(place, files) : nullptr;
  if (foreseen != nullptr && is_wanted(*foreseen)) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const ResolvedConfig config,
                          parts_.catalog->ResolveAfresh(place, files, options));
  if (is_wanted(config)) return OkStatus();
  const auto it = config.services.find(service);
  const std::string seen = it == config.services.end() ? "no such service" : it->second.image;
  return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
                   "After the edit, Compose resolves the image of " + service + " to " + seen +
                       " instead of " + wanted + "; the file was restored");
}

// Other services whose containers have what the file names now.
std::vector<std::string> FileOperations::RunAsNamed(const Job& job, const Prepared& prepared,
                                                    const KeptFile& kept) {
  std::vector<std::string> result;
  // An agent of before let no edit change two services.
  if (kept.service.empty()) return result;
  for (const ImageChange& change :
       ImageChanges(AllWays(prepared, job.order.project()), parts_.catalog->environment(),
                    kept.path, kept.old_text)) {
    const ContainerSummary* container =
        prepared.scan.ContainerOf(job.order.project(), change.service);
    if (change.service == kept.service || container == nullptr) continue;
    if (IsOfImage(parts_.engine, container->id, change.now)) result.push_back(change.service);
  }
  return result;
}

Status FileOperations::CheckRestore(const v1::StartOperation& order) {
  const std::string& wanted = order.verb().restore_file().operation_id();
  const StatusOr<KeptFile> kept = kept_.Find(wanted);
  if (!kept.ok() || kept->project != order.project()) {
    return VerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED,
                     kept.status().code() == StatusCode::kDataLoss
                         ? Message(kept.status())
                         : "This host has no saved file from operation " + wanted + " of " +
                               order.project() + "; there is nothing to restore");
  }
  return parts_.policy->Current()->AllowsPath(kept->path);
}

StatusOr<v1::OperationEnd> FileOperations::RestoreFile(const Job& job, const Prepared& prepared) {
  const StatusOr<KeptFile> kept = kept_.Find(job.order.verb().restore_file().operation_id());
  if (!kept.ok()) return AsVerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED, kept.status());
  v1::OperationEnd end = Succeeded();
  v1::RestoreFileResult& result = *end.mutable_restore_file();
  result.set_path(ValidUtf8(kept->path));
  result.set_sha256(kept->old_sha256);
  const StatusOr<std::string> now = drover::ReadFile(kept->path);
  if (now.ok() && crypto::Sha256Hex(*now) == kept->new_sha256) {
    const std::vector<std::string> others = RunAsNamed(job, prepared, *kept);
    result.mutable_left_for()->Add(others.begin(), others.end());
    if (!others.empty()) {
      result.set_sha256(kept->new_sha256);
      return end;
    }
  }
  DROVER_RETURN_IF_ERROR(PutBack(*kept));
  return end;
}

StatusOr<v1::OperationEnd> FileOperations::ExamineSetImage(const v1::StartOperation& order,
                                                           const Prepared& prepared) {
  const v1::SetImage& verb = order.verb().set_image();
  const StatusOr<KeptFile> kept = kept_.Find(order.operation_id());
  v1::OperationEnd interrupted;
  interrupted.set_state(v1::OPERATION_STATE_INTERRUPTED);
  if (!kept.ok()) return interrupted;  // nothing was written before the old bytes were kept
  RemoveUnfinished(kept->path);
  const StatusOr<std::string> now = drover::ReadFile(kept->path);
  if (!now.ok()) return AsVerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED, now.status());
  const std::string hash = crypto::Sha256Hex(*now);
  if (hash == kept->old_sha256) return interrupted;
  if (hash != kept->new_sha256) {
    return VerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED,
                     kept->path + " was modified outside Drover while the agent was down");
  }
  RunOptions options;
  options.deadline = std::chrono::steady_clock::now() + Millis(30'000);
  const Status verified = VerifyImage(prepared.place, verb.service(), verb.image(), options);
  if (!verified.ok()) {
    DROVER_RETURN_IF_ERROR(PutBack(*kept));
    return verified;
  }
  v1::OperationEnd end = Succeeded();
  v1::SetImageResult& result = *end.mutable_set_image();
  result.set_path(ValidUtf8(kept->path));
  result.set_old_image(kept->old_image);
  result.set_old_sha256(kept->old_sha256);
  result.set_new_sha256(kept->new_sha256);
  return end;
}

StatusOr<v1::OperationEnd> FileOperations::ExamineRestore(const v1::RestoreFile& verb) {
  DROVER_ASSIGN_OR_RETURN(const KeptFile kept, kept_.Find(verb.operation_id()));
  RemoveUnfinished(kept.path);
  const StatusOr<std::string> now = drover::ReadFile(kept.path);
  if (!now.ok()) return AsVerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED, now.status());
  const std::string hash = crypto::Sha256Hex(*now);
  v1::OperationEnd end = Succeeded();
  if (hash == kept.old_sha256) {
    end.mutable_restore_file()->set_path(ValidUtf8(kept.path));
    end.mutable_restore_file()->set_sha256(hash);
    return end;
  }
  if (hash == kept.new_sha256) {
    end.set_state(v1::OPERATION_STATE_INTERRUPTED);
    return end;
  }
  return VerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED,
                   kept.path + " was modified outside Drover after the tag was set");
}

}  // namespace drover::agent
