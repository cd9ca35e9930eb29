#include "agent/compose/operations/pulled_images.h"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "agent/docker/image_reference.h"
#include "common/base/files.h"
#include "common/base/log.h"
#include "common/crypto/crypto.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr char kUnclaimed[] = "-";

std::string RepositoryOfImage(const std::string& reference) {
  return ParseImageReference(reference).value_or(ImageReference()).Repository();
}

}  // namespace

std::vector<PulledImages::Record> PulledImages::Read() const {
  std::vector<Record> records;
  std::istringstream words(ReadFile(file_).value_or(""));
  for (Record one; words >> one.reference >> one.id >> one.owner >> one.pulled_at;)
    records.push_back(one);
  const auto is_gone = [this](const Record& one) {
    const StatusOr<ImageDetail> image = engine_->InspectImage(one.reference);
    return image.ok() ? image->id != one.id : image.status().code() == StatusCode::kNotFound;
  };
  // If the owner pulls it again, it is the owner's.
  if (std::erase_if(records, is_gone) > 0) Write(records);
  return records;
}

void PulledImages::Write(const std::vector<Record>& records) const {
  std::string text;
  for (const Record& one : records)
    text +=
        one.reference + " " + one.id + " " + one.owner + " " + std::to_string(one.pulled_at) + "\n";
  std::error_code reported_below;
  std::filesystem::create_directories(std::filesystem::path(file_).parent_path(), reported_below);
  if (const Status status = WriteFileAtomically(file_, text, 0600); !status.ok())
    LogWarning("compose", "the list of pulled images was not saved: " + Message(status));
}

bool PulledImages::Has(const std::string& reference) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::count(Read(), reference, &Record::reference) > 0;
}

void PulledImages::Add(const std::string& reference, const std::string& id) {
  const std::lock_guard lock(mutex_);
  std::vector<Record> records = Read();
  if (std::ranges::count(records, reference, &Record::reference) > 0) return;
  records.push_back({reference, id, kUnclaimed, ToUnixMillis(clock_->Now())});
  Write(records);
}

void PulledImages::Claim(const std::string& project, const std::string& service,
                         const std::string& reference) {
  const std::lock_guard lock(mutex_);
  std::vector<Record> records = Read();
  const auto pulled = std::ranges::find_if(
      records, [&](const Record& one) { return SameImage(one.reference, reference); });
  if (pulled == records.end()) return;
  const Record claim{reference, pulled->id, project + "/" + service, pulled->pulled_at};
  for (Record& one : records) {
    if (one.owner == kUnclaimed && RepositoryOfImage(one.reference) == RepositoryOfImage(reference))
      one.owner = claim.owner;
  }
  if (std::ranges::count(records, claim) == 0) records.push_back(claim);
  Write(records);
}

std::vector<v1::Leftover> PulledImages::ListUnused() const {
  const std::lock_guard lock(mutex_);
  const std::vector<Record> records = Read();
  if (records.empty()) return {};
  const auto containers = engine_->ListContainers({});
  if (!containers.ok()) return {};
  std::vector<v1::Leftover> unused;
  for (const Record& one : records) {
    if (one.owner == kUnclaimed ||
        std::ranges::count(*containers, one.id, &ContainerSummary::image_id) > 0)
      continue;
    const StatusOr<ImageDetail> image = engine_->InspectImage(one.reference);
    if (!image.ok() || image->id != one.id) continue;
    v1::Leftover& leftover = unused.emplace_back();
    leftover.set_kind(v1::LEFTOVER_KIND_IMAGE);
    leftover.set_pulled(true);
    leftover.set_project(one.owner.substr(0, one.owner.find('/')));
    leftover.set_service(one.owner.substr(one.owner.find('/') + 1));
    leftover.set_name("pulled-" + crypto::Sha256Hex(one.reference).substr(0, 8));
    leftover.set_path(one.reference);
    leftover.set_bytes(image->bytes);
    *leftover.mutable_created_at() = ToTimestamp(FromUnixMillis(one.pulled_at));
  }
  return unused;
}

Status PulledImages::Release(const v1::Leftover& leftover) {
  const std::lock_guard lock(mutex_);
  std::vector<Record> records = Read();
  const size_t released = std::erase_if(records, [&leftover](const Record& one) {
    return one.reference == leftover.path() &&
           one.owner == leftover.project() + "/" + leftover.service();
  });
  const auto is_same = [&leftover](const Record& one) {
    return SameImage(one.reference, leftover.path());
  };
  if (released > 0 && std::ranges::none_of(records, is_same))
    DROVER_RETURN_IF_ERROR(engine_->RemoveImageTag(leftover.path()));
  Write(records);
  return OkStatus();
}

}  // namespace drover::agent
