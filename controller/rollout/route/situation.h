// What the history and a fresh observation say about a cluster, before a command acts on it.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROUTE_SITUATION_H_
#define DROVER_CONTROLLER_ROLLOUT_ROUTE_SITUATION_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/rollback/choice.h"

namespace drover::rollout {

struct NodeSituation {
  MemberSpec member;
  std::string name = {};
  bool has_agent = false, is_enrolled = true;  // of its host
  bool is_down = false;                        // also between two crashes
  bool has_failed = false;                     // it is down, and nobody has stopped it
  bool has_crashed = false;                    // Docker has started it again, and it may serve
  bool may_rejoin = false;  // it is down with older data than others, which accept its version
  bool is_stuck = false;    // it runs but does not serve, and a restart may cure that
  std::string state = {};   // follows its name: "is stopped"
  // That it runs, or that has last written its data.
  std::optional<Version> version = std::nullopt;
  std::string image = {}, file_image = {};  // of its container, and in its Compose file
  // In the open rollout; null if that does not include it.
  const PlannedMember* planned = nullptr;
  const MemberState* progress = nullptr;
  bool is_upgraded_again = false;  // a newer version has opened the data that it has put in place
};

// Whether its container and its file have an image that the open rollout expects. It must be in
// that rollout.
bool HasPlannedImages(const NodeSituation& node);

// The pointers are into the history, and null if there is no such rollout.
struct Situation {
  std::string cluster;
  const UpgradeHistory* history = nullptr;
  const Rollout* open = nullptr;
  const Rollout* upgrade = nullptr;  // the last one, unless it was rolled back
  // A rollback or a revert that has replaced only a part of the data.
  const Rollout* half_replaced = nullptr;
  std::optional<UnfinishedRestore> emptied = std::nullopt;
  bool answers = false;
  std::string lost_access = {};  // why the cluster refuses Drover, and what to do
  std::vector<NodeSituation> nodes = {};
  // The snapshot from before an upgrade that has changed some nodes, and is not finished.
  std::optional<SnapshotOrigin> first_snapshot = std::nullopt;
  bool lacks_snapshot = false;  // that of the open rollout is gone

  // Of `upgrade`. No value if it cannot be rolled back.
  std::optional<RollbackMethod> rollback = RollbackMethod::kNothingToReplace;

  [[nodiscard]] bool RollbackReplacesData() const {
    return rollback && rollback != RollbackMethod::kNothingToReplace;
  }
  [[nodiscard]] std::optional<Version> Oldest() const;
  [[nodiscard]] std::optional<Version> Newest() const;
  // The newest rollout, if it is an aborted upgrade that has left the cluster as it was. The same
  // rollback command may have aborted it.
  [[nodiscard]] const Rollout* EndedAttempt() const;
  // Whether the newest rollout is a complete rollback, also of an upgrade by hand.
  [[nodiscard]] bool EndsWithRollback() const;
  // Whether the node has failed in `upgrade`, on the image that its container still has.
  [[nodiscard]] bool UpgradeFailedOn(const NodeSituation& node) const;
};

// `world` was observed as for a repair, and with the newest snapshot.
Situation FindSituation(const UpgradeHistory& history, const ClusterSpec& spec, const World& world);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROUTE_SITUATION_H_
