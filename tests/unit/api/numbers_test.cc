// What Prometheus reads of the controller, and that rules and board ask for nothing else.
#include "controller/metrics/numbers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <regex>

#include "common/base/files.h"
#include "controller/attention/evaluate.h"
#include "tests/unit/api/fakes.h"

namespace drover::api {
namespace {

using rollout::Phase;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(RegistryTest, WritesPrometheusText) {
  metrics::Registry registry;
  registry.Gauge("g", "A gauge.", {"name"}).Set({"a\"b\\c\nd"}, 0.5);
  metrics::Metric& seconds = registry.Histogram("h", "A histogram.", {"step"}, {1, 10});
  seconds.Observe({"up"}, 1);
  seconds.Observe({"up"}, 4);
  seconds.Observe({"up"}, 40);
  registry.Counter("c", "Never touched.");
  EXPECT_EQ(registry.Text(),
            "# HELP g A gauge.\n# TYPE g gauge\n"
            "g{name=\"a\\\"b\\\\c\\nd\"} 0.5\n"
            "# HELP h A histogram.\n# TYPE h histogram\n"
            "h_bucket{step=\"up\",le=\"1\"} 1\n"
            "h_bucket{step=\"up\",le=\"10\"} 2\n"
            "h_bucket{step=\"up\",le=\"+Inf\"} 3\n"
            "h_sum{step=\"up\"} 45\n"
            "h_count{step=\"up\"} 3\n");
}

class FakeVitals final : public store::Vitals {
 public:
  uint64_t SizeInBytes() override {
    ++looks;
    return size;
  }
  store::BackupHistory Backups() override { return backups; }
  void ObserveCommits(std::function<void(double)> observer) override {
    committed = std::move(observer);
  }

  uint64_t size = 4096;
  store::BackupHistory backups;
  std::function<void(double)> committed;
  int looks = 0;
};

class NumbersTest : public ::testing::Test {
 protected:
  NumbersTest() {
    EXPECT_TRUE(clusters_.PutCluster({"logs", "logs", {}}).ok());
    rollout::HostView host = TestHost("h1");
    host.disks = {{"/var/lib/docker", 100, 40}};
    fleet_.Put({host, false, {}, {}});
    numbers_.emplace(coordinator_, fleet_, clusters_, database_, clock_, "0.1.0");
  }

  static rollout::Record Enters(const std::string& from, const std::string& to) {
    return {"rollout.state", "", "", "", {{"from", from}, {"to", to}}};
  }

