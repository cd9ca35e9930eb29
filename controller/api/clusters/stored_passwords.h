// Password files in the controller's data directory, for clients that cannot write to its machine.
#ifndef DROVER_CONTROLLER_API_CLUSTERS_STORED_PASSWORDS_H_
#define DROVER_CONTROLLER_API_CLUSTERS_STORED_PASSWORDS_H_

#include <string>

#include "common/base/status.h"

namespace drover::api {

// Returns the file's absolute path. An empty password removes the file.
StatusOr<std::string> StorePasswordFile(const std::string& data_directory, const std::string& name,
                                        const std::string& password);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_STORED_PASSWORDS_H_
