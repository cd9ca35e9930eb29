// Who may call which control service (protocol.md, "Enrolment and identity"): deny by default.
#ifndef DROVER_CONTROLLER_API_SERVER_AUTHORIZE_H_
#define DROVER_CONTROLLER_API_SERVER_AUTHORIZE_H_

#include <grpcpp/grpcpp.h>

#include <map>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "controller/fleet/operator_admin.h"

namespace drover::api {

// Each role may do what the ones before it may. kNobody is for what no role may call.
enum class Role { kViewer = 1, kOperator = 2, kAdmin = 3, kNobody = 4 };

std::string Name(Role role);  // "viewer"

struct Caller {
  Role role = Role::kViewer;
  std::string name;         // for records: "alice", "alice by web"
  std::string person = {};  // "alice", where another operator's program asks for her; else empty
  // Only if the caller acts in its own name, and not over the local socket.
  std::optional<fleet::OperatorCertificate> certificate = {};

  const std::string& Person() const { return person.empty() ? name : person; }
};

// RPC → the least role, from Rpcs(). Keys are "RolloutService/StartRollout".
const std::map<std::string, Role>& RequiredRoles();

// The operator that a certificate's URI SAN names: spiffe://<fleet>/{viewer,operator,admin}/<name>.
// PERMISSION_DENIED where it is another fleet's, an agent's or no such URI.
StatusOr<Caller> CallerOfUri(const std::string& fleet, const std::string& uri);

// Whoever `drover-as: operator/alice` in a call's metadata names, as `by` asks in her name: the
// page does for the people who signed in there. PERMISSION_DENIED where that role is above the
// caller's.
StatusOr<Caller> CallerAs(const std::string& as, const Caller& by);

// Calls over the unix socket are admin's: the socket's owner and group decide who can open it. Any
// other caller is who its verified certificate says, as long as `operators` admit it.
// UNAUTHENTICATED where it showed none. Does not block. `relayed` is for a server that only the
// relay of its own process can reach.
StatusOr<Caller> IdentifyCaller(const std::string& fleet, fleet::OperatorAdmin& operators,
                                const grpc::CallbackServerContext& context, bool relayed = false);

// What a connection proves about its caller: a word for the Unix socket, the verified certificate
// in PEM, or nothing.
std::string OriginOf(const grpc::CallbackServerContext& context);
// The origin that a relay has passed on as kOriginKey. Anyone can send that metadata, so read it
// only from a controller.
std::string RelayedOriginOf(const grpc::CallbackServerContext& context);
inline constexpr char kOriginKey[] = "drover-origin-bin";

// PERMISSION_DENIED where the caller's role is below the RPC's, or the RPC is not in the table.
Status Authorize(const Caller& caller, const std::string& rpc);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SERVER_AUTHORIZE_H_
