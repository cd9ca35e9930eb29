// The base of the control services. gRPC sees only bytes, so that its templates and the reactors
// are compiled once, and not once for each RPC.
#ifndef DROVER_CONTROLLER_API_SERVER_SERVICE_H_
#define DROVER_CONTROLLER_API_SERVER_SERVICE_H_

#include <google/protobuf/message.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/service_type.h>

#include <functional>
#include <memory>
#include <string>

#include "common/base/status.h"
#include "controller/api/server/desk.h"
#include "controller/jobs/source.h"

namespace drover::api {

class Stream;

// What answers one RPC. Unary() and Streaming() make one from a typed function. Both functions run
// on a worker, after the caller was admitted, and may block.
struct Handler {
  using Proto = google::protobuf::Message;

  // Default instances.
  const Proto* request = nullptr;
  const Proto* response = nullptr;
  // Exactly one is set.
  std::function<grpc::Status(const Caller&, const Proto& request, Proto* response)> answer = {};
  std::function<StatusOr<std::unique_ptr<jobs::AnySource>>(const Caller&, const Proto& request,
                                                           const std::shared_ptr<Stream>&)>
      open = {};
};

class Service : public grpc::Service {
 public:
  // Serves the rows of Rpcs() that belong to the service `name`, which must be this object's class.
  // Call it once, before a server starts. `desk` outlives the servers.
  void AddRpcs(Desk& desk, const std::string& name);
};

// A call whose caller is known and whose request is parsed.
struct AdmittedCall {
  Caller caller;
  std::shared_ptr<const Handler::Proto> request;
};
StatusOr<AdmittedCall> AdmitCall(Desk& desk, const grpc::CallbackServerContext& context,
                                 const std::string& rpc, const Handler& handler,
                                 const grpc::ByteBuffer& request);

grpc::Status ToBytes(const Handler::Proto& message, grpc::ByteBuffer* bytes);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SERVER_SERVICE_H_
