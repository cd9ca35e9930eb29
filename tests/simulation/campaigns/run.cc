#include "tests/simulation/campaigns/run.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controller/rollout/control.h"
#include "tests/simulation/campaigns/controller.h"
#include "tests/simulation/campaigns/operator.h"
#include "tests/simulation/run.h"

namespace drover::simulation {
namespace {

using campaign::Phase;
using campaign::Standing;

constexpr Millis kOperatorLooks{20'000};
constexpr Millis kLongest{24 * 3'600'000};
constexpr Millis kAfterwards{120'000};  // what was started at the end has come up
constexpr int kMostEvents = 1'000'000;

class CampaignRun {
 public:
  CampaignRun(const CampaignScenario& scenario, bool with_history)
      : scenario_(scenario),
        with_history_(with_history),
        schedule_(FromUnixMillis(1'700'000'000'000)),
        random_(scenario.seed),
        sites_(MakeSites()),
        judge_(schedule_, scenario),
        gates_(schedule_, scenario, sites_, judge_),
        controller_({schedule_, random_, sites_, judge_, gates_,
                     [this](const std::string& line) { Tell(line); }, [this] { return Check(); }},
                    StoreFor({})),
        operator_([this]() -> FleetController& { return Dialed(); }, sites_, random_) {}

  CampaignOutcome Run();

 private:
  Sites MakeSites();
  void StartStandbys();
  FleetController& Member(size_t index) { return index == 0 ? controller_ : *others_[index - 1]; }
  FleetController& Newest() { return Member(group_ ? group_->Newest() : 0); }
  // The one that an operator reaches.
  FleetController& Dialed() { return Member(group_ ? group_->Dial().value_or(0) : 0); }
  void Tell(const std::string& line);
  std::string Check() const;
  campaign::Campaign Wanted() const;
  void ScheduleFaults();
  void Arrange(const CampaignFault& fault);
  void Begin(const CampaignFault& fault);
  void Begin(const Incident& incident);
  void End(const CampaignFault& fault);
  void Calm();
  void OperatorStarts();
  void OperatorLooks();
  std::string Violation() const;
  void CheckHosts();
  void CheckEnd();
  void CheckCluster(int site, const campaign::ClusterState& cluster);

  const campaign::Campaign& campaign() const { return controller_.campaign(); }
  bool Ended() const { return campaign::HasEnded(campaign().phase); }

  const CampaignScenario& scenario_;
  const bool with_history_;
  Schedule schedule_;
  Random random_;
  Sites sites_;
  CampaignJudge judge_;
  GateChecker gates_;
  FleetController controller_;
  std::unique_ptr<ControllerGroup> group_;  // with standbys
  std::vector<std::unique_ptr<FleetController>> others_;
  CampaignOperator operator_;
  Millis calm_at_{30'000};
  bool calm_ = false;
  // Members that were not in their cluster before their rollout turned to them; by site.
  std::set<std::pair<int, std::string>> fallen_;
  CampaignOutcome outcome_;
};

Sites CampaignRun::MakeSites() {
  Sites sites;
  for (int i = 0; i < static_cast<int>(scenario_.sites.size()); ++i) {
    sites.push_back(std::make_unique<Site>(schedule_, random_, scenario_, i,
                                           [this](const std::string& line) { Tell(line); }));
  }
  return sites;
}

void CampaignRun::StartStandbys() {
  group_ = std::make_unique<ControllerGroup>(LeaseWorld{
      schedule_, random_, scenario_.standbys, [this](const std::string& line) { Tell(line); },
      [this](const std::string& text) { judge_.Violated(text); }});
  for (size_t i = 0; i < static_cast<size_t>(scenario_.standbys.controllers); ++i) {
    if (i > 0) others_.push_back(std::make_unique<FleetController>(&controller_));
    Member(i).RunOn(group_->Add(Member(i)));
  }
  for (size_t site = 0; site < sites_.size(); ++site) {
    sites_[site]->network().FindControllerWith([this, site] {
      const std::optional<size_t> leader = group_->Dial();
      return leader ? Member(*leader).port(site) : nullptr;
    });
  }
  group_->on_hold = [this](const auto& write) { return controller_.WithCommand(write); };
  group_->Start();
  calm_at_ = std::max(calm_at_, group_->ArmFaults());
}

void CampaignRun::Tell(const std::string& line) {
  if (!with_history_) return;
  outcome_.history.push_back(std::to_string(schedule_.elapsed().count()) + " ms  " + line);
}

std::string CampaignRun::Check() const {
  const Millis now = schedule_.elapsed();
  const bool no = now >= scenario_.no_from && now < scenario_.no_from + scenario_.no_for;
  return no ? "it answered 503" : "";
}

campaign::Campaign CampaignRun::Wanted() const {
  campaign::Campaign wanted;
  wanted.id = NextRolloutId();
  wanted.waves = scenario_.waves;
  wanted.limits = scenario_.limits;
  if (scenario_.no_for > Millis(0)) wanted.check = "https://go.test/wave={wave}";
  wanted.wanted.kind = scenario_.restart ? rollout::Kind::kRestart : rollout::Kind::kUpgrade;
  if (!scenario_.restart) wanted.wanted.to_version = TargetOf(scenario_);
  wanted.wanted.follow_path = !scenario_.restart;
  if (scenario_.hops > 1) wanted.wanted.via = {kNewVersion};
  wanted.wanted.accept_no_return = !scenario_.single;
  if (scenario_.single) wanted.wanted.cluster = SiteName(0);
  wanted.wanted.accept_downtime = scenario_.accept_downtime;
  for (size_t i = 0; i < scenario_.sites.size(); ++i) {
    campaign::ClusterState cluster;
    cluster.name = SiteName(static_cast<int>(i));
    cluster.wave = scenario_.sites[i].wave;
    if (!scenario_.sites[i].pair.empty()) cluster.apart = {"pair=" + scenario_.sites[i].pair};
    wanted.clusters.push_back(std::move(cluster));
  }
  return wanted;
}

void CampaignRun::ScheduleFaults() {
  for (const CampaignFault& fault : scenario_.faults) Arrange(fault);
  for (const Move& move : scenario_.moves) {
    calm_at_ = std::max(calm_at_, move.at + Millis(1'000));
    schedule_.After(move.at, [this, move] {
      Tell("an operator asks");
      Dialed().Ask(move.asked);
    });
  }
  for (const Incident& incident : scenario_.incidents) {
    calm_at_ = std::max(calm_at_, incident.at + incident.lasts + Millis(5'000));
    schedule_.After(incident.at, [this, incident] { Begin(incident); });
  }
  schedule_.After(calm_at_, [this] { Calm(); });
}

void CampaignRun::Arrange(const CampaignFault& fault) {
  const int n = fault.fault.count;
  switch (fault.fault.kind) {
    case FaultKind::kControllerDiesBeforeCommit:
      return fault.at_campaign ? controller_.campaigns().DieBeforeCommit(n)
                               : controller_.rollouts().DieBeforeCommit(n);
    case FaultKind::kControllerDiesAfterCommit:
      return fault.at_campaign ? controller_.campaigns().DieAfterCommit(n)
                               : controller_.rollouts().DieAfterCommit(n);
    case FaultKind::kControllerDiesBeforeAction:
      return controller_.DieBeforeAction(n);
    case FaultKind::kControllerDiesAfterAction:
      return controller_.DieAfterAction(n);
    case FaultKind::kAgentDiesBeforeWrite:
    case FaultKind::kAgentDiesAfterWrite:
      return sites_[static_cast<size_t>(fault.site)]->Arm(fault.fault);
    default:
      break;
  }
  const Millis ends = fault.fault.at + fault.fault.lasts;
  calm_at_ = std::max(calm_at_, ends + Millis(1'000));
  schedule_.After(fault.fault.at, [this, fault] {
    Tell("fault: " + SiteName(fault.site) + " " + Describe(fault.fault));
    Begin(fault);
  });
  if (fault.fault.lasts > Millis(0)) schedule_.After(ends, [this, fault] { End(fault); });
}

void CampaignRun::Begin(const CampaignFault& fault) {
  switch (fault.fault.kind) {
    case FaultKind::kControllerDies:
      return Newest().Die();
    case FaultKind::kCommitsFail:
      return Newest().SetFull(true);
    case FaultKind::kPause:
      return Dialed().AskRollout(fault.site, rollout::Request::kPause);
    case FaultKind::kResume:
      return Dialed().AskRollout(fault.site, rollout::Request::kResume);
    case FaultKind::kAbort:
      return Dialed().AskRollout(fault.site, rollout::Request::kAbort);
    case FaultKind::kApprove:
      return Dialed().AskRollout(fault.site, rollout::Request::kApprove);
    default:
      return sites_[static_cast<size_t>(fault.site)]->Begin(fault.fault);
  }
}

void CampaignRun::Begin(const Incident& incident) {
  using enum Incident::Kind;
  Site& site = *sites_[static_cast<size_t>(incident.site)];
  const rollout::Rollout& last = controller_.rollout(incident.site);
  switch (incident.kind) {
    case kJob:
      if (!last.id.str().empty() && !rollout::HasEnded(last.phase)) return;
      ++site.jobs;
      return schedule_.After(incident.lasts, [&site] { --site.jobs; });
    case kOtherRollout:
      return Dialed().StartOther(incident.site, Wanted().wanted);
    case kRed:
      site.Begin({FaultKind::kIndexRed});
      return schedule_.After(incident.lasts, [&site] { site.End({FaultKind::kIndexRed}); });
    case kControllerDown:
      return Newest().Die(incident.lasts);
    case kPause:
      return Dialed().AskRollout(incident.site, rollout::Request::kPause);
    case kResume:
      return Dialed().AskRollout(incident.site, rollout::Request::kResume);
    case kApprove:
      return Dialed().AskRollout(incident.site, rollout::Request::kApprove, true);
    case kDeny:
      return Dialed().AskRollout(incident.site, rollout::Request::kDeny);
  }
}

void CampaignRun::End(const CampaignFault& fault) {
  Tell("ends: " + SiteName(fault.site) + " " + Describe(fault.fault));
  if (fault.fault.kind == FaultKind::kCommitsFail) return Newest().SetFull(false);
  sites_[static_cast<size_t>(fault.site)]->End(fault.fault);
}

void CampaignRun::Calm() {
  Tell("calm: every fault is over");
  calm_ = true;
  for (const auto& site : sites_) site->Heal();
}

void CampaignRun::OperatorStarts() {
  if (campaign().id.empty()) Dialed().Begin(Wanted());
  if (campaign().id.empty()) schedule_.After(Millis(1'000), [this] { OperatorStarts(); });
}

// Once the faults are over, whatever waits for a person gets one.
void CampaignRun::OperatorLooks() {
  schedule_.After(kOperatorLooks, [this] { OperatorLooks(); });
  if (calm_) operator_.Act();
}

std::string CampaignRun::Violation() const {
  if (!judge_.violation().empty()) return judge_.violation();
  for (const auto& site : sites_) {
    const std::string& violation = site->promises().violation();
    if (!violation.empty()) return site->name() + ": " + violation;
  }
  return "";
}

// No rollout stops a member on a host where another cluster's is down for one. What was down before
// its turn has to come up, whoever works there.
void CampaignRun::CheckHosts() {
  std::map<std::string, std::string> down;  // host → the cluster of its member
  for (int i = 0; i < static_cast<int>(sites_.size()); ++i) {
    const rollout::Rollout& rollout = controller_.rollout(i);
    Site& site = *sites_[static_cast<size_t>(i)];
    for (size_t k = 0; k < rollout.members.size(); ++k) {
      const rollout::PlannedMember& planned = rollout.plan->members[k];
      const std::pair<int, std::string> member{i, planned.name};
      const bool works = rollout.phase == rollout::Phase::kRolling &&
                         rollout.members[k].step != rollout::MemberStep::kPending;
      if (site.cluster().HasNode(planned.name)) fallen_.erase(member);
      if (!works && !site.cluster().HasNode(planned.name)) fallen_.insert(member);
      if (!works || !site.IsDown(planned.name) || fallen_.contains(member)) continue;
      const auto [other, is_new] = down.try_emplace(planned.host, site.name());
      if (is_new) continue;
      judge_.Violated(planned.host + " has members of " + other->second + " and " + site.name() +
                      " down");
    }
  }
}

void CampaignRun::CheckCluster(int i, const campaign::ClusterState& cluster) {
  Site& site = *sites_[static_cast<size_t>(i)];
  const std::string is = cluster.name + " is " + Name(cluster.standing);
  if (!campaign::HasEnded(cluster.standing)) judge_.Violated("at the end " + is);
  if (cluster.standing == Standing::kDone && !site.Runs(TargetOf(scenario_))) {
    judge_.Violated(is + " and does not run " + TargetOf(scenario_));
  }
  const bool said = cluster.standing == Standing::kDone || !cluster.reason.empty() ||
                    campaign().phase == Phase::kAborted;
  if (!said) judge_.Violated(is + " and nobody says why");
  const rollout::Rollout& rollout = controller_.rollout(i);
  if (!rollout.id.str().empty() && !rollout::HasEnded(rollout.phase)) {
    if (HasHold(rollout, rollout::PauseCause::kCampaign))
      judge_.Violated(is + " and the finished campaign still holds its rollout");
    if (rollout.plan->created_by != kStarter) return;
  }
  // One that has paused may just be putting back what its cluster would not take before.
  const bool settles = rollout::IsPausing(rollout);
  const bool rests = rollout.id.str().empty() || settles ||
                     rollout.phase == rollout::Phase::kPaused || rollout::HasEnded(rollout.phase);
  if (!rests) judge_.Violated(is + " and its rollout is " + Name(rollout.phase));
  if (site.cluster().settings != site.promises().settings_before() ||
      !site.cluster().exclusions.empty() || !site.cluster().stopped_policies.empty()) {
    if (site.promises().MayOweCleanup(rollout)) return;
    judge_.Violated("6: at the end the settings of " + cluster.name + " are not as before");
  }
}

void CampaignRun::CheckEnd() {
  const campaign::Campaign& ended = campaign();
  for (size_t i = 0; i < sites_.size(); ++i) {
    CheckCluster(static_cast<int>(i), ended.clusters[i]);
  }
  const bool complete = std::ranges::all_of(
      sites_, [this](const auto& site) { return site->Runs(TargetOf(scenario_)); });
  if (!complete && ended.reason.empty())
    judge_.Violated("it reports success although a cluster is not at the target");
  // It waits for jobs, approvals and windows, so none of these is a reason to fail.
  const bool only_jobs = std::ranges::all_of(
      scenario_.incidents, [](const Incident& one) { return one.kind == Incident::Kind::kJob; });
  if (!scenario_.faults.empty() || !scenario_.moves.empty() || scenario_.no_for > Millis(0) ||
      !only_jobs)
    return;
  const int done = campaign::Count(ended, Standing::kDone);
  if (ended.phase == Phase::kDone && done == static_cast<int>(sites_.size())) return;
  judge_.Violated("undisturbed and " + Name(ended.phase) + " with " + std::to_string(done) +
                  " clusters done");
}

CampaignOutcome CampaignRun::Run() {
  scenario_.standbys.controllers > 0 ? StartStandbys() : controller_.Start();
  for (const auto& site : sites_) {
    for (const auto& host : site->around().hosts) site->network().Connect(host->index());
  }
  ScheduleFaults();
  schedule_.After(Millis(500), [this] { OperatorStarts(); });
  schedule_.After(kOperatorLooks, [this] { OperatorLooks(); });
  int events = 0;
  std::optional<Time> until;
  while (Violation().empty()) {
    if (Ended() && calm_ && !until) until = schedule_.now() + kAfterwards;
    if (until && schedule_.now() > *until) break;
    if (++events > kMostEvents || schedule_.elapsed() > kLongest) {
      judge_.Violated("no end: it is " + Name(campaign().phase) + " " + campaign().reason);
    }
    schedule_.RunNext();
    RecordOutages(sites_, Newest().port(0)->answers() && !Newest().rollouts().failing());
    if (scenario_.shared_hosts) CheckHosts();
  }
  if (Violation().empty()) CheckEnd();
  outcome_.violation = Violation();
  outcome_.exemptions = ExemptionsOf(sites_);
  outcome_.campaign = campaign();
  if (group_) outcome_.lease = group_->world().counts;
  outcome_.took = schedule_.elapsed();
  bool left = !outcome_.violation.empty();
  for (int i = 0; i < static_cast<int>(sites_.size()); ++i) {
    const rollout::Rollout& rollout = controller_.rollout(i);
    if (rollout.id.str().empty()) continue;
    outcome_.touched += rollout::HasStopped(rollout) ? 1 : 0;
    left = left || !rollout::HasEnded(rollout.phase);
  }
  if (left) LeaveStore();
  return std::move(outcome_);
}

// As few faults and moves as still break a promise.
CampaignScenario Shorten(CampaignScenario shortest) {
  const auto fails = [](const auto& shorter) {
    return !SimulateCampaign(shorter).violation.empty();
  };
  ShortenList(shortest, shortest.moves, fails);
  ShortenList(shortest, shortest.faults, fails);
  ShortenList(shortest, shortest.incidents, fails);
  ShortenList(shortest, shortest.standbys.faults, fails);
  ShortenList(shortest, shortest.moves, fails);
  return shortest;
}

}  // namespace

CampaignOutcome SimulateCampaign(const CampaignScenario& scenario, bool with_history) {
  return CampaignRun(scenario, with_history).Run();
}

std::string Report(const CampaignScenario& scenario) {
  const CampaignScenario shortest = Shorten(scenario);
  const CampaignOutcome outcome = SimulateCampaign(shortest, true);
  std::string text = "broken: " + outcome.violation + "\n" + Describe(shortest) + "\n";
  for (const std::string& line : outcome.history) text += "  " + line + "\n";
  return text;
}

}  // namespace drover::simulation
