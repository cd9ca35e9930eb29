#include "controller/rollout/route/route.h"

#include <algorithm>
#include <functional>

#include "common/base/printed_commands.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/route/advice.h"
#include "controller/rollout/route/descriptions.h"
#include "controller/rollout/route/image_choice.h"
#include "controller/rollout/route/next_request.h"
#include "controller/rollout/route/same_request.h"
#include "controller/rollout/route/situation.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

using Nodes = std::vector<const NodeSituation*>;

class Router {
 public:
  Router(const Situation& situation, const PlanRequest& request, const std::string& by)
      : s_(situation), open_(situation.open), request_(request), by_(by) {}

  [[nodiscard]] Route Forward() const {
    if (IsWorking()) return AwaitOpenRollout();
    if (s_.emptied) return Decide(kEmptied, s_.emptied->rollback);
    if (const auto held = Held()) return *held;
    if (IsSame() && CanResume()) return Resume();
    if (const auto gone = HostsGone()) return *gone;
    const std::string image = WorkingImage(s_, request_);
    if (!image.empty() && image != request_.image) return WithImage(image);
    const Nodes down = Where(&NodeSituation::is_down);
    if (const auto decision = ChoiceOfData(down)) return *decision;
    if (down.empty() && HasReachedTarget()) return open_ == nullptr ? Route() : Abort();
    if (CanAdopt(down, target_)) return Adopt(down);
    if (const auto restart = RestartByRepair()) return *restart;
    if (!down.empty()) return StartFirst(down, /*may_replace=*/true);
    if (s_.Oldest() != s_.Newest() && target_ > s_.Newest() && request_.kind == Kind::kUpgrade)
      return FinishFirst();
    return EndingOpen({});
  }

  [[nodiscard]] Route Back() const {
    if (IsWorking()) return AwaitOpenRollout();
    if (open_ != nullptr && open_->plan->request.drain) return *Held();
    if (IsSame() && HasOnlyToFinish() && CanResume()) return Resume();
    const Nodes down = Where(&NodeSituation::is_down);
    const bool rebuilds = s_.rollback == RollbackMethod::kReplicas || s_.upgrade == nullptr;
    if (const auto gone = HostsGone(); gone && !rebuilds) return *gone;
    if (s_.upgrade != nullptr && s_.EndedAttempt() != nullptr && down.empty())
      return {.step = RouteStep::kNone, .text = DescribeNothingToRollBack(s_)};
    if (s_.rollback != RollbackMethod::kNothingToReplace) {
      const Nodes old = StoppedOldNodes();
      if (old.empty()) return PlanRollback();
      Route route = StartFirst(old, /*may_replace=*/false);
      route.to_version = s_.upgrade->plan->from_version;
      return route;
    }
    // Its abort starts the nodes that it has stopped.
    if (open_ != nullptr && open_ == s_.upgrade) return {.is_preliminary = !down.empty()};
    if (s_.upgrade == nullptr && WasUpgradedByHand()) return PlanRollback();
    const bool has_no_upgrade = s_.upgrade == nullptr && s_.history->LastUpgrade() == nullptr;
    if (!down.empty()) {
      Route route = StartFirst(down, /*may_replace=*/false);
      if (has_no_upgrade) {
        route.text = "Drover cannot roll back: it has not upgraded " + s_.cluster +
                     ", so it has no backup of an older version. It can only start the version "
                     "that wrote the data. " +
                     route.text;
      }
      return route;
    }
    if (open_ != nullptr && open_->plan->undo) return Abort();
    if (const auto gone = HostsGone()) return *gone;
    // The plan then fails, so the command does not exit with 0.
    if (has_no_upgrade && s_.EndedAttempt() == nullptr && !s_.EndsWithRollback()) return {};
    return {.step = RouteStep::kNone, .text = DescribeNothingToRollBack(s_)};
  }

