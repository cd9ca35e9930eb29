// Password files in the controller's data directory, for clients that cannot write to its machine.
#ifndef DROVER_CONTROLLER_API_CLUSTERS_STORED_PASSWORDS_H_
#define DROVER_CONTROLLER_API_CLUSTERS_STORED_PASSWORDS_H_

#include <string>
#include <vector>

#include "common/base/status.h"
#include "controller/store/cluster_store.h"

namespace drover::api {

// Returns the file's absolute path. An empty password removes the file.
StatusOr<std::string> StorePasswordFile(const std::string& data_directory, const std::string& name,
                                        const std::string& password);

// Deletes the files that `drover host add` or a rollback has stored for `cluster`, unless another
// of the `registered` clusters names them. Returns their paths.
StatusOr<std::vector<std::string>> DeleteStoredFiles(
    const std::string& data_directory, const store::ClusterRecord& cluster,
    const std::vector<store::ClusterRecord>& registered);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_STORED_PASSWORDS_H_
