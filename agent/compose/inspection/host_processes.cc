#include "agent/compose/inspection/host_processes.h"
#include <unistd.h>
#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include "agent/compose/project/discovery.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

// An entrypoint's duration, if the container runs no program with threads, or has stopped.
constexpr Millis kShortStartup{2'000}, kLongStartup{60'000};
// Docker before 27 notes a container's start after its process has begun, and later ones before.
constexpr Millis kStartNotedWithin{10'000};

std::vector<std::filesystem::path> EntriesOf(const std::string& directory) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error))
    entries.push_back(it->path());
  return entries;
}

// Since boot, the oldest first.
std::vector<Millis> ThreadStarts(const std::string& proc, int64_t pid) {
  constexpr size_t kStartField = 19;  // field 22 of proc_pid_stat(5), counted after the name
  std::vector<Millis> starts;
  for (const auto& thread : EntriesOf(proc + "/" + std::to_string(pid) + "/task")) {
    const std::string stat = ReadFile(thread / "stat").value_or("");
    const std::vector<std::string> fields = Split(stat.substr(stat.rfind(')') + 1), ' ');
    if (fields.size() <= kStartField) continue;
    starts.emplace_back(std::strtoll(fields[kStartField].c_str(), nullptr, 10) * 1000 /
                        sysconf(_SC_CLK_TCK));
  }
  std::ranges::sort(starts);
  return starts;
}

Time BootTime() {
  timespec now{}, up{};
  clock_gettime(CLOCK_REALTIME, &now);
  clock_gettime(CLOCK_BOOTTIME, &up);
  return FromUnixMillis(((now.tv_sec - up.tv_sec) * 1000) +
                        ((now.tv_nsec - up.tv_nsec) / 1'000'000));
}

using ProcessArguments = std::vector<std::string>;

// `docker compose` runs its plugin as docker-compose too, and 1.x runs below Python.
bool IsAttachedUp(const ProcessArguments& words) {
  const auto is_compose = [](const std::string& word) {
    const std::string name = std::filesystem::path(word).filename();
    return name.starts_with("docker-compose") || name == "podman-compose";
  };
  if (words.size() < 2 || (!is_compose(words[0]) && !is_compose(words[1]))) return false;
  const auto up = std::ranges::find(words, "up");
  return up != words.end() && std::none_of(up, words.end(), [](const std::string& word) {
           const bool letters = word.starts_with('-') && !word.starts_with("--");
           return (letters && word.find('d') != std::string::npos) || word == "--detach" ||
                  word == "--detach=true" || word == "--wait" || word == "--no-start";
         });
}

std::string OptionValue(const ProcessArguments& words, const ProcessArguments& names) {
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    for (const std::string& name : names) {
      if (words[i] == name) return words[i + 1];
      if (words[i].starts_with(name + "=")) return words[i].substr(name.size() + 1);
    }
  }
  return "";
}

// Compose looks for its file in the parent directories too. Empty if none has one.
std::filesystem::path NearestProject(const std::filesystem::path& start) {
  std::error_code error;
  for (auto path = std::filesystem::canonical(start, error); path.has_relative_path();
       path = path.parent_path()) {
    if (!DefaultFiles(path).empty()) return path;
  }
  return {};
}

StatusOr<bool> RunsProject(const std::filesystem::path& process, const ProcessArguments& words,
                           const ProjectPlace& project) {
  const std::string name = OptionValue(words, {"-p", "--project-name"});
  if (!name.empty()) return NormalizeProjectName(name) == project.name;
  std::string file = OptionValue(words, {"-f", "--file"});
  for (const std::string& entry : Split(ReadFile(process / "environ").value_or(""), '\0')) {
    const std::string value = entry.substr(entry.find('=') + 1);
    if (value.empty()) continue;
    if (entry.starts_with("COMPOSE_PROJECT_NAME="))
      return NormalizeProjectName(value) == project.name;
    if (entry.starts_with("COMPOSE_FILE=") && file.empty()) file = value.substr(0, value.find(':'));
  }
  std::filesystem::path directory = OptionValue(words, {"--project-directory"});
  if (directory.empty()) directory = std::filesystem::path(file).parent_path();
  if (directory.empty() && file.empty()) directory = NearestProject(process / "cwd");
  std::error_code error;
  const bool same =
      std::filesystem::equivalent(process / "cwd" / directory, project.working_dir, error);
  if (error != std::errc::permission_denied) return same;
  return FailedPrecondition(
      "process " + process.filename().string() +
      " is a foreground compose up, and the agent needs CAP_SYS_PTRACE to see its directory");
}

}  // namespace

// A process keeps its start time across exec, but its further threads begin with the server.
TimeRange LastStartup(const std::string& proc, const ContainerDetail& container,
                      const std::vector<ContainerProcess>& processes) {
  constexpr Millis kClockTicks{20};
  const Time noted = container.started_at;
  // What is older than the end of the previous run was written in that run.
  Time from = noted - kShortStartup;
  if (container.finished_at < noted) from = std::max(from, container.finished_at);
  const std::vector<Millis> init = ThreadStarts(proc, container.pid);
  if (init.empty() || processes.empty()) return {from, noted + kLongStartup, /*is_estimate=*/true};
  Time began = BootTime() + init.front();
  if (std::chrono::abs(began - noted) > kStartNotedWithin) {
    began = noted;  // the clock was set since
  } else {
    from = began;
  }
  std::vector<Millis> server;
  for (const ContainerProcess& process : processes) {
    std::vector<Millis> threads = ThreadStarts(proc, process.pid);
    if (threads.size() > server.size()) server = std::move(threads);
  }
  if (server.size() < 2) return {from, noted + kShortStartup};
  return {from, began + (server[1] - init.front()) + kClockTicks};
}

StatusOr<std::vector<int64_t>> ForegroundCompose(const std::string& proc,
                                                 const ProjectPlace& project,
                                                 const ContainerDetail& container) {
  if (container.pid != 0 && ThreadStarts(proc, container.pid).empty()) {
    return FailedPrecondition(
        "the agent cannot see the host's processes; in a container it needs --pid=host");
  }
  std::vector<int64_t> pids;
  Status unknown;
  for (const auto& process : EntriesOf(proc)) {
    const int64_t pid = std::strtoll(process.filename().c_str(), nullptr, 10);
    if (pid <= 0) continue;
    const ProcessArguments words = Split(ReadFile(process / "cmdline").value_or(""), '\0');
    if (!IsAttachedUp(words)) continue;
    const StatusOr<bool> ours = RunsProject(process, words, project);
    unknown.Update(ours.status());
    if (ours.value_or(false)) pids.push_back(pid);
  }
  if (pids.empty() && !unknown.ok()) return unknown;
  return pids;
}

}  // namespace drover::agent
