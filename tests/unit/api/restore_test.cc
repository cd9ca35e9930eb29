// Restores, proofs and deletions of snapshots over the control services.
#include <gmock/gmock.h>

#include "drover/control/v1/snapshot.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {

namespace pb = drover::control::v1;

namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class RestoreTest : public ::testing::Test {
 protected:
  RestoreTest() {
    EXPECT_TRUE(served_.clusters.PutCluster({"search-prod", "search-prod repo=backups", {}}).ok());
    FakeClusterApi& api = *served_.cluster_api;
    rollout::SnapshotView snapshot;
    snapshot.repository = "backups";
    snapshot.name = "nightly";
    snapshot.state = "SUCCESS";
    snapshot.version = "2.17.1";
    snapshot.indices = {"logs", "metrics"};
    api.snapshots = {snapshot};
    rollout::NodeView node;
    node.version = "2.17.1";
    api.observation.nodes = {node};
    AddIndex("logs", 1000);
    api.restores = {Progress(0), Progress(1), Progress(2)};
    api.documents = {{"metrics", 7}, {"drover-proof-logs", 900}};
  }

  void AddIndex(const std::string& name, uint64_t documents) {
    rollout::IndexView index;
    index.name = name;
    index.docs = documents;
    served_.cluster_api->observation.indices.push_back(index);
  }

  static opensearch::RestoreProgress Progress(int done) {
    opensearch::RestoreProgress progress;
    progress.shards_total = 2;
    progress.shards_done = done;
    return progress;
  }

  // Reads a stream to its end.
  template <typename Reader, typename Message>
  grpc::Status ReadAll(Reader& reader, std::vector<Message>* messages) {
    Message message;
    while (reader.Read(&message)) messages->push_back(message);
    return reader.Finish();
  }

  grpc::Status Restore(std::vector<pb::RestoreSnapshotResponse>* messages,
                       const std::string& index = "") {
    grpc::ClientContext context;
    pb::RestoreSnapshotRequest request;
    request.set_cluster("search-prod");
    request.set_name("nightly");
    if (!index.empty()) request.add_indices(index);
    return ReadAll(*snapshots_->RestoreSnapshot(&context, request), messages);
  }

  grpc::Status Prove(std::vector<pb::ProveSnapshotResponse>* messages) {
    grpc::ClientContext context;
    pb::ProveSnapshotRequest request;
    request.set_cluster("search-prod");
    request.set_name("nightly");
    request.set_sample(1);
    return ReadAll(*snapshots_->ProveSnapshot(&context, request), messages);
  }

  Served served_;
  std::unique_ptr<pb::SnapshotService::Stub> snapshots_ =
      pb::SnapshotService::NewStub(served_.channel);
};

TEST_F(RestoreTest, IsFollowedAndCounted) {
  std::vector<pb::RestoreSnapshotResponse> seen;
  const grpc::Status status = Restore(&seen);
  ASSERT_TRUE(status.ok()) << status.error_message();
  ASSERT_EQ(served_.cluster_api->begun_restores.size(), 1U);
  EXPECT_THAT(served_.cluster_api->begun_restores[0].first.indices,
              ElementsAre(rollout::RestoredIndex{"metrics", "metrics"}));
  EXPECT_FALSE(served_.cluster_api->begun_restores[0].second);
  ASSERT_FALSE(seen.empty());
  ASSERT_EQ(seen.back().progress().counted_size(), 1);
  EXPECT_EQ(seen.back().progress().counted(0).documents(), 7U);
  EXPECT_THAT(served_.cluster_api->DeletedIndices(), IsEmpty());
}

TEST_F(RestoreTest, OnlyTheRestoredIndexesGetTheirIsmPolicies) {
  FakeClusterApi& api = *served_.cluster_api;
  AddIndex(".opendistro-ism-config", 4);
  api.saved_policies = {{"logs", {"expire", ""}}, {"metrics", {"hold", "kept"}}};
  std::vector<pb::RestoreSnapshotResponse> seen;
  ASSERT_TRUE(Restore(&seen).ok());
  const opensearch::IsmAssignments expected = {{"metrics", {"hold", "kept"}}};
  EXPECT_EQ(api.attached_policies, expected);
  ASSERT_GE(seen.size(), 2U);
  EXPECT_EQ(seen[seen.size() - 2].progress().text(), "ISM: attached");
}

