// A controller that answers what a test tells it to, behind real gRPC on a unix socket.
#ifndef DROVER_TESTS_UNIT_CLI_FAKE_CONTROL_H_
#define DROVER_TESTS_UNIT_CLI_FAKE_CONTROL_H_

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "controller/cli/app.h"
#include "controller/cli/connection.h"
#include "tests/unit/cli/fake_campaigns.h"
#include "tests/unit/cli/fake_fleet.h"

namespace drover::cli {

inline bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

template <typename Request, typename Response>
using Answer = std::function<grpc::Status(const Request&, Response&)>;
template <typename Request, typename Response>
using Stream = std::function<grpc::Status(grpc::ServerContext*, const Request&,
                                          grpc::ServerWriter<Response>*)>;

// Counts each call; calls without an answer are UNIMPLEMENTED, as from a real server.
class FakeRollouts final : public v1::RolloutService::Service {
 public:
  std::atomic<int> calls = 0;
  Answer<v1::CreatePlanRequest, v1::CreatePlanResponse> create_plan;
  Answer<v1::GetPlanRequest, v1::GetPlanResponse> get_plan;
  Answer<v1::StartRolloutRequest, v1::StartRolloutResponse> start;
  Answer<v1::GetRolloutRequest, v1::GetRolloutResponse> get;
  Answer<v1::ListRolloutsRequest, v1::ListRolloutsResponse> list;
  Answer<v1::ResumeRolloutRequest, v1::ResumeRolloutResponse> resume;
  Answer<v1::AbortRolloutRequest, v1::AbortRolloutResponse> abort;
  Answer<v1::ApproveRolloutRequest, v1::ApproveRolloutResponse> approve;
  Answer<v1::RollBackRolloutRequest, v1::RollBackRolloutResponse> roll_back;
  Stream<v1::WatchRolloutRequest, v1::WatchRolloutResponse> watch;

  grpc::Status RollBackRollout(grpc::ServerContext*, const v1::RollBackRolloutRequest* request,
                               v1::RollBackRolloutResponse* response) override {
    return Give(roll_back, *request, *response);
  }
  grpc::Status CreatePlan(grpc::ServerContext*, const v1::CreatePlanRequest* request,
                          v1::CreatePlanResponse* response) override {
    return Give(create_plan, *request, *response);
  }
  grpc::Status GetPlan(grpc::ServerContext*, const v1::GetPlanRequest* request,
                       v1::GetPlanResponse* response) override {
    return Give(get_plan, *request, *response);
  }
  grpc::Status StartRollout(grpc::ServerContext*, const v1::StartRolloutRequest* request,
                            v1::StartRolloutResponse* response) override {
    return Give(start, *request, *response);
  }
  grpc::Status GetRollout(grpc::ServerContext*, const v1::GetRolloutRequest* request,
                          v1::GetRolloutResponse* response) override {
    return Give(get, *request, *response);
  }
  grpc::Status ListRollouts(grpc::ServerContext*, const v1::ListRolloutsRequest* request,
                            v1::ListRolloutsResponse* response) override {
    return Give(list, *request, *response);
  }
  grpc::Status ResumeRollout(grpc::ServerContext*, const v1::ResumeRolloutRequest* request,
                             v1::ResumeRolloutResponse* response) override {
    return Give(resume, *request, *response);
  }
  grpc::Status AbortRollout(grpc::ServerContext*, const v1::AbortRolloutRequest* request,
                            v1::AbortRolloutResponse* response) override {
    return Give(abort, *request, *response);
  }
  grpc::Status ApproveRollout(grpc::ServerContext*, const v1::ApproveRolloutRequest* request,
                              v1::ApproveRolloutResponse* response) override {
    return Give(approve, *request, *response);
  }
  grpc::Status WatchRollout(grpc::ServerContext* context, const v1::WatchRolloutRequest* request,
                            grpc::ServerWriter<v1::WatchRolloutResponse>* writer) override {
    ++calls;
    if (!watch) return grpc::Status(grpc::StatusCode::UNIMPLEMENTED, "not told");
    return watch(context, *request, writer);
  }

 private:
  template <typename Request, typename Response>
  grpc::Status Give(const Answer<Request, Response>& answer, const Request& request,
                    Response& response) {
    ++calls;
    if (!answer) return grpc::Status(grpc::StatusCode::UNIMPLEMENTED, "not told");
    return answer(request, response);
  }
};

class FakeClusters final : public v1::ClusterService::Service {
 public:
  v1::ListClustersResponse clusters;
  v1::CheckClusterResponse checks;
  v1::ListChecksResponse definitions;
  grpc::Status apply_status, validate_status;
  v1::ListVersionsResponse versions;
  v1::ApplyClusterRequest applied;
  v1::CheckClusterRequest checked;
  std::vector<std::string> removed;
  v1::ListClustersRequest listed;
  grpc::Status list_status;
  v1::CheckClustersRequest several;
  std::vector<v1::CheckClustersResponse> outlooks;
  grpc::Status several_status;
  // As FakeSnapshots has it.
  std::function<void()> then_hang;

