// Campaigns over a store and a coordinator whose rollouts end when the test says so.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <condition_variable>
#include <set>
#include <utility>

#include "controller/driver/campaigns/campaign_work.h"
#include "controller/driver/campaigns/live_campaigns.h"
#include "controller/rollout/control.h"
#include "controller/rollout/holds.h"
#include "controller/store/convert/convert_campaign.h"
#include "tests/support/memory_store.h"
#include "tests/support/sample_rollout.h"

namespace drover::driver {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

// Plans and starts whatever it is asked for.
class FakeCoordinator : public Coordinator {
 public:
  StatusOr<std::shared_ptr<const rollout::Plan>> CreatePlan(const rollout::PlanRequest& request,
                                                            const std::string&) override {
    const std::lock_guard lock(mutex_);
    rollout::Plan plan = testing::SamplePlan("plan" + std::to_string(plans_.size()));
    plan.request = request;
    plan.from_version = "2.17.1";
    plan.observed_nodes = 3;
    const std::string id = plan.id.str();
    return plans_[id] = std::make_shared<const rollout::Plan>(std::move(plan));
  }
  StatusOr<rollout::Rollout> Start(const std::string& id, const std::string&, Refusal*) override {
    const std::lock_guard lock(mutex_);
    if (auto why = std::exchange(trouble_, OkStatus()); !why.ok()) return why;
    rollout::Rollout rollout = testing::SampleRollout(plans_.at(id));
    rollout.sequence = ++sequence_;
    rollouts_.emplace(id, rollout);
    changed_.notify_all();
    return rollouts_.at(id);
  }
  StatusOr<rollout::Rollout> Ask(const std::string& id, const rollout::Asked& asked) override {
    const std::lock_guard lock(mutex_);
    if (auto why = std::exchange(trouble_, OkStatus()); !why.ok()) return why;
    if (asked.request == rollout::Request::kPause)
      rollouts_.at(id).holds.push_back({rollout::PauseCause::kCampaign, asked.campaign, asked.by});
    asked_.push_back(id + " " + rollout::Name(asked.request));
    changed_.notify_all();
    return rollouts_.at(id);
  }
  StatusOr<rollout::Rollout> Get(const std::string& id) override {
    const std::lock_guard lock(mutex_);
    const auto found = rollouts_.find(id);
    if (found == rollouts_.end()) return NotFound("no rollout " + id);
    return found->second;
  }
  Status CheckIdle(const std::string& cluster) override {
    return cluster == "reindexing" ? FailedPrecondition("a reindex is running") : OkStatus();
  }
  SubscriptionId SubscribeRecords(RecordObserver observer) override {
    const std::lock_guard lock(mutex_);
    observer_ = std::move(observer);
    return 1;
  }
  void Unsubscribe(SubscriptionId) override {
    const std::lock_guard lock(mutex_);
    observer_ = nullptr;
  }
  void Append(const rollout::Record&) override {}
  void Show(const std::vector<store::StoredRecord>& records) override {
    const std::lock_guard lock(mutex_);
    for (const store::StoredRecord& stored : records) shown_.insert(stored.record.kind);
  }
  StatusOr<rollout::World> Observe(const std::string&) override { return Unimplemented("fake"); }
  StatusOr<std::vector<rollout::CheckResult>> Check(const rollout::PlanRequest&) override {
    return Unimplemented("fake");
  }
  StatusOr<rollout::Plan> Draft(const rollout::PlanRequest&) override {
    return Unimplemented("fake");
  }
  StatusOr<std::shared_ptr<const rollout::Plan>> GetPlan(const std::string&) override {
    return Unimplemented("fake");
  }
  StatusOr<std::vector<rollout::Rollout>> List(const std::string&, size_t) override {
    return Unimplemented("fake");
  }
  StatusOr<SubscriptionId> Subscribe(const std::string&, RolloutObserver) override {
    return Unimplemented("fake");
  }

  // Of the next thing that is to be committed.
  void Trouble(Status why) {
    const std::lock_guard lock(mutex_);
    trouble_ = std::move(why);
  }

