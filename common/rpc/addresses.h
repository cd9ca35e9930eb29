// Where clients take the "host:port" of a controller, they take several, separated by commas.
#ifndef DROVER_COMMON_RPC_ADDRESSES_H_
#define DROVER_COMMON_RPC_ADDRESSES_H_

#include <string>
#include <vector>

namespace drover::rpc {

// The "IP:port" of all machines that `addresses` name, sorted. Names that do not resolve are left
// out. Waits for DNS.
std::vector<std::string> ResolveAddresses(const std::string& addresses);

}  // namespace drover::rpc

#endif  // DROVER_COMMON_RPC_ADDRESSES_H_
