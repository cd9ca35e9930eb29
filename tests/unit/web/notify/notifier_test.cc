#include "web/notify/notifier.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <map>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>

#include "common/base/files.h"
#include "tests/support/temp_folder.h"
#include "tests/unit/web/notify/receiver.h"
#include "tests/unit/web/notify/samples.h"
#include "web/notify/curl_sender.h"

namespace drover::web::notify {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::SizeIs;

constexpr char kSecret[] = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
constexpr Millis kMinute{60'000};

class NotifierTest : public ::testing::Test {
 protected:
  NotifierTest() {
    Target desk;
    desk.name = "desk";
    desk.url = receiver_.url();
    desk.secrets = {kSecret};
    settings_.targets = {desk};
    Question question;
    question.url = receiver_.url();
    question.secrets = {kSecret};
    settings_.questions = {question};
    Restart();
  }

  void Restart() {
    notifier_.reset();
    notifier_ = std::make_unique<Notifier>(
        settings_, sender_, clock_, [] { return 0.5; }, folder_.File("notify.json"));
    notifier_->SetFleet({"prod", "http://prod.localhost:7442"});
  }

  // All that is due until then.
  void RunUntil(Time end) {
    while (const auto due = notifier_->Deliver(0)) {
      if (*due > end) break;
      clock_.MoveTo(std::max(*due, clock_.Now()));
    }
    clock_.MoveTo(std::max(end, clock_.Now()));
  }

  testing::TempFolder folder_;
  TestClock clock_;
  Receiver receiver_;
  CurlSender sender_;
  Settings settings_;
  std::unique_ptr<Notifier> notifier_;
};

TEST_F(NotifierTest, AnHourAwayBecomesOneMessageWithThePresentState) {
  receiver_.Respond({503, "text/plain", "", {}});
  notifier_->Look({});
  std::map<std::string, std::string> said;  // by id
  for (uint64_t i = 0; i < 12; ++i) {
    const std::string reason = "os-" + std::to_string(i) + " failed";
    notifier_->Look(Seen(Running(2 * i + 1)));
    notifier_->Look(Seen(Paused(2 * i + 2, pb::PAUSE_CAUSE_FAILURE, reason, clock_.Now())));
    RunUntil(clock_.Now() + 5 * kMinute);
    if (i == 6) Restart();
  }
  const auto in_vain = receiver_.Take();
  EXPECT_GT(in_vain.size(), 5u);
  for (const Request& request : in_vain) {
    const std::string notices = request.body;
    EXPECT_THAT(request.Get("webhook-id"), Not(HasSubstr(".")));
    const auto [first, is_new] = said.emplace(request.Get("webhook-id"), notices);
    EXPECT_EQ(first->second, notices) << "the same id says the same";
  }
  receiver_.Respond({200, "text/plain", "ok", {}});
  RunUntil(clock_.Now() + 120 * kMinute);
  const auto taken = receiver_.Take();
  ASSERT_THAT(taken, SizeIs(1));
  const Json notices = Json::parse(taken[0].body)["data"]["notices"];
  ASSERT_THAT(notices, SizeIs(1));
  EXPECT_EQ(notices[0]["reason"], "os-11 failed");
  Restart();
  RunUntil(clock_.Now() + 120 * kMinute);
  EXPECT_THAT(receiver_.Take(), SizeIs(0));
  EXPECT_THAT(notifier_->Metrics(), HasSubstr("drover_notifications_waiting{target=\"desk\"} 0\n"));
}

TEST_F(NotifierTest, AMessageKeepsItsIdOverARestart) {
  receiver_.Respond({503, "text/plain", "", {}});
  notifier_->Look(Seen(Paused(1, pb::PAUSE_CAUSE_FAILURE, "os-1 failed", clock_.Now())));
  RunUntil(clock_.Now());
  EXPECT_THAT(notifier_->Metrics(),
              HasSubstr("drover_notifications_total{target=\"desk\",outcome=\"failed\"} 1\n"));
  Restart();
  EXPECT_THAT(notifier_->Metrics(), HasSubstr("drover_notifications_waiting{target=\"desk\"} 1\n"));
  RunUntil(clock_.Now() + kMinute);
  std::set<std::string> ids;
  for (const Request& request : receiver_.Take()) ids.insert(request.Get("webhook-id"));
  EXPECT_THAT(ids, SizeIs(1));
}

TEST_F(NotifierTest, WhatIsKeptHoldsNoSecretAndIsItsOwnersAlone) {
  pb::Rollout paused = Paused(1, pb::PAUSE_CAUSE_FAILURE, "os-1 failed", clock_.Now());
  auto* const failure = paused.add_members()->mutable_failure();
  failure->add_log_lines("password=correct");
  notifier_->Look(Seen(paused));
  const std::string path = folder_.File("notify.json");
  const auto text = ReadFile(path);
  ASSERT_TRUE(text.ok());
  EXPECT_THAT(*text, Not(HasSubstr("whsec_")));
  EXPECT_THAT(*text, Not(HasSubstr("password=correct")));
  struct stat info {};
  ASSERT_EQ(::stat(path.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777U, 0600U);
}

TEST_F(NotifierTest, AStateThatIsNoneIsBegunAnew) {
  ASSERT_TRUE(WriteFileAtomically(folder_.File("notify.json"), "{\"fleet\": 3}").ok());
  Restart();
  EXPECT_THAT(notifier_->Open(""), SizeIs(0));
}

TEST_F(NotifierTest, AGoFromOutsideIsCarriedOutInItsName) {
  notifier_->Look(Seen(Paused(1, pb::PAUSE_CAUSE_RULE, "rules.pause_after: start", clock_.Now())));
  std::vector<std::string> approved;
  const Approve approve = [&](const std::string& rollout, const std::string& reason,
                              const std::string& by) {
    approved.push_back(rollout + ", " + reason + ", " + by);
    return std::string();
  };
  receiver_.Respond({202, "text/plain", "", {}});
  const auto next = notifier_->Ask(0, approve);
  ASSERT_TRUE(next);
  EXPECT_EQ(*next, clock_.Now() + Millis(30'000));
  receiver_.Respond({200, "application/json", R"({"answer":"go","by":"CHG0042"})", {}});
  notifier_->Ask(0, approve);
  EXPECT_THAT(approved, SizeIs(0)) << "it is not asked before its time";
  clock_.MoveTo(*next);
  EXPECT_FALSE(notifier_->Ask(0, approve));
  EXPECT_THAT(approved, ::testing::ElementsAre("7f3c9a1e, rules.pause_after: start, CHG0042"));
  const auto requests = receiver_.Take();
  ASSERT_THAT(requests, SizeIs(2));
  EXPECT_EQ(requests[0].Get("webhook-id"), requests[1].Get("webhook-id"));
  const Json question = Json::parse(requests[0].body);
  EXPECT_EQ(question["type"], "drover.question");
  EXPECT_EQ(question["data"]["notices"][0]["cluster"], "search-prod");
  EXPECT_NE(requests[0].Get("webhook-signature"), "");
}

TEST_F(NotifierTest, AStopIsRememberedOverARestart) {
  const auto paused = Paused(1, pb::PAUSE_CAUSE_RULE, "rules.pause_after: start", clock_.Now());
  notifier_->Look(Seen(paused));
  receiver_.Respond({200, "application/json", R"({"answer":"stop","by":"CHG0042"})", {}});
  const Approve never = [](const auto&, const auto&, const auto&) {
    ADD_FAILURE();
    return std::string();
  };
  EXPECT_FALSE(notifier_->Ask(0, never));
  Restart();
  notifier_->Look(Seen(paused));
  EXPECT_FALSE(notifier_->Ask(0, never));
  receiver_.Take();
  RunUntil(clock_.Now());
  EXPECT_THAT(receiver_.Take().back().body, HasSubstr("CHG0042 denied the approval"));
  ASSERT_THAT(notifier_->UnrecordedDenials(), SizeIs(1));
  pb::Rollout denied = paused;
  denied.mutable_holds(0)->set_denied_by("CHG0042");
  notifier_->Look(Seen(denied));
  EXPECT_THAT(notifier_->UnrecordedDenials(), SizeIs(0));
}

TEST_F(NotifierTest, ATargetThatIsGoneIsToldToTheOthers) {
  Receiver other;
  Target ops = settings_.targets[0];
  ops.name = "ops";
  ops.url = other.url();
  settings_.targets.push_back(ops);
  Restart();
  receiver_.Respond({410, "text/plain", "", {}});
  notifier_->Look(Seen(Paused(1, pb::PAUSE_CAUSE_FAILURE, "os-1 failed", clock_.Now())));
  EXPECT_FALSE(notifier_->Deliver(0));
  notifier_->Deliver(1);
  EXPECT_THAT(other.Take().back().body, HasSubstr("notifications to desk are disabled"));
}

TEST_F(NotifierTest, AnOpenProblemOutlastsDaysOfFailuresAndIsResolvedAfterARestart) {
  const Observation paused = Seen(Paused(1, pb::PAUSE_CAUSE_FAILURE, "os-1 failed", clock_.Now()));
  receiver_.Respond({404, "text/plain", "no route /hook", {}});
  notifier_->Look(paused);
  RunUntil(clock_.Now() + 3'000 * kMinute);
  EXPECT_EQ(notifier_->Report().targets(0).problem(), "the server answered 404: no route ...");
  receiver_.Take();
  receiver_.Respond({200, "text/plain", "ok", {}});
  notifier_->Look(paused);
  RunUntil(clock_.Now());
  EXPECT_THAT(receiver_.Take(), SizeIs(1));
  EXPECT_EQ(notifier_->Report().targets(0).problem(), "");
  Restart();
  notifier_->Look({});
  RunUntil(clock_.Now());
  const Json notice = Json::parse(receiver_.Take().at(0).body)["data"]["notices"][0];
  EXPECT_EQ(notice["resolved"], true);
  EXPECT_EQ(notice["needs_you"], false);
  EXPECT_EQ(notice["summary"], "Resolved: search-prod is paused");
}

TEST_F(NotifierTest, PagerDutyGetsAResolveEvenIfTheTriggersReplyWasLost) {
  settings_.targets[0].type = TargetType::kPagerDuty;
  settings_.targets[0].token = "routing-key";
  Restart();
  receiver_.Respond({504, "text/plain", "", {}});
  notifier_->Look(Seen(Paused(1, pb::PAUSE_CAUSE_FAILURE, "os-1 failed", clock_.Now())));
  RunUntil(clock_.Now());
  const Json trigger = Json::parse(receiver_.Take().at(0).body);
  EXPECT_EQ(trigger["event_action"], "trigger");
  EXPECT_EQ(trigger["payload"]["source"], "search-prod");
  EXPECT_THAT(*ReadFile(folder_.File("notify.json")), Not(HasSubstr("routing-key")));
  Restart();
  notifier_->SetFleet({"renamed", ""});
  receiver_.Respond({202, "text/plain", "", {}});
  notifier_->Look(Seen(Running(2)));
  RunUntil(clock_.Now() + kMinute);
  EXPECT_EQ(Json::parse(receiver_.Take().at(0).body), Json({{"routing_key", "routing-key"},
                                                            {"event_action", "resolve"},
                                                            {"dedup_key", trigger["dedup_key"]}}));
}

TEST_F(NotifierTest, TheStateOfAnEarlierReleaseIsRead) {
  ASSERT_TRUE(WriteFileAtomically(folder_.File("notify.json"), R"({"fleet": {}, "asks": {},
    "observer": {"sequence": 31, "began": true, "silent": false},
    "told": {"a": {"kind": "rollout.paused", "reason": "x", "late": false, "at": 1}},
    "targets": {"desk": {"stamp": 5, "notices": [{"subject": "rollout a", "needs_you": true,
      "summary": "a is paused", "stamp": 5, "choices": []}]}}})")
                  .ok());
  Restart();
  EXPECT_THAT(notifier_->Open("rollout."), SizeIs(1));
  RunUntil(clock_.Now());
  EXPECT_THAT(receiver_.Take().at(0).body, HasSubstr("a is paused"));
}

// A name that nobody writes is an alert that never comes.
TEST_F(NotifierTest, RulesAndBoardAskForWhatIsThere) {
  const std::regex name("drover_notifications_[a-z_]+");
  int found = 0;
  for (const char* file : {"/deploy/prometheus/drover.rules.yml", "/deploy/grafana/drover.json"}) {
    const auto asked = ReadFile(std::string(DROVER_SOURCE_DIR) + file);
    ASSERT_TRUE(asked.ok()) << asked.status();
    for (std::sregex_iterator it(asked->begin(), asked->end(), name), end; it != end; ++it) {
      EXPECT_THAT(notifier_->Metrics(), HasSubstr("\n" + it->str() + "{")) << file;
      ++found;
    }
  }
  EXPECT_GE(found, 3);
}

}  // namespace
}  // namespace drover::web::notify
