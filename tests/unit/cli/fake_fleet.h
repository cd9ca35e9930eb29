// A controller's hosts and what needs attention, as the drover command meets them.
#ifndef DROVER_TESTS_UNIT_CLI_FAKE_FLEET_H_
#define DROVER_TESTS_UNIT_CLI_FAKE_FLEET_H_

#include <atomic>
#include <vector>

#include "common/base/protocol.h"
#include "controller/cli/connection.h"
#include "drover/control/v1/attention.grpc.pb.h"

namespace drover::cli {

class FakeFleet final : public v1::FleetService::Service {
 public:
  v1::ListHostsResponse hosts;
  uint32_t protocol = kProtocol;
  v1::ListExpiredBackupsResponse expired_backups;
  // Without any, `hosts` is the only part.
  std::vector<v1::StreamHostsResponse> host_parts;
  std::vector<v1::StreamClustersResponse> cluster_parts;
  v1::DiscoverClustersResponse discovered;  // the only part, without any of those
  bool brief = false;                       // was asked for
  v1::CreateJoinTokenResponse token;
  std::vector<v1::TailLogResponse> log;
  v1::TailLogRequest log_request;
  std::atomic<int> revoked = 0;
  v1::ListLeftoversRequest leftovers_request;
  v1::ListLeftoversResponse leftovers;
  v1::RemoveLeftoverRequest removal;

  grpc::Status GetController(grpc::ServerContext*, const v1::GetControllerRequest*,
                             v1::GetControllerResponse* response) override {
    response->set_version("0.1.0");
    response->set_protocol(protocol);
    return grpc::Status::OK;
  }
  grpc::Status ListHosts(grpc::ServerContext*, const v1::ListHostsRequest*,
                         v1::ListHostsResponse* response) override {
    *response = hosts;
    return grpc::Status::OK;
  }
  grpc::Status StreamHosts(grpc::ServerContext*, const v1::StreamHostsRequest* request,
                           grpc::ServerWriter<v1::StreamHostsResponse>* writer) override {
    brief = request->brief();
    if (!host_parts.empty()) return WriteAll(host_parts, *writer);
    v1::StreamHostsResponse all;
    *all.mutable_hosts() = hosts.hosts();
    return WriteAll({all}, *writer);
  }
  grpc::Status StreamClusters(grpc::ServerContext*, const v1::StreamClustersRequest*,
                              grpc::ServerWriter<v1::StreamClustersResponse>* writer) override {
    if (!cluster_parts.empty()) return WriteAll(cluster_parts, *writer);
    v1::StreamClustersResponse all;
    *all.mutable_clusters() = discovered.clusters();
    *all.mutable_left_out() = discovered.left_out();
    return WriteAll({all}, *writer);
  }
  grpc::Status GetHost(grpc::ServerContext*, const v1::GetHostRequest* request,
                       v1::GetHostResponse* response) override {
    for (const v1::Host& host : hosts.hosts()) {
      if (host.name() != request->host()) continue;
      *response->mutable_host() = host;
      return grpc::Status::OK;
    }
    return grpc::Status(grpc::StatusCode::NOT_FOUND,
                        "no host `" + request->host() + "`; there is h1, h2");
  }
  grpc::Status CreateJoinToken(grpc::ServerContext*, const v1::CreateJoinTokenRequest* request,
                               v1::CreateJoinTokenResponse* response) override {
    token_ttl = request->ttl().seconds();
    *response = token;
    return grpc::Status::OK;
  }
  grpc::Status RevokeHost(grpc::ServerContext*, const v1::RevokeHostRequest* request,
                          v1::RevokeHostResponse* response) override {
    ++revoked;
    response->mutable_host()->set_name(request->host());
    return grpc::Status::OK;
  }
  grpc::Status ListLeftovers(grpc::ServerContext*, const v1::ListLeftoversRequest* request,
                             v1::ListLeftoversResponse* response) override {
    leftovers_request = *request;
    *response = leftovers;
    return grpc::Status::OK;
  }
  grpc::Status ListExpiredBackups(grpc::ServerContext*, const v1::ListExpiredBackupsRequest*,
                                  v1::ListExpiredBackupsResponse* response) override {
    *response = expired_backups;
    return grpc::Status::OK;
  }
  grpc::Status RemoveLeftover(grpc::ServerContext*, const v1::RemoveLeftoverRequest* request,
                              v1::RemoveLeftoverResponse*) override {
    removal = *request;
    return grpc::Status::OK;
  }
  grpc::Status TailLog(grpc::ServerContext*, const v1::TailLogRequest* request,
                       grpc::ServerWriter<v1::TailLogResponse>* writer) override {
    log_request = *request;
    for (const v1::TailLogResponse& part : log) writer->Write(part);
    return grpc::Status::OK;
  }

  std::atomic<int64_t> token_ttl = 0;

 private:
  template <typename Part>
  static grpc::Status WriteAll(const std::vector<Part>& parts, grpc::ServerWriter<Part>& writer) {
    for (const Part& part : parts) writer.Write(part);
    return grpc::Status::OK;
  }
};

class FakeAttention final : public v1::AttentionService::Service {
 public:
  v1::GetAttentionResponse list;

  grpc::Status GetAttention(grpc::ServerContext*, const v1::GetAttentionRequest*,
                            v1::GetAttentionResponse* response) override {
    *response = list;
    return grpc::Status::OK;
  }
};

}  // namespace drover::cli

#endif  // DROVER_TESTS_UNIT_CLI_FAKE_FLEET_H_
