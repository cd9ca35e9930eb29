#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"

namespace drover::rollout {
namespace {

// Pulled layers lie beside what is unpacked of them until a pull ends.
constexpr uint64_t kTimes = 2;
constexpr uint64_t kMega = 1024 * 1024;
// What the agent leaves free.
constexpr uint64_t kSpareBytes = 64 * kMega;
// With the small files that are copied; if the agent could not measure them.
constexpr uint64_t kLinkedBackupBytes = 72 * kMega;
// In the state directory of an agent. Any other backup is inside its volume.
constexpr char kBackupDirectory[] = "/files/copies";

std::string InMegabytes(uint64_t bytes) { return std::to_string(bytes / kMega) + " MB"; }

// What one host needs, added up over its members.
struct Need {
  const HostView* host = nullptr;
  uint64_t image = 0;   // on the Engine's disk
  uint64_t copies = 0;  // where the cold copies go
  bool unknown = false;
  std::map<uint64_t, BackupEstimate> measured = {};  // by file system, added up
};

bool HasImage(const Match& match) {
  return match.project != nullptr &&
         std::any_of(match.project->images.begin(), match.project->images.end(),
                     [](const ImageView& view) { return view.present; });
}

// Of cluster managers before another major version, of every member before a full stop.
bool MakesCopies(const CheckInput& in) {
  if (in.spec.service) return false;
  if (in.request.strategy == Strategy::kFull) return true;
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  return from && to && from->major < to->major;
}

std::map<std::string, Need> NeedsOfHosts(const CheckInput& in) {
  const bool copies = MakesCopies(in);
  const bool of_all = in.request.strategy == Strategy::kFull;
  std::map<std::string, Need> needs;
  for (const Match& match : in.matches) {
    if (match.host == nullptr || match.service == nullptr || !match.service->container) continue;
    Need& need = needs[match.host->name];
    need.host = match.host;
    if (!HasImage(match)) {
      // Members of a host share their image.
      need.image = std::max(need.image, kTimes * match.service->container->image_bytes);
      need.unknown |= match.service->container->image_bytes == 0;
    }
    need.unknown |=
        match.node == nullptr && !in.spec.service && (copies || !in.world.cluster_error.empty());
    if (const std::optional<BackupEstimate>& backup = match.service->backup) {
      if (!copies || (!of_all && match.node != nullptr && !match.node->ManagerEligible())) continue;
      const auto [sum, is_first] = need.measured.emplace(backup->device, *backup);
      sum->second.copied_bytes += is_first ? kSpareBytes : backup->copied_bytes;
    } else if (copies) {
      need.copies += kLinkedBackupBytes;
    }
  }
  return needs;
}

void CompareMeasured(const Need& need, const BackupEstimate& backups,
                     std::vector<std::string>* full) {
  const auto& disks = need.host->disks;
  const bool with_image = need.image > 0 && !disks.empty() &&
                          (backups.directory.ends_with(kBackupDirectory)
                               ? disks.front().holds_copies
                               : Covers(disks.front().path, backups.directory));
  const uint64_t bytes = backups.copied_bytes + (with_image ? need.image : 0);
  if (backups.free_bytes >= bytes) return;
  full->push_back(need.host->name + " has " + InMegabytes(backups.free_bytes) + " at " +
                  backups.directory + ", but " + (with_image ? "the new image and " : "") +
                  "the volume backups need " + InMegabytes(bytes));
}

// Adds what the host lacks; false where that is not known.
bool Compare(const Need& need, std::vector<std::string>* full) {
  if (need.image == 0 && need.copies == 0) return !need.unknown;
  const auto& disks = need.host->disks;
  if (disks.empty() || need.unknown) return false;
  const auto copies =
      std::find_if(disks.begin(), disks.end(), [](const DiskView& d) { return d.holds_copies; });
  if (need.copies > 0 && copies == disks.end()) return false;
  const bool shared = need.copies > 0 && copies == disks.begin();
  const auto lacks = [&](const DiskView& disk, uint64_t bytes, const std::string& what) {
    if (disk.free_bytes >= bytes) return;
    full->push_back(need.host->name + " has " + InMegabytes(disk.free_bytes) + " at " + disk.path +
                    ", " + what + InMegabytes(bytes));
  };
  if (shared && need.image > 0) {
    lacks(disks.front(), need.image + need.copies,
          "but the new image (estimated at twice the current one) and the volume backups need ");
    return true;
  }
  if (need.image > 0)
    lacks(disks.front(), need.image,
          "but the new image (estimated at twice the current one) needs ");
  if (need.copies > 0) {
    lacks(*copies, need.copies, "but the volume backups need ");
  }
  return true;
}

Finding RunP24(const CheckInput& in) {
  std::vector<std::string> full, unknown;
  uint64_t copies = 0;
  bool in_volume = false;
  for (const auto& [host, need] : NeedsOfHosts(in)) {
    copies += need.copies;
    for (const auto& [device, backups] : need.measured) {
      copies += backups.copied_bytes;
      CompareMeasured(need, backups, &full);
      in_volume |= !backups.directory.ends_with(kBackupDirectory);
    }
    if (!Compare(need, &full)) unknown.push_back(host);
  }
  if (!full.empty()) {
    return Block(Join(full), "free disk space on the host (docker image prune; drover leftovers " +
                                 in.spec.name + " lists old volume backups), or enlarge the disk");
  }
  if (!unknown.empty()) {
    return NotChecked(
        "the free space, image size or data size on " + Join(unknown) + " is not known",
        "check with df and docker system df");
  }
  if (in_volume) {
    return Pass(
        "there is enough space; the volume backup goes into .drover-kept in the data directory");
  }
  return Pass(MakesCopies(in)
                  ? "every host has the new image or free space for twice the current one, and "
                    "free space for the volume backups (about " +
                        InMegabytes(copies + kMega - 1) + ")"
                  : "every host has the new image, or free space for twice the current one");
}

}  // namespace

Check P24() {
  return {.id = "P24",
          .title = "Host disk space",
          .asks =
              "the agent of each host: free space for images and volume backups, size of the "
              "current image; for a major upgrade, also GET _nodes/stats/indices/store",
          .needs_cluster = false,
          .needs_target = true,
          .of_pull = true,
          .of_services = true,
          .relies_on = {.containers = true},
          .repeat = Repeat::kOnce,
          .run = &RunP24};
}

}  // namespace drover::rollout
