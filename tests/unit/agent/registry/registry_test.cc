#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <filesystem>

#include "agent/docker/registry_config.h"
#include "agent/registry/registry_proxy.h"
#include "agent/registry/registry_tags.h"
#include "agent/registry/tag_search.h"
#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "tests/support/temp_folder.h"
#include "tests/unit/opensearch/http_server.h"

namespace drover::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

auto Soon() { return std::chrono::steady_clock::now() + std::chrono::seconds(10); }

RegistryResponse Challenge(const std::string& realm = "https://auth.test/token") {
  return {401, {{"www-authenticate", "Bearer realm=\"" + realm + "\",service=\"r.test\""}}};
}
RegistryResponse Token(const std::string& json = R"({"token":"t1"})") { return {200, {}, json}; }
RegistryResponse Page(const std::string& tags, const std::string& next = "") {
  RegistryResponse page{200, {}, "{\"tags\":" + tags + "}"};
  if (!next.empty()) page.headers.emplace("link", "<" + next + ">; rel=\"next\"");
  return page;
}

// Nothing here opens a socket: `replies` stands for the network.
class RegistryTagsTest : public ::testing::Test {
 protected:
  StatusOr<std::vector<std::string>> List(std::deque<StatusOr<RegistryResponse>> replies) {
    const auto send = [&](const RegistryRequest& request) -> StatusOr<RegistryResponse> {
      sent_.push_back((request.url.tls ? "https://" : "http://") + request.url.host +
                      request.url.target + " " + request.authorization + request.form);
      if (replies.empty()) return Unavailable("no answer");
      StatusOr<RegistryResponse> reply = replies.front();
      replies.pop_front();
      return reply;
    };
    return ListRegistryTags({endpoint_, "a/b", Soon(), [this] { return login_; }, send});
  }
  void ExpectFailure(std::deque<StatusOr<RegistryResponse>> replies, const std::string& text) {
    const Status status = List(std::move(replies)).status();
    EXPECT_EQ(status.code(), StatusCode::kFailedPrecondition);
    EXPECT_THAT(Message(status), HasSubstr(text));
  }

  RegistryEndpoint endpoint_{"r.test"};
  RegistryLogin login_{"Basic eDp5"};
  std::vector<std::string> sent_;
};

TEST_F(RegistryTagsTest, AnswersChallengesAndFollowsPages) {
  const auto tags = List({Challenge(), Token(), Page(R"(["1"])", "/v2/a/b/tags/list?last=1"),
                          Challenge(), Token(R"({"access_token":"t2"})"), Page(R"(["2"])")});
  EXPECT_THAT(tags.value(), ElementsAre("1", "2"));
  const std::string token =
      "https://auth.test/token?service=r.test&scope=repository%3Aa%2Fb%3Apull Basic eDp5";
  EXPECT_THAT(sent_, ElementsAre("https://r.test/v2/a/b/tags/list?n=1000 ", token,
                                 "https://r.test/v2/a/b/tags/list?n=1000 Bearer t1",
                                 "https://r.test/v2/a/b/tags/list?last=1 Bearer t1", token,
                                 "https://r.test/v2/a/b/tags/list?last=1 Bearer t2"));
}

TEST_F(RegistryTagsTest, AFullPageWithoutALinkIsNotTheEnd) {
  std::string full = R"(["0")";
  for (int i = 1; i < 1000; ++i) full += ",\"" + std::to_string(i) + "\"";
  EXPECT_EQ(List({Page(full + "]"), Page(R"(["x"])")}).value().size(), 1001U);
  EXPECT_THAT(sent_.back(), HasSubstr("list?n=1000&last=999"));
}

TEST_F(RegistryTagsTest, UsesBasicAuthenticationAndIdentityTokens) {
  ASSERT_TRUE(
      List({RegistryResponse{401, {{"www-authenticate", "Basic realm=\"x\""}}}, Page("null")})
          .ok());
  EXPECT_THAT(sent_.back(), HasSubstr("list?n=1000 Basic eDp5"));
  login_ = {.identity_token = "refresh"};
  ASSERT_TRUE(List({Challenge(), Token(), Page("[]")}).ok());
  EXPECT_THAT(sent_[3], HasSubstr("grant_type=refresh_token&refresh_token=refresh"));
}

TEST_F(RegistryTagsTest, WaitsForAShortRateLimitAndReportsALongOne) {
  EXPECT_TRUE(List({RegistryResponse{429, {{"retry-after", "0"}}}, Page("[]")}).ok());
  ExpectFailure({RegistryResponse{429, {{"retry-after", "3600"}}}}, "try again in 3600 s");
  const RegistryResponse bare{429}, at_once{429, {{"retry-after", "0"}}};
  EXPECT_TRUE(List({bare, Page("[]")}).ok());
  ExpectFailure({at_once, at_once, bare}, "rate limited; try again later");
}

