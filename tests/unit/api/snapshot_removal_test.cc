// Deletions of snapshots over the control services, and what a retention lets go.
#include <gmock/gmock.h>

#include "drover/control/v1/snapshot.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {

namespace pb = drover::control::v1;

namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

rollout::SnapshotView SnapshotNamed(const std::string& name, int64_t ended = 0,
                                    const std::string& repository = "backups") {
  rollout::SnapshotView snapshot;
  snapshot.repository = repository;
  snapshot.name = name;
  snapshot.state = "SUCCESS";
  snapshot.version = "2.17.1";
  snapshot.ended_at = FromUnixMillis(ended);
  return snapshot;
}

class SnapshotRemovalTest : public ::testing::Test {
 protected:
  SnapshotRemovalTest() {
    EXPECT_TRUE(served_.clusters.PutCluster({"search-prod", "search-prod repo=backups", {}}).ok());
    api_.snapshots = {SnapshotNamed("nightly")};
  }

  grpc::Status Delete(const std::vector<std::string>& names,
                      pb::DeleteSnapshotsResponse* response) {
    grpc::ClientContext context;
    pb::DeleteSnapshotsRequest request;
    request.set_cluster("search-prod");
    for (const std::string& name : names) request.add_names(name);
    return snapshots_->DeleteSnapshots(&context, request, response);
  }

  std::vector<std::string> Expired(uint32_t keep) {
    grpc::ClientContext context;
    pb::ListExpiredSnapshotsRequest request;
    request.set_cluster("search-prod");
    request.set_keep(keep);
    pb::ListExpiredSnapshotsResponse response;
    const grpc::Status status = snapshots_->ListExpiredSnapshots(&context, request, &response);
    EXPECT_TRUE(status.ok()) << status.error_message();
    std::vector<std::string> names;
    for (const auto& snapshot : response.snapshots()) names.push_back(snapshot.name());
    return names;
  }

  // A rollout that took `snapshot`. The last one added is the newest.
  void AddRollout(const std::string& id, const std::string& snapshot, rollout::Phase phase,
                  bool new_image_ran, const std::string& undoes = "") {
    rollout::Rollout rollout = TestRollout(id);
    rollout.phase = phase;
    rollout.members[0].node.StartOrdered(new_image_ran);
    auto plan = std::make_shared<rollout::Plan>(*rollout.plan);
    plan->id = PlanId(id);
    plan->snapshot = snapshot;
    if (!undoes.empty()) plan->undo.emplace().rollout = undoes;
    rollout.plan = plan;
    served_.coordinator.Commit(rollout, {});
  }

  Served served_;
  FakeClusterApi& api_ = *served_.cluster_api;
  std::unique_ptr<pb::SnapshotService::Stub> snapshots_ =
      pb::SnapshotService::NewStub(served_.channel);
};

TEST_F(SnapshotRemovalTest, DeletesWhatIsNamed) {
  grpc::ClientContext context, second;
  pb::DeleteSnapshotsRequest request;
  request.set_cluster("search-prod");
  request.add_names("nightly");
  pb::DeleteSnapshotsResponse response;
  ASSERT_TRUE(snapshots_->DeleteSnapshots(&context, request, &response).ok());
  EXPECT_THAT(served_.cluster_api->deleted_snapshots, ElementsAre("nightly"));
  // One that is not there keeps all of them.
  request.add_names("typo");
  const grpc::Status status = snapshots_->DeleteSnapshots(&second, request, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::NOT_FOUND);
  EXPECT_THAT(served_.cluster_api->deleted_snapshots, ElementsAre("nightly"));
}

