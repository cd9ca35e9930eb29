#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "common/base/files.h"
#include "tests/support/temp_folder.h"
#include "web/signin/door.h"
#include "web/signin/sessions.h"

namespace drover::web {
namespace {

using ::testing::HasSubstr;

class TestClock final : public Clock {
 public:
  Time Now() override { return now; }
  Time now = FromUnixMillis(1'800'000'000'000);
};

class SignInTest : public ::testing::Test {
 protected:
  std::unique_ptr<Sessions> Open() {
    return std::move(Sessions::Open(folder_.path(), clock_).value());
  }

  // What a browser sends back of a Set-Cookie header.
  static std::string Sent(const std::string& set_cookie) {
    return set_cookie.substr(0, set_cookie.find(';'));
  }

  static Visitor From(const std::string& peer, std::map<std::string, std::string> headers) {
    return {peer, [headers](std::string_view name) {
              const auto found = headers.find(std::string(name));
              return found == headers.end() ? std::string() : found->second;
            }};
  }

  testing::TempFolder folder_;
  TestClock clock_;
};

TEST_F(SignInTest, ASessionSurvivesARestart) {
  const std::string cookie = Sent(Open()->Begin(Role::kOperator, "a.b@example"));
  const auto person = Open()->Find("x=1; " + cookie + "; y=2");
  ASSERT_TRUE(person.ok()) << person.status();
  EXPECT_EQ(person->As(), "operator/a.b@example");
  const auto mode = std::filesystem::status(folder_.File("session.key")).permissions();
  EXPECT_EQ(static_cast<int>(mode), 0600);
}

TEST_F(SignInTest, ASessionEnds) {
  const auto sessions = Open();
  const std::string alice = Sent(sessions->Begin(Role::kOperator, "alice"));
  const std::string eve = Sent(sessions->Begin(Role::kViewer, "eve"));
  clock_.now += kSessionLife - Millis(1);
  EXPECT_TRUE(sessions->Find(alice).ok());
  clock_.now += Millis(1);
  EXPECT_EQ(sessions->Find(alice).status().code(), StatusCode::kUnauthenticated);
  EXPECT_TRUE(sessions->Find(eve).ok());
  clock_.now += kViewerSessionLife;
  EXPECT_FALSE(sessions->Find(eve).ok());
}

TEST_F(SignInTest, NothingOfACookieCanBeChanged) {
  const auto sessions = Open();
  const std::string cookie = Sent(sessions->Begin(Role::kViewer, "alice"));
  for (size_t i = cookie.find('=') + 1; i < cookie.size(); ++i) {
    std::string other = cookie;
    other[i] = other[i] == 'a' ? 'b' : 'a';
    EXPECT_FALSE(sessions->Find(other).ok()) << other;
  }
  std::string admin = cookie;
  admin.replace(admin.find("viewer"), 6, "admin");
  EXPECT_FALSE(sessions->Find(admin).ok());
  EXPECT_FALSE(sessions->Find("").ok());
  EXPECT_FALSE(sessions->Find("__Host-drover=").ok());
}

TEST_F(SignInTest, SigningOutEndsTheCookieAndNoOther) {
  const auto sessions = Open();
  const std::string one = Sent(sessions->Begin(Role::kOperator, "alice"));
  const std::string two = Sent(sessions->Begin(Role::kOperator, "alice"));
  ASSERT_TRUE(sessions->End(sessions->Find(one)->cookie).ok());
  EXPECT_THAT(Sessions::EmptyCookie(), HasSubstr("Max-Age=0"));
  EXPECT_FALSE(sessions->Find(one).ok());
  EXPECT_TRUE(sessions->Find(two).ok());
}

TEST_F(SignInTest, ASignOutSurvivesRestarts) {
  const std::string kept = Sent(Open()->Begin(Role::kViewer, "vera"));
  const std::string one = Sent(Open()->Begin(Role::kViewer, "vera"));
  const std::string two = Sent(Open()->Begin(Role::kViewer, "vera"));
  ASSERT_TRUE(Open()->End(Open()->Find(one)->cookie).ok());
  clock_.now += kViewerSessionLife - Millis(1);
  ASSERT_TRUE(Open()->End(Open()->Find(two)->cookie).ok());
  EXPECT_FALSE(Open()->Find(one).ok());
  EXPECT_FALSE(Open()->Find(two).ok());
  EXPECT_TRUE(Open()->Find(kept).ok());
}

TEST_F(SignInTest, ADamagedListOfSignOutsEndsAllSessionsOnce) {
  const std::string before = Sent(Open()->Begin(Role::kViewer, "vera"));
  ASSERT_TRUE(WriteFileAtomically(folder_.File("session.key.signed-out"), "ab 1\ncd").ok());
  const std::string after = Sent(Open()->Begin(Role::kViewer, "vera"));
  EXPECT_FALSE(Open()->Find(before).ok());
  EXPECT_TRUE(Open()->Find(after).ok());
}

TEST_F(SignInTest, ASignOutThatCannotBeSavedSaysSoAndStillCounts) {
  const auto sessions = Open();
  const std::string cookie = Sent(sessions->Begin(Role::kOperator, "alice"));
  std::filesystem::create_directory(folder_.File("session.key.signed-out"));
  EXPECT_FALSE(sessions->End(sessions->Find(cookie)->cookie).ok());
  EXPECT_FALSE(sessions->Find(cookie).ok());
}

TEST_F(SignInTest, SigningAllOutCountsAtOnce) {
  const auto sessions = Open();
  const std::string cookie = Sent(sessions->Begin(Role::kOperator, "alice"));
  ASSERT_TRUE(Sessions::SignOutAll(folder_.path()).ok());
  EXPECT_FALSE(sessions->Find(cookie).ok());
  EXPECT_TRUE(sessions->Find(Sent(sessions->Begin(Role::kOperator, "alice"))).ok());
}

// Without a key everybody could sign.
TEST_F(SignInTest, AKeyThatIsGoneLetsNobodyIn) {
  const auto sessions = Open();
  std::filesystem::remove(folder_.File("session.key"));
  EXPECT_FALSE(sessions->Find(Sent(sessions->Begin(Role::kAdmin, "eve"))).ok());
}

TEST_F(SignInTest, AProxyIsKnownByAddressAndSecret) {
  const auto sessions = Open();
  Proxy proxy;
  proxy.peers = {"10.0.0.5"};
  proxy.secret = "the proxy's secret";
  proxy.roles = {{"search-ops", Role::kOperator}, {"staff", Role::kViewer}};
  Door door({}, proxy, *sessions, clock_);
  const std::map<std::string, std::string> good = {{"drover-proxy-secret", "the proxy's secret"},
                                                   {"Remote-User", "alice"},
                                                   {"Remote-Groups", "staff, search-ops"}};
  EXPECT_EQ(door.Identify(From("10.0.0.5", good))->As(), "operator/alice");
  EXPECT_EQ(door.Identify(From("10.0.0.6", good)).status().code(), StatusCode::kUnauthenticated);
  for (const char* secret : {"", "wrong"}) {
    auto headers = good;
    headers["drover-proxy-secret"] = secret;
    EXPECT_FALSE(door.Identify(From("10.0.0.5", headers)).ok());
  }
  for (const char* groups : {"", "guests", "search-ops2", "Staff"}) {
    auto headers = good;
    headers["Remote-Groups"] = groups;
    EXPECT_EQ(door.Identify(From("10.0.0.5", headers)).status().code(),
              StatusCode::kPermissionDenied);
  }
  auto odd = good;
  odd["Remote-User"] = "a/b\n";
  EXPECT_FALSE(door.Identify(From("10.0.0.5", odd)).ok());
}

TEST_F(SignInTest, OnlyTheProxySaysWhereSomebodyIs) {
  const auto sessions = Open();
  Proxy proxy;
  proxy.peers = {"10.0.0.5"};
  proxy.secret = "the proxy's secret";
  const Door door({}, proxy, *sessions, clock_);
  const std::map<std::string, std::string> way = {{"x-forwarded-for", "1.1.1.1, 2.2.2.2"}};
  EXPECT_EQ(door.AddressOf(From("10.0.0.5", way)), "10.0.0.5");
  auto proven = way;
  proven["drover-proxy-secret"] = proxy.secret;
  EXPECT_EQ(door.AddressOf(From("10.0.0.5", proven)), "2.2.2.2");
  EXPECT_EQ(door.AddressOf(From("10.0.0.6", proven)), "10.0.0.6");
}

TEST_F(SignInTest, WrongTokensAreCountedAndGoodOnesStillCount) {
  const auto sessions = Open();
  Door door({{"ci", Role::kOperator, "0123456789abcdefghij", {}}}, {}, *sessions, clock_);
  const Visitor wrong = From("10.0.0.9", {{"authorization", "Bearer x"}});
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(door.Identify(wrong).status().code(), StatusCode::kUnauthenticated);
  }
  EXPECT_EQ(door.Identify(wrong).status().code(), StatusCode::kResourceExhausted);
  const std::string good = "Bearer 0123456789abcdefghij";
  EXPECT_EQ(door.Identify(From("10.0.0.9", {{"authorization", good}}))->As(), "operator/ci");
  EXPECT_FALSE(door.Identify(From("10.0.0.8", {{"authorization", "Bearer "}})).ok());
  EXPECT_FALSE(door.Identify(From("10.0.0.8", {{"authorization", "Basic abc"}})).ok());
}

}  // namespace
}  // namespace drover::web
