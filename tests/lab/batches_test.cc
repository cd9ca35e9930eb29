// Several members down at once, as far as copies and votes allow it.
#include <gmock/gmock.h>

#include <iostream>

#include "tests/lab/fault_fixture.h"
#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

constexpr char kVersion[] = "2.19.1";
constexpr char kNext[] = "2.19.4";

class BatchesTest : public RollTest {
 protected:
  // A cluster of that layout which may lose a zone at once.
  void BringZones(const std::string& name, const std::string& layout) {
    ASSERT_NO_FATAL_FAILURE(
        Bring(name, kVersion, {kNext}, {"--layout", layout, "--style", "plain"}));
    const std::string file = LabHome() + "/clusters/" + name + ".yaml";
    WriteText(file, WithRules(ReadText(file), "max_unavailable: zone"));
    const Outcome apply = Drover({"cluster", "apply", file});
    ASSERT_EQ(apply.exit_code, 0) << apply.out << apply.err;
  }

  void ExpectBatches(size_t batches, size_t members) {
    const json rollout = Rollouts().front();
    EXPECT_EQ(rollout["batches"], batches) << rollout;
    EXPECT_EQ(rollout["members"].size(), members);
    std::cout << "ROLL " << members << " members in " << batches << " batches took " << seconds()
              << " s\n";
  }
};

// Two hosts in each of three zones, with a data node each, and three dedicated cluster managers.
class LongZonesTest : public BatchesTest {
 protected:
  void SetUp() override {
    BatchesTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    Lab({"down", "--cluster", "steady"});  // memory for nine nodes
    hosts_ = {"h1", "h2", "h3", "h4", "h5", "h6"};
    MustLab({"up", "--hosts", "6"});
    MustLab({"drover", "up", "--hosts", "h1,h2,h3,h4,h5,h6"});
    BringZones("zones", "zones");
  }

  void TearDown() override {
    BatchesTest::TearDown();
    if (!IsSkipped()) Lab({"down"});  // the other cases have three hosts
  }

  // Seen from outside, each second: every shard had a started copy.
  void ExpectNeverRed() {
    EXPECT_GT(load()["looks"], seconds() / 2) << load();
    EXPECT_EQ(load()["red"], 0) << load();
  }
};

TEST_F(LongZonesTest, ARestartAndAnUpgradeTakeAZoneAtATime) {
  RollBy({"restart", name(), "--yes"}, {.version = kVersion});
  ExpectBatches(4, 9);
  ExpectNeverRed();

  Roll(kNext);
  ExpectBatches(6, 9);
  ExpectNeverRed();
}

}  // namespace
}  // namespace drover::lab
