#include "controller/driver/retention.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/store/store.h"
#include "tests/support/sample_rollout.h"

namespace drover::driver {
namespace {

using store::EntryKind;
using ::testing::UnorderedElementsAre;

class RetentionTest : public ::testing::Test {
 protected:
  static constexpr Millis kDay{86'400'000};
  using Change = std::function<void(rollout::Plan&, rollout::Rollout&)>;

  void AddPlan(const std::string& id) {
    rollout::Plan plan = drover::testing::SamplePlan(id, "logs");
    plan.created_at = at_;
    ASSERT_TRUE(store_->SavePlan(plan).ok());
  }
  // An upgrade that failed before it changed anything, unless `change` says otherwise.
  void AddRollout(const std::string& id, const Change& change = nullptr) {
    const auto plan = std::make_shared<rollout::Plan>(drover::testing::SamplePlan(id, "logs"));
    rollout::Rollout rollout = drover::testing::SampleRollout(plan);
    rollout.phase = rollout::Phase::kFailed;
    rollout.checks.emplace_back();
    if (change) change(*plan, rollout);
    ASSERT_TRUE(store_->SavePlan(*plan).ok());
    ASSERT_TRUE(store_->Commit(&rollout, at_, {drover::testing::SampleRecord(id)}, nullptr).ok());
  }
  void AddCampaign(const std::string& id, const std::string& plan, bool open) {
    campaign::Campaign campaign;
    campaign.id = id;
    campaign.clusters.emplace_back().plan = plan;
    if (!open) {
      campaign.phase = campaign::Phase::kDone;
      campaign.ended_at = at_;
    }
    ASSERT_TRUE(
        store_->CommitCampaign(&campaign, at_, {drover::testing::SampleRecord(id)}, nullptr).ok());
  }
  std::vector<std::string> KeptBy(const RetentionPolicy& policy, EntryKind kind) {
    EXPECT_EQ(Retention(*store_, *store_, clock_, policy).Sweep(), OkStatus());
    const auto entries = store_->FindEntries({.kind = kind});
    std::vector<std::string> ids;
    for (const store::Entry& entry : entries.value()) ids.push_back(entry.id);
    return ids;
  }

  SystemClock clock_;
  Time at_ = clock_.Now() - 2 * kDay;
  std::unique_ptr<store::Store> store_ = store::OpenStore(store::kInMemory).value();
};

TEST_F(RetentionTest, ByDefaultOnlyUnstartedPlansExpire) {
  for (int i = 0; i < 45; ++i) AddPlan("old" + std::to_string(i));
  AddPlan("awaited");
  AddCampaign("done", "old0", false);
  AddCampaign("open", "awaited", true);
  AddRollout("first");
  AddRollout("second");
  at_ = clock_.Now();
  AddPlan("recent");
  const auto cached = store_->LoadPlan(PlanId("old0"));
  EXPECT_THAT(KeptBy({kDay}, EntryKind::kUnstartedPlan), UnorderedElementsAre("awaited", "recent"));
  EXPECT_EQ(store_->LoadPlan(PlanId("old0")).status().code(), StatusCode::kNotFound);
  EXPECT_THAT(KeptBy({kDay}, EntryKind::kRollout), UnorderedElementsAre("first", "second"));
  EXPECT_THAT(KeptBy({kDay}, EntryKind::kCampaign), UnorderedElementsAre("done", "open"));
}

TEST_F(RetentionTest, KeepsWhatIsStillNeeded) {
  AddRollout("failed");
  AddRollout("restart", [](auto& plan, auto& r) {
    plan.request.kind = rollout::Kind::kRestart;
    r.members[0].node.NewImageSeen();
  });
  AddRollout("upgrade", [](auto&, auto& r) { r.members[0].node.StartOrdered(true); });
  AddRollout("backup", [](auto&, auto& r) { r.members[0].backup.Taken("/backups/1"); });
  AddRollout("rollback", [](auto& plan, auto&) { plan.undo.emplace(); });
  AddRollout("closed", [](auto&, auto& r) { r.cleanup.Excludes("os-1"); });
  AddRollout("paused", [](auto&, auto& r) { r.phase = rollout::Phase::kPaused; });
  AddRollout("only", [](auto& plan, auto&) { plan.request.cluster = "audit"; });
  AddRollout("soaking");
  AddCampaign("old", "failed", false);
  AddCampaign("open", "soaking", true);
  AddCampaign("latest", "", false);
  at_ = clock_.Now();
  AddRollout("recent");
  AddRollout("newest");
  EXPECT_THAT(KeptBy({kDay, kDay}, EntryKind::kRollout),
              UnorderedElementsAre("upgrade", "backup", "rollback", "closed", "paused", "only",
                                   "soaking", "recent", "newest"));
  EXPECT_FALSE(store_->LoadPlan(PlanId("restart")).ok());
  EXPECT_THAT(KeptBy({kDay, kDay}, EntryKind::kCampaign), UnorderedElementsAre("open", "latest"));
  EXPECT_EQ(store_->ListRecords(RolloutId(), 0, 100).value().size(), 11U);
}

TEST_F(RetentionTest, TheStoreKeepsOpenRolloutsStartedPlansAndTheNewestEvent) {
  AddRollout("paused", [](auto&, auto& r) { r.phase = rollout::Phase::kPaused; });
  AddRollout("last");
  EXPECT_EQ(store_->RemoveEntries(EntryKind::kRollout, {"paused", "last", "none"}).value(), 0U);
  EXPECT_EQ(store_->RemoveEntries(EntryKind::kUnstartedPlan, {"last"}).value(), 0U);
}

}  // namespace
}  // namespace drover::driver
