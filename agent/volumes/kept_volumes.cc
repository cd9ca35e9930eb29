#include "agent/volumes/kept_volumes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "agent/volumes/descriptor.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;

// Before the name of what is set aside: the folder in which a cold copy is copied.
constexpr char kStaging[] = ".restoring-";

// A volume's folder and its kKeptFolder, both open.
struct Opened {
  std::string path;
  Descriptor volume;
  Descriptor kept;
  std::string KeptPath() const { return path + "/" + kKeptFolder; }
};

StatusOr<Opened> Open(const std::string& source) {
  Opened opened;
  opened.path = source;
  DROVER_ASSIGN_OR_RETURN(opened.volume, OpenFolder(source));
  DROVER_ASSIGN_OR_RETURN(opened.kept, MakeFolderIn(opened.volume, kKeptFolder, opened.KeptPath()));
  return opened;
}

bool HasName(const Descriptor& folder, const std::string& name) {
  struct stat info {};
  return ::fstatat(folder.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0;
}

// The directory in kKeptFolder whose contents take the place of those that are set aside: retained
// data of that name, or else the staged cold copy.
std::string ReplacementName(const Opened& opened, const VolumePlace& place,
                            const KeptRecord& record) {
  return HasName(opened.kept, record.restored) ? record.restored : kStaging + place.name;
}

StatusOr<std::vector<std::string>> Contents(const Descriptor& volume, const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(std::vector<std::string> names, NamesIn(volume, path));
  std::erase(names, kKeptFolder);
  return names;
}

// Moves everything but kKeptFolder; never over anything.
Status MoveAll(const Descriptor& from, const std::string& from_path, const Descriptor& to,
               const std::string& to_path) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> names, Contents(from, from_path));
  for (const std::string& name : names) {
    if (::renameat2(from.get(), name.c_str(), to.get(), name.c_str(), RENAME_NOREPLACE) != 0) {
      return FileFailure(from_path + "/" + name, "moved to " + to_path);
    }
  }
  return SyncDisk(to, to_path);
}

// The directory itself stays when its contents move, so its owner and mode follow them.
Status PassOnOwner(const Descriptor& from, const Descriptor& to, const std::string& to_path) {
  struct stat info {};
  if (::fstat(from.get(), &info) != 0) return FileFailure(to_path, "inspected");
  // Earlier releases retained data in a directory that only the agent can read.
  if (info.st_uid == ::geteuid() && (info.st_mode & 07777) == 0700) return OkStatus();
  if (::fchown(to.get(), info.st_uid, info.st_gid) == 0 &&
      ::fchmod(to.get(), info.st_mode & 07777) == 0) {
    return OkStatus();
  }
  return errno == EPERM ? OkStatus() : FileFailure(to_path, "given its owner and mode");
}

Status MoveContents(const Opened& opened, const std::string& name) {
  const std::string path = opened.KeptPath() + "/" + name;
  DROVER_ASSIGN_OR_RETURN(const Descriptor aside, MakeFolderIn(opened.kept, name, path));
  DROVER_RETURN_IF_ERROR(PassOnOwner(opened.volume, aside, path));
  return MoveAll(opened.volume, opened.path, aside, path);
}

// A mount inside the volume cannot be renamed with the rest.
Status CheckMovable(const Opened& opened) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          Contents(opened.volume, opened.path));
  struct stat top {};
  if (::fstat(opened.volume.get(), &top) != 0) return FileFailure(opened.path, "inspected");
  for (const std::string& name : names) {
    struct stat info {};
    if (::fstatat(opened.volume.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
      return FileFailure(opened.path + "/" + name, "inspected");
    }
    if (info.st_dev == top.st_dev) continue;
    return FailedPrecondition(opened.path + "/" + name +
                              " is a separate file system and cannot be moved with " + opened.path +
                              "; unmount it first");
  }
  return OkStatus();
}

Status RemoveIn(const Descriptor& folder, const std::string& name, const std::string& path) {
  std::error_code error;
  fs::remove_all(folder.ProcPath() + "/" + name, error);
  return error ? Internal(path + " cannot be removed: " + error.message()) : OkStatus();
}

