// Which clusters a campaign gets, and how they are divided into waves.
#include "controller/api/campaigns/campaign_draft.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/protocol.h"
#include "controller/api/campaigns/campaign_overlap.h"
#include "controller/api/campaigns/campaign_view.h"
#include "controller/campaign/step.h"
#include "tests/unit/api/fakes.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class CampaignDraftTest : public ::testing::Test {
 protected:
  CampaignDraftTest() {
    parts_.clusters = &clusters_;
    parts_.clock = &clock_;
    parts_.agents = &agents_;
    parts_.rollouts = &rollouts_;
    parts_.coordinator = &coordinator_;
    parts_.parse_cluster_file = [this](const std::string& text, const std::string& file) {
      auto spec = ParseTestFile(text, file);
      if (spec->name == weekend_) spec->windows = {{{5, 6}, 1320, 240, "UTC"}};
      spec->members.resize(1);
      spec->members[0].host = spec->members[0].project = spec->members[0].service = spec->name;
      return spec;
    };
    for (int i = 0; i < 10; ++i) {
      const std::string name = "c" + std::to_string(i);
      const std::string ring = i == 7 ? " ring:canary" : " pair:p" + std::to_string(i / 2);
      EXPECT_TRUE(clusters_.PutCluster({name, name + ring, {}}).ok());
    }
    request_.set_all(true);
    request_.mutable_plan()->set_kind(pb::ROLLOUT_KIND_UPGRADE);
    request_.mutable_plan()->set_to_version("2.19.1");
  }

  pb::WaveSpec& AddWave() { return *request_.mutable_options()->add_waves(); }
  StatusOr<campaign::Campaign> Draft(Role role = Role::kOperator) {
    const auto observe = [this](const std::vector<jobs::ClusterToLookAt>& clusters) {
      std::vector<jobs::Look> looks;
      for (const auto& cluster : clusters) looks.push_back(looks_[cluster.spec.name]);
      return looks;
    };
    warnings_.clear();
    return DraftCampaign(parts_, {role, "alice"}, request_, observe, &warnings_);
  }
  // The clusters of each wave.
  std::vector<std::string> Waves() {
    const auto campaign = Draft();
    if (!campaign.ok()) return {campaign.status().ToString()};
    std::vector<std::string> waves(campaign->waves.size());
    for (const auto& cluster : campaign->clusters) {
      waves.at(static_cast<size_t>(cluster.wave)) += cluster.name.substr(1);
    }
    return waves;
  }

  // The clusters before `first_old` run the image `current`, and the others `old`.
  void SetImages(int first_old, const std::string& current, const std::string& old) {
    agents_.hosts.clear();
    for (int i = 0; i < 10; ++i) {
      rollout::HostView& host = agents_.hosts.emplace_back();
      rollout::ProjectView& project = host.projects.emplace_back();
      rollout::ServiceView& service = project.services.emplace_back();
      host.name = project.name = service.name = "c" + std::to_string(i);
      host.known = host.connected = true;
      host.protocol = kProtocol;
      service.container = rollout::ContainerView();
      service.image = service.container->image = i < first_old ? current : old;
      looks_[host.name].set_version(i < first_old ? "2.19.4" : "2.19.1");
    }
  }

  FakeClusterStore clusters_;
  struct : Clock {
    Time Now() override { return FromUnixMillis(1'766'404'800'000); }  // a Monday
  } clock_;
  FakeRolloutStore rollouts_;
  FakeAgents agents_;
  FakeCoordinator coordinator_{rollouts_};
  std::string weekend_;  // the cluster that has a maintenance window
  std::map<std::string, jobs::Look> looks_;
  std::vector<std::string> warnings_;
  jobs::Parts parts_;
  pb::StartCampaignRequest request_;
};

TEST_F(CampaignDraftTest, WithoutWavesOneClusterGoesFirst) {
  EXPECT_THAT(Waves(), ElementsAre("0", "123456789"));
}

TEST_F(CampaignDraftTest, NumbersSharesAndTheRest) {
  AddWave().set_clusters(1);
  AddWave().set_percent(25);
  AddWave();
  EXPECT_THAT(Waves(), ElementsAre("0", "123", "456789"));
}

TEST_F(CampaignDraftTest, NoClusterFallsBetweenTwoWaves) {
  AddWave().set_selector("ring=canary");
  AddWave().set_clusters(2);
  EXPECT_THAT(Waves(), ElementsAre("7", "01", "2345689"));
}

TEST_F(CampaignDraftTest, WhoIsKeptApartIsKnownByItsLabels) {
  request_.mutable_options()->add_apart("pair");
  const auto campaign = Draft();
  ASSERT_TRUE(campaign.ok()) << campaign.status();
  EXPECT_THAT(campaign->clusters[3].apart, ElementsAre("pair=p1"));
  EXPECT_TRUE(campaign->clusters[7].apart.empty());
  EXPECT_EQ(campaign->limits.clusters, 5);
  EXPECT_EQ(campaign->limits.failed.Of(10), 0);
  EXPECT_EQ(campaign->limits.unreachable.Of(10), 1);
}

