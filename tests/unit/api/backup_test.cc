// What the control services say of a rollout's backup, and how they prepare a repository.
#include <gmock/gmock.h>

#include <algorithm>

#include "common/base/protocol.h"
#include "controller/api/advice/actions.h"
#include "controller/api/convert/convert.h"
#include "controller/api/snapshots/prepare_repository.h"
#include "drover/control/v1/rollout.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {

namespace pb = drover::control::v1;

namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

pb::CreatePlanRequest WithOwnBackup() {
  pb::CreatePlanRequest request;
  request.set_cluster("search-prod");
  request.set_kind(pb::ROLLOUT_KIND_UPGRADE);
  request.set_to_version("2.19.1");
  request.set_own_backup("restic 2026-12-17 on nas1");
  request.set_own_backup_reason("restored last week");
  return request;
}

rollout::Rollout WithoutSnapshot() {
  rollout::Rollout rollout = TestRollout("7f3c9a1e");
  rollout::Plan plan = *rollout.plan;
  plan.snapshot.clear();
  plan.backup = rollout::Backup::kElsewhere;
  plan.request.own_backup = rollout::OwnBackup{"restic", "restored last week", "alice"};
  rollout.plan = std::make_shared<rollout::Plan>(plan);
  return rollout;
}

TEST(BackupServiceTest, AnOwnBackupIsTheCallers) {
  Served served;
  served.coordinator.plan = std::make_shared<rollout::Plan>(TestPlan());
  const auto rollouts = pb::RolloutService::NewStub(served.channel);
  grpc::ClientContext context;
  pb::CreatePlanResponse response;
  const grpc::Status status = rollouts->CreatePlan(&context, WithOwnBackup(), &response);
  ASSERT_TRUE(status.ok()) << status.error_message();
  const rollout::OwnBackup wanted = {"restic 2026-12-17 on nas1", "restored last week", "local"};
  EXPECT_EQ(served.coordinator.wanted.own_backup, wanted);
}