  FakeClock clock_;
  FakeRolloutStore store_;
  FakeCoordinator coordinator_{store_};
  FakeFleet fleet_;
  FakeClusterStore clusters_;
  FakeVitals database_;
  std::optional<metrics::Numbers> numbers_;
};

TEST_F(NumbersTest, FollowARolloutToItsEnd) {
  EXPECT_THAT(
      numbers_->Text(),
      HasSubstr("drover_rollouts_total{cluster=\"logs\",kind=\"upgrade\",outcome=\"failed\"} 0"));
  rollout::Rollout rollout = TestRollout();
  rollout.members[0].step = rollout::MemberStep::kUp;
  rollout.members[0].wait =
      rollout::Wait{"os-1", clock_.now, clock_.now + Millis(60'000), {.subject = ""}};
  rollout.cleanup.Record(
      {"cluster.routing.allocation.enable", std::nullopt, "primaries", true, {}});
  coordinator_.Commit(rollout, {Enters("PREFETCHING", "ROLLING")});
  clock_.now += Millis(10'000);
  std::string text = numbers_->Text();
  for (const char* line :
       {"drover_rollout_state{cluster=\"search-prod\",state=\"rolling\"} 1\n",
        "drover_rollout_state{cluster=\"search-prod\",state=\"paused\"} 0\n",
        "drover_rollout_members{cluster=\"search-prod\",state=\"working\"} 1\n",
        "drover_rollout_wait_limit_timestamp_seconds{cluster=\"search-prod\"} 1800000060\n",
        "drover_rollout_settings_changed{cluster=\"search-prod\"} 1\n",
        "drover_rollout_state_seconds_total{cluster=\"search-prod\",state=\"rolling\"} 10\n"}) {
    EXPECT_THAT(text, HasSubstr(line));
  }
  rollout.phase = Phase::kSucceeded;
  rollout.members[0].wait.reset();
  coordinator_.Commit(rollout, {Enters("FINISHING", "SUCCEEDED")});
  numbers_->Text();
  text = numbers_->Text();
  EXPECT_THAT(text,
              HasSubstr("cluster=\"search-prod\",kind=\"upgrade\",outcome=\"succeeded\"} 1\n"));
  EXPECT_THAT(text, Not(HasSubstr("drover_rollout_wait_limit_timestamp_seconds{")));
  EXPECT_THAT(text, Not(HasSubstr("7f3c9a1e"))) << "ids are no labels";
}

TEST_F(NumbersTest, ACampaignsEventIsNotARollout) {
  rollout::Rollout rollout = TestRollout();
  coordinator_.Commit(rollout, {Enters("PREFETCHING", "ROLLING")});
  numbers_->Text();
  rollout.phase = Phase::kPaused;
  coordinator_.Commit(rollout, {Enters("ROLLING", "PAUSED")});
  coordinator_.Show({{9,
                      clock_.now,
                      RolloutId("5e21c0aa"),
                      "search-prod",
                      {"campaign.cluster", "", "", "", {}}}});
  clock_.now += Millis(10'000);
  const std::string text = numbers_->Text();
  EXPECT_THAT(text, HasSubstr(R"(state{cluster="search-prod",state="paused"} 1)"));
  EXPECT_THAT(text, HasSubstr(R"(seconds_total{cluster="search-prod",state="paused"} 10)"));
  coordinator_.Show({{10,
                      clock_.now,
                      RolloutId(),
                      "",
                      {"cluster.removed", "", "", "", {{"cluster", "search-prod"}}}}});
  EXPECT_THAT(numbers_->Text(), Not(HasSubstr("drover_rollout_state{")));
}

// The scrape itself never waits for a disk that is slow.
TEST_F(NumbersTest, LookAtTheDatabaseOnceAMinute) {
  database_.backups.since = clock_.now + Millis(1'000);
  database_.committed(0.004);
  std::string text = numbers_->Text();
  EXPECT_THAT(text, HasSubstr("drover_commit_duration_seconds_bucket{le=\"0.005\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("drover_database_size_bytes 4096\n"));
  EXPECT_THAT(text, HasSubstr("drover_backup_watch_start_timestamp_seconds 1800000001\n"));
  EXPECT_THAT(text, Not(HasSubstr("drover_backup_success"))) << "there was none";
  database_.size = 8192;
  database_.backups.last = clock_.now + Millis(2'000);
  clock_.now += Millis(59'000);
  EXPECT_EQ(numbers_->Text().find("drover_database_size_bytes 8192\n"), std::string::npos);
  EXPECT_EQ(database_.looks, 1);
  clock_.now += Millis(1'000);
  text = numbers_->Text();
  EXPECT_THAT(text, HasSubstr("drover_database_size_bytes 8192\n"));
  EXPECT_THAT(text, HasSubstr("drover_backup_success_timestamp_seconds 1800000002\n"));
  numbers_.reset();
  EXPECT_FALSE(database_.committed) << "nobody is left to be told";
}

// A name that nobody writes is an alert that never comes.
TEST_F(NumbersTest, RulesAndBoardAskForWhatIsThere) {
  rollout::Rollout rollout = TestRollout();
  rollout.wait = rollout::Wait{"the gate", clock_.now, clock_.now + Millis(1), {.subject = ""}};
  coordinator_.Commit(
      rollout, {Enters("PREFETCHING", "ROLLING"),
                {"member.step", "", "", "", {{"from", "STOP"}, {"took_ms", "600"}}},
                {"operation.ended", "", "", "", {{"verb", "UpService"}, {"state", "FAILED"}}}});
  numbers_->CountCall("FleetService/ListHosts", 0, Millis(3));
  database_.committed(0.004);
  database_.backups = {clock_.now, clock_.now};
  clock_.now += Millis(1'000);
  attention::State state;
  state.controller_problem = "too few file descriptors";
  const std::string text =
      numbers_->Text() + attention::MetricsText(state, attention::Evaluate(state).list);
  const std::regex name("(drover|process)_[a-z_]+");
  int found = 0;
  for (const char* file : {"/deploy/prometheus/drover.rules.yml", "/deploy/grafana/drover.json"}) {
    const auto asked = ReadFile(std::string(DROVER_SOURCE_DIR) + file);
    ASSERT_TRUE(asked.ok()) << asked.status();
    for (std::sregex_iterator it(asked->begin(), asked->end(), name), end; it != end; ++it) {
      // drover-web's words.
      if (it->str() == "drover_controller_up") continue;
      if (it->str().starts_with("drover_notifications_")) continue;
      EXPECT_THAT(text, HasSubstr("\n" + it->str())) << file;
      ++found;
    }
  }
  EXPECT_GT(found, 15);
}

}  // namespace
}  // namespace drover::api
