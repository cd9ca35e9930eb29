// What a rollout says at its end.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::Contains;
using testing::Harness;
using ::testing::HasSubstr;
using ::testing::Not;

class FinishingTest : public ::testing::Test {
 protected:
  // An upgrade after which the security plugin says `said`.
  void Upgrade(const std::string& said) {
    h.override = [this, said](const Outstanding& action) -> std::optional<EventBody> {
      const auto* observe = std::get_if<ObserveWorld>(&action.action);
      if (observe == nullptr || !observe->with_explanation) return std::nullopt;
      World seen = h.Now();
      seen.cluster.security_upgrade = said;
      return Observed{action.id, seen};
    };
    h.Ask(Request::kStart);
    h.Run();
    ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  }
  Harness h;
};

TEST_F(FinishingTest, SaysWhatTheSecurityPluginWants) {
  Upgrade("its configuration is up to date for the new version");
  EXPECT_THAT(h.rollout().outcome,
              Contains("security: its configuration is up to date for the new version"));
}

TEST_F(FinishingTest, SaysNothingOfAPluginThatIsNotThere) {
  Upgrade("");
  EXPECT_THAT(h.rollout().outcome, Not(Contains(HasSubstr("security"))));
}

TEST(TrackedFilesTest, AFileIsNamedOnceWithItsHosts) {
  Plan plan = testing::HealthyPlan();
  for (PlannedMember& node : plan.members) node.tracked_file = node.host == "h2" ? "" : "/srv/.env";
  Harness h(plan);
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("commit /srv/.env on h1 and h3: otherwise")));
}

// What the new version has archived is gone: the outcome says so, with the name it has from now on.
TEST(LostSettingsTest, AreNeverAsBefore) {
  Harness h(testing::MajorPlan(true), testing::OldMajorWorld());
  bool archived = false;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!archived && testing::Orders<UpService>(action)) {
      archived = true;
      h.archived = {"archived.wlm.query_group.mode"};
    }
    return std::nullopt;
  };
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(
      h.rollout().outcome,
      Contains("settings: those that 3.8.0 does not support were removed: wlm.query_group.mode (it "
               "is called wlm.workload_group.mode); the others are as before"));
  EXPECT_THAT(h.rollout().outcome, Not(Contains("settings: as before")));
}

}  // namespace
}  // namespace drover::rollout
