#include "tests/nights/oracle.h"

#include <algorithm>

namespace drover::nights {
namespace {

// As the shipped service asks.
constexpr size_t kKeptUpgrades = 2;
constexpr Millis kLongestAge = std::chrono::days(14) + std::chrono::minutes(1);

// Whether anything in the evening could keep it from running `patch` in the morning.
bool HasObstacle(const Site& site, int patch) {
  return !IsHealthy(site) || !site.can_return || site.during_trial ||
         site.DefectOf(patch) != Defect::kNone ||
         std::ranges::any_of(site.nodes, [&site](const Node& node) {
           return node.file_settings != node.settings || node.file_patch != node.patch ||
                  site.DiskUse(node) >= 85 || site.DefectOf(node.patch) != Defect::kNone;
         });
}

}  // namespace

bool IsHealthy(const Site& site) {
  return std::ranges::all_of(site.nodes,
                             [](const Node& node) { return node.running && node.crashes == 0; });
}

Oracle::Oracle(const Fleet& all, int stopped_at)
    : fleet_(all), before_(all.sites), stopped_at_(stopped_at) {
  for (const Site& site : before_) rejected_ = std::max(rejected_, site.rejected);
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
    Require(stopped_at_ > 0 || !fleet_.registry_answers || newest <= rejected_ ||
                std::ranges::any_of(
                    before_, [newest](const Site& site) { return HasObstacle(site, newest); }),
            "progress: the run failed without a cause");
    return;
  }
  Require(fleet_.registry_answers, "exit: 0 without the registry");
  for (const Site& site : fleet_.sites) {
    Require(IsHealthy(site), "exit: 0, but unhealthy: " + site.name);
    Require(!site.RefusesWrites(), "exit: 0, but not writable: " + site.name);
    Require(Now() - site.upgraded_at >= std::chrono::minutes(10),
            "watch: too short on " + site.name);
    for (const Node& node : site.nodes) {
      Require(node.patch == newest && node.file_patch == newest,
              "exit: 0, but not current: " + node.name);
      Require(site.DefectOf(node.patch) != Defect::kCrashesSoon,
              "watch: it missed the crash of " + node.name);
    }
  }
}

void Oracle::CheckChanges(const Site& before, const Site& site) {
  for (size_t i = 0; i < site.nodes.size(); ++i) {
    Require(site.nodes[i].settings == before.nodes[i].settings,
            "image: edits were deployed on " + site.name);
    const bool was_stopped = site.nodes[i].stopped_at != before.nodes[i].stopped_at;
    Require(!was_stopped || site.upgrades.size() > before.upgrades.size() ||
                site.nodes[i].patch < before.nodes[i].patch,
            "trial: a node was stopped for nothing on " + site.name);
  }
  for (size_t i = before.upgrades.size(); i < site.upgrades.size(); ++i) {
    const Upgrade& upgrade = site.upgrades[i];
    const std::string what = VersionOf(upgrade.patch) + " on " + site.name;
    Require(upgrade.was_tried, "trial: none has passed for " + what);
    Require(upgrade.could_return, "return: there was none from " + what);
    Require(upgrade.patch > rejected_,
            "memory: a release that is not newer than a rejected one: " + what);
    Require(upgrade.patch > stopped_at_, "memory: a stopped campaign was overtaken by " + what);
  }
  Require(site.indexes == site.acknowledged, "loss: writes are missing on " + site.name);
}

// Beyond the limits, a site may keep the backup of its last attempt, and its way back from a
// defect.
void Oracle::CheckDisk(const Site& before, const Site& site) {
  const bool needs_way_back = std::ranges::any_of(site.nodes, [&site](const Node& node) {
    return site.DefectOf(node.patch) == Defect::kCrashesSoon;
  });
  const auto lags = [&site](const Node& node) { return node.patch != site.nodes.front().patch; };
  const bool may_be_open =
      needs_way_back || std::ranges::any_of(site.nodes, lags) ||
      (!site.upgrades.empty() && site.DefectOf(site.upgrades.back().patch) == Defect::kFailsStart);
  const auto is_needed = [&](Time at) {
    return !IsHealthy(site) || (may_be_open && at > site.upgraded_at - std::chrono::hours(1)) ||
           needs_way_back;
  };
  const int fullest = IsHealthy(site) ? kHighWatermark : kFloodStage - 1;
  Require(site.snapshots.contains("owners"), "disk: the owner's snapshot is gone");
  Require(site.snapshots.size() - 1 <= kKeptUpgrades + 1,
          "disk: too many snapshots of " + site.name);
  for (const auto& [name, snapshot] : site.snapshots)
    Require(name == "owners" || is_needed(snapshot.started_at) ||
                Now() - snapshot.started_at <= kLongestAge,
            "disk: an old snapshot of " + site.name);
  for (size_t i = 0; i < site.nodes.size(); ++i) {
    const Node& node = site.nodes[i];
    const bool is_full_anyway = !IsHealthy(site) && site.DiskUse(node, false) >= kFloodStage;
    Require(node.backups.size() <= kKeptUpgrades + 1, "disk: too many backups on " + node.name);
    Require(node.pulled.size() <= kKeptUpgrades + 2 + node.retained.size(),
            "disk: too many images on " + node.name);
    Require(may_be_open || is_full_anyway ||
                site.DiskUse(node) <= std::max(fullest, site.DiskUse(node, false)),
            "disk: backups fill " + node.name);
    Require(!needs_way_back || site.nodes.size() > 1 || !node.backups.empty(),
            "disk: no way back on " + node.name);
    for (const auto& [name, copy] : node.backups) {
      Require(is_needed(copy.at) || Now() - copy.at <= kLongestAge,
              "disk: an old backup on " + node.name);
      Require(copy.patch == kFirstPatch || node.pulled.contains(copy.patch),
              "disk: a backup lacks its image on " + node.name);
    }
    for (const auto& [name, copy] : before.nodes[i].retained)
      Require(node.retained.contains(name), "disk: retained data is gone on " + node.name);
  }
}

std::vector<std::string> Oracle::Violations(const Result& result) {
  CheckExit(result);
  for (size_t i = 0; i < before_.size(); ++i) {
    CheckChanges(before_[i], fleet_.sites[i]);
    CheckDisk(before_[i], fleet_.sites[i]);
  }
  return violations_;
}

}  // namespace drover::nights
