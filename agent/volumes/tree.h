// Trees of files: what is in one, and a checked copy of one.
#ifndef DROVER_AGENT_VOLUMES_TREE_H_
#define DROVER_AGENT_VOLUMES_TREE_H_

#include <sys/stat.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/base/status.h"

namespace drover::agent {

// What rollouts set aside lies in a folder of this name at the top of a volume; it is no part of
// the volume's contents.
inline constexpr char kKeptFolder[] = ".drover-kept";

struct TreeLook {
  uint64_t bytes = 0;  // of files; one with several names once
  uint64_t files = 0;
  // Differs where a name, a size, an owner, a mode or a time of change does.
  std::string state;
};

// Everything in `folder` but kKeptFolder. Reads no contents.
// A new hard link changes a file's ctime, which `with_ctime` includes in the state.
StatusOr<TreeLook> LookAtTree(const std::string& folder, bool with_ctime = true);

struct TreeSum {
  uint64_t bytes = 0;  // of files; one with several names once
  uint64_t files = 0;
  // SHA-256 of, in the names' order, each path and a NUL; then of a link what it leads to and a
  // NUL, of a file the XXH3 of its contents (128 bits, canonical), its size and a NUL.
  std::string sha256;
};

struct Entry;

// Sees each entry before it is copied; `path` is relative to the top, and empty for the top itself.
// The copy gets the owner and mode that it leaves in `info`. If it returns true, the entry is not
// copied, and only its name is in the sum.
using EntryHandler =
    std::function<StatusOr<bool>(const Entry& entry, const std::string& path, struct stat* info)>;

struct CopyOptions {
  // Asked at each piece: OK, or why the copy ends early.
  std::function<Status()> go_on = [] { return OkStatus(); };
  // Told at each piece how many bytes are done.
  std::function<void(uint64_t bytes)> progress = [](uint64_t) {};
  // Told before a copy that can take long how many bytes it has.
  std::function<void(uint64_t bytes)> total = [](uint64_t) {};
  EntryHandler handler = nullptr;
  // The source is in use, and the copy need not be of one moment. What disappears is left out.
  bool may_change = false;
  std::vector<std::string> omitted = {};  // patterns as for MatchesAny
  bool reverse = false;                   // takes the names in descending order
  std::vector<std::string> shards = {};   // see RestoreVolume.shards
};

// Copies all in `source` but kKeptFolder into `target`, which is an empty folder: contents, links,
// owners, modes, times and extended attributes; reflinks where the file system has them, holes stay
// holes. The sum is of what was read, each once, and written; a part is read back and
// compared, of a file of 1 MiB or more from the disk itself where the file system can.
// DATA_LOSS where that differs or the source changed meanwhile, RESOURCE_EXHAUSTED where the disk
// was full. After an error `target` holds a part.
StatusOr<TreeSum> CopyTree(const std::string& source, const std::string& target,
                           const CopyOptions& options);

}  // namespace drover::agent

#endif  // DROVER_AGENT_VOLUMES_TREE_H_
