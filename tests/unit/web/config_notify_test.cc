#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include "common/base/files.h"
#include "tests/support/temp_folder.h"
#include "web/config/config.h"

namespace drover::web {
namespace {

using notify::TargetType;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kOld[] = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
constexpr char kNew[] = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

class ConfigNotifyTest : public ::testing::Test {
 protected:
  ConfigNotifyTest() {
    Write("slack.url", "https://hooks.example/services/T0/B0/secret\n");
    Write("desk.secret", std::string(kOld) + "\n" + kNew + "\n");
    Write("ntfy.token", "tk_short\n");
    Write("mail.password", "correct horse\n");
  }
  StatusOr<Config> Parse(const std::string& text) {
    return ParseConfig(text, folder_.File("web.yaml"), [](const std::string&) { return true; });
  }
  std::string ErrorOf(const std::string& text) {
    const auto config = Parse(text);
    EXPECT_FALSE(config.ok()) << text;
    return Message(config.status());
  }
  void Write(const std::string& name, const std::string& text, mode_t mode = 0600) {
    ASSERT_TRUE(WriteFileAtomically(folder_.File(name), text, mode).ok());
    ASSERT_EQ(::chmod(folder_.File(name).c_str(), mode), 0);
  }

  testing::TempFolder folder_;
};

TEST_F(ConfigNotifyTest, EveryKindOfTarget) {
  const auto config = Parse(R"(
notify:
  - {name: ops, type: slack, url_file: slack.url, clusters: [search-*], tell: needs-you}
  - {name: desk, type: webhook, url: "https://change.example/drover", secret_file: desk.secret, tell: all, log_lines: TRUE}
  - {name: night, type: ntfy, url: "https://ntfy.example/drover", token_file: ntfy.token, text: "{cluster}: {summary}"}
  - {name: mail, type: email, server: "smtps://mail.example", to: [ops@example.com], password_file: mail.password}
  - {name: team, type: teams, url_file: slack.url}
)");
  ASSERT_TRUE(config.ok()) << config.status();
  const auto& targets = config->notifications.targets;
  ASSERT_EQ(targets.size(), 5u);
  EXPECT_EQ(targets[0].url, "https://hooks.example/services/T0/B0/secret");
  EXPECT_THAT(targets[0].clusters, ElementsAre("search-*"));
  EXPECT_FALSE(targets[0].all);
  EXPECT_THAT(targets[1].secrets, ElementsAre(kOld, kNew));
  EXPECT_TRUE(targets[1].all && targets[1].log_lines);
  EXPECT_EQ(targets[2].token, "tk_short");
  EXPECT_EQ(targets[3].type, TargetType::kEmail);
  EXPECT_EQ(targets[3].password, "correct horse");
  EXPECT_EQ(targets[3].from, "ops@example.com");
  EXPECT_EQ(targets[3].user, "ops@example.com");
}

TEST_F(ConfigNotifyTest, AnErrorNamesThePlace) {
  const std::string slack = "notify:\n  - {name: a, type: slack, url_file: slack.url, ";
  EXPECT_THAT(ErrorOf(slack + "text: \"{clustr}!\"}"),
              AllOf(HasSubstr("web.yaml:2:55: notify.text: {clustr} is not a placeholder"),
                    HasSubstr("{cluster}, {summary}, {reason}, {link}")));
  EXPECT_THAT(ErrorOf(slack + "tell: some}"), HasSubstr("needs-you or all"));
  EXPECT_THAT(ErrorOf(slack + "log_lines: 1}"), HasSubstr("true or false"));
  EXPECT_THAT(ErrorOf(slack + "to: [a@b]}"), HasSubstr("unknown key 'to'"));
  EXPECT_THAT(ErrorOf("notify: [{name: a, type: pager}]"), HasSubstr("1:26: notify.type"));
  EXPECT_THAT(ErrorOf("notify: [{name: a, type: slack}]"), HasSubstr("url or url_file"));
  EXPECT_THAT(ErrorOf("notify: [{name: a, type: slack, url: 'https://a'}]"),
              HasSubstr("unknown key 'url'"))
      << "it is a secret";
  EXPECT_THAT(ErrorOf("notify: [{name: a, type: ntfy, url: 'https://ntfy.example'}]"),
              HasSubstr("with the topic"));
  for (const char* url : {"change.example", "ftp://a/b", "https://u:p@a/b", "https:///b"}) {
    EXPECT_THAT(ErrorOf(std::string("notify: [{name: a, type: webhook, url: '") + url + "'}]"),
                HasSubstr("notify.url"));
  }
  EXPECT_THAT(
      ErrorOf("notify: [{name: a, type: email, server: 'smtp://m', to: ['a@b\\r\\nBcc: x']}]"),
      HasSubstr("notify.to"));
  EXPECT_THAT(ErrorOf("notify: [{name: a, type: slack, url_file: slack.url}, "
                      "{name: a, type: slack, url_file: slack.url}]"),
              HasSubstr("a name that no other target has"));
}

TEST_F(ConfigNotifyTest, ASecretInPlaceOfItsPathIsNotShown) {
  for (const char* text : {"notify: [{name: a, type: slack, url_file: 'https://a/hunter2'}]",
                           "notify: [{name: a, type: ntfy, token_file: hunter2}]",
                           "notify: [{name: a, type: email, password_file: /hunter2}]",
                           "ask: [{url: 'https://a/b', secret_file: whsec_hunter2}]",
                           "tokens: [{name: a, role: viewer, file: hunter2}]",
                           "tls: {certificate: a, key: hunter2}"}) {
    EXPECT_THAT(ErrorOf(text), AllOf(HasSubstr("the path of a file that contains the secret"),
                                     Not(HasSubstr("hunter2"))));
  }
}

TEST_F(ConfigNotifyTest, ASecretThatOthersCanReadIsNone) {
  Write("slack.url", "https://hooks.example/services/T0/B0/secret", 0644);
  EXPECT_THAT(ErrorOf("notify: [{name: a, type: slack, url_file: slack.url}]"),
              AllOf(HasSubstr("chmod o-rw"), Not(HasSubstr("B0"))));
  for (const char* text : {"", "0123456789012345678901234567890123456789", "whsec_short"}) {
    Write("desk.secret", text);
    EXPECT_THAT(ErrorOf("ask: [{url: 'https://a/b', secret_file: desk.secret}]"),
                HasSubstr("openssl rand -base64 32"));
  }
}

TEST_F(ConfigNotifyTest, WhoIsAsked) {
  const auto config = Parse(
      "ask: [{clusters: [search-*], url: 'https://change.example/drover', secret_file: "
      "desk.secret, every: 1m, until: 2h}]");
  ASSERT_TRUE(config.ok()) << config.status();
  const auto& question = config->notifications.questions.at(0);
  EXPECT_EQ(question.every, Millis(60'000));
  EXPECT_EQ(question.until, Millis(7'200'000));
  EXPECT_THAT(ErrorOf("ask: [{url: 'http://change.example/drover'}]"),
              HasSubstr("an https address"))
      << "whoever is in between could say go";
  EXPECT_THAT(ErrorOf("ask: [{url: 'https://change.example/drover'}]"), HasSubstr("secret_file"));
  EXPECT_THAT(ErrorOf("ask: [{every: 0s}]"), HasSubstr("a time like 30s"));
}

TEST_F(ConfigNotifyTest, SettingsThatCannotWorkAreRefused) {
  const std::string pager = "type: pagerduty, routing_key_file: ntfy.token, ";
  const std::string mail = "type: email, server: 'smtp://m', to: [a@b], ";
  for (const auto& [keys, error] : std::vector<std::pair<std::string, std::string>>{
           {"type: pagerduty", "routing_key_file"},
           {pager + "tell: all", "only problems"},
           {pager + "url: 'http://a/b'", "an https URL"},
           {mail + "starttls: maybe", "auto, required or off"},
           {mail + "starttls: off, password_file: mail.password", "need TLS"},
           {mail + "ca_file: missing.pem", "missing.pem"},
           {mail + "ca_file: ntfy.token", "PEM"},
           {"type: ntfy, url: 'https://a/?priority=5'", "with the topic"}}) {
    EXPECT_THAT(ErrorOf("notify: [{name: a, " + keys + "}]"), HasSubstr(error));
  }
}

}  // namespace
}  // namespace drover::web
