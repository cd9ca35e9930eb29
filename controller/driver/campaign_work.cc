#include "controller/driver/campaign_work.h"

#include <utility>

#include "common/base/log.h"
#include "controller/driver/campaign_views.h"

namespace drover::driver {
namespace {

constexpr Millis kAgain{1'000};

CampaignWork::Answer NoAnswer(const std::string& id) { return {campaign::Unanswered{id}, kAgain}; }

// The controller stops, its disk is full, or another program holds its database.
bool IsPassing(const Status& status) {
  return status.code() == StatusCode::kUnavailable ||
         status.code() == StatusCode::kResourceExhausted;
}

}  // namespace

CampaignWork::CampaignWork(Coordinator& coordinator, HostsFunction hosts, AskFunction ask,
                           Clock& clock)
    : coordinator_(coordinator), hosts_(std::move(hosts)), ask_(std::move(ask)), clock_(clock) {}

CampaignWork::Answer CampaignWork::Do(const campaign::Action& action,
                                      const campaign::Campaign& campaign) {
  return std::visit([&](const auto& one) { return Do(one, campaign); }, action);
}

CampaignWork::Answer CampaignWork::Do(const campaign::PlanCluster& action,
                                      const campaign::Campaign& campaign) {
  const auto plan = coordinator_.CreatePlan(action.request, campaign.started_by);
  campaign::PlanView view = ViewOf(plan, campaign.wanted, hosts_());
  if (plan.ok()) AwaitWindow(**plan, clock_.Now(), &view);
  return {campaign::Planned{action.cluster, action.attempt, std::move(view)}};
}

// The committed rollout counts, whatever Start says of it.
CampaignWork::Answer CampaignWork::Do(const campaign::StartRollout& action,
                                      const campaign::Campaign& campaign) {
  Refusal refusal;
  const auto started = coordinator_.Start(action.id, campaign.started_by, &refusal);
  if (started.ok()) return {campaign::RolloutSeen{action.id, ViewOf(*started, campaign.wanted)}};
  if (coordinator_.Get(action.id).ok()) return Read(action.id, campaign, false);
  if (refusal.reason == RefusalReason::kNone && IsPassing(started.status())) {
    return NoAnswer(action.id);
  }
  return {campaign::RolloutSeen{action.id, ViewOf(started.status(), refusal)}};
}

CampaignWork::Answer CampaignWork::Do(const campaign::ReadRollout& action,
                                      const campaign::Campaign& campaign) {
  return Read(action.id, campaign, false);
}

CampaignWork::Answer CampaignWork::Do(const campaign::AskRollout& action,
                                      const campaign::Campaign& campaign) {
  if (action.request == rollout::Request::kResume) {
    const auto now = coordinator_.Get(action.id);
    if (!now.ok() || ViewOf(*now, campaign.wanted).awaits_approval) {
      return Read(action.id, campaign, true);
    }
  }
  const rollout::Asked asked{action.request, campaign.started_by, "campaign " + campaign.id};
  if (const auto done = coordinator_.Ask(action.id, asked); !done.ok()) {
    LogInfo("driver", "campaign " + campaign.id + ": " + Message(done.status()));
    if (IsPassing(done.status())) return NoAnswer(action.id);
  }
  return Read(action.id, campaign, true);
}

CampaignWork::Answer CampaignWork::Do(const campaign::LookAtCluster& action,
                                      const campaign::Campaign&) {
  const auto plan = coordinator_.GetPlan(action.plan);
  const int nodes = plan.ok() ? (*plan)->observed_nodes : 0;
  const auto world = coordinator_.Observe(action.name);
  return {campaign::ClusterSeen{action.cluster, WrongWith(world, nodes, action.soaked)}};
}

CampaignWork::Answer CampaignWork::Do(const campaign::AskCheck& action, const campaign::Campaign&) {
  return {campaign::Checked{action.wave, ask_(action.url)}};
}

CampaignWork::Answer CampaignWork::Read(const std::string& id, const campaign::Campaign& campaign,
                                        bool answers) {
  const auto rollout = coordinator_.Get(id);
  if (rollout.ok()) return {campaign::RolloutSeen{id, ViewOf(*rollout, campaign.wanted), answers}};
  if (rollout.status().code() != StatusCode::kNotFound) return NoAnswer(id);
  campaign::RolloutView none;
  none.state = campaign::RolloutView::State::kNone;
  return {campaign::RolloutSeen{id, none, answers}};
}

CampaignWork::Answer CampaignWork::Do(const campaign::SetTimer&, const campaign::Campaign&) {
  return {campaign::Tick{}};
}

}  // namespace drover::driver
