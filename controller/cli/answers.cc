#include "controller/cli/answers.h"

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

namespace drover::cli {
namespace {

using Fleet = v1::FleetService::Stub;

void SetDeadline(grpc::ClientContext& context, Millis timeout) {
  context.set_deadline(std::chrono::system_clock::now() + timeout);
}

template <typename Request, typename Part>
grpc::Status ReadAll(Fleet& fleet,
                     std::unique_ptr<grpc::ClientReader<Part>> (Fleet::*method)(
                         grpc::ClientContext*, const Request&),
                     const Request& request, Millis timeout,
                     const std::function<void(Part&)>& take) {
  grpc::ClientContext context;
  SetDeadline(context, timeout);
  const auto reader = (fleet.*method)(&context, request);
  Part part;
  while (reader->Read(&part)) take(part);
  return reader->Finish();
}

template <typename Items>
void MoveTo(Items& all, Items& some) {
  for (auto& one : some) *all.Add() = std::move(one);
}

}  // namespace

grpc::Status AllHosts(Connection& connection, Millis timeout, bool brief,
                      v1::ListHostsResponse& all) {
  v1::StreamHostsRequest request;
  request.set_brief(brief);
  return ReadAll<v1::StreamHostsRequest, v1::StreamHostsResponse>(
      connection.fleet(), &Fleet::StreamHosts, request, timeout,
      [&all](auto& part) { MoveTo(*all.mutable_hosts(), *part.mutable_hosts()); });
}

grpc::Status AllClusters(Connection& connection, Millis timeout, v1::DiscoverClustersResponse& all,
                         const std::string& name, const v1::DiscoveryLogin* login) {
  v1::StreamClustersRequest request;
  request.set_name(name);
  if (login != nullptr) *request.mutable_login() = *login;
  return ReadAll<v1::StreamClustersRequest, v1::StreamClustersResponse>(
      connection.fleet(), &Fleet::StreamClusters, request, timeout, [&all](auto& part) {
        MoveTo(*all.mutable_clusters(), *part.mutable_clusters());
        MoveTo(*all.mutable_left_out(), *part.mutable_left_out());
      });
}

}  // namespace drover::cli
