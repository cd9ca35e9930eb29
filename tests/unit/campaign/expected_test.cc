// How long a campaign still takes, by what its clusters took so far.
#include "controller/campaign/expected.h"

#include <gtest/gtest.h>

namespace drover::campaign {
namespace {

constexpr Millis kMinute{60'000};

class ExpectedTest : public ::testing::Test {
 protected:
  ExpectedTest() {
    c_.phase = Phase::kWave;
    c_.waves = {{"1", kMinute * 60}, {"2"}};
    c_.limits.clusters = 2;
  }

  ClusterState& Add(int wave, Standing standing) {
    ClusterState& cluster = c_.clusters.emplace_back();
    cluster.wave = wave;
    cluster.standing = standing;
    return cluster;
  }
  void AddDone(int wave, int minutes) {
    ClusterState& cluster = Add(wave, Standing::kDone);
    cluster.hops = 1;
    cluster.began_at = now_ - kMinute * 200;
    cluster.since = *cluster.began_at + kMinute * minutes;
  }
  // In minutes; -1: nothing is known.
  int64_t Left() const {
    const auto left = ExpectedLeft(c_, now_);
    return left ? *left / kMinute : -1;
  }

  Campaign c_;
  const Time now_ = FromUnixMillis(1'800'000'000'000);
};

TEST_F(ExpectedTest, NothingIsKnownBeforeTheFirstClusterIsThere) {
  Add(0, Standing::kRolling).began_at = now_ - kMinute;
  EXPECT_EQ(Left(), -1);
  // One that ran the target before took no time.
  Add(0, Standing::kDone);
  EXPECT_EQ(Left(), -1);
}

TEST_F(ExpectedTest, AsManyAtATimeAsMayRoll) {
  c_.wave = 1;
  AddDone(0, 20);
  AddDone(0, 40);
  for (int i = 0; i < 3; ++i) Add(1, Standing::kWaiting);
  EXPECT_EQ(Left(), 60) << "two at once, then the third, half an hour each";
  c_.clusters.back().standing = Standing::kRolling;
  c_.clusters.back().began_at = now_ - kMinute * 20;
  EXPECT_EQ(Left(), 40) << "ten minutes of that one are left";
  c_.clusters.back().began_at = now_ - kMinute * 50;
  EXPECT_EQ(Left(), 30) << "one that takes longer counts for nothing";
}

TEST_F(ExpectedTest, SoaksCount) {
  AddDone(0, 30);
  Add(0, Standing::kWaiting);
  Add(1, Standing::kWaiting);
  EXPECT_EQ(Left(), 30 + 60 + 30);
  c_.clusters[1].standing = Standing::kBlocked;
  c_.phase = Phase::kSoaking;
  c_.waves[0].soaked = kMinute * 45;
  EXPECT_EQ(Left(), 15 + 30);
}

TEST_F(ExpectedTest, AWindowIsWaitedFor) {
  c_.wave = 1;
  AddDone(0, 30);
  ClusterState& closed = Add(1, Standing::kBusy);
  closed.opens_at = now_ + kMinute * 120;
  EXPECT_EQ(Left(), 150);
}

TEST_F(ExpectedTest, NoEstimateWhileAClusterWaitsForOtherWorkOrAPerson) {
  AddDone(0, 30);
  Add(0, Standing::kBusy).wait = Wait::kOtherWork;
  EXPECT_EQ(Left(), -1);
  c_.clusters.pop_back();
  Add(0, Standing::kRolling).pause = Pause::kRule;
  EXPECT_EQ(Left(), -1);
}

TEST_F(ExpectedTest, NobodyKnowsWhenAPersonAnswers) {
  AddDone(0, 30);
  Add(1, Standing::kWaiting);
  for (const Phase phase : {Phase::kStopped, Phase::kPaused, Phase::kAsking, Phase::kDone}) {
    c_.phase = phase;
    EXPECT_EQ(Left(), -1) << Name(phase);
  }
}

}  // namespace
}  // namespace drover::campaign
