#include "agent/compose/tunnel/container_dialer.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>

#include "agent/compose/containers/closing.h"
#include "agent/compose/project/discovery.h"
#include "common/base/words.h"
#include "common/crypto/tls_relay.h"
#include "common/tunnel/protocol.h"

namespace drover::agent {
namespace {

constexpr size_t kMaxRememberedTargets = 1024;
constexpr char kSharedNetworkPrefix[] = "container:";

// Returns 0 and sets `connected`, or returns an errno.
int ConnectSocket(const SocketAddress& address, Millis timeout, OpenFile* connected) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.ip.c_str(), std::to_string(address.port).c_str(), &hints, &found) !=
      0) {
    return EINVAL;
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, ::freeaddrinfo);
  OpenFile fd(::socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (fd.get() < 0) return errno;
  const int on = 1;
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (::connect(fd.get(), found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS) {
    return errno;
  }
  pollfd waiting{fd.get(), POLLOUT, 0};
  if (::poll(&waiting, 1, static_cast<int>(timeout.count())) <= 0) return ETIMEDOUT;
  int error = 0;
  socklen_t size = sizeof(error);
  if (::getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) return errno;
  if (error == 0) *connected = std::move(fd);
  return error;
}

Status NotRunning(const v1::OpenTunnel& request) {
  return Unavailable("Service " + request.service() + " of project " + request.project() +
                     " has no running container");
}

Status NotListening(const std::string& container, uint16_t port) {
  return Unavailable("Container " + container + " does not accept connections on port " +
                     std::to_string(port) +
                     "; if it has finished starting, check its http.port and network.host");
}

Status NoRoute(const std::string& container, uint16_t port, const std::string& reason) {
  return FailedPrecondition("The agent has no route to container " + container + " (" + reason +
                            "); publish the port on loopback with ports: [\"127.0.0.1::" +
                            std::to_string(port) + "\"], or list direct endpoints");
}

StatusOr<OpenFile> ConnectToAny(const std::vector<SocketAddress>& addresses,
                                const std::string& container, uint16_t port) {
  std::vector<std::string> failures;
  for (const SocketAddress& address : addresses) {
    OpenFile connected(-1);
    const int error = ConnectSocket(
        address, tunnel::kDialTimeout / static_cast<int64_t>(addresses.size()), &connected);
    if (error == 0) return connected;
    // Docker's proxy for a published port would accept the connection and then drop it.
    if (error == ECONNREFUSED && !address.published) return NotListening(container, port);
    failures.push_back(address.ip + " port " + std::to_string(address.port) + ": " +
                       std::strerror(error));
  }
  return NoRoute(container, port, Joined(failures, ", "));
}

Status PolicyAllowsTunnel(const Policy& policy, uint32_t port, const std::string& working_dir,
                          const std::string& image) {
  DROVER_RETURN_IF_ERROR(policy.AllowsTunnel(port));
  DROVER_RETURN_IF_ERROR(policy.AllowsPath(working_dir));
  return policy.AllowsImage(image);
}

}  // namespace

ContainerDialer::ContainerDialer(Engine* engine, ProjectCatalog* catalog, PolicyFile* policy,
                                 std::string state_dir)
    : engine_(engine), catalog_(catalog), policy_(policy), state_dir_(std::move(state_dir)) {}

StatusOr<ContainerDialer::Target> ContainerDialer::ScanForTarget(const v1::OpenTunnel& request) {
  DROVER_ASSIGN_OR_RETURN(
      const std::vector<ContainerSummary> containers,
      engine_->ListContainers({std::string(kProjectLabel) + "=" + request.project(),
                               std::string(kServiceLabel) + "=" + request.service()}));
  const auto running = [](const ContainerSummary& container) {
    return container.state == "running" && IsServiceContainer(container.labels);
  };
  if (std::ranges::none_of(containers, running)) return NotRunning(request);
  const HostScan scan = catalog_->Scan();
  DROVER_RETURN_IF_ERROR(scan.engine);
  DROVER_RETURN_IF_ERROR(ProjectCatalog::Find(scan, request.project()).status());
  DROVER_ASSIGN_OR_RETURN(const ProjectPlace place,
                          ProjectCatalog::Find(scan, request.project(), request.service()));
  const ContainerSummary* container = scan.ContainerOf(request.project(), request.service());
  if (container == nullptr) return NotRunning(request);
  DROVER_ASSIGN_OR_RETURN(const EngineInfo info, engine_->Info());
  return Target{container->id, place.working_dir, info.rootless};
}

StatusOr<ContainerDetail> ContainerDialer::InspectRunning(const v1::OpenTunnel& request,
                                                          const std::string& id) {
  StatusOr<ContainerDetail> seen = engine_->InspectContainer(id);
  const bool gone =
      seen.ok() ? seen->state != "running" : seen.status().code() == StatusCode::kNotFound;
  if (gone) return NotRunning(request);
  return seen;
}