Status CheckEmpty(const std::string& source) {
  DROVER_ASSIGN_OR_RETURN(const Descriptor volume, OpenFolder(source));
  DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> names, Contents(volume, source));
  if (names.empty()) return OkStatus();
  return FailedPrecondition("The data in " + source +
                            " was already retained, and the directory has new contents (" +
                            names.front() + "); nothing was moved: use another name");
}

KeptVolumes::Kept Told(const KeptRecord& record, const VolumePlace& place) {
  return {record.source, record.source + "/" + kKeptFolder + "/" + place.name, record.restored,
          record.bytes, record.created_at};
}

}  // namespace

// Where a copy was begun and cut off nothing has moved: it is as if nothing had been called.
StatusOr<std::optional<KeptRecord>> KeptVolumes::LoadMoved(const VolumePlace& place) const {
  StatusOr<std::optional<KeptRecord>> record = records_.Load(place);
  if (record.ok() && *record && (*record)->state == KeptState::kCopying) record->reset();
  return record;
}

// A record from before must be about the same folder and the same cold copy.
Status KeptVolumes::CheckBefore(const KeptRecord& record, const VolumePlace& place,
                                const std::string& source, const std::string& restored) const {
  if (record.source != source) {
    return FailedPrecondition(place.name + " of " + place.service + " refers to data retained in " +
                              record.source + ", but the container now uses " + source +
                              "; nothing was moved");
  }
  if (record.restored == restored) return OkStatus();
  if (record.restored.empty()) return OkStatus();
  return FailedPrecondition(place.name + " of " + place.service +
                            " refers to data retained when restoring the volume backup " +
                            record.restored + "; nothing was moved: use another name");
}

Status KeptVolumes::Begin(const std::string& source, const VolumePlace& place,
                          KeptRecord* record) const {
  DROVER_ASSIGN_OR_RETURN(const Opened opened, Open(source));
  if (HasName(opened.kept, place.name)) {
    return FailedPrecondition(opened.KeptPath() + "/" + place.name +
                              " already exists, but this agent has no record of it; nothing was "
                              "moved: inspect it and move it elsewhere");
  }
  DROVER_RETURN_IF_ERROR(CheckMovable(opened));
  const std::string staging = kStaging + place.name;
  DROVER_RETURN_IF_ERROR(RemoveIn(opened.kept, staging, opened.KeptPath() + "/" + staging));
  DROVER_ASSIGN_OR_RETURN(const TreeLook look, LookAtTree(source));
  *record = {source, "", look.bytes, clock_->Now(), KeptState::kMoving};
  return OkStatus();
}

// The contents aside. The record is written here, after the question: where the answer is no, a
// record of something that has begun to move would stand in the way of everything else.
Status KeptVolumes::MoveAside(const VolumePlace& place, KeptRecord* record,
                              const StillStopped& still_stopped) const {
  DROVER_ASSIGN_OR_RETURN(const Opened opened, Open(record->source));
  const std::string aside_path = opened.KeptPath() + "/" + place.name;
  const std::string staging = ReplacementName(opened, place, *record);
  if (!record->restored.empty() && !HasName(opened.kept, staging)) {
    return FailedPrecondition(opened.KeptPath() + "/" + staging +
                              " is missing, so it cannot replace the data in " + opened.path +
                              "; if the upgrade took a snapshot, roll back with --tier 3");
  }
  DROVER_RETURN_IF_ERROR(still_stopped());
  DROVER_RETURN_IF_ERROR(records_.Save(place, *record));
  if (const Status moved = MoveContents(opened, place.name); !moved.ok()) {
    // Only an empty directory is removed. Then nothing has moved, and no record may say otherwise.
    if (::unlinkat(opened.kept.get(), place.name.c_str(), AT_REMOVEDIR) == 0 || errno == ENOENT) {
      DROVER_RETURN_IF_ERROR(records_.Remove(place));
      RemoveIn(opened.kept, kStaging + place.name, aside_path).IgnoreError();
    }
    return moved;
  }
  // The node may have run between two attempts.
  if (const StatusOr<TreeLook> look = LookAtTree(aside_path); look.ok())
    record->bytes = look->bytes;
  record->state = record->restored.empty() ? KeptState::kKept : KeptState::kPlacing;
  return records_.Save(place, *record);
}

