#include "agent/session/join.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>
#include <vector>

#include "agent/session/failure.h"
#include "common/base/files.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "common/crypto/join_token.h"
#include "common/rpc/limits.h"
#include "drover/agent/v1/gateway.grpc.pb.h"

namespace drover::agent {
namespace {

constexpr char kNewToken[] = "create a new token on the controller (drover token create)";
constexpr Millis kTimeoutOfOneInList{5'000};

StatusOr<std::string> CompleteAddress(const std::string& text) {
  const Status wrong = InvalidArgument("\"" + text +
                                       "\" is not an address: expected HOST:PORT, such as "
                                       "controller.example.org:7441 or [2001:db8::1]:7441");
  const size_t bracket = text.rfind(']');
  const size_t colon = text.find(':', bracket == std::string::npos ? 0 : bracket);
  const std::string host = text.substr(0, colon);
  if (host.empty() || text.find_first_of(" /") != std::string::npos) return wrong;
  if (colon == std::string::npos) return text + ":" + std::to_string(rpc::kDefaultPort);
  const std::string port = text.substr(colon + 1);
  const bool digits = port.find_first_not_of("0123456789") == std::string::npos;
  if (port.empty() || port.size() > 5 || !digits || std::stoi(port) > 65535) return wrong;
  return text;
}

StatusOr<std::string> CompleteAddresses(const std::string& text) {
  std::vector<std::string> addresses = SplitList(text);
  if (addresses.size() < 2) return CompleteAddress(text);
  for (std::string& address : addresses) {
    DROVER_ASSIGN_OR_RETURN(address, CompleteAddress(address));
  }
  return Joined(addresses, ",");
}

// Every controller shows the CA, so the first that answers will do.
StatusOr<std::string> FetchAuthority(const std::string& addresses, const std::string& digest,
                                     const JoinNetwork& network) {
  const std::vector<std::string> each = SplitList(addresses);
  Status failure;
  for (const std::string& address : each) {
    auto authority = network.fetch_authority(
        address, digest, each.size() > 1 ? kTimeoutOfOneInList : rpc::kHandshakeTimeout);
    if (authority.ok()) return authority;
    if (failure.code() != StatusCode::kUnauthenticated) failure = authority.status();
  }
  return failure;
}

bool ShareAnAddress(const HostIdentity& one, const HostIdentity& other) {
  const std::vector<std::string> known = SplitList(one.Addresses());
  return std::ranges::find_first_of(known, SplitList(other.Addresses())) != known.end();
}

// The token may be good for one use, so whatever can fail on this host is tried before it is used.
Status PrepareFolder(const std::string& folder) {
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
    return MakeStatus(StatusCode::kUnavailable,
                      "cannot create the state directory " + folder + ": " + std::strerror(errno));
  }
  if (::access(folder.c_str(), W_OK | X_OK) != 0) {
    return MakeStatus(StatusCode::kUnavailable, "cannot write to the state directory " + folder +
                                                    ": " + std::strerror(errno) +
                                                    "; run this as root");
  }
  return OkStatus();
}

// A join of a host that is enrolled. It does not use the token.
StatusOr<JoinResult> RepeatJoin(const HostIdentity& present, const HostIdentity& wanted,
                                const std::string& authority_digest, const JoinNetwork& network) {
  const auto refuse = [&](const std::string& but, const std::string& advice) {
    return FailedPrecondition("this host is enrolled already, as " + present.host_name + " (" +
                              present.host_id + ") of the controller at " + present.controller +
                              ", but " + but + ": " + advice);
  };
  const std::string reenroll =
      "to re-enroll it, add --force. Unless this machine is a copy of that host, first revoke it "
      "there if it is still listed (drover host revoke " +
      present.host_id + ")";
  if (crypto::CertificateDigest(present.ca).value_or("") != authority_digest) {
    return refuse("the token is from another controller", reenroll);
  }
  if (present.host_name != wanted.host_name) return refuse("not as " + wanted.host_name, reenroll);
  if (!ShareAnAddress(present, wanted)) {
    return refuse(
        "not at " + wanted.controller,
        "use the address that it joined at, or if the controller has moved, add --controller " +
            wanted.controller + " to drover-agent run in its service");
  }
  DROVER_ASSIGN_OR_RETURN(const auto certificate,
                          crypto::ReadCertificate(present.certificate_chain));
  if (certificate.not_after <= SystemClock().Now()) {
    return refuse("its certificate has expired", reenroll);
  }

  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + rpc::kHandshakeTimeout);
  v1::CheckEnrollmentResponse response;
  const auto stub = v1::AgentGateway::NewStub(network.make_channel(
      present.Addresses(), {present.ca, present.key, present.certificate_chain}));
  const Status status = rpc::FromGrpc(stub->CheckEnrollment(&context, {}, &response));
  if (status.ok()) return JoinResult{present, true};
  if (status.code() == StatusCode::kPermissionDenied) {
    return PermissionDenied("the controller at " + present.controller +
                            " has revoked or does not know this host, " + present.host_name + " (" +
                            present.host_id + "): to re-enroll it, add --force");
  }
  // Not an error: a host that joins at each boot has to start while the controller is down.
  return JoinResult{present, true, Unavailable(ExplainFailure(status, present.controller).text)};
}

// The key and signing request of a join. They are on disk until the identity is, because the
// controller recognizes the request if it enrolled the host and its response was lost.
struct PendingJoin {
  std::string key, signing_request;
  bool is_new = false;
};

StatusOr<PendingJoin> LoadOrCreatePending(const std::string& path, const std::string& name) {
  const std::string text = ReadFile(path).value_or("");
  const size_t at = text.find("-----BEGIN CERTIFICATE REQUEST");
  if (at != std::string::npos) return PendingJoin{text.substr(0, at), text.substr(at)};
  DROVER_ASSIGN_OR_RETURN(const std::string key, crypto::GenerateKey());
  DROVER_ASSIGN_OR_RETURN(const std::string request, crypto::MakeSigningRequest(key, name));
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, key + request, 0600));
  return PendingJoin{key, request, true};
}

