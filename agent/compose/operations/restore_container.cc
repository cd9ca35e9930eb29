// CompareVolume and RestoreContainer.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <sstream>

#include "agent/compose/containers/edited_config.h"
#include "agent/compose/containers/settle.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/inspection/field_differences.h"
#include "agent/compose/operations/image_holder.h"
#include "agent/compose/operations/saved_container.h"
#include "agent/compose/operations/volume_operations.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/create_request.h"
#include "agent/docker/image_store.h"
#include "agent/volumes/node_metadata.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr uint32_t kSavedLogLines = 2000;

std::string NodeIdIn(const std::string& directory) {
  return ReadNodeMetadata(directory).node.value_or(NameAndVersion()).name;
}

// A file that shows that the data was used since the backup; empty if there is none.
StatusOr<std::string> FindUse(RetainedData* retained, const std::string& project,
                              const v1::CompareVolume& rule) {
  const VolumePlace place{project, rule.service(), rule.name()};
  DROVER_ASSIGN_OR_RETURN(const ColdCopies::Copy backup, retained->copies().Find(place));
  const std::vector<std::string> patterns(rule.patterns().begin(), rule.patterns().end());
  // A restore has compared the data, moved it aside and was cut off. Whatever is there now is from
  // a start on an empty directory.
  if (!retained->kept_volumes().UnfinishedRestores(place).empty()) {
    const std::string id = NodeIdIn(backup.source);
    if (id.empty() || id != NodeIdIn(backup.data()))
      return ColdCopies::FindAdded(backup, backup.source, patterns);
  }
  for (const std::string& key : rule.same_commit()) {
    if (HasCommitChanged(backup.data(), backup.source, key)) return key + " in the node's metadata";
  }
  const auto find = rule.ignore_empty_translogs() ? ColdCopies::FindWritten : ColdCopies::FindAdded;
  return find(backup, backup.source, patterns);
}

v1::CompareVolume ComparisonOf(const v1::RestoreContainer& verb) {
  v1::CompareVolume rule;
  rule.set_service(verb.volume().service());
  rule.set_name(verb.volume().name());
  *rule.mutable_patterns() = verb.unless_added();
  rule.set_ignore_empty_translogs(verb.ignore_empty_translogs());
  *rule.mutable_same_commit() = verb.same_commit();
  return rule;
}

// One RestoreContainer. Any earlier one may have been cut off at any point, and the failed
// container may have run again or been removed since. Two files in the backup record what the host
// does not show: `restoring` and `restored`.
class ContainerRestore {
 public:
  ContainerRestore(const VolumeOperations::Parts& parts, const Job& job, const Prepared& prepared,
                   CopyOptions options)
      : parts_(parts), job_(job), prepared_(prepared), options_(std::move(options)) {}

  Status Run(v1::RestoreContainerResult* result) {
    DROVER_ASSIGN_OR_RETURN(backup_, parts_.retained->copies().Find(Place(verb_.volume().name())));
    DROVER_ASSIGN_OR_RETURN(saved_, LoadContainer(backup_.path));
    if (saved_.container.image_id != verb_.image_id() &&
        !HasImage(saved_.container,
                  engine_->InspectImage(verb_.image_id()).value_or(ImageDetail()))) {
      return FailedPrecondition("the container that was saved with the backup has another image");
    }
    DROVER_ASSIGN_OR_RETURN(
        present_, SettleContainers(engine_, job_.order.project(), verb_.volume().service()));
    const Status replaced = IsDone() ? OkStatus() : Replace();
    if (IsFile(LogPath())) result->set_log(ValidUtf8(LogPath()));
    DROVER_RETURN_IF_ERROR(replaced);
    ReleaseImage(engine_, backup_.path);
    Describe(present_.value_or(ContainerDetail()), result);
    return OkStatus();
  }

  [[nodiscard]] bool IsIntact() const {
    return verb_.keep_data() || (!kept_.MayBeHalfMoved(Aside(1)) && Unfinished().empty());
  }

 private:
  [[nodiscard]] VolumePlace Place(const std::string& name) const {
    return {job_.order.project(), verb_.volume().service(), name};
  }
  [[nodiscard]] VolumePlace Aside(int attempt) const {
    return Place(verb_.volume().aside() + (attempt == 1 ? "" : "-" + std::to_string(attempt)));
  }
  [[nodiscard]] std::vector<VolumePlace> Unfinished() const {
    return kept_.UnfinishedRestores(Place(verb_.volume().name()));
  }
  [[nodiscard]] std::string LogPath() const { return backup_.path + "/failed.log"; }

  [[nodiscard]] bool IsDone() const {
    return present_ && (present_->id == ReadFile(backup_.path + "/restored").value_or("") ||
                        (verb_.keep_data() && present_->id == saved_.container.id));
  }

