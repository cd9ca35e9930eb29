#include "controller/jobs/discovery/discover.h"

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

rollout::RepositoryView Repository(const std::string& name, const std::string& type) {
  rollout::RepositoryView repository;
  repository.name = name;
  repository.type = type;
  repository.exists = true;
  return repository;
}

// Three nodes on three hosts, each with its name in its environment; all answer.
class DiscoverTest : public ::testing::Test {
 protected:
  DiscoverTest() {
    world_.AddCluster("search-prod", "u1",
                      {{"os-1", "10.0.0.1"}, {"os-2", "10.0.0.2"}, {"os-3", "10.0.0.3"}});
    for (const std::string n : {"1", "2", "3"}) {
      world_.AddHost("h" + n, "10.0.0." + n);
      world_.AddProject(
          "h" + n, "search",
          {{.name = "node", .environment = {{"node.name", "os-" + n}}, .port = 9200}});
      world_.Answer("http://10.0.0." + n + ":9200", "u1", "os-" + n);
    }
  }

  DiscoveryWorld world_;
};

// Two nodes that publish nothing, on hosts whose agents have tunnels.
class DiscoverClosedPortsTest : public ::testing::Test {
 protected:
  DiscoverClosedPortsTest() {
    world_.AddCluster("shop", "u1", {{"os-1", "10.0.0.1"}, {"os-2", "10.0.0.2"}});
    for (const std::string n : {"1", "2"}) {
      world_.AddHost("h" + n, "10.0.0." + n);
      world_.AddProject(
          "h" + n, "shop",
          {{.name = "os",
            .environment = {
                {"cluster.name", "shop"}, {"node.name", "os-" + n}, {"http.port", "920" + n}}}});
    }
  }

  DiscoveryWorld world_;
};

TEST_F(DiscoverClosedPortsTest, FindsSchemeAndPortsThroughTheAgents) {
  world_.Answer("agent+http://h1/shop/os:9201", "u1", "os-1");
  world_.repositories["u1"] = {Repository("backups", "fs")};
  const jobs::Proposal found = world_.Discover().clusters.at(0);
  EXPECT_THAT(found.spec.endpoints,
              ElementsAre("agent+http://h1/shop/os:9201", "agent+http://h2/shop/os:9202"));
  EXPECT_FALSE(found.spec.tls.trust_agent);
  EXPECT_EQ(found.spec.snapshot.repository, "backups");
  EXPECT_TRUE(found.spec.snapshot.auto_folder);
  EXPECT_THAT(Text(found.notes), HasSubstr("some nodes did not answer"));
}

TEST_F(DiscoverClosedPortsTest, ASecuredClusterTrustsTheAgents) {
  world_.Refuse("agent+https://h1/shop/os:9201", "requires authentication (401)",
                rollout::AccessFault::kLogin);
  world_.Refuse("agent+https://h2/shop/os:9202", "requires authentication (401)",
                rollout::AccessFault::kLogin);
  const jobs::Proposal found = world_.Discover().clusters.at(0);
  EXPECT_THAT(found.spec.endpoints,
              ElementsAre("agent+https://h1/shop/os:9201", "agent+https://h2/shop/os:9202"));
  EXPECT_TRUE(found.spec.tls.trust_agent);
  EXPECT_THAT(Text(found.notes), AllOf(HasSubstr("fill in auth"), HasSubstr("does not verify")));
}