  // Waits until rollouts of these clusters run; returns their ids by cluster.
  std::map<std::string, std::string> Await(size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::seconds(20), [&] { return rollouts_.size() >= count; });
    std::map<std::string, std::string> running;
    for (const auto& [id, rollout] : rollouts_) running[rollout.plan->request.cluster] = id;
    return running;
  }
  std::vector<std::string> AwaitAsked(size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::seconds(20), [&] { return asked_.size() >= count; });
    return asked_;
  }
  std::set<std::string> Shown() {
    const std::lock_guard lock(mutex_);
    return shown_;
  }
  void End(const std::string& id, rollout::Phase phase, const std::string& reason = "") {
    const std::lock_guard lock(mutex_);
    rollout::Rollout& rollout = rollouts_.at(id);
    rollout.phase = phase;
    rollout.reason = reason;
    rollout.sequence = ++sequence_;
    store::StoredRecord record;
    record.rollout = RolloutId(id);
    record.record.kind = "rollout.state";
    if (observer_) observer_(record);
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  uint64_t sequence_ = 0;
  Status trouble_;
  std::map<std::string, std::shared_ptr<const rollout::Plan>> plans_;
  std::map<std::string, rollout::Rollout> rollouts_;
  std::vector<std::string> asked_;
  std::set<std::string> shown_;  // kinds of records
  RecordObserver observer_;
};

class CampaignsTest : public ::testing::Test {
 protected:
  void SetUp() override { Boot(); }

  // Another controller on the same database.
  void Boot() {
    campaigns_.reset();
    campaigns_ = std::make_unique<LiveCampaigns>(
        store_, coordinator_, [] { return std::vector<rollout::HostView>(); },
        [](const std::string&) { return std::string(); }, clock_);
    ASSERT_TRUE(campaigns_->Recover().ok());
  }

  std::string Start(const std::vector<std::string>& names) {
    campaign::Campaign campaign;
    campaign.wanted.to_version = "2.19.1";
    campaign.waves.resize(1);
    for (const std::string& name : names) campaign.clusters.push_back({name});
    const auto started = campaigns_->Start(campaign, "alice");
    EXPECT_TRUE(started.ok()) << started.status();
    return started.ok() ? started->id : "";
  }

  // The campaign once it is in this phase.
  campaign::Campaign Await(const std::string& id, campaign::Phase phase) {
    struct Seen {
      std::mutex mutex;
      std::condition_variable changed;
      bool there = false;
    };
    const auto seen = std::make_shared<Seen>();
    const SubscriptionId subscription =
        campaigns_->Subscribe(id, [seen, phase](const auto& campaign, const auto&) {
          const std::lock_guard lock(seen->mutex);
          seen->there = seen->there || campaign.phase == phase;
          seen->changed.notify_all();
        });
    if (campaigns_->Get(id)->phase != phase) {
      std::unique_lock lock(seen->mutex);
      seen->changed.wait_for(lock, std::chrono::seconds(20), [&] { return seen->there; });
    }
    campaigns_->Unsubscribe(subscription);
    return *campaigns_->Get(id);
  }

  SystemClock clock_;
  testing::MemoryStore store_;
  FakeCoordinator coordinator_;
  std::unique_ptr<LiveCampaigns> campaigns_;
};

TEST_F(CampaignsTest, RollsEachClusterAndEnds) {
  const std::string id = Start({"logs", "search"});
  const auto running = coordinator_.Await(2);
  ASSERT_EQ(running.size(), 2U);
  for (const auto& [cluster, rollout] : running) {
    coordinator_.End(rollout, rollout::Phase::kSucceeded);
  }
  const campaign::Campaign ended = Await(id, campaign::Phase::kDone);
  EXPECT_EQ(ended.phase, campaign::Phase::kDone);
  EXPECT_EQ(campaign::Count(ended, campaign::Standing::kDone), 2);
  EXPECT_THAT(coordinator_.Shown(),
              ::testing::IsSupersetOf({"campaign.created", "campaign.state", "campaign.cluster"}))
      << "who follows events sees the campaign's as they come";
}

