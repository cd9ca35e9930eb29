#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "drover/control/v1/access.pb.h"
#include "drover/control/v1/common.pb.h"
#include "drover/control/v1/event.pb.h"
#include "drover/control/v1/metrics.pb.h"
#include "drover/control/v1/rollout.pb.h"
#include "tests/unit/web/served_site.h"

namespace drover::web {
namespace {

namespace pb = drover::control::v1;
using ::testing::Contains;
using ::testing::HasSubstr;
using Json = nlohmann::json;

pb::WatchEventsResponse EventOf(uint64_t sequence, const std::string& text) {
  pb::WatchEventsResponse message;
  message.mutable_event()->set_sequence(sequence);
  message.mutable_event()->set_text(text);
  return message;
}

// The last call for a reader: the page announces its own address at any time.
FakeController::Asked LastAsked(ServedSite& site) {
  std::vector<FakeController::Asked> asked = site.fake.asked();
  std::erase_if(asked, [](const auto& one) { return one.call == "AccessService/AnnouncePage"; });
  return asked.empty() ? FakeController::Asked() : asked.back();
}

TEST(SiteTest, ACallAnswersAsDroverPrintsIt) {
  ServedSite site;
  pb::PauseRolloutResponse paused;
  paused.mutable_rollout()->set_id("7f3c");
  site.fake.Answer("RolloutService/PauseRollout", paused);
  const Reply reply = site.Post("/api/v1/RolloutService/PauseRollout",
                                {site.Session(Role::kOperator)}, R"({"id":"7f3c"})");
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.Get("content-type"), "application/json");
  const Json json = Json::parse(reply.body);
  EXPECT_EQ(json["rollout"]["id"], "7f3c");
  // Fields that are not set, in the spelling of the .proto files.
  EXPECT_EQ(json["rollout"]["pause_cause"], "PAUSE_CAUSE_UNSPECIFIED");
  const auto asked = LastAsked(site);
  EXPECT_EQ(asked.as, "operator/alice");
  pb::PauseRolloutRequest request;
  request.ParseFromString(asked.request);
  EXPECT_EQ(request.id(), "7f3c");
}

TEST(SiteTest, AWrongRequestSaysWhatIsWrong) {
  ServedSite site;
  const Header session = site.Session(Role::kOperator);
  const std::string path = "/api/v1/RolloutService/PauseRollout";
  const Reply unknown = site.Post(path, {session}, R"({"idd":"7f3c"})");
  EXPECT_EQ(unknown.status, 400);
  EXPECT_THAT(unknown.body, HasSubstr("idd"));
  EXPECT_EQ(site.Post(path, {session}, "{").status, 400);
  const Reply query = site.Get("/api/v1/EventService/ListEvents?since=1", {session});
  EXPECT_EQ(query.status, 400);
  EXPECT_THAT(query.body, HasSubstr("'since'"));
  EXPECT_EQ(site.Get("/api/v1/EventService/Nothing", {session}).status, 404);
}

TEST(SiteTest, AnErrorHasCodeMessageAndDetail) {
  ServedSite site;
  pb::ErrorDetail detail;
  detail.set_reason(pb::ERROR_REASON_PLAN_STALE);
  detail.add_changes("os-1 has gone");
  site.fake.Fail("RolloutService/StartRollout",
                 grpc::Status(grpc::StatusCode::FAILED_PRECONDITION, "the plan is stale",
                              detail.SerializeAsString()));
  const Reply reply =
      site.Post("/api/v1/RolloutService/StartRollout", {site.Session(Role::kOperator)}, "{}");
  EXPECT_EQ(reply.status, 409);
  const Json json = Json::parse(reply.body);
  EXPECT_EQ(json["code"], "FAILED_PRECONDITION");
  EXPECT_EQ(json["message"], "the plan is stale");
  EXPECT_EQ(json["detail"]["reason"], "ERROR_REASON_PLAN_STALE");
  EXPECT_EQ(json["detail"]["changes"][0], "os-1 has gone");
}

TEST(SiteTest, AStreamGoesOnWhereItsReaderWas) {
  ServedSite site;
  const std::string call = "EventService/WatchEvents";
  site.fake.Hold(call);
  Client client(site.port());
  client.Write(RequestText("GET", "/api/v1/" + call + "?since_sequence=3&rollout_id=7f3c",
                           {site.Session(Role::kViewer), {"Last-Event-ID", "41"}}));
  const Reply head = client.ReadReply();
  EXPECT_EQ(head.status, 200);
  EXPECT_EQ(head.Get("x-accel-buffering"), "no");
  EXPECT_EQ(head.Get("transfer-encoding"), "");
  EXPECT_EQ(client.ReadEvent(), "retry: 1000\n\n");
  ASSERT_TRUE(Eventually([&] { return site.fake.Open(call) == 1; }));
  pb::WatchEventsRequest request;
  request.ParseFromString(LastAsked(site).request);
  EXPECT_EQ(request.since_sequence(), 41u);
  EXPECT_EQ(request.rollout_id(), "7f3c");

  site.fake.Push(call, EventOf(42, "a\nb"));
  site.fake.Push(call, EventOf(43, "c"));
  const std::string event = client.ReadEvent();
  EXPECT_THAT(event, ::testing::StartsWith("id: 42\ndata: {\"event\":{\"sequence\":\"42\""));
  EXPECT_THAT(event, HasSubstr(R"("text":"a\nb")"));
  EXPECT_THAT(client.ReadEvent(), HasSubstr("id: 43"));
  site.fake.End(call, grpc::Status::OK);
  EXPECT_EQ(client.ReadEvent(), "event: end\ndata: {}\n\n");
  EXPECT_TRUE(client.ReadToEnd());
}

TEST(EventTextsTest, OneTextForAllWhoGetTheSameMessage) {
  const Call& call = *FindCall("EventService/WatchEvents");
  EventTexts texts;
  const auto first = texts.Of(call, EventOf(42, "a").SerializeAsString());
  EXPECT_THAT(*first, ::testing::StartsWith("id: 42\ndata: {"));
  EXPECT_EQ(texts.Of(call, EventOf(42, "a").SerializeAsString()), first);
  for (uint64_t i = 43; i < 60; ++i) {
    EXPECT_THAT(*texts.Of(call, EventOf(i, "a").SerializeAsString()),
                ::testing::StartsWith("id: " + std::to_string(i)));
  }
  // Forgotten by now, and made again.
  EXPECT_EQ(*texts.Of(call, EventOf(42, "a").SerializeAsString()), *first);
}

TEST(SiteTest, AStreamTellsItsError) {
  ServedSite site;
  site.fake.Fail("RolloutService/WatchRollout",
                 grpc::Status(grpc::StatusCode::NOT_FOUND, "there is no rollout x"));
  Client client(site.port());
  client.Write(RequestText("GET", "/api/v1/RolloutService/WatchRollout?id=x",
                           {site.Session(Role::kViewer)}));
  EXPECT_EQ(client.ReadReply().status, 200);
  client.ReadEvent();
  const std::string event = client.ReadEvent();
  EXPECT_THAT(event, HasSubstr("event: error\ndata: {\"code\":\"NOT_FOUND\""));
  EXPECT_TRUE(client.ReadToEnd());
}

TEST(SiteTest, TheControllerHearsThatAReaderLeft) {
  ServedSite site;
  const std::string call = "EventService/WatchEvents";
  site.fake.Hold(call);
  {
    Client client(site.port());
    client.Write(RequestText("GET", "/api/v1/" + call, {site.Session(Role::kViewer)}));
    ASSERT_TRUE(Eventually([&] { return site.fake.Open(call) == 1; }));
  }
  EXPECT_TRUE(Eventually([&] { return site.fake.Open(call) == 0; }));
}

// A stream of a rollout, its head read.
std::unique_ptr<Client> Watch(const ServedSite& site, const Header& session) {
  auto client = std::make_unique<Client>(site.port());
  client->Write(RequestText("GET", "/api/v1/RolloutService/WatchRollout?id=7f3c", {session}));
  EXPECT_EQ(client->ReadReply().status, 200);
  client->ReadEvent();
  return client;
}

pb::WatchRolloutResponse RolloutOf(const std::string& reason) {
  pb::WatchRolloutResponse message;
  message.mutable_rollout()->set_reason(reason);
  return message;
}

TEST(SiteTest, WhatOnePersonWatchesTwiceIsReadOnce) {
  ServedSite site;
  const std::string call = "RolloutService/WatchRollout";
  site.fake.Hold(call);
  const Header alice = site.Session(Role::kViewer, "alice");
  auto first = Watch(site, alice);
  ASSERT_TRUE(Eventually([&] { return site.fake.Open(call) == 1; }));
  site.fake.Push(call, RolloutOf("one"));
  EXPECT_THAT(first->ReadEvent(), HasSubstr("one"));
  // Who comes later gets what the others have seen.
  const auto second = Watch(site, alice);
  EXPECT_THAT(second->ReadEvent(), HasSubstr("one"));
  site.fake.Push(call, RolloutOf("two"));
  EXPECT_THAT(first->ReadEvent(), HasSubstr("two"));
  EXPECT_THAT(second->ReadEvent(), HasSubstr("two"));
  first.reset();
  site.fake.Push(call, RolloutOf("three"));
  EXPECT_THAT(second->ReadEvent(), HasSubstr("three"));
  EXPECT_EQ(site.fake.Open(call), 1U);
  const auto other = Watch(site, site.Session(Role::kViewer, "bob"));
  EXPECT_TRUE(Eventually([&] { return site.fake.Open(call) == 2; }));
  site.fake.End(call, grpc::Status::OK);
  EXPECT_EQ(second->ReadEvent(), "event: end\ndata: {}\n\n");
  EXPECT_EQ(other->ReadEvent(), "event: end\ndata: {}\n\n");
}

TEST(SiteTest, TheControllerHearsThatTheLastReaderLeft) {
  ServedSite site;
  const std::string call = "RolloutService/WatchRollout";
  site.fake.Hold(call);
  const Header alice = site.Session(Role::kViewer, "alice");
  {
    const auto first = Watch(site, alice), second = Watch(site, alice);
    ASSERT_TRUE(Eventually([&] { return site.fake.Open(call) == 1; }));
  }
  EXPECT_TRUE(Eventually([&] { return site.fake.Open(call) == 0; }));
}

TEST(SiteTest, WhoWasRevokedMeanwhileJoinsNoStreamOfHisOwn) {
  ServedSite site;
  const std::string call = "RolloutService/WatchRollout";
  site.fake.Hold(call);
  const Header alice = site.Session(Role::kViewer, "alice");
  const auto first = Watch(site, alice);
  ASSERT_TRUE(Eventually([&] { return site.fake.Open(call) == 1; }));
  site.fake.Fail("AccessService/GetCaller",
                 grpc::Status(grpc::StatusCode::PERMISSION_DENIED, "alice was revoked"));
  EXPECT_THAT(Watch(site, alice)->ReadEvent(), HasSubstr("alice was revoked"));
}

TEST(SiteTest, AStreamEndsWithItsSession) {
  ServedSiteOptions options;
  options.heartbeat = Millis(20);
  ServedSite site(options);
  site.fake.Hold("EventService/WatchEvents");
  const Header session = site.Session(Role::kViewer);
  Client client(site.port());
  client.Write(RequestText("GET", "/api/v1/EventService/WatchEvents", {session}));
  client.ReadReply();
  client.ReadEvent();
  EXPECT_EQ(client.ReadEvent(), ":\n\n");
  site.Post("/api/v1/sign-out", {session}, "");
  std::string event = client.ReadEvent();
  while (event == ":\n\n") event = client.ReadEvent();
  EXPECT_THAT(event, HasSubstr("UNAUTHENTICATED"));
  EXPECT_TRUE(client.ReadToEnd());
}

TEST(SiteTest, NoMessageFollowsASignOut) {
  ServedSite site;
  const std::string call = "RolloutService/WatchRollout";
  site.fake.Hold(call);
  const Header session = site.Session(Role::kViewer);
  const auto client = Watch(site, session);
  ASSERT_TRUE(Eventually([&] { return site.fake.Open(call) == 1; }));
  site.Post("/api/v1/sign-out", {session}, "");
  site.fake.Push(call, RolloutOf("late"));
  EXPECT_THAT(client->ReadEvent(), HasSubstr("UNAUTHENTICATED"));
}

TEST(SiteTest, OnePersonHasTwentyStreams) {
  ServedSite site;
  const std::string call = "EventService/WatchEvents";
  site.fake.Hold(call);
  const std::string request = RequestText("GET", "/api/v1/" + call, {site.Session(Role::kViewer)});
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < kMaxStreamsOfOne; ++i) {
    clients.push_back(std::make_unique<Client>(site.port()));
    clients.back()->Write(request);
    EXPECT_EQ(clients.back()->ReadReply().status, 200);
  }
  Client late(site.port());
  late.Write(request);
  EXPECT_EQ(late.ReadReply().status, 429);
  EXPECT_EQ(site.Get("/api/v1/RolloutService/GetPlan", {site.Session(Role::kViewer)}).status, 200);
  clients.pop_back();
  EXPECT_TRUE(Eventually([&] {
    Client next(site.port());
    next.Write(request);
    return next.ReadReply().status == 200;
  }));
}

