#include "controller/driver/fleet_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <vector>

#include "tests/support/memory_store.h"

namespace drover::driver {
namespace {

using ::testing::ElementsAre;

constexpr Millis kDay{24LL * 3'600'000};

rollout::Record Lost(const std::string& host) { return {"host.lost", "", host, host, {}}; }

class FleetHistoryTest : public ::testing::Test {
 protected:
  void TearDown() override { loop_.Stop(); }

  // Runs `work` on the loop and returns when it is done.
  void OnLoop(const std::function<void()>& work) {
    loop_.Call<bool>(
        [&work] {
          work();
          return true;
        },
        false);
  }
  std::vector<std::string> Stored() {
    std::vector<std::string> texts;
    const auto records = store_.ListRecords({}, 0, 100);
    for (const auto& record : *records) texts.push_back(record.record.text);
    return texts;
  }

  SystemClock clock_;
  drover::testing::MemoryStore store_;
  Executor loop_;
  std::promise<void> all_shown_;
  size_t shown_ = 0;
  size_t awaited_ = 0;
  FleetHistory history_{store_, loop_, clock_, [this](const store::StoredRecord&) {
                          if (++shown_ == awaited_) all_shown_.set_value();
                        }};
};

TEST_F(FleetHistoryTest, HostsThatGoTogetherAreOneCommit) {
  OnLoop([this] {
    awaited_ = 3;
    for (const char* host : {"h1", "h2", "h3"}) history_.Add(Lost(host));
    EXPECT_EQ(store_.commits(), 0);
  });
  all_shown_.get_future().wait();
  EXPECT_EQ(store_.commits(), 1);
  EXPECT_THAT(Stored(), ElementsAre("h1", "h2", "h3"));
}

TEST_F(FleetHistoryTest, WhatIsFlushedIsDurableAtOnceAndInOrder) {
  OnLoop([this] {
    history_.Add(Lost("h1"));
    history_.Add(Lost("h2"));
    history_.Flush();
    EXPECT_THAT(Stored(), ElementsAre("h1", "h2"));
    history_.Flush();
    EXPECT_EQ(store_.commits(), 1);
  });
}

TEST_F(FleetHistoryTest, OldEventsGoAndNewOnesStay) {
  const Time now = clock_.Now();
  std::vector<rollout::Record> old(1200, Lost("old"));  // more than one piece
  ASSERT_TRUE(store_.AppendRecords(now - 3 * kDay, old).ok());
  ASSERT_TRUE(store_.AppendRecords(now - kDay, {Lost("new"), Lost("newest")}).ok());
  OnLoop([this] { history_.KeepFor(2 * kDay); });
  // The pieces are timers of the loop: each look is behind one of them at some time.
  while (Stored().size() > 2) {
    OnLoop([] {});
  }
  EXPECT_THAT(Stored(), ElementsAre("new", "newest"));
}

}  // namespace
}  // namespace drover::driver