TEST_F(RestoreTest, ARefusedOneBeginsNothing) {
  std::vector<pb::RestoreSnapshotResponse> seen;
  const grpc::Status status = Restore(&seen, "logs");
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("it already exists"));
  EXPECT_EQ(ReasonOf(status), pb::ERROR_REASON_REFUSED_BY_CHECK);
  EXPECT_THAT(served_.cluster_api->begun_restores, IsEmpty());
}

TEST_F(RestoreTest, APlanThatIsRefusedSaysSoToPrograms) {
  served_.cluster_api->snapshots[0].version = "2.19.4";
  grpc::ClientContext first, second;
  pb::PlanRestoreRequest request;
  request.set_cluster("search-prod");
  request.set_name("nightly");
  pb::PlanRestoreResponse plan;
  const grpc::Status newer = snapshots_->PlanRestore(&first, request, &plan);
  EXPECT_THAT(newer.error_message(), HasSubstr("taken by 2.19.4"));
  EXPECT_EQ(ReasonOf(newer), pb::ERROR_REASON_REFUSED_BY_CHECK);
  // What is not there at all is an error of the call.
  request.set_name("typo");
  EXPECT_EQ(ReasonOf(snapshots_->PlanRestore(&second, request, &plan)),
            pb::ERROR_REASON_UNSPECIFIED);
}

TEST_F(RestoreTest, NotWhileARolloutRuns) {
  rollout::Rollout rollout = TestRollout();
  rollout.phase = rollout::Phase::kRolling;
  served_.coordinator.Commit(rollout, {});
  std::vector<pb::RestoreSnapshotResponse> seen;
  const grpc::Status status = Restore(&seen);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("has not finished"));
  EXPECT_THAT(served_.cluster_api->begun_restores, IsEmpty());
}

TEST_F(RestoreTest, AShardThatIsGivenUpEndsIt) {
  opensearch::RestoreProgress failed = Progress(1);
  failed.failures = {"metrics[0]: no such file"};
  served_.cluster_api->restores = {failed};
  std::vector<pb::RestoreSnapshotResponse> seen;
  const grpc::Status status = Restore(&seen);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("metrics[0]: no such file"));
}

// Seen on real nodes: 21 minutes, until it was ended by hand.
TEST_F(RestoreTest, OneOfWhichNothingMovesEndsWithItsReason) {
  ASSERT_TRUE(
      served_.clusters.PutCluster({"search-prod", "search-prod repo=backups impatient", {}}).ok());
  served_.cluster_api->restores = {Progress(1)};
  served_.cluster_api->explanation = {"shard 0 of metrics (primary): the disk is full", "metrics"};
  std::vector<pb::RestoreSnapshotResponse> seen;
  const grpc::Status status = Restore(&seen);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("1 of 2 shards are restored"));
  EXPECT_THAT(status.error_message(), HasSubstr("the disk is full"));
  EXPECT_THAT(served_.cluster_api->DeletedIndices(), IsEmpty());
}

TEST_F(RestoreTest, AProofOfWhichNothingMovesEndsAndCleansUp) {
  ASSERT_TRUE(
      served_.clusters.PutCluster({"search-prod", "search-prod repo=backups impatient", {}}).ok());
  served_.cluster_api->restores = {Progress(1)};
  served_.cluster_api->explanation = {"shard 0 of another (primary): it is another's", "another"};
  std::vector<pb::ProveSnapshotResponse> seen;
  const grpc::Status status = Prove(&seen);
  EXPECT_THAT(status.error_message(), HasSubstr("the test restore made no progress"));
  EXPECT_THAT(status.error_message(), ::testing::Not(HasSubstr("another's")));
  EXPECT_THAT(served_.cluster_api->DeletedIndices(), ElementsAre("drover-proof-logs"));
}

