#include "controller/driver/campaigns/live_campaigns.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "controller/driver/campaigns/campaign_views.h"
#include "controller/driver/new_id.h"

namespace drover::driver {
namespace {

constexpr size_t kPlanners = 16;
constexpr size_t kReaders = 4;
constexpr Millis kClockCheck{10'000};

const Status& Stopping() {
  static const Status stopping = Unavailable("the controller is stopping");
  return stopping;
}

}  // namespace

LiveCampaigns::LiveCampaigns(store::CampaignStore& store, Coordinator& coordinator,
                             HostsFunction hosts, AskFunction ask, Clock& clock,
                             HostWork::Sources for_hosts)
    : store_(store),
      coordinator_(coordinator),
      clock_(clock),
      host_work_(coordinator, hosts, std::move(for_hosts), clock),
      work_(coordinator, std::move(hosts), std::move(ask), clock),
      driver_(
          store, [this](const auto& campaign, const auto& action) { Perform(campaign, action); },
          [this](const auto& campaign, const auto& records) { OnCommitted(campaign, records); }),
      intake_(loop_),
      planners_(kPlanners),
      readers_(kReaders) {
  notices_ = coordinator_.SubscribeRecords([this](const store::StoredRecord& record) {
    if (ConcernsCampaign(record.record)) {
      loop_.Post([this, id = record.rollout.str()] { OnNotice(id); });
    }
  });
}

LiveCampaigns::~LiveCampaigns() { Stop(); }

void LiveCampaigns::Stop() {
  if (std::exchange(stopped_, true)) return;
  coordinator_.Unsubscribe(notices_);
  loop_.Stop();
  planners_.Stop();
  readers_.Stop();
}

Status LiveCampaigns::Recover(std::function<void()> await_agents) {
  await_agents_ = std::move(await_agents);
  return loop_.Call<Status>([this] { return driver_.Recover(clock_.Now()); }, Stopping());
}

void LiveCampaigns::OnNotice(const std::string& rollout) {
  bool any_drains = false;
  for (const auto& [id, campaign] : driver_.active()) {
    for (const campaign::ClusterState& cluster : campaign.clusters) {
      if (cluster.plan == rollout) return Report(id, campaign::RolloutNoticed{rollout});
    }
    any_drains = any_drains || campaign.wanted.drain;
  }
  if (!any_drains) return;
  // A campaign knows only the first rollout of a drain.
  readers_.Post([this, rollout] {
    const auto found = coordinator_.Get(rollout);
    if (!found.ok() || !found->plan->request.drain) return;
    const std::string first = found->plan->request.drain->rollouts.front();
    if (first != rollout) loop_.Post([this, first] { OnNotice(first); });
  });
}

void LiveCampaigns::Report(const std::string& id, campaign::EventBody body) {
  loop_.Post([this, id, body = std::move(body)] {
    intake_.Take([this, id, body] { return driver_.Handle(id, {clock_.Now(), body}); });
  });
}

// A campaign waits for times of day, such as a maintenance window, and the clock can be set
// meanwhile.
void LiveCampaigns::TickAt(const std::string& id, Time at) {
  const Millis left = at - clock_.Now();
  if (left <= Millis(0)) return Report(id, campaign::Tick{});
  loop_.Post(
      [this, id, at] {
        if (driver_.active().contains(id)) TickAt(id, at);
      },
      std::min(left, kClockCheck));
}

void LiveCampaigns::Perform(const campaign::Campaign& campaign, const campaign::Action& action) {
  if (const auto* timer = std::get_if<campaign::SetTimer>(&action)) {
    TickAt(campaign.id, timer->at);
    return;
  }
  const bool local = std::holds_alternative<campaign::ReadRollout>(action) ||
                     std::holds_alternative<campaign::AskRollout>(action);
  // What a worker needs of the campaign does not change; its clusters stay here.
  campaign::Campaign request;
  request.id = campaign.id;
  request.wanted = campaign.wanted;
  request.started_by = campaign.started_by;
  (local ? readers_ : planners_).Post([this, request = std::move(request), action, local] {
    if (!local && await_agents_) await_agents_();
    const CampaignWork::Answer answer = HostWork::Handles(action, request)
                                            ? host_work_.Do(action, request)
                                            : work_.Do(action, request);
    loop_.Post([this, id = request.id, event = answer.event] { Report(id, event); }, answer.after);
  });
}

StatusOr<campaign::Campaign> LiveCampaigns::Start(campaign::Campaign campaign,
                                                  const std::string& by) {
  campaign.id = NewId();
  const std::string id = campaign.id;
  DROVER_RETURN_IF_ERROR(loop_.Call<Status>(
      [&] { return driver_.Start(std::move(campaign), by, clock_.Now()); }, Stopping()));
  return store_.LoadCampaign(id);
}

StatusOr<campaign::Campaign> LiveCampaigns::Ask(const std::string& id,
                                                const campaign::Asked& asked) {
  DROVER_ASSIGN_OR_RETURN(const campaign::Campaign found, Get(id));
  const Status done = loop_.Call<Status>(
      [this, &found, &asked]() -> Status {
        const auto active = driver_.active().find(found.id);
        if (active == driver_.active().end()) return campaign::CanAsk(found, asked);
        DROVER_RETURN_IF_ERROR(campaign::CanAsk(active->second, asked));
        return driver_.Handle(found.id, {clock_.Now(), asked});
      },
      Stopping());
  if (!done.ok()) return done;
  // The reply shows the approved rollouts as running. If this commit fails, their notices follow.
  const auto take = [&](const campaign::EventBody& seen) {
    loop_.Call<Status>(
             [&] {
               return driver_.Handle(found.id, {clock_.Now(), seen});
             },
             Stopping())
        .IgnoreError();
  };
  DROVER_RETURN_IF_ERROR(found.wanted.drain ? host_work_.ApproveRollouts(found, asked, take)
                                            : work_.ApproveRollouts(found, asked, take));
  return store_.LoadCampaign(found.id);
}

StatusOr<campaign::Campaign> LiveCampaigns::Get(const std::string& id) {
  return store_.LoadCampaign(id);
}

StatusOr<std::vector<campaign::Campaign>> LiveCampaigns::List(size_t limit) {
  return store_.ListCampaigns(limit);
}

void LiveCampaigns::OnCommitted(const campaign::Campaign& campaign,
                                const std::vector<store::StoredRecord>& records) {
  coordinator_.Show(records);
  for (const store::StoredRecord& stored : records) {
    if (stored.record.kind != "campaign.state") continue;
    LogInfo("driver", "campaign " + campaign.id + " " + stored.record.text);
  }
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  for (const auto& [id, subscription] : subscriptions_) {
    if (subscription.first == campaign.id) subscription.second(campaign, records);
  }
}

SubscriptionId LiveCampaigns::Subscribe(const std::string& id, Observer observer) {
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  subscriptions_[next_subscription_] = {id, std::move(observer)};
  return next_subscription_++;
}

void LiveCampaigns::Unsubscribe(SubscriptionId id) {
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  subscriptions_.erase(id);
}

}  // namespace drover::driver
