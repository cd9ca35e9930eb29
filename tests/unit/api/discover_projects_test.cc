// Projects as people have them: which services become members, and what is said of the others.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/api/discovery_world.h"

namespace drover::api {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class ProjectsTest : public ::testing::Test {
 protected:
  ProjectsTest() { world_.AddHost("h1", "10.0.0.1"); }

  // Of one node that answers on h1 at `port`.
  void Single(const std::string& cluster, const std::string& node, int port) {
    const std::string uuid = "of-" + cluster + std::to_string(port);
    world_.AddCluster(cluster, uuid, {{node, "172.18.0.2"}});
    world_.Answer("http://10.0.0.1:" + std::to_string(port), uuid, node);
  }

  DiscoveryWorld world_;
};

TEST_F(ProjectsTest, AnUnusedProfileIsNoMember) {
  world_.AddProject("h1", "prof",
                    {{.name = "os-1", .hostname = "a1"}, {.name = "os-1-debug", .state = ""}});
  const jobs::Proposals found = world_.Discover();
  ASSERT_EQ(found.clusters.size(), 1U);
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/prof/os-1"));
  EXPECT_THAT(Text(found.left_out), HasSubstr("h1/prof/os-1-debug"));
  EXPECT_THAT(Text(found.left_out), Not(HasSubstr("start")));
}

class SettingsInTheFileTest : public ProjectsTest {
 protected:
  jobs::Proposals Discover() {
    const std::string image = "registry.lab:5000/wazuh/wazuh-indexer:4.9.0";
    std::vector<FakeService> services;
    for (const std::string n : {"1", "2", "3"}) {
      services.push_back({.name = "n" + n,
                          .image = image,
                          .port = n == "1" ? 9200 : 0,
                          .address = "172.18.0." + n,
                          .hostname = "container" + n});
    }
    world_.AddProject("h1", "wz", services);
    world_.AddCluster("wazuh", "u1",
                      {{"n1", "172.18.0.1"}, {"n2", "172.18.0.2"}, {"n3", "172.18.0.3"}});
    world_.Answer("http://10.0.0.1:9200", "u1", "n1");
    return world_.Discover();
  }
};

TEST_F(SettingsInTheFileTest, AllNodesAreFoundByTheirAddresses) {
  const jobs::Proposals found = Discover();
  ASSERT_THAT(Names(found), ElementsAre("wazuh"));
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/wz/n1=n1", "h1/wz/n2=n2", "h1/wz/n3=n3"));
  EXPECT_THAT(found.clusters[0].spec.endpoints, ElementsAre("http://10.0.0.1:9200"));
  EXPECT_THAT(found.left_out, IsEmpty());
}

TEST_F(ProjectsTest, AFolderThatIsNotOnTheHostIsTheCause) {
  rollout::ProjectView project;
  project.name = "port";
  project.error =
      "The project port runs here, but its directory /data/compose/7 is not on this host";
  world_.Host("h1").projects.push_back(project);
  world_.processes.running["h1"]->push_back({"port-os-1", "port", "os", ""});
  const jobs::Proposals found = world_.Discover();
  EXPECT_THAT(found.clusters, IsEmpty());
  EXPECT_THAT(Text(found.left_out), AllOf(HasSubstr("h1/port"), HasSubstr("/data/compose/7")));
}

TEST_F(ProjectsTest, ASwarmStackIsNamedAsWhatItIs) {
  world_.processes.running["h1"]->push_back({"stk_os.1.x8", "", "", "stk"});
  EXPECT_THAT(Text(world_.Discover().left_out),
              HasSubstr("Swarm stack stk; Drover does not upgrade those"));
}

TEST_F(ProjectsTest, AServiceWithTwoContainersIsNoMember) {
  world_.AddProject("h1", "scl",
                    {{.name = "os1", .environment = {{"cluster.name", "scl"}}, .containers = 2}});
  const jobs::Proposals found = world_.Discover();
  EXPECT_THAT(found.clusters, IsEmpty());
  EXPECT_THAT(Text(found.left_out),
              HasSubstr("h1/scl/os1 has 2 containers: give each node a service of its own"));
}

TEST_F(ProjectsTest, ANodeThatIsCalledLikeItsContainerGetsNoNameInTheFile) {
  world_.AddProject("h1", "non",
                    {{.name = "opensearch", .port = 9200, .hostname = "a3e21d0e84b4"}});
  Single("docker-cluster", "a3e21d0e84b4", 9200);
  const jobs::Proposals found = world_.Discover();
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/non/opensearch"));
  EXPECT_THAT(Text(found.clusters[0].notes), Not(HasSubstr("node:")));
}

// 014: nodes whose image and tag are another product's, TLS, a proxy in front.
TEST_F(ProjectsTest, IndexersOfAnotherProduct) {
  const std::string image = "wazuh/wazuh-indexer:5.0.1";
  std::vector<FakeService> services = {
      {.name = "wazuh.master", .image = "wazuh/wazuh-manager:5.0.1", .node = false},
      {.name = "nginx", .image = "nginx:stable", .port = 1514, .node = false}};
  for (const std::string name : {"wazuh1.indexer", "wazuh2.indexer", "wazuh3.indexer"}) {
    services.push_back(
        {.name = name,
         .image = image,
         .environment = {{"node.name", name},
                         {"discovery.seed_hosts", "wazuh1.indexer,wazuh2.indexer,wazuh3.indexer"}},
         .port = name == "wazuh1.indexer" ? 9200 : 0,
         .hostname = name});
  }
  world_.AddProject("h1", "multi-node", services);
  world_.Refuse("https://10.0.0.1:9200", ": its certificate was signed by an authority",
                rollout::AccessFault::kCertificate);
  const jobs::Proposals found = world_.Discover();
  ASSERT_EQ(found.clusters.size(), 1U);
  EXPECT_THAT(Members(found.clusters[0]),
              ElementsAre("h1/multi-node/wazuh1.indexer", "h1/multi-node/wazuh2.indexer",
                          "h1/multi-node/wazuh3.indexer"));
  EXPECT_THAT(found.clusters[0].spec.endpoints, ElementsAre("https://10.0.0.1:9200"));
  EXPECT_THAT(found.left_out, IsEmpty());
}

// 019: a product's own image called opensearch, beside dashboards with the product's version.
TEST_F(ProjectsTest, AProductsOwnOpenSearch) {
  const std::string registry = "ghcr.io/idaholab/malcolm/";
  world_.AddProject(
      "h1", "malcolm",
      {{.name = "opensearch", .image = registry + "opensearch:26.01.0", .hostname = "opensearch"},
       {.name = "dashboards", .image = registry + "dashboards:26.01.0", .node = false},
       {.name = "dashboards-helper",
        .image = registry + "dashboards-helper:26.01.0",
        .node = false}});
  const jobs::Proposals found = world_.Discover();
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/malcolm/opensearch"));
  EXPECT_THAT(found.clusters[0].spec.companions, IsEmpty());
}

// 020: two clusters of two products in one project, and a one-off with an indexer's image.
TEST_F(ProjectsTest, TwoProductsAndAOneOff) {
  const std::string wazuh = "wazuh/wazuh-indexer:4.14.6@sha256:27261711";
  world_.AddProject(
      "h1", "lab",
      {{.name = "wazuh-indexer",
        .image = wazuh,
        .environment = {{"discovery.type", "single-node"}, {"cluster.name", "wazuh"}}},
       {.name = "wazuh-certificates", .image = wazuh, .state = "exited", .node = false},
       {.name = "shuffle-opensearch",
        .image = "opensearchproject/opensearch:3.2.0@sha256:23297b8d",
        .environment = {{"discovery.type", "single-node"}}}});
  const jobs::Proposals found = world_.Discover();
  ASSERT_THAT(Names(found), ElementsAre("lab", "wazuh"));
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/lab/shuffle-opensearch"));
  EXPECT_THAT(Members(found.clusters[1]), ElementsAre("h1/lab/wazuh-indexer"));
  EXPECT_THAT(Text(found.left_out), HasSubstr("h1/lab/wazuh-certificates"));
}

// 023: Data Prepper beside it, and dashboards whose tag is no whole version.
TEST_F(ProjectsTest, BesideDataPrepper) {
  world_.AddProject(
      "h1", "trace",
      {{.name = "data-prepper", .image = "opensearchproject/data-prepper:2", .node = false},
       {.name = "opensearch", .image = "opensearchproject/opensearch:2", .port = 9200},
       {.name = "dashboards",
        .image = "opensearchproject/opensearch-dashboards:2",
        .node = false}});
  world_.Refuse("https://10.0.0.1:9200",
                " requires authentication (401): set auth in the cluster file",
                rollout::AccessFault::kLogin);
  const jobs::Proposals found = world_.Discover();
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/trace/opensearch"));
  EXPECT_THAT(found.clusters[0].spec.companions, IsEmpty());
  EXPECT_THAT(Text(found.clusters[0].notes),
              AllOf(HasSubstr("h1/trace/dashboards"), HasSubstr("auth:")));
}

// 025, 031, 035: Elasticsearch and a proxy publish 9200 too.
TEST_F(ProjectsTest, BesideElasticsearchAndAProxy) {
  world_.AddProject(
      "h1", "migration",
      {{.name = "elasticsearch",
        .image = "docker.elastic.co/elasticsearch/elasticsearch:7.17.13",
        .environment = {{"cluster.name", "elastic"}},
        .port = 19200,
        .node = false},
       {.name = "capture-proxy", .image = "migrations/capture_proxy", .port = 9200, .node = false},
       {.name = "target",
        .image = "mirror.gcr.io/opensearchproject/opensearch:2.15.0",
        .port = 29200}});
  Single("docker-cluster", "7bf9e8a55187", 29200);
  const jobs::Proposals found = world_.Discover();
  ASSERT_THAT(Names(found), ElementsAre("docker-cluster"));
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/migration/target"));
  EXPECT_THAT(found.clusters[0].spec.endpoints, ElementsAre("http://10.0.0.1:29200"));
  EXPECT_FALSE(world_.tried.contains("http://10.0.0.1:9200"));
  EXPECT_FALSE(world_.tried.contains("http://10.0.0.1:19200"));
  EXPECT_THAT(found.left_out, IsEmpty());
}

// 047: on the host's own network no port is published, so nobody is asked.
TEST_F(ProjectsTest, OnTheHostsNetwork) {
  world_.AddProject("h1", "log",
                    {{.name = "opensearch",
                      .environment = {{"cluster.name", "opensearch-cluster"},
                                      {"node.name", "opensearch-node1"},
                                      {"network.host", "10.130.0.2"}}}});
  const jobs::Proposals found = world_.Discover();
  ASSERT_THAT(Names(found), ElementsAre("opensearch-cluster"));
  EXPECT_THAT(found.clusters[0].spec.endpoints, ElementsAre("https://10.130.0.2:9200"));
  EXPECT_THAT(Text(found.clusters[0].notes), HasSubstr("publishes no HTTP port"));
  EXPECT_THAT(world_.tried, IsEmpty());
}

// 060: a leader and a follower in one project.
TEST_F(ProjectsTest, TwoClustersInOneProject) {
  world_.AddProject(
      "h1", "ccr",
      {{.name = "leader-cluster",
        .environment = {{"cluster.name", "leader-cluster"}, {"node.name", "leader-node"}},
        .port = 9200},
       {.name = "follower-cluster",
        .environment = {{"cluster.name", "follower-cluster"}, {"node.name", "follower-node"}},
        .port = 9201}});
  Single("leader-cluster", "leader-node", 9200);
  Single("follower-cluster", "follower-node", 9201);
  const jobs::Proposals found = world_.Discover();
  ASSERT_THAT(Names(found), ElementsAre("follower-cluster", "leader-cluster"));
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/ccr/follower-cluster"));
  EXPECT_THAT(Members(found.clusters[1]), ElementsAre("h1/ccr/leader-cluster"));
  EXPECT_THAT(found.left_out, IsEmpty());
}

// 068: an installer with the node's image, which ends at once.
TEST_F(ProjectsTest, AnInstallerWithTheNodesImage) {
  world_.AddProject("h1", "nlp",
                    {{.name = "opensearch-plugin-installer", .state = "exited", .node = false},
                     {.name = "opensearch", .port = 9200}});
  Single("docker-cluster", "7bf9e8a55187", 9200);
  const jobs::Proposals found = world_.Discover();
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/nlp/opensearch"));
  EXPECT_THAT(Text(found.left_out), HasSubstr("h1/nlp/opensearch-plugin-installer"));
}

TEST_F(ProjectsTest, ANodeOnTheHostNetworkIsAsked) {
  world_.AddProject("h1", "one", {{.name = "os", .environment = {{"http.port", "9540"}}}});
  world_.agents.projects[{"h1", "one"}].services[0].container->host_network = true;
  Single("one", "n1", 9540);
  EXPECT_THAT(world_.Discover().clusters.at(0).spec.endpoints, ElementsAre("http://10.0.0.1:9540"));
}

TEST_F(ProjectsTest, AnEphemeralPortAndDataWithoutAVolumeAreNoted) {
  world_.AddProject("h1", "one", {{.name = "os", .port = 32768}});
  auto& container = world_.agents.projects[{"h1", "one"}].services[0].container;
  container->ports[0].ephemeral = true;
  container->mounts.clear();
  EXPECT_THAT(Text(world_.Discover().clusters.at(0).notes),
              AllOf(HasSubstr("ephemeral port 32768"), HasSubstr("deletes its data")));
}

TEST_F(ProjectsTest, OnlyWhatCanConcernTheNamedClusterIsLeftOut) {
  world_.AddProject("h1", "one",
                    {{.name = "os", .image = "shop:1-search", .port = 9200},
                     {.name = "spare", .image = "shop:1-search", .state = ""},
                     {.name = "billing", .image = "shop:1-billing", .state = ""}});
  world_.AddProject("h1", "other", {{.name = "os", .containers = 2}});
  Single("one", "n1", 9200);
  EXPECT_THAT(Text(world_.Discover().left_out), HasSubstr("h1/other/os"));
  EXPECT_THAT(world_.Discover("one").left_out,
              ElementsAre(AllOf(HasSubstr("spare"), Not(HasSubstr("billing")))));
}

TEST_F(ProjectsTest, ACorrectedFileDoesNotGetTheErrorOfTheLastReport) {
  world_.AddProject("h1", "one", {{.name = "os", .port = 9200}});
  world_.Host("h1").projects.at(0).error = "compose.yaml:4:12: the file is not valid YAML";
  Single("one", "n1", 9200);
  EXPECT_THAT(world_.Discover().left_out, IsEmpty());
  EXPECT_EQ(world_.Discover().clusters.size(), 1U);
}

TEST_F(ProjectsTest, ANodeIsReachedAtThePortThatItHasNow) {
  world_.AddProject("h1", "one", {{.name = "os", .environment = {{"http.port", "9277"}}}});
  rollout::ServiceView& service = world_.agents.projects[{"h1", "one"}].services[0];
  service.container->host_network = true;
  for (const std::string port : {"", "9250"}) {
    service.running_environment["http.port"] = port;
    world_.Discover();
    EXPECT_TRUE(world_.tried.contains("http://10.0.0.1:" + (port.empty() ? "9200" : port)));
  }
  EXPECT_FALSE(world_.tried.contains("http://10.0.0.1:9277"));
}

}  // namespace
}  // namespace drover::api
