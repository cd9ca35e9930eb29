#include "tests/simulation/campaigns/site.h"

#include <algorithm>

#include "controller/driver/open_times.h"
#include "tests/simulation/run.h"
#include "tests/simulation/world_faults.h"

namespace drover::simulation {
namespace {

SimCluster::Size SizeOf(const SiteSetup& setup) {
  SimCluster::Size size;
  size.nodes = size.managers = setup.members;
  return size;
}

}  // namespace

Site::Site(Schedule& schedule, Random& random, const CampaignScenario& scenario, int number,
           const Tell& tell)
    : name_(SiteName(number)),
      random_(random),
      cluster_(schedule, random, SizeOf(scenario.sites[static_cast<size_t>(number)]), kOldVersion,
               false),
      promises_(schedule, cluster_),
      rest_(schedule, random, cluster_),
      network_(schedule, random),
      around_{
          schedule,  random,
          cluster_,  rest_,
          network_,  hosts_,
          promises_, [tell, name = name_](const std::string& line) { tell(name + " " + line); }} {
  Scenario alone;
  alone.members = scenario.sites[static_cast<size_t>(number)].members;
  spec_ = SpecOf(alone);
  spec_.name = name_;
  const SiteSetup& setup = scenario.sites[static_cast<size_t>(number)];
  spec_.rules.min_healthy_time = Millis(0);
  if (!setup.pause_after.empty()) spec_.rules.pause_after = {setup.pause_after};
  if (setup.closed_for > 0) {
    spec_.windows = {
        {{0, 1, 2, 3, 4, 5, 6}, setup.closed_from + setup.closed_for, setup.closed_from, "UTC"}};
    open_times_ = driver::OpenTimesOf(spec_.windows, schedule.now());
  }
  for (rollout::MemberSpec& member : spec_.members) {
    member.project = name_;
    if (!scenario.shared_hosts) member.host = name_ + "-" + member.host;
    if (!setup.hosts.empty()) member.host = setup.hosts[hosts_.size()];
    AddHost(static_cast<int>(hosts_.size()), member.host);
  }
  if (scenario.restart) promises_.ForbidImages();
  if (alone.members == 1) promises_.AcceptDowntimeOf("os-1");
}

void Site::AddHost(int i, const std::string& name) {
  hosts_.push_back(
      std::make_unique<SimHost>(around_.schedule, around_.random, cluster_, promises_, i));
  hosts_.back()->Rename(name, name_);
  agents_.push_back(std::make_unique<SimAgent>(
      around_.schedule, around_.random, *hosts_.back(),
      [this, i](const OperationId& id, const rollout::OperationEnd& end) {
        network_.SendEnd(i, id, end);
      },
      [this, i] {
        around_.tell("the agent of " + hosts_[static_cast<size_t>(i)]->name() + " dies");
        network_.OnAgentDied(i);
      }));
  network_.Add(*hosts_.back(), *agents_.back());
}

void Site::Arm(const Fault& fault) {
  SimAgent& agent = *agents_[static_cast<size_t>(fault.host)];
  if (fault.kind == FaultKind::kAgentDiesBeforeWrite) agent.DieBeforeWrite(fault.count);
  if (fault.kind == FaultKind::kAgentDiesAfterWrite) agent.DieAfterWrite(fault.count);
}

void Site::Begin(const Fault& fault) {
  BeginFault(around_, *agents_[static_cast<size_t>(fault.host)], fault);
}

void Site::End(const Fault& fault) { EndFault(around_, fault); }

void Site::Heal() {
  for (auto& host : hosts_) host->Heal();
}

void Site::StartByHand() {
  for (auto& host : hosts_) host->StartByHand();
}

void Site::OnRollout(const std::string& version) {
  for (auto& host : hosts_) host->Settle();
  promises_.OnNextRollout(version);
}

bool Site::IsDown(const std::string& node) const {
  return std::any_of(hosts_.begin(), hosts_.end(), [&node](const auto& host) {
    return host->node() == node && host->stopped_by_verb();
  });
}

bool Site::Runs(const std::string& version) const {
  const std::string image = std::string(kRepository) + ":" + version;
  return std::all_of(hosts_.begin(), hosts_.end(), [&](const auto& host) {
    return host->file_image() == image && host->Container().image_id == "sha256:" + version;
  });
}

bool Site::Answers() {
  if (!cluster_.HasManager()) return false;
  const bool troubled = rest_.calls_fail || rest_.replies_lost || rest_.calls_late;
  return !troubled || random_.Chance(50);
}

void RecordOutages(const Sites& sites, bool controller_works) {
  for (const auto& site : sites) RecordOutages(site->around(), controller_works);
}

Exemptions ExemptionsOf(const Sites& sites) {
  Exemptions all;
  for (const auto& site : sites) {
    const Exemptions& used = site->promises().exemptions();
    all.insert(used.begin(), used.end());
  }
  return all;
}

}  // namespace drover::simulation
