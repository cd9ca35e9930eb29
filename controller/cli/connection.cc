#include "controller/cli/connection.h"

#include <unistd.h>

#include <cerrno>
#include <utility>

#include "common/base/files.h"
#include "common/base/time.h"
#include "common/crypto/crypto.h"
#include "common/rpc/channel.h"
#include "common/rpc/identity_file.h"

namespace drover::cli {

namespace {

StatusOr<rpc::Identity> ReadIdentity(const Target& target) {
  DROVER_ASSIGN_OR_RETURN(const std::string certificate, ReadFile(target.certificate));
  if (target.ca.empty()) {
    const StatusOr<rpc::IdentityFile> file = rpc::ParseIdentityFile(certificate);
    if (!file.ok()) return Annotate(file.status(), target.certificate);
    return file->identity;
  }
  rpc::Identity identity;
  identity.certificate_chain = certificate;
  DROVER_ASSIGN_OR_RETURN(identity.ca, ReadFile(target.ca));
  DROVER_ASSIGN_OR_RETURN(identity.key, ReadFile(target.key));
  return identity;
}

}  // namespace

StatusOr<std::unique_ptr<Connection>> Connection::Open(const Target& target) {
  std::shared_ptr<grpc::Channel> channel;
  if (target.is_unix()) {
    channel = rpc::MakeUnixChannel(target.socket_path());
  } else {
    DROVER_ASSIGN_OR_RETURN(const rpc::Identity identity, ReadIdentity(target));
    channel = rpc::MakeTlsChannel(target.address, identity);
  }
  return std::unique_ptr<Connection>(new Connection(target, std::move(channel)));
}

Connection::Connection(Target target, std::shared_ptr<grpc::Channel> channel)
    : target_(std::move(target)),
      channel_(std::move(channel)),
      fleet_(v1::FleetService::NewStub(channel_)),
      clusters_(v1::ClusterService::NewStub(channel_)),
      rollouts_(v1::RolloutService::NewStub(channel_)),
      indexes_(v1::IndexService::NewStub(channel_)),
      snapshots_(v1::SnapshotService::NewStub(channel_)),
      rehearsals_(v1::RehearsalService::NewStub(channel_)),
      events_(v1::EventService::NewStub(channel_)) {}

std::string Connection::WhatToCheck() const {
  if (!target_.is_unix()) {
    const auto own =
        crypto::ReadCertificate(ReadIdentity(target_).value_or(rpc::Identity()).certificate_chain);
    if (own.ok() && own->not_after <= SystemClock().Now()) {
      return "Your certificate (" + target_.certificate + ") expired at " +
             FormatTime(own->not_after) +
             ". Ask an admin for a new one: drover operator create NAME --role ROLE";
    }
    // A refused handshake looks like any lost connection, so TLS is always a suspect.
    return "Check that drover-controller is listening on that port, that the firewall allows it, "
           "and that the certificate (" +
           target_.certificate + ") was issued by this controller and has not expired.";
  }
  const std::string path = target_.socket_path();
  if (access(path.c_str(), R_OK | W_OK) == 0) {
    return "The socket exists, but nothing is listening on it. Check the service with: systemctl "
           "status drover-controller";
  }
  if (errno == EACCES) {
    return "Permission denied: only root and the group drover can open this socket. Use sudo, or "
           "join the group "
           "with: sudo usermod -aG drover $USER, then log in again.";
  }
  return "There is no such socket. Check the path, and that the controller is running on this "
         "machine (systemctl status drover-controller). To use another controller, set --address, "
         "--context or DROVER_ADDRESS. For a project on this host, without a fleet, give its path "
         "(such as .) in place of a cluster name, or add --local.";
}

}  // namespace drover::cli