TEST_F(CampaignDraftTest, SizedWavesTakeClustersThatNeedTheChangeAndCanStart) {
  looks_["c0"].set_version("2.19.1");
  looks_["c1"].set_problem("connection refused");
  weekend_ = "c2";
  looks_["c3"].set_version("2.19.1, 2.9.0");
  AddWave().set_clusters(1);
  EXPECT_THAT(Waves(), ElementsAre("3", "012456789"));
  request_.add_canaries("c3");
  looks_["c1"].clear_problem();
  EXPECT_THAT(campaign::Canaries(*Draft()), ElementsAre("c3"));
  looks_["c3"].set_version("2.19.1");
  EXPECT_THAT(Message(Draft().status()), HasSubstr("the canaries have changed"));
}

TEST_F(CampaignDraftTest, ACurrentClusterIsNoCanaryHoweverTheTargetIsNamed) {
  AddWave().set_clusters(1);
  agents_.tags = fleet::ImageTags{{"2.19.1", "2.19.4"}, ""};
  SetImages(2, "r/opensearch:2.19.4", "r/opensearch:2.19.1");
  request_.mutable_plan()->set_to_version("patch");
  EXPECT_THAT(Waves(), ElementsAre("2", "013456789"));
  EXPECT_EQ(agents_.tag_lookups, 2) << "one for each running tag";
  SetImages(3, "r/search:2.5.0", "r/search:2.4.0");
  request_.mutable_plan()->set_to_version("2.5.0");
  EXPECT_THAT(Waves(), ElementsAre("3", "012456789"));
  request_.mutable_plan()->clear_to_version();
  request_.mutable_plan()->set_image("r/search:2.5.0");
  EXPECT_THAT(Waves(), ElementsAre("3", "012456789"));
}

TEST_F(CampaignDraftTest, ARangeWithNothingToDoRunsToItsEnd) {
  pb::WaveSpec& wave = AddWave();
  wave.set_clusters(1);
  wave.mutable_soak()->set_seconds(3600);
  agents_.tags = fleet::ImageTags{{"2.19.1", "2.19.4"}, ""};
  SetImages(10, "r/opensearch:2.19.4", "");
  request_.mutable_plan()->set_to_version("patch");
  campaign::Campaign c = Draft().value();
  EXPECT_TRUE(warnings_.empty());
  c = campaign::Step(c, {clock_.Now(), campaign::Asked{campaign::Request::kStart, "alice"}}).next;
  campaign::PlanView there;
  there.verdict = campaign::PlanView::Verdict::kThere;
  for (size_t i = 0; i < c.clusters.size(); ++i) {
    c = campaign::Step(c, {clock_.Now(), campaign::Planned{i, c.clusters[i].attempt, there}}).next;
  }
  EXPECT_EQ(c.phase, campaign::Phase::kDone);
  EXPECT_EQ(c.reason, "");
}

TEST_F(CampaignDraftTest, ProblemsOfASelectorWaveAreReported) {
  pb::WaveSpec& wave = AddWave();
  wave.set_selector("ring=canary");
  wave.mutable_soak()->set_seconds(60);
  weekend_ = "c7";
  ASSERT_TRUE(Draft().ok());
  EXPECT_THAT(warnings_,
              ElementsAre(HasSubstr(
                  "c7 (wave 1) can delay all later waves: its maintenance window opens Sat")));
  looks_["c7"].set_version("2.19.1");
  ASSERT_TRUE(Draft().ok());
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("its soak will be skipped; without a canary")));
  wave.set_selector("ring=canry");
  EXPECT_THAT(Message(Draft().status()), HasSubstr("matches none"));
}

TEST_F(CampaignDraftTest, AnEmptyWavePassesItsApprovalOn) {
  AddWave().set_clusters(1);
  pb::WaveSpec& empty = AddWave();
  empty.set_selector("ring=none");
  empty.set_ask(true);
  EXPECT_TRUE(Draft()->waves.at(2).ask);
}

TEST_F(CampaignDraftTest, ApartCoversUnselectedPartnersAndRefusesAnUnknownLabel) {
  request_.set_all(false);
  request_.mutable_plan()->set_cluster("c2");
  request_.mutable_options()->add_apart("pair");
  const campaign::Campaign c = Draft().value();
  EXPECT_THAT(PartnersOf(c, c.clusters[0]), ElementsAre("c3"));
  request_.mutable_options()->add_apart("pairs");
  EXPECT_THAT(Message(Draft().status()), HasSubstr("no selected cluster has the label 'pairs'"));
}