TEST(BackupServiceTest, AnOwnBackupTakesTheRoleAdmin) {
  Served served(true);
  const auto rollouts = pb::RolloutService::NewStub(served.channel);
  grpc::ClientContext context;
  context.AddMetadata("test-role", "operator");
  pb::CreatePlanResponse response;
  const grpc::Status status = rollouts->CreatePlan(&context, WithOwnBackup(), &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_THAT(status.error_message(), HasSubstr("admin"));
}

TEST(BackupServiceTest, WithoutASnapshotNoneIsShown) {
  pb::Rollout shown;
  ToProto(WithoutSnapshot(), FromUnixMillis(0), &shown);
  EXPECT_EQ(shown.snapshot().name(), "");
  EXPECT_EQ(shown.snapshot().repository(), "");
  EXPECT_THAT(shown.backup(), HasSubstr("'restic' (named by alice; reason: restored last week)"));
  pb::Plan plan;
  ToProto(*WithoutSnapshot().plan, &plan);
  EXPECT_EQ(plan.repository(), "") << "an older drover would say that it is registered";
  EXPECT_THAT(plan.backup(), HasSubstr("no snapshot is taken"));
  EXPECT_THAT(plan.ways_back(), Not(Contains(HasSubstr("tier 3"))));
}

TEST(BackupServiceTest, ARollbackIsOfferedWhileThereIsAWay) {
  rollout::Rollout rollout = WithoutSnapshot();
  rollout.phase = rollout::Phase::kPaused;
  rollout.members[0].node.StartOrdered(true);
  const auto goes_back = [](const pb::Action& action) {
    return action.kind() == pb::ACTION_KIND_ROLL_BACK;
  };
  EXPECT_TRUE(std::ranges::any_of(ActionsOf(rollout), goes_back));
  for (rollout::MemberState& member : rollout.members) member.node.StartOrdered(true);
  EXPECT_TRUE(std::ranges::none_of(ActionsOf(rollout), goes_back));
}

class PrepareRepositoryTest : public ::testing::Test {
 protected:
  PrepareRepositoryTest() {
    parts_.coordinator = &coordinator_;
    parts_.clusters = &clusters_;
    parts_.parse_cluster_file = ParseTestFile;
    parts_.cluster_api = [this](const rollout::ClusterSpec&) { return api_; };
    EXPECT_TRUE(clusters_.PutCluster({"ops", "ops h1/ops/opensearch", {}}).ok());
    rollout::NodeView node;
    node.id = "n1";
    node.name = "os-1";
    node.roles = {"data", "cluster_manager"};
    coordinator_.world.cluster.nodes = {node};
    rollout::ServiceView service;
    service.name = "opensearch";
    service.container.emplace();
    service.environment = {{"node.name", "os-1"}};
    rollout::ProjectView project;
    project.name = "ops";
    project.file_sha256 = {{"/srv/ops/.env", "1"}, {"/srv/ops/compose.yaml", "2"}};
    project.services = {service};
    coordinator_.world.projects[{"h1", "ops"}] = project;
    rollout::HostView host;
    host.name = "h1";
    host.known = host.connected = true;
    host.protocol = kProtocol;
    coordinator_.world.hosts = {host};
  }

  pb::PrepareRepositoryResponse Prepare(bool verify = true) {
    pb::PrepareRepositoryRequest request;
    request.set_cluster("ops");
    pb::PrepareRepositoryResponse response;
    const Status status = PrepareRepository(parts_, verify, request, &response);
    EXPECT_TRUE(status.ok()) << status.ToString();
    return response;
  }

  FakeRolloutStore store_;
  FakeCoordinator coordinator_{store_};
  FakeClusterStore clusters_;
  std::shared_ptr<FakeClusterApi> api_ = std::make_shared<FakeClusterApi>();
  jobs::Parts parts_;
};

TEST_F(PrepareRepositoryTest, TheLinesOfEachFile) {
  const pb::PrepareRepositoryResponse response = Prepare();
  ASSERT_EQ(response.files_size(), 3);
  EXPECT_EQ(response.files(0).path(), "/srv/ops/compose.yaml");
  EXPECT_EQ(response.files(0).lines(0), "- path.repo=/snap");
  EXPECT_EQ(response.files(2).host(), "");
  EXPECT_FALSE(response.ready());
  EXPECT_THAT(response.next(), Contains(HasSubstr("drover restart ops")));
}

TEST_F(PrepareRepositoryTest, ARepositoryOfOneUpgradeIsNoPlaceForOthers) {
  rollout::RepositoryView repository = {
      "backups-drover-1", "fs", true, {{"location", "/snap/drover-1"}}, true, {"n1"}, ""};
  api_->own_repositories = {repository};
  api_->repository = repository;
  EXPECT_EQ(Prepare().files_size(), 3);
}

TEST_F(PrepareRepositoryTest, WhoMayNotHaveNodesWriteIsToldWhoProvesIt) {
  rollout::RepositoryView repository = {"nightly", "fs",   true, {{"location", "/snap"}},
                                        true,      {"n1"}, ""};
  api_->own_repositories = {repository};
  api_->repository = repository;
  coordinator_.world.cluster.nodes[0].repo_paths = {"/snap"};
  coordinator_.world.projects.at({"h1", "ops"}).services[0].container->mounts = {
      {"bind", "", "/srv/snap", "/snap", false}};
  EXPECT_THAT(Prepare().files(0).lines(),
              Contains("snapshot: {repository: nightly, upgrade_folder: auto}"));
  EXPECT_THAT(Prepare(false).next(), Contains(HasSubstr("drover snapshot verify ops")));
}

TEST_F(PrepareRepositoryTest, ASilentClusterIsSaid) {
  coordinator_.world.cluster_error = "no endpoint answers";
  pb::PrepareRepositoryRequest request;
  request.set_cluster("ops");
  pb::PrepareRepositoryResponse response;
  const Status status = PrepareRepository(parts_, true, request, &response);
  EXPECT_EQ(status.code(), StatusCode::kUnavailable);
}

}  // namespace
}  // namespace drover::api
