#include "controller/fleet/shared_identities.h"

#include <utility>

namespace drover::fleet {

SharedIdentities::Use SharedIdentities::OnHello(const std::string& host_id,
                                                const std::string& boot_id, Time now) {
  const std::lock_guard lock(mutex_);
  Boots& boots = hosts_[host_id];
  const bool was_shared = now < boots.shared_until;
  if (!boot_id.empty() && boot_id != boots.latest) {
    if (was_shared || boot_id == boots.previous) boots.shared_until = now + kQuietTime;
    boots.previous = std::exchange(boots.latest, boot_id);
  }
  if (was_shared) return Use::kStillShared;
  return now < boots.shared_until ? Use::kNewlyShared : Use::kExclusive;
}

}  // namespace drover::fleet