TEST_F(SnapshotRemovalTest, TheRepositoryOfOneUpgradeGoesWithItsSnapshot) {
  FakeClusterApi& api = *served_.cluster_api;
  rollout::RepositoryView own;
  own.name = "backups-drover-1";
  own.type = "fs";
  own.exists = true;
  own.settings = {{"location", "/snap/drover-1"}};
  api.own_repositories = {own};
  rollout::SnapshotView taken = api.snapshots[0];
  taken.name = "drover-1";
  taken.repository = own.name;
  api.own_snapshots = {{own.name, {taken}}};

  grpc::ClientContext first, second;
  pb::ListSnapshotsRequest list;
  list.set_cluster("search-prod");
  pb::ListSnapshotsResponse listed;
  ASSERT_TRUE(snapshots_->ListSnapshots(&first, list, &listed).ok());
  ASSERT_EQ(listed.snapshots_size(), 2);
  EXPECT_EQ(listed.snapshots(1).repository(), own.name);

  pb::DeleteSnapshotsRequest request;
  request.set_cluster("search-prod");
  request.add_names("drover-1");
  pb::DeleteSnapshotsResponse response;
  ASSERT_TRUE(snapshots_->DeleteSnapshots(&second, request, &response).ok());
  EXPECT_THAT(response.deleted(), ElementsAre("drover-1"));
  EXPECT_THAT(response.unregistered(), ElementsAre(own.name));
  EXPECT_THAT(api.own_repositories, IsEmpty());
}

TEST_F(SnapshotRemovalTest, TheWayBackOfARolloutStays) {
  rollout::Rollout rollout = TestRollout();
  rollout.phase = rollout::Phase::kRolling;
  auto plan = std::make_shared<rollout::Plan>(*rollout.plan);
  plan->snapshot = "nightly";
  rollout.plan = plan;
  served_.coordinator.Commit(rollout, {});
  grpc::ClientContext context;
  pb::DeleteSnapshotsRequest request;
  request.set_cluster("search-prod");
  request.add_names("nightly");
  pb::DeleteSnapshotsResponse response;
  const grpc::Status status = snapshots_->DeleteSnapshots(&context, request, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("needed to roll back rollout"));
  EXPECT_EQ(ReasonOf(status), pb::ERROR_REASON_CLUSTER_BUSY);
  EXPECT_THAT(served_.cluster_api->deleted_snapshots, IsEmpty());
}

TEST_F(SnapshotRemovalTest, ListsWhatMayGo) {
  rollout::SnapshotView old = served_.cluster_api->snapshots[0];
  old.name = "drover-1";
  rollout::SnapshotView young = old;
  young.name = "drover-2";
  young.ended_at = FromUnixMillis(5'000);
  served_.cluster_api->snapshots = {old, young};
  grpc::ClientContext context;
  pb::ListExpiredSnapshotsRequest request;
  request.set_cluster("search-prod");
  request.set_keep(1);
  pb::ListExpiredSnapshotsResponse response;
  ASSERT_TRUE(snapshots_->ListExpiredSnapshots(&context, request, &response).ok());
  ASSERT_EQ(response.snapshots_size(), 1);
  EXPECT_EQ(response.snapshots(0).name(), "drover-1");
}

// Of the cluster's repository, so that each is deleted by its name.
class SeveralSnapshotsTest : public SnapshotRemovalTest {
 protected:
  SeveralSnapshotsTest() {
    api_.own_snapshots["backups"] = {
        SnapshotNamed("drover-4", 4'000), SnapshotNamed("drover-3", 3'000),
        SnapshotNamed("drover-2", 2'000), SnapshotNamed("drover-1", 1'000)};
  }

  std::vector<std::string> Deleted() {
    std::vector<std::string> names;
    for (const auto& event : served_.coordinator.appended) {
      if (event.kind == "snapshot.delete") names.push_back(event.fields.at("snapshot"));
    }
    return names;
  }
};

TEST_F(SeveralSnapshotsTest, WhatStandsForSeveralIsRefused) {
  for (const char* name : {"drover-*", "drover-1,drover-2", "_all", "_current", ""}) {
    pb::DeleteSnapshotsResponse response;
    const grpc::Status status = Delete({"drover-1", name}, &response);
    EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT) << name;
    EXPECT_THAT(status.error_message(), HasSubstr("name each one as drover snapshot ls shows it"));
  }
  EXPECT_THAT(api_.deleted_snapshots, IsEmpty());
}

