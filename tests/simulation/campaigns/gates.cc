#include "tests/simulation/campaigns/gates.h"

#include <algorithm>
#include <utility>

#include "controller/rollout/control.h"

namespace drover::simulation {
namespace {

// The longest time between two samples, or from a decision to its effect.
constexpr Millis kGateLatency{90'000};

}  // namespace

Millis GateChecker::SoakClock() {
  if (running_ && phase_ == campaign::Phase::kSoaking)
    soak_clock_ += schedule_.now() - clock_read_at_;
  clock_read_at_ = schedule_.now();
  return soak_clock_;
}

void GateChecker::OnController(bool running) {
  SoakClock();
  running_ = running;
  if (all_paused_at_) all_paused_at_ = schedule_.now();
}

void GateChecker::OnAsked(const campaign::Asked& asked) {
  using enum campaign::Request;
  using enum campaign::Standing;
  const bool approves = asked.request == kApprove;
  if (approves && asked.cluster.empty() && asked.wave.value_or(wave_) == wave_)
    approved_waves_.insert(wave_);
  const bool releases = asked.request == kResume;
  if (releases) all_paused_at_.reset();
  if (asked.now && (asked.request == kPause || asked.request == kAbort) && !all_paused_at_) {
    all_paused_at_ = schedule_.now();
  }
  for (size_t i = 0; i < clusters_.size(); ++i) {
    ClusterFacts& cluster = clusters_[i];
    RolloutFacts& rollout = cluster.rollout;
    if (releases) rollout.campaign_limit.reset();
    cluster.skipped |= asked.skip == sites_[i]->name();
    const bool named = asked.cluster == sites_[i]->name();
    if (!approves || asked.wave || (!named && !asked.cluster.empty())) continue;
    cluster.downtime_approved |= cluster.shown == kAsking;
    if (rollout.own && rollout.paused && (named || !rollout.denied)) ++rollout.approvals;
  }
  if (asked.request == kResume && phase_ == campaign::Phase::kStopped && !asked.retry)
    waived_waves_.insert(wave_);
}

void GateChecker::OnAsked(size_t site, const rollout::Asked& asked) {
  using enum rollout::Request;
  RolloutFacts& rollout = clusters_[site].rollout;
  // The batch that is in progress may still stop its node.
  if (asked.request == kPause)
    rollout.manual_limit = rollout.stopped.size() + (rollout.paused ? 0 : 1);
  if (asked.request == kDeny) rollout.denied = true;
  if (asked.request != kResume && asked.request != kApprove) return;
  if (asked.request == kApprove ? rollout.asks : rollout.only_asks) {
    ++rollout.approvals;
    rollout.denied = false;
  }
  if (!asked.only_answers) rollout.manual_limit.reset();
  rollout.campaign_limit.reset();  // a failed batch is retried even in a paused campaign
}

void GateChecker::OnSample(size_t site) {
  const SimCluster& cluster = sites_[site]->cluster();
  Samples& samples = clusters_[site].samples;
  samples = {samples.count + 1, SoakClock(),
             cluster.HasManager() && cluster.Health().status != "red" &&
                 cluster.Nodes().size() == cluster.NodeCount()};
  if (samples.healthy) clusters_[site].healthy_in_wave = wave_;
}

void GateChecker::OnCheck(bool passed) { checks_ = {checks_.count + 1, SoakClock(), passed}; }

void GateChecker::CheckSoak(const std::string& what, const Samples& samples, Millis from) {
  const Millis soak = scenario_.waves[static_cast<size_t>(wave_)].soak;
  if (soak == Millis(0)) return;
  if (SoakClock() - from < soak || samples.count < soak / kGateLatency) {
    judge_.Violated("the soak of " + what + " counts time that was not observed");
  } else if (samples.count > 0 && !samples.healthy) {
    judge_.Violated("the soak ends although the last sample of " + what + " failed");
  } else if (samples.last - from < soak) {
    judge_.Violated("the soak ends without a sample of " + what + " after its deadline");
  }
}

void GateChecker::OnCampaign(const campaign::Campaign& campaign) {
  SoakClock();
  for (size_t i = 0; i < clusters_.size(); ++i) {
    ClusterFacts& cluster = clusters_[i];
    if (cluster.shown != campaign::Standing::kDone) cluster.healthy_in_wave = wave_;
    cluster.shown = campaign.clusters[i].standing;
    if (campaign.wave == wave_ || scenario_.sites[i].wave != wave_) continue;
    // A cluster that is reported as failed counts against the budget instead.
    if (!cluster.changed_at || cluster.shown != campaign::Standing::kDone) continue;
    CheckSoak(sites_[i]->name(), cluster.samples, *cluster.changed_at);
    if (!campaign.check.empty()) CheckSoak("the check", checks_, *cluster.changed_at);
  }
  phase_ = campaign.phase;
  wave_ = campaign.wave;
}

bool GateChecker::WindowOpen(size_t site, Time at) const {
  const SiteSetup& setup = scenario_.sites[site];
  const int64_t minute = ToUnixMillis(at) / 60'000 % 1'440;
  return minute < setup.closed_from || minute >= setup.closed_from + setup.closed_for;
}

void GateChecker::CheckStart(size_t site, Millis expected) {
  const SiteSetup& setup = scenario_.sites[site];
  const std::string starts = sites_[site]->name() + " starts ";
  if (!WindowOpen(site, schedule_.now()) ||
      !WindowOpen(site, schedule_.now() + expected - Millis(1))) {
    judge_.Violated(starts + "a rollout that does not fit into its maintenance window");
  }
  if (sites_[site]->jobs > 0) judge_.Violated(starts + "during a job");
  if (clusters_[site].skipped) judge_.Violated(starts + "although it was skipped");
  if (setup.members == 1 && !scenario_.accept_downtime && !clusters_[site].downtime_approved) {
    judge_.Violated(starts + "without an approval of its downtime");
  }
  if (setup.wave > 0 && scenario_.waves[static_cast<size_t>(setup.wave)].ask &&
      !approved_waves_.contains(setup.wave)) {
    judge_.Violated(starts + "without an approval of its wave");
  }
  bool has_canary = setup.wave == 0 || waived_waves_.contains(setup.wave - 1);
  for (size_t i = 0; i < clusters_.size(); ++i) {
    const SiteSetup& other = scenario_.sites[i];
    has_canary |= other.wave < setup.wave && clusters_[i].changed_at.has_value();
    if (other.wave < setup.wave && clusters_[i].changed_at &&
        clusters_[i].shown == campaign::Standing::kDone &&
        clusters_[i].healthy_in_wave < setup.wave)
      judge_.Violated(starts + "without a healthy sample of " + sites_[i]->name());
    if (i == site || setup.pair.empty() || other.pair != setup.pair) continue;
    if (clusters_[i].rollout.open || sites_[i]->jobs > 0)
      judge_.Violated(starts + "while its partner is busy");
  }
  if (!has_canary) judge_.Violated(starts + "although no earlier wave changed a cluster");
}

void GateChecker::OnRollout(size_t site, const rollout::Rollout& rollout) {
  ClusterFacts& cluster = clusters_[site];
  RolloutFacts& facts = cluster.rollout;
  if (facts.id != rollout.id.str()) {
    facts = {};
    facts.id = rollout.id.str();
    facts.own = rollout.plan->created_by == kStarter;
    facts.no_return = facts.own && scenario_.single && rollout.plan->Target() == kNewMajorVersion;
    if (facts.own) CheckStart(site, rollout.plan->expected);
  }
  if (facts.own && facts.open && rollout.phase == rollout::Phase::kSucceeded) {
    cluster.changed_at = SoakClock();
    cluster.samples = {};
  }
  facts.open = !rollout::HasEnded(rollout.phase);
  facts.paused = rollout.phase == rollout::Phase::kPaused;
  facts.asks = AwaitsApproval(rollout);
  facts.only_asks = facts.asks && rollout.holds.size() == 1;
}

void GateChecker::OnRecord(const rollout::Record& record) {
  if (!record.kind.starts_with("operator.") || record.kind == "operator.start") return;
  const auto by = record.fields.find("by");
  if (by != record.fields.end() && by->second == kStarter) {
    judge_.Violated(record.kind + " is recorded for the campaign's starter, who did not ask");
  }
}

void GateChecker::OnAction(size_t site, const rollout::Plan& plan,
                           const rollout::Outstanding& action) {
  const auto* operation = std::get_if<rollout::StartOperation>(&action.action);
  if (operation == nullptr || !std::holds_alternative<rollout::StopService>(operation->order.verb))
    return;
  RolloutFacts& facts = clusters_[site].rollout;
  const bool first = !std::exchange(facts.touched, true);
  // A node that is down is brought back out of turn.
  if (!sites_[site]->cluster().HasNode(plan.members.at(static_cast<size_t>(action.member)).name))
    return;
  if (first && !WindowOpen(site, schedule_.now()) &&
      !WindowOpen(site, schedule_.now() - kGateLatency)) {
    judge_.Violated(sites_[site]->name() + " stops its first node outside its maintenance window");
  }
  if (facts.stopped.insert(action.member).second) CheckStop(site);
}

void GateChecker::CheckStop(size_t site) {
  const SiteSetup& setup = scenario_.sites[site];
  RolloutFacts& rollout = clusters_[site].rollout;
  const std::string stops = sites_[site]->name() + " stops a node ";
  const size_t count = rollout.stopped.size();
  const bool rule = setup.pause_after == "start" || (setup.pause_after == "first" && count > 1);
  const bool no_return = rollout.no_return && count == static_cast<size_t>(setup.members);
  if (rollout.approvals < (rule ? 1 : 0) + (no_return ? 1 : 0))
    judge_.Violated(stops + "without an approval");
  if (count > rollout.manual_limit.value_or(count))
    judge_.Violated(stops + "although an operator paused its rollout");
  if (count > rollout.campaign_limit.value_or(count)) judge_.Violated(stops + "after --now");
  const Time now = schedule_.now();
  if (rollout.own && !campaign::HasEnded(clusters_[site].shown) && all_paused_at_ &&
      now > *all_paused_at_ + kGateLatency) {
    rollout.campaign_limit = count;
  }
}

}  // namespace drover::simulation
