#include "controller/api/silent_hosts.h"

#include <chrono>

namespace drover::api {

void SilentHosts::Watch(fleet::Agents& agents, std::set<std::string> hosts, Time now) {
  constexpr Millis kPeriod{3'000};
  {
    const std::lock_guard lock(shared_->mutex);
    if (std::chrono::abs(now - shared_->pinged_at) < kPeriod) return;
    shared_->pinged_at = now;
    for (const auto& [host, since] : shared_->silent) hosts.insert(host);
  }
  for (const std::string& host : hosts) {
    agents.Ping(host, kPeriod, [shared = shared_, host, now](bool is_silent) {
      const std::lock_guard lock(shared->mutex);
      if (is_silent) {
        shared->silent.emplace(host, now);
      } else {
        shared->silent.erase(host);
      }
    });
  }
}

std::map<std::string, Time> SilentHosts::List() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->silent;
}

}  // namespace drover::api
