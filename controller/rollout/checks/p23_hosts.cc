#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/planning/health/dependencies.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// Where the member's service was not found at all.
Problem NotSeen(const CheckInput& in, const Match& match) {
  const std::string& host = match.spec->host;
  if ((match.host == nullptr || !match.host->known) && match.node == nullptr)
    return {match.problem, JoinAgent(host) + "; if it is gone for good, remove its nodes: " +
                               printed::UpdateCluster(in.spec.name)};
  if (match.host == nullptr || !match.host->connected) return {match.problem, JoinAgent(host)};
  if (match.project == nullptr) {
    return {match.problem, "correct members in the cluster file; drover host show " + host +
                               " lists its projects"};
  }
  if (!match.project->error.empty()) {
    return {match.problem, "Drover cannot manage that project until you fix it on " + host};
  }
  return {match.problem, "correct members in the cluster file, or the Compose file"};
}

Problem HostProblem(const HostView& host) {
  if (host.cordoned) {
    return {"host " + host.name + " is cordoned", "drover host uncordon " + host.name};
  }
  if (!host.engine_error.empty()) {
    return {"host " + host.name + ": " + host.engine_error,
            "start the Docker Engine on " + host.name};
  }
  if (host.compose_versions.empty()) {
    return {"host " + host.name + " has neither docker compose nor docker-compose",
            "install the Compose plugin or docker-compose on " + host.name};
  }
  return {};
}

Problem MemberProblem(const CheckInput& in, const Match& match) {
  if (match.service == nullptr || !match.host->connected) return NotSeen(in, match);
  Problem problem = HostProblem(*match.host);
  return problem.empty() ? ContainerProblem(in, match) : problem;
}

// What runs beside floating tags: the upgrade writes exact versions in their place.
std::string FloatingTags(const CheckInput& in) {
  std::vector<std::string> tags;
  for (const Match& match : in.matches) {
    if (in.request.kind != Kind::kUpgrade || match.node == nullptr) continue;
    const std::string& image = PresentImage(in.request, *match.service);
    if (KindOfTag(image, match.node->version) != TagKind::kFloating) continue;
    tags.push_back(match.Name() + ": " + DescribeTag(image, match.node->version));
  }
  return tags.empty() ? "" : "; " + Join(tags);
}

Finding RunP23(const CheckInput& in) {
  if (auto block = BlockOfProtocol(in.spec, in.world, in.request.MovesCompanions())) return *block;
  std::vector<Problem> problems;
  const auto add = [&problems](Problem problem) {
    if (!problem.empty()) problems.push_back(std::move(problem));
  };
  for (const Match& match : in.matches) add(MemberProblem(in, match));
  const bool upgrades = in.request.HasTarget();
  for (const CompanionSpec& companion : in.spec.companions) {
    if (in.request.MovesCompanions()) add(CompanionProblem(in, companion));
  }
  if (!problems.empty()) return BlockOf(problems);
  for (const Match& match : in.matches) {
    const auto lost = LostDependencies(*match.service, *match.project);
    if (lost.empty() || in.request.companions_only) continue;
    return Warn(match.Name() + " depends on " + lost.front()->name + ", which is stopped",
                "if the node cannot start without it, first run on " + match.spec->host +
                    ": docker start " + ShellWord(lost.front()->container->name));
  }
  return Pass(std::to_string(in.matches.size()) + " nodes: agents are connected, and " +
              (in.request.KeepsContainers()        ? "their containers are running"
               : in.request.from_files && upgrades ? "their Compose files name the target"
                                                   : "containers match their Compose files") +
              FloatingTags(in));
}

}  // namespace

Check P23() {
  return {
      .id = "P23",
      .title = "Agents, Compose files and images",
      .asks =
          "the agent of each host: its Engine, Compose, policy, resolved configuration, what an "
          "edit of its files would change, and containers",
      .not_waivable =
          "the agent recreates each node from its Compose file, which would also apply any "
          "unintended difference",
      .needs_cluster = false,
      .of_services = true,
      .without_work = true,
      .repeat = Repeat::kByStopGate,
      .run = &RunP23};
}

}  // namespace drover::rollout