  [[nodiscard]] Route Repair() const {
    if (IsWorking()) {
      const bool is_needed = !StoppedByOthers().empty();
      return IsSame() || is_needed ? AwaitOpenRollout() : Decide(DescribeWaitOf(*open_), OpenId());
    }
    if (const auto gone = HostsGone()) return *gone;
    if (IsSame()) return CanResume() ? Resume() : EndingOpen({.step = RouteStep::kRepair});
    const Nodes failed = Where([this](const auto& node) { return HasFailedOnUpgrade(s_, node); });
    if (open_ == nullptr && failed.empty()) return {.step = RouteStep::kRepair};
    const Nodes stopped = Where([this](const NodeSituation& node) {
      const bool is_kept_down = node.progress != nullptr && AwaitsRollout(node) &&
                                node.progress->return_step != ReturnStep::kRestored &&
                                HasPlannedImages(node) &&
                                (open_->plan->StopsAll() || node.progress->failure);
      return node.is_down && !node.has_failed && !is_kept_down && !HasFailedOnUpgrade(s_, node);
    });
    if (!stopped.empty() && !Held() && s_.half_replaced == nullptr) {
      Route route = StartFirst(stopped, /*may_replace=*/false);
      route.is_preliminary = false;
      route.needs_continue = open_ != nullptr;
      return route;
    }
    if (open_ == nullptr && std::ranges::all_of(failed, &NodeSituation::may_rejoin))
      return {.step = RouteStep::kRepair,
              .to_version = failed.front()->version.value_or(Version()).ToString()};
    if (!failed.empty()) {
      return Decide(failed.front()->name + " has failed on " + failed.front()->image +
                        ", so a repair does not start that image again." +
                        OtherBuild(s_, *s_.upgrade),
                    open_ == nullptr ? s_.upgrade->id.str() : OpenId());
    }
    const bool all_serve = s_.answers && Where(&NodeSituation::is_down).empty();
    return Decide(
        (all_serve ? "Every node serves. " : "") + DescribeOpen() + OtherBuild(s_, *open_),
        OpenId());
  }

 private:
  [[nodiscard]] Nodes Where(const std::function<bool(const NodeSituation&)>& matches) const {
    Nodes nodes;
    for (const NodeSituation& node : s_.nodes) {
      if (matches(node)) nodes.push_back(&node);
    }
    return nodes;
  }

  [[nodiscard]] std::string OpenId() const { return open_->id.str(); }
  [[nodiscard]] bool IsSame() const { return open_ != nullptr && Fulfills(*open_, request_); }

  // The open rollout has stopped it, and starts it again when it continues. A failed node that has
  // returned to its previous container was left running.
  [[nodiscard]] bool AwaitsRollout(const NodeSituation& node) const {
    const MemberState* state = node.progress;
    if (state == nullptr || state->skipped || state->step == MemberStep::kDone) return false;
    return state->node.stopped() || state->closed || (state->failure && !HasReturned(*open_));
  }

  [[nodiscard]] Nodes StoppedByOthers() const {
    return Where([this](const NodeSituation& node) {
      return node.is_down && !node.has_failed && !AwaitsRollout(node);
    });
  }

  // A cleanup needs the cluster, so it never keeps a command from starting nodes: a new plan takes
  // it over. A pause after a failure comes by itself.
  [[nodiscard]] bool IsWorking() const {
    if (open_ == nullptr || open_->phase == Phase::kPaused) return false;
    const bool needs_nodes =
        (!s_.answers && !StoppedByOthers().empty()) ||
        (!IsPausing(*open_) && std::ranges::any_of(s_.nodes, &NodeSituation::has_failed));
    return !needs_nodes || !CanAsk(*open_, Request::kHandOver).ok();
  }

  [[nodiscard]] std::string DescribeOpen() const { return DescribeOpenRollout(*open_); }

  static Route Decide(std::string text, std::string choices_of = "") {
    return {
        .step = RouteStep::kDecision, .text = std::move(text), .choices_of = std::move(choices_of)};
  }

  [[nodiscard]] Route AwaitOpenRollout() const {
    const bool is_ending = open_->phase == Phase::kRestoring || PauseAsked(*open_);
    const Nodes stopped = StoppedByOthers();
    const bool is_same = IsSame();
    // The revocation of a lost host has asked for the pause, and the owner now wants to go on.
    const bool only_follows = is_ending ? open_->lost_hosts.empty()
                                        : stopped.empty() && !NeedsNewWaiver(*open_, request_);
    if (is_same && open_->phase != Phase::kRestoring && only_follows)
      return {.step = RouteStep::kAttach, .text = DescribeOpen()};
    if (open_->plan->request.drain) return *Held();
    const bool is_repair = open_->plan->request.repair;
    if (!is_same && !is_ending && !is_repair && request_.kind != Kind::kRollback &&
        !request_.repair)
      return Decide(DescribeOpen() + " It has to finish or pause first.", OpenId());
    const bool only_waits = is_ending || is_repair;
    return {.step = only_waits ? RouteStep::kAttach : RouteStep::kPause,
            .text = DescribeOpen() + " " + DescribeStates(stopped) +
                    (only_waits ? "Drover first waits for it." : "Drover first pauses it."),
            .is_preliminary = true,
            .needs_continue = true};
  }

