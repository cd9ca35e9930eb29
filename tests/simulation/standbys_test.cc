// Two and three controllers on one database.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/campaigns/run.h"
#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

using ::testing::HasSubstr;
using LeaseKind = LeaseFault::Kind;
using LeaseTrigger = LeaseFault::Trigger;

constexpr uint64_t kStandbySeeds = 1000 / DROVER_SAMPLE_STEP;

Scenario WithStandbys(uint64_t seed) {
  Scenario scenario = MakeScenario(seed);
  ChooseStandbys(&scenario);
  return scenario;
}

Scenario WithOnly(std::vector<LeaseFault> faults, int controllers = 2) {
  Scenario scenario;
  scenario.seed = 2;
  scenario.standbys = {controllers, std::move(faults)};
  return scenario;
}

// Of the first seed that fails.
std::string FirstViolation(const std::function<void(StandbySetup&)>& weaken) {
  for (uint64_t seed = 1; seed <= 1'000; ++seed) {
    Scenario scenario = WithStandbys(seed);
    weaken(scenario.standbys);
    std::string violation = Simulate(scenario).violation;
    if (!violation.empty()) return violation;
  }
  return "";
}

TEST(Standbys, RolloutsKeepEveryInvariant) {
  LeaseCounts seen;
  for (uint64_t seed = 1; seed <= kStandbySeeds; ++seed) {
    const Scenario scenario = WithStandbys(seed);
    const Outcome outcome = Simulate(scenario);
    ASSERT_EQ(outcome.violation, "") << Report(scenario);
    for (const auto& [name, count] : outcome.lease) seen[name] += count;
  }
  for (const char* name : {"takeovers", "lost election", "fenced", "shut out", "guarded", "killed",
                           "landed", "reconnects", "released", "handed over", "woke replaced"}) {
    EXPECT_GE(seen[name], static_cast<int>(kStandbySeeds / 100)) << name;
  }
}

TEST(Standbys, CampaignsKeepEveryInvariant) {
  int takeovers = 0;
  for (uint64_t seed = 1; seed <= kStandbySeeds / 5; ++seed) {
    CampaignScenario scenario = MakeCampaignScenario(seed);
    ChooseStandbys(&scenario);
    CampaignOutcome outcome = SimulateCampaign(scenario);
    ASSERT_EQ(outcome.violation, "") << Report(scenario);
    takeovers += outcome.lease["takeovers"];
  }
  EXPECT_GE(takeovers, static_cast<int>(kStandbySeeds / 20));
}

TEST(Standbys, LostCommitsAreSurvivedLikeARestore) {
  int losses = 0;
  for (uint64_t seed = 1; seed <= kStandbySeeds / 5; ++seed) {
    Scenario scenario = WithStandbys(seed);
    ChooseLostCommits(&scenario);
    Outcome outcome = Simulate(scenario);
    ASSERT_EQ(outcome.violation, "") << Report(scenario);
    losses += outcome.lease["losses"];
  }
  EXPECT_GE(losses, static_cast<int>(kStandbySeeds / 40));
}

TEST(Standbys, RunsFailWithoutTheFence) {
  EXPECT_THAT(FirstViolation([](StandbySetup& setup) { setup.fence = false; }),
              HasSubstr("lease: "));
  EXPECT_NE(FirstViolation([](StandbySetup& setup) { setup.fence = setup.checks_terms = false; }),
            "");
}

TEST(Standbys, RunsFailWithoutTheGuard) {
  EXPECT_THAT(FirstViolation([](StandbySetup& setup) { setup.guard = false; }),
              HasSubstr("changes the cluster in term"));
}

TEST(Standbys, WithoutTheGuardAWokenLeaderChangesTheSettingsOfAFinishedRollout) {
  Scenario scenario = WithOnly({{.kind = LeaseKind::kFrozenUnkillable,
                                 .trigger = LeaseTrigger::kChange,
                                 .count = 3,
                                 .lasts = Millis(200'000)}});
  // The seed decides whether the request or the end of the term comes first.
  std::string violations;
  for (scenario.seed = 1; scenario.seed <= 10; ++scenario.seed) {
    EXPECT_EQ(Simulate(scenario).violation, "");
    Scenario unguarded = scenario;
    unguarded.standbys.guard = unguarded.standbys.checks_terms = false;
    violations += Simulate(unguarded).violation;
  }
  EXPECT_THAT(violations, HasSubstr("the settings are not as before"));
}

// With standbys, the leader would restart.
TEST(Standbys, NoNodeStopsOnAnObservationFromBeforeAnOutage) {
  for (int commit = 10; commit <= 45; commit += DROVER_SAMPLE_STEP) {
    const Scenario scenario = WithOnly({{.kind = LeaseKind::kDatabaseDown,
                                         .trigger = LeaseTrigger::kCommit,
                                         .count = commit,
                                         .lasts = Millis(40'000)}},
                                       1);
    ASSERT_EQ(Simulate(scenario).violation, "") << Report(scenario);
  }
}

// The limitation that the manual states.
TEST(Standbys, OnlyAMachineWhoseClockStopsSendsAChangeAfterItsTerm) {
  for (const LeaseKind kind :
       {LeaseKind::kFrozen, LeaseKind::kFrozenUnkillable, LeaseKind::kSuspended}) {
    const Scenario scenario = WithOnly(
        {{.kind = kind, .trigger = LeaseTrigger::kChange, .count = 3, .lasts = Millis(30'000)}});
    EXPECT_EQ(Simulate(scenario).violation,
              kind == LeaseKind::kSuspended ? "lease: term 1 changes the cluster in term 2" : "");
  }
}

}  // namespace
}  // namespace drover::simulation
