// Every call of the descriptors, by everybody, in every form.
#include <gtest/gtest.h>

#include <set>

#include "controller/api/server/authorize.h"
#include "tests/unit/web/served_site.h"
#include "web/bridge/calls.h"

namespace drover::web {
namespace {

const std::vector<Header> kPost = {{"Content-Type", "application/json"}, {"Drover-Request", "1"}};

std::vector<Header> With(std::vector<Header> headers, const Header& header) {
  headers.push_back(header);
  return headers;
}

// The status, or for a stream that began the one that its error stands for.
int StatusOf(const ServedSite& site, const Call& call, const std::string& method,
             const std::vector<Header>& headers) {
  Client client(site.port());
  client.Write(RequestText(method, "/api/v1/" + call.name, headers, method == "POST" ? "{}" : ""));
  const Reply reply = client.ReadReply();
  if (reply.status != 200 || !call.streams()) return reply.status;
  EXPECT_EQ(reply.Get("content-type"), "text/event-stream") << call.name;
  for (std::string event = client.ReadEvent(); !event.empty(); event = client.ReadEvent()) {
    if (event.find("event: end") != std::string::npos) return 200;
    if (event.find("PERMISSION_DENIED") != std::string::npos) return 403;
  }
  return 0;
}

TEST(WalkTest, EachCallHasItsRoleAndEachRoleItsCall) {
  std::set<std::string> names;
  for (const Call& call : AllCalls()) {
    EXPECT_TRUE(api::RequiredRoles().contains(call.name)) << call.name;
    names.insert(call.name);
  }
  for (const auto& [name, role] : api::RequiredRoles()) {
    EXPECT_TRUE(names.contains(name)) << name << ": its file is missing in web/bridge/calls.cc";
  }
}

TEST(WalkTest, RolesDecide) {
  ServedSite site;
  for (const Call& call : AllCalls()) {
    const api::Role needed = api::RequiredRoles().at(call.name);
    for (const Role role : {Role::kViewer, Role::kOperator, Role::kAdmin}) {
      const bool may = static_cast<int>(role) >= static_cast<int>(needed) && !call.for_page_alone;
      const Header session = site.Session(role);
      EXPECT_EQ(StatusOf(site, call, "POST", With(kPost, session)), may ? 200 : 403)
          << call.name << " as " << Name(role);
      EXPECT_EQ(StatusOf(site, call, "GET", {session}), !call.reads ? 405
                                                        : may       ? 200
                                                                    : 403)
          << call.name << " by GET as " << Name(role);
    }
  }
}

TEST(WalkTest, NobodyElse) {
  ServedSite site;
  const Header admin = site.Session(Role::kAdmin, "bob"), ended = site.Session(Role::kAdmin, "eve");
  site.Post("/api/v1/sign-out", {ended}, "");
  const Header signed_out = ended;
  ASSERT_TRUE(
      Eventually([&] { return site.fake.asked().back().call == "AccessService/AnnouncePage"; }));
  const size_t before = site.fake.asked().size();
  for (const Call& call : AllCalls()) {
    EXPECT_EQ(StatusOf(site, call, "POST", kPost), 401) << call.name;
    EXPECT_EQ(StatusOf(site, call, "GET", {}), 401) << call.name;
    EXPECT_EQ(StatusOf(site, call, "POST", With(kPost, signed_out)), 401) << call.name;
    EXPECT_EQ(StatusOf(site, call, "POST", {admin, kPost[0]}), 400) << call.name;
    EXPECT_EQ(StatusOf(site, call, "POST", {admin, kPost[1]}), 400) << call.name;
    EXPECT_EQ(StatusOf(site, call, "PUT", With(kPost, admin)), 405) << call.name;
  }
  site.clock.Advance(kSessionLife);
  for (const Call& call : AllCalls()) {
    EXPECT_EQ(StatusOf(site, call, "POST", With(kPost, admin)), 401) << call.name;
  }
  // None of it reached the controller.
  EXPECT_EQ(site.fake.asked().size(), before);
}

// What a link, an image or a crawler may ask for. A call whose name begins like these but changes
// something has to be named otherwise, or web/bridge/calls.cc has to know it.
TEST(WalkTest, OnlyTheseGoByGet) {
  const std::set<std::string> expected = {
      "AccessService/GetCaller",        "AccessService/ListOperators",
      "AttentionService/GetAttention",  "CampaignService/GetCampaign",
      "CampaignService/ListCampaigns",  "CampaignService/WatchCampaign",
      "ClusterService/GetCluster",      "ClusterService/ListChecks",
      "ClusterService/ListClusters",    "EventService/ListEvents",
      "EventService/WatchEvents",       "FleetService/GetController",
      "FleetService/GetHost",           "FleetService/ListHosts",
      "FleetService/ListJoinTokens",    "FleetService/ListLeftovers",
      "FleetService/StreamClusters",    "FleetService/StreamHosts",
      "FleetService/TailLog",           "FleetService/WatchHosts",
      "IndexService/ListIndexes",       "MetricsService/GetMetrics",
      "RolloutService/GetPlan",         "RolloutService/GetRollout",
      "RolloutService/ListRollouts",    "RolloutService/WatchRollout",
      "SnapshotService/GetSnapshot",    "SnapshotService/ListExpiredSnapshots",
      "SnapshotService/ListSnapshots",  "ClusterService/ListVersions",
      "FleetService/ListExpiredBackups"};
  std::set<std::string> found;
  for (const Call& call : AllCalls()) {
    if (call.reads) found.insert(call.name);
  }
  EXPECT_EQ(found, expected);
}

}  // namespace
}  // namespace drover::web
