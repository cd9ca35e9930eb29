#include "controller/rollout/planning/snapshots/restore_obstacles.h"

#include <algorithm>

#include "controller/rollout/planning/windows.h"

namespace drover::rollout {
namespace {

bool MayFormCluster(const PlannedMember& member) {
  return std::ranges::any_of(member.roles, [](const std::string& role) {
    return role == "cluster_manager" || role == "master";
  });
}

const std::string* EnvironmentOf(const PlannedMember& member, const World& world,
                                 const std::string& name) {
  const ServiceView* service = world.Service(member.host, member.project, member.service);
  if (service == nullptr) return nullptr;
  const auto found = service->environment.find(name);
  return found == service->environment.end() ? nullptr : &found->second;
}

// The list may be from before nodes were added or removed. One without a node's name has addresses.
Problem OutdatedBootstrapList(const Plan& plan, const World& world) {
  for (const PlannedMember& member : plan.members) {
    const std::string list = BootstrapOf(member, world);
    std::string names = "," + list + ",";
    std::erase(names, ' ');
    const auto known = std::ranges::count_if(plan.members, [&names](const PlannedMember& one) {
      return names.find("," + one.name + ",") != std::string::npos;
    });
    if (!MayFormCluster(member) || known == 0 || 2 * known > std::ranges::count(list, ',') + 1)
      continue;
    return {"a new cluster would not form: cluster.initial_cluster_manager_nodes of " +
                member.name + " is " + list +
                ", and half or more of these are not nodes of the cluster",
            "set it to the names of the current cluster managers"};
  }
  return {};
}

}  // namespace

std::string BootstrapOf(const PlannedMember& member, const World& world) {
  for (const char* name :
       {"cluster.initial_cluster_manager_nodes", "cluster.initial_master_nodes"}) {
    if (const std::string* value = EnvironmentOf(member, world, name)) return *value;
  }
  const std::string* type = EnvironmentOf(member, world, "discovery.type");
  return type != nullptr && *type == "single-node" ? member.name : "";
}

Problem BootstrapProblem(const Plan& plan, const World& world) {
  std::vector<std::string> untold;
  for (const PlannedMember& member : plan.members) {
    if (world.Service(member.host, member.project, member.service) == nullptr) continue;
    if (MayFormCluster(member) && !member.added && BootstrapOf(member, world).empty())
      untold.push_back(member.name);
  }
  if (untold.empty()) return OutdatedBootstrapList(plan, world);
  return {
      "a new cluster would not form: cluster.initial_cluster_manager_nodes is not in the "
      "environment of " +
          Join(untold),
      "set it in the Compose files, with the names of all cluster managers, and take it "
      "out again afterwards"};
}

Problem SecretProblem(const Plan& plan, const World& world) {
  const auto has_secret = [&plan](const RepositoryView& one) {
    return one.name == plan.repository.name &&
           LacksSecret({one.name, one.type, WithoutSecrets(one.settings)});
  };
  if (!has_secret(plan.repository) && std::ranges::none_of(world.contents.repositories, has_secret))
    return {};
  return {"repository " + plan.repository.name +
              " has a secret in its settings, which Drover does not store for the new cluster",
          "move access keys to the nodes' keystores and register the repository without them. If "
          "the secret is in a URL, restore by hand"};
}

std::vector<std::string> FindRestoreObstacles(const Plan& upgrade, const World& world) {
  std::vector<std::string> obstacles = {SecretProblem(upgrade, world).what};
  std::erase(obstacles, "");
  // That is its only warning for a plan with a snapshot.
  const CheckResult* repository = FindCheck(upgrade.checks, "P17");
  if (repository != nullptr && repository->verdict == Verdict::kWarn)
    obstacles.emplace_back("a new cluster cannot register the repository (see P17)");
  return obstacles;
}

}  // namespace drover::rollout
