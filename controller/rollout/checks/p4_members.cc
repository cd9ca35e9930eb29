#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

Finding JudgeMixedVersions(const CheckInput& in, std::vector<std::string> versions) {
  std::sort(versions.begin(), versions.end(),
            [](const auto& a, const auto& b) { return ParseVersion(a) < ParseVersion(b); });
  const std::string evidence = "nodes run several versions: " + Join(versions);
  const std::string& newest = versions.back();
  const bool finishes = !in.request.adopt && in.request.to_version == newest &&
                        in.request.strategy == Strategy::kRolling;
  if (finishes) {
    return Warn(evidence + "; the others are upgraded to " + newest,
                "keep a backup from before the first node was upgraded: " + versions.front() +
                    " may be unable to read one that is taken now");
  }
  const std::string finish = printed::Upgrade(in.spec.name, newest);
  if (!in.spec.snapshot.repository.empty())
    return Block(evidence, "finish with a rolling upgrade first: " + finish);
  return Block(evidence,
               "decide on a backup, since only a rolling upgrade can finish this: set up a "
               "repository with drover snapshot setup " +
                   in.spec.name + ", or name your own backup: " + finish +
                   " --own-backup NAME --reason TEXT");
}

// One that is not enrolled, while the cluster has no node that may be its; empty if there is none.
std::string RetiredHost(const CheckInput& in) {
  const auto match = std::ranges::find_if(
      in.matches, [](const Match& one) { return one.host == nullptr || !one.host->known; });
  return match == in.matches.end() || !UnmatchedNodes(in.matches, in.world.cluster).empty()
             ? ""
             : match->spec->host;
}

Finding RunP4(const CheckInput& in) {
  std::vector<std::string> problems;
  std::string away;  // a host
  for (const Match& match : in.matches) {
    if (match.host == nullptr || !match.host->connected) away = match.spec->host;
    if (match.node == nullptr) problems.push_back(Place(*match.spec) + ": " + match.problem);
  }
  const bool any_away = !away.empty();
  // A node whose host is away cannot be matched: that is said already.
  for (const std::string& name :
       any_away ? std::vector<std::string>() : UnmatchedNodes(in.matches, in.world.cluster)) {
    problems.push_back("node " + name + " is not listed under members in the cluster file");
  }
  if (!problems.empty()) {
    if (const Problem stopped = StoppedNodes(in); !stopped.empty() && !any_away) {
      return Block(
          Join(problems) + "; " + stopped.what,
          "if you have removed the node, correct members in the cluster file; " + stopped.remedy);
    }
    for (const Match& match : in.matches) {
      if (match.host != nullptr && match.host->connected && !match.host->engine_error.empty())
        return Block(Join(problems),
                     "start Docker on " + match.host->name + ": sudo systemctl start docker");
    }
    const std::string revoked = RetiredHost(in);
    return Block(
        Join(problems),
        !revoked.empty() ? "to remove the nodes of " + revoked +
                               " from the cluster: " + printed::UpdateCluster(in.spec.name)
        : any_away ? "start the agent on each host that is not connected; see drover host ls. If " +
                         away + " is gone for good, " + printed::HowToRetire(in.spec.name, away)
                   : "correct members (node: NAME maps a service to its node) and apply the "
                     "cluster file again; for a host without an agent: drover host add USER@HOST");
  }
  std::set<std::string> versions;
  for (const NodeView& node : in.world.cluster.nodes) versions.insert(node.version);
  if (versions.size() > 1) return JudgeMixedVersions(in, {versions.begin(), versions.end()});
  return Pass(std::to_string(in.matches.size()) + " nodes, all at " +
              (versions.empty() ? "?" : *versions.begin()));
}

}  // namespace

Check P4() {
  return {.id = "P4",
          .title = "Node membership and versions",
          .asks = "the cluster file, the Compose configuration of each node, GET _nodes",
          .not_waivable =
              "a node cannot be stopped safely unless its container is known, and a cluster must "
              "not run three versions",
          .without_work = true,
          .repeat = Repeat::kByStopGate,
          .run = &RunP4};
}

}  // namespace drover::rollout
