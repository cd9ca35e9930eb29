#include "common/rpc/addresses.h"

#include <netdb.h>

#include <array>
#include <set>

#include "common/base/words.h"

namespace drover::rpc {
namespace {

void AddResolved(const std::string& address, std::set<std::string>* resolved) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return;
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0,
                      NI_NUMERICHOST) != 0) {
      continue;
    }
    const std::string ip = text.data();
    resolved->insert((entry->ai_family == AF_INET6 ? "[" + ip + "]" : ip) + address.substr(colon));
  }
  ::freeaddrinfo(found);
}

}  // namespace

std::vector<std::string> ResolveAddresses(const std::string& addresses) {
  std::set<std::string> resolved;
  for (const std::string& address : SplitList(addresses)) AddResolved(address, &resolved);
  return {resolved.begin(), resolved.end()};
}

}  // namespace drover::rpc