  // No route releases these holds.
  [[nodiscard]] std::optional<Route> Held() const {
    if (open_ == nullptr) return std::nullopt;
    if (const auto& drain = open_->plan->request.drain)
      return Decide("Host " + drain->host + " is in maintenance.", OpenId());
    if (!AwaitsApproval(*open_) && !HasHold(*open_, PauseCause::kCampaign)) return std::nullopt;
    return Decide(DescribeOpen() + (AwaitsApproval(*open_) ? " It needs an approval."
                                                           : " Its campaign holds it."),
                  OpenId());
  }

  [[nodiscard]] std::optional<Route> HostsGone() const {
    if (std::ranges::all_of(s_.nodes, &NodeSituation::has_agent)) return std::nullopt;
    return Decide(DescribeLostHosts(s_));
  }

  [[nodiscard]] std::optional<Route> ChoiceOfData(const Nodes& down) const {
    if (s_.half_replaced != nullptr && !down.empty()) {
      return Decide(
          "Rollout " + s_.half_replaced->id.str() +
              " has replaced only a part of the data. Decide which data the cluster gets.",
          s_.half_replaced->id.str());
    }
    if (request_.kind == Kind::kRestart) {
      const bool is_in_upgrade = open_ != nullptr && open_->plan->ChangesVersion() &&
                                 !open_->plan->request.repair && NewImageRan(*open_);
      return is_in_upgrade ? std::optional(Decide(DescribeOpen(), OpenId())) : std::nullopt;
    }
    const Nodes newer = Where([this](const auto& node) { return node.version > target_; });
    if (!target_ || newer.empty()) return std::nullopt;
    const std::string newest = s_.Newest().value_or(Version()).ToString();
    const std::string text = newer.front()->name + " has run " + newest + ", and " +
                             request_.to_version + " cannot open its data. ";
    if (s_.RollbackReplacesData() && s_.upgrade->plan->from_version == request_.to_version)
      return Decide(text + "Only a rollback leads back.", s_.upgrade->id.str());
    if (open_ == nullptr && newer.size() == s_.nodes.size() && down.empty())
      return std::nullopt;  // for P8
    PlanRequest instead = request_;
    instead.to_version = newest;
    instead.image = ImageForNewest(s_);
    Route route = Decide(text);
    route.choices = {instead};
    return route;
  }

  [[nodiscard]] Route WithImage(const std::string& image) const {
    PlanRequest instead = request_;
    instead.image = image;
    const std::string text = "A node already has " + image + ". ";
    Route route = request_.image.empty() ? Router(s_, instead, by_).Forward()
                                         : Decide(text + request_.image + " has failed.", OpenId());
    if (!request_.image.empty()) route.choices = {instead};
    if (route.step != RouteStep::kPlan || !route.to_version.empty()) return route;
    route.text = text + route.text;
    route.image = image;
    return route;
  }

  // Whether the cluster is as the paused rollout expects it. If not, a new plan is safer.
  [[nodiscard]] bool CanResume() const {
    const auto fits = [this](const NodeSituation& node) {
      if (node.progress == nullptr) return !node.is_down;
      return !node.progress->skipped && !node.is_upgraded_again &&
             (node.has_agent || node.progress->step == MemberStep::kDone) &&
             HasPlannedImages(node) && (!node.is_down || AwaitsRollout(node));
    };
    return open_->phase == Phase::kPaused && !Held() && !s_.lacks_snapshot &&
           !NeedsNewWaiver(*open_, request_) && std::ranges::all_of(s_.nodes, fits);
  }

  [[nodiscard]] Route WithConsent(Route route) const {
    const Hold* hold = FindHold(*open_, PauseCause::kOperator);
    route.needs_continue = route.step != RouteStep::kResume || hold != nullptr || !IsClosed(*open_);
    route.needs_person = hold != nullptr && !hold->by.empty() && hold->by != by_;
    return route;
  }