TEST(SiteTest, ALinkSignsInOnce) {
  ServedSite site;
  site.fake.AddCode("abc", "alice", pb::ROLE_OPERATOR);
  EXPECT_EQ(site.Get("/api/v1/me").status, 401);
  const Reply reply = site.Post("/api/v1/sign-in", {}, R"({"code":"abc"})");
  ASSERT_EQ(reply.status, 200) << reply.body;
  const Json me = Json::parse(reply.body);
  EXPECT_EQ(me["name"], "alice");
  EXPECT_EQ(me["role"], "ROLE_OPERATOR");
  EXPECT_EQ(me["version"], "1.2.3");
  EXPECT_THAT(me["calls"], Contains("RolloutService/PauseRollout"));
  const std::string cookie = reply.Get("set-cookie");
  for (const char* part : {"__Host-drover=", "; Path=/", "; Secure", "; HttpOnly",
                           "; SameSite=Strict", "; Max-Age=43200"}) {
    EXPECT_THAT(cookie, HasSubstr(part));
  }
  const Header session{"Cookie", "other=1; " + cookie.substr(0, cookie.find(';'))};
  EXPECT_EQ(Json::parse(site.Get("/api/v1/me", {session}).body)["name"], "alice");
  EXPECT_EQ(site.Post("/api/v1/sign-in", {}, R"({"code":"abc"})").status, 403);
  EXPECT_EQ(site.Post("/api/v1/sign-in", {}, "{}{").status, 400);
  // The page speaks for itself there, and for alice then.
  EXPECT_EQ(LastAsked(site).as, "");
}

