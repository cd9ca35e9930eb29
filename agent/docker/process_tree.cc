#include "agent/docker/process_tree.h"

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <sstream>

#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

// Engines mount files such as /etc/hostname from a directory that is named after the container.
bool BelongsTo(const std::string& process, const std::string& id) {
  for (const std::string& line : SplitLines(ReadFile(process + "/mountinfo").value_or(""))) {
    std::string skipped, root;
    std::istringstream(line) >> skipped >> skipped >> skipped >> root;
    if (root.find("/" + id + "/") != std::string::npos) return true;
  }
  return false;
}

// "PID (NAME) STATE PARENT ...". The name can contain any character.
std::optional<ContainerProcess> ReadProcess(const std::string& directory) {
  const std::string stat = ReadFile(directory + "/stat").value_or("");
  const size_t open = stat.find('('), close = stat.rfind(')');
  if (close == std::string::npos || open > close) return std::nullopt;
  ContainerProcess process{std::strtoll(stat.c_str(), nullptr, 10), 0,
                           stat.substr(open + 1, close - open - 1)};
  std::string state;
  std::istringstream(stat.substr(close + 1)) >> state >> process.parent;
  return process;
}

}  // namespace

StatusOr<std::vector<ContainerProcess>> ReadProcessTree(const std::string& proc,
                                                        const ContainerDetail& container) {
  if (container.pid == 0) return NotFound("The container " + container.name + " is not running");
  const std::string directory = proc + "/" + std::to_string(container.pid);
  const std::optional<ContainerProcess> first = ReadProcess(directory);
  if (!first || !BelongsTo(directory, container.id)) {
    return FailedPrecondition("The agent does not see the processes of the container " +
                              container.name +
                              "; if the agent runs in a container, add --pid=host");
  }
  std::multimap<int64_t, ContainerProcess> children;
  std::error_code error;
  for (std::filesystem::directory_iterator it(proc, error), end; !error && it != end;
       it.increment(error)) {
    if (std::strtoll(it->path().filename().c_str(), nullptr, 10) <= 0) continue;
    if (const auto process = ReadProcess(it->path())) children.emplace(process->parent, *process);
  }
  std::vector<ContainerProcess> tree{*first};
  for (size_t i = 0; i < tree.size(); ++i) {
    while (auto child = children.extract(tree[i].pid)) tree.push_back(std::move(child.mapped()));
  }
  return tree;
}

}  // namespace drover::agent
