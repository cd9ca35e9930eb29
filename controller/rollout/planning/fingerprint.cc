// What a plan was made from, and what of it is different now.
#include <algorithm>

#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {
namespace {

constexpr char kNodeKey[] = "node ";
constexpr char kManagerKey[] = "elected cluster manager";

}  // namespace

std::map<std::string, std::string> Fingerprint(const ClusterSpec& spec, const World& world) {
  std::map<std::string, std::string> print;
  print["cluster uuid"] = world.cluster.cluster_uuid;
  if (const NodeView* manager = world.cluster.NodeWithId(world.cluster.manager_node_id)) {
    print[kManagerKey] = manager->name;
  }
  for (const NodeView& node : world.cluster.nodes) {
    std::string roles;
    for (const std::string& role : node.roles) roles += " " + role;
    print[kNodeKey + node.name] = node.id + " " + node.version + roles;
  }
  for (const MemberSpec& member : spec.members) {
    const ProjectView* project = world.Project(member.host, member.project);
    if (project == nullptr) continue;
    for (const auto& [path, sha256] : project->file_sha256) {
      print["file " + path + " on " + member.host] = sha256;
    }
    const ServiceView* service = project->Service(member.service);
    if (service == nullptr) continue;
    print["image of " + Place(member)] = service->image;
    if (service->container) print["container of " + Place(member)] = service->container->id;
  }
  for (const CompanionSpec& companion : spec.companions) {
    const ServiceView* service =
        world.Service(companion.host, companion.project, companion.service);
    if (service == nullptr) continue;
    print["image of " + companion.host + "/" + companion.project + "/" + companion.service] =
        service->image;
  }
  return print;
}

std::string Plan::ClusterUuid() const {
  const auto found = fingerprint.find("cluster uuid");
  return found == fingerprint.end() ? "" : found->second;
}

std::vector<std::string> Differences(const std::map<std::string, std::string>& planned,
                                     const std::map<std::string, std::string>& now) {
  // As Docker shortens its IDs.
  const auto brief = [](const std::string& state) {
    const bool is_hash =
        state.size() == 64 && state.find_first_not_of("0123456789abcdef") == std::string::npos;
    return is_hash ? state.substr(0, 12) : state;
  };
  std::vector<std::string> out;
  for (const auto& [thing, state] : planned) {
    const auto it = now.find(thing);
    if (it == now.end()) {
      out.push_back(thing + " is gone");
    } else if (it->second != state) {
      out.push_back(thing + " changed: " + brief(state) + " → " + brief(it->second));
    }
  }
  for (const auto& [thing, state] : now) {
    if (!planned.contains(thing)) out.push_back(thing + " is new: " + brief(state));
  }
  return out;
}

std::map<std::string, std::string> NamedAsPlanned(const std::map<std::string, std::string>& planned,
                                                  std::map<std::string, std::string> now) {
  for (const auto& [thing, state] : planned) {
    if (!thing.starts_with(kNodeKey) || now.contains(thing)) continue;
    const std::string id = state.substr(0, state.find(' ') + 1);
    const auto same = std::find_if(now.begin(), now.end(), [&](const auto& entry) {
      return entry.first.starts_with(kNodeKey) && entry.second.starts_with(id) &&
             !planned.contains(entry.first);
    });
    if (id.empty() || same == now.end()) continue;
    const auto manager = now.find(kManagerKey);
    if (manager != now.end() && kNodeKey + manager->second == same->first) {
      manager->second = thing.substr(sizeof(kNodeKey) - 1);
    }
    now[thing] = same->second;
    now.erase(same);
  }
  return now;
}

}  // namespace drover::rollout