TEST_F(DiscoverClosedPortsTest, ALoginGoesOnlyToNamedNodesThatAskForOne) {
  world_.Answer("agent+https://h1/shop/os:9201", "u1", "os-1");
  world_.Answer("agent+https://h2/shop/os:9202", "u1", "os-2");
  world_.repositories["u1"] = {Repository("backups", "fs")};
  world_.login = {{"admin", "/password"}, {"h1/shop/os"}};
  EXPECT_EQ(world_.Discover().clusters.at(0).access_error, "");
  EXPECT_TRUE(world_.got_password.empty());

  world_.user = "admin";
  const jobs::Proposal found = world_.Discover().clusters.at(0);
  EXPECT_THAT(world_.got_password, ElementsAre("agent+https://h1/shop/os:9201"));
  EXPECT_EQ(found.spec.snapshot.repository, "backups");
  EXPECT_THAT(found.absent_nodes, ElementsAre("os-2"));

  world_.user = "owner";
  EXPECT_THAT(world_.Discover().clusters.at(0).access_error, HasSubstr("(401)"));
}

TEST_F(DiscoverClosedPortsTest, OneHostThatRefusesIsNamed) {
  world_.Answer("agent+http://h1/shop/os:9201", "u1", "os-1");
  world_.Refuse("agent+http://h2/shop/os:9202", "url: no tunnel: host h2: set reach",
                rollout::AccessFault::kNoTunnel);
  const jobs::Proposal found = world_.Discover().clusters.at(0);
  EXPECT_THAT(found.spec.endpoints, ::testing::Each(Not(HasSubstr("agent+"))));
  EXPECT_THAT(Text(found.notes), HasSubstr("host h2: set reach"));
}

TEST_F(DiscoverTest, AClusterNamesItselfAndIsReachedAtEachOfItsNodes) {
  const jobs::Proposals found = world_.Discover();
  ASSERT_THAT(Names(found), ElementsAre("search-prod"));
  EXPECT_THAT(Members(found.clusters[0]),
              ElementsAre("h1/search/node", "h2/search/node", "h3/search/node"));
  EXPECT_THAT(found.clusters[0].spec.endpoints,
              ElementsAre("http://10.0.0.1:9200", "http://10.0.0.2:9200", "http://10.0.0.3:9200"));
  EXPECT_THAT(found.left_out, IsEmpty());
  EXPECT_EQ(world_.processes.asked, "org.opensearch.bootstrap.OpenSearch");
}

TEST_F(DiscoverTest, AProjectThatWasToldAlongIsNotAskedForAgain) {
  const auto project = world_.agents.projects.extract({"h1", "search"});
  world_.processes.told_along["h1"] = {project.mapped()};
  const jobs::Proposals found = world_.Discover();
  ASSERT_THAT(Names(found), ElementsAre("search-prod"));
  EXPECT_THAT(Members(found.clusters[0]),
              ElementsAre("h1/search/node", "h2/search/node", "h3/search/node"));
}

TEST_F(DiscoverTest, OnlyTheHostsOwnPublishedPortsAreTried) {
  rollout::ProjectView& project = world_.agents.projects.at({"h1", "search"});
  project.services[0].environment["network.publish_host"] = "192.0.2.99";
  project.services[0].environment["discovery.seed_hosts"] = "192.0.2.98";
  project.services[0].container->addresses = {"172.18.0.2"};
  world_.AddProject("h2", "inner", {{.name = "hidden", .address = "172.19.0.2"}});
  world_.Discover();
  for (const std::string& url : world_.tried) {
    EXPECT_TRUE(url.ends_with(":9200")) << url;
    EXPECT_THAT(url, ::testing::AnyOf(HasSubstr("//10.0.0."), HasSubstr("//h"))) << url;
  }
}

TEST_F(DiscoverTest, ANodeOfTheClusterOnNoEnrolledHostIsNamed) {
  world_.AddCluster("search-prod", "u1", {{"os-4", "10.0.0.4"}});
  EXPECT_THAT(Text(world_.Discover().left_out),
              HasSubstr("node os-4 at 10.0.0.4 runs on no enrolled host: drover token create"));
}

