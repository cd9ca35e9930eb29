// 4,000 seeds, four cases of a thousand; `scripts/simulate` runs more. A seed that fails prints its
// shortest list of faults; each one found is kept in regressions_test.cc.
#include <gtest/gtest.h>

#include <algorithm>
#include <future>

#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

constexpr uint64_t kSeedsPerCase = 1000 / DROVER_SAMPLE_STEP;

class Seeds : public testing::TestWithParam<uint64_t> {};

TEST_P(Seeds, KeepThePromisesAndComeToAnEnd) {
  const uint64_t first = GetParam() * kSeedsPerCase + 1;
  int touched = 0;
  for (uint64_t seed = first; seed < first + kSeedsPerCase; ++seed) {
    const Scenario scenario = MakeScenario(seed);
    const Outcome outcome = Simulate(scenario);
    touched += outcome.touched ? 1 : 0;
    ASSERT_EQ(outcome.violation, "") << Report(scenario);
  }
  // A simulator that lets nothing happen would find nothing.
  EXPECT_GT(touched, static_cast<int>(kSeedsPerCase / 2));
}

INSTANTIATE_TEST_SUITE_P(Thousand, Seeds, testing::Range<uint64_t>(0, 4));

// Whatever else the seed has: the members are of one project and one version.
TEST(BadReleaseTest, NeverReachesTheSecondNodeAndCompletesAfterTheFix) {
  using enum FaultKind;
  for (const FaultKind kind :
       {kNodeEndsAtBoot, kNodeHangs, kNodeCrashLoops, kNodeCrashesLater, kNodeOutOfMemory,
        kNodeNeverJoins, kNodeUnreachable, kNodeFillsDisk}) {
    for (const uint64_t seed : {2U, 3U, 4U, 14U}) {
      Scenario scenario;
      scenario.seed = seed;
      scenario.watches = true;
      for (int host = 0; host < scenario.members; ++host)
        scenario.faults.push_back({kind, {}, 0, host});
      const Outcome outcome = Simulate(scenario);
      SCOPED_TRACE(Name(kind) + ", seed " + std::to_string(seed));
      EXPECT_EQ(outcome.violation, "");
      EXPECT_EQ(outcome.stopped_before_calm, 1);
      EXPECT_EQ(outcome.phase, rollout::Phase::kSucceeded);
    }
  }
}

TEST(Simulation, MembersThatShareAFileKeepThePromises) {
  for (uint64_t seed = 1; seed <= 500; seed += DROVER_SAMPLE_STEP) {
    Scenario scenario = MakeScenario(seed);
    scenario.shared = true;
    scenario.companions = std::min(scenario.companions, 1);
    const Outcome outcome = Simulate(scenario);
    ASSERT_EQ(outcome.violation, "") << Report(scenario);
  }
}

TEST(Simulation, SameSeedSameHistory) {
  for (uint64_t seed : {7u, 19u, 23u, 104u}) {
    // Rollout IDs and epochs continue from run to run within a thread.
    const auto history = [seed] {
      return std::async(std::launch::async, Simulate, MakeScenario(seed), true).get().history;
    };
    const std::vector<std::string> first = history();
    ASSERT_FALSE(first.empty());
    EXPECT_EQ(first, history()) << "seed " << seed;
  }
}

TEST(ScenarioText, KeepsEveryField) {
  for (uint64_t seed = 0; seed < 1'000; ++seed) {
    Scenario scenario = seed % 5 == 0 ? MakeOwnerScenario(seed) : MakeScenario(seed);
    scenario.waits_for_window = seed % 7 == 1;
    scenario.waits_for_approval = seed % 7 == 2;
    if (seed % 3 == 1) {
      ChooseStandbys(&scenario);
      ChooseLostCommits(&scenario);
      scenario.standbys.fence = scenario.standbys.guard = scenario.standbys.checks_terms = false;
    }
    const StatusOr<Scenario> parsed = ParseScenario(Describe(scenario));
    ASSERT_TRUE(parsed.ok() && *parsed == scenario) << Describe(scenario);
  }
}

TEST(ScenarioText, RejectsWhatItDoesNotUnderstand) {
  for (const char* text : {"", "sead=1", "seed=1x", "seed", "hooks=0", "seed=1\nLinkUp",
                           "seed=1\nLinkDown host=3", "seed=1\nlease Frozen trigger=never",
                           "members=0", "members=2 managers=5", "undo=9", "seed=1\nAbort at=-5"}) {
    EXPECT_FALSE(ParseScenario(text).ok()) << text;
  }
}

// Each kind of fault does reach the rollout: over the seeds that have it alone, some run differs
// from the same seed without it.
TEST(Simulation, EveryFaultIsFelt) {
  for (int kind = 0; kind < kFaultKinds; ++kind) {
    bool felt = false;
    for (uint64_t seed = 1; seed <= 40 && !felt; ++seed) {
      Scenario scenario;
      scenario.seed = seed;
      scenario.pause_after_first = true;
      scenario.external_files = static_cast<FaultKind>(kind) == FaultKind::kFileChanges;
      scenario.hooks = static_cast<FaultKind>(kind) == FaultKind::kHooksFail;
      const Outcome without = Simulate(scenario);
      Fault fault;
      fault.kind = static_cast<FaultKind>(kind);
      fault.count = static_cast<int>(seed);
      fault.host = static_cast<int>(seed % 3);
      fault.at = Millis(400 * seed);
      fault.lasts = Millis(20'000);
      scenario.faults = {fault};
      const Outcome with = Simulate(scenario);
      felt = with.took != without.took || with.commits != without.commits ||
             with.phase != without.phase || with.actions != without.actions;
    }
    EXPECT_TRUE(felt) << Name(static_cast<FaultKind>(kind));
  }
}

}  // namespace
}  // namespace drover::simulation