TEST_F(RegistryTagsTest, ARegistryThatFailsIsNotAMissingOne) {
  EXPECT_EQ(List({}).status().code(), StatusCode::kUnavailable);
  EXPECT_EQ(List({RegistryResponse{404}}).status().code(), StatusCode::kNotFound);
  ExpectFailure({Page(R"(["1"])", "?last=1")}, "no answer");
  ExpectFailure({Page(R"(["1"])", "?last=1"), RegistryResponse{404}}, "answered 404");
  ExpectFailure({RegistryResponse{503}}, "answered 503");
  ExpectFailure({Token("<html>")}, "without a list of tags");
  ExpectFailure({Challenge(), RegistryResponse{401}}, "docker login r.test");
  ExpectFailure({Challenge(), Token(), Challenge()}, "refused this host's login");
}

TEST_F(RegistryTagsTest, CredentialsGoNowhereElse) {
  ExpectFailure({Challenge("http://auth.test/token")}, "without HTTPS");
  ExpectFailure({Page("[]", "https://other.test/v2/a/b/tags/list")}, "another server");
  ExpectFailure({Page("[]", "//other.test/v2")}, "another server");
  EXPECT_THAT(sent_, ::testing::Each("https://r.test/v2/a/b/tags/list?n=1000 "));
}

TEST_F(RegistryTagsTest, ADefaultPortIsTheSameServer) {
  EXPECT_TRUE(List({Page("[]", "https://r.test:443/next"), Page("[]")}).ok());
  EXPECT_EQ(sent_.back(), "https://r.test/next ");
  ExpectFailure({Page("[]", "https://r.test:8443/next")}, "another server");
  ExpectFailure({Page("[]", "https://other.test:443/next")}, "another server");
  endpoint_.host = "r.test:443";
  EXPECT_TRUE(
      List({RegistryResponse{307, {{"location", "https://r.test/next"}}}, Page("[]")}).ok());
}

TEST_F(RegistryTagsTest, OnlyAnInsecureRegistryIsTriedWithoutTls) {
  endpoint_.insecure = true;
  ASSERT_TRUE(List({Unavailable("wrong version number"), Page("[]")}).ok());
  EXPECT_THAT(sent_, ElementsAre(HasSubstr("https://r.test"), HasSubstr("http://r.test")));
}

TEST(RegistryConfigTest, FollowsTheEngine) {
  const std::string info = R"({"RegistryConfig": {"InsecureRegistryCIDRs": ["127.0.0.0/8"],
      "IndexConfigs": {"r.test:5000": {"Secure": false}}, "Mirrors": ["http://r.test:5000/"]}})";
  const auto find = [&](const char* name) { return ParseRegistryEndpoints(info, name).value(); };
  EXPECT_THAT(find("docker.io"),
              ElementsAre(RegistryEndpoint{"r.test:5000", true, true, "/v2", "docker.io"},
                          RegistryEndpoint{kDockerHubHost}));
  EXPECT_THAT(find("localhost:1"), ElementsAre(RegistryEndpoint{"localhost:1", true}));
  EXPECT_THAT(find("10.0.0.1"), ElementsAre(RegistryEndpoint{"10.0.0.1"}));
  EXPECT_THAT(
      ParseRegistryEndpoints(R"({"RegistryConfig": {"Mirrors": null}})", "docker.io").value(),
      ElementsAre(RegistryEndpoint{kDockerHubHost}));
  EXPECT_FALSE(ParseRegistryEndpoints("{}", "docker.io").ok());
}

