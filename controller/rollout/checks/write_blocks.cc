#include "controller/rollout/checks/write_blocks.h"

#include "common/base/words.h"

namespace drover::rollout {

Problem WriteBlocks(const ClusterObservation& cluster) {
  const auto is_set = [](const std::map<std::string, std::string>& settings, const char* name) {
    const auto found = settings.find(name);
    return found != settings.end() && found->second == "true";
  };
  std::vector<std::string> blocks, indexes;
  for (const char* name : {"cluster.blocks.create_index", "cluster.blocks.read_only",
                           "cluster.blocks.read_only_allow_delete"}) {
    if (is_set(cluster.persistent_settings, name) || is_set(cluster.transient_settings, name)) {
      blocks.emplace_back(name);
    }
  }
  for (const IndexView& index : cluster.indices) {
    if (is_set(index.settings, "index.blocks.read_only_allow_delete"))
      indexes.push_back(index.name);
  }
  if (!indexes.empty()) blocks.push_back("the flood-stage block on " + Join(indexes));
  if (blocks.empty()) return {};
  return {"writes are refused because of " + ListInWords(blocks),
          "OpenSearch sets such blocks when a disk is too full, and removes them once there is "
          "room: free disk space (drover leftovers lists old volume backups)"};
}

}  // namespace drover::rollout
