// Copies of a directory tree that share its write-once files, so that they take almost no time or
// disk space. See docs/adr/2026-12-27-backups-are-hard-links.md.
#ifndef DROVER_AGENT_VOLUMES_LINKED_TREE_H_
#define DROVER_AGENT_VOLUMES_LINKED_TREE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "agent/volumes/manifest.h"
#include "agent/volumes/tree.h"

namespace drover::agent {

// Which files are never modified after they were written.
struct WriteOnceFiles {
  std::vector<std::string> patterns = {};  // as for fnmatch(3), relative to the top
  // If a file ends with these bytes and 8 more, those 8 are the CRC-32 of the rest, big-endian.
  std::string checksum_marker = {};
};

struct LinkedTree {
  TreeSum sum;  // `bytes` and `files` include the shared files
  uint64_t shared_bytes = 0;
  Manifest manifest;
};

bool MatchesAny(const std::vector<std::string>& patterns, const std::string& path);

// Chooses the write-once files that are copied instead of linked, until 8 MiB are used. They
// include the commit points, and a copy survives a program that overwrites the original.
class SmallFileBudget {
 public:
  bool Takes(const struct stat& info);

 private:
  int64_t left_ = int64_t{8} << 20;
};

// Whether this errno of link(2) means that no link can be made there.
bool RulesOutLinks(int error);

// As CopyTree, but write-once files become reflinks or hard links, and are not read.
// UNIMPLEMENTED if neither is possible between `source` and `target`.
StatusOr<LinkedTree> LinkTree(const std::string& source, const std::string& target,
                              const WriteOnceFiles& files, CopyOptions options);

// What a copy of a running node omits from its data directory, such as heap dumps and repositories.
StatusOr<std::vector<std::string>> NamesBesideNodes(const std::string& source);

// As LinkTree, for the data directory of a node that runs. Each shard and the node's metadata are
// copied as of one moment each. Without `links`, write-once files are copied too. With a checksum
// marker, those that are still being written are omitted. Returns the bytes that are shared.
StatusOr<uint64_t> LinkLiveData(const std::string& source, const std::string& target,
                                const WriteOnceFiles& files, bool links, CopyOptions options);

// Whether a shared file needs no reading, by how it is now and how it was recorded.
using FileTrust = std::function<bool(const ManifestEntry& now, const ManifestEntry& recorded)>;

// Fills `target` from a tree that LinkTree made, with the owners and modes of its manifest.
// DATA_LOSS if a shared file is damaged. The caller compares the sum. Without `shares`, the shared
// files are only checked.
StatusOr<TreeSum> RestoreLinkedTree(const std::string& source, const std::string& target,
                                    const Manifest& manifest, const std::string& checksum_marker,
                                    const FileTrust& is_trusted, bool shares, CopyOptions options);

}  // namespace drover::agent

#endif  // DROVER_AGENT_VOLUMES_LINKED_TREE_H_
