// The Security plugin counts each 401, also of a request without a password, and can then block the
// user or Drover's whole address. So a login that a node has refused is repeated only rarely.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSED_LOGINS_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSED_LOGINS_H_

#include <functional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "controller/opensearch/http/curl_lane.h"

namespace drover::opensearch {

// Applies to all requests of the process, and keeps the refusals in `file` for the next one.
// `clock` outlives those requests. With null, no refusal is remembered.
void RememberRefusedLogins(const std::string& file, Clock* clock);

// Each node that has refused the password in this file gets it once more. Not for timers.
void RetryPassword(const std::string& password_file);

// Calls `run` for the transfers, each of which goes to `addresses[transfer.endpoint]`. One whose
// login was refused there gets a 401 without being sent, as long as that address answers a request
// for `probe_path`, without the password, as before.
void RunUnlessRefused(const ConnectionSettings& settings, const std::vector<std::string>& addresses,
                      const std::string& probe_path, std::vector<Transfer>& transfers,
                      const std::function<void(std::vector<Transfer>&)>& run);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_REFUSED_LOGINS_H_
