#include "agent/docker/create_request.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "agent/docker/engine_json.h"

namespace drover::agent {
namespace {

constexpr char kInspected[] = R"({
  "Id": "0123456789abcdef",
  "Config": {"Hostname": "0123456789ab", "Image": "os:1", "Env": ["A=1", "B=2"],
             "Labels": {"com.docker.compose.project": "shop"}},
  "HostConfig": {"NetworkMode": "front", "Binds": ["/srv/conf:/conf:rw"], "Privileged": true,
                 "PortBindings": {"9200/tcp": [{"HostPort": "9200"}]}, "PidMode": "host",
                 "RestartPolicy": {"Name": "always"}, "LogConfig": {"Type": "syslog"},
                 "Mounts": [{"Type": "volume", "Target": "/logs"}, {"Type": "tmpfs", "Target": "/tmp"}]},
  "Mounts": [{"Type": "volume", "Name": "v1", "Destination": "/data", "RW": true},
             {"Type": "volume", "Name": "v2", "Destination": "/logs", "RW": true}],
  "NetworkSettings": {"Networks": {"back": {"IPAMConfig": {"IPv4Address": "10.0.0.5"}},
                                   "front": {"Aliases": ["os", "0123456789ab"], "IPAddress": "10.1.0.2",
                                             "GwPriority": 5}}}
})";

TEST(CreateRequestTest, AContainerIsCreatedAgainWithItsVolumesAndNetworks) {
  const auto split = SplitNetworks(RequestOfContainer(kInspected).value_or(""));
  ASSERT_TRUE(split.ok()) << split.status();
  nlohmann::json body = nlohmann::json::parse(split->create);
  EXPECT_FALSE(body.contains("Hostname"));
  EXPECT_EQ(body["HostConfig"]["Binds"].dump(), R"(["/srv/conf:/conf:rw","v1:/data:rw"])");
  EXPECT_EQ(body["HostConfig"]["Mounts"][0]["Source"], "v2");
  EXPECT_EQ(body["NetworkingConfig"]["EndpointsConfig"].size(), 1U);
  EXPECT_EQ(body["NetworkingConfig"]["EndpointsConfig"]["front"]["Aliases"].dump(), R"(["os"])");
  EXPECT_THAT(split->endpoints.at("back"), testing::HasSubstr("10.0.0.5"));
}

TEST(CreateRequestTest, AClosedNodeServesAnotherPortThatOnlyItsHostReaches) {
  const std::string request = R"({
    "Env": ["http.port=9201", "A=1"], "Labels": {"com.docker.compose.config-hash": "abc"},
    "Cmd": ["opensearch", "-Ehttp.port=9202", "-Ea=1"],
    "Healthcheck": {"Test": ["CMD", "curl", "localhost:9201"]},
    "HostConfig": {"Binds": ["/srv/os.yml:/config/opensearch.yml:ro", "data:/data"]}})";
  const ContainerMount edited{"bind", "", "/state/settings-0", "/config/opensearch.yml"};
  nlohmann::json body = nlohmann::json::parse(
      ClosedRequest(request, 21000, {{"http.port", "21000"}}, {edited}).value_or(""));
  EXPECT_THAT(
      body["Env"].get<std::vector<std::string>>(),
      testing::UnorderedElementsAre("A=1", "http.port=21000", "DROVER_OPEN_2=http.port=9201"));
  EXPECT_EQ(body["Cmd"].dump(), R"(["opensearch","-Ea=1"])");
  const nlohmann::json inspected = {{"Id", "c"}, {"Config", body}};
  EXPECT_THAT(ParseContainer(inspected.dump())->environment,
              testing::UnorderedElementsAre("A=1", "http.port=9201"));
  EXPECT_EQ(body["Labels"][kClosedLabel], "21000");
  EXPECT_NE(body["Labels"]["com.docker.compose.config-hash"], "abc");
  EXPECT_GT(body["Healthcheck"]["StartPeriod"], 0);
  EXPECT_EQ(body["HostConfig"]["PortBindings"].dump(), R"({"21000/tcp":[{"HostIp":"127.0.0.1"}]})");
  EXPECT_EQ(body["HostConfig"]["Binds"].dump(),
            R"(["/state/settings-0:/config/opensearch.yml:z","data:/data"])");
}

TEST(CreateRequestTest, OnlyAContainerOfComposeIsClosed) {
  const std::string request = R"({"Image":"os:1"})";
  EXPECT_EQ(ClosedRequest(request, 21000, {}, {}).value_or(""), request);
}

TEST(CreateRequestTest, AMovedContainerKeepsTheNameOfItsImageAndNoCopyOfItIsMarked) {
  ContainerDetail former;
  former.image = "os:1";
  const std::string request = R"({"Image":"os:2"})";
  EXPECT_EQ(MovedRequest(request, former, "os:1").value(),
            R"({"Image":"os:1","Labels":{"drover.moved":"true"}})");
  const std::string by_id = MovedRequest(request, former, "sha256:1").value();
  EXPECT_EQ(by_id,
            R"({"Image":"sha256:1","Labels":{"drover.image":"os:1","drover.moved":"true"}})");
  EXPECT_EQ(WithImage(by_id, "sha256:1").value(),
            R"({"Image":"sha256:1","Labels":{"drover.image":"os:1"}})");
}

TEST(CreateRequestTest, AnIsolatedContainerReachesNothingOfTheOriginal) {
  const Isolation isolation{.image = "sha256:2",
                            .labels = {{"drover.trial", "x"}},
                            .environment = {{"B", "3"}},
                            .mounts = {{"bind", "", "/scratch/0", "/data"}}};
  const std::string text =
      IsolatedRequest(RequestOfContainer(kInspected).value_or(""), isolation).value_or("");
  for (const char* gone : {"/srv/conf", "v1", "v2", "front", "back", "shop", "9200", "always",
                           "syslog", "Privileged", "PidMode", "B=2"}) {
    EXPECT_THAT(text, testing::Not(testing::HasSubstr(gone)));
  }
  for (const char* there :
       {R"("NetworkMode":"none")", "drover-trial:127.0.0.1", "/scratch/0", "tmpfs", "A=1", "B=3"}) {
    EXPECT_THAT(text, testing::HasSubstr(there));
  }
}

TEST(CreateRequestTest, AnErrorDoesNotQuoteTheRequest) {
  const Status status = IsolatedRequest(R"({"Env": ["PASSWORD=secret")", {}).status();
  EXPECT_FALSE(status.ok());
  EXPECT_THAT(Message(status), testing::Not(testing::HasSubstr("secret")));
}

TEST(CreateRequestTest, AnEndpointKeepsAllButGeneratedFields) {
  const auto split = SplitNetworks(RequestOfContainer(kInspected, "02:01").value_or(""), true);
  EXPECT_THAT(split.value().create,
              testing::HasSubstr(R"({"Aliases":["os"],"GwPriority":5,"MacAddress":"02:01"})"));
}

TEST(CreateRequestTest, AProbeIsNoPartOfTheProjectAndFillsNoVolume) {
  const std::string text = ProbeRequest(RequestOfContainer(kInspected).value_or("")).value();
  for (const char* gone : {"shop", "always"})
    EXPECT_THAT(text, testing::Not(testing::HasSubstr(gone)));
  for (const char* there : {"v1:/data:ro,nocopy", "NoCopy", "10.0.0.5"})
    EXPECT_THAT(text, testing::HasSubstr(there));
}

}  // namespace
}  // namespace drover::agent
