// What campaigns have done for them, one call an action: plans, rollouts, looks at clusters.
#ifndef DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_WORK_H_
#define DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_WORK_H_

#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "controller/campaign/event.h"
#include "controller/driver/coordinator.h"

namespace drover::driver {

// As thread safe as what it is given. The simulator runs this very class.
class CampaignWork {
 public:
  // The hosts as their agents are now.
  using HostsFunction = std::function<std::vector<rollout::HostView>()>;
  // Why an address did not answer 200, a sentence; empty: it did. May block for seconds.
  using AskFunction = std::function<std::string(const std::string& url)>;
  struct Answer {
    campaign::EventBody event;
    Millis after{0};  // until the campaign is told, as what was in the way may be gone by then
  };

  // `coordinator` and `clock` must outlive it.
  CampaignWork(Coordinator& coordinator, HostsFunction hosts, AskFunction ask, Clock& clock);

  // Takes as long as the coordinator does. Of `campaign` only what never changes is read.
  Answer Do(const campaign::Action& action, const campaign::Campaign& campaign);

  // Passes an accepted request on to the rollouts that it approves, and gives `seen` their new
  // states. Tries all of them, and returns the first refusal.
  Status ApproveRollouts(const campaign::Campaign& campaign, const campaign::Asked& asked,
                         const std::function<void(const campaign::EventBody&)>& seen);

 private:
  Answer Do(const campaign::PlanCluster& action, const campaign::Campaign& campaign);
  Answer Do(const campaign::StartRollout& action, const campaign::Campaign& campaign);
  Answer Do(const campaign::ReadRollout& action, const campaign::Campaign& campaign);
  Answer Do(const campaign::AskRollout& action, const campaign::Campaign& campaign);
  Answer Do(const campaign::LookAtCluster& action, const campaign::Campaign& campaign);
  Answer Do(const campaign::AskCheck& action, const campaign::Campaign& campaign);
  static Answer Do(const campaign::SetTimer& action, const campaign::Campaign& campaign);
  Answer Read(const std::string& id, const campaign::Campaign& campaign, bool answers);
  Status Approve(const campaign::Campaign& campaign, const campaign::Asked& asked,
                 campaign::ClusterState cluster);
  Answer Start(const std::string& id, const campaign::Campaign& campaign);
  // FAILED_PRECONDITION if one has an open rollout or a job.
  Status CheckPartners(const std::vector<std::string>& partners);
  // Adds the cluster to `starting_`, unless a partner is busy or starting.
  Status Reserve(const campaign::StartRollout& action);

  Coordinator& coordinator_;
  const HostsFunction hosts_;
  const AskFunction ask_;
  Clock& clock_;
  std::mutex mutex_;
  std::multiset<std::string> starting_;  // so that two campaigns do not start partners at once
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CAMPAIGNS_CAMPAIGN_WORK_H_
