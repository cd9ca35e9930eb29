// What verbs left on this host, and its removal.
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>
#include <format>

#include "agent/compose/operations/image_holder.h"
#include "agent/compose/operations/image_operations.h"
#include "agent/compose/operations/retained_data.h"
#include "agent/compose/project/outcome.h"
#include "common/base/files.h"
#include "common/base/log.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

// More than one host ever has; a message has room for them.
constexpr int kMaxListed = 5000;
constexpr auto kBetweenLooksAtDisks = std::chrono::seconds(3);
// In the state directory: a file with a sentence for each backup that FreeDisks has removed.
constexpr char kRemovedBackups[] = "/removed-backups/";
constexpr auto kReportsRemovalFor = std::chrono::days(30);

// Lucene does not reuse a file's name, so this also holds for reflinks, which have no link count.
uint64_t StillSharedBytes(const ColdCopies::Copy& copy) {
  namespace fs = std::filesystem;
  const fs::path data = copy.data();
  uint64_t bytes = 0;
  std::error_code error, no_file;
  for (fs::recursive_directory_iterator it(data, error), end;
       !error && it != end && bytes < copy.shared_bytes; it.increment(error)) {
    const uint64_t size = it->file_size(no_file);
    if (!no_file &&
        size == fs::file_size(copy.source / it->path().lexically_relative(data), no_file))
      bytes += size;
  }
  return std::min(bytes, copy.shared_bytes);
}

v1::Leftover Told(v1::LeftoverKind kind, const VolumePlace& place) {
  v1::Leftover leftover;
  leftover.set_kind(kind);
  leftover.set_project(ValidUtf8(place.project));
  leftover.set_service(ValidUtf8(place.service));
  leftover.set_name(place.name);
  return leftover;
}

v1::Leftover Told(const ColdCopies::Listed& listed) {
  v1::Leftover leftover = Told(v1::LEFTOVER_KIND_COLD_COPY, listed.place);
  leftover.set_source(ValidUtf8(listed.copy.source));
  leftover.set_path(
      ValidUtf8(listed.copy.location.empty() ? listed.copy.path : listed.copy.location));
  leftover.set_missing(listed.missing);
  leftover.set_temporary(listed.copy.temporary);
  leftover.set_bytes(listed.copy.sum.bytes);
  *leftover.mutable_created_at() = ToTimestamp(listed.made_at);
  if (struct statvfs disk{}; ::statvfs(listed.copy.data().c_str(), &disk) == 0) {
    leftover.mutable_disk()->set_total_bytes(uint64_t{disk.f_blocks} * disk.f_frsize);
    leftover.mutable_disk()->set_free_bytes(uint64_t{disk.f_bavail} * disk.f_frsize);
    leftover.set_shared_bytes(StillSharedBytes(listed.copy));
  }
  return leftover;
}

v1::Leftover Told(const KeptVolumes::Listed& listed) {
  v1::Leftover leftover = Told(v1::LEFTOVER_KIND_KEPT_VOLUME, listed.place);
  leftover.set_source(ValidUtf8(listed.kept.source));
  leftover.set_path(ValidUtf8(listed.kept.path));
  leftover.set_bytes(listed.kept.bytes);
  leftover.set_restored(listed.kept.restored);
  *leftover.mutable_created_at() = ToTimestamp(listed.kept.created_at);
  return leftover;
}

bool IsMeant(const v1::Leftover& leftover, const v1::RemoveLeftover& query) {
  return leftover.kind() == query.kind() && leftover.project() == query.project() &&
         leftover.service() == query.service() && leftover.name() == query.name();
}

}  // namespace

v1::Leftovers RetainedData::ListLeftovers() const {
  v1::Leftovers all;
  for (const ColdCopies::Listed& listed : copies_.List()) {
    if (all.leftovers_size() < kMaxListed) *all.add_leftovers() = Told(listed);
  }
  for (const KeptVolumes::Listed& listed : kept_volumes_.List()) {
    if (all.leftovers_size() < kMaxListed) *all.add_leftovers() = Told(listed);
  }
  for (v1::Leftover& image : RetainedImages(parts_.engine)) {
    if (all.leftovers_size() < kMaxListed) *all.add_leftovers() = std::move(image);
  }
  for (v1::Leftover& image : pulled_images_.ListUnused()) {
    if (all.leftovers_size() < kMaxListed) *all.add_leftovers() = std::move(image);
  }
  return all;
}

