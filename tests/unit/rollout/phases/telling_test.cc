// A wait that lasts is said once, and again only when its reason changes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
using testing::Fails;
using testing::Harness;
using ::testing::HasSubstr;
using testing::Orders;

std::vector<std::string> Said(const Harness& h, const std::string& kind) {
  std::vector<std::string> texts;
  for (const Record& record : h.records) {
    if (record.kind == kind) texts.push_back(record.text);
  }
  return texts;
}

TEST(TellingTest, AGateThatStaysClosedIsSaidOnceForEachReason) {
  Harness h;
  int looks = 0;
  std::optional<Time> since;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const bool gate = std::holds_alternative<ObserveWorld>(action.action) &&
                      h.rollout().phase == Phase::kRolling &&
                      h.state("os-2").step == MemberStep::kPending;
    if (!gate || ++looks > 80) return std::nullopt;
    World world = h.Now();
    // The seconds change each time.
    world.cluster_error = looks <= 40 ? "no answer after " + std::to_string(looks) + " s"
                                      : std::string("no cluster manager");
    return Observed{action.id, world};
  };
  h.after_step = [&](const Rollout& rollout) {
    if (looks == 39 && rollout.wait) since = rollout.wait->since;
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(Said(h, "rollout.waits"),
              ElementsAre(HasSubstr("no answer after"), HasSubstr("no cluster manager")));
  ASSERT_TRUE(since);
  EXPECT_GT(h.now() - *since, Millis(150'000)) << "it is one wait, however often it is asked";
}

TEST(TellingTest, AnEngineThatIsDownIsSaidOnceAndNotAtEachTry) {
  Harness h;
  int tries = 0;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!Orders<UpService>(action) || action.member != 0 || ++tries > 50) return std::nullopt;
    return Fails(action, OperationErrorCode::kEngineDown, "connection refused");
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_GT(tries, 50);
  std::vector<std::string> failures;
  for (const std::string& text : Said(h, "operation.ended")) {
    if (text.find("failed") != std::string::npos) failures.push_back(text);
  }
  EXPECT_THAT(failures, ElementsAre("the start failed: connection refused"));
}

// The plugin lists 20 by itself; all of them stand still, and an operator reads how many.
TEST(TellingTest, EverySnapshotPolicyIsStoppedAndStartedAgain) {
  constexpr size_t kPolicies = 25;
  Harness h;
  for (size_t i = 0; i < kPolicies; ++i) {
    h.world.cluster.snapshot_policies->push_back({"nightly-" + std::to_string(i), true});
  }
  size_t most = 0;
  h.after_step = [&](const Rollout&) { most = std::max(most, h.policies_stopped.size()); };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(most, kPolicies);
  EXPECT_TRUE(h.policies_stopped.empty());
  EXPECT_THAT(Said(h, "policies.stopped"),
              ElementsAre(HasSubstr("25 snapshot policies stopped until the end: nightly-0")));
  EXPECT_THAT(Said(h, "policies.started"),
              ElementsAre(HasSubstr("25 snapshot policies started again")));
}

}  // namespace
}  // namespace drover::rollout
