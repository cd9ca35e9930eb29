#include "web/config/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include "common/base/files.h"
#include "tests/support/temp_folder.h"

namespace drover::web {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kSecret[] = "0123456789abcdefghijklmn";

class ConfigTest : public ::testing::Test {
 protected:
  StatusOr<Config> Parse(const std::string& text) {
    return ParseConfig(text, folder_.File("web.yaml"),
                       [](const std::string& call) { return call == "metrics"; });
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

TEST_F(ConfigTest, NothingIsNeeded) {
  const auto config = Parse("");
  ASSERT_TRUE(config.ok());
  EXPECT_EQ(config->listen_address, "127.0.0.1");
  EXPECT_EQ(config->port, 7442);
}

TEST_F(ConfigTest, EverythingThatCanBeSaid) {
  Write("proxy.secret", std::string(kSecret) + "\n");
  Write("prometheus.token", std::string("  ") + kSecret + "\n", 0640);
  Write("page.key", "key");
  const auto config = Parse(R"(
listen: "[::]:443"
url: https://drover.example/
controller: {address: controller.example:7441, certificate: web.pem}
tls: {certificate: page.pem, key: page.key}
proxy: {peers: [10.0.0.5], secret_file: proxy.secret, user: X-User, groups: X-Groups, roles: {ops: operator}}
tokens: [{name: prometheus, role: viewer, file: prometheus.token, may: [metrics]}]
data_folder: /var/lib/page
log_level: debug
)");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->listen_address, "::");
  EXPECT_EQ(config->port, 443);
  EXPECT_EQ(config->url, "https://drover.example");
  EXPECT_EQ(config->certificate, folder_.File("web.pem"));
  EXPECT_EQ(config->tls_key, folder_.File("page.key"));
  EXPECT_EQ(config->proxy->secret, kSecret);
  EXPECT_EQ(config->proxy->user, "X-User");
  EXPECT_EQ(config->proxy->roles.at("ops"), "operator");
  EXPECT_EQ(config->tokens.at(0).secret, kSecret);
  EXPECT_EQ(config->tokens.at(0).may.at(0), "metrics");
  EXPECT_EQ(config->data_folder, "/var/lib/page");
}

TEST_F(ConfigTest, AnErrorNamesPlaceValueAndWhatIsExpected) {
  EXPECT_THAT(ErrorOf("url: x\n"), AllOf(HasSubstr("web.yaml:1:6: url: 'x' is wrong; expected")));
  EXPECT_THAT(ErrorOf("listen: 127.0.0.1:7442\nlisten_on: 1\n"),
              AllOf(HasSubstr("web.yaml:2:1: unknown key 'listen_on'"), HasSubstr("listen, ")));
  EXPECT_THAT(ErrorOf("controller: {adress: x}"), HasSubstr("1:14: controller: unknown key"));
  EXPECT_THAT(ErrorOf("listen: localhost"), HasSubstr("'localhost' is wrong; expected IP:PORT"));
  EXPECT_THAT(ErrorOf("listen: 127.0.0.1:99999"), HasSubstr("expected IP:PORT"));
  EXPECT_THAT(ErrorOf("controller: {address: here}"), HasSubstr("expected HOST:PORT"));
  EXPECT_THAT(ErrorOf("tokens: [{name: a b}]"), HasSubstr("'a b' is wrong"));
  EXPECT_THAT(ErrorOf("tokens: [{name: a, role: root}]"), HasSubstr("viewer, operator or admin"));
  EXPECT_THAT(ErrorOf("tokens: [{may: [metric]}]"), HasSubstr("'metric' is wrong"));
  EXPECT_THAT(ErrorOf("tokens: [{name: a, role: viewer}]"), HasSubstr("name, role and file"));
  EXPECT_THAT(ErrorOf("proxy: {user: a}"), HasSubstr("peers and secret_file"));
  EXPECT_THAT(ErrorOf("- a"), HasSubstr("1:1: expected keys and values"));
  EXPECT_THAT(ErrorOf("a: [\n"), HasSubstr("not valid YAML"));
}

TEST_F(ConfigTest, OnlyWithTlsItIsOpenToOthers) {
  Write("k", "key");
  for (const char* address : {"0.0.0.0:80", "10.0.0.1:7442", "'[::]:80'"}) {
    const std::string listen = std::string("listen: ") + address + "\n";
    EXPECT_THAT(ErrorOf(listen), HasSubstr("unless tls is set")) << address;
    EXPECT_TRUE(Parse(listen + "tls: {certificate: c, key: k}").ok()) << address;
  }
  EXPECT_TRUE(Parse("listen: 127.0.0.2:80").ok());
  EXPECT_TRUE(Parse("listen: '[::1]:80'").ok());
}

TEST_F(ConfigTest, ASecretThatOthersCanReadIsNone) {
  const std::string tokens = "tokens: [{name: a, role: viewer, file: a.token}]";
  EXPECT_THAT(ErrorOf(tokens), HasSubstr("1:40: tokens.file: cannot access the file: No such"));
  for (const mode_t mode : {0644, 0604, 0602}) {
    Write("a.token", kSecret, mode);
    EXPECT_THAT(ErrorOf(tokens), AllOf(HasSubstr("1:40: tokens.file"), HasSubstr("chmod o-rw"),
                                       Not(HasSubstr(kSecret))));
  }
  for (const char* text : {"", "\n", "short", "0123456789 0123456789 0123456789"}) {
    Write("a.token", text, 0600);
    EXPECT_THAT(ErrorOf(tokens), HasSubstr("does not contain a valid secret"));
  }
  Write("page.key", "key", 0644);
  EXPECT_THAT(ErrorOf("tls: {certificate: a, key: page.key}"), HasSubstr("chmod o-rw"));
}

}  // namespace
}  // namespace drover::web
