// Passes a control call on as bytes, together with what its connection proves about the caller.
// Only the leader admits callers, so a revocation holds on every controller.
#ifndef DROVER_CONTROLLER_LIFECYCLE_RELAY_H_
#define DROVER_CONTROLLER_LIFECYCLE_RELAY_H_

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>

namespace drover::lifecycle {

// For calls with one request. Never repeats one. If `when_lost` is not empty, it replaces the text
// of a connection failure.
grpc::ServerGenericBidiReactor* RelayCall(grpc::GenericCallbackServerContext* context,
                                          const std::string& origin,
                                          std::shared_ptr<grpc::Channel> channel,
                                          std::string when_lost);

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_RELAY_H_
