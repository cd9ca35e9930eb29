// The cluster that a rollback has retained, read through a temporary node for each of its nodes.

#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_CLUSTER_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_CLUSTER_H_

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "controller/jobs/kept_writes/closed/rollovers.h"
#include "controller/jobs/kept_writes/index_definition.h"
#include "controller/jobs/kept_writes/retained_node.h"
#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/shard_reader.h"

namespace drover::jobs {

struct RetainedState {
  std::vector<RetainedContents> nodes;
  // The rest is as the node with the newest cluster state has it.
  rollout::WriteMarks marks;
  nlohmann::json metadata;  // without its indexes
  std::map<std::string, IndexDefinition> indexes;
  nlohmann::json settings;  // the persistent ones, flat
  Rollovers rollovers;
  std::vector<std::string> metadata_blocks;  // the indexes that had one
  std::vector<rollout::Loss> doubts;         // about the nodes that could not be read

  // Whether it has that index, and a closed cluster has to get it whole. A rollup job fills its
  // target again, from the window that it had in the backup.
  [[nodiscard]] bool IsCopied(const std::string& index) const;
  // The indexes that have the alias, with its options.
  [[nodiscard]] std::map<std::string, nlohmann::json> HoldersOf(const std::string& alias) const;
};

// The size of each shard that has a primary.
StatusOr<ShardSizes> ReadShardSizes(opensearch::RestClient& client);

// A host runs one temporary node at a time, and the hosts work side by side.
class RetainedCluster {
 public:
  // `wait` is a CopyWait. Several threads may call it.
  RetainedCluster(const Parts& parts, std::vector<RetainedSource> sources,
                  std::function<Status(Millis)> wait);

  // Only the first success starts nodes. No copy of a shard can be chosen before every node has
  // shown what it has, or has failed to start.
  StatusOr<const RetainedState*> Read();
  [[nodiscard]] const std::string& HostOf(size_t node) const { return sources_[node].host; }
  // These three may run side by side for the nodes of different hosts.
  [[nodiscard]] bool IsOpen(size_t node) const;
  // Also lifts what keeps that index from being read. It is valid until the next call.
  StatusOr<NodeAccess> Open(size_t node, const std::string& index);
  // A host removes a node that is not used for some time, so call this often.
  void KeepAlive();

 private:
  struct Host {
    std::unique_ptr<RetainedNode> node = {};
    size_t source = 0;
  };

  StatusOr<RetainedNode*> Start(size_t node);
  Status ReadNode(size_t node);
  Status ReadHost(const std::string& host);
  Status LeaveOutUnreadNodes();

  const Parts& parts_;
  const std::vector<RetainedSource> sources_;
  const std::function<Status(Millis)> wait_;
  std::map<std::string, Host> hosts_;
  bool is_read_ = false;
  std::atomic<std::chrono::steady_clock::time_point> next_look_;
  std::mutex mutex_;
  RetainedState state_;                   // guarded by mutex_ during Read
  std::pair<uint64_t, uint64_t> newest_;  // likewise
  size_t newest_node_ = 0;                // likewise
  std::vector<Status> failures_;          // by node
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_CLUSTER_H_
