#include "controller/driver/campaigns/host_work.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controller/campaign/step.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/campaigns/campaign_views.h"
#include "controller/driver/drains.h"
#include "controller/driver/open_times.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/planning/drain_plan.h"
#include "controller/rollout/planning/windows.h"

namespace drover::driver {
namespace {

using HostVerdict = campaign::PlanView::Verdict;
using DrainOutcome = campaign::RolloutView::State;

constexpr Millis kNeedTimeout{30'000};
constexpr Millis kAskDrainAgain{1'000};

campaign::PlanView HostPlanView(HostVerdict verdict, std::string reason) {
  campaign::PlanView view;
  view.verdict = verdict;
  view.reason = std::move(reason);
  return view;
}

bool MayPass(const Status& status) {
  return status.code() == StatusCode::kUnavailable ||
         status.code() == StatusCode::kResourceExhausted;
}

bool IsBlockedBy(const rollout::Plan& plan, const std::string& id) {
  const rollout::CheckResult* check = rollout::FindCheck(plan.checks, id);
  return check != nullptr && check->verdict == rollout::Verdict::kBlock;
}

// The state of a drain is the highest of its rollouts'.
int RankOf(DrainOutcome state) {
  static constexpr DrainOutcome kOrder[] = {
      DrainOutcome::kNone,    DrainOutcome::kSucceeded, DrainOutcome::kAborted,
      DrainOutcome::kStale,   DrainOutcome::kBusy,      DrainOutcome::kUnreachable,
      DrainOutcome::kRefused, DrainOutcome::kFailed,    DrainOutcome::kRuns,
      DrainOutcome::kPaused,  DrainOutcome::kBroken};
  return static_cast<int>(std::ranges::find(kOrder, state) - std::begin(kOrder));
}

}  // namespace

NeedFunction AskAgentsForNeed(fleet::Agents& agents) {
  return [&agents](const std::string& host, const std::string& action) {
    return AwaitAgent<rollout::ActionNeed>(
        [&](const auto& done) { agents.CheckAction(host, action, kNeedTimeout, done); });
  };
}

StatusOr<rollout::ActionNeed> NeedOf(const rollout::HostView& host,
                                     const rollout::DrainRequest& wanted, const NeedFunction& ask) {
  if (wanted.always) return rollout::ActionNeed{true, "--always"};
  if (!wanted.booted_before) return ask(host.name, wanted.action);
  if (!host.booted_at) {
    return FailedPrecondition("the agent of " + host.name + " does not report its boot time");
  }
  return rollout::ActionNeed{*host.booted_at < *wanted.booted_before,
                             "booted at " + FormatTime(*host.booted_at)};
}

campaign::RolloutView ViewOfDrain(const std::vector<rollout::Rollout>& rollouts) {
  campaign::RolloutView all;
  all.state = DrainOutcome::kNone;
  all.ending = true;
  for (const rollout::Rollout& rollout : rollouts) {
    const campaign::RolloutView one = ViewOf(rollout, rollout.plan->request);
    if (RankOf(one.state) > RankOf(all.state)) {
      all.state = one.state;
      all.wait = one.wait;
      all.reason = one.reason.empty() ? "" : rollout.plan->spec.name + ": " + one.reason;
    }
    if (one.pause != campaign::Pause::kHeld) all.pause = one.pause;
    if (!one.denied_by.empty()) all.denied_by = one.denied_by;
    all.sequence = std::max(all.sequence, one.sequence);
    all.touched |= one.touched;
    all.settles |= one.settles;
    all.held |= one.held;
    all.operator_pause |= one.operator_pause;
    all.ending &= one.ending || HasEnded(rollout.phase);
  }
  const rollout::Rollout& first = rollouts.front();
  const rollout::DrainRequest& drain = *DrainOf(first);
  if (RankOf(all.state) >= RankOf(DrainOutcome::kRuns)) return all;
  all.ending = false;
  if (all.state == DrainOutcome::kSucceeded && first.drain.action != rollout::ActionState::kDone) {
    all.state = DrainOutcome::kFailed;
    all.reason = "its nodes are back, but " + (first.drain.action_result.empty()
                                                   ? drain.action + " was not run"
                                                   : first.drain.action_result);
  } else if (all.touched && RankOf(all.state) > RankOf(DrainOutcome::kAborted)) {
    all.state = DrainOutcome::kFailed;
  } else if (!all.touched && rollouts.size() < drain.rollouts.size()) {
    all.state = DrainOutcome::kStale;
  }
  return all;
}

HostWork::HostWork(Coordinator& coordinator, CampaignWork::HostsFunction hosts, Sources sources,
                   Clock& clock)
    : coordinator_(coordinator),
      hosts_(std::move(hosts)),
      sources_(std::move(sources)),
      clock_(clock) {}

bool HostWork::Handles(const campaign::Action& action, const campaign::Campaign& campaign) {
  return campaign.wanted.drain && !std::holds_alternative<campaign::AskCheck>(action) &&
         !std::holds_alternative<campaign::SetTimer>(action);
}

CampaignWork::Answer HostWork::Do(const campaign::Action& action,
                                  const campaign::Campaign& campaign) {
  if (const auto* plan = std::get_if<campaign::PlanCluster>(&action)) {
    StatusOr<campaign::PlanView> view = PlanHost(plan->request.cluster, plan->request, campaign);
    if (!view.ok()) view = ViewOf(view.status(), campaign.wanted, {});
    return {campaign::Planned{plan->cluster, plan->attempt, *std::move(view)}};
  }
  if (const auto* start = std::get_if<campaign::StartRollout>(&action)) {
    return Start(start->id, campaign.started_by);
  }
  if (const auto* ask = std::get_if<campaign::AskRollout>(&action)) return Ask(*ask);
  if (const auto* look = std::get_if<campaign::LookAtCluster>(&action)) {
    return {campaign::ClusterSeen{look->cluster, look->sample, WrongDuringSoak(*look)}};
  }
  return Read(std::get<campaign::ReadRollout>(action).id, false);
}

StatusOr<campaign::PlanView> HostWork::PlanHost(const std::string& name,
                                                rollout::PlanRequest request,
                                                const campaign::Campaign& campaign) {
  const std::vector<rollout::HostView> hosts = hosts_();
  const auto host = std::ranges::find_if(
      hosts, [&name](const auto& one) { return one.known && one.name == name; });
  if (host == hosts.end() || !request.drain) return NotFound("the host is no longer enrolled");
  if (!host->connected) return Unavailable("its agent is not connected");
  rollout::DrainRequest& drain = *request.drain;
  drain.host = name;
  drain.campaign = campaign.id;
  if (std::string problem = rollout::ActionProblem(*host, drain.action); !problem.empty()) {
    return FailedPrecondition(problem);
  }
  DROVER_ASSIGN_OR_RETURN(const rollout::ActionNeed need, NeedOf(*host, drain, sources_.need));
  if (!need.needed) return HostPlanView(HostVerdict::kThere, "not needed: " + need.reason);
  return PlanDrain(name, std::move(request), campaign.started_by);
}

StatusOr<campaign::PlanView> HostWork::PlanDrain(const std::string& host,
                                                 rollout::PlanRequest request,
                                                 const std::string& by) {
  DROVER_ASSIGN_OR_RETURN(const auto all, sources_.clusters());
  const std::vector<rollout::ClusterSpec> clusters = ClustersOn(host, all);
  if (clusters.empty()) return NotFound("no cluster file lists a node on it any more");
  for (const rollout::ClusterSpec& spec : clusters) {
    const Status idle = coordinator_.CheckIdle(spec.name);
    if (!idle.ok()) return HostPlanView(HostVerdict::kBusy, Message(idle));
  }
  if (sources_.check_unlisted) DROVER_RETURN_IF_ERROR(sources_.check_unlisted(host));
  DROVER_ASSIGN_OR_RETURN(auto plans, DraftDrain(coordinator_, clusters, request, by));
  campaign::PlanView view = ViewOfPlans(plans);
  const auto needed = std::ranges::find_if(
      plans, [](const auto& plan) { return IsBlockedBy(plan, rollout::kDrainCheck); });
  if (view.verdict == HostVerdict::kBlocked && !view.calms_down && needed != plans.end()) {
    // Would an approval be enough? The campaign plans again once it has one.
    const std::string why = needed->spec.name + " is unavailable meanwhile: " +
                            rollout::FindCheck(needed->checks, rollout::kDrainCheck)->evidence;
    request.accept_downtime = true;
    DROVER_ASSIGN_OR_RETURN(plans, DraftDrain(coordinator_, clusters, request, by));
    view = ViewOfPlans(plans);
    view.needs_downtime = true;
    if (view.verdict == HostVerdict::kReady) view.reason = why;
    return view;
  }
  if (view.verdict != HostVerdict::kReady || view.opens_at) return view;
  for (const rollout::Plan& plan : plans) DROVER_RETURN_IF_ERROR(sources_.plans->SavePlan(plan));
  return view;
}

campaign::PlanView HostWork::ViewOfPlans(const std::vector<rollout::Plan>& plans) {
  const std::vector<rollout::HostView> hosts = hosts_();
  Millis takes{};
  std::vector<rollout::ClusterSpec> clusters;
  for (const rollout::Plan& plan : plans) {
    clusters.push_back(plan.spec);
    takes = std::max(takes, plan.expected);
    campaign::PlanView view =
        ViewOf(std::make_shared<const rollout::Plan>(plan), plan.request, hosts);
    if (view.verdict == HostVerdict::kReady) continue;
    view.reason = plan.spec.name + ": " + view.reason;
    // The previous host may have left shards moving, which also fails H1.
    view.calms_down = std::ranges::any_of(plan.checks, [](const auto& check) {
      return check.verdict == rollout::Verdict::kBlock &&
             Declares(check, &rollout::Check::transient);
    });
    return view;
  }
  campaign::PlanView view;
  view.id = plans.front().id.str();
  view.hosts = 1;
  const Time now = clock_.Now();
  const std::optional<rollout::OpenTimes> open =
      CommonOpenTimes(clusters, plans.front().request, now);
  if (!open) return view;
  const rollout::OpenTime* next = rollout::NextOpening(*open, now, takes);
  if (next == nullptr) {
    return HostPlanView(HostVerdict::kBlocked,
                        "P40: the maintenance windows of its clusters never overlap long enough");
  }
  if (next->from > now) {
    view.opens_at = next->from;
    view.reason = "the maintenance windows of all its clusters are open from " + next->opens;
  }
  return view;
}

CampaignWork::Answer HostWork::Start(const std::string& id, const std::string& by) {
  Refusal refusal;
  const Status started = coordinator_.Start(id, by, &refusal).status();
  if (started.ok() || coordinator_.Get(id).ok()) return Read(id, false);
  if (refusal.reason == RefusalReason::kNone && MayPass(started)) {
    return {campaign::Unanswered{id, false}, kAskDrainAgain};
  }
  return {campaign::RolloutSeen{id, ViewOf(started, refusal)}};
}

CampaignWork::Answer HostWork::Ask(const campaign::AskRollout& action) {
  const auto rollouts = RolloutsOf(action.id);
  // A campaign aborts only drains that have stopped no node.
  if (!rollouts.ok() ||
      (action.asked.request == rollout::Request::kAbort && ViewOfDrain(*rollouts).touched)) {
    return Read(action.id, true);
  }
  bool accepted = false;
  for (const rollout::Rollout& rollout : *rollouts) {
    const Status status = coordinator_.Ask(rollout.id.str(), action.asked).status();
    if (MayPass(status)) return {campaign::Unanswered{action.id, true}, kAskDrainAgain};
    accepted = accepted || status.ok();
  }
  return {Read(action.id, true).event, accepted ? Millis(0) : kAskDrainAgain};
}

Status HostWork::ApproveRollouts(const campaign::Campaign& campaign, const campaign::Asked& asked,
                                 const std::function<void(const campaign::EventBody&)>& seen) {
  rollout::Asked approval{rollout::Request::kApprove, asked.by, "campaign " + campaign.id};
  approval.approved_by = asked.approved_by;
  approval.only_answers = true;
  Status first;
  for (campaign::ClusterState host : campaign.clusters) {
    if (!campaign::ApprovesRollout(campaign, asked, host)) continue;
    DROVER_ASSIGN_OR_RETURN(const auto rollouts, RolloutsOf(host.plan));
    // The campaign may not know of a denial yet.
    host.denied_by = ViewOfDrain(rollouts).denied_by;
    for (const rollout::Rollout& rollout : rollouts) {
      if (!campaign::ApprovesRollout(campaign, asked, host) || !AwaitsApproval(rollout)) continue;
      Status status =
          MayResume(rollout, clock_.Now(), coordinator_.AppliedFile(rollout.plan->spec.name));
      if (status.ok()) status = coordinator_.Ask(rollout.id.str(), approval).status();
      first.Update(status);
    }
    seen(Read(host.plan, false).event);
  }
  return first;
}

CampaignWork::Answer HostWork::Read(const std::string& id, bool answers) {
  const auto rollouts = RolloutsOf(id);
  campaign::RolloutView view;
  view.state = DrainOutcome::kNone;
  if (rollouts.ok()) {
    view = ViewOfDrain(*rollouts);
  } else if (rollouts.status().code() != StatusCode::kNotFound) {
    return {campaign::Unanswered{id, answers}, kAskDrainAgain};
  }
  if (view.state != DrainOutcome::kSucceeded) return {campaign::RolloutSeen{id, view, answers}};
  const rollout::DrainRequest& drain = *DrainOf(rollouts->front());
  const std::vector<rollout::HostView> hosts = hosts_();
  const auto host = std::ranges::find(hosts, drain.host, &rollout::HostView::name);
  if (host != hosts.end() && host->actions.contains(drain.action) &&
      host->actions.at(drain.action).conditional) {
    const auto need = sources_.need(drain.host, drain.action);
    if (need.ok() && need->needed) view.reason = "still needed afterwards: " + need->reason;
  }
  return {campaign::RolloutSeen{id, view, answers}};
}

std::string HostWork::WrongDuringSoak(const campaign::LookAtCluster& action) {
  const auto rollouts = RolloutsOf(action.plan);
  if (!rollouts.ok()) return "its rollouts cannot be read: " + Message(rollouts.status());
  for (const rollout::Rollout& rollout : *rollouts) {
    const rollout::Plan& plan = *rollout.plan;
    StatusOr<rollout::World> world = coordinator_.Observe(plan.spec.name);
    // Nodes on the wave's other hosts were restarted later.
    for (const rollout::PlannedMember& other : plan.others) {
      if (!world.ok()) break;
      for (rollout::NodeView& node : world->cluster.nodes) {
        if (node.id == other.node_id) node.uptime.reset();
      }
    }
    const std::string wrong = WrongWith(world, plan.observed_nodes, action.soaked);
    if (!wrong.empty()) return plan.spec.name + ": " + wrong;
  }
  return "";
}

StatusOr<std::vector<rollout::Rollout>> HostWork::RolloutsOf(const std::string& id) {
  DROVER_ASSIGN_OR_RETURN(const rollout::Rollout first, coordinator_.Get(id));
  std::vector<rollout::Rollout> rollouts = {first};
  for (const std::string& other : DrainOf(first)->rollouts) {
    if (other == id) continue;
    StatusOr<rollout::Rollout> found = coordinator_.Get(other);
    if (found.status().code() == StatusCode::kNotFound) continue;
    if (!found.ok()) return found.status();
    rollouts.push_back(*std::move(found));
  }
  return rollouts;
}

}  // namespace drover::driver
