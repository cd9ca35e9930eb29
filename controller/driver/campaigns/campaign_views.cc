#include "controller/driver/campaigns/campaign_views.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "common/base/words.h"
#include "controller/driver/open_times.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/windows.h"

namespace drover::driver {
namespace {

using PlanVerdict = campaign::PlanView::Verdict;
using State = campaign::RolloutView::State;

campaign::PlanView Make(PlanVerdict verdict, const std::string& reason) {
  campaign::PlanView view;
  view.verdict = verdict;
  view.reason = reason;
  return view;
}

std::vector<const rollout::CheckResult*> Blocking(const std::vector<rollout::CheckResult>& checks) {
  std::vector<const rollout::CheckResult*> blocking;
  for (const rollout::CheckResult& check : checks) {
    if (check.verdict == rollout::Verdict::kBlock) blocking.push_back(&check);
  }
  return blocking;
}

template <typename Predicate>
bool All(const std::vector<const rollout::CheckResult*>& checks, Predicate&& predicate) {
  return std::all_of(checks.begin(), checks.end(),
                     [&predicate](const auto* check) { return predicate(*check); });
}

// A plan that is made anew waits for the next maintenance window.
bool IsOutsideWindow(const std::vector<rollout::CheckResult>& checks) {
  const auto blocking = Blocking(checks);
  return !blocking.empty() &&
         All(blocking, [](const auto& check) { return check.id == rollout::kWindowCheck; });
}

// Also if it is not known whether others replicate from it.
bool IsFollowed(const rollout::Plan& plan) {
  return plan.ChangesVersion() && std::ranges::any_of(plan.checks, [](const auto& check) {
           return check.verdict != rollout::Verdict::kPass &&
                  Declares(check, &rollout::Check::last_in_wave);
         });
}

int HostsOfLargestBatch(const rollout::Plan& plan) {
  std::map<int, std::set<std::string>> hosts;
  size_t most = 0;
  for (const rollout::PlannedMember& member : plan.members) {
    std::set<std::string>& batch = hosts[member.batch];
    batch.insert(member.host);
    most = std::max(most, batch.size());
  }
  return static_cast<int>(most);
}

// Why no plan is needed, or none will do: where the cluster runs what was asked for, or newer.
std::optional<campaign::PlanView> ByVersion(const rollout::Plan& plan,
                                            const rollout::PlanRequest& wanted) {
  const auto runs = rollout::ParseVersion(plan.from_version);
  const auto target = rollout::ParseVersion(wanted.to_version);
  if (plan.request.from_files || plan.request.resolved) {
    if (!plan.ChangesNothing() || !plan.Startable()) return std::nullopt;
    return Make(PlanVerdict::kThere, Joined(plan.request.target_notes, "; "));
  }
  if (!plan.ChangesVersion() || !runs || !target || *runs < *target) return std::nullopt;
  if (*runs == *target && plan.observed_nodes < std::ssize(plan.spec.members)) {
    return Make(PlanVerdict::kBlocked,
                "only " + std::to_string(plan.observed_nodes) + " of " +
                    std::to_string(plan.spec.members.size()) +
                    " nodes are in the cluster, so the version of the others is unknown");
  }
  if (*runs == *target) return Make(PlanVerdict::kThere, "");
  return Make(PlanVerdict::kBlocked,
              "it runs " + plan.from_version + ", and nodes cannot be downgraded");
}

bool PassesNoReturn(const rollout::Plan& plan) {
  for (const rollout::Hop& hop : plan.hops) {
    for (const rollout::HopNeed& need : hop.needs) {
      if (need.kind == rollout::HopNeedKind::kNoReturn) return true;
    }
  }
  return false;
}

campaign::PlanView OfBlocked(const std::vector<const rollout::CheckResult*>& blocking,
                             bool with_remedies) {
  std::string reason;
  for (const rollout::CheckResult* check : blocking) {
    reason += (reason.empty() ? "" : "; ") + check->id + ": " + check->evidence;
    if (with_remedies && !check->remedy.empty()) reason += "; " + check->remedy;
  }
  campaign::PlanView view = Make(PlanVerdict::kBlocked, reason);
  view.calms_down =
      All(blocking, [](const auto& check) { return Declares(check, &rollout::Check::transient); });
  return view;
}

State OfFailed(rollout::Refused refused) {
  switch (refused) {
    case rollout::Refused::kNone:
      return State::kFailed;
    case rollout::Refused::kCheck:
    case rollout::Refused::kPolicy:
      return State::kRefused;
    case rollout::Refused::kStale:
      return State::kStale;
    case rollout::Refused::kHosts:
      return State::kUnreachable;
  }
  return State::kFailed;
}

State StateOf(const rollout::Rollout& rollout) {
  switch (rollout.phase) {
    case rollout::Phase::kPaused:
      return rollout::PauseCauseOf(rollout) == rollout::PauseCause::kFailure ? State::kBroken
                                                                             : State::kPaused;
    case rollout::Phase::kSucceeded:
      return State::kSucceeded;
    case rollout::Phase::kFailed:
      if (rollout.refused == rollout::Refused::kCheck && IsOutsideWindow(rollout.checks)) {
        return State::kBusy;
      }
      return OfFailed(rollout.refused);
    case rollout::Phase::kAborted:
    case rollout::Phase::kRolledBack:
      return State::kAborted;
    default:
      return State::kRuns;
  }
}

}  // namespace

std::vector<std::string> AwayHosts(const rollout::ClusterSpec& spec,
                                   const std::vector<rollout::HostView>& hosts) {
  std::set<std::string> away;
  for (const rollout::MemberSpec& member : spec.members) {
    const auto host = std::find_if(hosts.begin(), hosts.end(), [&member](const auto& one) {
      return one.known && one.name == member.host;
    });
    if (host != hosts.end() && !host->connected) away.insert(member.host);
  }
  return {away.begin(), away.end()};
}

const rollout::CheckResult* OtherRollout(const rollout::Plan& plan) {
  for (const rollout::CheckResult* check : Blocking(plan.checks)) {
    if (Declares(*check, &rollout::Check::of_other_rollout)) return check;
  }
  return nullptr;
}

bool MayNeedDowntime(const rollout::Plan& plan) {
  const auto blocking = Blocking(plan.checks);
  return !plan.request.accept_downtime && !blocking.empty() && All(blocking, [](const auto& check) {
    return Declares(check, &rollout::Check::needs_downtime);
  });
}

bool ConcernsCampaign(const rollout::Record& record) {
  return record.kind == "rollout.state" || record.kind == "member.step" ||
         record.kind.starts_with("operator.");
}

campaign::PlanView ViewOf(const StatusOr<std::shared_ptr<const rollout::Plan>>& made,
                          const rollout::PlanRequest& wanted,
                          const std::vector<rollout::HostView>& hosts) {
  if (!made.ok()) {
    // The controller's own disk is full: the plan is made later.
    const StatusCode code = made.status().code();
    if (code == StatusCode::kResourceExhausted)
      return Make(PlanVerdict::kBusy, Message(made.status()));
    const bool away = code == StatusCode::kUnavailable;
    return Make(away ? PlanVerdict::kUnreachable : PlanVerdict::kBlocked, Message(made.status()));
  }
  const rollout::Plan& plan = **made;
  const auto blocking = Blocking(plan.checks);
  // Before its version: who is there may have the new one already.
  if (const rollout::CheckResult* other = OtherRollout(plan)) {
    return Make(PlanVerdict::kBusy, other->id + ": " + other->evidence);
  }
  if (plan.observed_nodes == 0) {
    return Make(PlanVerdict::kUnreachable,
                blocking.empty() ? "the cluster reports no nodes" : blocking.front()->evidence);
  }
  if (auto view = ByVersion(plan, wanted)) return *view;
  if (const auto away = AwayHosts(plan.spec, hosts); !away.empty()) {
    return Make(PlanVerdict::kUnreachable,
                "no agent is connected on " + away.front() +
                    (away.size() == 1 ? "" : " and " + std::to_string(away.size() - 1) + " more"));
  }
  if (!blocking.empty()) {
    campaign::PlanView blocked = OfBlocked(blocking, wanted.unattended);
    const auto needs_downtime = [](const auto* check) {
      return Declares(*check, &rollout::Check::needs_downtime);
    };
    if (plan.observed_nodes == 1 && !plan.request.accept_downtime &&
        std::ranges::any_of(blocking, needs_downtime))
      blocked.reason +=
          "; to accept its downtime, abort this campaign and start it with --accept-downtime";
    return blocked;
  }
  // One cluster alone waits there for a person.
  if (PassesNoReturn(plan) && !wanted.accept_no_return && wanted.cluster.empty()) {
    return Make(PlanVerdict::kBlocked,
                "a major version upgrade has a point of no return; to accept it, abort this "
                "campaign and start it with --accept-no-return");
  }
  campaign::PlanView view = Make(PlanVerdict::kReady, "");
  view.id = plan.id.str();
  view.from = plan.from_version;
  view.hosts = HostsOfLargestBatch(plan);
  view.followed = IsFollowed(plan);
  view.needs_downtime = !plan.downtime_of.empty();
  return view;
}

void AwaitWindow(const rollout::Plan& plan, Time now, campaign::PlanView* view) {
  const rollout::CheckResult* const window = rollout::FindCheck(plan.checks, rollout::kWindowCheck);
  if (window == nullptr || window->verdict != rollout::Verdict::kWarn) return;
  if (view->verdict != PlanVerdict::kReady) return;
  const rollout::OpenTimes open = OpenTimesOf(plan.spec.windows, now);
  const rollout::OpenTime* const next = rollout::NextOpening(open, now, plan.ExpectedInWindow());
  if (next == nullptr) {
    *view = Make(PlanVerdict::kBlocked, window->id + ": " + window->evidence);
    return;
  }
  view->opens_at = std::max(next->from, now);
  view->reason = "its maintenance window opens " + next->opens;
}

campaign::RolloutView ViewOf(const rollout::Rollout& rollout, const rollout::PlanRequest& wanted) {
  campaign::RolloutView view;
  view.state = StateOf(rollout);
  view.sequence = rollout.sequence;
  view.touched = rollout::HasStopped(rollout);
  view.settles = rollout::IsPausing(rollout);
  view.ending = rollout.phase == rollout::Phase::kRestoring && !view.settles;
  for (const rollout::Hold& hold : rollout.holds) {
    using enum rollout::PauseCause;
    view.held |= hold.cause == kCampaign;
    view.operator_pause |= hold.cause == kOperator || hold.cause == kFailure;
    view.anonymous_pause |= hold.cause == kOperator && hold.by.empty();
    if (!hold.NeedsApproval()) continue;
    view.pause = HasHold(rollout, kNoReturn) ? campaign::Pause::kNoReturn : campaign::Pause::kRule;
    if (!hold.denied_by.empty()) view.denied_by = hold.denied_by;
  }
  if (view.state == State::kBusy) view.wait = campaign::Wait::kWindow;
  view.reason = rollout.reason;
  view.target = rollout.plan->Target();
  view.at_last_version =
      !rollout.plan->ChangesVersion() || rollout.plan->request.from_files ||
      view.target == wanted.to_version ||
      (rollout.plan->request.resolved && rollout.plan->request.final_version.empty());
  return view;
}

campaign::RolloutView ViewOf(const Status& refused, const Refusal& refusal) {
  campaign::RolloutView view;
  view.reason = Message(refused);
  switch (refusal.reason) {
    case RefusalReason::kCheck:
    case RefusalReason::kPolicy:
      view.state = IsOutsideWindow(refusal.checks) ? State::kBusy : State::kRefused;
      view.wait = campaign::Wait::kWindow;
      break;
    case RefusalReason::kHostsUnreachable:
      view.state = State::kUnreachable;
      break;
    case RefusalReason::kClusterBusy:
      view.state = State::kBusy;
      break;
    case RefusalReason::kStale:
    case RefusalReason::kNone:
      view.state = State::kStale;
      break;
  }
  return view;
}

std::string WrongWith(const StatusOr<rollout::World>& world, int nodes, Millis soaked) {
  if (!world.ok()) return Message(world.status());
  if (const auto& spec = world->applied_file; spec && !spec->service) {
    for (const rollout::Match& match : rollout::MatchMembers(*spec, *world)) {
      const health::NodeHealth health = rollout::HealthOf(match, *spec, *world);
      // A node that the campaign has not restarted may have crashed before it.
      const bool is_earlier = health.Serves() && health.cause != health::Cause::kDiskFull &&
                              match.service != nullptr &&
                              rollout::FactsOf(match.service->container, world->at).age > soaked;
      if (health.HasFault() && !is_earlier && health.cause != health::Cause::kHealthCheck)
        return match.Name() + " " + health.Text();
    }
  }
  if (!world->cluster_error.empty()) return world->cluster_error;
  if (world->cluster.health.status == "red") return "its health is red";
  const size_t left = world->cluster.nodes.size();
  if (left < static_cast<size_t>(nodes)) {
    return std::to_string(left) + " of " + std::to_string(nodes) + " nodes are in the cluster";
  }
  // By the node's own count: clocks of different machines are not compared.
  for (const rollout::NodeView& node : world->cluster.nodes) {
    if (node.uptime && *node.uptime < soaked) {
      return node.name + " restarted " + FormatDuration(*node.uptime) + " ago";
    }
  }
  return "";
}

}  // namespace drover::driver