  grpc::Status GetCluster(grpc::ServerContext*, const v1::GetClusterRequest* request,
                          v1::GetClusterResponse* response) override {
    for (const v1::Cluster& cluster : clusters.clusters()) {
      if (cluster.name() != request->name()) continue;
      *response->mutable_cluster() = cluster;
      return grpc::Status::OK;
    }
    return grpc::Status(grpc::StatusCode::NOT_FOUND, "there is no cluster " + request->name());
  }
  grpc::Status RemoveCluster(grpc::ServerContext*, const v1::RemoveClusterRequest* request,
                             v1::RemoveClusterResponse*) override {
    removed.push_back(request->name());
    return grpc::Status::OK;
  }

  grpc::Status ListClusters(grpc::ServerContext*, const v1::ListClustersRequest* request,
                            v1::ListClustersResponse* response) override {
    listed = *request;
    *response = clusters;
    return list_status;
  }
  grpc::Status CheckClusters(grpc::ServerContext* context, const v1::CheckClustersRequest* request,
                             grpc::ServerWriter<v1::CheckClustersResponse>* writer) override {
    several = *request;
    for (const v1::CheckClustersResponse& message : outlooks) writer->Write(message);
    if (!then_hang) return several_status;
    then_hang();
    while (!context->IsCancelled()) std::this_thread::yield();
    return grpc::Status::CANCELLED;
  }
  grpc::Status CheckCluster(grpc::ServerContext*, const v1::CheckClusterRequest* request,
                            v1::CheckClusterResponse* response) override {
    checked = *request;
    *response = checks;
    return grpc::Status::OK;
  }
  grpc::Status ListChecks(grpc::ServerContext*, const v1::ListChecksRequest*,
                          v1::ListChecksResponse* response) override {
    *response = definitions;
    return grpc::Status::OK;
  }
  // A file holds the name of its cluster, or "bad".
  grpc::Status ValidateCluster(grpc::ServerContext*, const v1::ValidateClusterRequest* request,
                               v1::ValidateClusterResponse* response) override {
    const v1::ApplyClusterRequest& file = request->request();
    if (file.file() == "bad") return {grpc::StatusCode::INVALID_ARGUMENT, file.file_name()};
    response->mutable_result()->set_created(true);
    response->mutable_result()->mutable_cluster()->set_name(file.file());
    return validate_status;
  }
  grpc::Status ListVersions(grpc::ServerContext*, const v1::ListVersionsRequest*,
                            v1::ListVersionsResponse* response) override {
    *response = versions;
    return grpc::Status::OK;
  }
  grpc::Status ApplyCluster(grpc::ServerContext*, const v1::ApplyClusterRequest* request,
                            v1::ApplyClusterResponse* response) override {
    applied = *request;
    response->set_created(true);
    response->mutable_cluster()->set_name("search-prod");
    return apply_status;
  }
};

class FakeIndexes final : public v1::IndexService::Service {
 public:
  Answer<v1::ListIndexesRequest, v1::ListIndexesResponse> list;
  Stream<v1::ReindexIndexesRequest, v1::ReindexIndexesResponse> reindex;

  grpc::Status ListIndexes(grpc::ServerContext*, const v1::ListIndexesRequest* request,
                           v1::ListIndexesResponse* response) override {
    return list(*request, *response);
  }
  grpc::Status ReindexIndexes(grpc::ServerContext* context,
                              const v1::ReindexIndexesRequest* request,
                              grpc::ServerWriter<v1::ReindexIndexesResponse>* writer) override {
    return reindex(context, *request, writer);
  }
};

class FakeSnapshots final : public v1::SnapshotService::Service {
 public:
  std::vector<v1::Snapshot> progress;
  grpc::Status create_status;
  // Where set, runs once a stream has written all, which then stays open until it is cancelled.
  std::function<void()> then_hang;
  v1::VerifyRepositoryResponse verified;

  grpc::Status CreateSnapshot(grpc::ServerContext* context, const v1::CreateSnapshotRequest*,
                              grpc::ServerWriter<v1::CreateSnapshotResponse>* writer) override {
    for (const v1::Snapshot& snapshot : progress) {
      v1::CreateSnapshotResponse response;
      *response.mutable_snapshot() = snapshot;
      writer->Write(response);
    }
    return End(context, create_status);
  }
  grpc::Status VerifyRepository(grpc::ServerContext*, const v1::VerifyRepositoryRequest*,
                                v1::VerifyRepositoryResponse* response) override {
    *response = verified;
    return grpc::Status::OK;
  }

  v1::PrepareRepositoryRequest preparing;
  v1::PrepareRepositoryResponse prepared;
  grpc::Status PrepareRepository(grpc::ServerContext*, const v1::PrepareRepositoryRequest* request,
                                 v1::PrepareRepositoryResponse* response) override {
    preparing = *request;
    *response = prepared;
    return grpc::Status::OK;
  }