// What was copied beside the contents into their place.
Status KeptVolumes::PutInPlace(const VolumePlace& place, KeptRecord* record,
                               const StillStopped& still_stopped) const {
  DROVER_ASSIGN_OR_RETURN(const Opened opened, Open(record->source));
  const std::string staging = ReplacementName(opened, place, *record);
  // It is gone where only the record of that is missing.
  if (HasName(opened.kept, staging)) {
    DROVER_RETURN_IF_ERROR(still_stopped());
    DROVER_RETURN_IF_ERROR(records_.Save(place, *record));
    const std::string path = opened.KeptPath() + "/" + staging;
    DROVER_ASSIGN_OR_RETURN(const Descriptor from, OpenFolderIn(opened.kept, staging, path));
    DROVER_RETURN_IF_ERROR(PassOnOwner(from, opened.volume, opened.path));
    DROVER_RETURN_IF_ERROR(MoveAll(from, path, opened.volume, opened.path));
    DROVER_RETURN_IF_ERROR(RemoveIn(opened.kept, staging, path));
  }
  record->state = KeptState::kKept;
  return records_.Save(place, *record);
}

// From wherever the record stands to its end.
Status KeptVolumes::Advance(const VolumePlace& place, KeptRecord* record,
                            const StillStopped& still_stopped) const {
  if (record->state == KeptState::kMoving) {
    DROVER_RETURN_IF_ERROR(MoveAside(place, record, still_stopped));
  }
  if (record->state == KeptState::kPlacing) return PutInPlace(place, record, still_stopped);
  return OkStatus();
}

StatusOr<KeptVolumes::Kept> KeptVolumes::SetAside(const VolumePlace& place,
                                                  const std::string& source,
                                                  const StillStopped& still_stopped) {
  DROVER_RETURN_IF_ERROR(CheckNotMovedBack(place));
  DROVER_ASSIGN_OR_RETURN(std::optional<KeptRecord> record, LoadMoved(place));
  if (!record) {
    record.emplace();
    DROVER_RETURN_IF_ERROR(Begin(source, place, &*record));
  }
  DROVER_RETURN_IF_ERROR(CheckBefore(*record, place, source, ""));
  DROVER_RETURN_IF_ERROR(Advance(place, &*record, still_stopped));
  return Told(*record, place);
}

// Asks at its end too: what was copied in vain is removed there, and not left on the disk of a node
// that runs.
Status KeptVolumes::Stage(const VolumePlace& place, const std::string& source,
                          const ColdCopies::Copy& copy, const CopyOptions& options,
                          const StillStopped& still_stopped) const {
  DROVER_ASSIGN_OR_RETURN(const Opened opened, Open(source));
  const std::string name = kStaging + place.name;
  const std::string path = opened.KeptPath() + "/" + name;
  DROVER_RETURN_IF_ERROR(RemoveIn(opened.kept, name, path));
  DROVER_RETURN_IF_ERROR(
      CheckRoom(source, copy.sum.bytes - copy.shared_bytes, "Restoring " + copy.path + " there"));
  DROVER_RETURN_IF_ERROR(MakeFolderIn(opened.kept, name, path).status());
  Status staged = ColdCopies::Extract(copy, path, options);
  if (staged.ok()) staged = SyncDisk(opened.kept, path);
  if (staged.ok()) staged = still_stopped();
  if (!staged.ok()) (void)RemoveIn(opened.kept, name, path);
  return staged;
}

