#include "agent/local/takeover.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <thread>
#include <vector>

#include "agent/policy/policy.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

using std::filesystem::path;

constexpr Millis kIdlePoll{100};

// The paths that are exactly `depth` levels below `directory`, sorted.
std::vector<path> EntriesBelow(const path& directory, int depth) {
  if (depth == 0) return {directory};
  std::vector<path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    const std::vector<path> below = EntriesBelow(it->path(), depth - 1);
    entries.insert(entries.end(), below.begin(), below.end());
  }
  std::ranges::sort(entries);
  return entries;
}

}  // namespace

StatusOr<FileLock> LockIdleLocalState(const LocalState& state, Millis patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (true) {
    {
      auto lock = FileLock::Acquire(state.ClientsLock(), FileLock::Mode::kExclusiveNoWait);
      if (lock.ok() ? !IsFile(state.ActiveMarker())
                    : lock.status().code() != StatusCode::kAlreadyExists) {
        return lock;
      }
    }
    if (std::chrono::steady_clock::now() > deadline) break;
    // The supervisor needs the lock to remove the marker.
    std::this_thread::sleep_for(kIdlePoll);
  }
  return FailedPrecondition(
      "a single-host rollout is open on this host, or a single-host command is running or was "
      "interrupted. Check with: drover --local status. Finish or abort the rollout, then join "
      "again; the token was not used");
}

std::string TakeOverLeftovers(const LocalState& state, const std::string& agent_directory) {
  std::string failures;
  const path from = path(state.AgentDirectory()) / "files";
  for (const char* kind : {"copies", "kept"}) {
    // PROJECT/SERVICE/NAME
    for (const path& entry : EntriesBelow(from / kind, 3)) {
      const path target = path(agent_directory) / "files" / entry.lexically_relative(from);
      std::error_code error;
      std::filesystem::create_directories(target.parent_path(), error);
      if (!error) std::filesystem::rename(entry, target, error);
      if (!error) continue;
      failures += "warning: cannot move " + entry.string() + " to " + target.string() + " (" +
                  error.message() + "); move it yourself, or drover leftovers will not list it\n";
    }
  }
  return failures;
}

std::string DescribeTakeover(const LocalState& state, const std::string& host_name) {
  std::string text =
      "\nThis host was managed in single-host mode. Those rollouts can no longer be rolled back; "
      "drover leftovers lists their volume backups and retained data.\n";
  if (const StatusOr<std::string> policy = ReadFile(state.Policy()); policy.ok()) {
    text += "\nTo allow the same projects, write this to " + std::string(kDefaultPolicyPath) +
            ":\n\n" + *policy;
  }
  for (const path& file : EntriesBelow(state.Clusters(), 1)) {
    if (file.extension() != ".yaml") continue;
    std::string cluster = ReadFile(file).value_or("");
    cluster = Replaced(cluster, std::string("host: ") + kLocalHost, "host: " + host_name);
    cluster = Replaced(cluster, state.Passwords(), "/etc/drover");
    text += "\nOn the controller's machine, save this as " + file.filename().string() +
            ", create any password_file that it names, and run drover cluster apply " +
            file.filename().string() + ":\n\n" + cluster;
  }
  return text + "\n";
}

}  // namespace drover::agent
