#include "tests/nights/oracle.h"

#include <algorithm>

namespace drover::nights {
namespace {

// As the shipped service asks.
constexpr size_t kKeptUpgrades = 2;
constexpr Millis kLongestAge = std::chrono::days(14) + std::chrono::minutes(1);

// Whether anything in the evening could keep it from running `patch` in the morning.
bool HasObstacle(const Site& site, int patch) {
  return !site.IsHealthy() || !site.world.can_return || site.during_trial ||
         site.DefectOf(patch) != Defect::kNone ||
         std::ranges::any_of(site.world.hosts, [&site](const SimHost& host) {
           return host.file_revision != host.container_revision() ||
                  PatchOf(host.file_image()) != PatchOn(host) || site.world.DiskUse(host) >= 85 ||
                  site.DefectOf(PatchOn(host)) != Defect::kNone;
         });
}

}  // namespace

Oracle::Oracle(const Fleet& all, int stopped_at) : fleet_(all), stopped_at_(stopped_at) {
  for (const Site& site : all.sites) {
    rejected_ = std::max(rejected_, site.rejected);
    had_obstacle_ = had_obstacle_ || HasObstacle(site, all.newest_patch);
    upgrades_before_[site.world.name] = site.upgrades.size();
    for (const SimHost& host : site.world.hosts) {
      nodes_before_[host.name()] = {PatchOn(host), host.container_revision(), host.changes().stops,
                                    host.retained()};
    }
  }
}

void Oracle::Require(bool holds, const std::string& violation) {
  if (!holds) violations_.push_back(violation);
}

void Oracle::CheckExit(const Result& result) {
  const int newest = fleet_.newest_patch;
  if (result.exit != 0) {
    Require(result.exit != 9, "exit: the command was still waiting after 12 hours");
    Require(result.last_line.starts_with("failed: ") && result.last_line.size() > 30,
            "exit: no reason");
    const bool lost_its_snapshot = has_rebooted_ && result.last_line.contains("ended as PARTIAL");
    Require(stopped_at_ > 0 || !fleet_.world.registry_answers || newest <= rejected_ ||
                had_obstacle_ || lost_its_snapshot,
            "progress: the run failed without a cause");
    return;
  }
  Require(fleet_.world.registry_answers, "exit: 0 without the registry");
  for (const Site& site : fleet_.sites) {
    const std::string& name = site.world.name;
    Require(site.IsHealthy(), "exit: 0, but unhealthy: " + name);
    Require(!site.world.RefusesWrites(), "exit: 0, but not writable: " + name);
    Require(Now() - site.upgraded_at >= std::chrono::minutes(10), "watch: too short on " + name);
    for (const SimHost& host : site.world.hosts) {
      Require(PatchOn(host) == newest && PatchOf(host.file_image()) == newest,
              "exit: 0, but not current: " + host.name());
      Require(site.DefectOf(PatchOn(host)) != Defect::kCrashesSoon,
              "watch: it missed the crash of " + host.name());
    }
  }
}

void Oracle::CheckChanges(const Site& site) {
  const std::string& name = site.world.name;
  const size_t upgrades_before = upgrades_before_.at(name);
  for (const SimHost& host : site.world.hosts) {
    const NodeBefore& before = nodes_before_.at(host.name());
    Require(host.container_revision() == before.revision, "image: edits were deployed on " + name);
    Require(host.changes().stops == before.stops || site.upgrades.size() > upgrades_before ||
                PatchOn(host) < before.patch,
            "trial: a node was stopped for nothing on " + name);
  }
  for (size_t i = upgrades_before; i < site.upgrades.size(); ++i) {
    const Upgrade& upgrade = site.upgrades[i];
    const std::string what = VersionOf(upgrade.patch) + " on " + name;
    Require(upgrade.was_tried, "trial: none has passed for " + what);
    Require(upgrade.could_return, "return: there was none from " + what);
    Require(upgrade.patch > rejected_,
            "memory: a release that is not newer than a rejected one: " + what);
    Require(upgrade.patch > stopped_at_, "memory: a stopped campaign was overtaken by " + what);
  }
  Require(site.world.cluster.Documents() == site.acknowledged,
          "loss: writes are missing on " + name);
}

// Beyond the limits, a site may keep the backup of its last attempt, and its way back from a
// defect.
void Oracle::CheckDisk(const Site& site) {
  const commands::Site& world = site.world;
  const bool needs_way_back = std::ranges::any_of(world.hosts, [&site](const SimHost& host) {
    return site.DefectOf(PatchOn(host)) == Defect::kCrashesSoon;
  });
  const auto lags = [&world](const SimHost& host) {
    return PatchOn(host) != PatchOn(world.hosts.front());
  };
  const bool may_be_open =
      needs_way_back || std::ranges::any_of(world.hosts, lags) ||
      (!site.upgrades.empty() && site.DefectOf(site.upgrades.back().patch) == Defect::kFailsStart);
  const auto is_needed = [&](Time at) {
    return !site.IsHealthy() || (may_be_open && at > site.upgraded_at - std::chrono::hours(1)) ||
           needs_way_back;
  };
  const int fullest = site.IsHealthy() ? commands::kHighWatermark : commands::kFloodStage - 1;
  std::vector<rollout::SnapshotView> snapshots = world.cluster.Snapshots();
  const size_t owners =
      std::erase_if(snapshots, [](const auto& one) { return one.name == "owners"; });
  Require(owners > 0 || world.spec.snapshot.repository.empty(),
          "disk: the owner's snapshot is gone");
  Require(snapshots.size() <= kKeptUpgrades + 1, "disk: too many snapshots of " + world.name);
  for (const rollout::SnapshotView& snapshot : snapshots)
    Require(is_needed(snapshot.started_at) || Now() - snapshot.started_at <= kLongestAge,
            "disk: an old snapshot of " + world.name);
  for (const SimHost& host : world.hosts) {
    const int without_backups = world.DiskUse(host, false);
    const bool is_full_anyway = !site.IsHealthy() && without_backups >= commands::kFloodStage;
    Require(host.backups().size() <= kKeptUpgrades + 1, "disk: too many backups on " + host.name());
    Require(host.pulled().size() <= kKeptUpgrades + 2 + host.retained().size(),
            "disk: too many images on " + host.name());
    Require(
        may_be_open || is_full_anyway || world.DiskUse(host) <= std::max(fullest, without_backups),
        "disk: backups fill " + host.name());
    Require(!needs_way_back || world.hosts.size() > 1 || !host.backups().empty(),
            "disk: no way back on " + host.name());
    for (const auto& [name, backup] : host.backups()) {
      Require(is_needed(backup.at) || Now() - backup.at <= kLongestAge,
              "disk: an old backup on " + host.name());
      Require(host.VersionIn(backup.image) != nullptr,
              "disk: a backup lacks its image on " + host.name());
    }
    for (const auto& [name, data] : nodes_before_.at(host.name()).retained)
      Require(host.retained().contains(name), "disk: retained data is gone on " + host.name());
  }
}

std::vector<std::string> Oracle::Violations(const Result& result) {
  CheckExit(result);
  for (const Site& site : fleet_.sites) {
    CheckChanges(site);
    CheckDisk(site);
  }
  return violations_;
}

}  // namespace drover::nights
