// What a connection to a cluster needs beside an address: certificates and a password, as bytes.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_CONNECTION_SETTINGS_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_CONNECTION_SETTINGS_H_

#include <string>

#include "common/base/status.h"
#include "controller/model/cluster_spec.h"

namespace drover::opensearch {

// Holds secrets: lives as long as one call, is never logged and never part of an error.
struct ConnectionSettings {
  std::string ca_pem;                                  // empty: the system's authorities
  std::string client_certificate_pem, client_key_pem;  // both or none
  std::string username, password;                      // both or none
  std::string server_name = {};                        // empty: the host of the URL
  std::string ca_path = {};                            // the file that ca_pem was read from
};

// Reads the files that `spec` names, afresh at each call, so that a changed file is in force with
// the next request. NOT_FOUND, PERMISSION_DENIED and INVALID_ARGUMENT (empty file, half a pair)
// name the setting and the file, never what is in it, and have AccessFault::kLocalFile.
StatusOr<ConnectionSettings> LoadConnectionSettings(const rollout::ClusterSpec& spec);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_CONNECTION_SETTINGS_H_
