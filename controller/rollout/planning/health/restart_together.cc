#include "controller/rollout/planning/health/restart_together.h"

#include <map>
#include <utility>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"

namespace drover::rollout {

std::string HowToRestartTogether(const ClusterSpec& spec) {
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> services;
  for (const MemberSpec& member : spec.members)
    services[{member.host, member.project}].push_back(member.service);
  std::vector<std::string> stops;
  stops.reserve(services.size());
  for (const auto& [place, names] : services) {
    stops.push_back("on " + place.first + ": docker compose -p " + ShellWord(place.second) +
                    " stop " + ShellArguments(names));
  }
  return "stop all nodes, which takes search down (" + Joined(stops, "; ") +
         "), and start them with a backup: " + printed::Repair(spec.name);
}

}  // namespace drover::rollout
