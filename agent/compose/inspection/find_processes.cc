#include "agent/compose/inspection/find_processes.h"

#include <algorithm>
#include <atomic>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <vector>

#include "agent/compose/project/discovery.h"
#include "agent/compose/project/outcome.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using std::chrono::steady_clock;

// The Engine runs `ps` for each container.
constexpr size_t kAskers = 8;
constexpr size_t kMaxArguments = 4 * 1024 * 1024;

// Nothing else is looked for: arguments can hold secrets, and an answer would help to guess them.
bool IsProgram(const std::string& text) {
  if (text == "java") return true;
  const bool plain = std::all_of(text.begin(), text.end(),
                                 [](unsigned char c) { return std::isalpha(c) != 0 || c == '.'; });
  return plain && std::count(text.begin(), text.end(), '.') >= 2;
}

std::string ArgumentsOf(const std::string& proc, int64_t pid) {
  std::string text =
      ReadFile(proc + "/" + std::to_string(pid) + "/cmdline", kMaxArguments).value_or("");
  return '\0' + text + '\0';
}

// As one whole argument, or the program at the end of a path.
bool Runs(const std::string& arguments, const std::string& program) {
  const std::string end = program + '\0';
  return arguments.find('\0' + end) != std::string::npos ||
         arguments.substr(0, arguments.find('\0', 1) + 1).ends_with('/' + end);
}

// All processes of this host whose arguments hold `text`, in containers or not.
std::set<int64_t> PidsWith(const std::string& proc, const std::string& text) {
  std::set<int64_t> result;
  std::error_code error;
  for (fs::directory_iterator it(proc, error), end; !error && it != end; it.increment(error)) {
    const int64_t pid = std::atoll(it->path().filename().c_str());
    if (pid > 0 && Runs(ArgumentsOf(proc, pid), text)) result.insert(pid);
  }
  return result;
}

// Asks for the processes of containers, several at a time.
class Search {
 public:
  Search(Engine* engine, std::vector<ContainerSummary> containers, std::set<int64_t> pids,
         steady_clock::time_point deadline)
      : engine_(engine),
        containers_(std::move(containers)),
        pids_(std::move(pids)),
        deadline_(deadline),
        found_(containers_.size()) {}

  // Whether each container was asked, or no process is left to be found.
  bool Run() {
    std::vector<std::thread> threads;
    for (size_t i = 0; i < std::min(kAskers, containers_.size()); ++i) {
      threads.emplace_back([this] { Ask(); });
    }
    for (std::thread& thread : threads) thread.join();
    return next_ >= containers_.size() || pids_.empty();
  }

  bool Has(size_t container) const { return found_[container]; }

 private:
  void Ask() {
    while (steady_clock::now() < deadline_) {
      const size_t i = next_++;
      if (i >= containers_.size()) return;
      const auto processes = engine_->ListProcesses(containers_[i].id);
      if (!processes.ok()) continue;  // it has ended
      const std::lock_guard<std::mutex> lock(mutex_);
      for (const ContainerProcess& process : *processes) {
        if (pids_.erase(process.pid) > 0) found_[i] = true;
      }
      if (pids_.empty()) return;
    }
  }

  Engine* const engine_;
  const std::vector<ContainerSummary> containers_;
  std::mutex mutex_;
  std::set<int64_t> pids_;  // not found in a container yet
  const steady_clock::time_point deadline_;
  std::atomic<size_t> next_{0};
  std::vector<bool> found_;
};

// With a process table of its own the agent would find nothing and know no better.
Status SeesContainers(Engine* engine, const std::string& proc,
                      const std::vector<ContainerSummary>& running) {
  for (const ContainerSummary& container : running) {
    const auto processes = engine->ListProcesses(container.id);
    if (processes.status().code() == StatusCode::kFailedPrecondition) return processes.status();
    if (!processes.ok() || processes->empty()) continue;
    std::error_code error;
    if (fs::exists(proc + "/" + std::to_string(processes->front().pid), error)) return OkStatus();
    return FailedPrecondition(
        "The agent cannot see the processes of this host's containers; if the agent runs in a "
        "container, add --pid=host");
  }
  return OkStatus();
}

}  // namespace

StatusOr<v1::FoundProcesses> FindProcesses(Engine* engine, const std::string& proc,
                                           const std::string& text, Millis limit) {
  if (!IsProgram(text)) {
    return InvalidArgument("A process search needs a program name: java, or a class such as " +
                           std::string("org.example.Server"));
  }
  const auto deadline = steady_clock::now() + limit;
  DROVER_ASSIGN_OR_RETURN(std::vector<ContainerSummary> running, engine->ListContainers({}));
  std::erase_if(running, [](const ContainerSummary& one) { return one.state != "running"; });
  v1::FoundProcesses result;
  const std::set<int64_t> pids = PidsWith(proc, text);
  if (pids.empty()) {
    DROVER_RETURN_IF_ERROR(SeesContainers(engine, proc, running));
    return result;
  }
  Search search(engine, running, pids, deadline);
  if (!search.Run()) {
    return DeadlineExceeded("The Docker Engine did not list the processes of " +
                            std::to_string(running.size()) + " containers within " +
                            FormatDuration(limit));
  }
  for (size_t i = 0; i < running.size(); ++i) {
    if (!search.Has(i)) continue;
    v1::FoundProcess* found = result.add_processes();
    found->set_container_name(ValidUtf8(running[i].name));
    found->set_project(ValidUtf8(Label(running[i].labels, kProjectLabel)));
    found->set_service(ValidUtf8(Label(running[i].labels, kServiceLabel)));
    found->set_stack(ValidUtf8(Label(running[i].labels, kStackLabel)));
  }
  return result;
}

}  // namespace drover::agent
