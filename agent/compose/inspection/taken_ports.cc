#include "agent/compose/inspection/taken_ports.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include "agent/compose/project/outcome.h"
#include "agent/docker/container_fields.h"

namespace drover::agent {
namespace {

bool IsAnyAddress(const std::string& address) {
  return address.empty() || address == "0.0.0.0" || address == "::";
}

// Binds as the Engine would. That takes the port from nobody, because it does not listen.
bool HasListener(const ContainerPort& port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port.host_port));
  if (!port.host_ip.empty() && ::inet_pton(AF_INET, port.host_ip.c_str(), &address.sin_addr) != 1)
    return false;
  const int descriptor = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const bool is_taken =
      ::bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
      errno == EADDRINUSE;
  ::close(descriptor);
  return is_taken;
}

}  // namespace

std::map<uint32_t, std::string> FindTakenPorts(Engine* engine,
                                               const std::vector<ContainerPort>& wanted) {
  if (wanted.empty()) return {};
  const auto containers = engine->ListContainers({}).value_or(std::vector<ContainerSummary>());
  std::map<uint32_t, std::string> taken;
  for (const ContainerPort& port : wanted) {
    const auto collides = [&port](const ContainerPort& other) {
      return other.host_port == port.host_port &&
             (other.host_ip == port.host_ip || IsAnyAddress(other.host_ip) ||
              IsAnyAddress(port.host_ip));
    };
    const auto holder = std::ranges::find_if(containers, [&](const ContainerSummary& container) {
      return container.state != "exited" && container.state != "created" &&
             std::ranges::any_of(container.ports, collides);
    });
    if (holder != containers.end()) {
      taken[port.host_port] = holder->name;
    } else if (HasListener(port)) {
      taken[port.host_port] = "";
    }
  }
  return taken;
}

std::string DescribeStartError(Engine* engine, const ContainerDetail& container) {
  const std::map<uint32_t, std::string> taken =
      FindTakenPorts(engine, FixedPorts(container.fields));
  if (taken.empty()) return ShowableLine(container.error);
  const auto& [port, holder] = *taken.begin();
  return ShowableLine((holder.empty() ? "another program" : "the container " + holder) +
                      " has port " + std::to_string(port) + "; " + container.error);
}

}  // namespace drover::agent
