// Cold copies of data volumes, in a folder of the agent's own: what a way back starts from.
#ifndef DROVER_AGENT_VOLUMES_COLD_COPY_H_
#define DROVER_AGENT_VOLUMES_COLD_COPY_H_

#include <optional>
#include <string>
#include <vector>

#include "agent/volumes/backup_cost.h"
#include "agent/volumes/linked_tree.h"
#include "agent/volumes/tree.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent {

// Names one cold copy, or one thing set aside, of a service.
struct VolumePlace {
  std::string project, service, name;
};

// The service's present data directory, if that has `entry` in its kKeptFolder; otherwise
// `recorded`. The owner may have moved the directory since it was recorded.
using LocateVolume = std::function<std::string(
    const VolumePlace& place, const std::string& recorded, const std::string& entry)>;

// Of a copy or of what is set aside: letters, digits, dots and dashes, not beginning with a dot or
// a dash, at most 100.
bool IsVolumeName(const std::string& name);

// RESOURCE_EXHAUSTED where the disk of `folder` has not the room for `bytes` of `what`, and some to
// spare.
Status CheckRoom(const std::string& folder, uint64_t bytes, const std::string& what);

// A disk watermark of OpenSearch.
struct DiskLimit {
  double max_used_percent = 0;
  uint64_t min_free_bytes = 0;
};

// RESOURCE_EXHAUSTED if the disk of `folder` would be near the limit with `added` more bytes.
// `name` is that of the watermark.
Status CheckWatermark(const std::string& folder, const DiskLimit& limit, uint64_t added,
                      const std::string& name);

// Below one folder, a copy each: FOLDER/PROJECT/SERVICE/NAME/data and its copy.json. A copy is
// whole where copy.json is there; anything else in its place was cut off. Thread safe as long as no
// two calls name the same copy.
//
// A linked copy also has a `manifest`. If its files can be linked only within the source, its data
// is in SOURCE/.drover-kept/.backup-NAME, and the file `location` names that source.
class ColdCopies {
 public:
  struct Copy {
    std::string source;  // the folder that was copied
    std::string path;    // of the copy
    TreeSum sum;
    std::string location = {};  // of its data, if that is not below `path`
    // Of a linked copy.
    std::string manifest_sha256 = {};
    std::string checksum_marker = {};
    uint64_t shared_bytes = 0;
    bool temporary = false;  // for the return of one node; without a `source` it has no data
    bool live = false;       // its node was running
    std::optional<DiskLimit> limit = std::nullopt;  // of a live one that may go to free its disk
    std::string data() const { return location.empty() ? path + "/data" : location; }
  };
  struct Listed {
    VolumePlace place;
    Copy copy;
    Time made_at;
    bool missing = false;  // its data
  };

  explicit ColdCopies(std::string folder, LocateVolume locate = nullptr)
      : folder_(std::move(folder)), locate_(std::move(locate)) {}

  StatusOr<BackupCost> Measure(const std::string& source, const WriteOnceFiles& write_once,
                               const std::vector<std::string>& omitted) const;

  // CopyTree of `source`, synced. A whole copy that is there already is given back untouched.
  // RESOURCE_EXHAUSTED where the disk has not the room, FAILED_PRECONDITION where `source` holds no
  // file: nothing is begun then. What was cut off or failed is removed.
  // `write_once` files are linked where that is possible.
  StatusOr<Copy> Make(const VolumePlace& place, const std::string& source,
                      const CopyOptions& options, const WriteOnceFiles& write_once = {});

  // The same for a temporary copy, which replaces the service's others. FAILED_PRECONDITION if it
  // would copy more than 1 GiB. `source` may be empty.
  StatusOr<Copy> MakeTemporary(const VolumePlace& place, const std::string& source,
                               const CopyOptions& options, const WriteOnceFiles& write_once);
  // The same as Make for a node that runs. FAILED_PRECONDITION if its files cannot be linked.
  StatusOr<Copy> MakeLive(const VolumePlace& place, const std::string& source, CopyOptions options,
                          const WriteOnceFiles& write_once, const std::optional<DiskLimit>& limit);
  // The name of the service's whole temporary copy, the last of several; empty if it has none.
  std::string TemporaryName(const std::string& project, const std::string& service) const;
  // Removes a temporary or live copy, if it is there. FAILED_PRECONDITION for any other.
  Status Release(const VolumePlace& place);

  // Whether the copy has all its files in their sizes, and the disk of `target` the space for
  // Extract. Reads no contents, except the few copied files of a live copy.
  static Status CheckExtract(const Copy& copy, const std::string& target);
  // Reads what Extract would have to, so that an Extract soon afterwards need not. After DATA_LOSS,
  // CheckExtract fails too.
  static Status Verify(const Copy& copy, const CopyOptions& options);
  static bool LacksData(const Copy& copy);
  // Fills the empty directory `target`. DATA_LOSS if the copy is not what it was.
  static Status Extract(const Copy& copy, const std::string& target, const CopyOptions& options);
  // The owner and mode that the copied directory itself had.
  static StatusOr<ManifestEntry> TopOf(const Copy& copy);
  // The first file in `source` that matches a pattern and is not in the copy; empty if none.
  static StatusOr<std::string> FindAdded(const Copy& copy, const std::string& source,
                                         const std::vector<std::string>& patterns);
  // The same without the translog files of shards that have had no operation since the copy. A
  // shard that has had one, or is gone, counts even if it has no new file.
  static StatusOr<std::string> FindWritten(const Copy& copy, const std::string& source,
                                           const std::vector<std::string>& patterns);

  // The whole copy; NOT_FOUND, which names its folder, where there is none. INTERNAL where it
  // cannot be read now, DATA_LOSS where its copy.json is damaged. Removes nothing.
  StatusOr<Copy> Find(const VolumePlace& place) const;

  // The same; where it is NOT_FOUND, what was cut off is removed. Not while it may be being made.
  StatusOr<Copy> FindOrClear(const VolumePlace& place) const;

  // The whole ones. Does not disturb one that is being made.
  std::vector<Listed> List() const;

  // A whole one; NOT_FOUND where there is none. Cut off in the middle it may be called again.
  Status Remove(const VolumePlace& place);

  // Where a copy is, or would be.
  std::string PathOf(const VolumePlace& place) const;

 private:
  StatusOr<Copy> Read(const VolumePlace& place) const;
  StatusOr<Copy> Create(const Copy& wanted, const CopyOptions& options,
                        const WriteOnceFiles& write_once) const;

  const std::string folder_;
  const LocateVolume locate_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_VOLUMES_COLD_COPY_H_