TEST_F(DiscoverTest, AHostThatIsAwayIsNamedAndItsNodeIsNotSaidToBeElsewhere) {
  world_.Host("h3").connected = false;
  const jobs::Proposals found = world_.Discover();
  EXPECT_EQ(Members(found.clusters[0]).size(), 2U);
  EXPECT_THAT(Text(found.left_out),
              AllOf(HasSubstr("host h3 is not connected"),
                    HasSubstr("node os-3 at 10.0.0.3 matches no entry of members"),
                    Not(HasSubstr("runs on no enrolled host"))));
}

TEST_F(DiscoverTest, AHostWhoseAgentDoesNotSeeItsContainersIsSearchedByImageAndPort) {
  world_.processes.running["h2"] = FailedPrecondition("run it with --pid=host");
  const jobs::Proposals found = world_.Discover();
  EXPECT_EQ(Members(found.clusters[0]).size(), 3U);
  EXPECT_THAT(Text(found.left_out), AllOf(HasSubstr("host h2"), HasSubstr("--pid=host")));
}

TEST_F(DiscoverTest, AHostThatGivesNoAnswerCostsItsOwnNodesAlone) {
  world_.processes.running["h2"] = DeadlineExceeded("host h2: its agent did not answer");
  const jobs::Proposals found = world_.Discover();
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/search/node", "h3/search/node"));
  EXPECT_THAT(Text(found.left_out), HasSubstr("did not answer"));
}

TEST_F(DiscoverTest, TwoClustersOfOneNameAreTwoFiles) {
  world_.AddCluster("search-prod", "u2", {{"os-1", "10.0.0.3"}});
  world_.AddProject("h3", "staging",
                    {{.name = "node", .environment = {{"node.name", "os-1"}}, .port = 9201}});
  world_.Answer("http://10.0.0.3:9201", "u2", "os-1");
  const jobs::Proposals found = world_.Discover();
  ASSERT_THAT(Names(found), ElementsAre("search-prod-search", "search-prod-staging"));
  EXPECT_EQ(Members(found.clusters[0]).size(), 3U);
  EXPECT_THAT(Members(found.clusters[1]), ElementsAre("h3/staging/node"));
}

TEST_F(DiscoverTest, AnEndpointThatIsSilentIsLeftOutWithItsReason) {
  world_.Refuse("http://10.0.0.2:9200", ": no connection: No route to host");
  const jobs::Proposals found = world_.Discover();
  EXPECT_EQ(Members(found.clusters[0]).size(), 3U);
  EXPECT_THAT(found.clusters[0].spec.endpoints,
              ElementsAre("http://10.0.0.1:9200", "http://10.0.0.3:9200"));
  EXPECT_THAT(Text(found.clusters[0].notes),
              AllOf(HasSubstr("left out"), HasSubstr("No route to host")));
}

TEST_F(DiscoverTest, TheOneRepositoryThatTakesSnapshotsIsWrittenIn) {
  rollout::RepositoryView own = Repository("backups-drover-7f3c", "fs");
  own.settings = {{"location", "/snap/drover-7f3c"}};
  rollout::RepositoryView old = Repository("old", "fs");
  old.settings = {{"readonly", "true"}};
  world_.repositories["u1"] = {Repository("backups", "fs"), own, old, Repository("web", "url")};
  EXPECT_EQ(world_.Discover().clusters[0].spec.snapshot.repository, "backups");
}

TEST_F(DiscoverTest, SeveralRepositoriesAreListedAndNoneNamesTheCommandThatHelps) {
  EXPECT_THAT(Text(world_.Discover().clusters[0].notes),
              HasSubstr("drover snapshot setup search-prod"));
  world_.repositories["u1"] = {Repository("b", "s3"), Repository("a", "fs")};
  const jobs::Proposals found = world_.Discover();
  EXPECT_EQ(found.clusters[0].spec.snapshot.repository, "a");
  EXPECT_THAT(Text(found.clusters[0].notes), HasSubstr("a and b"));
}

TEST_F(DiscoverTest, RepositoriesThatCannotBeListedAreNotNone) {
  world_.repositories_error = PermissionDenied("403");
  EXPECT_THAT(Text(world_.Discover().clusters[0].notes), HasSubstr("name the repository that"));
}