TEST(SiteTest, TenWrongCodesAreEnoughForAMinute) {
  ServedSite site;
  site.fake.AddCode("good", "alice", pb::ROLE_OPERATOR);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(site.Post("/api/v1/sign-in", {}, R"({"code":"bad"})").status, 403);
  }
  EXPECT_EQ(site.Post("/api/v1/sign-in", {}, R"({"code":"good"})").status, 429);
  site.clock.Advance(Millis(60'000));
  EXPECT_EQ(site.Post("/api/v1/sign-in", {}, R"({"code":"good"})").status, 200);
}

TEST(SiteTest, ATokenMayWhatItMay) {
  ServedSiteOptions options;
  options.tokens = {{"prometheus", Role::kViewer, "0123456789abcdefghij", {"metrics"}}};
  ServedSite site(options);
  pb::GetMetricsResponse metrics;
  metrics.set_text("drover_hosts 3\n");
  site.fake.Answer("MetricsService/GetMetrics", metrics);
  const Header token{"Authorization", "Bearer 0123456789abcdefghij"};
  const Reply reply = site.Get("/metrics", {token});
  EXPECT_EQ(reply.status, 200);
  EXPECT_THAT(reply.body, HasSubstr("drover_hosts 3\n"));
  EXPECT_THAT(reply.body, HasSubstr("\ndrover_controller_up 1\n"));
  EXPECT_EQ(LastAsked(site).as, "viewer/prometheus");
  EXPECT_EQ(site.Get("/api/v1/FleetService/ListHosts", {token}).status, 403);
  EXPECT_EQ(site.Get("/metrics", {{"Authorization", "Bearer 0123456789abcdefghiX"}}).status, 401);
  EXPECT_EQ(site.Get("/metrics").status, 401);
}

TEST(SiteTest, WithoutAControllerTheMetricsSaySo) {
  ServedSite site;
  site.fake.Fail("MetricsService/GetMetrics",
                 grpc::Status(grpc::StatusCode::UNAVAILABLE, "nobody there"));
  const Reply reply = site.Get("/metrics", {site.Session(Role::kViewer)});
  EXPECT_EQ(reply.status, 200);
  EXPECT_THAT(reply.body, HasSubstr("\ndrover_controller_up 0\n"));
}

// It may pass over `drover-as`, and a viewer here would be what the page is there.
TEST(SiteTest, AnOlderControllerIsNotAskedUntilItIsUpdated) {
  ServedSite site;
  site.fake.protocol = kProtocol - 1;
  site.site->Announce();
  const Header session = site.Session(Role::kViewer);
  ASSERT_TRUE(Eventually([&] {
    return site.Get("/api/v1/me", {session}).body.find("update drover-controller") !=
           std::string::npos;
  }));
  EXPECT_EQ(site.Get("/api/v1/FleetService/ListHosts", {session}).status, 503);
  EXPECT_EQ(site.Get("/healthz").status, 503);
  site.fake.protocol = kProtocol + 1;
  site.site->Announce();
  EXPECT_TRUE(Eventually([&] { return site.Get("/api/v1/me", {session}).status == 200; }));
}

TEST(SiteTest, AStoppedControllerIsReportedInPlainWords) {
  ServedSite site;
  site.fake.Fail("ClusterService/GetCluster",
                 grpc::Status(grpc::StatusCode::UNAVAILABLE, "logs is down"));
  const Header session = site.Session(Role::kViewer);
  EXPECT_THAT(site.Get("/api/v1/ClusterService/GetCluster", {session}).body,
              HasSubstr("logs is down"));
  site.fake.Stop();
  ASSERT_TRUE(Eventually([&] { return !site.controller->IsUp(); }));
  for (const char* path : {"/api/v1/me", "/api/v1/ClusterService/GetCluster"}) {
    EXPECT_EQ(Json::parse(site.Get(path, {session}).body)["message"], kControllerUnreachable);
  }
  EXPECT_THAT(Watch(site, session)->ReadEvent(), HasSubstr(kControllerUnreachable));
}

TEST(SiteTest, ThePageTellsWhereItIs) {
  ServedSite site;
  ASSERT_TRUE(
      Eventually([&] { return site.fake.asked().back().call == "AccessService/AnnouncePage"; }));
  pb::AnnouncePageRequest page;
  page.ParseFromString(site.fake.asked().back().request);
  EXPECT_EQ(page.url(), "http://test-fleet.localhost:7442");
  EXPECT_TRUE(Eventually([&] { return site.Get("/healthz").status == 200; }));
}

TEST(SiteTest, EveryAnswerHasThePolicy) {
  ServedSite site;
  for (const char* path : {"/", "/nothing", "/api/v1/me", "/api/v1/openapi.json", "/healthz"}) {
    EXPECT_THAT(site.Get(path).Get("content-security-policy"), HasSubstr("default-src 'none'"))
        << path;
  }
}

}  // namespace
}  // namespace drover::web
