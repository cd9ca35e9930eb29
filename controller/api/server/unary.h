// A unary handler whose work is done by a worker thread.
#ifndef DROVER_CONTROLLER_API_SERVER_UNARY_H_
#define DROVER_CONTROLLER_API_SERVER_UNARY_H_

#include <memory>
#include <string>

#include "common/rpc/channel.h"
#include "controller/api/server/service.h"

namespace drover::api {

// `work` is grpc::Status(const Caller&, const Request&, Response*).
template <typename Request, typename Response, typename Work>
Handler Unary(Work work) {
  return {.request = &Request::default_instance(),
          .response = &Response::default_instance(),
          .answer = [work](const Caller& caller, const Handler::Proto& request,
                           Handler::Proto* response) -> grpc::Status {
            return work(caller, static_cast<const Request&>(request),
                        static_cast<Response*>(response));
          }};
}

// Admits the caller, then runs the handler on a worker. The reactor deletes itself.
grpc::ServerUnaryReactor* AnswerUnary(Desk& desk, const grpc::CallbackServerContext& context,
                                      const std::string& rpc,
                                      const std::shared_ptr<const Handler>& handler,
                                      const grpc::ByteBuffer& request, grpc::ByteBuffer* response);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SERVER_UNARY_H_
