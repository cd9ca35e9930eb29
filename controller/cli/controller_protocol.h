// Keeps a command from a controller that is older than it, and would ignore what it does not know.
#ifndef DROVER_CONTROLLER_CLI_CONTROLLER_PROTOCOL_H_
#define DROVER_CONTROLLER_CLI_CONTROLLER_PROTOCOL_H_

#include <functional>

#include "common/base/protocol.h"
#include "controller/cli/session.h"

namespace drover::cli {

inline grpc::Status CheckProtocol(Session& session, const v1::GetControllerResponse& controller) {
  if (CanUseController(controller.protocol())) return grpc::Status::OK;
  return {grpc::StatusCode::FAILED_PRECONDITION,
          "the controller (" + controller.version() + ") is older than this drover (" +
              session.env().version + "): update drover-controller"};
}

inline Exit RunUnlessControllerIsOlder(Session& session,
                                       const std::function<Exit(Session&)>& command) {
  v1::GetControllerResponse controller;
  grpc::Status status =
      session.Call(session.connection().fleet(), &v1::FleetService::Stub::GetController,
                   v1::GetControllerRequest(), controller);
  if (status.ok()) status = CheckProtocol(session, controller);
  // The command reports wrong arguments first, and then an absent controller in its own format.
  if (status.ok() || status.error_code() == grpc::StatusCode::UNAVAILABLE) return command(session);
  return session.Fail(status);
}

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_CONTROLLER_PROTOCOL_H_