TEST_F(CampaignDraftTest, TheViewShowsSkippedSoaksAndActionsPerCluster) {
  AddWave().set_clusters(1);
  campaign::Campaign c = Draft().value();
  c.id = "5e21c0aa";
  c.phase = campaign::Phase::kWave;
  c.wave = 1;
  c.waves[0].soak = Millis(60'000);
  c.clusters[0].standing = campaign::Standing::kDone;
  c.clusters[1].standing = campaign::Standing::kRolling;
  c.clusters[1].pause = campaign::Pause::kRule;
  c.clusters[2].standing = campaign::Standing::kBlocked;
  pb::Campaign shown;
  ToProto(c, clock_.Now(), &shown);
  EXPECT_EQ(shown.waves(0).soak_state(), pb::SOAK_STATE_SKIPPED);
  EXPECT_EQ(shown.at_target(), 1U);
  EXPECT_EQ(shown.counts().at("asking"), 1U);
  pb::CampaignCluster row;
  ToProto(parts_, c, c.clusters[1], &row);
  ASSERT_EQ(row.actions_size(), 2);
  EXPECT_EQ(row.actions(0).command(), "drover rollout approve 5e21c0aa --cluster c1");
  EXPECT_EQ(row.actions(1).command(), "drover rollout skip 5e21c0aa c1");
}

TEST_F(CampaignDraftTest, NoSelectorIsNotEveryCluster) {
  request_.set_all(false);
  EXPECT_EQ(Draft().status().code(), StatusCode::kInvalidArgument);
}

TEST_F(CampaignDraftTest, OnlyAnAdminHasTheControllerAskAnAddress) {
  request_.mutable_options()->set_check("https://127.0.0.1/go");
  EXPECT_EQ(Draft().status().code(), StatusCode::kPermissionDenied);
  EXPECT_THAT(Message(Draft(Role::kAdmin).status()), HasSubstr("only during a soak"));
  AddWave().mutable_soak()->set_seconds(60);
  EXPECT_EQ(Draft(Role::kAdmin)->check, "https://127.0.0.1/go");
  request_.mutable_options()->set_check("/etc/passwd");
  EXPECT_THAT(Message(Draft(Role::kAdmin).status()), HasSubstr("'/etc/passwd' is not a URL"));
}

TEST_F(CampaignDraftTest, OneClusterIsChosenByItsName) {
  request_.mutable_plan()->set_cluster("c3");
  EXPECT_EQ(Draft().status().code(), StatusCode::kInvalidArgument) << "beside `all`";
  request_.set_all(false);
  const auto campaign = Draft();
  ASSERT_TRUE(campaign.ok()) << campaign.status();
  ASSERT_EQ(campaign->clusters.size(), 1U);
  EXPECT_EQ(campaign->clusters[0].name, "c3");
  EXPECT_TRUE(campaign->OfOne());
  request_.mutable_plan()->set_cluster("c99");
  EXPECT_EQ(Draft().status().code(), StatusCode::kNotFound);
}

TEST_F(CampaignDraftTest, AVersionIsNeeded) {
  request_.mutable_plan()->set_to_version("newest");
  EXPECT_THAT(Message(Draft().status()), HasSubstr("'newest' is not a version"));
  request_.mutable_plan()->clear_to_version();
  request_.mutable_plan()->set_kind(pb::ROLLOUT_KIND_RESTART);
  EXPECT_TRUE(Draft().ok()) << Draft().status();
}

TEST_F(CampaignDraftTest, AStoppedOrPausedCampaignRefusesItsRepetition) {
  const campaign::Campaign draft = *Draft();
  campaign::Campaign other = draft;
  other.selector = "spelled=otherwise";
  for (auto& cluster : other.clusters) cluster.standing = campaign::Standing::kFailed;
  for (const auto phase : {campaign::Phase::kStopped, campaign::Phase::kPaused}) {
    other.phase = phase;
    EXPECT_THAT(Message(CheckOverlap(draft, other, &warnings_)), HasSubstr("resume or abort it"));
  }
  other.wanted.to_version = "2.19.0";
  EXPECT_TRUE(CheckOverlap(draft, other, &warnings_).ok());
}

TEST_F(CampaignDraftTest, AClusterThatIsHeldBackIsNotAtTheTarget) {
  campaign::Campaign done = *Draft();
  for (auto& cluster : done.clusters) cluster.standing = campaign::Standing::kDone;
  done.clusters[0].lookup.held_back = done.clusters[1].lookup.held_back = "2.19.4";
  done.clusters[1].hops = 1;
  pb::Campaign shown;
  ToProto(done, clock_.Now(), &shown);
  EXPECT_EQ(shown.held_back(), 1U);
  EXPECT_EQ(shown.at_target(), 9U);
  EXPECT_EQ(shown.counts().at("done"), 10U) << "older clients take their exit code from it";
}

}  // namespace
}  // namespace drover::api
