#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/driver/campaigns/campaign_views.h"
#include "controller/driver/live_coordinator.h"
#include "tests/support/memory_store.h"
#include "tests/unit/driver/silent_hosts.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::driver {
namespace {

using ::testing::HasSubstr;

// Every cluster name except "other" is a file for the same nodes.
class ClusterLocksTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(store_.SavePlan(plan_).ok()); }

  const rollout::Plan plan_ = rollout::testing::HealthyPlan();
  SystemClock clock_;
  drover::testing::MemoryStore store_;
  SilentHosts hosts_;
  NoLeftovers leftovers_;
  LiveCoordinator coordinator_{
      store_,
      hosts_,
      leftovers_,
      [](const rollout::ClusterSpec&) { return Unavailable("no endpoint answers"); },
      [this](const std::string& name) {
        return name == "other" ? rollout::ClusterSpec() : plan_.spec;
      },
      clock_};
};

TEST_F(ClusterLocksTest, AJobKeepsRolloutsAndOtherJobsOut) {
  for (const char* name : {"search-prod", "alias"}) {
    const auto lock = coordinator_.LockCluster(name, "a reindex");
    ASSERT_TRUE(lock.ok()) << lock.status();
    Refusal refusal;
    const Status refused = coordinator_.Start(plan_.id.str(), "alice", &refusal).status();
    EXPECT_THAT(Message(refused), HasSubstr(std::string("a reindex of cluster ") + name));
    EXPECT_EQ(refusal.reason, RefusalReason::kClusterBusy);
    EXPECT_EQ(ViewOf(refused, refusal).state, campaign::RolloutView::State::kBusy);
    EXPECT_EQ(coordinator_.CheckIdle("search-prod"), refused);
    EXPECT_EQ(coordinator_.LockCluster("search-prod", "a restore").status(), refused);
    EXPECT_TRUE(coordinator_.LockCluster("other", "a restore").ok());
  }
  EXPECT_EQ(store_.commits(), 0);
  EXPECT_TRUE(coordinator_.CheckIdle("search-prod").ok());
}

TEST_F(ClusterLocksTest, ARecoveredRolloutKeepsJobsOutUntilItFinishes) {
  auto paused = rollout::NewRollout(std::make_shared<rollout::Plan>(plan_), clock_.Now());
  paused.phase = rollout::Phase::kPaused;
  ASSERT_TRUE(store_.Commit(&paused, clock_.Now(), {}, nullptr).ok());
  ASSERT_TRUE(coordinator_.Recover().ok());
  for (const char* name : {"search-prod", "alias"}) {
    EXPECT_THAT(Message(coordinator_.LockCluster(name, "a reindex").status()),
                HasSubstr("has not finished (PAUSED)"));
  }
  ASSERT_TRUE(coordinator_.Ask("search-prod", {rollout::Request::kClose, "alice", ""}).ok());
  EXPECT_TRUE(coordinator_.LockCluster("search-prod", "a reindex").ok());
}

}  // namespace
}  // namespace drover::driver