  [[nodiscard]] Route Resume() const {
    const bool retries = HasHold(*open_, PauseCause::kFailure);
    const std::string& image = open_->plan->request.image;
    const std::string again = " Drover tries it again" + (image.empty() ? "" : " with " + image);
    const char* other = image.empty() || !request_.image.empty() ? "." : "; --image names another.";
    return WithConsent(
        {.step = RouteStep::kResume,
         .text = DescribeOpen() + (retries ? again + other : " Drover resumes it.")});
  }

  [[nodiscard]] Route Abort() const {
    if (OwesOpeningOrCopy(*open_)) return Decide(DescribeOpen() + kWritesNotCopied, OpenId());
    return WithConsent({.step = RouteStep::kAbort,
                        .text = DescribeOpen() + " No node needs another image, so Drover ends it.",
                        .is_preliminary = true});
  }

  [[nodiscard]] Route EndingOpen(Route route) const {
    if (open_ == nullptr) return route;
    route.text = DescribeOpen() + " The new plan ends it. " + route.text;
    return WithConsent(std::move(route));
  }

  [[nodiscard]] bool HasReachedTarget() const {
    const auto has_target = [this](const NodeSituation& node) {
      return node.version == target_ && (request_.image.empty() || node.image == request_.image);
    };
    return request_.kind == Kind::kUpgrade && s_.answers &&
           std::ranges::all_of(s_.nodes, has_target);
  }

  // A rolling upgrade needs a cluster that serves.
  [[nodiscard]] bool CanAdopt(const Nodes& down, const std::optional<Version>& target) const {
    if (!s_.first_snapshot || !target || request_.kind != Kind::kUpgrade || request_.own_backup)
      return false;
    const std::optional<Version> first = ParseVersion(s_.first_snapshot->to_version);
    return s_.answers && 2 * down.size() < s_.nodes.size() && first && target >= first &&
           IsSameMinor(*first, *target);
  }

  [[nodiscard]] Route Adopt(const Nodes& down) const {
    return EndingOpen({.text = DescribeStates(down),
                       .needs_continue = !down.empty(),
                       .to_version = request_.to_version,
                       .image = request_.image,
                       .adopt = true});
  }

  // A cluster gets no third version, except for a newer patch in place of its newest one.
  [[nodiscard]] Route FinishFirst() const {
    const std::string newest = s_.Newest().value_or(Version()).ToString();
    const Nodes done = Where([this](const auto& node) { return node.version == s_.Newest(); });
    Route route = EndingOpen({.text = "Drover first finishes the upgrade to " + newest + ". ",
                              .is_preliminary = true,
                              .needs_continue = true,
                              .to_version = newest,
                              .image = request_.from_files ? "" : done.front()->image});
    route.adopt = CanAdopt({}, s_.Newest());
    return route;
  }

  [[nodiscard]] Route StartFirst(const Nodes& nodes, bool may_replace, bool is_all = false) const {
    Route route{.step = RouteStep::kRepair, .is_preliminary = !is_all, .needs_continue = true};
    if (may_replace) route.image = Replacement(s_, request_, nodes);
    if (!route.image.empty()) {
      route.to_version = request_.kind == Kind::kRestart
                             ? s_.Newest().value_or(Version()).ToString()
                             : request_.to_version;
    }
    for (const NodeSituation* node : nodes) route.members.push_back(Place(node->member));
    route.text =
        DescribeStates(nodes) + "Drover " + (request_.repair || is_all ? "" : "first ") +
        (nodes.front()->is_stuck ? "restarts " : "starts ") +
        (nodes.size() == 1 ? nodes.front()->name : "these nodes") +
        (nodes.size() > 1 && nodes.front()->is_stuck ? " together, so search may be down" : "") +
        (route.image.empty() ? ". " : " on " + route.image + ". ");
    return EndingOpen(std::move(route));
  }

  // A rolling restart needs nodes that serve. If none does, their start is the whole restart.
  [[nodiscard]] std::optional<Route> RestartByRepair() const {
    if (request_.kind != Kind::kRestart || !request_.image.empty() || request_.from_files)
      return std::nullopt;
    const Nodes nodes = Where([this](const NodeSituation& node) {
      return node.is_down ||
             (node.is_stuck &&
              (request_.members.empty() || std::ranges::count(request_.members, node.name) > 0));
    });
    if (nodes.empty()) return std::nullopt;
    Route route =
        StartFirst(nodes, /*may_replace=*/true, /*is_all=*/nodes.size() == s_.nodes.size());
    // Several restart together, because one that rejects requests blocks the recovery of another.
    // That can take down a cluster that still serves in part.
    route.needs_continue = open_ != nullptr || !Where(&NodeSituation::is_down).empty() ||
                           (nodes.size() > 1 && nodes.size() < s_.nodes.size());
    return route;
  }