  v1::PlanRestoreResponse restore_plan;
  grpc::Status plan_status, restore_status;
  std::vector<v1::RestoreProgress> steps;  // of a restore or a proof
  std::optional<v1::RestoreSnapshotRequest> restored;
  v1::ListExpiredSnapshotsRequest expired_request;
  v1::ListExpiredSnapshotsResponse expired;
  v1::DeleteSnapshotsRequest deleted;

  grpc::Status PlanRestore(grpc::ServerContext*, const v1::PlanRestoreRequest*,
                           v1::PlanRestoreResponse* response) override {
    *response = restore_plan;
    return plan_status;
  }
  grpc::Status RestoreSnapshot(grpc::ServerContext* context,
                               const v1::RestoreSnapshotRequest* request,
                               grpc::ServerWriter<v1::RestoreSnapshotResponse>* writer) override {
    restored = *request;
    for (const v1::RestoreProgress& step : steps) {
      v1::RestoreSnapshotResponse response;
      *response.mutable_progress() = step;
      writer->Write(response);
    }
    return End(context, restore_status);
  }
  grpc::Status ProveSnapshot(grpc::ServerContext* context, const v1::ProveSnapshotRequest*,
                             grpc::ServerWriter<v1::ProveSnapshotResponse>* writer) override {
    for (const v1::RestoreProgress& step : steps) {
      v1::ProveSnapshotResponse response;
      *response.mutable_progress() = step;
      writer->Write(response);
    }
    return End(context, restore_status);
  }
  grpc::Status ListExpiredSnapshots(grpc::ServerContext*,
                                    const v1::ListExpiredSnapshotsRequest* request,
                                    v1::ListExpiredSnapshotsResponse* response) override {
    expired_request = *request;
    *response = expired;
    return grpc::Status::OK;
  }
  grpc::Status DeleteSnapshots(grpc::ServerContext*, const v1::DeleteSnapshotsRequest* request,
                               v1::DeleteSnapshotsResponse* response) override {
    deleted = *request;
    *response->mutable_deleted() = request->names();
    return grpc::Status::OK;
  }

 private:
  grpc::Status End(grpc::ServerContext* context, const grpc::Status& status) {
    if (!then_hang) return status;
    then_hang();
    while (!context->IsCancelled()) std::this_thread::yield();
    return grpc::Status::CANCELLED;
  }
};

class FakeRehearsals final : public v1::RehearsalService::Service {
 public:
  v1::RehearseRequest asked;
  std::vector<v1::RehearseResponse> steps;
  grpc::Status status;

  grpc::Status Rehearse(grpc::ServerContext*, const v1::RehearseRequest* request,
                        grpc::ServerWriter<v1::RehearseResponse>* writer) override {
    asked = *request;
    for (const v1::RehearseResponse& step : steps) writer->Write(step);
    return status;
  }
};

class FakeEvents final : public v1::EventService::Service {
 public:
  Answer<v1::ListEventsRequest, v1::ListEventsResponse> list;
  Stream<v1::WatchEventsRequest, v1::WatchEventsResponse> watch;

  grpc::Status ListEvents(grpc::ServerContext*, const v1::ListEventsRequest* request,
                          v1::ListEventsResponse* response) override {
    return list(*request, *response);
  }
  grpc::Status WatchEvents(grpc::ServerContext* context, const v1::WatchEventsRequest* request,
                           grpc::ServerWriter<v1::WatchEventsResponse>* writer) override {
    return watch(context, *request, writer);
  }
};

// A status that carries `detail` as the control API does.
grpc::Status WithDetail(grpc::StatusCode code, const std::string& message,
                        const v1::ErrorDetail& detail);

struct Result {
  Exit exit;
  std::string out;
  std::string err;
};

// Runs `drover` in this process against the fakes, in a folder of its own. Without a terminal,
// until a test says otherwise.
class CliTest : public testing::Test {
 protected:
  CliTest();
  ~CliTest() override;

  void StartServer();
  void StopServer();
  // The socket is chosen by DROVER_ADDRESS.
  Result Run(const std::vector<std::string>& arguments);
  std::string Path(const std::string& name) const { return folder_ + "/" + name; }

  FakeRollouts rollouts_;
  FakeCampaigns campaigns_;
  FakeAttention attention_;
  FakeFleet fleet_;
  FakeClusters clusters_;
  FakeIndexes indexes_;
  FakeSnapshots snapshots_;
  FakeRehearsals rehearsals_;
  FakeEvents events_;
  SystemClock clock_;
  Interrupts interrupts_;
  std::istringstream in_;
  std::map<std::string, std::string> variables_;
  Environment env_{};

 private:
  std::string folder_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace drover::cli

#endif  // DROVER_TESTS_UNIT_CLI_FAKE_CONTROL_H_
