// Carries out a campaign that runs an action on hosts. To the campaign engine a host is a cluster,
// and the rollouts that drain it are one rollout, with the ID of the first.
#ifndef DROVER_CONTROLLER_DRIVER_CAMPAIGNS_HOST_WORK_H_
#define DROVER_CONTROLLER_DRIVER_CAMPAIGNS_HOST_WORK_H_

#include <functional>
#include <string>
#include <vector>

#include "controller/driver/campaigns/campaign_work.h"
#include "controller/fleet/agents.h"

namespace drover::driver {

// Asks a host's agent whether an action is needed. May block for seconds.
using NeedFunction = std::function<StatusOr<rollout::ActionNeed>(const std::string& host,
                                                                 const std::string& action)>;

// `agents` must outlive the result.
NeedFunction AskAgentsForNeed(fleet::Agents& agents);

// By --always, --booted-before or the action's own condition. The host must be connected and have
// the action.
StatusOr<rollout::ActionNeed> NeedOf(const rollout::HostView& host,
                                     const rollout::DrainRequest& wanted, const NeedFunction& ask);

// One view of all rollouts of a drain, the first one first.
campaign::RolloutView ViewOfDrain(const std::vector<rollout::Rollout>& rollouts);

// As thread safe as what it is given. The simulator runs this very class.
class HostWork {
 public:
  struct Sources {
    store::RolloutStore* plans = nullptr;
    // Every applied cluster file; an error if one cannot be read.
    std::function<StatusOr<std::vector<rollout::ClusterSpec>>()> clusters = nullptr;
    NeedFunction need = nullptr;
    // An error if the host may run a node that no cluster file lists. Not set: none can.
    std::function<Status(const std::string& host)> check_unlisted = nullptr;
  };

  // `coordinator`, `clock` and `sources.plans` must outlive it.
  HostWork(Coordinator& coordinator, CampaignWork::HostsFunction hosts, Sources sources,
           Clock& clock);

  // Whether Do is for this action of the campaign. CampaignWork does the others.
  static bool Handles(const campaign::Action& action, const campaign::Campaign& campaign);

  // See CampaignWork for both.
  CampaignWork::Answer Do(const campaign::Action& action, const campaign::Campaign& campaign);
  Status ApproveRollouts(const campaign::Campaign& campaign, const campaign::Asked& asked,
                         const std::function<void(const campaign::EventBody&)>& seen);

 private:
  StatusOr<campaign::PlanView> PlanHost(const std::string& name, rollout::PlanRequest request,
                                        const campaign::Campaign& campaign);
  StatusOr<campaign::PlanView> PlanDrain(const std::string& host, rollout::PlanRequest request,
                                         const std::string& by);
  campaign::PlanView ViewOfPlans(const std::vector<rollout::Plan>& plans);
  CampaignWork::Answer Start(const std::string& id, const std::string& by);
  CampaignWork::Answer Ask(const campaign::AskRollout& action);
  CampaignWork::Answer Read(const std::string& id, bool answers);
  std::string WrongDuringSoak(const campaign::LookAtCluster& action);
  // Those that exist; NOT_FOUND if the first does not.
  StatusOr<std::vector<rollout::Rollout>> RolloutsOf(const std::string& id);

  Coordinator& coordinator_;
  const CampaignWork::HostsFunction hosts_;
  const Sources sources_;
  Clock& clock_;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CAMPAIGNS_HOST_WORK_H_
