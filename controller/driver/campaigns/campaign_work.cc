#include "controller/driver/campaigns/campaign_work.h"

#include <utility>

#include "common/base/log.h"
#include "common/base/words.h"
#include "controller/campaign/step.h"
#include "controller/driver/campaigns/campaign_views.h"
#include "controller/driver/open_times.h"
#include "controller/driver/releases/rejections.h"
#include "controller/rollout/control.h"

namespace drover::driver {
namespace {

constexpr Millis kAgain{1'000};
constexpr Millis kPartnerRetry{5'000};

CampaignWork::Answer NoAnswer(const std::string& id, bool answers) {
  return {campaign::Unanswered{id, answers}, kAgain};
}

// The controller stops, its disk is full, or another program holds its database.
bool IsPassing(const Status& status) {
  return status.code() == StatusCode::kUnavailable ||
         status.code() == StatusCode::kResourceExhausted;
}

// A healthy answer proves nothing if it comes from another cluster, or from the old version.
std::string DiffersFromTarget(const rollout::Plan& plan,
                              const rollout::ClusterObservation& cluster) {
  if (!plan.OfService() && cluster.cluster_uuid != plan.ClusterUuid())
    return "another cluster answers at its endpoints: " + cluster.cluster_uuid;
  for (const rollout::NodeView& node : cluster.nodes) {
    if (plan.ChangesImages() && node.version != plan.Target())
      return node.name + " runs " + node.version + " instead of " + plan.Target();
  }
  return "";
}

// Nothing unless the cluster's rollout is paused after a return.
std::optional<campaign::PlanView> PlanAfterReturn(Coordinator& coordinator,
                                                  const rollout::PlanRequest& request,
                                                  const std::string& by) {
  using enum campaign::PlanView::Verdict;
  if (!MayEndReturnedRollout(coordinator, request, request.cluster)) return std::nullopt;
  const StatusOr<rollout::Plan> plan = coordinator.Draft(request);
  if (!plan.ok()) return ViewOf(plan.status(), request, {});
  const rollout::ReleaseLookup& lookup = plan->request.lookup;
  if (plan->HasNoWork() && lookup.rejected)
    return {
        {.verdict = kThere, .reason = Joined(plan->request.target_notes, "; "), .lookup = lookup}};
  if (lookup.supersedes.empty())
    return {{.verdict = kBlocked,
             .reason = Message(coordinator.CheckIdle(request.cluster)),
             .lookup = lookup}};
  const std::string why = "there is a newer release, " + plan->Target();
  const Status ended =
      coordinator.Ask(lookup.supersedes, {rollout::Request::kAbort, by, why}).status();
  if (!ended.ok() && !IsPassing(ended)) return {{.verdict = kBlocked, .reason = Message(ended)}};
  return {{.verdict = kBusy,
           .reason = "rollout " + lookup.supersedes + " ends first: " + why,
           .wait = campaign::Wait::kSettling}};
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
  using Verdict = campaign::PlanView::Verdict;
  if (auto returned = PlanAfterReturn(coordinator_, action.request, campaign.started_by))
    return {campaign::Planned{action.cluster, action.attempt, *std::move(returned)}};
  campaign::PlanView view;
  Status idle = coordinator_.CheckIdle(action.request.cluster);
  if (idle.ok()) {
    idle = CheckPartners(action.partners);
    view.wait = campaign::Wait::kPartner;
  }
  if (!idle.ok()) {
    view.verdict = Verdict::kBusy;
    view.reason = Message(idle);
    return {campaign::Planned{action.cluster, action.attempt, std::move(view)}};
  }
  auto plan = coordinator_.CreatePlan(action.request, campaign.started_by);
  const bool asks = plan.ok() && MayNeedDowntime(**plan);
  if (asks) {
    // Would an approval be enough? The campaign plans again once it has one.
    rollout::PlanRequest approved = action.request;
    approved.accept_downtime = true;
    auto draft = coordinator_.Draft(approved);
    if (draft.ok()) plan = std::make_shared<const rollout::Plan>(std::move(*draft));
  }
  view = ViewOf(plan, campaign.wanted, hosts_());
  // The cluster has been removed. Similar names would only help after a typing error.
  const std::string& cluster = action.request.cluster;
  if (plan.status().code() == StatusCode::kNotFound && !coordinator_.AppliedFile(cluster))
    view.reason = "there is no cluster " + cluster;
  view.needs_downtime |= asks;
  if (plan.ok()) AwaitWindow(**plan, clock_.Now(), &view);
  if (plan.ok()) view.lookup = (*plan)->request.lookup;
  // A job that started meanwhile may be the reason.
  if (view.verdict == Verdict::kBlocked && !coordinator_.CheckIdle(action.request.cluster).ok()) {
    view.verdict = Verdict::kBusy;
  }
  return {campaign::Planned{action.cluster, action.attempt, std::move(view)}};
}

Status CampaignWork::CheckPartners(const std::vector<std::string>& partners) {
  for (const std::string& partner : partners) {
    const Status idle = coordinator_.CheckIdle(partner);
    if (!idle.ok())
      return FailedPrecondition("its partner " + partner + " is busy: " + Message(idle));
  }
  return OkStatus();
}

Status CampaignWork::Reserve(const campaign::StartRollout& action) {
  const std::lock_guard lock(mutex_);
  for (const std::string& partner : action.partners) {
    if (starting_.contains(partner))
      return FailedPrecondition("its partner " + partner + " is starting a rollout");
  }
  DROVER_RETURN_IF_ERROR(CheckPartners(action.partners));
  starting_.insert(action.cluster);
  return OkStatus();
}

CampaignWork::Answer CampaignWork::Do(const campaign::StartRollout& action,
                                      const campaign::Campaign& campaign) {
  if (const Status reserved = Reserve(action); !reserved.ok()) {
    // A start that is repeated after a restart may have happened already.
    const Status known = coordinator_.Get(action.id).status();
    if (known.ok()) return Start(action.id, campaign);
    if (known.code() != StatusCode::kNotFound) return NoAnswer(action.id, false);
    campaign::RolloutView view;
    view.state = campaign::RolloutView::State::kBusy;
    view.wait = campaign::Wait::kPartner;
    view.reason = Message(reserved);
    return {campaign::RolloutSeen{action.id, view}};
  }
  Answer answer = Start(action.id, campaign);
  const std::lock_guard lock(mutex_);
  starting_.erase(starting_.find(action.cluster));
  return answer;
}

// The committed rollout counts, whatever Start says of it.
CampaignWork::Answer CampaignWork::Start(const std::string& id,
                                         const campaign::Campaign& campaign) {
  Refusal refusal;
  const auto started = coordinator_.Start(id, campaign.started_by, &refusal);
  if (started.ok()) return {campaign::RolloutSeen{id, ViewOf(*started, campaign.wanted)}};
  if (coordinator_.Get(id).ok()) return Read(id, campaign, false);
  if (refusal.reason == RefusalReason::kNone && IsPassing(started.status()))
    return NoAnswer(id, false);
  return {campaign::RolloutSeen{id, ViewOf(started.status(), refusal)}};
}

CampaignWork::Answer CampaignWork::Do(const campaign::ReadRollout& action,
                                      const campaign::Campaign& campaign) {
  return Read(action.id, campaign, false);
}

CampaignWork::Answer CampaignWork::Do(const campaign::AskRollout& action,
                                      const campaign::Campaign& campaign) {
  const auto before = coordinator_.Get(action.id);
  // A campaign aborts only rollouts that have stopped no node.
  if (!before.ok() || rollout::HasEnded(before->phase) ||
      (action.asked.request == rollout::Request::kAbort && rollout::HasStopped(*before))) {
    return Read(action.id, campaign, true);
  }
  if (const Status idle = CheckPartners(action.partners); !idle.ok()) {
    campaign::RolloutView view = ViewOf(*before, campaign.wanted);
    view.reason = "not resumed because " + Message(idle);
    return {campaign::RolloutSeen{action.id, view, true}, kPartnerRetry};
  }
  const auto done = coordinator_.Ask(action.id, action.asked);
  if (done.ok()) return Read(action.id, campaign, true);
  LogInfo("driver", "campaign " + campaign.id + ": " + Message(done.status()));
  if (IsPassing(done.status())) return NoAnswer(action.id, true);
  return {Read(action.id, campaign, true).event, kAgain};
}

Status CampaignWork::Approve(const campaign::Campaign& campaign, const campaign::Asked& asked,
                             campaign::ClusterState cluster) {
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout rollout, coordinator_.Get(cluster.plan));
  // The campaign may not know of a denial yet.
  const campaign::RolloutView view = ViewOf(rollout, campaign.wanted);
  cluster.pause = view.pause;
  cluster.denied_by = view.denied_by;
  if (!campaign::ApprovesRollout(campaign, asked, cluster)) {
    return FailedPrecondition("its rollout has changed; see drover rollout show " + cluster.plan);
  }
  DROVER_RETURN_IF_ERROR(
      MayResume(rollout, clock_.Now(), coordinator_.AppliedFile(rollout.plan->spec.name)));
  if (!view.touched) DROVER_RETURN_IF_ERROR(CheckPartners(campaign::PartnersOf(campaign, cluster)));
  rollout::Asked approval{rollout::Request::kApprove, asked.by, "campaign " + campaign.id};
  approval.approved_by = asked.approved_by;
  approval.only_answers = true;
  return coordinator_.Ask(cluster.plan, approval).status();
}

Status CampaignWork::ApproveRollouts(const campaign::Campaign& campaign,
                                     const campaign::Asked& asked,
                                     const std::function<void(const campaign::EventBody&)>& seen) {
  Status first;
  for (const campaign::ClusterState& cluster : campaign.clusters) {
    if (!campaign::ApprovesRollout(campaign, asked, cluster)) continue;
    if (const Status status = Approve(campaign, asked, cluster); !status.ok()) {
      first.Update(
          MakeStatus(status.code(), cluster.name + " was not approved: " + Message(status)));
    }
    seen(Read(cluster.plan, campaign, false).event);
  }
  return first;
}

CampaignWork::Answer CampaignWork::Do(const campaign::LookAtCluster& action,
                                      const campaign::Campaign&) {
  const auto plan = coordinator_.GetPlan(action.plan);
  if (!plan.ok()) {
    return {campaign::ClusterSeen{action.cluster, action.sample,
                                  "its plan cannot be read: " + Message(plan.status())}};
  }
  const auto world = coordinator_.Observe(action.name);
  std::string wrong = WrongWith(world, (*plan)->observed_nodes, action.soaked);
  if (wrong.empty()) wrong = DiffersFromTarget(**plan, world->cluster);
  return {campaign::ClusterSeen{action.cluster, action.sample, wrong}};
}

CampaignWork::Answer CampaignWork::Do(const campaign::AskCheck& action, const campaign::Campaign&) {
  return {campaign::Checked{action.sample, ask_(action.url)}};
}

CampaignWork::Answer CampaignWork::Read(const std::string& id, const campaign::Campaign& campaign,
                                        bool answers) {
  const auto rollout = coordinator_.Get(id);
  if (rollout.ok()) return {campaign::RolloutSeen{id, ViewOf(*rollout, campaign.wanted), answers}};
  if (rollout.status().code() != StatusCode::kNotFound) return NoAnswer(id, answers);
  campaign::RolloutView none;
  none.state = campaign::RolloutView::State::kNone;
  return {campaign::RolloutSeen{id, none, answers}};
}

CampaignWork::Answer CampaignWork::Do(const campaign::SetTimer&, const campaign::Campaign&) {
  return {campaign::Tick{}};
}

}  // namespace drover::driver