TEST(RegistryHttpTest, VerifiesTheCertificateAndTheName) {
  const Time now = SystemClock().Now();
  const Millis day{86'400'000};
  const std::string ca_key = *crypto::GenerateKey();
  const std::string ca = *crypto::MakeAuthority(ca_key, "ca", now - day, now + day);
  crypto::CertificateFields fields;
  fields.common_name = "registry";
  fields.ip_addresses = {"127.0.0.1"};
  fields.not_before = now - day;
  fields.not_after = now + day;
  fields.for_server = true;
  opensearch::ServerTls tls{"", *crypto::GenerateKey()};
  tls.certificate =
      *crypto::SignRequest(*crypto::MakeSigningRequest(tls.key, "registry"), fields, ca_key, ca);
  const std::string body(100'000, 'x');
  const opensearch::HttpServer server(
      [&](const auto&) {
        return opensearch::Reply{200, body};
      },
      &tls);
  const drover::testing::TempFolder certificates;
  RegistryRequest request{
      .url = RegistryUrl().Resolve(server.url() + "/v2/").value_or(RegistryUrl()),
      .authorization = BasicAuthorization("x", "y")};
  const auto send = [&] { return SendToRegistry(request, Soon(), certificates.path()); };
  const auto trust = [&] {
    std::filesystem::create_directory(certificates.File(request.url.host));
    ASSERT_TRUE(WriteFileAtomically(certificates.File(request.url.host + "/ca.crt"), ca).ok());
  };
  EXPECT_THAT(Message(send().status()), HasSubstr("is not trusted"));
  EXPECT_TRUE(server.requests().empty());
  trust();
  EXPECT_EQ(send().value().body, body);
  EXPECT_EQ(server.requests().at(0).authorization, "Basic eDp5");

  request.url.host = "localhost" + request.url.host.substr(request.url.host.find(':'));
  trust();
  EXPECT_THAT(Message(send().status()), HasSubstr("hostname mismatch"));
  request.verify = false;
  EXPECT_EQ(send().value().status, 200);
}

TEST(RegistryHttpTest, ARefusedConnectionIsNoAnswer) {
  const RegistryUrl url = RegistryUrl().Resolve(opensearch::RefusingUrl()).value_or(RegistryUrl());
  EXPECT_THAT(Message(SendToRegistry({url}, Soon()).status()), HasSubstr("does not answer"));
}

TEST(RegistryConfigTest, KeepsPathsAndReadsHostsFilesAndTheRootlessDirectory) {
  const drover::testing::TempFolder folder;
  std::filesystem::create_directory(folder.File("docker.io"));
  ASSERT_TRUE(WriteFileAtomically(folder.File("docker.io/hosts.toml"), R"(
[host."https://a.test/v2/hub"]
  override_path = true
# [host."https://old.test"]
[host."https://blobs.test"]
  capabilities = ["pull"]
)")
                  .ok());
  const std::string info = R"({"RegistryConfig": {"Mirrors": ["https://b.test/cache/"]},
      "DriverStatus": [["driver-type", "io.containerd.snapshotter.v1"]],
      "SecurityOptions": ["name=rootless"], "DockerRootDir": "/home/ann/.local/share/docker"})";
  std::vector<std::string> urls;
  const auto endpoints = ParseRegistryEndpoints(info, "docker.io", folder.path());
  for (const RegistryEndpoint& one : endpoints.value()) urls.push_back(one.host + one.api_path);
  EXPECT_THAT(urls, ElementsAre("a.test/v2/hub", "b.test/cache/v2", "registry-1.docker.io/v2"));
  EXPECT_EQ(ParseRegistryEndpoints(info, "r.test").value().at(0).route.certificates,
            "/home/ann/.config/docker/certs.d");
}

TEST(RegistryProxyTest, FollowsNoProxyAndNeverQuotesALogin) {
  RegistryRoute route{.https_proxy = "http://p.test:3128/",
                      .no_proxy = "a.test, .b.test,c.test:5000,10.0.0.0/8"};
  for (const char* host :
       {"a.test", "x.A.test:1", "x.b.test", "c.test:5000", "10.1.1.1:5", "localhost:1"})
    EXPECT_EQ(ProxyFor(route, {true, host, "/"}).value(), "") << host;
  for (const char* host : {"xa.test", "b.test", "c.test"})
    EXPECT_EQ(ProxyFor(route, {true, host, "/"}).value(), "p.test:3128") << host;
  EXPECT_EQ(ProxyFor(route, {false, "r.test", "/"}).value(), "");
  route.https_proxy = "http://ann:secret@p.test";
  EXPECT_EQ(Message(ProxyFor(route, {true, "r.test", "/"}).status()),
            "the Engine's proxy for r.test needs a login, TLS or SOCKS");
}

class TagSearchTest : public ::testing::Test {
 protected:
  // It has the manifest of 2.19.4, if any.
  void AddSource(const StatusOr<RegistryResponse>& list, const RegistryResponse& manifest = {404}) {
    search_.sources.push_back({{"r.test"},
                               "a/b",
                               Soon(),
                               [] { return RegistryLogin(); },
                               [=](const RegistryRequest& request) -> StatusOr<RegistryResponse> {
                                 if (request.accept.empty()) return list;
                                 return request.url.target == "/v2/a/b/manifests/2.19.4"
                                            ? manifest
                                            : RegistryResponse{404};
                               }});
  }

