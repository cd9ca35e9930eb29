// The campaigns of a running controller: a loop for decisions, workers for what takes seconds.
#ifndef DROVER_CONTROLLER_DRIVER_CAMPAIGNS_LIVE_CAMPAIGNS_H_
#define DROVER_CONTROLLER_DRIVER_CAMPAIGNS_LIVE_CAMPAIGNS_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "controller/driver/campaigns/campaign_driver.h"
#include "controller/driver/campaigns/campaign_work.h"
#include "controller/driver/campaigns/campaigns.h"
#include "controller/driver/campaigns/host_work.h"
#include "controller/driver/event_intake.h"

namespace drover::driver {

class LiveCampaigns final : public Campaigns {
 public:
  using HostsFunction = CampaignWork::HostsFunction;
  using AskFunction = CampaignWork::AskFunction;

  // All must outlive this object. Only campaigns of host actions use `for_hosts`.
  LiveCampaigns(store::CampaignStore& store, Coordinator& coordinator, HostsFunction hosts,
                AskFunction ask, Clock& clock, HostWork::Sources for_hosts = {});
  ~LiveCampaigns() override;

  // Goes on with those that have not ended. To be called once the coordinator has recovered.
  // Workers call `await_agents` before they plan or start anything, because a host whose agent has
  // not reconnected yet would count as unreachable.
  Status Recover(std::function<void()> await_agents = nullptr);
  // Joins the workers; blocks as long as what they do now takes. The coordinator still runs then.
  void Stop();

  StatusOr<campaign::Campaign> Start(campaign::Campaign campaign, const std::string& by) override;
  StatusOr<campaign::Campaign> Ask(const std::string& id, const campaign::Asked& asked) override;
  StatusOr<campaign::Campaign> Get(const std::string& id) override;
  StatusOr<std::vector<campaign::Campaign>> List(size_t limit) override;
  SubscriptionId Subscribe(const std::string& id, Observer observer) override;
  void Unsubscribe(SubscriptionId id) override;

  std::string CommitProblem() const { return intake_.Problem(); }

 private:
  // On the loop.
  void Perform(const campaign::Campaign& campaign, const campaign::Action& action);
  void OnCommitted(const campaign::Campaign& campaign,
                   const std::vector<store::StoredRecord>& records);
  void TickAt(const std::string& id, Time at);
  void OnNotice(const std::string& rollout);

  // From any thread.
  void Report(const std::string& id, campaign::EventBody body);

  store::CampaignStore& store_;
  Coordinator& coordinator_;
  Clock& clock_;
  HostWork host_work_;
  CampaignWork work_;
  std::mutex subscriptions_mutex_;
  std::map<SubscriptionId, std::pair<std::string, Observer>> subscriptions_;
  SubscriptionId next_subscription_ = 1;
  SubscriptionId notices_ = 0;
  std::function<void()> await_agents_;
  bool stopped_ = false;
  CampaignDriver driver_;
  Executor loop_;
  EventIntake intake_;
  // Reads, pauses and aborts are quick and never wait behind plans.
  Executor planners_, readers_;
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_CAMPAIGNS_LIVE_CAMPAIGNS_H_
