// The newer version can get a node's data back while a rollback is open: the owner has started it,
// or a controller has reverted the rollback and was then restored from an older backup.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROLLBACK_NEWER_DATA_H_
#define DROVER_CONTROLLER_ROLLOUT_ROLLBACK_NEWER_DATA_H_

#include <cstddef>
#include <optional>

#include "common/base/status.h"
#include "controller/model/version.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

inline bool HasNewerData(const MemberState& node) {
  return node.failure && node.failure->newer_data;
}

inline bool NeedsTargetImage(const MemberState& node) {
  return node.NewImageRan() && !HasNewerData(node);
}

// Whether a newer version has opened the data that the rollback has put in place. It learns that
// only when it tries to start the node, so `seen` is the version that was observed there since.
bool IsUpgradedAgain(const Rollout& rollback, size_t member, const std::optional<Version>& seen);

// Fails if a node has such data, and names the ways out.
Status CheckRestoredData(const Rollout& rollout);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROLLBACK_NEWER_DATA_H_
