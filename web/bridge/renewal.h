// Renews the certificate with which drover-web connects to the controller.
#ifndef DROVER_WEB_BRIDGE_RENEWAL_H_
#define DROVER_WEB_BRIDGE_RENEWAL_H_

#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "web/bridge/controller.h"

namespace drover::web {

struct IdentityPaths {
  std::string configured;  // never written: it may be read-only
  std::string renewed;     // in the data directory
};

// The renewed file, unless it is unusable or the configured one was replaced by another
// certificate.
std::string CurrentIdentity(const IdentityPaths& paths);

// After half of the certificate's lifetime, gets a new one for a new key, saves it and reconnects.
// After an error the old certificate stays in use. Blocks for one call.
Status RenewIfDue(const IdentityPaths& paths, const std::string& address, Time now,
                  Controller& controller);

}  // namespace drover::web

#endif  // DROVER_WEB_BRIDGE_RENEWAL_H_
