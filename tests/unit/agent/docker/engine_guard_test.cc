#include "agent/docker/engine_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "agent/docker/engine_http.h"
#include "tests/unit/agent/compose/temp_folder.h"
#include "tests/unit/agent/docker/fake_engine_server.h"

namespace drover::agent {
namespace {

using std::chrono::steady_clock;
using testing::Contains;
using testing::Each;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using Kind = GuardedCall::Kind;

constexpr char kList[] = R"([{"Id":"old","Names":["/p-os1-1"]},{"Id":"new","Names":["/x"]}])";

class EngineGuardTest : public testing::Test {
 protected:
  EngineGuardTest() {
    server_.Set("GET /v1.41/containers/old/json", {200, {R"({"Id":"old"})"}});
    server_.Set("GET /v1.41/containers/p-os1-1/json", {200, {R"({"Id":"old"})"}});
    server_.Set("GET /v1.41/containers/new/json", {200, {R"({"Id":"new"})"}});
    server_.Set("GET /v1.41/containers/json", {200, {kList}});
    server_.Set("POST /v1.41/containers/old/rename", {204, {}});
    server_.Set("POST /v1.41/containers/new/start", {204, {}});
    rules_.socket_path = folder_.path() + "/guard.sock";
    rules_.keep = "old";
    rules_.aside = "aside";
  }

  void Open() {
    auto guard = engine_->Guard(rules_);
    ASSERT_TRUE(guard.ok()) << guard.status();
    guard_ = *std::move(guard);
  }

  HttpAnswer Ask(const std::string& method, const std::string& target,
                 const std::string& body = "") {
    const auto answer = Exchange(rules_.socket_path, {method, target, {}, body},
                                 {steady_clock::now() + Millis(5000), nullptr});
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.value_or(HttpAnswer());
  }

