// Reads which version wrote an OpenSearch data directory. See docs/internals/opensearch-rules.md.
#ifndef DROVER_AGENT_VOLUMES_NODE_METADATA_H_
#define DROVER_AGENT_VOLUMES_NODE_METADATA_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace drover::agent {

// A node's ID and the version that last ran it, or an index's name and the version that created it.
struct NameAndVersion {
  std::string name;
  int64_t version = 0;  // OpenSearch's numeric ID
  bool operator==(const NameAndVersion&) const = default;
};

// Both return nothing for a truncated, damaged or foreign file.
std::optional<NameAndVersion> ParseNodeCommit(std::string_view file);  // _state/segments_N
std::optional<NameAndVersion> ParseIndexState(std::string_view file);  // _state/state-N.st

struct NodeMetadata {
  bool has_data = false;
  std::optional<NameAndVersion> node;
  std::map<std::string, int64_t> indexes;
  uint32_t unknown_indexes = 0;
};

// What is between the name of a Lucene file's codec and its footer; empty unless the checksum fits.
std::string_view LuceneBody(std::string_view file, std::string_view codec);

bool HasNodeData(const std::string& directory);
// The node may be running.
NodeMetadata ReadNodeMetadata(const std::string& directory);
// Whether `key` in the commit of the node's metadata differs from the backup's. An unreadable
// commit counts only for the term: the node may have voted, and its shards show whether it has
// served.
bool HasCommitChanged(const std::string& backup, const std::string& directory,
                      const std::string& key);

}  // namespace drover::agent

#endif  // DROVER_AGENT_VOLUMES_NODE_METADATA_H_
