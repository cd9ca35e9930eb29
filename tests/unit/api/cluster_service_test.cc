// The clusters that the controller knows: found, applied, shown, checked, forgotten.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "common/base/files.h"
#include "controller/api/clusters/stored_passwords.h"
#include "drover/control/v1/cluster.grpc.pb.h"
#include "tests/support/temp_folder.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using ::testing::HasSubstr;

class ClusterServiceTest : public ::testing::Test {
 protected:
  Served served;
  std::unique_ptr<pb::ClusterService::Stub> clusters = pb::ClusterService::NewStub(served.channel);
  grpc::ClientContext context;
};

TEST_F(ClusterServiceTest, ACheckIsAskedForWhatThePlanWouldBe) {
  pb::CheckClusterRequest request;
  request.set_name("search-prod");
  request.set_accept_downtime(true);
  request.set_strategy(pb::STRATEGY_FULL);
  request.set_own_backup("restic-17");
  request.set_own_backup_reason("nightly");
  pb::CheckClusterResponse answer;
  context.AddMetadata("drover-user", "alice");
  ASSERT_TRUE(clusters->CheckCluster(&context, request, &answer).ok());
  const rollout::PlanRequest& wanted = served.coordinator.checked;
  EXPECT_TRUE(wanted.accept_downtime);
  EXPECT_EQ(wanted.strategy, rollout::Strategy::kFull);
  EXPECT_EQ(wanted.own_backup, (rollout::OwnBackup{"restic-17", "nightly", "alice"}));
}

TEST(StoredPasswordsTest, AFileIsPrivateAndStaysInItsDirectory) {
  using std::filesystem::perms;
  const drover::testing::TempFolder data;
  const std::string path = StorePasswordFile(data.path(), "search", "secret").value();
  EXPECT_EQ(ReadFile(path).value(), "secret\n");
  EXPECT_EQ(std::filesystem::status(path).permissions(), perms::owner_read | perms::owner_write);
  for (const char* name : {"", "..", "../ca.key", "a/b"})
    EXPECT_EQ(StorePasswordFile(data.path(), name, "x").status().code(),
              StatusCode::kInvalidArgument);
  EXPECT_TRUE(StorePasswordFile(data.path(), "search", "").ok());
  EXPECT_FALSE(IsFile(path));
}

TEST(StoredPasswordsTest, ARemovedClusterTakesOnlyWhatDroverStoredForItAlone) {
  const drover::testing::TempFolder data;
  const auto put = [&](const char* name) {
    return StorePasswordFile(data.path(), name, "x").value();
  };
  const std::string key = put("a-0123abcd-admin-key.pem"), replaced = put("a-11111111");
  const std::string renamed = put("old-22222222"), shared = put("a-33333333-admin.pem");
  const std::string owners = put("a.password"), others = put("a-b-44444444");
  const store::ClusterRecord a{"a", key + " " + renamed + " " + shared + " " + owners, {}};
  const store::ClusterRecord b{"b", shared, {}};
  EXPECT_THAT(DeleteStoredFiles(data.path(), a, {a, b}).value(),
              ::testing::ElementsAre(key, replaced, renamed));
  EXPECT_FALSE(IsFile(key));
  EXPECT_TRUE(IsFile(shared) && IsFile(owners) && IsFile(others));
  EXPECT_THAT(DeleteStoredFiles(data.path(), b, {b}).value(), ::testing::ElementsAre(shared));
}

TEST_F(ClusterServiceTest, ARemovedClusterIsForgottenAndRecorded) {
  ASSERT_TRUE(served.clusters.PutCluster({"search", "search h1/search/opensearch", {}}).ok());
  pb::RemoveClusterRequest request;
  request.set_name("search");
  pb::RemoveClusterResponse answer;
  ASSERT_TRUE(clusters->RemoveCluster(&context, request, &answer).ok());
  EXPECT_EQ(answer.cluster().members_size(), 1);
  EXPECT_FALSE(served.clusters.GetCluster("search").ok());
  ASSERT_EQ(served.coordinator.appended.size(), 1U);
  EXPECT_EQ(served.coordinator.appended[0].kind, "cluster.removed");
  grpc::ClientContext second;
  EXPECT_EQ(clusters->RemoveCluster(&second, request, &answer).error_code(),
            grpc::StatusCode::NOT_FOUND);
}

