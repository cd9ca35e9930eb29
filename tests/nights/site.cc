#include "tests/nights/site.h"

#include <algorithm>
#include <utility>

#include "common/base/files.h"
#include "tests/support/memory_store.h"

namespace drover::nights {
namespace {

using namespace std::chrono_literals;

constexpr size_t kDailyIndexes = 11;
constexpr Millis kWriteInterval = 14s;

simulation::FaultyBuild BuildWith(Defect defect) {
  using simulation::FaultKind;
  switch (defect) {
    case Defect::kFailsTrial:
      return {FaultKind::kNodeRejectsOptions, rollout::TrialOutcome::kExited};
    case Defect::kTrialTimesOut:
      return {.trial = rollout::TrialOutcome::kTimedOut};
    case Defect::kFailsStart:
      return {FaultKind::kNodeEndsAtBoot};
    case Defect::kCrashesSoon:
      return {.crashes_after = 8min};
    case Defect::kCrashesNextDay:
      return {.crashes_after = 14h};
    case Defect::kNone:
      break;
  }
  return {};
}

}  // namespace

Site::Site(commands::Site& site) : world(site) {
  simulation::SimCluster& cluster = world.cluster;
  for (const std::string& index : cluster.Indexes()) cluster.DeleteIndex(index);
  while (cluster.Indexes().size() < kDailyIndexes) RotateIndexes();
  world.on_operation = [this](SimHost& host, const auto& verb, const auto& end) {
    OnOperation(host, verb, end);
  };
}

void Site::SetDefect(int patch, Defect defect) {
  defects_[patch] = defect;
  for (SimHost& host : world.hosts) host.faulty_builds[VersionOf(patch)] = BuildWith(defect);
}

Defect Site::DefectOf(int patch) const {
  return defects_.contains(patch) ? defects_.at(patch) : Defect::kNone;
}

bool Site::IsHealthy() const {
  return std::ranges::all_of(world.hosts, [](const SimHost& host) {
    return host.running() && host.Container().restart_count == 0;
  });
}

void Site::OnOperation(SimHost& host, const rollout::Verb& verb, const rollout::OperationEnd& end) {
  NodeHistory& node = nodes_[host.name()];
  if (const auto* trial = std::get_if<rollout::TrialStart>(&verb)) {
    const bool has_passed = end.trial.outcome == rollout::TrialOutcome::kStarted;
    node.passed_trial = has_passed ? PatchOf(trial->image) : 0;
    if (during_trial) std::exchange(during_trial, nullptr)();
  }
  if (std::holds_alternative<rollout::CopyVolume>(verb)) node.backed_up_at = Now();
  const int before = std::exchange(node.patch, PatchOn(host));
  if (node.patch < before) rejected = std::max(rejected, before);
  if (node.patch <= before) return;
  upgrades.push_back({node.patch, node.passed_trial == node.patch,
                      world.can_return && node.backed_up_at > host.stopped_at()});
  upgraded_at = Now();
  const Defect defect = DefectOf(node.patch);
  if (defect == Defect::kFailsStart || defect == Defect::kFailsTrial)
    rejected = std::max(rejected, node.patch);
}

void Site::Write() {
  const std::string index = "logs-" + std::to_string(day_);
  if (const auto document = world.Write(index)) acknowledged[index].push_back(*document);
}

void Site::Tick() {
  if (Now() - written_at_ < kWriteInterval) return;
  written_at_ = Now();
  for (const SimHost& host : world.hosts) {
    if (DefectOf(PatchOn(host)) == Defect::kCrashesSoon && host.Container().restart_count > 0)
      rejected = std::max(rejected, PatchOn(host));
  }
  if (clients_write) Write();
}

void Site::RotateIndexes() {
  simulation::SimCluster& cluster = world.cluster;
  if (!cluster.HasManager()) return;
  cluster.CreateIndex("logs-" + std::to_string(++day_), static_cast<int>(world.hosts.size()) - 1);
  const std::set<std::string> indexes = cluster.Indexes();
  if (indexes.size() > kDailyIndexes) cluster.DeleteIndex(*indexes.begin());
  cluster.Write("logs-" + std::to_string(day_));
  AcknowledgePresentDocuments();
}

commands::Fleet& Fleet::AddSites(const std::vector<Layout>& layouts) {
  for (const Layout& one : layouts)
    sites.emplace_back(world.sites.emplace_back(one.name, one.nodes, one.has_repository));
  return world;
}

// Each night reads the whole history several times. With SQLite, a year would take minutes.
Fleet::Fleet(const std::vector<Layout>& layouts)
    : drover(AddSites(layouts), [] { return std::make_unique<testing::MemoryStore>(); }) {
  // A watch of ten minutes then takes few steps.
  commands::VirtualTime::Get().timer_slack = 14s;
  drover.on_step = [this] {
    for (Site& site : sites) site.Tick();
  };
  drover.Pass(1min);
  for (Site& site : sites) site.world.cluster.BeginSnapshot("backups", "owners", /*own=*/false);
  drover.Pass(1min);
}

int Fleet::Publish() {
  world.tags.insert(VersionOf(++newest_patch));
  return newest_patch;
}

void Fleet::PassDay() {
  const Time morning = Now();
  drover.PassWhileWorking(23h);
  drover.Pass(morning + 23h - Now());
  for (Site& site : sites) {
    site.Tick();
    site.RotateIndexes();
  }
  drover.Pass(1h);
}

std::string ShippedCommand(const std::string& target) {
  const std::string unit =
      ReadFile(DROVER_SOURCE_DIR "/deploy/systemd/drover-patch@.service").value();
  const size_t begin = unit.find(' ', unit.find("ExecStart="));
  std::string command = unit.substr(begin, unit.find('\n', begin) - begin);
  return command.replace(command.find("%f"), 2, target);
}

}  // namespace drover::nights
