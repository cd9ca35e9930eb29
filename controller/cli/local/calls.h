// Calls to the local controller that the supervisor and the commands share.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_CALLS_H_
#define DROVER_CONTROLLER_CLI_LOCAL_CALLS_H_

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/local_state.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "common/rpc/channel.h"
#include "controller/cli/connection.h"

namespace drover::cli::local {

template <typename Stub, typename Request, typename Response>
StatusOr<Response> Ask(Stub& stub,
                       grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                    Response*),
                       const Request& request, Millis timeout = Millis(30'000)) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  Response response;
  DROVER_RETURN_IF_ERROR(rpc::FromGrpc((stub.*method)(&context, request, &response)));
  return response;
}

// Null unless the controller listens. A gRPC channel that has failed once would back off.
std::unique_ptr<Connection> ConnectIfListening(const LocalState& state);

inline StatusOr<v1::GetControllerResponse> GetLocalController(Connection& connection) {
  return Ask(connection.fleet(), &v1::FleetService::Stub::GetController,
             v1::GetControllerRequest());
}

// NOT_FOUND if the local agent is not enrolled.
StatusOr<v1::Host> GetLocalHost(Connection& connection);

// An unfinished rollout, or a campaign such as a multi-hop upgrade.
struct OpenWork {
  std::string id;
  std::string cluster;
  v1::RolloutKind kind = v1::ROLLOUT_KIND_UNSPECIFIED;
  std::string to_version;
  bool is_campaign = false;
  std::set<std::string> images = {};  // the target images of a rollout
  bool is_repair = false;
  std::optional<uint64_t> paused_at = {};  // the last event of a rollout that is paused
  bool paused_by_failure = false;          // and by nothing else
  bool is_backup = false, is_restore = false;
  uint64_t sequence = 0;  // the last event of a rollout
};

// Campaigns come first.
StatusOr<std::vector<OpenWork>> ListOpenWork(Connection& connection);
// Also if that cannot be listed.
bool IsBusy(Connection& connection, const std::string& cluster);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_CALLS_H_
