#include "controller/api/server/service.h"

#include <google/protobuf/descriptor.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>

#include <cstdlib>

#include "common/base/log.h"
#include "controller/api/server/rpcs.h"
#include "controller/api/server/stream.h"
#include "controller/api/server/unary.h"

namespace drover::api {
namespace {

using grpc::ByteBuffer;
using ProtoTraits = grpc::SerializationTraits<Handler::Proto>;

// The compiler cannot compare a handler with its RPC's declaration in the .proto file.
void AbortUnlessDeclared(const Rpc& rpc, const Handler& handler) {
  std::string name = rpc.path + 1;
  name[name.find('/')] = '.';
  const auto* const method =
      handler.request->GetDescriptor()->file()->pool()->FindMethodByName(name);
  if (method != nullptr && method->input_type() == handler.request->GetDescriptor() &&
      method->output_type() == handler.response->GetDescriptor() &&
      method->server_streaming() == static_cast<bool>(handler.open)) {
    return;
  }
  LogError("api", "the handler of " + name + " does not match its declaration");
  std::abort();
}

}  // namespace

// The same calls as in the WithRawCallbackMethod classes that gRPC generates.
void Service::AddRpcs(Desk& desk, const std::string& name) {
  namespace internal = grpc::internal;
  int index = 0;
  for (const Rpc& row : Rpcs()) {
    const std::string rpc = row.name;
    if (!rpc.starts_with(name + "/")) continue;
    // Workers may outlast a call, and keep the handler alive.
    const auto handler = std::make_shared<const Handler>((this->*row.handler)());
    AbortUnlessDeclared(row, *handler);
    const auto unary = [&desk, rpc, handler](grpc::CallbackServerContext* context,
                                             const ByteBuffer* request, ByteBuffer* response) {
      return AnswerUnary(desk, *context, rpc, handler, *request, response);
    };
    const auto streaming = [&desk, rpc, handler](grpc::CallbackServerContext* context,
                                                 const ByteBuffer* request) {
      return Stream::Answer(desk, *context, rpc, handler, *request);
    };
    const auto type =
        handler->open ? internal::RpcMethod::SERVER_STREAMING : internal::RpcMethod::NORMAL_RPC;
    AddMethod(new internal::RpcServiceMethod(row.path, type, nullptr));
    if (handler->open) {
      MarkMethodRawCallback(
          index++, new internal::CallbackServerStreamingHandler<ByteBuffer, ByteBuffer>(streaming));
    } else {
      MarkMethodRawCallback(index++,
                            new internal::CallbackUnaryHandler<ByteBuffer, ByteBuffer>(unary));
    }
  }
}

StatusOr<AdmittedCall> AdmitCall(Desk& desk, const grpc::CallbackServerContext& context,
                                 const std::string& rpc, const Handler& handler,
                                 const ByteBuffer& request) {
  DROVER_ASSIGN_OR_RETURN(Caller caller, desk.Admit(context, rpc));
  std::shared_ptr<Handler::Proto> message(handler.request->New());
  ByteBuffer bytes = request;  // parsing consumes it
  if (!ProtoTraits::Deserialize(&bytes, message.get()).ok()) {
    return InvalidArgument("the request is not a valid " + std::string(message->GetTypeName()));
  }
  return AdmittedCall{std::move(caller), std::move(message)};
}

grpc::Status ToBytes(const Handler::Proto& message, ByteBuffer* bytes) {
  bool own_buffer = false;
  return ProtoTraits::Serialize(message, bytes, &own_buffer);
}

}  // namespace drover::api
