// Two clusters whose members are on the same hosts, upgraded at once.
#include "controller/rollout/gate/host_locks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"

namespace drover::rollout {
namespace {

using testing::Harness;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Plan PlanNamed(const std::string& id, const std::string& cluster) {
  Plan plan = testing::HealthyPlan();
  plan.id = PlanId(id);
  plan.spec.name = plan.request.cluster = cluster;
  return plan;
}

// As the driver tells it.
void TellBusyHosts(Harness& h, const Harness& other) {
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ObserveWorld>(action.action)) return std::nullopt;
    World world = h.Now();
    world.busy_hosts = BusyHosts(h.rollout(), {&other.rollout()});
    return Observed{action.id, world};
  };
}

std::set<std::string> DownIn(const Harness& h) {
  std::set<std::string> hosts;
  for (const PlannedMember& member : h.rollout().plan->members) {
    if (!h.members.at(member.name).running) hosts.insert(member.host);
  }
  return hosts;
}

class SharedHostsTest : public ::testing::Test {
 protected:
  SharedHostsTest() : a_(PlanNamed("aaaaaaaa", "search")), b_(PlanNamed("bbbbbbbb", "logs")) {
    TellBusyHosts(a_, b_);
    TellBusyHosts(b_, a_);
  }

  Harness a_, b_;
};

TEST_F(SharedHostsTest, NoHostHasMembersOfBothDown) {
  a_.Ask(Request::kStart);
  b_.Ask(Request::kStart);
  bool waited = false;
  for (int turn = 0; turn < 10'000; ++turn) {
    if (HasEnded(a_.rollout().phase) && HasEnded(b_.rollout().phase)) break;
    Harness& h = turn % 2 == 0 ? a_ : b_;
    if (HasEnded(h.rollout().phase)) continue;
    int steps = 0;
    h.Run([&steps] { return ++steps > 1; });
    const std::set<std::string> others = DownIn(b_);
    for (const std::string& host : DownIn(a_)) EXPECT_FALSE(others.contains(host)) << host;
    const std::optional<Wait>& wait = h.rollout().wait;
    waited = waited || WaitsFor(wait, WaitKind::kHosts);
  }
  EXPECT_TRUE(waited);
  EXPECT_EQ(a_.rollout().phase, Phase::kSucceeded) << a_.rollout().reason;
  EXPECT_EQ(b_.rollout().phase, Phase::kSucceeded) << b_.rollout().reason;
}

TEST_F(SharedHostsTest, WhatIsPausedHoldsNone) {
  a_.members["os-1"].boot = a_.members["os-2"].boot = a_.members["os-3"].boot =
      Harness::Member::Boot::kCrashes;
  a_.Ask(Request::kStart);
  a_.Run();
  ASSERT_EQ(a_.rollout().phase, Phase::kPaused);
  EXPECT_THAT(BusyHosts(b_.rollout(), {&a_.rollout()}), IsEmpty());
  b_.Ask(Request::kStart);
  b_.Run();
  EXPECT_EQ(b_.rollout().phase, Phase::kSucceeded) << b_.rollout().reason;
}

TEST_F(SharedHostsTest, WhoWaitsLongerComesFirst) {
  Rollout older = a_.rollout(), younger = b_.rollout();
  older.phase = younger.phase = Phase::kRolling;
  older.wait = Wait{"h", testing::kStart, std::nullopt, {WaitKind::kHosts}};
  younger.wait = Wait{"h", testing::kStart + Millis(1), std::nullopt, {WaitKind::kHosts}};
  EXPECT_THAT(BusyHosts(older, {&younger}), IsEmpty());
  const auto busy = BusyHosts(younger, {&older});
  ASSERT_EQ(busy.size(), 1u) << "the hosts of its next batch alone";
  EXPECT_THAT(busy.begin()->second, HasSubstr("rollout aaaaaaaa of search"));
}

}  // namespace
}  // namespace drover::rollout