TEST_F(CampaignsTest, AStartThatGaveNoAnswerIsMadeAgain) {
  coordinator_.Trouble(Unavailable("another program holds the database"));
  Start({"logs"});
  EXPECT_EQ(coordinator_.Await(1).size(), 1U);
  coordinator_.Trouble(MakeStatus(StatusCode::kResourceExhausted, "disk full"));
  Start({"search"});
  EXPECT_EQ(coordinator_.Await(2).size(), 2U);
}

TEST_F(CampaignsTest, WhatARolloutCouldNotCommitIsAskedAgain) {
  const std::string id = Start({"logs"});
  const auto running = coordinator_.Await(1);
  ASSERT_EQ(running.size(), 1U);
  coordinator_.Trouble(MakeStatus(StatusCode::kResourceExhausted, "disk full"));
  ASSERT_TRUE(campaigns_->Ask(id, {campaign::Request::kPause, "alice"}).ok());
  EXPECT_THAT(coordinator_.AwaitAsked(1), ElementsAre(running.at("logs") + " pause"));
}

// Nobody could start one that a crash between two commits has kept from it.
TEST_F(CampaignsTest, IsBegunAndStartedAtOnce) {
  testing::MemoryStore store;
  CampaignDriver driver(
      store, [](const auto&, const auto&) {}, [](const auto&, const auto&) {});
  campaign::Campaign campaign;
  campaign.id = "5e21c0aa";
  campaign.waves.resize(1);
  campaign.clusters.push_back({"logs"});
  ASSERT_TRUE(driver.Start(campaign, "alice", clock_.Now()).ok());
  EXPECT_EQ(store.commits(), 1);
  EXPECT_EQ(store.LoadCampaign("5e21c0aa")->phase, campaign::Phase::kWave);
  EXPECT_EQ(store.LoadCampaign("5e21c0aa")->started_by, "alice");
}

// What ends while no controller runs is read when the next one starts.
TEST_F(CampaignsTest, SurvivesTheController) {
  const std::string id = Start({"logs", "search"});
  const auto running = coordinator_.Await(2);
  ASSERT_EQ(running.size(), 2U);
  campaigns_->Stop();
  for (const auto& [cluster, rollout] : running) {
    coordinator_.End(rollout, rollout::Phase::kSucceeded);
  }
  Boot();
  EXPECT_EQ(Await(id, campaign::Phase::kDone).phase, campaign::Phase::kDone);
  EXPECT_EQ(coordinator_.Await(2).size(), 2U) << "none was started twice";
}

TEST_F(CampaignsTest, AFailureHoldsWhoHasStoppedNoMember) {
  const std::string id = Start({"logs", "search"});
  const auto running = coordinator_.Await(2);
  ASSERT_EQ(running.size(), 2U);
  coordinator_.End(running.at("logs"), rollout::Phase::kPaused, "no space left on device");
  const campaign::Campaign stopped = Await(id, campaign::Phase::kStopped);
  EXPECT_EQ(stopped.clusters[0].reason, "no space left on device");
  EXPECT_THAT(coordinator_.AwaitAsked(1), ElementsAre(running.at("search") + " pause"));
}

TEST_F(CampaignsTest, AnIdMayBeShortened) {
  const std::string id = Start({"logs"});
  EXPECT_EQ(campaigns_->Get(id)->id, id);
  EXPECT_EQ(campaigns_->Get("zzzz").status().code(), StatusCode::kNotFound);
  const auto refused = campaigns_->Ask(id, {campaign::Request::kApprove, "alice"});
  EXPECT_EQ(refused.status().code(), StatusCode::kFailedPrecondition);
}

