// What a rolling upgrade or restart saves during a node's stop, to return that one node if it
// fails. These are from different moments, so they are no backup of the cluster.
#ifndef DROVER_CONTROLLER_ROLLOUT_BACKUPS_RETURN_BACKUP_H_
#define DROVER_CONTROLLER_ROLLOUT_BACKUPS_RETURN_BACKUP_H_

#include <cstdint>
#include <string>

#include "controller/rollout/backups/volume_backups.h"

namespace drover::rollout {

class ReturnBackup {
 public:
  // The numbers are stored.
  enum class State : uint8_t {
    kNone,
    kRequested,
    kTaken,
    kSkipped,
    kRestored,
    kOutdated,
    kReleased
  };

  State state() const { return state_; }
  const std::string& name() const { return name_; }
  const std::string& error() const { return error_; }  // of the last request

  // Returns the name for the request.
  const std::string& Requested(const RolloutId& rollout, Time now);
  void Taken();
  // The host has the backup `name`. Another controller may have taken it for this rollout.
  void Found(const RolloutId& rollout, const std::string& name);
  // `skipped`: the node starts without one.
  void Failed(std::string error, bool skipped);
  // It stays on the host with the log of the failed start, until the next stop replaces it.
  void Restored();
  // The node has served since, or is about to.
  void NodeMayHaveRun();
  void Released();
  // The request for the release may not have reached the agent.
  void ReleaseInDoubt();

  bool operator==(const ReturnBackup&) const = default;

 private:
  friend struct store::StoredFields<ReturnBackup>;

  State state_ = State::kNone;
  std::string name_;
  std::string error_;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_BACKUPS_RETURN_BACKUP_H_
