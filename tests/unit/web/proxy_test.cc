// Requests as reverse proxies and API clients send them, through the real HTTP server.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "controller/api/server/authorize.h"
#include "drover/control/v1/access.pb.h"
#include "tests/unit/web/served_site.h"

namespace drover::web {
namespace {

class ProxyTest : public ::testing::Test {
 protected:
  static ServedSiteOptions Options() {
    ServedSiteOptions options;
    options.announced = false;
    options.tokens = {{"ci", Role::kAdmin, "0123456789abcdefghij", {}}};
    options.proxy.peers = {"127.0.0.1"};
    options.proxy.secret = "secret";
    options.proxy.roles = {{"root", Role::kAdmin},
                           {"ops", Role::kOperator},
                           {"staff", Role::kViewer},
                           {"former|ops", Role::kViewer}};
    return options;
  }

  void SetUp() override {
    site_.fake.own_role = control::v1::ROLE_OPERATOR;
    site_.site->Announce();
    ASSERT_TRUE(Eventually([this] { return site_.site->ready(); }));
  }

  // The role and name that the controller accepts for this request, or the HTTP status.
  std::string Who(const std::vector<Header>& headers) {
    const Reply reply = site_.Get("/api/v1/FleetService/ListHosts", headers);
    if (reply.status != 200) return std::to_string(reply.status);
    std::string as;
    for (const auto& asked : site_.fake.asked()) {
      if (asked.call == "FleetService/ListHosts") as = asked.as;
    }
    const auto caller = api::CallerAs(as, {api::Role::kOperator, "web"});
    return caller.ok() ? api::Name(caller->role) + " " + caller->person : Message(caller.status());
  }

  std::string Proxied(const std::string& user, const std::string& groups,
                      const Header& extra = {"Accept", "*/*"}) {
    return Who({{"drover-proxy-secret", "secret"},
                {"Remote-User", user},
                {"Remote-Groups", groups},
                extra});
  }

  ServedSite site_{Options()};
};

TEST_F(ProxyTest, AForeignAuthorizationHeaderIsIgnored) {
  for (const char* value : {"Basic YTpi", "Bearer eyJhbGciOi.x.y", "Negotiate abc"}) {
    const Header foreign{"Authorization", value};
    EXPECT_EQ(Proxied("alice", "ops", foreign), "operator alice");
    EXPECT_EQ(Who({site_.Session(Role::kViewer), foreign}), "viewer alice");
    EXPECT_EQ(Who({{"Remote-User", "alice"}, {"Remote-Groups", "ops"}, foreign}), "401");
  }
}

TEST_F(ProxyTest, AForwardedIdTokenDoesNotBlockSignInLinks) {
  const Header foreign{"Authorization", "Bearer eyJhbGciOi.x.y"};
  for (int i = 0; i < 10; ++i) EXPECT_EQ(Who({foreign}), "401");
  site_.fake.AddCode("abc", "alice", control::v1::ROLE_VIEWER);
  EXPECT_EQ(site_.Post("/api/v1/sign-in", {foreign}, R"({"code":"abc"})").status, 200);
}

TEST_F(ProxyTest, AcceptsCommonGroupLists) {
  for (const char* groups : {"staff|ops", "staff, ops", "ops;staff", "all users | ops,staff"}) {
    EXPECT_EQ(Proxied("alice", groups), "operator alice") << groups;
  }
  EXPECT_EQ(Proxied("alice", "staff", {"remote-groups", "ops"}), "operator alice");
  EXPECT_EQ(Proxied("alice", "former|ops"), "viewer alice");
  EXPECT_EQ(Proxied("alice", "not ops|devops"), "403");
}

TEST_F(ProxyTest, UserNamesReachTheControllerUnchanged) {
  const std::vector<std::string> names = {"jürgen",
                                          "pat.o'neil@example.com",
                                          "alice+ops@example.com",
                                          "CORP\\alice",
                                          "On Call",
                                          "運用",
                                          "oidc|42",
                                          "a/b;c=%41",
                                          std::string(200, 'a')};
  for (const std::string& name : names) {
    EXPECT_EQ(Proxied(name, "staff"), "viewer " + name);
    EXPECT_EQ(Who({site_.Session(Role::kViewer, name)}), "viewer " + name);
  }
  EXPECT_EQ(Proxied("j\xFCrgen", "staff"), "viewer jürgen");
}

TEST_F(ProxyTest, RefusesUnprintableOrAmbiguousUsers) {
  for (const char* name :
       {"a\tb", "x\xE2\x80\x8By", "x\xC2\x9By", "x\x80", "x\xC0\xAF", "x\xE2\x80"}) {
    EXPECT_EQ(Proxied(name, "staff"), "400");
  }
  EXPECT_EQ(Proxied(std::string(257, 'a'), "staff"), "400");
  EXPECT_EQ(Proxied("alice", "staff", {"Remote-User", "bob"}), "401");
}

TEST_F(ProxyTest, RolesAreLimitedToThatOfTheCertificate) {
  EXPECT_EQ(Proxied("alice", "root"), "operator alice");
  EXPECT_EQ(Who({site_.Session(Role::kAdmin)}), "operator alice");
  EXPECT_EQ(Who({{"Authorization", "Bearer 0123456789abcdefghij"}}), "operator ci");
}

TEST_F(ProxyTest, AKnownTokenTakesPrecedenceInAnyLetterCase) {
  for (const char* value : {"bearer 0123456789abcdefghij", "BEARER  0123456789abcdefghij"}) {
    EXPECT_EQ(Proxied("alice", "staff", {"authorization", value}), "operator ci");
  }
}

}  // namespace
}  // namespace drover::web
