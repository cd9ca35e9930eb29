// A stopped node is inspected before it starts again, and the inspection fails.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// os-2 is stopped, its Compose file cannot be edited, and the rollout is on its way to a pause.
class EngineOutageTest : public ::testing::Test {
 protected:
  void RunWithOutage(Millis outage) {
    h.override = [this, outage](const Outstanding& action) -> std::optional<EventBody> {
      if (testing::Orders<SetImage>(action) && h.rollout().phase == Phase::kRolling) {
        return testing::Fails(action, OperationErrorCode::kComposeFailed, "Compose failed");
      }
      if (h.rollout().phase != Phase::kRestoring) return std::nullopt;
      if (!since) since = h.now();
      if (!cluster_answers && std::holds_alternative<PutSettings>(action.action)) {
        return CallEnded{action.id, "connection refused"};
      }
      const bool inspects = std::holds_alternative<ReadContainer>(action.action);
      if (!inspects || h.now() - *since > outage) return std::nullopt;
      return ContainerSeen{
          .id = action.id, .container = {}, .error = "refused", .engine_down = engine_down};
    };
    h.Ask(Request::kStart);
    h.Run([this] {
      return h.rollout().phase == Phase::kPaused ||
             WaitsFor(h.state("os-2").wait, WaitKind::kEngine);
    });
  }

  testing::Harness h;
  std::optional<Time> since;
  bool engine_down = true, cluster_answers = true;
};

TEST_F(EngineOutageTest, TheNodeStartsWhenTheEngineIsBack) {
  RunWithOutage(Millis(60'000));
  ASSERT_EQ(h.rollout().phase, Phase::kRestoring);
  EXPECT_THAT(h.state("os-2").wait->reason, HasSubstr("the Docker Engine of h2"));
  h.Run([this] { return h.now() - *since > Millis(10'000); });
  EXPECT_THAT(h.settings, IsEmpty());
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_TRUE(h.members["os-2"].running);
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("os-2 was started again")));
}

TEST_F(EngineOutageTest, TheWaitEndsAfterTheJoinTimeoutAndNamesTheEngine) {
  RunWithOutage(Millis(86'400'000));
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_LT(h.now() - *since, h.rollout().plan->spec.rules.join_timeout + Millis(10'000));
  EXPECT_THAT(h.rollout().outcome,
              Contains("os-2 on h2 was left as it is: its Docker Engine does not answer"));
}

TEST_F(EngineOutageTest, OtherErrorsDoNotDelayThePause) {
  engine_down = false;
  RunWithOutage(Millis(86'400'000));
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_LT(h.now() - *since, Millis(10'000));
  EXPECT_THAT(h.rollout().outcome,
              Contains(HasSubstr("left as it is: its container could not be inspected (refused)")));
}

TEST_F(EngineOutageTest, TheOutcomeNamesTheNodeEvenIfTheClusterDoesNotAnswer) {
  engine_down = cluster_answers = false;
  RunWithOutage(Millis(86'400'000));
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("os-2 on h2 was left as it is")));
}

}  // namespace
}  // namespace drover::rollout