  // A new plan would replace the data again, and lose what clients have written since.
  [[nodiscard]] bool HasOnlyToFinish() const {
    return s_.half_replaced == nullptr && (!LacksSnapshotData(*open_) || IsClosed(*open_)) &&
           (!s_.RollbackReplacesData() || (open_->plan->StopsAll() && NewImageRan(*open_)));
  }

  // With them, the upgraded nodes may be rebuilt from replicas, which loses nothing.
  [[nodiscard]] Nodes StoppedOldNodes() const {
    const Plan& upgrade = *s_.upgrade->plan;
    const auto is_old = [&upgrade](const NodeSituation& node) {
      return node.version == ParseVersion(upgrade.from_version) && !node.has_failed;
    };
    const bool has_replaced_data = open_ != nullptr && open_->plan->undo && NewImageRan(*open_);
    if (upgrade.StopsAll() || s_.emptied || s_.half_replaced != nullptr || has_replaced_data ||
        2 * Where(is_old).size() <= s_.nodes.size())
      return {};
    return Where([&](const NodeSituation& node) { return node.is_down && is_old(node); });
  }

  [[nodiscard]] bool WasUpgradedByHand() const {
    const Rollout* last = s_.history->LastUpgrade();
    return s_.Oldest() != s_.Newest() ||
           (last != nullptr && s_.Newest() > ParseVersion(last->plan->from_version));
  }

  // A rollback has always ended its upgrade, its earlier attempts and a repair.
  [[nodiscard]] Route PlanRollback() const {
    const bool ends_anyway =
        open_ == nullptr || open_ == s_.upgrade || open_->plan->undo || open_->plan->request.repair;
    return ends_anyway ? Route() : EndingOpen({});
  }

  const Situation& s_;
  const Rollout* const open_;
  const PlanRequest& request_;
  const std::string& by_;
  const std::optional<Version> target_ = ParseVersion(request_.to_version);
};

Route RouteOf(const Situation& situation, const PlanRequest& request, const std::string& by) {
  // Otherwise the checks of the plan say so.
  if (!situation.lost_access.empty() && situation.open != nullptr &&
      request.kind != Kind::kRollback &&
      std::ranges::none_of(situation.nodes, &NodeSituation::is_down))
    return {.step = RouteStep::kDecision, .text = situation.lost_access};
  const Router router(situation, request, by);
  return request.repair                    ? router.Repair()
         : request.kind == Kind::kRollback ? router.Back()
                                           : router.Forward();
}

// Of going on, going back and a repair, those that need no further decision.
void AddChoices(const Situation& s, const std::string& by, Route* decision) {
  std::vector<PlanRequest> requests;
  const Rollout* subject = s.history->Find(decision->choices_of);
  if (subject != nullptr && (HasStoppedShort(*subject) || subject->phase == Phase::kRestoring) &&
      decision->choices.empty()) {
    if (const auto request = RequestToContinue(*subject->plan)) requests.push_back(*request);
  }
  if (subject != nullptr && s.upgrade != nullptr && s.rollback &&
      (requests.empty() || requests.front().kind != Kind::kRollback))
    requests.push_back(RollbackRequest(s.cluster));
  if (!s.emptied && std::ranges::any_of(s.nodes, &NodeSituation::is_down) &&
      std::ranges::none_of(requests, &PlanRequest::repair))
    requests.push_back(RepairRequest(s.cluster));
  for (const PlanRequest& request : requests) {
    const Route route = RouteOf(s, request, by);
    if (route.step != RouteStep::kDecision && route.step != RouteStep::kNone)
      decision->choices.push_back(request);
    std::ranges::copy(route.choices, std::back_inserter(decision->choices));
  }
}

}  // namespace

Route FindRoute(const Situation& situation, const PlanRequest& request, const std::string& by) {
  Route route = RouteOf(situation, request, by);
  if (route.step == RouteStep::kDecision) AddChoices(situation, by, &route);
  if (route.text.ends_with(' ')) route.text.pop_back();
  if (situation.open != nullptr) route.rollout = situation.open->id.str();
  return route;
}

}  // namespace drover::rollout
