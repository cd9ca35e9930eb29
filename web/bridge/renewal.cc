#include "web/bridge/renewal.h"

#include <utility>

#include "common/base/files.h"
#include "common/base/log.h"
#include "common/crypto/renewal.h"
#include "common/rpc/identity_file.h"
#include "drover/control/v1/access.pb.h"

namespace drover::web {
namespace {

constexpr Millis kRenewalTimeout{10'000};

struct LoadedIdentity {
  rpc::IdentityFile file;
  crypto::CertificateInfo certificate;
};

StatusOr<LoadedIdentity> LoadIdentity(const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string pem, ReadFile(path));
  LoadedIdentity loaded;
  DROVER_ASSIGN_OR_RETURN(loaded.file, rpc::ParseIdentityFile(pem));
  const rpc::Identity& identity = loaded.file.identity;
  DROVER_ASSIGN_OR_RETURN(loaded.certificate, crypto::ReadCertificate(identity.certificate_chain));
  if (crypto::CertificateFitsKey(identity.certificate_chain, identity.key)) return loaded;
  return InvalidArgument(path + ": the key does not match the certificate");
}

}  // namespace

std::string CurrentIdentity(const IdentityPaths& paths) {
  const auto configured = LoadIdentity(paths.configured);
  const auto renewed = LoadIdentity(paths.renewed);
  const bool succeeds = configured.ok() && renewed.ok() &&
                        crypto::OriginalSerial(configured->certificate) ==
                            crypto::OriginalSerial(renewed->certificate);
  return succeeds ? paths.renewed : paths.configured;
}

Status RenewIfDue(const IdentityPaths& paths, const std::string& address, Time now,
                  Controller& controller) {
  if (address.starts_with("unix://")) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(LoadedIdentity current, LoadIdentity(CurrentIdentity(paths)));
  const Time issued = current.certificate.not_before + crypto::kBackdate;
  const Time expires = current.certificate.not_after;
  if (now < issued + (expires - issued) / 2) return OkStatus();
  if (now >= expires) {
    return FailedPrecondition("it expired at " + FormatTime(expires) +
                              ". Create a new one with drover operator create, install it as " +
                              paths.configured + " and restart drover-web");
  }
  rpc::Identity& identity = current.file.identity;
  DROVER_ASSIGN_OR_RETURN(identity.key, crypto::GenerateKey());
  control::v1::RenewOperatorRequest request;
  DROVER_ASSIGN_OR_RETURN(*request.mutable_signing_request(),
                          crypto::MakeSigningRequest(identity.key, "drover-web"));
  control::v1::RenewOperatorResponse response;
  DROVER_RETURN_IF_ERROR(rpc::FromGrpc(controller.Wait(*FindCall("AccessService/RenewOperator"),
                                                       request, "", kRenewalTimeout, &response)));
  if (!crypto::CertificateFitsKey(response.certificate(), identity.key)) {
    return DataLoss("the controller sent a certificate that does not match the new key");
  }
  identity.certificate_chain = response.certificate();
  RemoveUnfinished(paths.renewed);
  DROVER_RETURN_IF_ERROR(WriteFileAtomically(
      paths.renewed,
      rpc::FormatIdentityFile(current.file, "Renewed by drover-web. Keep it secret."), 0600));
  controller.Reconnect(rpc::MakeTlsChannel(address, identity));
  LogInfo("web", "renewed the certificate and saved it as " + paths.renewed);
  return OkStatus();
}

}  // namespace drover::web
