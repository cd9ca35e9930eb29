#include <algorithm>
#include <string>
#include <vector>

#include "common/base/quoting.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/shard_copies.h"
#include "controller/rollout/planning/snapshots/backup.h"

namespace drover::rollout {
namespace {

// Whether the cluster makes an ordinary index of it again when it is asked to: its primary needs a
// data node, and a block of its settings refuses the call.
bool CanBeScaled(const ClusterObservation& cluster, const std::string& name) {
  const bool has_node = std::any_of(cluster.nodes.begin(), cluster.nodes.end(),
                                    [](const NodeView& node) { return node.HoldsData(); });
  return has_node &&
         std::any_of(cluster.indices.begin(), cluster.indices.end(), [&](const IndexView& index) {
           return index.name == name && index.open &&
                  !IsTrue(index.settings, "index.blocks.read_only") &&
                  !IsTrue(index.settings, "index.blocks.metadata");
         });
}

Finding RunP35(const CheckInput& in) {
  const std::vector<std::string> names = SearchOnlyIndices(in.world.cluster);
  if (names.empty()) return Pass("no index is search-only");
  const std::string evidence =
      "index " + Join(names) + " is search-only and cannot be included in a snapshot";
  if (in.request.adopt || ChooseBackup(in) != Backup::kSnapshot) {
    return Pass(evidence + ": none is taken");
  }
  std::string remedy = "rely on an external backup: --own-backup NAME --reason TEXT";
  const auto scales = std::find_if(names.begin(), names.end(), [&](const std::string& name) {
    return CanBeScaled(in.world.cluster, name);
  });
  if (scales != names.end()) {
    remedy = "disable search-only mode for the upgrade (POST /" + UrlWord(*scales) +
             "/_scale {\"search_only\":false}) and enable it again afterwards; or " + remedy;
  }
  return Block(evidence, remedy);
}

}  // namespace

Check P35() {
  return {.id = "P35",
          .title = "Search-only indexes",
          .asks = "GET _cluster/state/metadata: index.blocks.search_only",
          .not_waivable = "the pre-upgrade snapshot would fail",
          .repeat = Repeat::kOnce,
          .run = &RunP35};
}

}  // namespace drover::rollout
