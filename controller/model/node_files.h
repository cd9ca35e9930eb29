// What agents are told about an OpenSearch node's files and startup. It holds for 1.x to 3.x.
#ifndef DROVER_CONTROLLER_MODEL_NODE_FILES_H_
#define DROVER_CONTROLLER_MODEL_NODE_FILES_H_

#include <array>
#include <string_view>

namespace drover::rollout {

// Relative to the data path.
inline constexpr char kNodeMetadata[] = "nodes/0/_state";
inline constexpr char kNodeLockFile[] = "nodes/0/node.lock";
// Lucene never modifies these.
inline constexpr std::array kWriteOnceFiles = {"nodes/*/indices/*/*/index/_*",
                                               "nodes/*/indices/*/*/index/segments_*"};
// The cache of searchable snapshots, which a node fills again from their repository.
inline constexpr char kSnapshotCache[] = "nodes/*/cache/*";
// In a data directory: what agents retain there.
inline constexpr char kRetainedDirectory[] = "/.drover-kept/";
// A shard gets a new one whenever it is opened, before it accepts a write.
inline constexpr char kTranslogFiles[] = "nodes/*/indices/*/*/translog/*.tlog";
// In the commit of kNodeMetadata. A node stores the first when it accepts a cluster state, and the
// second before it votes.
inline constexpr char kAcceptedVersionKey[] = "last_accepted_version";
inline constexpr char kCurrentTermKey[] = "current_term";
// Lucene's CodecUtil.FOOTER_MAGIC, and algorithm 0, which is CRC-32.
inline constexpr std::string_view kLuceneFooter{"\xC0\x28\x93\xE8\0\0\0\0", 8};

inline constexpr char kNodeStartedText[] = "] started";
inline constexpr char kJavaOptionsVariable[] = "OPENSEARCH_JAVA_OPTS";
// Without a cluster manager, a node waits for this long before it opens its HTTP port.
inline constexpr char kInitialStateTimeout[] = "discovery.initial_state_timeout";

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_NODE_FILES_H_