bool RetainedData::FreeDisks() {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_look_at_disks_) return false;
  next_look_at_disks_ = now + kBetweenLooksAtDisks;
  bool has_removed = false;
  for (const ColdCopies::Listed& one : copies_.List()) {
    if (!one.copy.limit || CheckWatermark(one.copy.data(), *one.copy.limit, 0, "low").code() !=
                               StatusCode::kResourceExhausted)
      continue;
    const std::unique_lock lock(leftovers_mutex_, std::try_to_lock);
    if (!lock || !copies_.Remove(one.place).ok()) continue;
    const auto& [project, service, name] = one.place;
    const std::string text = std::format(
        "removed the volume backup {} of {}/{}, because its disk was near the low watermark; a "
        "rollback restores the snapshot instead",
        name, project, service);
    LogWarning("compose", text);
    std::error_code ignored;
    std::filesystem::create_directory(parts_.state_dir + kRemovedBackups, ignored);
    WriteFileAtomically(
        std::format("{}{}{}.{}.{}", parts_.state_dir, kRemovedBackups, project, service, name),
        text, 0600)
        .IgnoreError();
    has_removed = true;
  }
  return has_removed;
}

void RetainedData::AddRemovedBackups(v1::HostReport* report) const {
  std::error_code ignored;
  for (const auto& file :
       std::filesystem::directory_iterator(parts_.state_dir + kRemovedBackups, ignored)) {
    if (std::filesystem::file_time_type::clock::now() - kReportsRemovalFor >
        file.last_write_time(ignored)) {
      std::filesystem::remove(file, ignored);
    } else if (const auto text = ReadFile(file.path()); text.ok() && !text->empty()) {
      report->add_removed_backups(ValidUtf8(*text));
    }
  }
}

// Only what was listed is removed: no name of the query becomes a path.
StatusOr<v1::RemovedLeftover> RetainedData::RemoveLeftover(const v1::RemoveLeftover& query) {
  DROVER_RETURN_IF_ERROR(parts_.policy->Current()->AllowsVerb("RemoveLeftover"));
  const std::unique_lock lock(leftovers_mutex_, std::try_to_lock);
  if (!lock) {
    return FailedPrecondition(
        "A volume on this host is being backed up or restored; nothing was removed. Try again when "
        "that has finished");
  }
  const VolumePlace place{query.project(), query.service(), query.name()};
  const v1::Leftovers all = ListLeftovers();
  for (const v1::Leftover& leftover : all.leftovers()) {
    if (!IsMeant(leftover, query)) continue;
    v1::RemovedLeftover removed;
    *removed.mutable_leftover() = leftover;
    if (leftover.pulled()) {
      DROVER_RETURN_IF_ERROR(pulled_images_.Release(leftover));
      return removed;
    }
    if (query.kind() == v1::LEFTOVER_KIND_COLD_COPY)
      ReleaseImage(parts_.engine, copies_.PathOf(place));
    if (query.kind() == v1::LEFTOVER_KIND_IMAGE) {
      if (const auto image = parts_.engine->InspectImage(leftover.path()); image.ok())
        ReleaseImage(parts_.engine, image->id);
    }
    DROVER_RETURN_IF_ERROR(
        query.kind() == v1::LEFTOVER_KIND_IMAGE ? parts_.engine->RemoveImageTag(leftover.path())
        : query.kind() == v1::LEFTOVER_KIND_COLD_COPY ? copies_.Remove(place)
                                                      : kept_volumes_.Remove(place));
    return removed;
  }
  return VerbError(v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE,
                   "This host has no retained data named " + query.name().substr(0, 200) + " for " +
                       query.project().substr(0, 200) + "/" + query.service().substr(0, 200) +
                       "; list it with: drover leftovers");
}

}  // namespace drover::agent
