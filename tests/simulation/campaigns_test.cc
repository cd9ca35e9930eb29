// 500 campaigns, in one case for each core; `scripts/simulate --campaigns` runs more. A seed that
// fails prints its shortest list of faults; each fault that was found is a test below, or of its
// own room.
#include <gtest/gtest.h>

#include <future>

#include "common/base/log.h"
#include "tests/simulation/campaigns/run.h"

namespace drover::simulation {
namespace {

constexpr uint64_t kSeedsPerCase = 250 / DROVER_SAMPLE_STEP;

class CampaignSeeds : public testing::TestWithParam<uint64_t> {
 protected:
  void SetUp() override { SetLogLevel(LogLevel::kError); }  // each run has a history of its own
};

TEST_P(CampaignSeeds, KeepTheirPromisesAndComeToAnEnd) {
  const uint64_t first = GetParam() * kSeedsPerCase + 1;
  int touched = 0, whole = 0;
  for (uint64_t seed = first; seed < first + kSeedsPerCase; ++seed) {
    const CampaignScenario scenario = MakeCampaignScenario(seed);
    const CampaignOutcome outcome = SimulateCampaign(scenario);
    ASSERT_EQ(outcome.violation, "") << Report(scenario);
    touched += outcome.touched;
    whole += campaign::Count(outcome.campaign, campaign::Standing::kDone) ==
                     static_cast<int>(scenario.sites.size())
                 ? 1
                 : 0;
  }
  // A simulator that lets nothing happen would find nothing.
  EXPECT_GT(touched, static_cast<int>(kSeedsPerCase));
  EXPECT_GT(whole, static_cast<int>(kSeedsPerCase / 4));
}

INSTANTIATE_TEST_SUITE_P(Part, CampaignSeeds, testing::Range<uint64_t>(0, 2));

TEST(CampaignSimulation, NoNodeStopsIfTheWindowClosesBetweenThePassesOfItsGate) {
  SetLogLevel(LogLevel::kError);
  CampaignScenario scenario;
  scenario.sites = {{.pair = "", .closed_for = 30, .closed_from = 22 * 60 + 25}};
  scenario.waves.resize(1);
  scenario.restart = scenario.accept_downtime = true;
  for (const std::string& line : SimulateCampaign(scenario, true).history) {
    if (!line.ends_with("os-1 restricting shard allocation")) continue;
    const Millis at(std::stoi(line) + 1);
    scenario.faults.push_back({0, false, {FaultKind::kCommitsFail, at, 0, 0, Millis(900'000)}});
  }
  ASSERT_EQ(scenario.faults.size(), 1U);
  EXPECT_EQ(SimulateCampaign(scenario).violation, "") << Report(scenario);
}

TEST(CampaignSimulation, SameSeedSameHistory) {
  for (uint64_t seed : {3u, 7u, 19u, 104u}) {
    // Rollout IDs and epochs continue from run to run within a thread.
    const auto history = [scenario = MakeCampaignScenario(seed)] {
      return std::async(std::launch::async, SimulateCampaign, scenario, true).get().history;
    };
    const std::vector<std::string> first = history();
    ASSERT_FALSE(first.empty());
    EXPECT_EQ(first, history()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace drover::simulation