Status ExplainAuthority(const Status& status, const std::string& address) {
  if (status.code() == StatusCode::kUnauthenticated) {
    return Unauthenticated("the token is from another controller than the one at " + address +
                           " (its CA is not the one in the token): check the address, or " +
                           kNewToken);
  }
  // The fetch has said what is wrong and what to look at.
  return MakeStatus(status.code(), Message(status) + "; the token was not used");
}

Status ExplainEnroll(const Status& status, const JoinRequest& request, const std::string& address) {
  switch (status.code()) {
    case StatusCode::kUnauthenticated:
    case StatusCode::kPermissionDenied:
      return Unauthenticated("the controller rejected this token: " + Message(status));
    case StatusCode::kAlreadyExists:
      return AlreadyExists("the name " + request.name + " is taken: " + Message(status) +
                           "; otherwise choose another name with --name");
    case StatusCode::kInvalidArgument:
    case StatusCode::kFailedPrecondition:
      return Annotate(status, "the controller refused the enrollment");
    default:
      return MakeStatus(status.code(), ExplainFailure(status, address).text);
  }
}

// Fills in what the controller answers.
Status Enroll(const std::shared_ptr<grpc::Channel>& channel, const JoinRequest& request,
              const std::string& secret, const std::string& signing_request,
              HostIdentity* identity) {
  v1::EnrollRequest enroll;
  enroll.set_token_secret(secret);
  enroll.set_host_name(request.name);
  enroll.set_certificate_signing_request(signing_request);
  v1::EnrollResponse response;
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + rpc::kHandshakeTimeout);
  const auto stub = v1::AgentGateway::NewStub(channel);
  const grpc::Status status = stub->Enroll(&context, enroll, &response);
  if (!status.ok()) return ExplainEnroll(rpc::FromGrpc(status), request, identity->controller);
  const auto certificate = crypto::ReadCertificate(response.certificate_chain());
  if (!certificate.ok() || response.host_id().empty()) {
    return Internal("the controller at " + identity->controller +
                    " gave no usable certificate; its version may be incompatible with this agent");
  }
  identity->host_id = response.host_id();
  identity->certificate_chain = response.certificate_chain();
  return OkStatus();
}

}  // namespace

JoinNetwork RealJoinNetwork() { return {crypto::FetchPinnedAuthority, rpc::MakeLeaderChannel}; }

StatusOr<JoinResult> Join(const JoinRequest& request, const JoinNetwork& network) {
  DROVER_ASSIGN_OR_RETURN(const crypto::JoinToken token, crypto::ParseJoinToken(request.token));
  DROVER_ASSIGN_OR_RETURN(const std::string address, CompleteAddresses(request.address));
  const IdentityFile file(request.state_folder + "/identity.json");
  HostIdentity identity;
  identity.controller = address;
  identity.host_name = request.name;
  if (!request.force) {
    const auto present = file.Load();
    if (present.ok()) return RepeatJoin(*present, identity, token.authority_digest, network);
    if (present.status().code() != StatusCode::kNotFound) return present.status();
  }
  DROVER_RETURN_IF_ERROR(PrepareFolder(request.state_folder));
  const auto authority = FetchAuthority(address, token.authority_digest, network);
  if (!authority.ok()) return ExplainAuthority(authority.status(), address);
  // What the token pins, not what the answer says.
  identity.ca = *authority;
  const auto channel = network.make_channel(address, {identity.ca, "", ""});
  const std::string pending_path = request.state_folder + "/pending-join.pem";
  DROVER_ASSIGN_OR_RETURN(const PendingJoin pending,
                          LoadOrCreatePending(pending_path, request.name));
  identity.key = pending.key;
  const Status enrolled =
      Enroll(channel, request, token.secret, pending.signing_request, &identity);
  if (pending.is_new && JoinExitCode(enrolled) == 2) ::unlink(pending_path.c_str());
  DROVER_RETURN_IF_ERROR(enrolled);
  const Status saved = file.Save(identity);
  if (!saved.ok()) {
    return Annotate(saved, "the controller has enrolled this host as " + identity.host_id +
                               ", but its identity cannot be saved; fix that and join again");
  }
  ::unlink(pending_path.c_str());
  return JoinResult{identity};
}

int JoinExitCode(const Status& status) {
  switch (status.code()) {
    case StatusCode::kOk:
      return 0;
    case StatusCode::kInvalidArgument:
    case StatusCode::kUnauthenticated:
    case StatusCode::kPermissionDenied:
    case StatusCode::kAlreadyExists:
    case StatusCode::kFailedPrecondition:
      return 2;
    default:
      return 1;
  }
}

}  // namespace drover::agent
