#include "controller/rollout/checks/demo_certificates.h"

#include <algorithm>

namespace drover::rollout {

bool ServesDemoCertificates(const ClusterObservation& cluster) {
  return std::ranges::any_of(cluster.endpoints, [](const EndpointView& one) {
    return one.certificate_issuer.find("Example Com Inc. Root CA") != std::string::npos;
  });
}

bool ReplacesDemoCa(const Version& one, const Version& other, const ClusterSpec& spec,
                    const World& world) {
  constexpr Version kNewDemoCa{2, 10, 0};
  if ((one < kNewDemoCa) == (other < kNewDemoCa) || !ServesDemoCertificates(world.cluster))
    return false;
  const auto holds_certificates = [](const MountView& mount) {
    const std::string& path = mount.destination;
    return path.ends_with("/config") || path.ends_with(".pem") || path.ends_with("/certs");
  };
  return std::ranges::any_of(spec.members, [&](const MemberSpec& member) {
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    return service != nullptr && service->container &&
           std::ranges::none_of(service->container->mounts, holds_certificates);
  });
}

}  // namespace drover::rollout