  std::set<std::string> engine_;  // empty: it cannot ask
  TagSearch search_{{}, "2.19.1", [this](const std::string& tag) {
                      if (engine_.empty()) return Internal("no route");
                      return engine_.contains(tag) ? OkStatus() : NotFound("manifest unknown");
                    }};
};

TEST_F(TagSearchTest, AMirrorThatFailsOrListsNothingDoesNotEndTheSearch) {
  AddSource(RegistryResponse{503});
  AddSource(Unavailable("no answer"));
  EXPECT_THAT(Message(SearchTags(search_).status()), HasSubstr("answered 503"));
  AddSource(Page("[]"));
  AddSource(Page(R"(["2.19.1", "3.0.0"])"));
  EXPECT_THAT(SearchTags(search_).value().tags, ElementsAre("2.19.1", "3.0.0"));
  EXPECT_EQ(SearchTags(search_).value().incomplete, "");
}

TEST_F(TagSearchTest, ACacheIsAskedForThePatchesThatItDoesNotList) {
  AddSource(Page(R"(["2.19.1"])"), {200, {}, R"({"schemaVersion": 2})"});
  EXPECT_THAT(SearchTags(search_).value().tags, ElementsAre("2.19.1", "2.19.4"));
  EXPECT_TRUE(SearchTags(search_).value().has_patches);
  search_.sources.clear();
  AddSource(Page(R"(["2.19.1"])"), Page("[]"));
  EXPECT_FALSE(SearchTags(search_).value().has_patches);
  EXPECT_THAT(SearchTags(search_).value().incomplete, HasSubstr("without a manifest"));
}

TEST_F(TagSearchTest, TheListOfEcrPublicIsComplete) {
  AddSource(Page(R"(["2.19.1"])"), {200, {}, R"({"schemaVersion": 2})"});
  search_.sources[0].endpoint.host = "public.ecr.aws";
  EXPECT_THAT(SearchTags(search_).value().tags, ElementsAre("2.19.1"));
  EXPECT_EQ(SearchTags(search_).value().incomplete, "");
}

TEST_F(TagSearchTest, WithoutAListTheEngineIsAsked) {
  AddSource(Unavailable("no answer"));
  EXPECT_EQ(Message(SearchTags(search_).status()), "no answer");
  engine_ = {"2.19.1-r3", "2.19.4-r0", "2.19.9-r0"};
  EXPECT_FALSE(SearchTags(search_).ok()) << "it does not even have the running tag";
  search_.tag = "2.19.1-r3";
  const FoundTags found = SearchTags(search_).value();
  EXPECT_EQ(found.tags, engine_);
  EXPECT_TRUE(found.has_patches);
  EXPECT_EQ(found.incomplete, "no answer");
  search_.ask_engine = [this](const std::string& tag) {
    return engine_.contains(tag) ? OkStatus() : Internal("403");
  };
  EXPECT_EQ(SearchTags(search_).value().tags, engine_);
  EXPECT_FALSE(SearchTags(search_).value().has_patches);
}

TEST(BuildTimeTest, FollowsTheIndexAndGivesTheStorageNoCredentials) {
  std::deque<RegistryResponse> replies = {
      Challenge(),
      Token(),
      {200,
       {},
       R"({"schemaVersion":2,"manifests":[{"digest":"sha256:0a","platform":{"os":"unknown"}},
                   {"digest":"sha256:0b","platform":{"os":"linux"}}]})"},
      {200, {}, R"({"config":{"digest":"sha256:0c"}})"},
      {307, {{"location", "https://storage.test/blob"}}},
      {200, {}, R"({"created":"2026-01-02T03:04:05.123456789Z"})"}};
  std::vector<std::string> sent;
  const auto send = [&](const RegistryRequest& request) -> StatusOr<RegistryResponse> {
    sent.push_back(request.url.host + request.url.target + " " + request.authorization);
    return replies.at(sent.size() - 1);
  };
  const auto built_at =
      ReadBuildTime({{"r.test"}, "a/b", Soon(), [] { return RegistryLogin(); }, send}, "1");
  EXPECT_EQ(FormatTime(built_at.value()), "2026-01-02T03:04:05.123Z");
  EXPECT_THAT(std::vector(sent.begin() + 3, sent.end()),
              ElementsAre("r.test/v2/a/b/manifests/sha256:0b Bearer t1",
                          "r.test/v2/a/b/blobs/sha256:0c Bearer t1", "storage.test/blob "));
}

}  // namespace
}  // namespace drover::agent