TEST_F(CampaignsTest, NothingIsPlannedStartedOrResumedWhileAClusterOrItsPartnerIsBusy) {
  CampaignWork work(coordinator_, nullptr, nullptr, clock_);
  campaign::PlanCluster plan;
  plan.partners = {"reindexing"};
  for (const bool own : {true, false}) {
    plan.request.cluster = own ? "reindexing" : "logs";
    const auto view = std::get<campaign::Planned>(work.Do(campaign::Action(plan), {}).event).plan;
    EXPECT_EQ(view.verdict, campaign::PlanView::Verdict::kBusy);
    EXPECT_EQ(view.wait, own ? campaign::Wait::kOtherWork : campaign::Wait::kPartner);
  }
  const std::string id = (*coordinator_.CreatePlan({}, ""))->id.str();
  EXPECT_EQ(id, "plan0") << "no plan was saved before";
  work.Do(campaign::Action(campaign::StartRollout{id, "logs", plan.partners}), {});
  EXPECT_FALSE(coordinator_.Get(id).ok());
  work.Do(campaign::Action(campaign::StartRollout{id, "logs"}), {});
  ASSERT_TRUE(coordinator_.Get(id).ok());
  work.Do(campaign::Action(
              campaign::AskRollout{id, {rollout::Request::kResume, "bob", ""}, plan.partners}),
          {});
  EXPECT_TRUE(coordinator_.AwaitAsked(0).empty());
}

TEST(StoredCampaignTest, ASoakOfAnEarlierReleaseCountsUpToItsLastSample) {
  store::v1::CampaignState stored;
  stored.set_phase(store::v1::CAMPAIGN_PHASE_SOAKING);
  stored.set_wave(2);
  stored.set_next_look_ms(660'000);
  stored.set_soak_until_ms(3'600'000);
  for (int wave = 0; wave < 3; ++wave) {
    stored.add_waves()->set_soak_ms(3'600'000);
    store::v1::CampaignCluster& cluster = *stored.add_clusters();
    cluster.set_wave(wave);
    cluster.set_standing(store::v1::STANDING_DONE);
    cluster.set_hops(wave);
    cluster.add_approved("it does not serve while its only cluster manager restarts");
  }
  store::DecodeErrors errors;
  const campaign::Campaign c = campaign::Step(store::FromProto(stored, &errors),
                                              {FromUnixMillis(9'000'000), campaign::Recovered{}})
                                   .next;
  EXPECT_FALSE(c.waves[0].soak_passed) << "it changed no cluster";
  EXPECT_TRUE(c.waves[1].soak_passed);
  EXPECT_EQ(c.waves[2].soaked, Millis(600'000));
  EXPECT_EQ(c.phase, campaign::Phase::kSoaking);
  EXPECT_TRUE(c.clusters[0].downtime_approved);
}

class SoakedCluster final : public FakeCoordinator {
 public:
  StatusOr<rollout::World> Observe(const std::string&) override { return world; }
  StatusOr<std::shared_ptr<const rollout::Plan>> GetPlan(const std::string&) override {
    DROVER_RETURN_IF_ERROR(readable);
    return std::make_shared<const rollout::Plan>(plan);
  }
  Status readable;
  rollout::World world;
  rollout::Plan plan;
};

TEST(SoakSampleTest, FailsOnAnotherVersionOrCluster) {
  SoakedCluster cluster;
  SystemClock clock;
  CampaignWork work(cluster, nullptr, nullptr, clock);
  const auto sample = [&work] {
    return std::get<campaign::ClusterSeen>(
               work.Do(campaign::Action(campaign::LookAtCluster{}), {}).event)
        .wrong;
  };
  cluster.world.cluster.nodes.emplace_back().version = cluster.plan.request.to_version = "2.19.4";
  EXPECT_EQ(sample(), "");
  cluster.world.cluster.nodes[0].version = "2.17.1";
  EXPECT_THAT(sample(), ::testing::HasSubstr("runs 2.17.1 instead of 2.19.4"));
  cluster.world.cluster.cluster_uuid = "standby";
  EXPECT_THAT(sample(), ::testing::HasSubstr("another cluster"));
  cluster.readable = Unavailable("the database is locked");
  EXPECT_THAT(sample(), ::testing::HasSubstr("the database is locked"));
}

}  // namespace
}  // namespace drover::driver
