// Campaigns on the command line: what is asked, what is shown, how it ends.
#include "controller/cli/render/campaign.h"

#include <gmock/gmock.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "controller/cli/commands/campaigns/waves.h"
#include "controller/cli/render/status.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

v1::CampaignCluster& Add(v1::Campaign& campaign, const std::string& name,
                         v1::ClusterStanding standing, const std::string& reason = "") {
  v1::CampaignCluster& cluster = *campaign.add_clusters();
  cluster.set_name(name);
  cluster.set_standing(standing);
  cluster.set_reason(reason);
  return cluster;
}

// 200 clusters, the second of three waves.
v1::Campaign Sample() {
  v1::Campaign campaign;
  campaign.set_id("5e21c0aa");
  campaign.set_kind(v1::ROLLOUT_KIND_UPGRADE);
  campaign.set_selector("env=prod");
  campaign.set_to_version("2.19.4");
  campaign.set_state(v1::CAMPAIGN_STATE_WAVE);
  campaign.set_wave(2);
  for (const auto& [name, all, ended] :
       {std::tuple("1", 1, 1), std::tuple("20%", 40, 30), std::tuple("the rest", 159, 0)}) {
    v1::CampaignWave& wave = *campaign.add_waves();
    wave.set_name(name);
    wave.set_clusters(static_cast<uint32_t>(all));
    wave.set_ended(static_cast<uint32_t>(ended));
    wave.set_at_target(static_cast<uint32_t>(ended));
  }
  campaign.mutable_waves(0)->mutable_soak()->set_seconds(86'400);
  campaign.mutable_waves(0)->set_soak_state(v1::SOAK_STATE_PASSED);
  campaign.mutable_waves(1)->mutable_soak()->set_seconds(14'400);
  campaign.mutable_waves(2)->set_ask(true);
  auto& counts = *campaign.mutable_counts();
  counts["done"] = 30;
  counts["failed"] = 1;
  counts["rolling"] = 10;
  counts["waiting"] = 159;
  campaign.set_most_failed(1);
  campaign.mutable_started_at()->set_seconds(1'800'000'000);
  v1::CampaignCluster& failed = Add(campaign, "logs-eu-4", v1::CLUSTER_STANDING_FAILED,
                                    "os-7 ended at boot: no space left on device");
  failed.set_from_version("2.18.0");
  failed.set_batch(3);
  failed.set_batches(9);
  failed.set_rollout_id("7f3c9a1e");
  failed.mutable_since()->set_seconds(1'800'003'600);
  for (int i = 0; i < 10; ++i) {
    v1::CampaignCluster& rolling =
        Add(campaign, "search-" + std::to_string(i), v1::CLUSTER_STANDING_ROLLING);
    rolling.set_now(i == 0 ? "search-0-2: waits for 12 shards" : "os-2: waits for 12 shards");
    rolling.mutable_since()->set_seconds(1'800'003'600 + i);
  }
  return campaign;
}

class CampaignCliTest : public CliTest {
 protected:
  CampaignCliTest() {
    rollouts_.get = [](const auto&, auto&) {
      return grpc::Status(grpc::StatusCode::NOT_FOUND, "there is no rollout");
    };
    rollouts_.resume = [](const auto&, auto&) {
      return grpc::Status(grpc::StatusCode::NOT_FOUND, "there is no rollout");
    };
    campaigns_.campaign = Sample();
  }

  // The watch sees the campaign end like this.
  void EndAs(const std::map<std::string, uint32_t>& counts) {
    v1::Campaign& last = *campaigns_.messages.emplace_back().mutable_campaign();
    last = Sample();
    last.set_state(v1::CAMPAIGN_STATE_DONE);
    last.clear_counts();
    last.mutable_counts()->insert(counts.begin(), counts.end());
  }
};

TEST_F(CampaignCliTest, StartsWithItsWavesAndWatches) {
  EndAs({{"done", 200}});
  const Result result = Run({"upgrade", "--selector", "env=prod", "--to", "2.19.4", "--waves",
                             "1,10%,rest", "--soak", "1h", "--max-failed", "2", "--ask", "--yes"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  ASSERT_EQ(campaigns_.started.size(), 2U);
  EXPECT_TRUE(campaigns_.started[0].only_draft());
  const v1::StartCampaignRequest& request = campaigns_.started[1];
  EXPECT_FALSE(request.only_draft());
  EXPECT_EQ(request.selector(), "env=prod");
  EXPECT_EQ(request.plan().to_version(), "2.19.4");
  EXPECT_TRUE(request.plan().follow_path());
  ASSERT_EQ(request.options().waves_size(), 3);
  EXPECT_EQ(request.options().waves(1).percent(), 10U);
  EXPECT_EQ(request.options().waves(1).soak().seconds(), 3600);
  EXPECT_FALSE(request.options().waves(2).has_soak());
  EXPECT_EQ(request.options().failed().clusters(), 2U);
}

TEST_F(CampaignCliTest, AnApprovalNamesWhereItComesFrom) {
  rollouts_.approve = [](const auto&, auto&) {
    return grpc::Status(grpc::StatusCode::NOT_FOUND, "there is no rollout");
  };
  const Result result = Run({"rollout", "approve", campaigns_.campaign.id(), "--by", "CHG0042"});
  EXPECT_EQ(campaigns_.asked.request(), v1::CAMPAIGN_REQUEST_APPROVE) << result.err;
  EXPECT_EQ(campaigns_.asked.reason(), "approved by CHG0042");
}

TEST_F(CampaignCliTest, AClusterThatIsBlockedAfterAHopIsPartlyUpgraded) {
  EndAs({{"done", 199}, {"blocked", 1}});
  Add(*campaigns_.messages[0].mutable_campaign(), "old", v1::CLUSTER_STANDING_BLOCKED).set_hops(1);
  EXPECT_EQ(Run({"rollout", "watch", "5e21"}).exit, Exit::kPartlyUpgraded);
}

TEST_F(CampaignCliTest, TheWorstClusterIsTheExitCode) {
  const std::vector<std::pair<std::string, Exit>> cases = {{"failed", Exit::kFailed},
                                                           {"unreachable", Exit::kHostsUnreachable},
                                                           {"blocked", Exit::kRefused}};
  for (const auto& [standing, exit] : cases) {
    campaigns_.messages.clear();
    EndAs({{"done", 199}, {standing, 1}});
    EXPECT_EQ(Run({"rollout", "watch", "5e21"}).exit, exit) << standing;
  }
  campaigns_.messages[0].mutable_campaign()->set_state(v1::CAMPAIGN_STATE_STOPPED);
  const Result stopped = Run({"rollout", "watch", "5e21"});
  EXPECT_EQ(stopped.exit, Exit::kPaused);
  EXPECT_THAT(stopped.err, HasSubstr("drover rollout resume 5e21c0aa"));
}

TEST_F(CampaignCliTest, ALostStreamIsSaidAndGoesOn) {
  *campaigns_.messages.emplace_back().mutable_campaign() = Sample();
  EndAs({{"done", 200}});
  campaigns_.one_by_one = true;
  const Result result = Run({"rollout", "watch", "5e21"});
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_THAT(result.err, HasSubstr("connection to the controller lost; reconnecting"));
  EXPECT_THAT(result.err, HasSubstr("connected again\n"));
}

TEST_F(CampaignCliTest, TheVerbsOfRolloutsWorkOnIt) {
  EXPECT_THAT(Run({"rollout", "show", "5e21c0aa"}).out, HasSubstr("wave 2 of 3"));
  EXPECT_EQ(Run({"rollout", "resume", "5e21c0aa", "--skip", "logs-eu-4"}).exit, Exit::kOk);
  EXPECT_EQ(campaigns_.asked.request(), v1::CAMPAIGN_REQUEST_RESUME);
  EXPECT_EQ(campaigns_.asked.skip(), "logs-eu-4");
  EXPECT_EQ(Run({"rollout", "resume", "5e21c0aa", "--retry"}).exit, Exit::kOk);
  EXPECT_TRUE(campaigns_.asked.retry());
  const Result neither = Run({"rollout", "show", "ffff"});
  EXPECT_EQ(neither.exit, Exit::kError);
  EXPECT_THAT(neither.err, HasSubstr("there is no rollout"));
}

TEST_F(CampaignCliTest, EventsKeepTheirNineKeys) {
  EndAs({{"done", 200}});
  v1::Event& event = *campaigns_.messages[0].add_events();
  event.set_sequence(7);
  event.set_rollout_id("5e21c0aa");
  event.set_kind("campaign.cluster");
  event.set_cluster("logs-eu-4");
  const Result result = Run({"rollout", "watch", "5e21c0aa", "-o", "ndjson"});
  EXPECT_EQ(result.out,
            "{\"sequence\":7,\"time\":\"1970-01-01T00:00:00.000Z\",\"rollout_id\":\"5e21c0aa\","
            "\"cluster\":\"logs-eu-4\",\"member\":\"\",\"host\":\"\",\"kind\":\"campaign.cluster\","
            "\"text\":\"\",\"fields\":{}}\n");
}

// Who reads the rollouts of it finds them where they were.
TEST_F(CampaignCliTest, ListedBesideTheRollouts) {
  rollouts_.list = [](const auto&, v1::ListRolloutsResponse& response) {
    response.add_rollouts()->set_id("7f3c9a1e");
    return grpc::Status::OK;
  };
  const auto listed = nlohmann::json::parse(Run({"rollout", "ls", "-o", "json"}).out);
  EXPECT_EQ(listed["rollouts"][0]["id"], "7f3c9a1e");
  EXPECT_EQ(listed["campaigns"][0]["id"], "5e21c0aa");
  EXPECT_THAT(Run({"rollout", "ls"}).out, HasSubstr("5e21c0aa"));
  const std::string of_one = Run({"rollout", "ls", "--cluster", "logs", "-o", "json"}).out;
  EXPECT_FALSE(nlohmann::json::parse(of_one).contains("campaigns"));
  campaigns_.campaign.clear_id();  // a controller that has none
  const auto old = nlohmann::json::parse(Run({"rollout", "ls", "-o", "json"}).out);
  EXPECT_EQ(old["rollouts"].size(), 1U);
  EXPECT_TRUE(old["campaigns"].empty());
}

TEST_F(CampaignCliTest, NothingComesAfterTheRest) {
  const Result result =
      Run({"upgrade", "--selector", "env=prod", "--to", "2.19.4", "--waves", "rest,1", "--yes"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_THAT(result.err, HasSubstr("put it last"));
  EXPECT_TRUE(campaigns_.started.empty());
}

TEST_F(CampaignCliTest, WavesAreForSeveralClusters) {
  const Result result = Run({"upgrade", "logs", "--to", "2.19.4", "--waves", "1,rest", "--yes"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_THAT(result.err, HasSubstr("--selector env=prod"));
  EXPECT_EQ(Run({"upgrade", "--to", "2.19.4", "--yes"}).exit, Exit::kError);
  EXPECT_TRUE(campaigns_.started.empty());
}

TEST_F(CampaignCliTest, TheConfirmationNamesTheCanary) {
  campaigns_.campaign.add_canaries("logs-eu-4");
  const Result result =
      Run({"restart", "--all", "--waves", "rest", "--soak", "1h", "--yes", "--detach"});
  EXPECT_THAT(result.err, HasSubstr("\ncanary: logs-eu-4\nwarning: --soak has no effect"));
  EXPECT_EQ(campaigns_.started.at(1).canaries_size(), 1);
}

TEST_F(CampaignCliTest, ApprovesOrSkipsOneCluster) {
  campaigns_.campaign.set_total(200);
  EXPECT_EQ(Run({"rollout", "approve", "5e21", "--cluster", "a"}).exit, Exit::kOk);
  EXPECT_EQ(campaigns_.asked.cluster(), "a");
  EXPECT_EQ(Run({"rollout", "skip", "5e21", "b"}).exit, Exit::kOk);
  EXPECT_EQ(campaigns_.asked.request(), v1::CAMPAIGN_REQUEST_SKIP);
  EXPECT_EQ(campaigns_.asked.cluster(), "b");
}

TEST(CampaignScreenTest, AListCountsOnlyClustersAtTheTarget) {
  v1::ListCampaignsResponse list;
  v1::Campaign& campaign = *list.add_campaigns();
  campaign.set_cluster("logs");
  campaign.set_to_version("3.1.0");
  campaign.set_state(v1::CAMPAIGN_STATE_DONE);
  (*campaign.mutable_counts())["blocked"] = 1;
  const View view;
  EXPECT_THAT(Print(RenderCampaigns(list, view), view),
              HasSubstr("logs      3.1.0  0 of 1  ! DONE"));
}

TEST(CampaignScreenTest, HeldBackIsNotPatched) {
  v1::Campaign campaign;
  campaign.set_to_version("patch");
  campaign.set_state(v1::CAMPAIGN_STATE_DONE);
  (*campaign.mutable_counts())["done"] = 3;
  campaign.set_held_back(2);
  campaign.add_waves()->set_clusters(3);
  const View view;
  EXPECT_THAT(Print(RenderCampaign(campaign, view), view),
              HasSubstr("! DONE\n3 clusters: 1 patched · 2 held back"));
  EXPECT_EQ(ExitOf(campaign), Exit::kOk);
}

TEST(CampaignScreenTest, FitsEightyColumns) {
  View view;
  view.width = 80;
  view.height = 16;
  view.now = FromUnixMillis(1'800'004'320'000);
  const std::string screen = Print(RenderCampaign(Sample(), view), view);
  EXPECT_EQ(screen,
            "upgrade 5e21c0aa · env=prod → 2.19.4 · wave 2 of 3 · 1:12:00              ◷ WAVE\n"
            "200 clusters: 30 done · 10 rolling · 1 failed (1 allowed) · 159 waiting\n"
            "\n"
            " 1  1         ██████████  1/1    soaked 24 h\n"
            " 2  20%       ███████░░░  30/40  then 4 h of soak\n"
            " 3  the rest  ░░░░░░░░░░  0/159  waits for wave 2 and an approval\n"
            "\n"
            "   CLUSTER    BATCH   NOW                                   SINCE   ROLLOUT\n"
            " ✖ logs-eu-4  3 of 9  os-7 ended at boot: no space left o…  12 min  7f3c9a1e\n"
            " ◷ search-0           …-2: waits for 12 shards              12 min\n"
            " ◷ search-1           os-2: waits for 12 shards             11 min\n"
            " ◷ search-2           os-2: waits for 12 shards             11 min\n"
            " ◷ search-3           os-2: waits for 12 shards             11 min\n"
            " ◷ search-4           os-2: waits for 12 shards             11 min\n"
            "   and 5 more\n");
}

TEST(CampaignScreenTest, SaysHowLongItStillTakes) {
  v1::Campaign campaign = Sample();
  campaign.mutable_expected_left()->set_seconds(13'200);
  View view;
  view.width = 80;
  view.as_of = FromUnixMillis(1'800'004'320'000);
  view.now = view.as_of + Millis(60'000);
  EXPECT_THAT(Print(RenderCampaign(campaign, view), view),
              HasSubstr("159 waiting\nabout 3:39:00 left\n"));
  view.width = 100;
  EXPECT_THAT(Print(RenderCampaign(campaign, view), view),
              HasSubstr("159 waiting · about 3:39:00 left\n"));
  StatusData data;
  *data.campaigns.add_campaigns() = campaign;
  const std::string status = Print(RenderStatus(data, view), view);
  EXPECT_THAT(status, HasSubstr("about 3:39:00 left"));
  EXPECT_THAT(status, HasSubstr("follow: drover rollout watch 5e21c0aa"));
  data.campaigns.mutable_campaigns(0)->set_state(v1::CAMPAIGN_STATE_DONE);
  EXPECT_THAT(Print(RenderStatus(data, view), view), Not(HasSubstr("5e21c0aa")));
}

TEST(CampaignScreenTest, WithoutAnEndItTellsReasonsInFull) {
  View view;
  view.width = 80;
  view.now = FromUnixMillis(1'800'004'320'000);
  v1::Campaign campaign = Sample();
  campaign.set_state(v1::CAMPAIGN_STATE_SOAKING);
  campaign.mutable_soak_until()->set_seconds(1'800'004'320 + 2'460);
  const std::string screen = Print(RenderCampaign(campaign, view), view);
  EXPECT_THAT(screen, HasSubstr("30/40  soaking for 4 h, 41 min left\n"));
  EXPECT_THAT(screen, HasSubstr("\n     os-7 ended at boot: no space left on device\n"));
}

class WavesTest : public CliTest {
 protected:
  std::string File(const std::string& text) {
    std::ofstream(Path("waves.yaml")) << text;
    return Path("waves.yaml");
  }
};

TEST_F(WavesTest, AnOptionGoesBeforeTheFile) {
  WaveArgs args;
  args.waves = File(
      "waves:\n"
      "  - {selector: ring=canary, soak: 24h}\n"
      "  - {share: 20%, soak: 4h}\n"
      "  - {ask: true}\n"
      "at_once: {clusters: 10, hosts: 60, apart: [pair]}\n"
      "budget: {failed: 1, unreachable: 5%}\n"
      "check: https://127.0.0.1/go\n");
  args.at_once = 3;
  const auto options = ReadWaves(args);
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->waves(0).selector(), "ring=canary");
  EXPECT_EQ(options->waves(0).soak().seconds(), 86'400);
  EXPECT_EQ(options->waves(1).percent(), 20U);
  EXPECT_TRUE(options->waves(2).ask());
  EXPECT_EQ(options->clusters_at_once(), 3U);
  EXPECT_EQ(options->hosts_at_once(), 60U);
  EXPECT_EQ(options->apart(0), "pair");
  EXPECT_EQ(options->unreachable().percent(), 5U);
  EXPECT_EQ(options->check(), "https://127.0.0.1/go");
}

TEST_F(WavesTest, SoakAndAskHoldBackTheImplicitLastWave) {
  WaveArgs args;
  args.waves = "1";
  args.soak = "1h";
  args.ask = true;
  const v1::CampaignOptions options = ReadWaves(args).value();
  ASSERT_EQ(options.waves_size(), 2);
  EXPECT_EQ(options.waves(0).soak().seconds(), 3600);
  EXPECT_TRUE(options.waves(1).ask());
}

TEST_F(WavesTest, NoSettingIsIgnored) {
  for (const char* text :
       {"at_once: {apart: pair}", "at_once: {hosts: many}", "waves: 1,rest", "check: [a]",
        "waves: [{clusters: 0}]", "waves: [{clusters: 1, share: 5%}]"}) {
    WaveArgs args;
    args.waves = File(text);
    EXPECT_THAT(Message(ReadWaves(args).status()), HasSubstr("waves.yaml:1: ")) << text;
  }
}

TEST_F(WavesTest, AMistakeNamesItsPlace) {
  WaveArgs args;
  args.waves = File("waves:\n  - {share: 20%}\n  - {shard: 20%}\n");
  EXPECT_THAT(Message(ReadWaves(args).status()), HasSubstr("waves.yaml:3: unknown key 'shard'"));
  args.waves = "1,ten";
  EXPECT_THAT(Message(ReadWaves(args).status()), HasSubstr("neither a list such as 1,10%,rest"));
  args.waves = "1,rest";
  args.soak = "soon";
  EXPECT_THAT(Message(ReadWaves(args).status()), HasSubstr("--soak: 'soon' is not a duration"));
}

TEST(RenderCampaign, NamesTheClustersOfTheWaveThatWaitsForApproval) {
  v1::Campaign campaign = Sample();
  campaign.set_wave(3);
  Add(campaign, "pay", v1::CLUSTER_STANDING_WAITING).set_wave(3);
  Add(campaign, "shop", v1::CLUSTER_STANDING_WAITING).set_wave(3);
  Add(campaign, "later", v1::CLUSTER_STANDING_WAITING).set_wave(4);
  const auto shown = [&campaign] {
    std::string text;
    for (const Line& line : RenderCampaign(campaign, View())) text += line.Print(0, false) + "\n";
    return text;
  };
  EXPECT_THAT(shown(), Not(HasSubstr("pay")));
  campaign.set_wave_awaits_approval(true);
  EXPECT_THAT(shown(), HasSubstr("wave 3 waits for approval: pay, shop\n"));
}

}  // namespace
}  // namespace drover::cli