TEST_F(ClusterServiceTest, NoPlanIsMadeBesideARehearsal) {
  served.coordinator.plan = std::make_shared<rollout::Plan>(TestPlan());
  served.coordinator.busy = FailedPrecondition("a rehearsal is running");
  pb::CreatePlanRequest request;
  request.set_cluster("search-prod");
  request.set_kind(pb::ROLLOUT_KIND_RESTART);
  pb::CreatePlanResponse answer;
  const grpc::Status status =
      pb::RolloutService::NewStub(served.channel)->CreatePlan(&context, request, &answer);
  EXPECT_EQ(ReasonOf(status), pb::ERROR_REASON_CLUSTER_BUSY);
  EXPECT_THAT(status.error_message(), HasSubstr("a rehearsal"));
}

TEST_F(ClusterServiceTest, AClusterIsNotRemovedWhileItsRolloutIsOpen) {
  served.coordinator.Commit(TestRollout(), {});
  ASSERT_TRUE(served.clusters.PutCluster({"search-prod", "search-prod h1/search/os", {}}).ok());
  pb::RemoveClusterRequest request;
  request.set_name("search-prod");
  pb::RemoveClusterResponse answer;
  const grpc::Status status = clusters->RemoveCluster(&context, request, &answer);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(ReasonOf(status), pb::ERROR_REASON_CLUSTER_BUSY);
  EXPECT_THAT(status.error_message(), HasSubstr("7f3c9a1e"));
  EXPECT_TRUE(served.clusters.GetCluster("search-prod").ok());
}