// The record says that a copy was begun, so that one that was cut off is found again.
StatusOr<KeptRecord> KeptVolumes::StageAnew(const VolumePlace& place, const std::string& source,
                                            const ColdCopies::Copy& copy,
                                            const std::string& copy_name,
                                            const CopyOptions& options,
                                            const StillStopped& still_stopped) const {
  KeptRecord record;
  DROVER_RETURN_IF_ERROR(Begin(source, place, &record));
  record.restored = copy_name;
  record.state = KeptState::kCopying;
  DROVER_RETURN_IF_ERROR(records_.Save(place, record));
  const Status staged = Stage(place, source, copy, options, still_stopped);
  if (!staged.ok()) {
    DROVER_RETURN_IF_ERROR(records_.Remove(place));
    return staged;
  }
  record.state = KeptState::kMoving;
  return record;
}

StatusOr<KeptVolumes::Kept> KeptVolumes::Restore(
    const VolumePlace& place, const std::string& source, const std::string& copy_name,
    const ColdCopies& copies, const CopyOptions& options, const StillStopped& still_stopped) {
  DROVER_RETURN_IF_ERROR(CheckNotMovedBack(place));
  DROVER_ASSIGN_OR_RETURN(std::optional<KeptRecord> record, LoadMoved(place));
  if (record) DROVER_RETURN_IF_ERROR(CheckBefore(*record, place, source, copy_name));
  if (record) DROVER_RETURN_IF_ERROR(Advance(place, &*record, still_stopped));
  if (record && record->restored == copy_name) return Told(*record, place);
  const VolumePlace retained_place{place.project, place.service, copy_name};
  DROVER_ASSIGN_OR_RETURN(std::optional<KeptRecord> retained, LoadMoved(retained_place));
  if (retained && !record) {
    DROVER_RETURN_IF_ERROR(CheckBefore(*retained, retained_place, source, retained->restored));
    // A move that was interrupted is finished first, so that all the data is in one place.
    DROVER_RETURN_IF_ERROR(Advance(retained_place, &*retained, still_stopped));
    DROVER_RETURN_IF_ERROR(Begin(source, place, &record.emplace()));
    record->restored = copy_name;
    DROVER_RETURN_IF_ERROR(Advance(place, &*record, still_stopped));
    return Told(*record, place);
  }
  DROVER_ASSIGN_OR_RETURN(
      const ColdCopies::Copy copy,
      copies.Find({.project = place.project, .service = place.service, .name = copy_name}));
  if (!record) {
    DROVER_ASSIGN_OR_RETURN(record,
                            StageAnew(place, source, copy, copy_name, options, still_stopped));
  } else {
    // Started and stopped again meanwhile, the node may have left something of its own.
    const StillStopped still_empty = [&still_stopped, &source] {
      DROVER_RETURN_IF_ERROR(still_stopped());
      return CheckEmpty(source);
    };
    DROVER_RETURN_IF_ERROR(CheckEmpty(source));
    DROVER_RETURN_IF_ERROR(Stage(place, source, copy, options, still_empty));
    record->state = KeptState::kPlacing;
  }
  record->restored = copy_name;
  DROVER_RETURN_IF_ERROR(Advance(place, &*record, still_stopped));
  return Told(*record, place);
}

Status KeptVolumes::CheckRestore(const VolumePlace& backup, const std::string& source,
                                 const ColdCopies& copies) const {
  Opened opened;
  opened.path = source;
  DROVER_ASSIGN_OR_RETURN(opened.volume, OpenFolder(source));
  DROVER_RETURN_IF_ERROR(CheckMovable(opened));
  if (::faccessat(opened.volume.get(), ".", W_OK, AT_EACCESS) != 0)
    return FileFailure(source, "written");
  if (backup.name.empty()) return CheckRoom(source, 0, "the node");
  DROVER_ASSIGN_OR_RETURN(const std::optional<KeptRecord> retained, LoadMoved(backup));
  if (!retained) {
    DROVER_ASSIGN_OR_RETURN(const ColdCopies::Copy copy, copies.Find(backup));
    return ColdCopies::CheckExtract(copy, source);
  }
  DROVER_RETURN_IF_ERROR(CheckBefore(*retained, backup, source, retained->restored));
  if (retained->state == KeptState::kKept) {
    const std::string path = Told(*retained, backup).path;
    DROVER_ASSIGN_OR_RETURN(const TreeLook look, LookAtTree(path));
    if (look.bytes < retained->bytes) return DataLoss("files are missing from " + path);
  }
  return CheckRoom(source, 0, "the node");
}