  TempFolder folder_;
  FakeEngineServer server_;
  std::unique_ptr<Engine> engine_ = MakeEngineClient(server_.socket_path());
  GuardRules rules_;
  std::unique_ptr<EngineGuard> guard_;
};

TEST(ReadGuardedCall, TellsWhatARequestIsAbout) {
  const auto is = [](const std::string& method, const std::string& target, Kind kind,
                     const std::string& container = "") {
    const GuardedCall call = ReadGuardedCall(method, target);
    EXPECT_EQ(call.kind, kind) << target;
    EXPECT_EQ(call.container, container) << target;
  };
  is("DELETE", "/v1.41/containers/abc?v=0", Kind::kRemoveContainer, "abc");
  is("DELETE", "/containers/abc", Kind::kRemoveContainer, "abc");
  is("POST", "/v1.52/containers/abc/start", Kind::kStartContainer, "abc");
  is("POST", "/v1.41/containers/abc/rename?name=x", Kind::kUseContainer, "abc");
  is("GET", "/v1.41/containers/json?all=1", Kind::kListContainers);
  is("POST", "/v1.41/containers/create?name=x", Kind::kOther);
  is("POST", "/v1.41/images/create?fromImage=x", Kind::kPullImage);
  is("DELETE", "/v1.41/volumes/data?force=1", Kind::kRemoveVolume);
  is("POST", "/v1.41/volumes/create", Kind::kOther);
  is("HEAD", "/_ping", Kind::kOther);
}

TEST_F(EngineGuardTest, AContainerIsRemovedOnlyInTheEyesOfTheCommand) {
  Open();
  EXPECT_THAT(Ask("GET", "/v1.41/containers/json?all=1").body, HasSubstr("\"old\""));
  EXPECT_EQ(Ask("DELETE", "/v1.41/containers/old?v=1&force=1").status_code, 204);
  EXPECT_THAT(Ask("GET", "/v1.41/containers/json?all=1").body,
              testing::AllOf(HasSubstr("\"new\""), Not(HasSubstr("\"old\""))));
  EXPECT_EQ(Ask("POST", "/v1.41/containers/old/start").status_code, 404);
  EXPECT_EQ(Ask("GET", "/v1.41/containers/new/json").status_code, 200);
  EXPECT_THAT(server_.Requests(), Contains("POST /v1.41/containers/old/rename?name=aside"));
  EXPECT_THAT(server_.Requests(), Each(Not(StartsWith("DELETE"))));
}

TEST_F(EngineGuardTest, TheKeptContainerIsKnownByItsNameToo) {
  Open();
  EXPECT_EQ(Ask("DELETE", "/v1.41/containers/p-os1-1").status_code, 204);
  EXPECT_THAT(server_.Requests(), Each(Not(StartsWith("DELETE"))));
}

TEST_F(EngineGuardTest, WhatMayNotStartIsToldWhy) {
  rules_.may_start = [](const std::string& id) {
    return id == "new" ? FailedPrecondition("its data is elsewhere") : OkStatus();
  };
  Open();
  EXPECT_TRUE(guard_->refusal().ok());
  const HttpAnswer answer = Ask("POST", "/v1.41/containers/new/start");
  EXPECT_EQ(answer.status_code, 409);
  EXPECT_EQ(answer.body, R"({"message":"its data is elsewhere"})");
  EXPECT_EQ(Message(guard_->refusal()), "its data is elsewhere");
  EXPECT_THAT(server_.Requests(), Not(Contains("POST /v1.41/containers/new/start")));
}

TEST_F(EngineGuardTest, NothingIsPulledUnlessAllowedAndNoVolumeRemoved) {
  server_.Set("POST /v1.41/images/create", {200, {R"({"status":"x"})"}});
  Open();
  EXPECT_EQ(Ask("POST", "/v1.41/images/create?fromImage=x").status_code, 403);
  EXPECT_EQ(Ask("DELETE", "/v1.41/volumes/data").status_code, 403);
  guard_.reset();
  rules_.pulls = true;
  Open();
  EXPECT_EQ(Ask("POST", "/v1.41/images/create?fromImage=x").status_code, 200);
}

TEST_F(EngineGuardTest, EverythingElseGoesThroughAsItIs) {
  server_.Set("GET /v1.41/containers/new/logs", {200, {"one ", "two ", std::string(100'000, 'x')}});
  Open();
  EXPECT_EQ(Ask("GET", "/v1.41/containers/new/logs?tail=2").body,
            "one two " + std::string(100'000, 'x'));
  EXPECT_THAT(server_.Requests(), Contains("GET /v1.41/containers/new/logs?tail=2"));
}

TEST_F(EngineGuardTest, APathThatCannotBeListenedAtIsAnError) {
  rules_.socket_path = folder_.path() + "/" + std::string(120, 'x');
  EXPECT_EQ(engine_->Guard(rules_).status().code(), StatusCode::kUnavailable);
}

TEST_F(EngineGuardTest, TheKeptContainerKeepsItsNetworks) {
  server_.Set("POST /v1.41/networks/n/disconnect", {200, {"{}"}});
  Open();
  EXPECT_EQ(Ask("POST", "/v1.41/networks/n/disconnect", R"({"Container":"p-os1-1"})").status_code,
            403);
  EXPECT_EQ(Ask("DELETE", "/v1.41/networks/n").status_code, 403);
  EXPECT_THAT(server_.Requests(), Each(StartsWith("GET")));
  EXPECT_THAT(Message(guard_->refusal()), HasSubstr("recreate a network"));
  EXPECT_EQ(Ask("POST", "/v1.41/networks/n/disconnect", R"({"Container":"new"})").status_code, 200);
}

class ScopedGuardTest : public EngineGuardTest {
 protected:
  ScopedGuardTest() {
    const auto add = [this](const std::string& id, const std::string& labels) {
      server_.Set("GET /v1.41/containers/" + id + "/json",
                  {200,
                   {R"({"Id":")" + id + R"(","Name":"/)" + id + R"(","Config":{"Labels":)" +
                    labels + "}}"}});
    };
    add("own", kOwnLabels);
    add("app", R"({"project":"p","service":"app"})");
    add("namesake", R"({"project":"q","service":"os1"})");
    rules_.labels = {{"project", "p"}, {"service", "os1"}};
  }

  static constexpr char kOwnLabels[] = R"({"number":"1","project":"p","service":"os1"})";
  const std::string own_creation_ = std::string(R"({"Labels":)") + kOwnLabels + "}";
};

TEST_F(ScopedGuardTest, NothingButTheServiceIsChanged) {
  Open();
  EXPECT_FALSE(guard_->used());
  const std::vector<HttpRequest> refused = {
      {"POST", "/v1.41/containers/app/stop?t=1", {}},
      {"DELETE", "/v1.41/containers/app?force=1", {}},
      {"POST", "/v1.41/containers/app/start", {}},
      {"POST", "/v1.41/containers/app/exec", {}, "{}"},
      {"POST", "/v1.41/containers/namesake/kill", {}},
      {"POST", "/v1.41/networks/n/disconnect", {}, R"({"Container":"app"})"},
      {"POST", "/v1.41/networks/n/connect", {}, R"({"Container":"app"})"},
      {"POST", "/v1.41/containers/create", {}, R"({"Labels":{"project":"p","service":"app"}})"},
      {"POST", "/v1.41/containers/prune", {}},
      {"DELETE", "/v1.41/images/os:1", {}}};
  for (const HttpRequest& request : refused)
    EXPECT_EQ(Ask(request.method, request.target, request.json).status_code, 403) << request.target;
  EXPECT_EQ(Ask("POST", "/v1.41/containers/absent/stop").status_code, 404);
  EXPECT_THAT(server_.Requests(), Each(StartsWith("GET")));
  EXPECT_THAT(Message(guard_->refusal()), HasSubstr("stop the container app"));
  EXPECT_TRUE(guard_->used());
}

TEST_F(ScopedGuardTest, TheServiceItselfIsChanged) {
  Open();
  for (const std::string path : {"/containers/own/stop", "/containers/create", "/exec/1/start",
                                 "/networks/create", "/volumes/create"}) {
    server_.Set("POST /v1.41" + path, {204, {}});
    EXPECT_EQ(Ask("POST", "/v1.41" + path, own_creation_).status_code, 204) << path;
  }
  EXPECT_TRUE(guard_->refusal().ok());
}

TEST_F(ScopedGuardTest, NoContainerGetsThePathOfTheGuard) {
  Open();
  const std::string body =
      R"({"Env":["A=unix://)" + rules_.socket_path + R"("],)" + own_creation_.substr(1);
  EXPECT_EQ(Ask("POST", "/v1.41/containers/create", body).status_code, 403);
  EXPECT_THAT(Message(guard_->refusal()), HasSubstr("DOCKER_HOST"));
}

TEST_F(ScopedGuardTest, ADryRunReportsAnAttemptOnAnotherService) {
  server_.Set("POST /v1.41/containers/create", {201, {R"({"Id":"new"})"}});
  rules_.dry_run_image = "sha256:abc";
  Open();
  Ask("POST", "/v1.41/containers/create", own_creation_);
  Ask("POST", "/v1.41/containers/own/stop");
  Ask("POST", "/v1.41/containers/new/start");
  EXPECT_TRUE(guard_->refusal().ok());
  Ask("DELETE", "/v1.41/containers/app");
  EXPECT_THAT(Message(guard_->refusal()), HasSubstr("remove the container app"));
  EXPECT_THAT(server_.Requests(), Each(Not(StartsWith("DELETE"))));
}

TEST_F(EngineGuardTest, ComposeSeesTheKeptImageUnderTheNameOfTheReplacedOne) {
  server_.Set("GET /v1.41/containers/old/json", {200, {R"({"Id":"old","Image":"sha256:ran"})"}});
  server_.Set("GET /v1.41/images/sha256:ran/json", {200, {R"({"Id":"sha256:ran"})"}});
  rules_.replaced_image = "shop:search";
  Open();
  EXPECT_EQ(Ask("GET", "/v1.41/images/shop:search/json").body, R"({"Id":"sha256:ran"})");
  EXPECT_EQ(Ask("GET", "/v1.41/images/other/json").status_code, 404);
}

TEST_F(EngineGuardTest, ADryRunOnlyCreatesAndRemovesItsStandIn) {
  server_.Set("POST /v1.41/containers/create", {201, {R"({"Id":"new"})"}});
  rules_.dry_run_image = "sha256:abc";
  Open();
  Ask("POST", "/v1.41/volumes/create", R"({"Name":"v2"})");
  EXPECT_EQ(Ask("POST", "/v1.41/containers/old/exec", "{}").status_code, 409);
  Ask("POST", "/v1.41/containers/old/stop");
  Ask("POST", "/v1.41/containers/create?name=x", R"({"HostConfig":{"Binds":["v2:/data:ro"]}})");
  Ask("POST", "/v1.41/networks/shop/connect", R"({"Container":"new"})");
  Ask("DELETE", "/v1.41/containers/old");
  Ask("POST", "/v1.41/containers/new/start");
  const auto preview = guard_->preview();
  ASSERT_TRUE(preview.ok()) << preview.status();
  EXPECT_EQ(preview->mounts.at(0).name, "v2");
  EXPECT_FALSE(preview->mounts.at(0).writable);
  EXPECT_TRUE(preview->fields.contains({"Networks", "shop"}));
  guard_.reset();
  std::vector<std::string> writes = server_.Requests();
  std::erase_if(writes, [](const std::string& request) { return request.starts_with("GET"); });
  EXPECT_THAT(writes, testing::ElementsAre("POST /v1.41/containers/create",
                                           StartsWith("DELETE /v1.41/containers/new")));
}

TEST_F(EngineGuardTest, ADryRunNamesANetworkThatWouldBeRecreated) {
  server_.Set("GET /networks/1f", {200, {R"({"Name":"p_default"})"}});
  rules_.dry_run_image = "sha256:abc";
  Open();
  Ask("DELETE", "/v1.41/networks/1f");
  EXPECT_EQ(guard_->preview()->removed_network, "p_default");
}

TEST_F(EngineGuardTest, ADryRunResolvesNetworkIdsToNames) {
  server_.Set("POST /v1.41/containers/create", {201, {R"({"Id":"new"})"}});
  server_.Set("GET /networks/1f", {200, {R"({"Name":"edge"})"}});
  server_.Set("GET /networks/2e", {200, {R"({"Name":"back"})"}});
  rules_.dry_run_image = "sha256:abc";
  Open();
  Ask("POST", "/v1.41/containers/create", R"({"HostConfig":{"NetworkMode":"1f"},
      "NetworkingConfig":{"EndpointsConfig":{"1f":{"Aliases":["os"]},"2e":{},"own":null}}})");
  const auto preview = guard_->preview();
  ASSERT_TRUE(preview.ok()) << preview.status();
  EXPECT_TRUE(preview->fields.contains({"Networks", "edge", "Aliases", "os"}));
  for (const char* name : {"back", "own"})
    EXPECT_TRUE(preview->fields.contains({"Networks", name}));
  for (const char* id : {"1f", "2e"}) EXPECT_FALSE(preview->fields.contains({"Networks", id}));
}

}  // namespace
}  // namespace drover::agent
