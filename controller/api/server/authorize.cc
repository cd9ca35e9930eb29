#include "controller/api/server/authorize.h"

#include <grpc/grpc_security_constants.h>

#include "common/base/person_name.h"
#include "common/crypto/crypto.h"
#include "common/crypto/renewal.h"
#include "common/rpc/channel.h"
#include "controller/api/server/rpcs.h"

namespace drover::api {
namespace {

constexpr char kLocalOrigin[] = "local";

// Empty where the caller did not send it.
std::string Metadata(const grpc::CallbackServerContext& context, const char* key) {
  const auto& metadata = context.client_metadata();
  const auto found = metadata.find(key);
  return found == metadata.end() ? "" : std::string(found->second.data(), found->second.size());
}

// The user whom a local caller says it is; a label for records, never a reason to allow anything.
std::string LocalName(const grpc::CallbackServerContext& context) {
  std::string name;
  for (const char c : Metadata(context, "drover-user")) {
    if (name.size() == kLongestPersonName) break;
    if (FitsPersonName(c)) name += c;
  }
  return name.empty() ? "local" : name;
}

std::optional<Role> RoleNamed(const std::string& word) {
  for (const Role role : {Role::kViewer, Role::kOperator, Role::kAdmin}) {
    if (word == Name(role)) return role;
  }
  return std::nullopt;
}

}  // namespace

std::string Name(Role role) {
  switch (role) {
    case Role::kViewer:
      return "viewer";
    case Role::kOperator:
      return "operator";
    case Role::kAdmin:
      return "admin";
    case Role::kNobody:
      return "nobody";
  }
  return "nobody";
}

const std::map<std::string, Role>& RequiredRoles() {
  static const std::map<std::string, Role> roles = [] {
    std::map<std::string, Role> all;
    for (const Rpc& rpc : Rpcs()) all.emplace(rpc.name, rpc.role);
    return all;
  }();
  return roles;
}

StatusOr<Caller> CallerOfUri(const std::string& fleet, const std::string& uri) {
  const std::string prefix = "spiffe://" + fleet + "/";
  const Status refused =
      PermissionDenied("the certificate's identity '" + uri + "' is not an operator of fleet '" +
                       fleet + "': expected " + prefix + "{viewer,operator,admin}/<name>");
  if (fleet.empty() || uri.compare(0, prefix.size(), prefix) != 0) return refused;
  const std::string rest = uri.substr(prefix.size());
  const size_t slash = rest.find('/');
  if (slash == std::string::npos || slash + 1 == rest.size()) return refused;
  const std::string name = rest.substr(slash + 1);
  const std::optional<Role> role = RoleNamed(rest.substr(0, slash));
  if (!role || name.find('/') != std::string::npos) return refused;
  return Caller{*role, name};
}

StatusOr<Caller> CallerAs(const std::string& as, const Caller& by) {
  const size_t slash = as.find('/');
  const std::optional<Role> role = RoleNamed(as.substr(0, slash));
  const std::string person = slash == std::string::npos ? "" : DecodeUserName(as.substr(slash + 1));
  if (!role || person.empty()) {
    return InvalidArgument(
        "drover-as is invalid: expected {viewer,operator,admin}/NAME, with NAME percent-encoded "
        "except for letters, digits and ._-@");
  }
  if (*role > by.role) {
    return PermissionDenied(by.name + " has the role " + Name(by.role) + " and cannot act for " +
                            person + " as " + Name(*role));
  }
  return Caller{*role, person + " by " + by.name, person};
}

namespace {

// PEM of what the caller showed; empty where it is not known.
std::string OwnCertificate(const grpc::AuthContext& auth) {
  const auto values = auth.FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  return values.size() == 1 ? std::string(values[0].data(), values[0].size()) : "";
}

StatusOr<Caller> ByCertificate(const std::string& fleet, fleet::OperatorAdmin& operators,
                               const std::string& pem) {
  const auto certificate = crypto::ReadCertificate(pem);
  // Our certificates carry one URI; with two the caller could choose who it is.
  if (!certificate.ok() || certificate->uris.size() != 1) {
    return Unauthenticated(
        "no client certificate was presented: use an operator's certificate, or the unix socket on "
        "the controller's machine");
  }
  DROVER_ASSIGN_OR_RETURN(Caller caller, CallerOfUri(fleet, certificate->uris.front()));
  caller.certificate = fleet::OperatorCertificate{crypto::OriginalSerial(*certificate),
                                                  certificate->not_before, certificate->not_after};
  DROVER_RETURN_IF_ERROR(operators.Admit(caller.name, *caller.certificate));
  return caller;
}

}  // namespace

std::string OriginOf(const grpc::CallbackServerContext& context) {
  if (rpc::IsLocalPeer(context.peer())) return kLocalOrigin;
  const auto auth = context.auth_context();
  return auth && auth->IsPeerAuthenticated() ? OwnCertificate(*auth) : "";
}

std::string RelayedOriginOf(const grpc::CallbackServerContext& context) {
  return Metadata(context, kOriginKey);
}

StatusOr<Caller> IdentifyCaller(const std::string& fleet, fleet::OperatorAdmin& operators,
                                const grpc::CallbackServerContext& context, bool relayed) {
  Caller caller{Role::kAdmin, LocalName(context)};
  const std::string origin = relayed ? RelayedOriginOf(context) : OriginOf(context);
  if (origin != kLocalOrigin) {
    DROVER_ASSIGN_OR_RETURN(caller, ByCertificate(fleet, operators, origin));
  }
  const std::string as = Metadata(context, "drover-as");
  if (as.empty()) return caller;
  DROVER_ASSIGN_OR_RETURN(caller, CallerAs(as, caller));
  DROVER_RETURN_IF_ERROR(operators.AdmitPerson(caller.person));
  return caller;
}

Status Authorize(const Caller& caller, const std::string& rpc) {
  const auto found = RequiredRoles().find(rpc);
  const Role needed = found == RequiredRoles().end() ? Role::kNobody : found->second;
  if (caller.role >= needed && caller.role < Role::kNobody) return OkStatus();
  if (needed == Role::kNobody) return PermissionDenied(rpc + ": no role may call it");
  return PermissionDenied(rpc + " needs the role " + Name(needed) + "; " + caller.name +
                          " has the role " + Name(caller.role));
}

}  // namespace drover::api