TEST_F(DiscoverTest, DashboardsOfTheClustersVersionFollowIt) {
  const auto with = [this](const std::string& image) {
    rollout::ProjectView& project = world_.agents.projects.at({"h1", "search"});
    project.services.resize(1);
    project.services.push_back(project.services[0]);
    project.services[1].name = "ui";
    project.services[1].image = image;
    return world_.Discover().clusters[0];
  };
  const jobs::Proposal plain = with("reg:5000/x/opensearch-dashboards:2.17.0");
  ASSERT_EQ(plain.spec.companions.size(), 1U);
  EXPECT_EQ(plain.spec.companions[0].image, "reg:5000/x/opensearch-dashboards:{version}");
  EXPECT_EQ(plain.spec.companions[0].service, "ui");
  for (const char* floating : {"x/opensearch-dashboards:latest", "x/opensearch-dashboards:2"}) {
    ASSERT_EQ(with(floating).spec.companions.size(), 1U) << floating;
  }
  EXPECT_EQ(with("x/opensearch-dashboards:1.3.20").spec.companions.size(), 1U);
  for (const char* image : {"x/opensearch-dashboards:1", "malcolm/dashboards:26.01.0"}) {
    const jobs::Proposal other = with(image);
    EXPECT_TRUE(other.spec.companions.empty()) << image;
    EXPECT_THAT(Text(other.notes), HasSubstr(image));
  }
}

TEST_F(DiscoverTest, ASecuredClusterIsPutTogetherByItsNameAndSaysWhatToFillIn) {
  DiscoveryWorld world;
  for (const std::string n : {"1", "2"}) {
    world.AddHost("h" + n, "10.0.0." + n);
    world.AddProject("h" + n, "p" + n,
                     {{.name = "node",
                       .environment = {{"node.name", "os-" + n}, {"cluster.name", "logs"}},
                       .port = 9200}});
    world.Refuse("http://10.0.0." + n + ":9200", ": it closed the connection");
    world.Refuse("https://10.0.0." + n + ":9200", ": its certificate is self-signed",
                 rollout::AccessFault::kCertificate);
  }
  const jobs::Proposals found = world.Discover();
  ASSERT_THAT(Names(found), ElementsAre("logs"));
  EXPECT_THAT(found.clusters[0].spec.endpoints,
              ElementsAre("https://10.0.0.1:9200", "https://10.0.0.2:9200"));
  EXPECT_THAT(Text(found.clusters[0].notes),
              AllOf(HasSubstr("tls: {ca: …}"), HasSubstr("auth: {username: …"),
                    HasSubstr("drover cluster check logs")));
}

TEST_F(DiscoverTest, WithoutANameSeedsTellWhoBelongsTogetherAndWhoIsMissing) {
  DiscoveryWorld world;
  world.AddHost("h1", "10.0.0.1");
  world.AddHost("h2", "10.0.0.2");
  const std::string seeds = "10.0.0.1:9300,10.0.0.2,10.0.0.3";
  for (const std::string n : {"1", "2"}) {
    world.AddProject(
        "h" + n, "p" + n,
        {{.name = "node", .environment = {{"discovery.seed_hosts", seeds}}, .port = 9200}});
    world.Refuse("https://10.0.0." + n + ":9200", " asks for a user (401)",
                 rollout::AccessFault::kLogin);
  }
  world.AddProject("h2", "other", {{.name = "node"}});
  const jobs::Proposals found = world.Discover();
  ASSERT_THAT(Names(found), ElementsAre("other", "p1"));
  EXPECT_THAT(Members(found.clusters[1]), ElementsAre("h1/p1/node", "h2/p2/node"));
  EXPECT_THAT(Text(found.clusters[1].notes),
              AllOf(HasSubstr("discovery.seed_hosts"), HasSubstr("10.0.0.3")));
}

