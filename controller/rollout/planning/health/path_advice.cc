#include "controller/rollout/planning/health/path_advice.h"

#include "common/base/quoting.h"
#include "common/base/words.h"

namespace drover::rollout {
namespace {

std::string OctalMode(const PathFault& fault) {
  std::string mode;
  for (const unsigned shift : {6U, 3U, 0U}) mode += std::to_string((fault.mode >> shift) & 7U);
  return mode;
}

std::string OwnerAndMode(const PathFault& fault) {
  return " (owner " + std::to_string(fault.owner) + ", mode " + OctalMode(fault) + ")";
}

// In a container, because the host may know that user by another ID.
PathAdvice AdviseOnDenial(const PathFault& fault, const PathOwner& node) {
  const char* access =
      fault.kind == PathFault::Kind::kUnreadable ? " may not read " : " may not write to ";
  PathAdvice advice{node.name + access + fault.host_path + OwnerAndMode(fault),
                    "give it to the user that runs OpenSearch in the container"};
  if (fault.user.empty()) return advice;
  const bool owns = fault.user.substr(0, fault.user.find(':')) == std::to_string(fault.owner);
  advice.remedy = (owns ? "to allow that to user " : "to give it to user ") + fault.user +
                  ", run on " + node.host;
  advice.command = "docker run --rm --network none --user 0 --volume " + ShellWord(fault.mount) +
                   " --entrypoint " + (owns ? "chmod " : "chown ") + ShellWord(node.image) +
                   (fault.is_own_directory ? " -R " : " ") +
                   (owns ? "u+rwX" : ShellWord(fault.user)) + " " + ShellWord(fault.path);
  return advice;
}

// `docker cp` would mount the lost source again. The file may be a key, so it keeps its mode.
std::string SaveCommand(const PathFault& fault, const std::string& container) {
  const std::string file = ShellWord(fault.host_path);
  return (fault.kind == PathFault::Kind::kMissing ? "" : "rmdir " + file + " && ") +
         "docker exec " + ShellWord(container) + " cat " + ShellWord(fault.path) +
         " | install -D -o " + std::to_string(fault.owner) + " -m " + OctalMode(fault) +
         " /dev/stdin " + file;
}

PathAdvice AdviseOnLostSources(const std::vector<PathFault>& faults, const PathOwner& node) {
  const bool is_missing = faults.front().kind == PathFault::Kind::kMissing;
  std::vector<std::string> paths, saves;
  for (const PathFault& fault : faults) {
    if (fault.kind != faults.front().kind) continue;
    paths.push_back(fault.host_path);
    if (fault.is_in_container) saves.push_back(SaveCommand(fault, node.container));
  }
  const bool is_one = paths.size() == 1;
  const std::string them = is_one ? "it" : "them";
  PathAdvice advice{ListInWords(paths) + (is_one ? " is " : " are ") + "missing on the host",
                    "put " + them + " back, or correct the mounts of " + node.name};
  if (!is_missing) {
    advice = {
        ListInWords(paths) + (is_one ? " is an empty directory" : " are empty directories") +
            " on the host, which Docker creates in place of a missing file",
        "put the " + std::string(is_one ? "file" : "files") + " back, after this on " + node.host,
        "rmdir " + ShellArguments(paths)};
  }
  if (saves.empty()) return advice;
  advice.remedy = "before the container stops, save its copy, as root on " + node.host;
  advice.command = Joined(saves, " && ");
  return advice;
}

}  // namespace

std::string PathAdvice::InOneLine() const {
  return command.empty() ? remedy : remedy + ": " + command;
}

std::optional<PathAdvice> AdviseOnPaths(const std::vector<PathFault>& faults,
                                        const PathOwner& node) {
  if (faults.empty()) return std::nullopt;
  const PathFault& first = faults.front();
  switch (first.kind) {
    case PathFault::Kind::kMissing:
    case PathFault::Kind::kEmptyDirectory:
      return AdviseOnLostSources(faults, node);
    case PathFault::Kind::kUnreadable:
    case PathFault::Kind::kUnwritable:
      return AdviseOnDenial(first, node);
    case PathFault::Kind::kReadOnlyMount:
      break;
  }
  return PathAdvice{node.name + " has to write to " + first.host_path + ", but mounts it read-only",
                    "remove :ro or read_only from that mount in the Compose file"};
}

}  // namespace drover::rollout
