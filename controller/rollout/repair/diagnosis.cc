#include "controller/rollout/repair/diagnosis.h"

#include <algorithm>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

std::string NameInRepair(const MemberSpec& member, const ClusterSpec& spec) {
  const bool is_unique =
      std::ranges::count(spec.members, member.service, &MemberSpec::service) == 1;
  return is_unique ? member.service : Place(member);
}

// Such a node keeps running, and logs no error.
bool CannotJoin(const DiagnosedNode& node, const ClusterObservation& cluster) {
  const std::optional<Version> others = LowestVersion(cluster);
  return others && node.data_version > others &&
         cluster.NodeWithId(node.facts().node_id) == nullptr &&
         !CheckPath(*others, *node.data_version).allowed;
}

}  // namespace

bool NodeRuns(const ServiceView& service) {
  if (!service.container) return false;
  const ContainerView& container = *service.container;
  const bool keeps_exiting = container.restart_count > 0 && service.node->listens == false;
  return container.state == "paused" || (container.state == "running" && !keeps_exiting);
}

std::string DiagnosedNode::LocationOf(const std::string& setting) const {
  const auto found = facts().locations.find(setting);
  return found == facts().locations.end() ? "" : found->second;
}

bool DiagnosedNode::HasFailed() const {
  if (!service.container || NodeRuns(service)) return false;
  const int code = facts().exit_code.value_or(0);
  return service.container->state == "running" || service.container->state == "restarting" ||
         facts().oom_killed || (code != 0 && code != 137 && code != 143);
}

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
  if (!service.container) return name + " has no container";
  if (NodeRuns(service)) return name + " runs, but its version cannot join the other nodes";
  if (!HasFailed()) return name + " is stopped";
  std::string text = name + (facts().oom_killed ? " was killed for lack of memory" : " has exited");
  if (facts().exit_code) text += " with code " + std::to_string(*facts().exit_code);
  if (ExitedOnAnotherImage()) text += " on its earlier image " + service.container->image;
  const int restarts = service.container->restart_count;
  if (restarts == 0) return text;
  return text + ", and has restarted " +
         (restarts == 1 ? "once" : std::to_string(restarts) + " times");
}

StatusOr<std::vector<DiagnosedNode>> Diagnose(const ClusterSpec& spec, const World& world) {
  std::vector<DiagnosedNode> nodes;
  for (const Match& match : MatchMembers(spec, world)) {
    if (match.service == nullptr) return FailedPrecondition(match.problem);
    if (!match.service->error.empty()) return FailedPrecondition(match.service->error);
    if (match.service->node == nullptr) {
      return FailedPrecondition("the agent of " + match.spec->host +
                                " cannot examine a node: upgrade drover-agent there");
    }
    DiagnosedNode& node = nodes.emplace_back();
    node.member = *match.spec;
    node.name = NameInRepair(node.member, spec);
    node.service = *match.service;
    node.data_version = ParseVersion(node.facts().version);
    for (const ImageView& image : match.project->images) {
      if (image.reference == node.service.image) node.image_version = VersionInImage(image);
    }
    const bool serves = world.cluster.NodeWithId(node.facts().node_id) != nullptr;
    node.down = !serves && (!NodeRuns(node.service) || CannotJoin(node, world.cluster));
  }
  return nodes;
}

}  // namespace drover::rollout
