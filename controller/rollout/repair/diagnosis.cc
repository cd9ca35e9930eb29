#include "controller/rollout/repair/diagnosis.h"

#include <algorithm>

#include "common/health/node_log.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// Empty if only the node itself could say.
std::string ConfiguredName(const Match& match) {
  if (match.node != nullptr) return match.node->name;
  if (!match.spec->node.empty() || match.service == nullptr) return match.spec->node;
  const auto name = match.service->environment.find("node.name");
  return name == match.service->environment.end() ? match.service->hostname : name->second;
}

std::string NameInRepair(const Match& match, const std::vector<Match>& all) {
  const auto service = [](const Match& one) { return one.spec->service; };
  if (std::ranges::count(all, service(match), service) == 1) return service(match);
  const std::string name = ConfiguredName(match);
  return !name.empty() && std::ranges::count(all, name, ConfiguredName) == 1 ? name
                                                                             : Place(*match.spec);
}

// Such a node keeps running, and logs no error.
bool CannotJoin(const DiagnosedNode& node, const ClusterObservation& cluster) {
  const std::optional<Version> others = LowestVersion(cluster);
  return others && node.data_version > others &&
         cluster.NodeWithId(node.facts().node_id) == nullptr &&
         !CheckPath(*others, *node.data_version).allowed;
}

}  // namespace

std::optional<ContainerView> ContainerWithFacts(const ServiceView& service) {
  std::optional<ContainerView> container = service.container;
  if (!container || container->run) return container;
  const NodeFacts& facts = *service.node;
  container->run = {.started = facts.listens != false,
                    .last_exit_code = facts.exit_code,
                    .last_oom_killed = facts.oom_killed,
                    .root_cause = health::RootCause(facts.log)};
  return container;
}

std::string DiagnosedNode::LocationOf(const std::string& setting) const {
  const auto found = facts().locations.find(setting);
  return found == facts().locations.end() ? "" : found->second;
}

bool DiagnosedNode::HasFailed() const { return health.needs_start && health.HasFault(); }

bool DiagnosedNode::ExitedOnAnotherImage() const {
  return HasFailed() && service.container->image != service.image;
}

std::vector<std::string> DiagnosedNode::IndexesTooOldFor(const Version& version) const {
  std::vector<std::string> names;
  for (const auto& [index, created] : facts().indexes) {
    if (IndexIsTooOld(created, version)) names.push_back(index);
  }
  return names;
}

std::string DiagnosedNode::Summary() const {
  if (down && !health.needs_start && !is_stuck)
    return name + " runs, but its version cannot join the other nodes";
  return name + " " + health.what +
         (ExitedOnAnotherImage() ? " on its earlier image " + service.container->image : "");
}

StatusOr<std::vector<DiagnosedNode>> Diagnose(const ClusterSpec& spec, const World& world) {
  std::vector<DiagnosedNode> nodes;
  const std::vector<Match> matches = MatchMembers(spec, world);
  for (Match match : matches) {
    if (match.service == nullptr) return FailedPrecondition(match.problem);
    if (!match.service->error.empty()) return FailedPrecondition(match.service->error);
    if (match.service->node == nullptr) {
      return FailedPrecondition("the agent of " + match.spec->host + " did not examine " +
                                Place(*match.spec) + "; try again");
    }
    DiagnosedNode& node = nodes.emplace_back();
    node.member = *match.spec;
    node.name = NameInRepair(match, matches);
    node.node_name = ConfiguredName(match);
    node.service = *match.service;
    node.service.container = ContainerWithFacts(node.service);
    match.service = &node.service;
    node.health = HealthOf(match, spec, world);
    node.data_version = ParseVersion(node.facts().version);
    for (const ImageView& image : match.project->images) {
      if (image.reference == node.service.image) node.image_version = VersionInImage(image);
    }
    const bool is_closed = node.service.container && node.service.container->closed;
    const bool serves = !is_closed && world.cluster.NodeWithId(node.facts().node_id) != nullptr;
    node.is_stuck = IsStuck(node.service, node.health, world);
    node.down = (!serves && (node.health.needs_start || CannotJoin(node, world.cluster))) ||
                AwaitsEditedSettings(node.service, node.health, world);
  }
  return nodes;
}

}  // namespace drover::rollout
