#include "web/notify/asking.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/web/notify/samples.h"

namespace drover::web::notify {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Word = Answer::Word;

const Time kNow = FromUnixMillis(kStart);
constexpr Millis kEvery{30'000};

Asking MakeAsking() {
  Question question;
  question.clusters = {"search-*"};
  return Asking({question});
}

pb::Rollout ByRule(const std::string& reason = "rules.pause_after: start", Time since = kNow) {
  return Paused(7, pb::PAUSE_CAUSE_RULE, reason, since);
}

TEST(AskingTest, OnlyARuleOrAPointOfNoReturnIsAskedAbout) {
  for (const auto& [cause, asked] :
       std::map<pb::PauseCause, bool>{{pb::PAUSE_CAUSE_RULE, true},
                                      {pb::PAUSE_CAUSE_NO_RETURN, true},
                                      {pb::PAUSE_CAUSE_FAILURE, false},
                                      {pb::PAUSE_CAUSE_OPERATOR, false},
                                      {pb::PAUSE_CAUSE_UNSPECIFIED, false}}) {
    Asking asking = MakeAsking();
    asking.Look(Paused(7, cause, "reason", kNow), kNow);
    EXPECT_EQ(asking.NextOf(0).has_value(), asked) << pb::PauseCause_Name(cause);
  }
  Asking asking = MakeAsking();
  pb::Rollout other = ByRule();
  other.set_cluster("logs");
  asking.Look(other, kNow);
  EXPECT_FALSE(asking.NextOf(0)) << "nobody is named for this cluster";
}

TEST(AskingTest, AsksTheSameUntilThereIsAnAnswer) {
  Asking asking = MakeAsking();
  asking.Look(ByRule(), kNow);
  const auto first = asking.Take(0, "prod", kNow);
  ASSERT_TRUE(first);
  EXPECT_EQ(first->until, kNow + Millis(12LL * 3'600'000));
  EXPECT_FALSE(asking.Take(0, "prod", kNow));
  EXPECT_THAT(asking.Answered("7f3c9a1e", Answer(), kNow), IsEmpty());
  const auto second = asking.Take(0, "prod", kNow + kEvery);
  ASSERT_TRUE(second);
  EXPECT_EQ(second->message.id, first->message.id);
  asking.Done("7f3c9a1e", {Word::kGo, "CHG0042", ""}, "", kNow);
  // A look that was under way meanwhile.
  asking.Look(ByRule(), kNow);
  EXPECT_FALSE(asking.NextOf(0));
  // The next pause by the same rule is another question.
  asking.Look(ByRule("rules.pause_after: start", kNow + kEvery), kNow + kEvery);
  EXPECT_NE(asking.Take(0, "prod", kNow + kEvery)->message.id, first->message.id);
}

TEST(AskingTest, StopLeavesItPausedAndTellsPeople) {
  Asking asking = MakeAsking();
  asking.Look(ByRule(), kNow);
  asking.Take(0, "prod", kNow);
  const auto news = asking.Answered("7f3c9a1e", {Word::kStop, "CHG0042", ""}, kNow);
  ASSERT_THAT(news, SizeIs(1));
  EXPECT_EQ(news[0].summary, "search-prod: CHG0042 denied the approval");
  EXPECT_TRUE(news[0].needs_you);
  asking.Look(ByRule(), kNow);
  EXPECT_FALSE(asking.NextOf(0));
}

TEST(AskingTest, TimeThatIsUpLeavesItPausedAndTellsPeople) {
  Asking asking = MakeAsking();
  asking.Look(ByRule(), kNow);
  const Time end = kNow + Millis(12LL * 3'600'000);
  EXPECT_THAT(asking.Expire(end - Millis(1)), IsEmpty());
  const auto news = asking.Expire(end);
  ASSERT_THAT(news, SizeIs(1));
  EXPECT_EQ(news[0].summary, "search-prod: the rollout was not approved within 12 h 0 min");
  EXPECT_THAT(asking.Expire(end), IsEmpty());
  EXPECT_FALSE(asking.Take(0, "prod", end));
}

TEST(AskingTest, AProblemThatLastsIsToldOnce) {
  Asking asking = MakeAsking();
  asking.Look(ByRule(), kNow);
  size_t told = 0;
  for (int i = 0; i < 10; ++i) {
    told += asking.Answered("7f3c9a1e", {Word::kNone, "", "it answered 500"}, kNow).size();
  }
  EXPECT_EQ(told, 1u);
  EXPECT_TRUE(asking.NextOf(0));
}

TEST(AskingTest, OnlyGoAndStopWithANameAreAnswers) {
  const auto read = [](const std::string& body) {
    return ReadAnswer({200, "", std::nullopt, body});
  };
  EXPECT_EQ(read(R"({"answer":"go","by":"CHG0042"})").word, Word::kGo);
  EXPECT_EQ(read(R"({"answer":"go","by":"CHG0042"})").by, "CHG0042");
  EXPECT_EQ(read(R"({"answer":"stop","by":"alice@example.com"})").word, Word::kStop);
  for (const char* body : {"", "ok", "[]", "{}", "\"go\"", R"({"answer":"maybe"})",
                           R"({"answer":true})", R"({"answer":"GO","by":"a"})"}) {
    EXPECT_EQ(read(body).word, Word::kNone) << body;
    EXPECT_EQ(read(body).problem, "") << body << ": it may say so until it knows";
  }
  for (const char* body :
       {R"({"answer":"go"})", R"({"answer":"go","by":""})", R"({"answer":"go","by":"a/b"})",
        R"({"answer":"go","by":7})", R"({"answer":"go","by":"a\r\nb"})"}) {
    EXPECT_EQ(read(body).word, Word::kNone) << body;
    EXPECT_THAT(read(body).problem, HasSubstr("without a name"));
  }
  const Outcome refused{500, "it answered 500", std::nullopt, R"({"answer":"go","by":"a"})"};
  EXPECT_EQ(ReadAnswer(refused).word, Word::kNone);
}

TEST(AskingTest, AnApprovalThatARestoreLostIsRequestedAgain) {
  Asking asking = MakeAsking();
  asking.Look(ByRule(), kNow);
  asking.Done("7f3c9a1e", {Word::kGo, "CHG0042", ""}, "", kNow);
  asking.ReopenApproved();
  asking.Look(ByRule(), kNow);
  EXPECT_TRUE(asking.NextOf(0));
}

TEST(AskingTest, ADenialThatTheControllerHasIsNotAskedAgain) {
  Asking asking = MakeAsking();
  pb::Rollout denied = ByRule();
  denied.mutable_holds(0)->set_denied_by("alice");
  asking.Look(denied, kNow);
  EXPECT_FALSE(asking.NextOf(0));
}

}  // namespace
}  // namespace drover::web::notify