  // The container is created first, so that its failure moves no data.
  Status Replace() {
    if (present_ && present_->state != "exited" && present_->state != "created" &&
        present_->state != "dead") {
      return FailedPrecondition(present_->name + " is " + present_->state +
                                ", so it was not replaced; stop it, then resume");
    }
    if (present_ && Ran(*present_)) {
      const std::string lines = Joined(ReadLastLines(engine_, *present_, kSavedLogLines), "\n");
      WriteFileAtomically(LogPath(), lines + "\n", 0600).IgnoreError();
    }
    DROVER_ASSIGN_OR_RETURN(const std::string id, Create());
    Status status = verb_.keep_data() ? OkStatus() : RestoreData();
    if (status.ok() && present_) status = engine_->RemoveStopped(present_->id);
    if (!status.ok()) {
      engine_->RemoveStopped(id).IgnoreError();
      return status;
    }
    // Only now can nothing else start on the data.
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(backup_.path + "/restored", id, 0600));
    DROVER_RETURN_IF_ERROR(engine_->RenameContainer(id, saved_.container.name));
    DROVER_ASSIGN_OR_RETURN(present_, engine_->InspectContainer(id));
    return OkStatus();
  }

  // The new container has a name that SettleContainers takes back, or removes it by.
  StatusOr<std::string> Create() {
    DROVER_ASSIGN_OR_RETURN(const std::string image, parts_.images->PullSavedImage(job_, saved_));
    DROVER_ASSIGN_OR_RETURN(const std::string request, WithImage(saved_.request, image));
    if (!saved_.files) {
      saved_.files = InlineFilesOf(
          ConfigOf(parts_.catalog, job_, prepared_, verb_.volume().service()), prepared_.files);
    }
    return engine_->CreateFromRequest(NameAside(saved_.container.name), request, *saved_.files);
  }

  // The last attempt continues only if no container has run since it began.
  StatusOr<VolumePlace> ChooseAside() {
    const std::string path = backup_.path + "/restoring";
    const std::string run =
        present_ ? present_->id + "@" + std::to_string(ToUnixMillis(present_->started_at)) : "";
    int attempt = 0;
    std::string last_run;
    std::istringstream(ReadFile(path).value_or("")) >> attempt >> last_run;
    if (present_ && run == last_run) return Aside(attempt);
    constexpr int kMostAttempts = 100;
    for (attempt = 1; attempt < kMostAttempts; ++attempt) {
      if (kept_.MayHaveMoved(Aside(attempt))) continue;
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, std::to_string(attempt) + " " + run, 0600));
      return Aside(attempt);
    }
    return FailedPrecondition("no name is free for the replaced data; see drover leftovers");
  }

  Status RestoreData() {
    const v1::RestoreVolume& volume = verb_.volume();
    DROVER_ASSIGN_OR_RETURN(const std::string folder,
                            parts_.folders->StoppedFolder(job_.order.project(), volume.service(),
                                                          volume.path(), /*to_change=*/true));
    if (folder != backup_.source) {
      return FailedPrecondition(volume.service() + " uses " + folder + " instead of " +
                                backup_.source);
    }
    DROVER_ASSIGN_OR_RETURN(const std::string used,
                            FindUse(parts_.retained, job_.order.project(), ComparisonOf(verb_)));
    if (!used.empty()) return FailedPrecondition(used + " may have changed since the backup");
    DROVER_ASSIGN_OR_RETURN(const VolumePlace aside, ChooseAside());
    DROVER_RETURN_IF_ERROR(
        kept_
            .Restore(aside, folder, volume.name(), parts_.retained->copies(), options_,
                     parts_.folders->StillStoppedAt(folder, aside, volume.path()))
            .status());
    for (const VolumePlace& earlier : Unfinished()) {
      if (earlier.name.starts_with(volume.aside())) DROVER_RETURN_IF_ERROR(kept_.Abandon(earlier));
    }
    return OkStatus();
  }

  void Describe(const ContainerDetail& restored, v1::RestoreContainerResult* result) const {
    result->set_container_id(restored.id);
    if (!verb_.keep_data())
      result->set_aside(ValidUtf8(kept_.Find(Aside(1)).value_or(KeptVolumes::Kept()).path));
    if (saved_.container.fields.empty()) return;  // older agents saved none
    for (const std::string& file : EditedConfigFiles(restored.mounts, saved_.container.started_at))
      result->add_edited_files(file);
    ContainerPreview now{.stand_in = restored.id, .fields = restored.fields};
    now.fields[{"Name"}] = restored.name;
    for (const v1::Difference& difference : FieldDifferences(saved_.container, now))
      result->add_differences(difference.name());
  }

  const VolumeOperations::Parts& parts_;
  const Job& job_;
  const Prepared& prepared_;
  const CopyOptions options_;
  const v1::RestoreContainer& verb_ = job_.order.verb().restore_container();
  Engine* const engine_ = parts_.engine;
  KeptVolumes& kept_ = parts_.retained->kept_volumes();
  ColdCopies::Copy backup_;
  SavedContainer saved_;
  std::optional<ContainerDetail> present_;  // the service's container
};

}  // namespace

StatusOr<v1::OperationEnd> VolumeOperations::Compare(const Job& job) const {
  DROVER_ASSIGN_OR_RETURN(const std::string used, FindUse(parts_.retained, job.order.project(),
                                                          job.order.verb().compare_volume()));
  v1::OperationEnd end = Succeeded();
  end.mutable_compare_volume()->set_added(ValidUtf8(used));
  return end;
}

v1::OperationEnd VolumeOperations::RestoreContainer(const Job& job, const Prepared& prepared) {
  const auto lock = parts_.retained->BlockRemoval();
  v1::OperationEnd end = Succeeded();
  ContainerRestore restore(parts_, job, prepared, CopyOptionsOf(job));
  const Status restored = restore.Run(end.mutable_restore_container());
  end.mutable_restore_container()->set_intact(restore.IsIntact());
  if (restored.ok()) return end;
  end.set_state(v1::OPERATION_STATE_FAILED);
  *end.mutable_error() = ToOperationError(restored);
  return end;
}

}  // namespace drover::agent
