// The clusters that are registered with the local controller.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_REGISTRY_H_
#define DROVER_CONTROLLER_CLI_LOCAL_REGISTRY_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/cli/local/cluster_file.h"
#include "controller/cli/local/login.h"
#include "controller/cli/session.h"

namespace drover::cli::local {

StatusOr<std::vector<ClusterFile>> RegisteredClusters(Session& session);

// Where the copy of a registered cluster's file is.
std::string ClusterFilePath(Session& session, const std::string& cluster);

// Applies the file. Errors call it `file_name`.
Status Register(Session& session, const ClusterFile& file, const std::string& file_name);

// Gets a password if the registered cluster needs one. `probe` asks the cluster even if its file
// does not say that it needs one.
Status EnsureLogin(Session& session, const ClusterFile& file, bool probe);

// Gets a password that the cluster does not refuse, and puts the login into its file.
Status AskForLogin(Session& session, const ClusterFile& file);

// Empty if the cluster accepts the credentials in its file, or does not answer at all.
StatusOr<AccessError> LoginRefusal(Session& session, const std::string& cluster);

// Adds the images and the port of the cluster's services to the generated policy.
Status GrantCluster(Session& session, const ClusterFile& file, const std::string& target_image);

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_REGISTRY_H_
