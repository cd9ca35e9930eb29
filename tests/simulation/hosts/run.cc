#include "tests/simulation/hosts/run.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <set>

#include "common/base/words.h"
#include "controller/rollout/drain/drain_peers.h"
#include "controller/rollout/holds.h"
#include "tests/simulation/hosts/controller.h"
#include "tests/simulation/run.h"

namespace drover::simulation {
namespace {

constexpr Millis kPlaybookPolls{2'000};
constexpr Millis kOperatorHelps{30'000};
constexpr Millis kLongestHostRun = std::chrono::hours(3);
// Faults and playbooks have begun, and the hold of a killed one has expired.
constexpr Millis kQuietFrom{400'000};

class HostRun {
 public:
  HostRun(const HostScenario& scenario, bool with_history)
      : scenario_(scenario),
        with_history_(with_history),
        schedule_(FromUnixMillis(1'700'000'000'000)),
        random_(scenario.seed),
        sites_(MakeSites()),
        store_(store::OpenStore(store::kInMemory).value()),
        controller_(
            {schedule_, random_, sites_, machines_, [this](const std::string& line) { Tell(line); },
             [this](const auto& rollout, const auto& action) { Judge(rollout, action); }},
            *store_) {
    for (int i = 0; i < scenario.machines(); ++i) {
      machines_.emplace_back(schedule_, scenario, i, sites_);
    }
  }

  HostOutcome Run();

 private:
  Sites MakeSites();
  void Tell(const std::string& line);
  void Violated(const std::string& text);
  std::string Violation() const;
  Machine& MachineOf(const rollout::Rollout& rollout);
  std::vector<rollout::Rollout> OpenRollouts() const;
  void Ask(const rollout::Rollout& rollout, rollout::Request request);

  void Arrange(const CampaignFault& fault);
  void Strike(const CampaignFault& fault);
  void BeginCampaign();
  void Drain(const Playbook& playbook);
  void AwaitDrained(const Playbook& playbook, const std::vector<std::string>& ids);
  void Work(const Playbook& playbook, const std::string& id);
  void Help();

  void Judge(const rollout::Rollout& rollout, const rollout::Action& action);
  void CheckExpired(const std::string& id);
  void CheckEnd();

  const HostScenario& scenario_;
  const bool with_history_;
  Schedule schedule_;
  Random random_;
  HostOutcome outcome_;
  Sites sites_;
  std::deque<Machine> machines_;
  std::unique_ptr<store::Store> store_;
  HostController controller_;
  // Drains, by their first rollout: those that a playbook relies on, and those that a person has
  // asked to end.
  std::set<std::string> relied_on_, ended_by_hand_;
};

Sites HostRun::MakeSites() {
  CampaignScenario layout;
  layout.restart = layout.shared_hosts = true;
  for (int i = 0; i < scenario_.clusters; ++i) {
    SiteSetup& setup = layout.sites.emplace_back();
    setup.members = 3;
    for (int k = 0; k < 3; ++k) {
      setup.hosts.push_back(MachineName((2 * i + k) % scenario_.machines()));
    }
  }
  Sites sites;
  for (int i = 0; i < scenario_.clusters; ++i) {
    sites.push_back(std::make_unique<Site>(schedule_, random_, layout, i,
                                           [this](const std::string& line) { Tell(line); }));
  }
  return sites;
}

void HostRun::Tell(const std::string& line) {
  if (!with_history_) return;
  outcome_.history.push_back(std::to_string(schedule_.elapsed().count()) + " ms  " + line);
}

void HostRun::Violated(const std::string& text) {
  if (outcome_.violation.empty()) outcome_.violation = text;
}

std::string HostRun::Violation() const {
  for (const auto& site : sites_) {
    const std::string& violation = site->promises().violation();
    if (!violation.empty()) return site->name() + ": " + violation;
  }
  for (const Machine& machine : machines_) {
    if (!machine.violation().empty()) return machine.violation();
  }
  return outcome_.violation;
}

Machine& HostRun::MachineOf(const rollout::Rollout& rollout) {
  return *std::ranges::find(machines_, DrainOf(rollout)->host, &Machine::name);
}

std::vector<rollout::Rollout> HostRun::OpenRollouts() const {
  std::vector<rollout::Rollout> open;
  for (const auto& [id, rollout] : controller_.rollouts()) {
    if (!HasEnded(rollout.phase)) open.push_back(rollout);
  }
  return open;
}

void HostRun::Ask(const rollout::Rollout& rollout, rollout::Request request) {
  if (request != rollout::Request::kPause) ended_by_hand_.insert(DrainOf(rollout)->rollouts[0]);
  controller_.Ask(rollout.id.str(), request);
}

void HostRun::Arrange(const CampaignFault& fault) {
  const int n = fault.fault.count;
  if (fault.fault.kind == FaultKind::kControllerDiesBeforeCommit) {
    return fault.at_campaign ? controller_.campaign_store().DieBeforeCommit(n)
                             : controller_.rollout_store().DieBeforeCommit(n);
  }
  if (fault.fault.kind == FaultKind::kControllerDiesAfterCommit) {
    return fault.at_campaign ? controller_.campaign_store().DieAfterCommit(n)
                             : controller_.rollout_store().DieAfterCommit(n);
  }
  schedule_.After(fault.fault.at, [this, fault] { Strike(fault); });
}

void HostRun::Strike(const CampaignFault& fault) {
  Tell("fault: " + SiteName(fault.site) + " " + Describe(fault.fault));
  Site& site = *sites_[static_cast<size_t>(fault.site)];
  const std::map<FaultKind, rollout::Request> requests = {
      {FaultKind::kPause, rollout::Request::kPause},
      {FaultKind::kResume, rollout::Request::kResume},
      {FaultKind::kAbort, rollout::Request::kAbort}};
  if (const auto request = requests.find(fault.fault.kind); request != requests.end()) {
    for (const rollout::Rollout& rollout : OpenRollouts()) {
      if (rollout.plan->spec.name == site.name()) Ask(rollout, request->second);
    }
  } else if (fault.fault.kind == FaultKind::kControllerDies) {
    controller_.Die();
  } else if (fault.fault.kind == FaultKind::kCommitsFail) {
    controller_.rollout_store().SetFull(true);
    schedule_.After(fault.fault.lasts, [this] { controller_.rollout_store().SetFull(false); });
  } else if (fault.fault.kind == FaultKind::kHostReboots) {
    const std::string& name = site.spec().members[static_cast<size_t>(fault.fault.host)].host;
    std::ranges::find(machines_, name, &Machine::name)->Reboot();
  } else {
    site.Begin(fault.fault);
    if (fault.fault.lasts > Millis(0)) {
      schedule_.After(fault.fault.lasts, [&site, fault] { site.End(fault.fault); });
    }
  }
}

void HostRun::BeginCampaign() {
  if (!controller_.campaign().id.empty()) return;
  campaign::Campaign wanted;
  wanted.id = NextRolloutId();
  wanted.wanted.kind = rollout::Kind::kRestart;
  wanted.wanted.drain = rollout::DrainRequest{.action = scenario_.action, .always = true};
  wanted.waves = {{.name = "all"}};
  wanted.limits.clusters = scenario_.at_once;
  // Without `apart` labels, so that the hosts compete for their clusters.
  for (const Machine& machine : machines_) wanted.clusters.push_back({.name = machine.name()});
  if (scenario_.campaign_machines > 0) {
    wanted.clusters.resize(static_cast<size_t>(scenario_.campaign_machines));
  }
  controller_.Begin(wanted);
  schedule_.After(kPlaybookPolls, [this] { BeginCampaign(); });
}

void HostRun::Drain(const Playbook& playbook) {
  if (schedule_.elapsed() > kQuietFrom / 2) return;
  const std::vector<std::string> ids = controller_.Drain(MachineName(playbook.machine));
  if (ids.empty()) return schedule_.After(5 * kPlaybookPolls, [=, this] { Drain(playbook); });
  AwaitDrained(playbook, ids);
}

void HostRun::AwaitDrained(const Playbook& playbook, const std::vector<std::string>& ids) {
  const auto& all = controller_.rollouts();
  const auto is_drained = [&all](const std::string& id) {
    return all.contains(id) && all.at(id).phase == rollout::Phase::kRolling &&
           all.at(id).drain.stage == rollout::DrainStage::kDrained;
  };
  if (std::ranges::all_of(ids, is_drained)) return Work(playbook, ids.front());
  if (HasEnded(all.at(ids.front()).phase)) return;
  schedule_.After(kPlaybookPolls, [=, this] { AwaitDrained(playbook, ids); });
}

void HostRun::Work(const Playbook& playbook, const std::string& id) {
  Machine& machine = machines_[static_cast<size_t>(playbook.machine)];
  Tell(machine.name() + " is drained");
  ++outcome_.drained;
  relied_on_.insert(id);
  const bool disturbed = machine.disturbed_at() > controller_.rollouts().at(id).started_at;
  if (!machine.RunningNode().empty() && !disturbed) {
    Violated("3: " + machine.name() + " counts as drained while " + machine.RunningNode() +
             " runs");
  }
  if (playbook.reboots && !disturbed) machine.Reboot();
  schedule_.After(2 * kSimulatedHold, [this, id] { CheckExpired(id); });
  if (playbook.killed) return;
  schedule_.After(playbook.works, [this, id] {
    Ask(rollout::Rollout(controller_.rollouts().at(id)), rollout::Request::kUndrain);
  });
}

void HostRun::CheckExpired(const std::string& id) {
  if (ended_by_hand_.contains(id)) return;
  ++outcome_.expired;
  for (const std::string& each : DrainOf(controller_.rollouts().at(id))->rollouts) {
    const rollout::Rollout& rollout = controller_.rollouts().at(each);
    if (!HoldsNodes(rollout) || rollout.holds.empty()) {
      Violated("rollout " + each + " does not hold its nodes and pause after its hold has expired");
    }
  }
}

// The operator ends holds, resumes what is paused, and gives up on machines that are gone.
void HostRun::Help() {
  for (const auto& site : sites_) site->Heal();
  const std::vector<rollout::Rollout> open = OpenRollouts();
  for (const rollout::Rollout& rollout : open) {
    const bool paused = rollout.phase == rollout::Phase::kPaused;
    const auto lacks_node = [&](const rollout::MemberSpec& member) {
      return std::ranges::find(machines_, member.host, &Machine::name)->is_gone();
    };
    if (paused && std::ranges::any_of(rollout.plan->spec.members, lacks_node)) {
      Ask(rollout, rollout::Request::kAbort);
    } else if (paused) {
      Ask(rollout, HoldsNodes(rollout) ? rollout::Request::kUndrain : rollout::Request::kResume);
    }
  }
  const auto awaits_campaign = [](const rollout::Rollout& rollout) {
    return HasHold(rollout, rollout::PauseCause::kCampaign);
  };
  if (std::ranges::all_of(open, awaits_campaign) &&
      controller_.campaign().phase == campaign::Phase::kStopped) {
    controller_.AskCampaign(campaign::Request::kResume);
  }
  schedule_.After(kOperatorHelps, [this] { Help(); });
}

void HostRun::Judge(const rollout::Rollout& rollout, const rollout::Action& action) {
  const auto* start = std::get_if<rollout::StartOperation>(&action);
  if (start == nullptr) return;
  const std::string& drain = DrainOf(rollout)->rollouts.front();
  if (std::holds_alternative<rollout::UpService>(start->order.verb) &&
      !ended_by_hand_.contains(drain)) {
    if (relied_on_.contains(drain)) Violated(start->order.id.str() + " ends a hold unasked");
    // A reboot that something else has caused looks like the action's.
    const bool other_reboot = std::ranges::any_of(scenario_.faults, [](const auto& one) {
      return one.fault.kind == FaultKind::kHostReboots;
    });
    const Machine& machine = MachineOf(rollout);
    const bool ran = controller_.rollouts().at(drain).drain.action != rollout::ActionState::kNotRun;
    if (ran && !other_reboot && (machine.action_is_running() || !machine.action_worked())) {
      Violated(start->order.id.str() + " starts a node although the action has not succeeded");
    }
  }
  if (!std::holds_alternative<rollout::StopService>(start->order.verb)) return;
  for (const rollout::Rollout& other : OpenRollouts()) {
    if (other.id != rollout.id && other.plan->spec.name == rollout.plan->spec.name) {
      Violated("3: two drains work on " + other.plan->spec.name);
    }
  }
}

void HostRun::CheckEnd() {
  const bool any_gone = std::ranges::any_of(machines_, &Machine::is_gone);
  for (const auto& site : sites_) {
    if (site->cluster().settings != site->promises().settings_before()) {
      Violated("6: the settings of " + site->name() + " are not restored");
    }
    for (const auto& host : site->around().hosts) {
      if (host->made_again()) Violated(site->name() + "/" + host->node() + " was recreated");
      if (host->stopped_by_verb() &&
          !site->promises().Exempt(Exemption::kDrainFaults,
                                   any_gone || !scenario_.faults.empty())) {
        Violated(site->name() + "/" + host->node() + " is left stopped");
      }
    }
  }
  for (size_t i = 0; i < controller_.campaign().clusters.size(); ++i) {
    outcome_.actions += machines_[i].actions();
    if (controller_.campaign().clusters[i].standing == campaign::Standing::kDone &&
        machines_[i].actions() != 1) {
      Violated(machines_[i].name() + " counts as done without its action");
    }
  }
}

HostOutcome HostRun::Run() {
  for (const CampaignFault& fault : scenario_.faults) Arrange(fault);
  controller_.Start();
  for (const Playbook& playbook : scenario_.playbooks) {
    schedule_.After(playbook.at, [this, playbook] { Drain(playbook); });
  }
  if (!scenario_.action.empty()) schedule_.After(kPlaybookPolls, [this] { BeginCampaign(); });
  schedule_.After(kQuietFrom, [this] { Help(); });
  const auto is_over = [this] {
    const auto has_ended = [](const auto& entry) { return HasEnded(entry.second.phase); };
    return schedule_.elapsed() > kQuietFrom &&
           (scenario_.action.empty() || HasEnded(controller_.campaign().phase)) &&
           std::ranges::all_of(controller_.rollouts(), has_ended);
  };
  while (Violation().empty() && !is_over()) {
    if (schedule_.elapsed() > kLongestHostRun) Violated("the maintenance does not come to an end");
    schedule_.RunNext();
    RecordOutages(sites_, controller_.alive() && !controller_.rollout_store().failing());
  }
  if (Violation().empty()) CheckEnd();
  outcome_.violation = Violation();
  outcome_.exemptions = ExemptionsOf(sites_);
  outcome_.commits = controller_.rollout_store().commits();
  outcome_.campaign = controller_.campaign();
  return outcome_;
}

}  // namespace

HostOutcome SimulateHosts(const HostScenario& scenario, bool with_history) {
  return HostRun(scenario, with_history).Run();
}

std::string Report(const HostScenario& scenario) {
  const HostOutcome outcome = SimulateHosts(scenario, true);
  return Joined(outcome.history, "\n") + "\nbroken: " + outcome.violation + "\n";
}

}  // namespace drover::simulation
