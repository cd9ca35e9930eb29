#include "controller/rollout/checks/write_blocks.h"

#include <algorithm>

#include "common/base/words.h"
#include "controller/rollout/checks/calls.h"

namespace drover::rollout {

Problem WriteBlocks(const ClusterObservation& cluster) {
  std::vector<std::string> blocks, indexes;
  for (const char* name : {"cluster.blocks.create_index", "cluster.blocks.read_only",
                           "cluster.blocks.read_only_allow_delete"}) {
    if (IsTrue(cluster.persistent_settings, name) || IsTrue(cluster.transient_settings, name)) {
      blocks.emplace_back(name);
    }
  }
  for (const IndexView& index : cluster.indices) {
    if (IsTrue(index.settings, "index.blocks.read_only_allow_delete"))
      indexes.push_back(index.name);
  }
  if (!indexes.empty()) blocks.push_back("the flood-stage block on " + Join(indexes));
  if (blocks.empty()) return {};
  std::string what = "writes are refused because of " + ListInWords(blocks);
  if (indexes.empty() && std::ranges::count(blocks, "cluster.blocks.create_index") == 0) {
    const bool is_transient = IsTrue(cluster.transient_settings, blocks.front());
    return {what, "OpenSearch does not set this by itself; to accept writes again: " +
                      PutClusterSettings(is_transient ? "transient" : "persistent",
                                         {{blocks.front(), std::nullopt}})};
  }
  const auto fullest = std::ranges::max_element(cluster.nodes, {}, [](const NodeView& node) {
    return node.HoldsData() ? node.disk_used_percent.value_or(0) : 0;
  });
  if (fullest != cluster.nodes.end() && fullest->disk_used_percent) {
    what += "; the disk of " + fullest->name + " is " +
            std::to_string(static_cast<int>(*fullest->disk_used_percent)) + "% full";
  }
  return {what,
          "OpenSearch sets such blocks when a disk is too full, and removes them once it is below "
          "the high watermark: free disk space (drover leftovers lists old volume backups), "
          "enlarge the disk, or, as a last resort, delete indexes that you do not need"};
}

}  // namespace drover::rollout
