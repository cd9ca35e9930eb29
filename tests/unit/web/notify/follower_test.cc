#include "web/notify/follower.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/support/temp_folder.h"
#include "tests/unit/web/notify/samples.h"
#include "tests/unit/web/served_site.h"
#include "web/bridge/connect.h"

namespace drover::web::notify {
namespace {

using ::testing::HasSubstr;

constexpr char kEvents[] = "EventService/WatchEvents";
constexpr char kRule[] = "rules.pause_after: start";

class NoSender final : public Sender {
 public:
  Outcome Send(const Outgoing&) override {
    return {200, "", std::nullopt, R"({"answer":"stop","by":"CHG0043"})"};
  }
};

class FollowerTest : public ::testing::Test {
 protected:
  FollowerTest() {
    Target target;
    target.name = "ops";
    target.all = true;
    Settings settings;
    settings.targets = {target};
    settings.questions = {Question()};
    notifier_ = std::make_unique<Notifier>(
        settings, sender_, clock_, [] { return 0.0; }, folder_.File("notify.json"));
    controller_ = std::make_unique<Controller>(Connect(fake_.address(), "").value());
    Rhythm rhythm;
    rhythm.gather = rhythm.retry = Millis(5);
    rhythm.again = Millis(200);
    follower_ = std::make_unique<Follower>(
        *controller_, *notifier_, clock_,
        [] {
          return Fleet{"prod", "http://prod.localhost:7442"};
        },
        rhythm);
    fake_.Hold(kEvents);
  }
  ~FollowerTest() override {
    controller_->Stop();
    follower_->Stop();
  }

  void Show(const pb::Rollout& rollout) {
    pb::GetRolloutResponse answer;
    *answer.mutable_rollout() = rollout;
    fake_.Answer("RolloutService/GetRollout", answer);
    fake_.Answer("AttentionService/GetAttention", Seen(rollout).attention);
  }
  bool Waiting(int count) {
    const std::string line =
        "drover_notifications_waiting{target=\"ops\"} " + std::to_string(count) + "\n";
    return Eventually([&] { return notifier_->Metrics().find(line) != std::string::npos; });
  }
  void Tell(const std::string& kind, const std::string& rollout) {
    pb::WatchEventsResponse message;
    message.mutable_event()->set_kind(kind);
    message.mutable_event()->set_rollout_id(rollout);
    fake_.Push(kEvents, message);
  }

  testing::TempFolder folder_;
  TestClock clock_;
  NoSender sender_;
  FakeController fake_;
  std::unique_ptr<Notifier> notifier_;
  std::unique_ptr<Controller> controller_;
  std::unique_ptr<Follower> follower_;
};

TEST_F(FollowerTest, AnEventMakesItLookAgain) {
  pb::ListRolloutsResponse list;
  *list.add_rollouts() = Running(41);
  fake_.Answer("RolloutService/ListRollouts", list);
  Show(Running(41));
  follower_->Start();
  ASSERT_TRUE(Eventually([&] { return fake_.Open(kEvents) == 1; }));
  Show(Paused(42, pb::PAUSE_CAUSE_FAILURE, "os-2 failed", clock_.Now()));
  Tell("rollout.state", "7f3c9a1e");
  EXPECT_TRUE(Waiting(1));
  pb::GetCampaignResponse campaign;
  campaign.mutable_campaign()->set_id("c1");
  campaign.mutable_campaign()->set_state(pb::CAMPAIGN_STATE_WAVE);
  fake_.Answer("CampaignService/GetCampaign", campaign);
  Tell("campaign.state", "c1");
  EXPECT_TRUE(Waiting(2));
}

TEST_F(FollowerTest, WhatIsSeenIsSentByItself) {
  notifier_->Start([](const auto&, const auto&, const auto&) { return std::string(); });
  follower_->Start();
  ASSERT_TRUE(Eventually([&] { return fake_.Open(kEvents) == 1; }));
  Show(Paused(42, pb::PAUSE_CAUSE_FAILURE, "os-2 failed", clock_.Now()));
  Tell("rollout.state", "7f3c9a1e");
  EXPECT_TRUE(Eventually([&] {
    return notifier_->Metrics().find("outcome=\"delivered\"} 1\n") != std::string::npos;
  }));
}

TEST_F(FollowerTest, GoesOnWhenItsStreamBreaks) {
  follower_->Start();
  ASSERT_TRUE(Eventually([&] { return fake_.Open(kEvents) == 1; }));
  Show(Paused(42, pb::PAUSE_CAUSE_FAILURE, "os-2 failed", clock_.Now()));
  fake_.End(kEvents, grpc::Status(grpc::StatusCode::UNAVAILABLE, "restarting"));
  EXPECT_TRUE(Waiting(1)) << "what happened meanwhile is in the list";
  EXPECT_TRUE(Eventually([&] { return fake_.Open(kEvents) == 1; }));
}

TEST_F(FollowerTest, TellsThatTheControllerIsSilent) {
  pb::ListRolloutsResponse list;
  *list.add_rollouts() = Running(41);
  fake_.Answer("RolloutService/ListRollouts", list);
  follower_->Start();
  ASSERT_TRUE(Eventually([&] { return fake_.Open(kEvents) == 1; }));
  const grpc::Status away(grpc::StatusCode::UNAVAILABLE, "away");
  fake_.Fail("RolloutService/ListRollouts", away);
  fake_.End(kEvents, away);
  EXPECT_TRUE(Eventually([&] {
    clock_.Advance(Millis(60'000));
    return notifier_->Metrics().find("waiting{target=\"ops\"} 1\n") != std::string::npos;
  }));
}

TEST_F(FollowerTest, ApprovesInTheNameOfWhoSaidGo) {
  Show(Paused(42, pb::PAUSE_CAUSE_RULE, kRule, clock_.Now()));
  EXPECT_EQ(follower_->ApproveRollout("7f3c9a1e", kRule, "CHG0042"), "");
  const auto asked = fake_.asked().back();
  EXPECT_EQ(asked.call, "RolloutService/ApproveRollout");
  EXPECT_EQ(asked.as, "operator/CHG0042");
}

TEST_F(FollowerTest, ApprovesNoOtherPauseThanTheOneThatWasAskedAbout) {
  for (const auto& [cause, reason] : std::vector<std::pair<pb::PauseCause, std::string>>{
           {pb::PAUSE_CAUSE_FAILURE, kRule},
           {pb::PAUSE_CAUSE_OPERATOR, kRule},
           {pb::PAUSE_CAUSE_RULE, "rules.pause_after: first"}}) {
    Show(Paused(42, cause, reason, clock_.Now()));
    EXPECT_THAT(follower_->ApproveRollout("7f3c9a1e", kRule, "CHG0042"),
                HasSubstr("no longer waits"));
    EXPECT_EQ(fake_.asked().back().call, "RolloutService/GetRollout");
  }
}

TEST_F(FollowerTest, RecordsADenialInTheApproversName) {
  Show(Paused(42, pb::PAUSE_CAUSE_RULE, kRule, clock_.Now()));
  notifier_->Start([](const auto&, const auto&, const auto&) { return std::string(); });
  follower_->Start();
  EXPECT_TRUE(Eventually([&] {
    return std::ranges::any_of(fake_.asked(), [](const auto& asked) {
      return asked.call == "RolloutService/DenyRollout" && asked.as == "operator/CHG0043";
    });
  }));
}

}  // namespace
}  // namespace drover::web::notify
