#include "agent/restic/repository.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <re2/re2.h>
#include <sched.h>
#include <algorithm>
#include <array>
#include <climits>
#include <csignal>
#include <set>
#include <thread>

#include "agent/restic/task.h"
#include "agent/volumes/descriptor.h"
#include "common/base/words.h"

namespace drover::agent::restic {
namespace {

using nlohmann::json;

constexpr size_t kQuotedLines = 4, kLongestQuote = 400, kShortId = 8;
// restic itself retries for up to 15 minutes, and ssh can wait forever.
constexpr Millis kAnswerLimit{180'000};
constexpr Millis kTimeToUnlock{10'000};
constexpr Millis kLockWait = std::chrono::minutes(10), kLockPoll{3000};

std::vector<char*> WordPointers(std::vector<std::string>& words) {
  std::vector<char*> pointers(words.size() + 1);
  std::ranges::transform(words, pointers.begin(), [](std::string& word) { return word.data(); });
  return pointers;
}

pid_t StartRestic(std::vector<std::string> arguments,
                  const std::map<std::string, std::string>& variables, const std::string& directory,
                  int output) {
  std::vector<std::string> environment;
  environment.reserve(variables.size());
  for (const auto& [name, value] : variables) environment.emplace_back(name + "=").append(value);
  const std::vector<char*> argv = WordPointers(arguments), envp = WordPointers(environment);
  const pid_t pid = ::fork();
  if (pid != 0) return pid;
  // On SIGINT, restic removes its lock.
  ::prctl(PR_SET_PDEATHSIG, SIGINT);
  std::signal(SIGINT, SIG_DFL);
  ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  // restic tests a young lock of its own host by sending SIGHUP to that process ID, which may be
  // another program's or from a container. Under another host name, only a lock's age counts.
  constexpr std::string_view kOtherHost = "drover-unlock";
  if (arguments.back() == "unlock" &&
      (::unshare(CLONE_NEWUTS) != 0 || ::sethostname(kOtherHost.data(), kOtherHost.size()) != 0))
    ::_exit(127);
  if (::chdir(directory.c_str()) == 0) ::execve(argv[0], argv.data(), envp.data());
  ::_exit(127);
}

// Returns the wait status, or nothing if `limit` has ended it. An ssh that restic has started may
// keep the pipe open for longer.
std::optional<int> ReadUntilExit(pid_t pid, int output, std::optional<Millis> limit,
                                 const std::function<void(const std::string&)>& on_line) {
  const auto start = std::chrono::steady_clock::now();
  bool was_interrupted = false;
  std::array<char, 4096> buffer{};
  std::string line;
  int status = -1;
  for (bool runs = true;;) {
    runs = runs && ::waitpid(pid, &status, WNOHANG) == 0;
    const auto elapsed = std::chrono::steady_clock::now() - start;
    if (runs && limit && elapsed > *limit && !std::exchange(was_interrupted, true))
      ::kill(pid, SIGINT);
    if (runs && limit && elapsed > *limit + kTimeToUnlock) ::kill(pid, SIGKILL);
    pollfd readable{output, POLLIN, 0};
    const ssize_t count =
        ::poll(&readable, 1, runs ? 50 : 0) > 0 ? ::read(output, buffer.data(), buffer.size()) : 0;
    if (count <= 0 && !runs) break;
    for (const char c :
         std::string_view(buffer.data(), static_cast<size_t>(std::max<ssize_t>(count, 0)))) {
      c == '\n' || c == '\r' ? on_line(std::exchange(line, "")) : line.push_back(c);
    }
  }
  on_line(line);
  return was_interrupted && status != 0 ? std::nullopt : std::optional(status);
}

std::string DescribeExit(int status) {
  return WIFSIGNALED(status) ? " was killed by signal " + std::to_string(WTERMSIG(status))
                             : " exited with " + std::to_string(WEXITSTATUS(status));
}

std::string TagValue(const json& snapshot, const std::string& prefix) {
  for (const std::string tag : snapshot.value("tags", json::array())) {
    if (tag.starts_with(prefix)) return tag.substr(prefix.size());
  }
  return "";
}

}  // namespace

Status Repository::RunOnce(std::vector<std::string> arguments, const std::string& directory,
                           const OnMessage& on_message) const {
  const std::string command = arguments.front();
  arguments.insert(arguments.begin(), {program_, "--json"});
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return FileFailure("a pipe", "created");
  const Descriptor output(ends[0]), input(ends[1]);
  // restic keeps the pipe readable itself, so that its last words do not raise SIGPIPE.
  ::fcntl(output.get(), F_SETFD, 0);
  std::map<std::string, std::string> variables = variables_;
  // From 0.17, other commands would see only the snapshots of that host.
  if (command != "backup") variables.erase("RESTIC_HOST");
  const pid_t pid = StartRestic(arguments, variables, directory, input.get());
  if (pid < 0) return FileFailure(program_, "started");
  std::vector<std::string> said;  // the first lines, and the last
  const auto on_line = [&](std::string line) {
    json message = json::parse(line, nullptr, /*allow_exceptions=*/false);
    // Before 0.17, that is text.
    if (command == "version" && line.starts_with("restic "))
      message = {{"version", line.substr(7)}};
    if (message.contains("message")) {
      line = message.at("message");
    } else if (message.contains("item") && message.contains("error")) {
      // 0.14 names a file that it cannot read, but not the cause.
      const std::string cause = message.value("error", json::object()).value("message", "");
      line = "cannot read " + message.value("item", "") + (cause.empty() ? "" : ": " + cause);
    } else if (message.is_structured() && !message.contains("error")) {
      if (on_message) on_message(message);
      return;
    }
    // The lines of a stack trace have no space.
    if (line.find(' ') == std::string::npos || std::ranges::count(said, line) > 0) return;
    if (!said.empty() && line.find("retrying after") != std::string::npos) return;
    if (said.size() == kQuotedLines) said.pop_back();
    said.push_back(line.substr(0, line.find(' ', kLongestQuote)));
  };
  const bool is_transfer = command == "backup" || command == "restore" || command == "check";
  const std::optional<Millis> limit = is_transfer ? transfer_limit_ : kAnswerLimit;
  const std::optional<int> status = ReadUntilExit(pid, output.get(), limit, on_line);
  if (status == 0) return OkStatus();
  // restic saves the snapshot all the same.
  constexpr int kSomeFilesUnread = 3;
  const bool is_incomplete = command == "backup" && status && WIFEXITED(*status) &&
                             WEXITSTATUS(*status) == kSomeFilesUnread;
  said.insert(said.begin(),
              "restic " + command +
                  (status ? DescribeExit(*status)
                          : " did not finish within " + FormatDuration(limit.value_or(Millis()))));
  return is_incomplete ? DataLoss(Joined(said, "\n  ")) : Unavailable(Joined(said, "\n  "));
}

Status Repository::Run(const std::vector<std::string>& arguments, const std::string& directory,
                       const OnMessage& on_message) const {
  const auto until =
      std::chrono::steady_clock::now() + std::min(kLockWait, transfer_limit_.value_or(kLockWait));
  for (int tries = 0;; ++tries) {
    Status status = RunOnce(arguments, directory, on_message);
    // Before 0.17, that has no exit code of its own.
    if (Message(status).find("is already locked") == std::string::npos) return status;
    if (tries > 0 && std::chrono::steady_clock::now() >= until) return status;
    if (tries == 1)
      Emit("say", "Another restic command has locked the repository. Waiting for up to " +
                      FormatDuration(kLockWait) + "…");
    if (tries > 0) std::this_thread::sleep_for(kLockPoll);
    if (tries == 0) RunOnce({"unlock"}, "/", nullptr).IgnoreError();
  }
}

std::optional<std::pair<int, int>> Repository::Version() const {
  std::optional<std::pair<int, int>> version;
  RunOnce({"version"}, "/", [&version](const json& message) {
    std::pair<int, int> read;
    if (message.is_object() && RE2::PartialMatch(message.value("version", ""), R"(^(\d+)\.(\d+))",
                                                 &read.first, &read.second))
      version = read;
  }).IgnoreError();
  return version;
}

Status Repository::Restore(const std::string& id, const std::string& filter,
                           const std::string& directory) const {
  std::vector<std::string> arguments = {"restore",   id,           "--quiet",
                                        "--no-lock", "--target=.", filter};
  // From 0.17.1, it removes the attributes that the snapshot lacks, which SELinux denies for its
  // labels. Only from 0.18 can it leave them alone.
  if (Version() >= std::pair(0, 18)) arguments.emplace_back("--exclude-xattr=*");
  Status status = Run(arguments, directory);
  if (Message(status).find("xattr.") == std::string::npos) return status;
  return FailedPrecondition(
      Message(status) +
      "\nThe backup is not damaged: restic 0.17 cannot restore on a host with "
      "SELinux. Install restic 0.18 or later");
}

Status Repository::Check() const {
  const auto check = [this](const char* lock) {
    return Run({"check", "--quiet", "--with-cache", "--read-data-subset=100M", lock});
  };
  // A lock would fail the backups of other hosts. Without one, a prune can look like damage.
  return check("--no-lock").ok() ? OkStatus() : check("--no-lock=false");
}

StatusOr<std::vector<Snapshot>> Repository::List(bool lock) const {
  if (const auto version = Version(); version && *version < std::pair(0, 14)) {
    return FailedPrecondition("restic 0." + std::to_string(version->second) +
                              " is too old; install restic 0.14 or later");
  }
  std::vector<Snapshot> all;
  const auto add = [&all](const json& list) {
    if (!list.is_array()) return;
    for (const json& one : list) {
      all.push_back({one.value("id", "").substr(0, kShortId), one.value("hostname", ""),
                     TagValue(one, "project="), TagValue(one, "cluster="),
                     ParseTime(one.value("time", "")).value_or(Time())});
    }
  };
  DROVER_RETURN_IF_ERROR(
      Run({"snapshots", "--tag=drover", lock ? "--no-lock=false" : "--no-lock"}, "/", add));
  std::ranges::stable_sort(all, std::greater(), &Snapshot::time);
  return all;
}

bool IsThisHost(const std::string& name) {
  std::array<char, HOST_NAME_MAX + 1> own{};
  return ::gethostname(own.data(), HOST_NAME_MAX) == 0 && name == own.data();
}

StatusOr<Snapshot> ChooseSnapshot(std::vector<Snapshot> all, const std::string& id,
                                  const std::string& project) {
  if (all.empty()) return NotFound("the repository has no backup by Drover; check its location");
  const bool wants_newest = id.empty() || id == "latest";
  const auto named = std::ranges::find(all, id.substr(0, kShortId), &Snapshot::id);
  if (named != all.end()) return *named;
  if (wants_newest && std::ranges::count(all, project, &Snapshot::project) > 0)
    std::erase_if(all, [&project](const Snapshot& one) { return one.project != project; });
  std::set<std::string> clusters;
  std::string list;
  for (const Snapshot& one : all) {
    if (!clusters.insert(one.project + "/" + one.cluster_uuid).second) continue;
    const auto count = std::ranges::count(all, one.cluster_uuid, &Snapshot::cluster_uuid);
    list += "\n  --snapshot " + one.id + "   (project " + one.project + " on " + one.host + ", " +
            FormatTime(one.time) + "; backed up " + Times(count) + ")";
  }
  if (wants_newest && clusters.size() == 1) return all.front();
  return InvalidArgument((wants_newest ? "the repository has backups of several clusters"
                                       : "the repository has no backup " + id) +
                         ". Choose one; this is the newest of each cluster:" + list +
                         "\nA node that starts without its data forms a new cluster. restic "
                         "snapshots lists every backup.");
}

}  // namespace drover::agent::restic
