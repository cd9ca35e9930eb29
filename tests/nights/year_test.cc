// 365 nights of the shipped command, with random releases, faults and owners.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <cstdlib>
#include <random>

#include "tests/nights/oracle.h"

namespace drover::nights {
namespace {

struct YearOptions {
  unsigned seed = 1;
  bool is_fleet = false;
  // To break a rule: the command gets `with` in place of `replace`, or the database is lost daily.
  std::string replace = {}, with = {};
  bool forgets = false;
  std::string rule = {};  // only its violations count
};

std::vector<Layout> LayoutsOf(const YearOptions& options) {
  const Layout first{"alpha", 1, options.seed % 2 == 0};
  if (!options.is_fleet) return {first};
  return {first, {"beta", 1, options.seed % 2 == 1}, {"gamma", 3, true}};
}

class Year {
 public:
  explicit Year(const YearOptions& options)
      : options_(options),
        random_(options.seed),
        command_(ShippedCommand(options.is_fleet ? "--all --waves 1,rest --soak 2m --at-once 1"
                                                 : "alpha")),
        fleet_(LayoutsOf(options)) {
    command_.replace(command_.find(options.replace), options.replace.size(), options.with);
  }

  // The first violation, with the nights before it; empty if there is none.
  std::string Run() {
    for (int night = 1; night <= 365; ++night) {
      Day();
      Oracle oracle(fleet_, stopped_at_);
      const Result result = Night(oracle);
      ++exits[result.exit];
      if (!options_.is_fleet || result.exit != 5) {
        stopped_at_ = 0;
      } else if (stopped_at_ == 0 && fleet_.world.registry_answers) {
        stopped_at_ = fleet_.newest_patch;
      } else {
        stopped_at_ = std::max(stopped_at_, kFirstPatch);
      }
      log_ += "night " + std::to_string(night) + ", exit " + std::to_string(result.exit) + ", " +
              result.last_line;
      for (const std::string& violation : oracle.Violations(result)) {
        if (violation.starts_with(options_.rule))
          return violation + "\n" + log_.substr(log_.size() - std::min<size_t>(log_.size(), 1500)) +
                 result.output;
      }
    }
    return "";
  }

  [[nodiscard]] size_t upgrades() const {
    return fleet_.sites.back().upgrades.size() / fleet_.sites.back().world.hosts.size();
  }

  std::map<int, int> exits;

 private:
  bool OneIn(size_t n) { return random_() % n == 0; }

  void Owner(const std::string& command) {
    log_ += "owner: " + command + ": " + drover_.Drover(command).last_line;
  }

  void Publish() {
    const int patch = fleet_.Publish();
    const auto defect = OneIn(2) ? Defect::kNone : static_cast<Defect>(1 + (random_() % 5));
    for (Site& site : fleet_.sites) {
      if (!options_.is_fleet || OneIn(2)) site.SetDefect(patch, defect);
    }
    log_ += "release " + VersionOf(patch) + ", defect " + std::to_string(static_cast<int>(defect)) +
            "\n";
  }

  void Disturb(Site& site) {
    const size_t rarity = fleet_.sites.size();
    SimHost& node = site.world.hosts[random_() % site.world.hosts.size()];
    site.clients_write = OneIn(2);
    site.world.can_return = !OneIn(10 * rarity);
    site.during_trial = nullptr;
    if (OneIn(15 * rarity)) site.during_trial = [&node] { ++node.file_revision; };
    if (OneIn(20 * rarity)) ++node.file_revision;
    if (OneIn(80 * rarity)) node.EditByHand(VersionOf(kFirstPatch));  // git reset
    if (OneIn(50 * rarity)) site.world.other_files = OneIn(2) ? 25 : 52;
  }

  // The owner leaves a rollout that has returned to Drover.
  void Tend(Site& site) {
    site.world.other_files = 2;
    for (SimHost& node : site.world.hosts) {
      node.file_revision = node.container_revision();
      node.EditByHand(VersionOf(PatchOn(node)));
      while (!node.retained().empty())
        node.RemoveLeftover(std::string(node.retained().begin()->first));
    }
    const auto open = drover_.OpenRollout(site.world.name);
    const bool has_second_thoughts = OneIn(6) && Now() - site.upgraded_at < std::chrono::days(3);
    if (open ? HasReturned(*open) && options_.replace != "--unattended"
             : site.world.hosts.size() > 1 || (site.IsHealthy() && !has_second_thoughts))
      return;
    site.during_trial = nullptr;
    Owner("rollback --yes " + site.world.name +
          (site.world.hosts.size() == 1 && !open ? " --tier 2" : ""));
    site.AcknowledgePresentDocuments();
  }

