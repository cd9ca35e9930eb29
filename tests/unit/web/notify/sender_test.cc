#include "web/notify/curl_sender.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/web/notify/mail_server.h"
#include "tests/unit/web/notify/receiver.h"

namespace drover::web::notify {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

Outgoing PostTo(const std::string& url) {
  Outgoing outgoing;
  outgoing.url = url;
  outgoing.headers = {"Content-Type: application/json", "webhook-id: a.1.b"};
  outgoing.body = R"({"a":1})";
  return outgoing;
}

TEST(CurlSenderTest, PostsWithItsHeaders) {
  Receiver receiver;
  const Outcome outcome = CurlSender().Send(PostTo(receiver.url()));
  EXPECT_TRUE(outcome.ok()) << outcome.problem;
  EXPECT_EQ(outcome.status, 200);
  EXPECT_EQ(outcome.answer, "ok");
  const auto requests = receiver.Take();
  ASSERT_EQ(requests.size(), 1u);
  EXPECT_EQ(requests[0].method, "POST");
  EXPECT_EQ(requests[0].path, "/hook");
  EXPECT_EQ(requests[0].Get("webhook-id"), "a.1.b");
  EXPECT_EQ(requests[0].body, R"({"a":1})");
}

TEST(CurlSenderTest, FollowsNoRedirect) {
  Receiver receiver;
  receiver.Respond({302, "text/plain", "", {{"Location", receiver.url()}}});
  const Outcome outcome = CurlSender().Send(PostTo(receiver.url()));
  EXPECT_THAT(outcome.problem, HasSubstr("302, a redirect, which is not followed"));
  EXPECT_EQ(receiver.Take().size(), 1u);
}

TEST(CurlSenderTest, AFailureSaysWhyAndWhenToComeBack) {
  Receiver receiver;
  receiver.Respond({429, "text/plain", "slow\ndown", {{"Retry-After", "120"}}});
  Outcome outcome = CurlSender().Send(PostTo(receiver.url()));
  EXPECT_EQ(outcome.problem, "the server answered 429: slow down");
  EXPECT_EQ(outcome.retry_after, Millis(120'000));
  receiver.Respond({410, "text/plain", "", {}});
  EXPECT_TRUE(CurlSender().Send(PostTo(receiver.url())).gone());
}

TEST(CurlSenderTest, NobodyThereIsAFailureWithoutTheSecretAddress) {
  std::string url;
  {
    Receiver receiver;
    url = receiver.url();
  }
  const Outcome outcome = CurlSender().Send(PostTo(url));
  EXPECT_EQ(outcome.status, 0);
  EXPECT_THAT(outcome.problem, AllOf(Not(""), Not(HasSubstr("/hook"))));
}

TEST(CurlSenderTest, SpeaksNothingElse) {
  EXPECT_FALSE(CurlSender().Send(PostTo("file:///etc/hostname")).ok());
}

TEST(CurlSenderTest, SendsMail) {
  MailServer server;
  Outgoing mail;
  mail.url = server.url();
  mail.from = "drover@example.com";
  mail.to = {"a@example.com", "b@example.com"};
  mail.body = "Subject: x\r\n\r\ntext\r\n";
  const Outcome outcome = CurlSender().Send(mail);
  EXPECT_TRUE(outcome.ok()) << outcome.problem;
  EXPECT_THAT(
      server.Wait(),
      AllOf(HasSubstr("MAIL FROM:<drover@example.com>"), HasSubstr("RCPT TO:<a@example.com>"),
            HasSubstr("RCPT TO:<b@example.com>"), HasSubstr("Subject: x\r\n\r\ntext\r\n.\r\n")));
}

TEST(CurlSenderTest, APasswordDoesNotGoUnencrypted) {
  MailServer server;
  Outgoing mail;
  mail.url = server.url();
  mail.from = mail.user = "drover@example.com";
  mail.password = "correct horse";
  mail.to = {"a@example.com"};
  mail.body = "Subject: x\r\n\r\n";
  EXPECT_FALSE(CurlSender().Send(mail).ok());
  EXPECT_THAT(server.Wait(), AllOf(Not(HasSubstr("AUTH")), Not(HasSubstr("RCPT"))));
}

}  // namespace
}  // namespace drover::web::notify
