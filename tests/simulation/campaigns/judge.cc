#include "tests/simulation/campaigns/judge.h"

#include <algorithm>

#include "controller/rollout/control.h"

namespace drover::simulation {
namespace {

using rollout::Phase;
using State = campaign::RolloutView::State;

// A cluster that has stopped no member when the line stops does not begin to: it is asked to wait
// within this time.
constexpr Millis kToWait{90'000};

int HostsOf(const rollout::Plan& plan) {
  std::map<int, std::set<std::string>> batches;
  size_t most = 0;
  for (const rollout::PlannedMember& member : plan.members) {
    batches[member.batch].insert(member.host);
    most = std::max(most, batches[member.batch].size());
  }
  return static_cast<int>(most);
}

// One that has paused does not begin to work by putting back what it still owes.
bool Works(const rollout::Rollout& rollout, bool worked) {
  const bool settles = rollout::IsPausing(rollout) && !worked;
  return rollout.phase != Phase::kPlanned && rollout.phase != Phase::kPaused && !settles &&
         !rollout::HasEnded(rollout.phase);
}

}  // namespace

void CampaignJudge::Violated(const std::string& text) {
  if (violation_.empty()) violation_ = text;
}

int CampaignJudge::Find(const std::string& rollout) const {
  const auto found = plans_.find(rollout);
  return found == plans_.end() ? -1 : found->second;
}

void CampaignJudge::OnEvent(const campaign::EventBody& body) {
  if (const auto* planned = std::get_if<campaign::Planned>(&body)) {
    if (!planned->plan.id.empty()) plans_[planned->plan.id] = static_cast<int>(planned->cluster);
    if (planned->plan.verdict == campaign::PlanView::Verdict::kUnreachable && !resumed_) {
      unreachable_.insert(static_cast<int>(planned->cluster));
    }
  }
  const auto* seen = std::get_if<campaign::RolloutSeen>(&body);
  if (seen == nullptr) return;
  const int site = Find(seen->id);
  if (site < 0 || sites_[static_cast<size_t>(site)].rollout != seen->id) return;
  uint64_t& newest = sites_[static_cast<size_t>(site)].sequence;
  if (seen->rollout.sequence < newest) return;
  newest = seen->rollout.sequence;
  const State state = seen->rollout.state;
  if (state == State::kBroken || state == State::kFailed) {
    if (!accepted_.contains(site) && !skipped_.contains(site)) failures_.insert(site);
  } else if (state != State::kAborted && !seen->rollout.settles) {
    failures_.erase(site);
    accepted_.erase(site);
  }
}

void CampaignJudge::OnAsked(const campaign::Asked& asked) {
  for (int i = 0; i < static_cast<int>(sites_.size()); ++i) {
    if (SiteName(i) != asked.skip) continue;
    failures_.erase(i);
    skipped_.insert(i);
  }
  if (asked.request != campaign::Request::kResume) return;
  resumed_ = true;
  unreachable_.clear();
  if (closed_at_ || asked.retry) accepted_.merge(std::exchange(failures_, {}));
}

void CampaignJudge::OnHand(int site) { sites_[static_cast<size_t>(site)].by_hand = true; }

void CampaignJudge::OnControllerReady() {
  if (closed_at_) closed_at_ = schedule_.now();
}

void CampaignJudge::OnCampaign(const campaign::Campaign& campaign) {
  // A cluster that is retried, or whose answer came too late, does not count.
  std::erase_if(unreachable_, [&campaign](int site) {
    return campaign.clusters[static_cast<size_t>(site)].standing !=
           campaign::Standing::kUnreachable;
  });
  if (!campaign::IsClosed(campaign.phase)) {
    closed_at_.reset();
  } else if (!closed_at_) {
    closed_at_ = schedule_.now();
  }
  const bool waits =
      campaign::IsClosed(campaign.phase) || campaign.phase == campaign::Phase::kAsking;
  if (waits && !campaign::HasEnded(campaign.phase) && campaign.reason.empty()) {
    Violated("it is " + Name(campaign.phase) + " and does not say why");
  }
}

void CampaignJudge::OnAction(const campaign::Campaign& committed, const campaign::Action& action) {
  if (std::holds_alternative<campaign::PlanCluster>(action) &&
      campaign::IsClosed(committed.phase)) {
    Violated("a cluster is planned while it is " + Name(committed.phase));
  }
  const auto* start = std::get_if<campaign::StartRollout>(&action);
  if (start != nullptr && started_.insert(start->id).second) CheckStart(committed, start->id);
}

void CampaignJudge::CheckStart(const campaign::Campaign& campaign, const std::string& id) {
  const int site = Find(id);
  if (site < 0) return Violated("a rollout starts of a plan that it was never told of");
  const std::string name = SiteName(site);
  if (campaign::IsClosed(campaign.phase)) {
    Violated(name + " begins while it is " + Name(campaign.phase));
  }
  const int total = static_cast<int>(sites_.size());
  if (static_cast<int>(failures_.size()) > scenario_.limits.failed.Of(total)) {
    Violated(name + " begins after " + std::to_string(failures_.size()) + " failures");
  }
  if (static_cast<int>(unreachable_.size()) > scenario_.limits.unreachable.Of(total)) {
    Violated(name + " starts although too many clusters are unreachable");
  }
  const int wave = scenario_.sites[static_cast<size_t>(site)].wave;
  if (waves_.insert(wave).second) CheckWave(wave);
}

// The first cluster of a wave begins.
void CampaignJudge::CheckWave(int wave) {
  for (size_t i = 0; i < sites_.size(); ++i) {
    const int other = scenario_.sites[i].wave;
    const Seen& seen = sites_[i];
    if (other >= wave) continue;
    if (seen.works && !seen.by_hand) {
      Violated("wave " + std::to_string(wave + 1) + " begins while " +
               SiteName(static_cast<int>(i)) + " of an earlier one rolls");
    }
  }
}

void CampaignJudge::OnRollout(int site, const rollout::Rollout& rollout) {
  Seen& seen = sites_[static_cast<size_t>(site)];
  const std::string name = SiteName(site);
  if (seen.rollout != rollout.id.str()) {
    if (seen.works) Violated("two rollouts of " + name + " at the same time");
    seen.rollout = rollout.id.str();
    seen.works = seen.touched = false;
    seen.by_hand = rollout.plan->created_by != kStarter;
    seen.hosts = HostsOf(*rollout.plan);
  }
  const bool worked = std::exchange(seen.works, Works(rollout, seen.works));
  if (seen.works && !worked) CheckLimits(site);
  if (rollout::HasStopped(rollout) && !std::exchange(seen.touched, true)) {
    const bool late = closed_at_ && schedule_.now() > *closed_at_ + kToWait;
    if (late && !seen.by_hand) {
      Violated(name + " stops its first member " + FormatDuration(schedule_.now() - *closed_at_) +
               " after the line has stopped");
    }
  }
  if (rollout.phase != Phase::kSucceeded || !worked || rollout.plan->created_by != kStarter) return;
  const int times = ++seen.successes[rollout.plan->Target()];
  if (times > 1 && !resumed_) Violated(name + " was rolled " + std::to_string(times) + " times");
}

// One more works now. What an operator had go on himself counts for nothing.
void CampaignJudge::CheckLimits(int site) {
  if (sites_[static_cast<size_t>(site)].by_hand) return;
  const std::string& pair = scenario_.sites[static_cast<size_t>(site)].pair;
  int clusters = 0, hosts = 0;
  for (size_t i = 0; i < sites_.size(); ++i) {
    if (!sites_[i].works || sites_[i].by_hand) continue;
    ++clusters;
    hosts += sites_[i].hosts;
    if (static_cast<int>(i) == site || pair.empty() || scenario_.sites[i].pair != pair) continue;
    Violated(SiteName(site) + " and " + SiteName(static_cast<int>(i)) +
             " are worked on at the same time");
  }
  if (clusters > scenario_.limits.clusters) {
    Violated(std::to_string(clusters) + " clusters at once");
  }
  if (clusters > 1 && scenario_.limits.hosts > 0 && hosts > scenario_.limits.hosts) {
    Violated(std::to_string(hosts) + " hosts at once");
  }
}

}  // namespace drover::simulation
