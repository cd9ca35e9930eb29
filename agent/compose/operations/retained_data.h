// The backups, volumes and images that operations retain on this host (leftovers.cc).
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_RETAINED_DATA_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_RETAINED_DATA_H_

#include <chrono>
#include <shared_mutex>
#include <string>
#include <utility>

#include "agent/compose/operations/pulled_images.h"
#include "agent/docker/engine.h"
#include "agent/policy/policy_file.h"
#include "agent/volumes/cold_copy.h"
#include "agent/volumes/kept_volumes.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Thread safe.
class RetainedData {
 public:
  struct Parts {
    Engine* engine = nullptr;
    PolicyFile* policy = nullptr;
    Clock* clock = nullptr;
    std::string state_dir;
    LocateVolume locate = nullptr;
  };

  explicit RetainedData(Parts parts) : parts_(std::move(parts)) {}

  v1::Leftovers ListLeftovers() const;
  StatusOr<v1::RemovedLeftover> RemoveLeftover(const v1::RemoveLeftover& query);

  // Removes the live backups whose disks are near their limits. True if it has removed one. Call it
  // often, from one thread.
  bool FreeDisks();
  void AddRemovedBackups(v1::HostReport* report) const;

  // Hold this while writing backups or volumes. RemoveLeftover fails meanwhile.
  [[nodiscard]] std::shared_lock<std::shared_mutex> BlockRemoval() {
    return std::shared_lock(leftovers_mutex_);
  }
  ColdCopies& copies() { return copies_; }
  KeptVolumes& kept_volumes() { return kept_volumes_; }
  PulledImages& pulled_images() { return pulled_images_; }

 private:
  const Parts parts_;
  ColdCopies copies_{parts_.state_dir + "/copies", parts_.locate};
  KeptVolumes kept_volumes_{parts_.state_dir + "/kept", parts_.clock, parts_.locate};
  PulledImages pulled_images_{parts_.engine, parts_.clock, parts_.state_dir + "/pulled-images"};
  std::shared_mutex leftovers_mutex_;
  std::chrono::steady_clock::time_point next_look_at_disks_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_RETAINED_DATA_H_
