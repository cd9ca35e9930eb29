#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "common/base/quoting.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

void CheckHooksOn(const HostView& host, const HooksSpec& spec, std::vector<Problem>* problems) {
  for (const std::vector<std::string>* names : {&spec.around, &spec.verify}) {
    for (const std::string& name : *names) {
      const auto hook = host.hooks.find(name);
      if (hook == host.hooks.end()) {
        problems->push_back(
            {"the policy of " + host.name + " has no hook " + name,
             "define " + name +
                 " under hooks in the host's agent.yaml, or correct the cluster file"});
      } else if (!hook->second.problem.empty()) {
        problems->push_back(
            {"hook " + name + " cannot run on " + host.name + ": " + hook->second.problem,
             "install the program so that only root can change it"});
      } else if (names == &spec.verify && hook->second.has_undo) {
        problems->push_back(
            {"hook " + name + " has an undo on " + host.name + ", which verify would never run",
             "list it under around"});
      }
    }
  }
}

// The gates count such a node as serving, although clients do not reach it.
void CheckDrainedNodes(const CheckInput& in, std::vector<Problem>* problems) {
  const auto& drained = in.world.unverified_nodes;
  const std::vector<std::string>& named = in.request.members;
  const auto is_drained = [&drained](const std::string& node) { return drained.contains(node); };
  if (!named.empty() && std::ranges::all_of(named, is_drained)) return;
  if (drained.size() >= in.spec.members.size()) return;
  for (const auto& [node, host] : drained) {
    if (in.request.drain && in.request.drain->host == host) continue;
    problems->push_back({node + " failed a verify hook and is still drained",
                         "verify and return it with " + RestartCommand(in.spec) + " " +
                             ShellOption("--members", node) +
                             ", or return it by hand and run drover " + "rollout waive-undo " +
                             in.spec.name + " " + ShellOption("--node", node) + " --reason TEXT"});
  }
}

Finding RunP48(const CheckInput& in) {
  const HooksSpec& hooks = in.spec.hooks;
  if (hooks.empty()) return Pass("the cluster file names no hook");
  std::set<std::string> names;
  for (const MemberSpec& member : in.spec.members) names.insert(member.host);
  std::vector<Problem> problems;
  std::vector<std::string> away;
  for (const std::string& name : names) {
    const HostView* host = in.world.Host(name);
    if (host == nullptr || !host->connected) {
      away.push_back(name);
    } else {
      CheckHooksOn(*host, hooks, &problems);
    }
  }
  CheckDrainedNodes(in, &problems);
  if (!problems.empty()) return BlockOf(problems);
  if (!away.empty()) return NotChecked("not connected: " + Join(away), "see P23");
  std::vector<std::string> all = hooks.around;
  all.insert(all.end(), hooks.verify.begin(), hooks.verify.end());
  return Pass("every host defines " + Join(all, all.size()));
}

}  // namespace

Check P48() {
  return {
      .id = "P48",
      .title = "Hooks",
      .asks = "the hooks of the cluster file; the hooks that each agent reports from its policy",
      .not_waivable = "the hook would fail, or two nodes would be drained at once",
      .needs_cluster = false,
      .of_services = true,
      .repeat = Repeat::kOnce,
      .run = &RunP48};
}

}  // namespace drover::rollout
