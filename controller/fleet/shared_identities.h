// Detects machines that use one host's identity, as clones of an enrolled machine do. A boot ID
// never comes back after a reboot, so one that does belongs to a second machine.
#ifndef DROVER_CONTROLLER_FLEET_SHARED_IDENTITIES_H_
#define DROVER_CONTROLLER_FLEET_SHARED_IDENTITIES_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "common/base/time.h"

namespace drover::fleet {

// Thread safe.
class SharedIdentities {
 public:
  // An identity counts as shared until only one machine has used it for this long.
  static constexpr Millis kQuietTime{60'000};

  enum class Use : uint8_t { kExclusive, kNewlyShared, kStillShared };
  Use OnHello(const std::string& host_id, const std::string& boot_id, Time now);

 private:
  struct Boots {
    std::string latest, previous;
    Time shared_until;
  };

  std::mutex mutex_;
  std::map<std::string, Boots> hosts_;  // guarded by mutex_
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_SHARED_IDENTITIES_H_
