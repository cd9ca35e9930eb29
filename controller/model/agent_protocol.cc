#include "controller/model/agent_protocol.h"

#include <algorithm>

#include "common/base/local_state.h"
#include "common/base/printed_commands.h"
#include "common/base/protocol.h"
#include "common/base/words.h"

namespace drover::rollout {
namespace {

std::string AgentsAre(const std::vector<std::string>& hosts) {
  return hosts.size() == 1 ? "the agent of " + hosts.front() + " is "
                           : "the agents of " + ListInWords(hosts) + " are ";
}

}  // namespace

std::optional<ProtocolMismatch> FindProtocolMismatch(const std::vector<const HostView*>& hosts) {
  std::vector<std::string> older, newer;
  for (const HostView* host : hosts) {
    if (host == nullptr || !host->connected || host->protocol == kProtocol) continue;
    std::vector<std::string>& names = host->protocol < kProtocol ? older : newer;
    if (std::ranges::count(names, host->name) == 0) names.push_back(host->name);
  }
  if (!newer.empty()) {
    return ProtocolMismatch{AgentsAre(newer) + "newer than the controller",
                            "update drover-controller"};
  }
  if (older.empty()) return std::nullopt;
  // Single-host mode starts the installed agent by itself.
  return ProtocolMismatch{AgentsAre(older) + "older than the controller",
                          older.front() == kLocalHost
                              ? "update the package drover-agent, or unpack the whole archive"
                              : "update the package drover-agent there, or else run (with USER@ if "
                                "SSH needs it): " +
                                    printed::UpdateAgents(older)};
}

Status CheckProtocol(const std::vector<const HostView*>& hosts) {
  const std::optional<ProtocolMismatch> mismatch = FindProtocolMismatch(hosts);
  return mismatch ? FailedPrecondition(mismatch->what + "; " + mismatch->remedy) : OkStatus();
}

}  // namespace drover::rollout
