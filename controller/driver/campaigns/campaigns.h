// What the control services ask of the campaigns: begin, steer, look.
#ifndef DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGNS_H_
#define DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGNS_H_

#include <functional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/campaign/event.h"
#include "controller/driver/coordinator.h"

namespace drover::driver {

// Thread safe. Calls may wait for the disk, so they belong on a worker thread.
class Campaigns {
 public:
  // Called after each commit, in order; must not block.
  using Observer =
      std::function<void(const campaign::Campaign&, const std::vector<store::StoredRecord>&)>;

  virtual ~Campaigns() = default;

  // Gives it an id and starts it.
  virtual StatusOr<campaign::Campaign> Start(campaign::Campaign campaign,
                                             const std::string& by) = 0;
  // FAILED_PRECONDITION where it makes no sense in this state, and says what would.
  virtual StatusOr<campaign::Campaign> Ask(const std::string& id, const campaign::Asked& asked) = 0;
  // NOT_FOUND unless a campaign has exactly this ID; see FindCampaign for prefixes.
  virtual StatusOr<campaign::Campaign> Get(const std::string& id) = 0;
  // Newest first.
  virtual StatusOr<std::vector<campaign::Campaign>> List(size_t limit) = 0;

  // Of the campaign with exactly this id. Until Unsubscribe returns `observer` may be called.
  virtual SubscriptionId Subscribe(const std::string& id, Observer observer) = 0;
  virtual void Unsubscribe(SubscriptionId id) = 0;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGNS_H_