TEST_F(SeveralSnapshotsTest, OneThatIsGoneAfterALostAnswerIsDeleted) {
  api_.delete_errors = {{"drover-1", Unavailable("no answer in time")},
                        {"drover-2", DeadlineExceeded("no answer in time")},
                        {"drover-3", NotFound("somebody was faster")}};
  api_.lost_answers = {"drover-1", "drover-2", "drover-3"};
  pb::DeleteSnapshotsResponse response;
  const grpc::Status status = Delete({"drover-1", "drover-2", "drover-3"}, &response);
  EXPECT_TRUE(status.ok()) << status.error_message();
  EXPECT_THAT(response.deleted(), ElementsAre("drover-1", "drover-2", "drover-3"));
  EXPECT_THAT(Deleted(), ElementsAre("drover-1", "drover-2", "drover-3"));
}

TEST_F(SeveralSnapshotsTest, AfterALostAnswerTheRepositoryOfOneUpgradeGoesToo) {
  rollout::RepositoryView own;
  own.name = "backups-drover-9";
  own.type = "fs";
  own.exists = true;
  own.settings = {{"location", "/snap/drover-9"}};
  api_.own_repositories = {own};
  api_.own_snapshots[own.name] = {SnapshotNamed("drover-9", 9'000, own.name)};
  api_.delete_errors = {{"drover-9", Unavailable("no answer in time")}};
  api_.lost_answers = {"drover-9"};
  pb::DeleteSnapshotsResponse response;
  const grpc::Status status = Delete({"drover-9"}, &response);
  EXPECT_TRUE(status.ok()) << status.error_message();
  EXPECT_THAT(response.unregistered(), ElementsAre(own.name));
}

TEST_F(SeveralSnapshotsTest, TheOthersAreDeletedWhereOneFails) {
  api_.delete_errors = {{"drover-2", FailedPrecondition("the repository is read-only")},
                        {"drover-3", Unavailable("no answer in time")}};
  pb::DeleteSnapshotsResponse response;
  const grpc::Status status =
      Delete({"drover-1", "drover-2", "drover-3", "drover-4", "drover-1"}, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(),
              AllOf(HasSubstr("deleted 2 of 4 snapshots: drover-1 and drover-4"),
                    HasSubstr("snapshot drover-2: the repository is read-only"),
                    HasSubstr("snapshot drover-3: it still exists")));
  EXPECT_THAT(Deleted(), ElementsAre("drover-1", "drover-4"));
}

TEST_F(SeveralSnapshotsTest, PruneLeavesWhatAnOpenRolloutNeeds) {
  EXPECT_THAT(Expired(1), ElementsAre("drover-3", "drover-2", "drover-1"));
  AddRollout("1", "drover-2", rollout::Phase::kPaused, false);
  EXPECT_THAT(Expired(1), ElementsAre("drover-3", "drover-1"));
}

TEST_F(SeveralSnapshotsTest, PruneLeavesTheLastWayBack) {
  AddRollout("4", "drover-1", rollout::Phase::kSucceeded, true);
  AddRollout("3", "drover-2", rollout::Phase::kSucceeded, true);
  AddRollout("2", "drover-3", rollout::Phase::kFailed, false);
  EXPECT_THAT(Expired(1), ElementsAre("drover-3", "drover-1"));
  // A rollback that came to nothing leaves it the last one.
  AddRollout("1", "drover-2", rollout::Phase::kAborted, true, "3");
  EXPECT_THAT(Expired(1), ElementsAre("drover-3", "drover-1"));
  AddRollout("1", "drover-2", rollout::Phase::kRolledBack, true, "3");
  EXPECT_THAT(Expired(1), ElementsAre("drover-3", "drover-2"));
}

TEST_F(SeveralSnapshotsTest, AnyNumberOfRestartsAfterItChangesNothing) {
  AddRollout("200", "drover-1", rollout::Phase::kSucceeded, true);
  for (int i = 100; i < 200; ++i) {
    AddRollout(std::to_string(i), "drover-4", rollout::Phase::kSucceeded, false);
  }
  EXPECT_THAT(Expired(1), ElementsAre("drover-3", "drover-2"));
}

}  // namespace
}  // namespace drover::api
