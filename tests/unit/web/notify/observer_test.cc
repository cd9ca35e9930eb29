#include "web/notify/observer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/web/notify/samples.h"
#include "web/notify/words.h"

namespace drover::web::notify {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

const Time kNow = FromUnixMillis(kStart);
constexpr Millis kMinute{60'000};

class ObserverTest : public ::testing::Test {
 protected:
  // "rollout.paused!" where somebody is needed, "-rollout 7f3c9a1e wait" where it is over.
  std::vector<std::string> Look(const pb::Rollout& rollout, Time now = kNow) {
    return Names(observer_.Look(Seen(rollout), now));
  }
  std::vector<std::string> Names(const std::vector<Notice>& notices) {
    std::vector<std::string> names;
    for (const Notice& notice : notices) {
      last_ = notice;
      names.push_back(notice.over ? "-" + notice.subject
                                  : notice.kind + (notice.needs_you ? "!" : ""));
    }
    return names;
  }
  void Begin() { observer_.Look({}, kNow); }

  Observer observer_;
  Notice last_;
};

TEST_F(ObserverTest, TellsStartPauseAndEndOnce) {
  Begin();
  EXPECT_THAT(Look(Running(5)), ElementsAre("rollout.runs"));
  EXPECT_THAT(Look(Running(6)), IsEmpty());
  const auto paused = Paused(7, pb::PAUSE_CAUSE_FAILURE, "os-2 failed", kNow);
  EXPECT_THAT(Look(paused), ElementsAre("rollout.paused!"));
  EXPECT_EQ(last_.summary, "search-prod is paused");
  EXPECT_EQ(last_.reason, "os-2 failed");
  EXPECT_EQ(last_.choices.at(0).command, "drover rollout resume 7f3c9a1e");
  EXPECT_THAT(Look(paused), IsEmpty());
  EXPECT_THAT(Look(Running(8)), ElementsAre("-rollout 7f3c9a1e", "rollout.runs"));
  EXPECT_THAT(Look(paused), ElementsAre("rollout.paused!"));
  const auto ended = Ended(9, pb::ROLLOUT_STATE_SUCCEEDED, kNow);
  EXPECT_THAT(Look(ended), ElementsAre("-rollout 7f3c9a1e", "rollout.ended"));
  EXPECT_THAT(last_.summary, HasSubstr("succeeded after 10 min"));
  EXPECT_THAT(Look(ended), IsEmpty());
}

TEST_F(ObserverTest, WhatEndedBeforeTheFirstLookIsOld) {
  EXPECT_THAT(Look(Running(5, "a")), IsEmpty());
  EXPECT_THAT(Look(Ended(9, pb::ROLLOUT_STATE_SUCCEEDED, kNow - kMinute)), IsEmpty());
  EXPECT_THAT(Look(Running(10, "b")), ElementsAre("rollout.runs"));
}

TEST_F(ObserverTest, WhatWaitsForAPersonIsToldOnTheFirstLookToo) {
  EXPECT_THAT(Look(Paused(7, pb::PAUSE_CAUSE_FAILURE, "os-2 failed", kNow)),
              ElementsAre("rollout.paused!"));
}

TEST_F(ObserverTest, WhatEndedWhileItWasAwayIsNewsWhateverItsSequence) {
  Look(Running(500, "a"));
  Observer later;
  later.Restore(observer_.state());
  EXPECT_THAT(Names(later.Look(Seen(Ended(9, pb::ROLLOUT_STATE_SUCCEEDED, kNow + kMinute)), kNow)),
              ElementsAre("rollout.ended"));
}

TEST(HostCampaignNotice, NamesItsActionAndNoHostAsACluster) {
  pb::Campaign campaign;
  campaign.set_id("c1");
  campaign.set_selector("h1");
  campaign.set_host_action("reboot");
  campaign.add_clusters()->set_name("h1");
  const Notice notice = NoticeOf(campaign, Time());
  EXPECT_EQ(notice.summary, "h1: campaign c1 (reboot of hosts) is running");
  EXPECT_THAT(notice.related, IsEmpty());
}

TEST_F(ObserverTest, ACampaignsHoldIsNotReported) {
  Look(Running(5));
  EXPECT_THAT(Look(Paused(7, pb::PAUSE_CAUSE_CAMPAIGN, "held", kNow)), IsEmpty());
}

TEST_F(ObserverTest, AnUnknownItemNeitherTriggersNorResolves) {
  Observation seen;
  pb::AttentionItem& item = *seen.attention.add_items();
  item.set_subject("cluster logs");
  item.set_kind(pb::ATTENTION_KIND_CLUSTER_NODE_MISSING);
  const auto look = [&](pb::Severity severity) {
    item.set_severity(severity);
    item.set_reason(item.reason() + "x");
    return Names(observer_.Look(seen, kNow));
  };
  EXPECT_THAT(look(pb::SEVERITY_UNKNOWN), IsEmpty());
  EXPECT_THAT(look(pb::SEVERITY_WARNING), ElementsAre("cluster.node_missing!"));
  EXPECT_THAT(look(pb::SEVERITY_UNKNOWN), IsEmpty());
  EXPECT_THAT(look(pb::SEVERITY_WARNING), IsEmpty());
  EXPECT_THAT(Names(observer_.Look({}, kNow)), ElementsAre("-cluster logs"));
}

TEST_F(ObserverTest, ReleasedKindsKeepTheirNames) {
  Observation seen;
  for (const auto kind : {pb::ATTENTION_KIND_ROLLOUT_FAILED, pb::ATTENTION_KIND_ROLLOUT_APPROVAL,
                          pb::ATTENTION_KIND_ROLLOUT_LATE, pb::ATTENTION_KIND_ROLLOUT_SETTINGS,
                          pb::ATTENTION_KIND_CAMPAIGN_STOPPED, pb::ATTENTION_KIND_CAMPAIGN_APPROVAL,
                          pb::ATTENTION_KIND_CAMPAIGN_INCOMPLETE}) {
    pb::AttentionItem& item = *seen.attention.add_items();
    item.set_subject(pb::AttentionKind_Name(kind));
    item.set_kind(kind);
    item.set_dismissible(true);
    item.set_severity(pb::SEVERITY_WARNING);
  }
  EXPECT_THAT(Names(observer_.Look(seen, kNow)),
              ElementsAre("rollout.ended!", "rollout.paused!", "rollout.late!", "rollout.settings!",
                          "campaign.stopped!", "campaign.asks!", "campaign.ended!"));
}

TEST_F(ObserverTest, SilenceIsReportedAfterTwoMinutesAndARefusalAtOnce) {
  EXPECT_THAT(Names(observer_.Unreachable({kNow}, kNow + kMinute)), IsEmpty());
  EXPECT_THAT(Names(observer_.Unreachable({kNow}, kNow + 2 * kMinute)),
              ElementsAre("controller.silent!"));
  EXPECT_THAT(Names(observer_.Unreachable({kNow}, kNow + 3 * kMinute)), IsEmpty());
  EXPECT_THAT(Names(observer_.Look({}, kNow)), ElementsAre("-controller"));
  EXPECT_EQ(last_.kind, "controller.answers");
  EXPECT_THAT(Names(observer_.Unreachable({kNow, "revoked"}, kNow)),
              ElementsAre("controller.refuses!"));
}

TEST_F(ObserverTest, ADatabaseOutageIsReportedAtOnce) {
  const Outage outage{kNow, "", "the database is unavailable"};
  EXPECT_THAT(Names(observer_.Unreachable(outage, kNow)), ElementsAre("controller.database!"));
  EXPECT_EQ(last_.reason, outage.database);
  EXPECT_THAT(Names(observer_.Unreachable(outage, kNow + kMinute)), IsEmpty());
  EXPECT_THAT(Names(observer_.Look({}, kNow)), ElementsAre("-controller"));
}

TEST_F(ObserverTest, ANewLeaderIsReportedOnce) {
  const auto led_by = [this](const std::string& leader) {
    return Names(observer_.Look({{}, {}, {}, leader}, kNow));
  };
  EXPECT_THAT(led_by("a:7441"), IsEmpty());
  EXPECT_THAT(led_by(""), IsEmpty());
  EXPECT_THAT(led_by("b:7441"), ElementsAre("controller.leads"));
  EXPECT_EQ(last_.summary, "the controller b:7441 has taken over from a:7441");
  EXPECT_THAT(led_by("b:7441"), IsEmpty());
}

}  // namespace
}  // namespace drover::web::notify
