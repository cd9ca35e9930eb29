// event → Step → commit → act, for every campaign that has not ended: RolloutDriver's sister.
#ifndef DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_DRIVER_H_
#define DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_DRIVER_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/campaign/step.h"
#include "controller/store/campaign_store.h"

namespace drover::driver {

// Used from one thread only. Has no thread, clock or socket of its own.
class CampaignDriver {
 public:
  // Called after the commit; its result comes back as an event.
  using Perform = std::function<void(const campaign::Campaign&, const campaign::Action&)>;
  // Called after each commit with the new state and the records it added.
  using Observer =
      std::function<void(const campaign::Campaign&, const std::vector<store::StoredRecord>&)>;

  // `store` must outlive the driver.
  CampaignDriver(store::CampaignStore& store, Perform perform, Observer observer);

  // Loads the campaigns that have not ended and does again what they wait for.
  Status Recover(Time now);

  // A new one, begun and started in one commit: nobody could start one that a crash has kept from
  // it.
  Status Start(campaign::Campaign campaign, const std::string& by, Time now);

  // NOT_FOUND where no such campaign is active. Where the commit fails nothing is performed, and
  // the event may be given again.
  Status Handle(const std::string& id, const campaign::Event& event);

  const std::map<std::string, campaign::Campaign>& active() const { return active_; }

 private:
  Status Commit(campaign::Transition transition, Time now);
  void Act(campaign::Transition transition, const std::vector<store::StoredRecord>& records);

  store::CampaignStore& store_;
  const Perform perform_;
  const Observer observer_;
  std::map<std::string, campaign::Campaign> active_;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_DRIVER_H_
