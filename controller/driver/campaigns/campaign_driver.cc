#include "controller/driver/campaigns/campaign_driver.h"

#include <utility>

namespace drover::driver {

CampaignDriver::CampaignDriver(store::CampaignStore& store, Perform perform, Observer observer)
    : store_(store), perform_(std::move(perform)), observer_(std::move(observer)) {}

Status CampaignDriver::Recover(Time now) {
  DROVER_ASSIGN_OR_RETURN(std::vector<campaign::Campaign> unfinished,
                          store_.LoadUnfinishedCampaigns());
  for (campaign::Campaign& campaign : unfinished) {
    const std::string id = campaign.id;
    active_[id] = std::move(campaign);
    DROVER_RETURN_IF_ERROR(Handle(id, {now, campaign::Recovered{}}));
  }
  return OkStatus();
}

Status CampaignDriver::Start(campaign::Campaign campaign, const std::string& by, Time now) {
  campaign.created_at = now;
  const campaign::Asked start{campaign::Request::kStart, by};
  campaign::Transition transition = campaign::Step(campaign, {now, start});
  transition.records.insert(transition.records.begin(),
                            {"campaign.created", "", "", "campaign " + campaign.id, {}});
  return Commit(std::move(transition), now);
}

Status CampaignDriver::Commit(campaign::Transition transition, Time now) {
  std::vector<store::StoredRecord> stored;
  DROVER_RETURN_IF_ERROR(store_.CommitCampaign(&transition.next, now, transition.records, &stored));
  Act(std::move(transition), stored);
  return OkStatus();
}

void CampaignDriver::Act(campaign::Transition transition,
                         const std::vector<store::StoredRecord>& records) {
  const std::string id = transition.next.id;
  const campaign::Campaign& next = active_[id] = std::move(transition.next);
  for (const campaign::Action& action : transition.actions) perform_(next, action);
  observer_(next, records);
  if (campaign::HasEnded(next.phase)) active_.erase(id);
}

Status CampaignDriver::Handle(const std::string& id, const campaign::Event& event) {
  const auto it = active_.find(id);
  if (it == active_.end()) return NotFound("no active campaign " + id);
  campaign::Transition transition = campaign::Step(it->second, event);
  // A notice only makes it read: nothing of that must survive.
  if (!std::holds_alternative<campaign::RolloutNoticed>(event.body)) {
    return Commit(std::move(transition), event.at);
  }
  Act(std::move(transition), {});
  return OkStatus();
}

}  // namespace drover::driver
