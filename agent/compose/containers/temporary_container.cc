#include "agent/compose/containers/temporary_container.h"

#include <algorithm>
#include <chrono>
#include <sstream>

#include "agent/compose/project/outcome.h"
#include "common/base/log.h"
#include "common/base/secret_names.h"

namespace drover::agent {
namespace {

// The demo installer prints a password that it rejects.
std::string WithoutSecretValues(std::string line, const std::vector<std::string>& environment) {
  constexpr size_t kShortestSecret = 4;
  for (const std::string& entry : environment) {
    const size_t equals = entry.find('=');
    const std::string value = entry.substr(equals + 1);
    if (value.size() < kShortestSecret || !NamesSecret(entry.substr(0, equals))) continue;
    for (size_t at = line.find(value); at != std::string::npos; at = line.find(value, at + 3)) {
      line.replace(at, value.size(), "***");
    }
  }
  return line;
}

}  // namespace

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

std::vector<std::string> ReadMessages(Engine* engine, const ContainerDetail& container,
                                      size_t count) {
  constexpr uint32_t kLinesRead = 1000;
  std::vector<std::string> lines = ReadLastLines(engine, container, kLinesRead);
  std::erase_if(lines, [](const std::string& line) {
    return line.empty() || line.starts_with("at ") || line.starts_with("... ");
  });
  lines.erase(lines.begin(),
              lines.end() - static_cast<std::ptrdiff_t>(std::min(lines.size(), count)));
  for (std::string& line : lines)
    line = ValidUtf8(WithoutSecretValues(line, container.environment));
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
