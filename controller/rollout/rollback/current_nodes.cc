#include "controller/rollout/rollback/current_nodes.h"

#include "controller/model/version.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/planning/planned_members.h"
#include "controller/rollout/rollback/undo_plan.h"

namespace drover::rollout {
namespace {

// The image that other nodes left for `image`, or else the old version's tag.
std::string ImageOfOldVersion(const std::string& image, const Plan& upgrade) {
  const auto same = std::ranges::find(upgrade.members, image, &PlannedMember::to_image);
  return same == upgrade.members.end() ? WithTag(image, upgrade.from_version)
                                       : OriginalImage(*same, upgrade);
}

// A node that is down cannot say where its data is. It is where the others have it, if mounted.
std::string DataPathLikeOthers(const ServiceView* service, const Plan& upgrade) {
  const bool has_container = service != nullptr && service->container;
  for (const PlannedMember& other : upgrade.members) {
    if (other.data_path.empty()) continue;
    if (!has_container || MountOf(*service->container, other.data_path) != nullptr) {
      return other.data_path;
    }
  }
  return "";
}

void AddNode(const Match& match, const Plan& upgrade, const World& world, Plan* plan,
             std::vector<MemberState>* states) {
  PlannedMember node = ToPlanned(match, upgrade.request, world.cluster);
  node.added = true;
  node.retains_image = false;
  node.to_image_id.clear();
  if (match.node == nullptr) {
    if (!match.expected_name.empty()) node.name = match.expected_name;
    node.data_path = DataPathLikeOthers(match.service, upgrade);
  }
  MemberState state;
  state.step = MemberStep::kDone;
  if (match.service != nullptr) {
    const auto& container = match.service->container;
    const std::string image = container ? container->image : match.service->image;
    state.version = match.node != nullptr ? match.node->version : ParseImage(image).tag;
    const bool is_old = state.version == upgrade.from_version;
    if (!is_old) state.node.NewImageSeen();
    node.to_image = image;
    node.from_image = is_old ? image : ImageOfOldVersion(image, upgrade);
  }
  // The nodes of one project may take their version from one line.
  for (PlannedMember& other : plan->members) {
    if (other.host != node.host || other.project != node.project) continue;
    other.along.push_back(node.service);
    node.along.push_back(other.service);
  }
  plan->members.push_back(std::move(node));
  states->push_back(std::move(state));
}

}  // namespace

std::string NewestVersion(const Plan& upgrade, const World& world) {
  std::string newest = upgrade.Target();
  for (const PlannedMember& member : upgrade.members) {
    const NodeView* node = NodeOf(member, world.cluster.nodes);
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    const bool has_run =
        service != nullptr && service->container && service->container->started_at != Time{};
    // A tag is a version only if the upgrade's own was.
    const bool tag_tells = has_run && ParseImage(member.to_image).tag == upgrade.Target();
    std::string version = node != nullptr ? node->version : "";
    if (version.empty() && service != nullptr && service->node != nullptr)
      version = service->node->version;
    if (version.empty() && tag_tells) version = ParseImage(service->container->image).tag;
    if (ParseVersion(version) > ParseVersion(newest)) newest = version;
  }
  return newest;
}

Rollout WithCurrentNodes(const Rollout& upgrade, const ClusterSpec& file, const World& world) {
  Rollout now = WithEvidence(upgrade, world);
  now.backups.ChosenForRollback(now.members);
  const std::vector<MemberState> states = std::exchange(now.members, {});
  Plan plan = *upgrade.plan;
  plan.members.clear();
  now.membership = {};
  for (size_t i = 0; i < states.size(); ++i) {
    const PlannedMember& member = upgrade.plan->members[i];
    if (ListsService(file.members, member)) {
      plan.members.push_back(member);
      now.members.push_back(states[i]);
      // It was down when the upgrade was planned, and still is.
      if (member.data_path.empty() && NodeOf(member, world.cluster.nodes) == nullptr) {
        plan.members.back().data_path = DataPathLikeOthers(
            world.Service(member.host, member.project, member.service), *upgrade.plan);
      }
    } else {
      now.membership.removed_nodes.push_back(member.name);
    }
  }
  for (const Match& match : MatchMembers(file, world)) {
    if (ListsService(plan.members, *match.spec)) continue;
    AddNode(match, *upgrade.plan, world, &plan, &now.members);
  }
  plan.observed_nodes += static_cast<int>(std::ssize(now.members) - std::ssize(states));
  now.plan = std::make_shared<const Plan>(std::move(plan));
  return now;
}

}  // namespace drover::rollout