  void Day() {
    fleet_.PassDay();
    if (options_.forgets) drover_.LoseDatabase();
    if (OneIn(3)) {
      if (const std::string id = drover_.OpenCampaign(); !id.empty())
        Owner("rollout abort --yes " + id);
      stopped_at_ = 0;
      for (Site& site : fleet_.sites) Tend(site);
    }
    for (bool releases = OneIn(8); releases; releases = OneIn(5)) Publish();
    fleet_.world.SetRegistry(fleet_.world.registry_answers ? !OneIn(25) : OneIn(2));
    for (Site& site : fleet_.sites) Disturb(site);
    if (OneIn(40)) drover_.Reboot();
  }

  // The timer also runs after a boot.
  Result Night(Oracle& oracle) {
    if (OneIn(5)) {
      const bool reboots = OneIn(2);
      Result first = drover_.DroverFor(
          std::chrono::seconds(random_() % (600 * fleet_.sites.size())), command_);
      if (first.exit != 9) return first;
      log_ += reboots ? "reboot\n" : "killed\n";
      if (reboots) {
        drover_.Reboot();
        oracle.NoteReboot();
      }
    }
    return drover_.Drover(command_);
  }

  YearOptions options_;
  std::mt19937 random_;
  std::string command_, log_;
  Fleet fleet_;
  commands::Installation& drover_ = fleet_.drover;
  int stopped_at_ = 0;
};

// --gtest_random_seed replaces the seeds. With an even one, the first cluster has a repository.
void ExpectGoodYears(bool is_fleet, std::vector<int> seeds) {
  if (GTEST_FLAG_GET(random_seed) != 0) seeds = {::testing::UnitTest::GetInstance()->random_seed()};
  for (size_t i = 0; i < seeds.size(); i += DROVER_SAMPLE_STEP) {
    const int seed = seeds[i];
    SCOPED_TRACE("seed " + std::to_string(seed));
    Year year({.seed = static_cast<unsigned>(seed), .is_fleet = is_fleet});
    const std::string violation = year.Run();
    ASSERT_TRUE(violation.empty()) << violation;
    EXPECT_GE(year.upgrades(), 10U);
    EXPECT_GE(year.exits[0], 50);
    EXPECT_GE(year.exits.size(), 5U);
    std::cout << "seed " << seed << ": " << year.upgrades()
              << " upgrades; nights by exit code: " << ::testing::PrintToString(year.exits) << "\n";
  }
}

TEST(YearTest, OneCluster) { ExpectGoodYears(false, {1, 2}); }

TEST(YearTest, AFleet) { ExpectGoodYears(true, {1}); }

TEST(YearTest, TheOracleNoticesEachBrokenRule) {
  const std::vector<YearOptions> broken = {
      {.replace = "--unattended", .with = "--yes", .rule = "exit: 0, but unhealthy"},
      {.replace = "--unattended", .with = "--yes", .rule = "exit: 0, but not writable"},
      {.replace = "--unattended", .with = "--yes", .rule = "exit: 0, but not current"},
      {.replace = "--to", .with = "--offline --to", .rule = "exit: 0 without"},
      {.replace = "--to", .with = "--waive U1 --reason test --to", .rule = "image"},
      {.replace = "--to", .with = "--waive T1 --reason test --to", .rule = "trial"},
      {.replace = "--to", .with = "--waive U2 --reason test --to", .rule = "return"},
      {.replace = "--to", .with = "--min-healthy-time 5m --to", .rule = "watch"},
      {.replace = "--accept-downtime", .rule = "progress"},
      {.forgets = true, .rule = "memory"},
      {.is_fleet = true, .forgets = true, .rule = "memory: a stopped campaign"},
      {.replace = "--keep-backups 2 --max-backup-age 14d", .rule = "disk: backups fill"},
      {.seed = 2,
       .replace = "--keep-backups 2 --max-backup-age 14d",
       .with = "--keep-backups 9",
       .rule = "disk: too many"},
      {.seed = 2, .replace = "--max-backup-age 14d", .rule = "disk: an old"}};
  for (size_t i = 0; i < broken.size(); i += DROVER_SAMPLE_STEP)
    EXPECT_THAT(Year(broken[i]).Run(), ::testing::StartsWith(broken[i].rule));
}

}  // namespace
}  // namespace drover::nights
