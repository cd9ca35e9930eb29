#include "agent/compose/tunnel/container_addresses.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <array>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>
#include <system_error>

#include "common/base/open_file.h"

namespace drover::agent {
namespace {

// Not getifaddrs: it needs a netlink socket, which the agent's systemd unit does not allow.
bool IsInAttachedNetwork(const std::string& ip) {
  in_addr wanted{};
  if (::inet_pton(AF_INET, ip.c_str(), &wanted) != 1) return false;
  const OpenFile socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifconf list{};
  if (::ioctl(socket.get(), SIOCGIFCONF, &list) != 0) return false;  // asks for the size
  std::vector<ifreq> entries(static_cast<size_t>(list.ifc_len) / sizeof(ifreq));
  list.ifc_req = entries.data();
  if (::ioctl(socket.get(), SIOCGIFCONF, &list) != 0) return false;
  entries.resize(static_cast<size_t>(list.ifc_len) / sizeof(ifreq));
  const auto bits = [](const sockaddr& address) {
    sockaddr_in inet{};
    std::memcpy(&inet, &address, sizeof(inet));
    return inet.sin_addr.s_addr;
  };
  for (ifreq& entry : entries) {
    const in_addr_t own = bits(entry.ifr_addr);
    if (::ioctl(socket.get(), SIOCGIFNETMASK, &entry) != 0) continue;
    if (((own ^ wanted.s_addr) & bits(entry.ifr_netmask)) == 0) return true;
  }
  return false;
}

// Where to connect to reach a socket that is bound to `ip`.
std::string DialableIp(const std::string& ip) {
  if (ip.empty() || ip == "0.0.0.0") return "127.0.0.1";
  return ip == "::" ? "::1" : ip;
}

uint32_t HexNumber(std::string_view digits) {
  constexpr int kBase = 16;
  uint32_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, kBase);
  return number;
}

// /proc/net/tcp prints an address as one or four 32-bit words in the machine's byte order.
std::string IpOfProcNotation(std::string_view hex) {
  constexpr size_t kWordDigits = 8;
  std::array<uint32_t, 4> words{};
  for (size_t i = 0; i < words.size() && i * kWordDigits < hex.size(); ++i) {
    words.at(i) = HexNumber(hex.substr(i * kWordDigits, kWordDigits));
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(hex.size() == kWordDigits ? AF_INET : AF_INET6, words.data(), text.data(),
              text.size());
  return text.data();
}

// The targets of the processes' descriptors, such as "socket:[4711]".
std::set<std::string> OpenedBy(const std::vector<ContainerProcess>& processes) {
  std::set<std::string> targets;
  for (const ContainerProcess& process : processes) {
    std::error_code error;
    std::filesystem::directory_iterator entry("/proc/" + std::to_string(process.pid) + "/fd",
                                              error);
    for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
      std::error_code closed;
      const std::filesystem::path target = std::filesystem::read_symlink(entry->path(), closed);
      if (!closed) targets.insert(target.string());
    }
  }
  return targets;
}

}  // namespace

std::vector<SocketAddress> RoutableAddresses(const ContainerDetail& container, uint16_t port) {
  std::vector<SocketAddress> addresses;
  for (const ContainerNetwork& network : container.networks) {
    if (IsInAttachedNetwork(network.address)) addresses.push_back({network.address, port});
  }
  for (const ContainerPort& published : container.ports) {
    if (published.container_port != port || published.host_port == 0) continue;
    addresses.push_back(
        {DialableIp(published.host_ip), static_cast<uint16_t>(published.host_port), true});
  }
  return addresses;
}

StatusOr<std::vector<SocketAddress>> ListeningAddresses(
    const std::vector<ContainerProcess>& processes, uint16_t port) {
  const std::set<std::string> opened = OpenedBy(processes);
  if (opened.empty()) {
    return FailedPrecondition(
        "The container uses the host's network, and the agent cannot read its processes in /proc "
        "to confirm that port " +
        std::to_string(port) + " is theirs; run the agent as root, or list direct endpoints");
  }
  enum Column : uint8_t { kLocal = 1, kState = 3, kInode = 9 };
  std::vector<SocketAddress> addresses;
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream lines(table);
    for (std::string line; std::getline(lines, line);) {
      std::array<std::string, kInode + 1> columns;
      std::istringstream words(line);
      for (std::string& column : columns) words >> column;
      if (columns[kState] == "st") continue;
      // The kernel lists listening sockets first, and the rest can be long.
      if (columns[kState] != "0A") break;
      const std::string_view local = columns[kLocal];
      const size_t colon = local.find(':');
      if (HexNumber(local.substr(colon + 1)) != port) continue;
      if (!opened.contains("socket:[" + columns[kInode] + "]")) continue;
      const std::string ip = IpOfProcNotation(local.substr(0, colon));
      addresses.push_back({DialableIp(ip), port});
      // For a host whose loopback interface has no IPv6 address.
      if (ip == "::") addresses.push_back({DialableIp(""), port});
    }
  }
  return addresses;
}

}  // namespace drover::agent
