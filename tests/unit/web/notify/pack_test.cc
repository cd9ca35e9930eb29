#include "web/notify/pack.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "common/base/quoting.h"
#include "tests/unit/web/notify/samples.h"
#include "web/notify/signing.h"

namespace drover::web::notify {
namespace {

using Json = nlohmann::json;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

const Time kNow = FromUnixMillis(kStart);
const Fleet kFleet{"prod", "http://prod.localhost:7442"};
constexpr char kSecret[] = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

Message MessageOf(const std::string& name) {
  Notice notice;
  notice.subject = "rollout 7f3c";
  notice.kind = "rollout.paused";
  notice.needs_you = true;
  notice.cluster = "search-prod";
  notice.summary = "search-prod is paused";
  notice.reason = name + " failed at joined: it is not in the cluster";
  notice.choices = {{"Tries " + name + " again.", "drover rollout resume 7f3c"}};
  notice.place = "rollout/7f3c";
  notice.log_lines = {"password=secret"};
  notice.at = kNow;
  return {"prod.1.ops", {notice}};
}

Outgoing PackFor(TargetType type, const std::string& name, const std::string& text = "") {
  Target target;
  target.name = "ops";
  target.type = type;
  target.url = "https://chat.example/drover";
  target.text = text;
  target.from = "drover@example.com";
  target.to = {"ops@example.com", "night@example.com"};
  return Pack(kFleet, target, MessageOf(name), kNow);
}

std::string Decoded(const std::string& mail) {
  std::string body = mail.substr(mail.find("\r\n\r\n") + 4);
  std::erase_if(body, [](char c) { return c == '\r' || c == '\n'; });
  return FromBase64(body).value_or("no base64");
}

// The example of Standard Webhooks' own libraries.
TEST(NotifyPackTest, SignsAsStandardWebhooks) {
  const Time at = FromUnixMillis(1614265330000);
  const std::string id = "msg_p5jXN8AQM9LWM0D4loKWxJek", body = R"({"test": 2432232314})";
  EXPECT_EQ(Signature({kSecret}, id, at, body), "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
  const std::string both =
      Signature({"whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA", kSecret}, id, at, body);
  EXPECT_THAT(both, HasSubstr(" v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="));
}

TEST(NotifyPackTest, Base64GoesBothWays) {
  for (const char* text : {"", "a", "ab", "abc", "abcd", "\xff\xfe"}) {
    EXPECT_EQ(FromBase64(ToBase64(text)), text);
  }
  EXPECT_EQ(ToBase64("ab"), "YWI=");
  for (const char* text : {"a", "abc", "ab=c", "a===", "ab c"}) EXPECT_FALSE(FromBase64(text));
}

TEST(NotifyPackTest, AWebhookGetsEverythingAsData) {
  Target target;
  target.url = "https://desk.example/drover";
  target.secrets = {kSecret};
  const Outgoing sent = Pack(kFleet, target, MessageOf("os-2"), kNow);
  EXPECT_THAT(sent.headers, Contains("webhook-id: prod.1.ops"));
  EXPECT_THAT(sent.headers, Contains("webhook-timestamp: 1800000000"));
  EXPECT_THAT(sent.headers, Contains("webhook-signature: " +
                                     Signature({kSecret}, "prod.1.ops", kNow, sent.body)));
  const Json json = Json::parse(sent.body);
  EXPECT_EQ(json["type"], "drover.notice");
  const Json notice = json["data"]["notices"][0];
  EXPECT_EQ(notice["cluster"], "search-prod");
  EXPECT_EQ(notice["actions"][0]["command"], "drover rollout resume 7f3c");
  EXPECT_EQ(notice["link"], "http://prod.localhost:7442/#/rollout/7f3c");
  EXPECT_FALSE(notice.contains("log_lines")) << "only where they are asked for";
}

// A node may have any name.
TEST(NotifyPackTest, ANameIsOnlyAName) {
  const std::string evil = "<!channel> @all [x](http://evil)\r\nBcc: a@b\r\n\r\n&amp;\xe2\x80\xae";
  const std::string chat = Json::parse(PackFor(TargetType::kSlack, evil).body)["text"];
  EXPECT_THAT(chat, AllOf(Not(HasSubstr("<!")), Not(HasSubstr("@all")), Not(HasSubstr("](")),
                          HasSubstr("&lt;!channel&gt;"), HasSubstr("&amp;amp;")));
  EXPECT_THAT(chat, Not(HasSubstr("\nBcc")));
  EXPECT_THAT(chat, Not(HasSubstr("\xe2\x80\xae")));

  const Json card = Json::parse(PackFor(TargetType::kTeams, evil).body)["attachments"][0];
  EXPECT_EQ(card["contentType"], "application/vnd.microsoft.card.adaptive");
  for (const Json& block : card["content"]["body"]) {
    EXPECT_EQ(block["type"], "RichTextBlock") << "a TextBlock reads Markdown";
  }

  const Outgoing ntfy = PackFor(TargetType::kNtfy, evil);
  EXPECT_EQ(ntfy.url, "https://chat.example/");
  EXPECT_EQ(Json::parse(ntfy.body)["topic"], "drover");
  for (const std::string& header : ntfy.headers) EXPECT_THAT(header, Not(HasSubstr("Bcc")));
}

TEST(NotifyPackTest, AMailHasNoHeaderThatANameBrings) {
  Message message = MessageOf("os-2");
  message.notices[0].summary = "x\r\nBcc: a@b\r\n\r\nä" + std::string(200, 'y');
  Target target;
  target.from = "drover@example.com";
  target.to = {"ops@example.com", "night@example.com"};
  const std::string mail = MailText(kFleet, target, message, kNow);
  const std::string head = mail.substr(0, mail.find("\r\n\r\n"));
  EXPECT_THAT(head, StartsWith("Date: Fri, 15 Jan 2027 08:00:00 +0000\r\n"));
  EXPECT_THAT(head, HasSubstr("\r\nTo: ops@example.com,\r\n night@example.com\r\n"));
  EXPECT_THAT(head, HasSubstr("\r\nSubject: =?UTF-8?B?"));
  EXPECT_THAT(head, Not(HasSubstr("Bcc")));
  for (size_t at = 0; at < mail.size();) {
    const size_t end = mail.find("\r\n", at);
    ASSERT_NE(end, std::string::npos);
    EXPECT_LE(end - at, 76u);
    at = end + 2;
  }
  EXPECT_THAT(Decoded(mail), AllOf(HasSubstr("x Bcc: a@b ä"), HasSubstr("- Tries os-2 again.")));
}

TEST(NotifyPackTest, TheOperatorsTextIsKeptAndItsValuesAreEscaped) {
  const std::string text = Json::parse(
      PackFor(TargetType::kSlack, "<os>", "<!here> {cluster}: {reason} {x} {link}").body)["text"];
  EXPECT_EQ(text,
            "<!here> search-prod: &lt;os&gt; failed at joined: it is not in the cluster {x} "
            "http://prod.localhost:7442/#/rollout/7f3c");
}

TEST(NotifyPackTest, ManyAreAList) {
  Message message = MessageOf("os-2");
  for (int i = 0; i < 30; ++i) message.notices.push_back(message.notices.front());
  const std::string text =
      TextOf(kFleet, Target(), message, [](const std::string& value) { return value; });
  EXPECT_THAT(text, StartsWith("31 problems need attention\n- search-prod is paused: os-2 failed"));
  EXPECT_THAT(text, HasSubstr("\n… and 11 more\n"));
}

TEST(NotifyPackTest, NoTargetGetsMoreThanItTakes) {
  Message message = MessageOf(std::string(900, 'x'));
  message.notices.resize(40, message.notices.front());
  Target target;
  target.url = "https://chat.example/drover";
  target.type = TargetType::kTeams;
  EXPECT_LT(Pack(kFleet, target, message, kNow).body.size(), 28'000u);
  target.type = TargetType::kNtfy;
  const Json json = Json::parse(Pack(kFleet, target, message, kNow).body);
  EXPECT_LT(json["message"].get<std::string>().size(), 4'096u);
}

TEST(NotifyPackTest, ALineIsCutBetweenCharacters) {
  EXPECT_EQ(OneLine("a\n\tb\x7f"), "a b ");
  EXPECT_EQ(OneLine("aä", 2), "a…");
}

TEST(NotifyPackTest, SlackDoesNotFormatTheText) {
  EXPECT_EQ(Json::parse(PackFor(TargetType::kSlack, "*a*").body)["mrkdwn"], false);
}

TEST(NotifyPackTest, AnNtfyQueryIsNotPartOfTheTopic) {
  Target target;
  target.type = TargetType::kNtfy;
  target.url = "https://ntfy.example/base/drover?priority=5&icon=a/b";
  const Outgoing sent = Pack(kFleet, target, MessageOf("os-2"), kNow);
  EXPECT_EQ(sent.url, "https://ntfy.example/base/?priority=5&icon=a/b");
  EXPECT_EQ(Json::parse(sent.body)["topic"], "drover");
  EXPECT_FALSE(Json::parse(sent.body).contains("priority"));
}

}  // namespace
}  // namespace drover::web::notify
