#include "agent/compose/containers/temporary_container.h"

#include <chrono>
#include <sstream>

#include "agent/compose/project/outcome.h"
#include "common/base/log.h"

namespace drover::agent {

std::vector<std::string> ReadLastLines(Engine* engine, const ContainerDetail& container,
                                       uint32_t count) {
  constexpr Millis kTimeout{15'000};
  constexpr size_t kBytesPerLine = 1600;
  std::string bytes;
  const Status read = engine->ReadLog(container, count, /*follow=*/false, Time{},
                                      {std::chrono::steady_clock::now() + kTimeout},
                                      [&bytes, count](const std::string& piece) {
                                        bytes += piece;
                                        return bytes.size() < count * kBytesPerLine;
                                      });
  if (!read.ok()) bytes += "its log cannot be read: " + Message(read);
  std::vector<std::string> lines;
  std::istringstream in(bytes);
  for (std::string line; std::getline(in, line);) lines.push_back(ShowableLine(line));
  return lines;
}

Status RemoveLabelled(Engine* engine, const std::string& label, const std::string& except) {
  DROVER_ASSIGN_OR_RETURN(const auto containers, engine->ListContainers({label}));
  for (const ContainerSummary& container : containers) {
    if (!except.empty() && container.labels.at(label) == except) continue;
    DROVER_RETURN_IF_ERROR(engine->RemoveContainer(container.id));
    LogInfo("compose", "removed the container " + container.name);
  }
  return OkStatus();
}

std::string AddressOf(const ContainerDetail& container) {
  for (const ContainerNetwork& network : container.networks) {
    if (!network.address.empty()) return network.address;
  }
  return "";
}

}  // namespace drover::agent