StatusOr<KeptVolumes::Kept> KeptVolumes::Find(const VolumePlace& place) const {
  DROVER_ASSIGN_OR_RETURN(const std::optional<KeptRecord> record, records_.Load(place));
  if (record && record->state == KeptState::kKept) return Told(*record, place);
  return NotFound("Service " + place.project + "/" + place.service +
                  " has no retained data named " + place.name);
}

bool KeptVolumes::MayBeHalfMoved(const VolumePlace& place) const {
  const StatusOr<std::optional<KeptRecord>> record = LoadMoved(place);
  return !record.ok() || (*record && (*record)->state != KeptState::kKept);
}

bool KeptVolumes::WasMovedBack(const VolumePlace& place) const {
  const StatusOr<Kept> kept = Find(place);
  std::error_code error;
  return kept.ok() && !fs::exists(kept->path, error) && !error;
}

Status KeptVolumes::CheckNotMovedBack(const VolumePlace& place) const {
  if (!WasMovedBack(place)) return OkStatus();
  return FailedPrecondition("the data that was retained as " + place.name +
                            " has been moved back or removed since, so this rollback was probably "
                            "reverted; nothing was moved. Abort it");
}

bool KeptVolumes::MayHaveMoved(const VolumePlace& place) const {
  const StatusOr<std::optional<KeptRecord>> record = LoadMoved(place);
  return !record.ok() || record->has_value();
}

std::vector<KeptVolumes::Listed> KeptVolumes::List() const {
  std::vector<Listed> listed;
  for (const auto& [place, record] : records_.List()) {
    Kept kept = Told(record, place);
    if (record.state == KeptState::kCopying) {
      kept.path = record.source + "/" + kKeptFolder + "/" + kStaging + place.name;
    }
    std::error_code error;
    if (fs::exists(kept.path, error)) listed.push_back({place, std::move(kept)});
  }
  return listed;
}

std::vector<VolumePlace> KeptVolumes::UnfinishedRestores(const VolumePlace& backup) const {
  std::vector<VolumePlace> places;
  for (const auto& [place, record] : records_.List()) {
    if (place.project == backup.project && place.service == backup.service &&
        record.restored == backup.name && MayBeHalfMoved(place))
      places.push_back(place);
  }
  return places;
}

Status KeptVolumes::Abandon(const VolumePlace& place) {
  DROVER_ASSIGN_OR_RETURN(std::optional<KeptRecord> record, LoadMoved(place));
  if (!record) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const Opened opened, Open(record->source));
  const std::string staging = kStaging + place.name;
  DROVER_RETURN_IF_ERROR(RemoveIn(opened.kept, staging, opened.KeptPath() + "/" + staging));
  record->state = KeptState::kKept;
  return records_.Save(place, *record);
}

Status KeptVolumes::Remove(const VolumePlace& place) {
  DROVER_ASSIGN_OR_RETURN(const std::optional<KeptRecord> record, records_.Load(place));
  if (!record) return Find(place).status();
  if (record->state == KeptState::kMoving || record->state == KeptState::kPlacing) {
    return FailedPrecondition(place.name + " of " + place.project + "/" + place.service +
                              " is only partly moved: finish its rollback first");
  }
  std::error_code error;
  if (fs::exists(record->source + "/" + kKeptFolder, error)) {
    DROVER_ASSIGN_OR_RETURN(const Opened opened, Open(record->source));
    for (const std::string& name : {kStaging + place.name, place.name}) {
      const bool foreign = record->state == KeptState::kCopying && name == place.name;
      if (foreign) continue;
      DROVER_RETURN_IF_ERROR(RemoveIn(opened.kept, name, opened.KeptPath() + "/" + name));
    }
  }
  return records_.Remove(place);
}

}  // namespace drover::agent
