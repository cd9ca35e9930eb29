// What every store keeps of campaigns.
#include <gmock/gmock.h>

#include "tests/contract/store_contract.h"
#include "tests/support/fields.h"
#include "tests/support/sample_rollout.h"

namespace drover::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

campaign::Campaign Sample(const std::string& id) {
  campaign::Campaign campaign;
  campaign.id = id;
  campaign.phase = campaign::Phase::kWave;
  campaign.clusters.resize(2);
  campaign.clusters[0].name = "logs";
  campaign.clusters[1].name = "search";
  return campaign;
}

rollout::Record About(const std::string& cluster) {
  rollout::Record record{"campaign.cluster", "", "", cluster + " done", {}};
  if (!cluster.empty()) record.fields["cluster"] = cluster;
  return record;
}

std::vector<std::string> Ids(const StatusOr<std::vector<campaign::Campaign>>& campaigns) {
  std::vector<std::string> ids;
  if (!campaigns.ok()) return {campaigns.status().ToString()};
  for (const auto& campaign : *campaigns) ids.push_back(campaign.id);
  return ids;
}

}  // namespace

TEST_P(CampaignContract, EveryFieldComesBack) {
  campaign::Campaign campaign;
  Filler().Fill(campaign);
  Put(&campaign);
  const auto loaded = store_->LoadCampaign(campaign.id);
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_TRUE(Same(*loaded, campaign));
}

TEST_P(CampaignContract, TheNewestStateCounts) {
  campaign::Campaign campaign = Sample("cccc0001");
  Put(&campaign);
  campaign.clusters[1].standing = campaign::Standing::kRolling;
  Put(&campaign);
  const auto loaded = store_->LoadCampaign(campaign.id);
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->clusters[1].standing, campaign::Standing::kRolling);
  EXPECT_THAT(Ids(store_->ListCampaigns(10)), ElementsAre("cccc0001"));
}

TEST_P(CampaignContract, UnfinishedOnesOldestFirstAndAllNewestFirst) {
  for (const char* id : {"cccc0001", "cccc0002", "cccc0003"}) {
    campaign::Campaign campaign = Sample(id);
    if (campaign.id == "cccc0002") campaign.phase = campaign::Phase::kAborted;
    Put(&campaign);
  }
  EXPECT_THAT(Ids(store_->LoadUnfinishedCampaigns()), ElementsAre("cccc0001", "cccc0003"));
  EXPECT_THAT(Ids(store_->ListCampaigns(2)), ElementsAre("cccc0003", "cccc0002"));
}

TEST_P(CampaignContract, ItsRecordsAreInTheHistoryOfAll) {
  rollout::Rollout rollout = Begin("aaaa0001");
  Commit(&rollout, {SampleRecord("a")});
  campaign::Campaign campaign = Sample("cccc0001");
  Put(&campaign, {About(""), About("search")});
  EXPECT_EQ(campaign.sequence, 3U);

  const auto own = store_->ListRecords(RolloutId("cccc0001"), 0, 10);
  ASSERT_TRUE(own.ok()) << own.status();
  ASSERT_EQ(own->size(), 2U);
  EXPECT_EQ((*own)[0].cluster, "");
  EXPECT_EQ((*own)[1].cluster, "search");
  const auto all = store_->ListRecords(RolloutId(), 0, 10);
  ASSERT_TRUE(all.ok());
  ASSERT_EQ(all->size(), 3U);
  EXPECT_EQ((*all)[0].cluster, "logs");
  EXPECT_EQ((*all)[2], (*own)[1]);
}

// They tell why clusters were changed: not the fleet's comings and goings.
TEST_P(CampaignContract, ItsRecordsAreNotForgotten) {
  campaign::Campaign campaign = Sample("cccc0001");
  Put(&campaign, {About("search")});
  ASSERT_TRUE(store_->AppendRecord(now_, SampleRecord("fleet")).ok());
  ASSERT_TRUE(store_->AppendRecord(now_, SampleRecord("fleet")).ok());
  const auto forgotten = store_->ForgetRecords(now_ + Millis(1), 10);
  ASSERT_TRUE(forgotten.ok());
  EXPECT_EQ(*forgotten, 1U);
  EXPECT_EQ(store_->ListRecords(RolloutId("cccc0001"), 0, 10)->size(), 1U);
}

TEST_P(CampaignContract, AnIdIsUniqueOverPlansToo) {
  Begin("aaaa0001");
  campaign::Campaign campaign = Sample("aaaa0001");
  const Status status = store_->CommitCampaign(&campaign, now_, {About("")}, nullptr);
  EXPECT_EQ(status.code(), StatusCode::kAlreadyExists);
  EXPECT_EQ(campaign.sequence, 0U);
  const Status none = store_->LoadCampaign("aaaa0001").status();
  EXPECT_EQ(none.code(), StatusCode::kNotFound);
  EXPECT_THAT(Message(none), HasSubstr("aaaa0001"));
}

}  // namespace drover::testing
