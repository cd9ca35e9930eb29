// What a linked backup records about each of its entries. A hard link shares its owner, mode and
// contents with the live file, so the backup's own files do not show what they were.
#ifndef DROVER_AGENT_VOLUMES_MANIFEST_H_
#define DROVER_AGENT_VOLUMES_MANIFEST_H_

#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <string>

#include "common/base/status.h"

namespace drover::agent {

struct ManifestEntry {
  mode_t mode = 0;
  uid_t uid = 0;
  gid_t gid = 0;
  int64_t size = 0, mtime_ns = 0, ctime_ns = 0;
  bool shared = false;  // a hard link or a reflink, whose contents are not in the backup's sum
  bool operator==(const ManifestEntry&) const = default;
};

ManifestEntry ManifestEntryOf(const struct stat& info, bool shared);

// By path, relative to the top; "" is the top itself.
using Manifest = std::map<std::string, ManifestEntry>;

// For each entry: its seven numbers and its path, separated by spaces, and a NUL.
std::string FormatManifest(const Manifest& manifest);
StatusOr<Manifest> ParseManifest(const std::string& text);

}  // namespace drover::agent

#endif  // DROVER_AGENT_VOLUMES_MANIFEST_H_