StatusOr<std::pair<ContainerDialer::Target, ContainerDetail>> ContainerDialer::FindRunning(
    const v1::OpenTunnel& request) {
  const std::pair key(request.project(), request.service());
  std::unique_lock lock(mutex_);
  const auto known = targets_.find(key);
  Target target = known == targets_.end() ? Target() : known->second;
  lock.unlock();
  if (!target.id.empty()) {
    StatusOr<ContainerDetail> same = InspectRunning(request, target.id);
    if (same.ok()) return std::pair(target, *std::move(same));
  }
  DROVER_ASSIGN_OR_RETURN(target, ScanForTarget(request));
  DROVER_ASSIGN_OR_RETURN(ContainerDetail container, InspectRunning(request, target.id));
  lock.lock();
  if (targets_.size() >= kMaxRememberedTargets) targets_.clear();
  targets_[key] = target;
  return std::pair(target, std::move(container));
}

StatusOr<std::vector<SocketAddress>> ContainerDialer::AddressesOf(const ContainerDetail& container,
                                                                  bool rootless, uint16_t port) {
  ContainerDetail network = container;
  if (container.network_mode.starts_with(kSharedNetworkPrefix)) {
    DROVER_ASSIGN_OR_RETURN(
        network,
        engine_->InspectContainer(container.network_mode.substr(sizeof(kSharedNetworkPrefix) - 1)));
  }
  if (network.network_mode == "host") {
    DROVER_ASSIGN_OR_RETURN(const auto processes, engine_->ListProcesses(container.id));
    StatusOr<std::vector<SocketAddress>> listening = ListeningAddresses(processes, port);
    if (listening.ok() && !listening->empty()) return listening;
    // Rootless Docker's "host" network is a namespace of its own.
    if (!rootless) return listening.ok() ? NotListening(container.name, port) : listening.status();
  }
  // The networks of a rootless Engine are not the host's: their addresses may be anyone's here.
  if (rootless) network.networks.clear();
  std::vector<SocketAddress> addresses = RoutableAddresses(network, port);
  if (!addresses.empty()) return addresses;
  return NoRoute(container.name, port,
                 rootless ? "the Engine is rootless"
                          : "this host is on none of its networks, as with overlay or macvlan");
}

StatusOr<ContainerConnection> ContainerDialer::Dial(const v1::OpenTunnel& request) {
  const std::shared_ptr<const Policy> policy = policy_->Current();
  DROVER_RETURN_IF_ERROR(policy->AllowsTunnel(request.port()));
  const auto port = static_cast<uint16_t>(request.port());
  DROVER_ASSIGN_OR_RETURN(const auto found, FindRunning(request));
  const Target& target = found.first;
  const ContainerDetail& container = found.second;
  DROVER_RETURN_IF_ERROR(PolicyAllowsTunnel(*policy, port, target.working_dir, container.image));
  const uint16_t dialed = port == 0 ? container.closed_port : port;
  if (dialed == 0) return Unavailable("Container " + container.name + " is open to its clients");
  const auto addresses = AddressesOf(container, target.rootless, dialed);
  StatusOr<OpenFile> socket =
      addresses.ok() ? ConnectToAny(*addresses, container.name, dialed) : addresses.status();
  if (socket.status().code() == StatusCode::kUnavailable) return socket.status();
  // If it stopped meanwhile, its address may have gone to another container, or have no route.
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail after, InspectRunning(request, target.id));
  if (after.started_at != container.started_at) return NotRunning(request);
  DROVER_RETURN_IF_ERROR(socket.status());
  auto still_allowed = [file = policy_, checked = policy, port, directory = target.working_dir,
                        image = container.image]() mutable -> Status {
    const std::shared_ptr<const Policy> current = file->Current();
    if (current == checked) return OkStatus();
    DROVER_RETURN_IF_ERROR(PolicyAllowsTunnel(*current, port, directory, image));
    checked = current;
    return OkStatus();
  };
  ContainerConnection connection{*std::move(socket), std::move(still_allowed)};
  const std::string key =
      port == 0 ? ReadClosedKey(ClosedDirectory(state_dir_, request.project(), request.service()))
                : "";
  if (key.empty()) return connection;
  // A node that has not taken the certificate needs the controller's own login.
  const auto reconnect = [addresses = *addresses, dialed] {
    return ConnectToAny(addresses, "", dialed).value_or(OpenFile(-1));
  };
  DROVER_ASSIGN_OR_RETURN(connection.relay,
                          crypto::TlsRelay::Start(&connection.socket, key, reconnect));
  return connection;
}

}  // namespace drover::agent