TEST_F(RestoreTest, AProofCountsAndCleansUp) {
  AddIndex("drover-proof-left", 3);
  std::vector<pb::ProveSnapshotResponse> seen;
  const grpc::Status status = Prove(&seen);
  ASSERT_TRUE(status.ok()) << status.error_message();
  ASSERT_EQ(served_.cluster_api->begun_restores.size(), 1U);
  EXPECT_TRUE(served_.cluster_api->begun_restores[0].second);
  EXPECT_THAT(served_.cluster_api->DeletedIndices(),
              ElementsAre("drover-proof-left", "drover-proof-logs"));
  uint64_t restored = 0, live = 0;
  for (const auto& message : seen) {
    for (const auto& index : message.progress().counted()) {
      restored = index.documents();
      live = index.live_documents();
    }
  }
  EXPECT_EQ(restored, 900U);
  EXPECT_EQ(live, 1000U);
}

TEST_F(RestoreTest, AProofThatFailsCleansUpToo) {
  opensearch::RestoreProgress failed = Progress(1);
  failed.failures = {"drover-proof-logs[0]: no such file"};
  served_.cluster_api->restores = {failed};
  std::vector<pb::ProveSnapshotResponse> seen;
  const grpc::Status status = Prove(&seen);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("cannot currently be used for a rollback"));
  EXPECT_THAT(served_.cluster_api->DeletedIndices(), ElementsAre("drover-proof-logs"));
}

TEST_F(RestoreTest, AProofDeletesWhatItCanAndNamesTheRest) {
  for (const char* name : {"drover-proof-a", "drover-proof-b", "drover-proof-c"}) AddIndex(name, 1);
  served_.cluster_api->undeletable = {"drover-proof-a", "drover-proof-c"};
  std::vector<pb::ProveSnapshotResponse> seen;
  const grpc::Status status = Prove(&seen);
  EXPECT_FALSE(status.ok());
  EXPECT_THAT(
      status.error_message(),
      HasSubstr("index drover-proof-a, drover-proof-c from the test restore was not deleted"));
  EXPECT_THAT(served_.cluster_api->DeletedIndices(), ElementsAre("drover-proof-b"));
}

TEST_F(RestoreTest, AProofThatIsLeftCleansUp) {
  served_.cluster_api->restores = {Progress(0)};
  {
    grpc::ClientContext context;
    pb::ProveSnapshotRequest request;
    request.set_cluster("search-prod");
    request.set_name("nightly");
    const auto reader = snapshots_->ProveSnapshot(&context, request);
    pb::ProveSnapshotResponse message;
    ASSERT_TRUE(reader->Read(&message));
    context.TryCancel();
    EXPECT_FALSE(reader->Finish().ok());
  }
  EXPECT_TRUE(Eventually([this] { return !served_.cluster_api->DeletedIndices().empty(); }));
}

// One index of a plugin took the whole restore down: no role is enough for it.
TEST_F(RestoreTest, WhatTheAdminCertificateAloneRestoresIsLeftOut) {
  ASSERT_TRUE(
      served_.clusters.PutCluster({"search-prod", "search-prod repo=backups secured", {}}).ok());
  served_.cluster_api->snapshots[0].indices = {"logs", "metrics", ".plugins-flow-config"};
  served_.cluster_api->kept_for_admin = {".plugins-flow-config"};
  std::vector<pb::RestoreSnapshotResponse> seen;
  const grpc::Status status = Restore(&seen);
  ASSERT_TRUE(status.ok()) << status.error_message();
  ASSERT_EQ(served_.cluster_api->begun_restores.size(), 1U);
  EXPECT_THAT(served_.cluster_api->begun_restores[0].first.indices,
              ElementsAre(rollout::RestoredIndex{"metrics", "metrics"}));
}

TEST_F(RestoreTest, APlanSaysWhatIsLeftAlone) {
  grpc::ClientContext context;
  pb::PlanRestoreRequest request;
  request.set_cluster("search-prod");
  request.set_name("nightly");
  pb::PlanRestoreResponse plan;
  ASSERT_TRUE(snapshots_->PlanRestore(&context, request, &plan).ok());
  ASSERT_EQ(plan.indices_size(), 1);
  EXPECT_EQ(plan.indices(0).target(), "metrics");
  ASSERT_EQ(plan.left_alone_size(), 1);
  EXPECT_EQ(plan.left_alone(0).name(), "logs");
  EXPECT_EQ(plan.snapshot().version(), "2.17.1");
}

}  // namespace
}  // namespace drover::api
