#include "agent/docker/listening_ports.h"

#include <cstdlib>
#include <sstream>

#include "agent/docker/process_tree.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

// See proc_net(5): "0: 0100007F:23F0 00000000:0000 0A …", where 0A is LISTEN.
void AddListeners(const std::string& table, std::set<uint32_t>* ports) {
  for (const std::string& line : SplitLines(table)) {
    std::string slot, local, remote, state;
    std::istringstream(line) >> slot >> local >> remote >> state;
    const size_t colon = local.find(':');
    if (state != "0A" || colon == std::string::npos) continue;
    const std::string address = local.substr(0, colon);
    if (address.ends_with("7F") || address == "00000000000000000000000001000000") continue;
    ports->insert(static_cast<uint32_t>(std::strtoul(local.c_str() + colon + 1, nullptr, 16)));
  }
}

}  // namespace

StatusOr<std::set<uint32_t>> ListeningPorts(const std::string& proc,
                                            const ContainerDetail& container) {
  // In another PID namespace, the number would belong to another process.
  DROVER_RETURN_IF_ERROR(ReadProcessTree(proc, container).status());
  const std::string net = proc + "/" + std::to_string(container.pid) + "/net/";
  DROVER_ASSIGN_OR_RETURN(const std::string table, ReadFile(net + "tcp"));
  std::set<uint32_t> ports;
  AddListeners(table, &ports);
  AddListeners(ReadFile(net + "tcp6").value_or(""), &ports);
  return ports;
}

}  // namespace drover::agent
