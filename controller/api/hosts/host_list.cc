#include "controller/api/hosts/host_list.h"

#include "controller/jobs/messages.h"

namespace drover::api {
namespace {

class HostList final : public jobs::Source<pb::StreamHostsResponse> {
 public:
  HostList(fleet::FleetAdmin& fleet, OpenDrains drains, bool brief)
      : fleet_(fleet), drains_(std::move(drains)), brief_(brief) {}

  jobs::Found Find(pb::StreamHostsResponse* message) override {
    size_t bytes = 0;
    const auto last = fleet_.WalkHosts(last_, [&](const fleet::HostStatus& host) {
      pb::Host* const shown = message->add_hosts();
      ToProto(host, shown, brief_);
      drains_.AddTo(host, shown);
      bytes += shown->ByteSizeLong();
      return bytes < jobs::kMessageIsFull;
    });
    if (!last.has_value()) return jobs::Found::End(grpc::Status::OK);
    last_ = *last;
    return jobs::Found::Message();
  }

 private:
  fleet::FleetAdmin& fleet_;
  const OpenDrains drains_;
  const bool brief_;
  fleet::HostPlace last_;
};

}  // namespace

std::unique_ptr<jobs::Source<pb::StreamHostsResponse>> MakeHostList(fleet::FleetAdmin& fleet,
                                                                    OpenDrains drains, bool brief) {
  return std::make_unique<HostList>(fleet, std::move(drains), brief);
}

}  // namespace drover::api
