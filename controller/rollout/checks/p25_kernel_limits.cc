#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

// OpenSearch's bootstrap checks: a node below them does not start.
constexpr int64_t kMaxMapCount = 262144;
constexpr int64_t kOpenFiles = 65535;

std::optional<int64_t> MapCount(const HostView& host) {
  const auto it = host.kernel_settings.find("vm.max_map_count");
  if (it == host.kernel_settings.end()) return std::nullopt;
  int64_t value = 0;
  const char* end = it->second.data() + it->second.size();
  if (std::from_chars(it->second.data(), end, value).ec != std::errc()) return std::nullopt;
  return value;
}

// A node that maps no files is not held to the limit.
bool MapsFiles(const CheckInput& in, const Match& match) {
  return NextSetting(in, match, "node.store.allow_mmap") != "false";
}

bool IsLoopback(const std::string& address) {
  return address.starts_with("127.") || address.starts_with("[::1]");
}

// Whether the bootstrap checks only warn (OpenSearch, BootstrapChecks.enforceLimits).
bool StartsAnyway(const CheckInput& in, const Match& match) {
  if (NextSetting(in, match, "discovery.type") == "single-node") return true;
  const auto start = in.world.inspection.starts.find(match.node->id);
  if (start == in.world.inspection.starts.end()) return false;
  const std::vector<std::string>& bound = start->second.bound_addresses;
  return !bound.empty() && std::all_of(bound.begin(), bound.end(), IsLoopback) &&
         IsLoopback(match.node->transport_address);
}

struct SeenLimits {
  std::vector<Problem> refused, warned;
  std::vector<std::string> unknown;
};

void LookAtLimits(const CheckInput& in, const Match& match, SeenLimits* seen) {
  if (match.host == nullptr || match.node == nullptr) return;
  std::vector<Problem>& low = StartsAnyway(in, match) ? seen->warned : seen->refused;
  const std::optional<int64_t> maps = MapCount(*match.host);
  if (!maps) {
    seen->unknown.push_back("vm.max_map_count of " + match.host->name);
  } else if (*maps < kMaxMapCount && MapsFiles(in, match)) {
    low.push_back({"vm.max_map_count of " + match.host->name + " is " + std::to_string(*maps),
                   "sysctl -w vm.max_map_count=262144 on the host, and the same in /etc/sysctl.d"});
  }
  const std::optional<int64_t>& files = match.node->max_file_descriptors;
  if (!files) {
    seen->unknown.push_back("the open file limit of " + match.Name());
  } else if (*files < kOpenFiles) {
    low.push_back({match.Name() + " is limited to " + std::to_string(*files) + " open files",
                   "raise nofile under ulimits of the service to 65535 or more"});
  }
}

Finding RunP25(const CheckInput& in) {
  SeenLimits seen;
  for (const Match& match : in.matches) LookAtLimits(in, match, &seen);
  if (!seen.refused.empty()) {
    Finding finding = BlockOf(seen.refused);
    finding.evidence += ": the node would fail its bootstrap checks";
    return finding;
  }
  if (!seen.warned.empty()) {
    Finding finding = WarnOf(seen.warned);
    finding.evidence += ": a standalone node still starts, but may reach the limit later";
    return finding;
  }
  if (!seen.unknown.empty()) {
    return NotChecked("not known: " + Join(seen.unknown),
                      "check manually: vm.max_map_count 262144, open files 65535");
  }
  return Pass("vm.max_map_count is at least 262144, open files at least 65535");
}

}  // namespace

Check P25() {
  return {.id = "P25",
          .title = "Kernel limits",
          .asks =
              "the agent of each host: vm.max_map_count; GET _nodes/stats/process: "
              "max_file_descriptors; discovery.type and the addresses that each node is bound to",
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kOnce,
          .run = &RunP25};
}

}  // namespace drover::rollout
