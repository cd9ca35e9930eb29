#include "common/rpc/channel.h"

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "common/rpc/addresses.h"
#include "common/rpc/limits.h"

namespace drover::rpc {
namespace {

int Ms(Millis span) { return static_cast<int>(span.count()); }

// How much a stream may be ahead of its reader. By itself gRPC measures that with pings beside the
// messages, which are a quarter of what a question to an agent costs.
constexpr int kWindow = 1024 * 1024;

grpc::ChannelArguments ClientArguments(bool has_standbys = false) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS,
                   Ms(has_standbys ? kStandbyPingInterval : kClientPingInterval));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS,
                   Ms(has_standbys ? kStandbyPingTimeout : kPingTimeout));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // How long one attempt to connect may take, for all its name.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, Ms(kHandshakeTimeout));
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, Ms(kReconnectFirst));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS,
                   Ms(has_standbys ? kStandbyReconnectMax : kReconnectMax));
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  arguments.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kWindow);
  // A channel's connection ends with the channel, and no other channel's identity is on it.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetMaxReceiveMessageSize(kMaxMessageBytes);
  // An error's text and details arrive as metadata, which gRPC limits to 8 KiB by default.
  arguments.SetInt(GRPC_ARG_MAX_METADATA_SIZE, kMaxMessageBytes);
  return arguments;
}

bool IsIpv6(const std::string& resolved) { return resolved.starts_with('['); }

// Whether the host of "host:port" has several addresses of one family.
bool NamesSeveralMachines(const std::string& address) {
  const std::vector<std::string> resolved = ResolveAddresses(address);
  const auto ipv6 = std::ranges::count_if(resolved, IsIpv6);
  return ipv6 > 1 || std::ssize(resolved) - ipv6 > 1;
}

// gRPC takes a list of IP addresses of one family, but no list of names.
std::string TargetOfList(const std::string& addresses) {
  const std::vector<std::string> resolved = ResolveAddresses(addresses);
  // gRPC then reports that the name does not resolve.
  if (resolved.empty()) return SplitList(addresses).front();
  const bool ipv6 = std::ranges::any_of(resolved, IsIpv6);
  std::string target;
  for (std::string one : resolved) {
    if (ipv6 && !IsIpv6(one)) one = "[::ffff:" + one.insert(one.find(':'), "]");
    target += (target.empty() ? "" : ",") + one;
  }
  return (ipv6 ? "ipv6:" : "ipv4:") + target;
}

std::shared_ptr<grpc::Channel> TlsChannelTo(const std::string& target, const Identity& identity,
                                            grpc::ChannelArguments arguments) {
  grpc::SslCredentialsOptions options;
  // gRPC takes an empty CA as "the machine's": any public CA could then answer as the controller.
  options.pem_root_certs = identity.ca.empty() ? "no CA certificate was given" : identity.ca;
  options.pem_private_key = identity.key;
  options.pem_cert_chain = identity.certificate_chain;
  arguments.SetSslTargetNameOverride(kControllerName);
  return grpc::CreateCustomChannel(target, grpc::SslCredentials(options), arguments);
}

std::shared_ptr<grpc::Channel> ControllerChannel(const std::string& address,
                                                 const Identity& identity, bool only_leader) {
  const bool is_list = SplitList(address).size() > 1;
  grpc::ChannelArguments arguments = ClientArguments(is_list);
  if (is_list || NamesSeveralMachines(address)) {
    // This policy dials all at once, where the default would wait for a dead machine first.
    arguments.SetLoadBalancingPolicyName("round_robin");
    // To gRPC's health service, a standby answers NOT_SERVING.
    if (only_leader) arguments.SetServiceConfigJSON(R"({"healthCheckConfig":{"serviceName":""}})");
  }
  return TlsChannelTo(is_list ? TargetOfList(address) : address, identity, arguments);
}

std::shared_ptr<grpc::ServerCredentials> FromProvider(
    std::shared_ptr<grpc::experimental::CertificateProviderInterface> provider) {
  grpc::experimental::TlsServerCredentialsOptions options(std::move(provider));
  options.watch_root_certs();
  options.watch_identity_key_cert_pairs();
  options.set_cert_request_type(GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY);
  return grpc::experimental::TlsServerCredentials(options);
}

}  // namespace

std::shared_ptr<grpc::Channel> MakeTlsChannel(const std::string& address,
                                              const Identity& identity) {
  return ControllerChannel(address, identity, false);
}

std::shared_ptr<grpc::Channel> MakeLeaderChannel(const std::string& address,
                                                 const Identity& identity) {
  return ControllerChannel(address, identity, true);
}

std::shared_ptr<grpc::Channel> MakeRelayChannel(const std::string& address,
                                                const Identity& identity) {
  return TlsChannelTo(address, identity, ClientArguments(true));
}

std::shared_ptr<grpc::Channel> MakeUnixChannel(const std::string& path) {
  return grpc::CreateCustomChannel("unix:" + path, grpc::InsecureChannelCredentials(),
                                   ClientArguments());
}

void SetServerLimits(grpc::ServerBuilder& builder) {
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, Ms(kServerPingInterval));
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, Ms(kPingTimeout));
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                             Ms(kServerMinPingInterval));
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, Ms(kHandshakeTimeout));
  builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kWindow);
  builder.SetMaxReceiveMessageSize(kMaxMessageBytes);
}

std::shared_ptr<grpc::ServerCredentials> MakeServerCredentials(const Identity& identity) {
  const std::vector<grpc::experimental::IdentityKeyCertPair> pairs{
      {identity.key, identity.certificate_chain}};
  return FromProvider(
      std::make_shared<grpc::experimental::StaticDataCertificateProvider>(identity.ca, pairs));
}

std::shared_ptr<grpc::ServerCredentials> MakeServerCredentials(const IdentityFiles& files,
                                                               Millis refresh) {
  const auto seconds = static_cast<unsigned int>(refresh.count() / 1000);
  return FromProvider(std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(
      files.key, files.certificate_chain, files.ca, seconds > 0 ? seconds : 1));
}

std::string PeerUri(const grpc::AuthContext& context) {
  if (!context.IsPeerAuthenticated()) return "";
  const std::vector<grpc::string_ref> uris =
      context.FindPropertyValues(GRPC_PEER_URI_PROPERTY_NAME);
  // Our certificates carry one; with two the caller could choose who it is.
  if (uris.size() != 1) return "";
  return std::string(uris.front().data(), uris.front().size());
}

bool IsLocalPeer(const std::string& peer) { return peer.compare(0, 5, "unix:") == 0; }

}  // namespace drover::rpc