TEST_F(ClusterServiceTest, AClusterFileIsAppliedAndItsChangesNamed) {
  served.agents.hosts = {TestHost("h1"), TestHost("h2")};
  pb::ApplyClusterRequest request;
  request.set_file("search repo=backups h1/search/opensearch");
  request.set_file_name("prod.yaml");
  pb::ApplyClusterResponse answer;
  ASSERT_TRUE(clusters->ApplyCluster(&context, request, &answer).ok());
  EXPECT_TRUE(answer.created());
  EXPECT_EQ(answer.changes_size(), 0);
  EXPECT_EQ(answer.cluster().members(0).member().host(), "h1");
  grpc::ClientContext second, third;
  request.set_file("search repo=backups h1/search/opensearch h2/search/opensearch");
  ASSERT_TRUE(clusters->ApplyCluster(&second, request, &answer).ok());
  EXPECT_FALSE(answer.created());
  ASSERT_EQ(answer.changes_size(), 1);
  EXPECT_EQ(answer.changes(0), "member h2/search/opensearch added");
  EXPECT_EQ(served.clusters.GetCluster("search")->file, request.file());
  request.set_file("search repo=backups h9/search/opensearch");
  const grpc::Status unknown = clusters->ApplyCluster(&third, request, &answer);
  EXPECT_EQ(unknown.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(unknown.error_message(), HasSubstr("enrolled: h1, h2"));
  EXPECT_NE(served.clusters.GetCluster("search")->file, request.file());
}

TEST_F(ClusterServiceTest, OnlyARealChangeIsRecordedAndValidationStoresNothing) {
  served.agents.hosts = {TestHost("h1")};
  pb::ValidateClusterRequest request;
  request.mutable_request()->set_file("search h1/search/opensearch");
  pb::ValidateClusterResponse preview;
  ASSERT_TRUE(clusters->ValidateCluster(&context, request, &preview).ok());
  EXPECT_TRUE(preview.result().created());
  EXPECT_FALSE(served.clusters.GetCluster("search").ok());
  for (int i = 0; i < 2; ++i) {
    grpc::ClientContext again;
    pb::ApplyClusterResponse answer;
    ASSERT_TRUE(clusters->ApplyCluster(&again, request.request(), &answer).ok());
    EXPECT_EQ(served.coordinator.appended.size(), 1U);
  }
}

TEST_F(ClusterServiceTest, TheNewestPatchIsKnownOnlyAfterALookupAndNotForever) {
  rollout::ProjectView project;
  project.name = "search";
  rollout::ServiceView& service = project.services.emplace_back();
  service.name = "opensearch";
  service.image = service.container.emplace().image = "r/opensearch:2.17.1";
  served.agents.hosts = {TestHost("h1")};
  served.agents.hosts[0].projects = {project};
  served.agents.tags = fleet::ImageTags{{"2.17.1", "2.17.2", "2.19.4"}, ""};
  served.cluster_api->observation.nodes = {TestNode("os-1")};
  served.cluster_api->observation.nodes[0].version = "2.17.1";
  for (const std::string name : {"a", "b"})
    ASSERT_TRUE(served.clusters.PutCluster({name, name + " h1/search/opensearch", {}}).ok());
  const auto patch = [this] {
    grpc::ClientContext call;
    pb::ListClustersResponse list;
    EXPECT_TRUE(clusters->ListClusters(&call, {}, &list).ok());
    return list.clusters(0).has_newest_patch() ? list.clusters(0).newest_patch() : "unknown";
  };
  EXPECT_EQ(patch(), "unknown");
  pb::ListVersionsResponse versions;
  ASSERT_TRUE(clusters->ListVersions(&context, {}, &versions).ok());
  EXPECT_EQ(versions.clusters(1).minor().version(), "2.19.4") << versions.DebugString();
  EXPECT_EQ(patch(), "2.17.2");
  EXPECT_EQ(served.agents.tag_lookups, 1);
  served.clock.now += std::chrono::hours(25);
  EXPECT_EQ(patch(), "unknown");
}

TEST_F(ClusterServiceTest, ASecondNameOfAClusterIsNoticed) {
  served.agents.hosts = {TestHost("h1")};
  ASSERT_TRUE(served.clusters.PutCluster({"old", "old repo=b h1/search/opensearch", {}}).ok());
  ASSERT_TRUE(served.clusters.PutCluster({"apart", "apart repo=b h1/logs/opensearch", {}}).ok());
  pb::ApplyClusterRequest request;
  request.set_file("new repo=b h1/search/opensearch");
  pb::ApplyClusterResponse answer;
  ASSERT_TRUE(clusters->ApplyCluster(&context, request, &answer).ok());
  ASSERT_EQ(answer.changes_size(), 1);
  EXPECT_THAT(answer.changes(0), HasSubstr("cluster old has the node h1/search/opensearch as "));
  EXPECT_THAT(answer.changes(0), HasSubstr("drover cluster remove old"));
}

TEST_F(ClusterServiceTest, ABadClusterFileIsRefusedAndNothingStored) {
  pb::ApplyClusterRequest request;
  request.set_file("bad");
  request.set_file_name("prod.yaml");
  pb::ApplyClusterResponse answer;
  const grpc::Status status = clusters->ApplyCluster(&context, request, &answer);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(status.error_message(), "prod.yaml:1:1: 'bad': expected a name");
  EXPECT_TRUE(served.clusters.ListClusters()->empty());
}

TEST_F(ClusterServiceTest, AClusterIsShownWithItsMembersAsTheyAre) {
  served.agents.hosts = {TestHost("h1")};
  auto project = TestHost("h1").projects.front();
  project.services.front().environment["node.name"] = "os-1";
  served.agents.projects[{"h1", "search"}] = project;
  served.cluster_api->observation.nodes = {TestNode("os-1")};
  served.cluster_api->observation.manager_node_id = "id-os-1";
  served.cluster_api->observation.health.status = "green";
  ASSERT_TRUE(served.clusters.PutCluster({"search", "search h1/search/opensearch", {}}).ok());
  auto rollout = TestRollout();
  auto plan = std::make_shared<rollout::Plan>(TestPlan());
  plan->spec.name = "search";
  rollout.plan = plan;
  served.coordinator.Commit(rollout, {});

  pb::GetClusterRequest request;
  request.set_name("search");
  pb::GetClusterResponse answer;
  ASSERT_TRUE(clusters->GetCluster(&context, request, &answer).ok());
  const pb::Cluster& cluster = answer.cluster();
  EXPECT_EQ(cluster.health(), "green");
  EXPECT_EQ(cluster.version(), "2.17.1");
  EXPECT_EQ(cluster.problem(), "");
  EXPECT_EQ(cluster.active_rollout(), "7f3c9a1e");
  ASSERT_EQ(cluster.members_size(), 1);
  EXPECT_EQ(cluster.members(0).member().name(), "os-1");
  EXPECT_EQ(cluster.members(0).node_id(), "id-os-1");
  EXPECT_TRUE(cluster.members(0).elected_manager());
  EXPECT_EQ(cluster.members(0).problem(), "");
}

TEST_F(ClusterServiceTest, AClusterThatDoesNotAnswerIsListedWithThat) {
  served.cluster_api->error = Unavailable("http://10.0.0.1:9200: connection refused");
  ASSERT_TRUE(served.clusters.PutCluster({"search", "search h1/search/opensearch", {}}).ok());
  pb::ListClustersResponse answer;
  ASSERT_TRUE(clusters->ListClusters(&context, {}, &answer).ok());
  ASSERT_EQ(answer.clusters_size(), 1);
  EXPECT_THAT(answer.clusters(0).problem(), HasSubstr("connection refused"));
  EXPECT_EQ(answer.clusters(0).members_size(), 1);
  grpc::ClientContext second;
  pb::GetClusterRequest request;
  request.set_name("search");
  pb::GetClusterResponse one;
  ASSERT_TRUE(clusters->GetCluster(&second, request, &one).ok());
  EXPECT_THAT(one.cluster().problem(), HasSubstr("connection refused"));
  EXPECT_EQ(one.cluster().members(0).member().host(), "h1");
}

TEST_F(ClusterServiceTest, AClusterThatHangsIsGivenUpInTime) {
  served.cluster_api->hangs = true;
  ASSERT_TRUE(served.clusters.PutCluster({"search", "search h1/search/opensearch", {}}).ok());
  pb::ListClustersResponse answer;
  ASSERT_TRUE(clusters->ListClusters(&context, {}, &answer).ok());
  ASSERT_EQ(answer.clusters_size(), 1);
  EXPECT_THAT(answer.clusters(0).problem(), HasSubstr("no answer within"));
}

TEST_F(ClusterServiceTest, DiscoversWhatTheAgentsReport) {
  auto host = TestHost("h1");
  host.projects.front().services.front().container->ports = {{"10.0.0.1", 9201, 9200}};
  auto project = host.projects.front();
  project.services.front().environment = {
      {"cluster.name", "search"}, {"DISABLE_SECURITY_PLUGIN", "true"}, {"SECRET", "x"}};
  served.agents.hosts = {host};
  served.agents.projects[{"h1", "search"}] = project;
  pb::DiscoverClustersResponse answer;
  ASSERT_TRUE(clusters->DiscoverClusters(&context, {}, &answer).ok());
  ASSERT_EQ(answer.clusters_size(), 1);
  EXPECT_EQ(answer.clusters(0).file(), "search http://10.0.0.1:9201 h1/search/opensearch");
  EXPECT_GT(answer.clusters(0).notes_size(), 0);
  ASSERT_GT(answer.left_out_size(), 0);
  EXPECT_THAT(answer.left_out(0), HasSubstr("what runs in the containers is not known"));
}

// Three nodes, of which the third has exited. Only the hosts' reports say so.
class ClusterVerdictTest : public ClusterServiceTest {
 protected:
  ClusterVerdictTest() {
    rollout::ClusterObservation& seen = served.cluster_api->observation;
    for (const std::string n : {"1", "2", "3"}) {
      served.agents.hosts.push_back(TestHost("h" + n));
      auto& container = served.agents.hosts.back().projects[0].services[0].container.emplace();
      container.hostname = "os-" + n;
      container.state = n == "3" ? "exited" : "running";
      container.exit_code = n == "3" ? 1 : 0;
      container.run = health::NodeRun{.started = true, .root_cause = "Failed to bind"};
      seen.last_committed_config.push_back("id-os-" + n);
    }
    seen.nodes = {TestNode("os-1"), TestNode("os-2")};
    seen.health.status = "yellow";
    seen.shards.resize(2);
    seen.shards[0].state = rollout::ShardState::kStarted;
    seen.shards[1].state = rollout::ShardState::kUnassigned;
    EXPECT_TRUE(
        served.clusters
            .PutCluster({"search",
                         "search h1/search/opensearch h2/search/opensearch h3/search/opensearch",
                         {}})
            .ok());
  }

  pb::Cluster Listed() {
    pb::ListClustersResponse list;
    EXPECT_TRUE(clusters->ListClusters(&context, {}, &list).ok());
    EXPECT_EQ(list.clusters().at(0).members(2).health().text(),
              "has exited with code 1: Failed to bind");
    return list.clusters(0);
  }
};

TEST_F(ClusterVerdictTest, GivesTheExposure) {
  EXPECT_EQ(Listed().verdict().text(),
            "is up on 2 of 3 nodes; 1 shard has one copy; it cannot lose another cluster manager");
}

TEST_F(ClusterVerdictTest, ASlowClusterKeepsTheVerdictsOfItsHosts) {
  served.cluster_api->hangs = true;
  EXPECT_THAT(Listed().verdict().text(), HasSubstr("is up"));
}

TEST_F(ClusterVerdictTest, ASilentClusterIsNotDownWhileNodesRun) {
  served.cluster_api->error = Unavailable("no connection");
  EXPECT_EQ(Listed().verdict().state(), "unknown");
}

}  // namespace
}  // namespace drover::api