TEST_F(DiscoverTest, CopiesOfASecuredProjectAreClustersOfTheirOwn) {
  DiscoveryWorld world;
  world.AddHost("h1", "10.0.0.1");
  for (const std::string project : {"prod", "staging"}) {
    world.AddProject(
        "h1", project,
        {{.name = "a", .environment = {{"cluster.name", "docker-cluster"}, {"node.name", "a"}}},
         {.name = "b", .environment = {{"cluster.name", "docker-cluster"}, {"node.name", "b"}}}});
  }
  const jobs::Proposals found = world.Discover();
  ASSERT_THAT(Names(found), ElementsAre("docker-cluster-prod", "docker-cluster-staging"));
  EXPECT_THAT(Members(found.clusters[0]), ElementsAre("h1/prod/a", "h1/prod/b"));
}

TEST_F(DiscoverTest, WhatRunsOutsideOfComposeIsNamed) {
  world_.processes.running["h1"]->push_back({"/by-hand", "", "", ""});
  EXPECT_THAT(Text(world_.Discover().left_out),
              AllOf(HasSubstr("container by-hand runs OpenSearch"), HasSubstr("Compose")));
}

TEST_F(DiscoverTest, AMemberThatIsStoppedAndACopiedFolderAreNamedAndAreNoMembers) {
  world_.AddProject("h1", "stopped", {{.name = "os-9", .state = "exited"}});
  world_.AddProject("h2", "search-bak", {{.name = "node", .state = ""}});
  const jobs::Proposals found = world_.Discover();
  EXPECT_EQ(Members(found.clusters[0]).size(), 3U);
  EXPECT_THAT(
      Text(found.left_out),
      AllOf(HasSubstr("h1/stopped/os-9: has an OpenSearch image, but its container is not running"),
            HasSubstr("h2/search-bak/node: has an OpenSearch image, but no container")));
}

TEST_F(DiscoverTest, ANameThatNoFileCouldHoldIsSpelledAnew) {
  DiscoveryWorld world;
  world.AddHost("h1", "10.0.0.1");
  world.AddProject("h1", "p", {{.name = "node", .port = 9200}});
  world.AddCluster("my search!", "u1", {{"7bf9e8a55187", "172.18.0.2"}});
  world.Answer("http://10.0.0.1:9200", "u1", "7bf9e8a55187");
  const jobs::Proposals found = world.Discover();
  ASSERT_THAT(Names(found), ElementsAre("my-search-"));
  EXPECT_THAT(Text(found.clusters[0].notes), HasSubstr("my search!"));
}

TEST_F(DiscoverTest, AClusterOverTwoHundredHostsIsOneFile) {
  DiscoveryWorld world;
  std::vector<FakeNode> nodes;
  for (int i = 1; i <= 200; ++i) {
    const std::string n = std::to_string(i);
    nodes.push_back({"os-" + n, "10.0.1." + n});
  }
  world.AddCluster("big", "u1", nodes);
  for (const FakeNode& node : nodes) {
    world.AddHost("h-" + node.name, node.ip);
    world.AddProject("h-" + node.name, "search",
                     {{.name = "node", .environment = {{"node.name", node.name}}, .port = 9200}});
    world.Answer("http://" + node.ip + ":9200", "u1", node.name);
  }
  const jobs::Proposals found = world.Discover();
  ASSERT_EQ(found.clusters.size(), 1U);
  EXPECT_EQ(found.clusters[0].spec.members.size(), 200U);
  EXPECT_THAT(found.left_out, IsEmpty());
}

TEST(DiscoveryEnvironmentTest, AsksForNoSecret) {
  for (const auto& key : jobs::DiscoveryEnvironment()) {
    EXPECT_EQ(key.find("PASSWORD"), std::string::npos) << key;
  }
}

}  // namespace
}  // namespace drover::api
