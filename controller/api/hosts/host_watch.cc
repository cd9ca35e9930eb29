#include "controller/api/hosts/host_watch.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "controller/api/hosts/host_drains.h"

namespace drover::api {
namespace {

// Host id → its newest state, not sent yet. Bounded by the fleet's size.
struct Changed {
  std::mutex mutex;
  std::map<HostId, fleet::HostStatus> hosts;
};

class HostWatch final : public jobs::Source<pb::WatchHostsResponse> {
 public:
  HostWatch(const jobs::Parts& parts, std::shared_ptr<Changed> changed, int64_t subscription,
            driver::SubscriptionId records)
      : parts_(parts),
        changed_(std::move(changed)),
        subscription_(subscription),
        records_(records) {}

  jobs::Found Find(pb::WatchHostsResponse* message) override {
    const OpenDrains drains(parts_);
    AddChangedDrains(drains.Marks());
    const std::lock_guard lock(changed_->mutex);
    if (changed_->hosts.empty()) return jobs::Found::Nothing();
    const auto first = changed_->hosts.begin();
    ToProto(first->second, message->mutable_host());
    drains.AddTo(first->second, message->mutable_host());
    changed_->hosts.erase(first);
    return jobs::Found::Message();
  }

  void Close() override {
    parts_.fleet->Unsubscribe(subscription_);
    parts_.coordinator->Unsubscribe(records_);
  }

 private:
  void AddChangedDrains(std::map<std::string, std::string> marks) {
    std::vector<std::pair<std::string, std::string>> differing;
    std::ranges::set_symmetric_difference(marks, marks_, std::back_inserter(differing));
    marks_ = std::move(marks);
    for (const auto& [name, mark] : differing) {
      const StatusOr<fleet::HostStatus> host = parts_.fleet->GetHost(name);
      const std::lock_guard lock(changed_->mutex);
      if (host.ok()) changed_->hosts.emplace(host->view.id, *host);
    }
  }

  const jobs::Parts& parts_;
  const std::shared_ptr<Changed> changed_;
  const int64_t subscription_;
  const driver::SubscriptionId records_;
  std::map<std::string, std::string> marks_;
};

}  // namespace

std::unique_ptr<jobs::Source<pb::WatchHostsResponse>> MakeHostWatch(
    const jobs::Parts& parts, const std::shared_ptr<Stream>& stream) {
  fleet::FleetAdmin& fleet = *parts.fleet;
  auto changed = std::make_shared<Changed>();
  const int64_t subscription = fleet.Subscribe([changed, stream](const fleet::HostStatus& host) {
    {
      const std::lock_guard lock(changed->mutex);
      changed->hosts[host.view.id] = host;
    }
    stream->Poke();
  });
  // Subscribed first, so that no change falls between; what came meanwhile is newer and stays.
  for (auto& host : fleet.ListHosts()) {
    const std::lock_guard lock(changed->mutex);
    const HostId id = host.view.id;
    changed->hosts.emplace(id, std::move(host));
  }
  const driver::SubscriptionId records =
      parts.coordinator->SubscribeRecords([stream](const store::StoredRecord& record) {
        if (!record.rollout.empty()) stream->Poke();
      });
  return std::make_unique<HostWatch>(parts, changed, subscription, records);
}

}  // namespace drover::api
