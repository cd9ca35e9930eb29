#include "controller/cli/commands/clusters/cluster_access.h"

#include <algorithm>
#include <filesystem>
#include "common/base/files.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/host_add/this_machine.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr int kCertificatePrompts = 3;

StatusOr<std::string> CallStorePassword(Session& session, const std::string& name,
                                        const std::string& contents) {
  v1::StorePasswordRequest request;
  request.set_name(name);
  request.set_password(contents);
  DROVER_ASSIGN_OR_RETURN(const v1::StorePasswordResponse response,
                          local::Ask(session.connection().clusters(),
                                     &v1::ClusterService::Stub::StorePassword, request));
  return response.password_file();
}

std::string AskForPath(Environment& env, const std::string& prompt) {
  *env.err << Sanitize(prompt) << ": " << std::flush;
  std::string path;
  std::getline(*env.in, path);
  return Trimmed(path);
}

// `label` is part of the first line of its PEM block.
StatusOr<std::string> ReadPem(const std::string& path, const std::string& label,
                              const std::string& what) {
  DROVER_ASSIGN_OR_RETURN(std::string text, ReadFile(path));
  if (text.find(label + "-----") == std::string::npos)
    return InvalidArgument(path + " is not " + what + " in PEM format");
  if (label != "CERTIFICATE" && text.find("ENCRYPTED") != std::string::npos)
    return InvalidArgument("the key in " + path +
                           " is encrypted; give Drover a copy from: openssl pkey -in FILE");
  return text;
}

Status CheckAdminCertificate(Session& session, const local::ClusterFile& before,
                             const local::ClusterFile& file, const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const v1::TryClusterAccessResponse answer, TryAccess(session, file));
  if (answer.is_admin()) return OkStatus();
  if (answer.has_is_admin() || answer.access_fault() == v1::ACCESS_FAULT_LOGIN) {
    return PermissionDenied(
        path + " is not an admin certificate of " + file.name +
        ": its subject must be in plugins.security.authcz.admin_dn of the nodes");
  }
  if (!answer.access_error().empty()) {
    DROVER_ASSIGN_OR_RETURN(const v1::TryClusterAccessResponse without, TryAccess(session, before));
    if (without.access_error().empty())
      return PermissionDenied(file.name + " does not accept " + path +
                              " with that key: " + answer.access_error());
  }
  // A rollback may need it just because the cluster is down.
  session.Say(
      "warning: " + file.name + " has not confirmed that " + path + " is an admin certificate",
      Tone::kWarn);
  return OkStatus();
}

StatusOr<local::ClusterFile> StoreAdminCertificate(Session& session, const local::ClusterFile& file,
                                                   const AdminCertificateArgs& args) {
  const std::string& key_path = args.key.empty() ? args.certificate : args.key;
  DROVER_ASSIGN_OR_RETURN(const std::string certificate,
                          ReadPem(args.certificate, "CERTIFICATE", "a certificate"));
  DROVER_ASSIGN_OR_RETURN(const std::string key, ReadPem(key_path, "PRIVATE KEY", "a private key"));
  if (crypto::ReadCertificate(certificate).ok() && !crypto::CertificateFitsKey(certificate, key))
    return InvalidArgument(key_path + " does not have the key of " + args.certificate);
  // The controller of single-host mode can read the files where they are.
  const auto store = [&](const std::string& path, const char* suffix,
                         const std::string& text) -> StatusOr<std::string> {
    return session.local() == nullptr ? StoreSecret(session, file.name, suffix, text)
                                      : std::filesystem::absolute(path).string();
  };
  DROVER_ASSIGN_OR_RETURN(const std::string stored,
                          store(args.certificate, "-admin.pem", certificate));
  DROVER_ASSIGN_OR_RETURN(const std::string stored_key, store(key_path, "-admin-key.pem", key));
  DROVER_ASSIGN_OR_RETURN(local::ClusterFile changed,
                          file.WithAdminCertificate(stored, stored_key));
  Status accepted = CheckAdminCertificate(session, file, changed, args.certificate);
  if (accepted.ok()) return changed;
  RemoveSecrets(session, changed);
  return accepted;
}

