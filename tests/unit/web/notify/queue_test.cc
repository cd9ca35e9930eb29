#include "web/notify/queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "tests/unit/web/notify/samples.h"

namespace drover::web::notify {
namespace {

using ::testing::ElementsAre;

const Time kNow = FromUnixMillis(kStart);
const Outcome kTaken{200, "", std::nullopt, ""};
const Outcome kAway{0, "no answer", std::nullopt, ""};

Notice About(const std::string& subject, bool needs_you = true) {
  Notice notice;
  notice.subject = subject;
  notice.cluster = "search-prod";
  notice.summary = subject + " is paused";
  notice.needs_you = needs_you;
  notice.at = kNow;
  return notice;
}

Queue MakeQueue(bool all = false) {
  Target target;
  target.name = "ops";
  target.all = all;
  return Queue(target, [] { return 0.0; });
}

TEST(NotifyQueueTest, TriesAgainLaterAndLaterForADay) {
  Queue queue = MakeQueue();
  queue.Put(About("a"), kNow);
  Time now = kNow;
  std::vector<int64_t> pauses;
  std::set<std::string> ids;
  Verdict verdict = Verdict::kFailed;
  while (verdict == Verdict::kFailed) {
    const auto message = queue.Take("prod", now);
    ASSERT_TRUE(message);
    ids.insert(message->id);
    EXPECT_FALSE(queue.Take("prod", now)) << "it is under way";
    verdict = queue.Ended(kAway, now);
    if (!queue.Due()) break;
    pauses.push_back((*queue.Due() - now).count() / 1000);
    EXPECT_FALSE(queue.Take("prod", *queue.Due() - Millis(1)));
    now = *queue.Due();
  }
  EXPECT_EQ(verdict, Verdict::kGivenUp);
  EXPECT_EQ(ids.size(), 1u) << "a receiver knows it again";
  ASSERT_GT(pauses.size(), 6u);
  pauses.resize(6);
  EXPECT_THAT(pauses, ElementsAre(10, 30, 120, 600, 3600, 3600));
  EXPECT_GE(now - kNow, Millis(24LL * 3'600'000));
  EXPECT_LT(now - kNow, Millis(26LL * 3'600'000));
  EXPECT_EQ(queue.waiting(), 0u);
}

TEST(NotifyQueueTest, WhatPilesUpIsOneMessageWithThePresentState) {
  Queue queue = MakeQueue();
  queue.Put(About("a"), kNow);
  const std::string first = queue.Take("prod", kNow)->id;
  queue.Ended(kAway, kNow);
  Notice newer = About("a");
  newer.summary = "a is paused elsewhere";
  queue.Put(newer, kNow + Millis(1'000));
  queue.Put(About("b"), kNow + Millis(2'000));
  queue.Put(About("c"), kNow + Millis(3'000));
  Notice over = About("b");
  over.over = true;
  queue.Put(over, kNow + Millis(4'000));
  const auto message = queue.Take("prod", kNow + Millis(5'000));
  ASSERT_TRUE(message) << "somebody is needed: no need to wait for the pause's end";
  ASSERT_EQ(message->notices.size(), 2u);
  EXPECT_EQ(message->notices[0].summary, "a is paused elsewhere");
  EXPECT_NE(message->id, first) << "it says something else";
}

TEST(NotifyQueueTest, WhatComesWhileOneIsSentIsTheNext) {
  Queue queue = MakeQueue();
  queue.Put(About("a"), kNow);
  const auto first = queue.Take("prod", kNow);
  queue.Put(About("a"), kNow);
  EXPECT_EQ(queue.Ended(kTaken, kNow), Verdict::kDelivered);
  const auto second = queue.Take("prod", kNow);
  ASSERT_TRUE(second);
  EXPECT_NE(second->id, first->id);
  queue.Ended(kTaken, kNow);
  EXPECT_FALSE(queue.Due());
}

TEST(NotifyQueueTest, AWaitThatIsAskedForIsKept) {
  Queue queue = MakeQueue();
  queue.Put(About("a"), kNow);
  queue.Take("prod", kNow);
  queue.Ended({429, "too many", Millis(300'000), ""}, kNow);
  queue.Put(About("b"), kNow + Millis(1'000));
  EXPECT_EQ(*queue.Due(), kNow + Millis(300'000));
}

TEST(NotifyQueueTest, WhoIsGoneIsNotAskedAgain) {
  Queue queue = MakeQueue();
  queue.Put(About("a"), kNow);
  queue.Take("prod", kNow);
  EXPECT_EQ(queue.Ended({410, "gone", std::nullopt, ""}, kNow), Verdict::kGone);
  queue.Put(About("b"), kNow);
  EXPECT_FALSE(queue.Due());
  EXPECT_GT(queue.waiting(), 0u) << "the alert rests on it";
}

TEST(NotifyQueueTest, WhatIsGoodToKnowComesTogetherAndOnlyToWhoWantsIt) {
  Queue brief = MakeQueue();
  brief.Put(About("a", false), kNow);
  EXPECT_FALSE(brief.Due());
  // It went on before anybody was told that it is paused.
  brief.Put(About("b"), kNow);
  brief.Put(About("b", false), kNow);
  EXPECT_FALSE(brief.Due());

  Queue all = MakeQueue(true);
  all.Put(About("a", false), kNow);
  ASSERT_TRUE(all.Take("prod", kNow));
  all.Ended(kTaken, kNow);
  all.Put(About("b", false), kNow);
  all.Put(About("c", false), kNow);
  EXPECT_EQ(*all.Due(), kNow + Millis(30'000));
  all.Put(About("d"), kNow);
  EXPECT_EQ(all.Take("prod", kNow)->notices.front().subject, "d");
}

TEST(NotifyQueueTest, PatternsChooseClusters) {
  Target target;
  target.name = "ops";
  target.clusters = {"logs", "search-*"};
  Queue queue(target, [] { return 0.0; });
  Notice notice = About("a");
  notice.cluster = "metrics";
  queue.Put(notice, kNow);
  EXPECT_EQ(queue.waiting(), 0u);
  notice.cluster = "search-eu";
  queue.Put(notice, kNow);
  EXPECT_EQ(queue.waiting(), 1u);
  notice.subject = "controller";
  notice.cluster = "";
  queue.Put(notice, kNow);
  EXPECT_EQ(queue.waiting(), 2u) << "the whole fleet's is everybody's";
  notice.subject = "campaign c1";
  notice.clusters = {"metrics"};
  queue.Put(notice, kNow);
  EXPECT_EQ(queue.waiting(), 2u);
  notice.related = {"logs"};
  queue.Put(notice, kNow);
  EXPECT_EQ(queue.waiting(), 3u);
}

TEST(NotifyQueueTest, AProblemThatEndsWhileItIsSentIsResolved) {
  Queue queue = MakeQueue();
  queue.Put(About("a"), kNow);
  queue.Take("prod", kNow);
  queue.Put(About("a", false), kNow);
  queue.Ended(kTaken, kNow);
  EXPECT_TRUE(queue.Take("prod", kNow).value().notices.at(0).resolved);
  queue.Ended(kTaken, kNow);
  queue.Put(About("a", false), kNow);
  EXPECT_FALSE(queue.Due());
}

}  // namespace
}  // namespace drover::web::notify
