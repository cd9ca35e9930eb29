#include "agent/compose/containers/temporary_container.h"

#include <chrono>

#include "agent/compose/project/outcome.h"
#include "common/base/log.h"
#include "common/base/secret_names.h"
#include "common/base/words.h"
#include "common/health/node_log.h"

namespace drover::agent {
namespace {

// The demo installer prints a password that it rejects.
std::string WithoutSecretValues(std::string line, const std::vector<std::string>& environment) {
  constexpr size_t kShortestSecret = 4;
  for (const std::string& entry : environment) {
    const size_t equals = entry.find('=');
    const std::string value = entry.substr(equals + 1);
    if (value.size() < kShortestSecret || !NamesSecret(entry.substr(0, equals))) continue;
    line = Replaced(line, value, "***");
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
  for (const std::string& line : SplitLines(bytes)) lines.push_back(ShowableLine(line));
  return lines;
}

StatusOr<std::vector<std::string>> ReadRawLog(Engine* engine, const ContainerDetail& container,
                                              Time since, SteadyTime deadline) {
  constexpr size_t kLongestLine = 4096;
  if (std::chrono::steady_clock::now() >= deadline)
    return DeadlineExceeded("no time is left to read the log of " + container.name);
  std::vector<std::string> lines(1);
  const auto add = [&lines](const std::string& piece) {
    for (const char c : piece) {
      if (c == '\n') {
        lines.emplace_back();
      } else if (c != '\r' && lines.back().size() < kLongestLine) {
        lines.back() += c;
      }
    }
    return lines.size() <= kRawLogLines;
  };
  DROVER_RETURN_IF_ERROR(
      engine->ReadLog(container, kRawLogLines, /*follow=*/false, since, {deadline}, add));
  if (lines.back().empty()) lines.pop_back();
  return lines;
}

std::vector<std::string> ShowableMessages(const ContainerDetail& container,
                                          const std::vector<std::string>& log, size_t count) {
  std::vector<std::string> lines = health::ShortenLog(log, count);
  for (std::string& line : lines)
    line = ShowableLine(WithoutSecretValues(line, container.environment));
  return lines;
}

std::vector<std::string> ReadMessages(Engine* engine, const ContainerDetail& container,
                                      size_t count) {
  constexpr Millis kTimeout{15'000};
  const auto log =
      ReadRawLog(engine, container, Time{}, std::chrono::steady_clock::now() + kTimeout);
  if (!log.ok()) return {ShowableLine("its log cannot be read: " + Message(log.status()))};
  return ShowableMessages(container, *log, count);
}

Status RemoveLabelled(Engine* engine, const std::string& label) {
  DROVER_ASSIGN_OR_RETURN(const auto containers, engine->ListContainers({label}));
  for (const ContainerSummary& container : containers) {
    // A proxy in front of the Engine may drop the filter.
    const auto own = container.labels.find(label.substr(0, label.find('=')));
    if (own == container.labels.end()) continue;
    if (label != own->first && label != own->first + "=" + own->second) continue;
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
