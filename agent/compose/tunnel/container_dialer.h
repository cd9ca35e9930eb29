// Connects to a port of a service's container, for a tunnel.
#ifndef DROVER_AGENT_COMPOSE_TUNNEL_CONTAINER_DIALER_H_
#define DROVER_AGENT_COMPOSE_TUNNEL_CONTAINER_DIALER_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "agent/compose/project/project_catalog.h"
#include "agent/compose/tunnel/container_addresses.h"
#include "agent/compose/verbs.h"
#include "agent/docker/engine.h"
#include "agent/policy/policy_file.h"
#include "common/base/status.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Thread safe.
class ContainerDialer {
 public:
  // The first three outlive this.
  ContainerDialer(Engine* engine, ProjectCatalog* catalog, PolicyFile* policy,
                  std::string state_dir);

  // PERMISSION_DENIED: the policy does not allow the port or the image. UNAVAILABLE: the container
  // does not run, or does not listen yet. Any other error needs a change on this host. The
  // connection to a closed node with a certificate takes plain HTTP.
  StatusOr<ContainerConnection> Dial(const v1::OpenTunnel& request);

 private:
  // A container that belongs to a project in the policy's directories.
  struct Target {
    std::string id, working_dir;
    bool rootless = false;
  };

  // UNAVAILABLE unless the container runs.
  StatusOr<ContainerDetail> InspectRunning(const v1::OpenTunnel& request, const std::string& id);
  // The controller polls a node that is starting, so the usual case costs one call to the Engine.
  StatusOr<std::pair<Target, ContainerDetail>> FindRunning(const v1::OpenTunnel& request);
  StatusOr<Target> ScanForTarget(const v1::OpenTunnel& request);
  StatusOr<std::vector<SocketAddress>> AddressesOf(const ContainerDetail& container, bool rootless,
                                                   uint16_t port);

  Engine* const engine_;
  ProjectCatalog* const catalog_;
  PolicyFile* const policy_;
  const std::string state_dir_;
  std::mutex mutex_;
  // By project and service; guarded by mutex_. Scanning the host for each connection is too slow.
  std::map<std::pair<std::string, std::string>, Target> targets_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TUNNEL_CONTAINER_DIALER_H_
