#include "common/metrics/process.h"

#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>

#include "common/metrics/registry.h"

namespace drover::metrics {
namespace {

double SecondsOf(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

double ResidentBytes() {
  uint64_t all = 0, resident = 0;
  std::ifstream("/proc/self/statm") >> all >> resident;
  return static_cast<double>(resident) * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

double OpenFiles() {
  std::error_code error;
  std::filesystem::directory_iterator files("/proc/self/fd", error);
  return error ? 0 : static_cast<double>(std::distance(begin(files), end(files)));
}

}  // namespace

std::string ProcessText() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  Registry registry;
  registry.Counter("process_cpu_seconds_total", "CPU time used.")
      .Add({}, SecondsOf(used.ru_utime) + SecondsOf(used.ru_stime));
  registry.Gauge("process_resident_memory_bytes", "Memory in use.").Set({}, ResidentBytes());
  registry.Gauge("process_open_fds", "Open files.").Set({}, OpenFiles());
  return registry.Text();
}

}  // namespace drover::metrics
