#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "controller/clusterfile/cluster_file.h"
#include "controller/model/agent_endpoint.h"

namespace drover::clusterfile {
namespace {

StatusOr<rollout::ClusterSpec> ParseAccess(const std::string& lines,
                                           const std::string& second_member = "") {
  return ParseClusterFile("name: a\n" + lines +
                              "\nmembers:\n- {host: h1, project: p, service: s, node: n1}\n"
                              "- {host: h2, project: p, service: s_2" +
                              second_member + "}\n",
                          "f");
}

TEST(EndpointsTest, ViaAgentsMakesEachMemberAnEndpointAndIsWrittenBack) {
  const auto spec =
      ParseAccess("endpoints: {via: agents, scheme: https}\ntls: {trust: agent}", ", port: 9201");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_THAT(spec->endpoints,
              ::testing::ElementsAre("agent+https://h1/p/s:9200", "agent+https://h2/p/s_2:9201"));
  EXPECT_TRUE(spec->tls.trust_agent);
  const auto again = ParseClusterFile(WriteClusterFile(*spec, {}), "f");
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_TRUE(*again == *spec);
}

TEST(EndpointsTest, PlaceholdersAreReplacedForEachMember) {
  const auto spec = ParseAccess(
      "endpoints: {via: agents, scheme: https}\ntls: {server_name: '{node}.{service}.{host}'}",
      ", node: n2");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ(rollout::ServerNameOf(*spec, *rollout::AgentEndpoint::Parse(spec->endpoints[1])),
            "n2.s_2.h2");
}

TEST(EndpointsTest, APathKeepsItsCase) {
  const auto spec = ParseAccess("endpoints: ['HTTP://Proxy:80/Search/a%20b/']");
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_THAT(spec->endpoints, ::testing::ElementsAre("http://proxy:80/Search/a%20b"));
}

TEST(EndpointsTest, RefusesWhatCannotWork) {
  const std::string via = "endpoints: {via: agents, scheme: https}\n";
  const std::string direct = "endpoints: [https://h]\n";
  const std::pair<std::string, std::string> cases[] = {
      {"endpoints: {via: agent, scheme: http}",
       "2:18: endpoints.via is \"agent\"; expected agents"},
      {"endpoints: {via: agents}", "has no scheme"},
      {"endpoints: {via: agents, scheme: tls}", "expected http or https"},
      {"endpoints: {via: agents, scheme: http, port: 65536}", "expected a port from 1 to 65535"},
      {"endpoints: ['agent+http://h1/p/s:9200']", "expected http://HOST:PORT"},
      {"endpoints: ['http://h/a/../b']", "without . or .."},
      {"endpoints: ['http://h/a?b']", "expected http://HOST:PORT"},
      {"endpoints: ['http://\u212a:9200']", "expected http://HOST:PORT"},
      {"endpoints: ['HTTP://H:0/%2f']", "expected a port from 1 to 65535"},
      {direct + "tls: {trust: agent}", "3:14: tls.trust: agent requires endpoints: {via: agents}"},
      {direct + "tls: {server_name: '{host}'}", "placeholders require"},
      {via + "tls: {trust: all}", "expected agent"},
      {via + "tls: {trust: agent, ca: /ca.pem}", "remove one"},
      {via + "tls: {server_name: '{name}'}", "it may contain {host}"},
      {via + "tls: {server_name: {service}}", "put a placeholder in quotes"},
      {via + "tls: {server_name: '{node}'}", "h2/p/s_2 has none"}};
  for (const auto& [lines, message] : cases) {
    EXPECT_THAT(Message(ParseAccess(lines).status()), ::testing::HasSubstr(message)) << lines;
  }
  EXPECT_THAT(Message(ParseAccess(direct, ", port: 9201").status()),
              ::testing::HasSubstr("a member's port requires"));
  EXPECT_THAT(Message(ParseAccess(via, "/x").status()),
              ::testing::HasSubstr("members[2] cannot be reached through an agent"));
}

}  // namespace
}  // namespace drover::clusterfile
