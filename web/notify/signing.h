// Signatures as Standard Webhooks has them (standardwebhooks.com), so that receivers find a
// library.
#ifndef DROVER_WEB_NOTIFY_SIGNING_H_
#define DROVER_WEB_NOTIFY_SIGNING_H_

#include <string>
#include <vector>

#include "common/base/time.h"

namespace drover::web::notify {

// "v1,… v1,…": one signature for each secret ("whsec_" and base64), over the id, the time and
// the body.
std::string Signature(const std::vector<std::string>& secrets, const std::string& id, Time at,
                      const std::string& body);

// The headers of a signed message: webhook-id, webhook-timestamp and, with secrets,
// webhook-signature.
std::vector<std::string> SignedHeaders(const std::vector<std::string>& secrets,
                                       const std::string& id, Time at, const std::string& body);

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_SIGNING_H_
