// Gives the controller the secrets of a cluster, and keeps the owner's copy of its file current.
#ifndef DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_CLUSTER_ACCESS_H_
#define DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_CLUSTER_ACCESS_H_

#include <string>
#include <vector>
#include "common/args/arg_parser.h"
#include "controller/cli/local/cluster_file.h"
#include "controller/cli/session.h"

namespace drover::cli {

struct AdminCertificateArgs {
  std::string certificate, key;  // paths on this machine
};

void AddAdminCertificateOptions(ArgParser* sub, AdminCertificateArgs& args);

// Returns its path on the controller's machine. Each call makes a new file, so that a wrong secret
// never replaces one that is in use.
StatusOr<std::string> StoreSecret(Session& session, const std::string& cluster,
                                  const std::string& suffix, const std::string& contents);
// Those that StoreSecret has made for `file`, and that no registered cluster names.
void RemoveSecrets(Session& session, const local::ClusterFile& file);

StatusOr<v1::TryClusterAccessResponse> TryAccess(Session& session, const local::ClusterFile& file);

// A copy that names the certificate, once the cluster has accepted it. Without the options, it asks
// for the files if `may_ask`, and returns `file` as it is if the owner names none.
StatusOr<local::ClusterFile> WithAdminCertificate(Session& session, const local::ClusterFile& file,
                                                  AdminCertificateArgs args, bool may_ask);

struct SavedClusterFile {
  std::string path;  // empty if none was written
  std::vector<std::string> notes;
};

// Applies `file` in place of `known`, which is null for a new cluster. Writes NAME.yaml into the
// working directory; without `creates`, only if that has the text of `known`.
StatusOr<SavedClusterFile> ApplyAndSave(Session& session, const local::ClusterFile& file,
                                        const local::ClusterFile* known, bool creates);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_COMMANDS_CLUSTERS_CLUSTER_ACCESS_H_