Status SaveCopy(Session& session, const local::ClusterFile& file, const local::ClusterFile* known,
                bool creates, SavedClusterFile* saved) {
  // The controller has checked that the name is safe in a path. NAME.yaml may be a Compose file.
  for (const char* suffix : {".yaml", ".drover.yaml"}) {
    const std::string path = file.name + suffix;
    std::error_code ignored;
    const bool exists = std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
    const auto old = local::ClusterFile::Parse(ReadFile(path).value_or(""), path);
    const bool is_ours =
        old.ok() && ((known != nullptr && old->text == known->text) ||
                     (creates && old->is_generated && old->SharesMemberWith(file)));
    if (exists ? !is_ours : !creates) continue;
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, file.text));
    if (!exists) host_add::GiveToSudoUser(session.env(), path);
    saved->path = path;
    if (creates && path != file.name + ".yaml")
      saved->notes.push_back(file.name +
                             ".yaml is your own or edited, and was not updated; do not apply it "
                             "without the changes in " +
                             path);
    return OkStatus();
  }
  return creates ? AlreadyExists(file.name + ".yaml already exists") : OkStatus();
}

}  // namespace

void AddAdminCertificateOptions(ArgParser* sub, AdminCertificateArgs& args) {
  ArgOption* const certificate = sub->add_option("--admin-certificate", args.certificate,
                                                 "The Security plugin's admin certificate (PEM), "
                                                 "for work on system indexes")
                                     ->type_name("FILE");
  sub->add_option("--admin-key", args.key, "Its private key (PEM)")
      ->type_name("FILE")
      ->needs(certificate);
}

StatusOr<std::string> StoreSecret(Session& session, const std::string& cluster,
                                  const std::string& suffix, const std::string& contents) {
  return CallStorePassword(session, cluster + "-" + crypto::RandomHex(4) + suffix, contents);
}

void RemoveSecrets(Session& session, const local::ClusterFile& file) {
  using local::ClusterFile;
  const auto registered = local::RegisteredClusters(session);
  if (!registered.ok()) return;
  for (const auto field :
       {&ClusterFile::password_file, &ClusterFile::client_certificate, &ClusterFile::client_key}) {
    const std::filesystem::path path = file.*field;
    if (path.parent_path().filename() == "passwords" &&
        std::ranges::count(*registered, file.*field, field) == 0)
      CallStorePassword(session, path.filename(), "").IgnoreError();
  }
}

StatusOr<v1::TryClusterAccessResponse> TryAccess(Session& session, const local::ClusterFile& file) {
  v1::TryClusterAccessRequest request;
  request.set_file(file.text);
  return local::Ask(session.connection().clusters(), &v1::ClusterService::Stub::TryClusterAccess,
                    request, kObserveTimeout);
}

StatusOr<local::ClusterFile> WithAdminCertificate(Session& session, const local::ClusterFile& file,
                                                  AdminCertificateArgs args, bool may_ask) {
  if (!args.certificate.empty()) return StoreAdminCertificate(session, file, args);
  if (!may_ask || !session.env().CanAsk()) return file;
  session.Say("Name the admin certificate of " + file.name + ", as PEM files on this machine.");
  for (int prompts = 1;; ++prompts) {
    args.certificate = AskForPath(session.env(), "Certificate file [none]");
    if (args.certificate.empty()) return file;
    args.key = AskForPath(session.env(), "Key file [the same]");
    StatusOr<local::ClusterFile> changed = StoreAdminCertificate(session, file, args);
    if (changed.ok()) return changed;
    session.Say(Message(changed.status()), Tone::kWarn);
    if (prompts == kCertificatePrompts) return file;
  }
}

StatusOr<SavedClusterFile> ApplyAndSave(Session& session, const local::ClusterFile& file,
                                        const local::ClusterFile* known, bool creates) {
  v1::ApplyClusterRequest request;
  request.set_file(file.text);
  request.set_file_name("the file of cluster " + file.name);
  DROVER_RETURN_IF_ERROR(local::Ask(session.connection().clusters(),
                                    &v1::ClusterService::Stub::ApplyCluster, request,
                                    kObserveTimeout)
                             .status());
  if (known != nullptr) RemoveSecrets(session, *known);
  SavedClusterFile saved;
  if (const Status written = SaveCopy(session, file, known, creates, &saved); !written.ok())
    saved.notes.push_back("the cluster file was not saved here: " + Message(written));
  return saved;
}

}  // namespace drover::cli
