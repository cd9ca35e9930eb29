// The drain and undrain of one host, and the drains that host lists show.
#ifndef DROVER_CONTROLLER_API_HOSTS_HOST_DRAINS_H_
#define DROVER_CONTROLLER_API_HOSTS_HOST_DRAINS_H_

#include <grpcpp/grpcpp.h>

#include <map>
#include <string>
#include <vector>

#include "controller/api/convert/convert.h"
#include "controller/api/server/authorize.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// The open rollouts that drain a host, as they were when it was read.
class OpenDrains {
 public:
  // Does not block, and works while the database is down.
  explicit OpenDrains(const jobs::Parts& parts);

  // Sets `out->drain` if the host has one.
  void AddTo(const fleet::HostStatus& host, pb::Host* out) const;
  // Empty if the host is not drained.
  std::vector<rollout::Rollout> On(const std::string& host) const;
  // Each drained host's name, with a value that changes whenever its rollouts' part of a
  // `pb::Drain` does.
  std::map<std::string, std::string> Marks() const;

 private:
  std::multimap<std::string, rollout::Rollout> by_host_;
};

// FAILED_PRECONDITION if a cluster file cannot be read: it may list nodes on any host.
StatusOr<std::vector<rollout::ClusterSpec>> AllClusterSpecs(const jobs::Parts& parts);

// The running containers on the host that are no member of `clusters`, as PROJECT/SERVICE, with a
// note for those that a reboot leaves stopped.
std::vector<std::string> UnmanagedOn(const rollout::HostView& host,
                                     const std::vector<rollout::ClusterSpec>& clusters);

// FAILED_PRECONDITION unless it is known that the host runs no node that a registered cluster has
// and its file does not list. P4 covers the clusters with a member on the host. May block for
// seconds.
Status CheckNoUnlistedNode(const jobs::Parts& parts, const std::string& host);

grpc::Status DrainHost(const jobs::Parts& parts, const Caller& caller,
                       const pb::DrainHostRequest& request, pb::DrainHostResponse* response);
Status UndrainHost(const jobs::Parts& parts, const Caller& caller,
                   const pb::UndrainHostRequest& request, pb::UndrainHostResponse* response);

// Aborts the drain of a host that will not come back.
Status EndDrainOfRevoked(const jobs::Parts& parts, const Caller& caller, const std::string& host);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_HOSTS_HOST_DRAINS_H_
