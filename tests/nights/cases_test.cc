// Single nights of `upgrade --unattended`.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/nights/site.h"

namespace drover::nights {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using namespace std::chrono_literals;

class NightTest : public ::testing::Test {
 protected:
  explicit NightTest(const std::vector<Layout>& layouts = {{"alpha", 1, false}},
                     const std::string& target = "alpha")
      : fleet_(layouts), command_(ShippedCommand(target)) {}

  void Publish(Defect defect = Defect::kNone) { site_.SetDefect(fleet_.Publish(), defect); }

  std::string Expect(int exit, const std::string& last_line, const std::string& options = "") {
    const Result result = drover_.Drover(command_ + " " + options);
    EXPECT_EQ(result.exit, exit) << result.output;
    EXPECT_THAT(result.last_line, HasSubstr(last_line));
    return result.output;
  }

  Fleet fleet_;
  std::string command_;
  Site& site_ = fleet_.sites.front();
  SimHost& node_ = site_.world.hosts.front();
  commands::Installation& drover_ = fleet_.drover;
};

TEST_F(NightTest, InstallsAPatchAndNamesTheFileToCommit) {
  Expect(0, "ok: alpha is healthy, writable and current");
  Publish();
  EXPECT_THAT(Expect(0, "ok: "), HasSubstr("commit /srv/search/docker-compose.yml"));
  EXPECT_EQ(PatchOn(node_), 2);
}

TEST_F(NightTest, RefusesPendingEditsUnlessTheyAreAccepted) {
  Publish();
  site_.during_trial = [this] { ++node_.file_revision; };
  Expect(2, "action.auto_create_index");
  Expect(2, "--waive U1");
  EXPECT_EQ(node_.stopped_at(), Time());
  Expect(0, "ok: ", "--waive U1 --reason planned");
  EXPECT_EQ(node_.container_revision(), 1);
}

TEST_F(NightTest, StopsNoNodeWithoutATrialAndAReturn) {
  Publish(Defect::kTrialTimesOut);
  Expect(2, "--waive T1");
  site_.world.can_return = false;
  Expect(2, "--waive U2");
  EXPECT_EQ(node_.stopped_at(), Time());
  Expect(0, "ok: ", "--waive U2 --waive T1 --reason known");
}

TEST_F(NightTest, NoWaiverAdmitsAnOlderAgent) {
  Publish();
  site_.world.older_agents = {node_.name()};
  Expect(2, "drover host add alpha1", "--waive U2 --waive T1 --reason known");
  EXPECT_EQ(node_.stopped_at(), Time());
  site_.world.older_agents.clear();
  Expect(0, "ok: ");
}

TEST_F(NightTest, ReportsAFileThatNamesTheOldVersionAgain) {
  Publish();
  Expect(0, "ok: ");
  node_.EditByHand(VersionOf(kFirstPatch));
  const std::string text =
      "/srv/search/docker-compose.yml:3 names 2.19.1, but 2.19.2 has written the data";
  EXPECT_THAT(Expect(2, text), Not(HasSubstr("--from-files")));
  EXPECT_THAT(drover_.Drover("status").output, HasSubstr(text));
  EXPECT_THAT(drover_.Drover("repair alpha --plan").output, HasSubstr(text));
  node_.EditByHand(VersionOf(PatchOn(node_)));
  EXPECT_THAT(drover_.Drover("status").output, Not(HasSubstr(text)));
}

TEST_F(NightTest, ReportsAFileThatIsSetBackDuringTheWatch) {
  Publish();
  const Result result = drover_.Drover(command_, [this] {
    if (PatchOn(node_) == 2 && Now() - node_.Container().started_at > 5min)
      node_.EditByHand(VersionOf(kFirstPatch));
    return true;
  });
  EXPECT_EQ(result.exit, 2) << result.output;
  EXPECT_THAT(result.last_line, HasSubstr("names 2.19.1"));
}

TEST_F(NightTest, ReportsBlockedWritesAndRemovesTheBackupThatCausesThem) {
  Publish();
  Expect(0, "ok: ");
  for (int day = 0; day < 5; ++day) fleet_.PassDay();
  site_.world.other_files = 33;
  Expect(10, "alpha refuses writes");
  Expect(0, "ok: ");
}

TEST_F(NightTest, FailsWithoutTheRegistryUnlessOfflineOrAttended) {
  fleet_.world.SetRegistry(false);
  Expect(12, "the registry does not answer");
  Expect(0, "ok: ", "--offline");
  EXPECT_EQ(drover_.Drover("upgrade alpha --to patch --yes").exit, 0);
}

TEST_F(NightTest, RollsBackACrashIfNobodyHasWritten) {
  Publish(Defect::kCrashesSoon);
  Expect(6, "rolled back to 2.19.1");
  EXPECT_EQ(PatchOn(node_), 1);
  Expect(12, "2.19.2 is held back");
  Publish();
  Expect(0, "ok: ");
}

TEST_F(NightTest, RollsBackACrashWithTheWrites) {
  site_.clients_write = true;
  Publish(Defect::kCrashesSoon);
  EXPECT_THAT(Expect(6, "rolled back"), HasSubstr("Kept every write"));
  EXPECT_EQ(site_.world.cluster.Documents(), site_.acknowledged);
}

TEST_F(NightTest, ANewSettingDoesNotHoldTheRollbackUp) {
  Publish(Defect::kCrashesSoon);
  drover_.DroverFor(2min, command_);
  site_.world.cluster.settings["search.max_buckets"] = "9";
  Expect(6, "rolled back");
}

TEST_F(NightTest, AWriteDuringTheRollbacksTrialIsKept) {
  Publish(Defect::kCrashesSoon);
  drover_.DroverFor(2min, command_);
  site_.during_trial = [this] { site_.Write(); };
  EXPECT_THAT(Expect(6, "rolled back"), HasSubstr("Kept every write"));
  EXPECT_EQ(site_.world.cluster.Documents(), site_.acknowledged);
}

TEST_F(NightTest, AWriteIsKeptAlsoWhileTheIndexesAreNotBack) {
  Publish(Defect::kCrashesSoon);
  drover_.DroverFor(2min, command_);
  site_.during_trial = [this] {
    site_.Write();
    site_.world.recovers_at = Now() + 1min;
  };
  Expect(6, "rolled back");
  EXPECT_EQ(site_.world.cluster.Documents(), site_.acknowledged);
}

TEST_F(NightTest, DoesNotRollBackAPersonsUpgrade) {
  Publish(Defect::kCrashesSoon);
  drover_.Drover("upgrade alpha --to patch --yes --accept-downtime --min-healthy-time 9m");
  Expect(5, "is paused");
}

TEST_F(NightTest, ReportsACrashOfTheNextDay) {
  Publish(Defect::kCrashesNextDay);
  Expect(0, "ok: ");
  fleet_.PassDay();
  Expect(10, "has crashed once since the upgrade");
  Expect(10, "OutOfMemoryError; next: drover rollback");
}

TEST_F(NightTest, WatchesAgainAfterAReboot) {
  Publish();
  EXPECT_EQ(drover_.DroverFor(9min, command_).exit, 9);
  drover_.Reboot();
  Expect(0, "ok: ");
  EXPECT_GE(Now() - node_.Container().started_at, 10min);
}

TEST_F(NightTest, ANewerPatchEndsARolloutThatHasReturned) {
  Publish(Defect::kFailsStart);
  Expect(5, "no write was lost");
  Publish();
  Expect(0, "ok: ");
}

TEST_F(NightTest, RefusesOptionsThatContradictIt) {
  EXPECT_EQ(drover_.Drover(command_ + " --detach").exit, 1);
  EXPECT_EQ(drover_.Drover("upgrade alpha --to patch --offline").exit, 1);
  EXPECT_THAT(drover_.Drover(ShippedCommand("omega")).last_line, HasSubstr("omega"));
}

class FleetNightTest : public NightTest {
 protected:
  FleetNightTest() : NightTest({{"alpha", 3, true}, {"beta", 1, false}}, "--all --waves 1,rest") {}
};

TEST_F(FleetNightTest, RebuildsACrashedNodeAndGoesNoFurther) {
  site_.clients_write = true;
  Publish(Defect::kCrashesSoon);
  Expect(5, "rolled back to 2.19.1");
  Expect(5, "waits for you");
  drover_.Drover("rollout abort --yes " + drover_.OpenCampaign());
  Expect(12, "held back");
  EXPECT_EQ(site_.upgrades.size(), 1U);
  EXPECT_TRUE(fleet_.sites.back().upgrades.empty());
}

TEST_F(FleetNightTest, AnEditDuringTheWatchDoesNotReachTheNextNode) {
  Publish();
  drover_.DroverFor(9min, command_);
  for (SimHost& node : site_.world.hosts) ++node.file_revision;
  Expect(5, "action.auto_create_index");
  EXPECT_EQ(site_.upgrades.size(), 1U);
}

TEST_F(FleetNightTest, OneBadClusterFailsAQuietNight) {
  Expect(0, "ok: every selected cluster");
  fleet_.sites.back().world.other_files = 52;
  Expect(10, "beta refuses writes");
}

TEST_F(FleetNightTest, ARefusalNamesItsOption) {
  Publish();
  fleet_.sites.back().world.can_return = false;
  Expect(2, "--waive U2");
}

}  // namespace
}  // namespace drover::nights
