#include "controller/rollout/repair/repair_plan.h"

#include <algorithm>
#include <set>

#include "common/base/printed_commands.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/health/dependencies.h"
#include "controller/rollout/planning/planned_members.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/versions/stay.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/repair/advice.h"
#include "controller/rollout/returning/join_rules.h"
#include "controller/rollout/rollback/restore_check.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

constexpr Check kRepairedData{.id = "D1",
                              .title = "Data directories",
                              .not_waivable = "an older version must not open the data",
                              .repeat = Repeat::kByStopGate};
constexpr Millis kExpectedRepair{60'000};

bool MayOpen(const DiagnosedNode& node, const Version& version) {
  if (!node.data_version || (node.down && DataObstacle(node))) return false;
  return node.data_version == version ||
         (CheckPath(*node.data_version, version).allowed && node.IndexesTooOldFor(version).empty());
}

bool CrossesApplicationLimit(const std::vector<DiagnosedNode>& nodes, const ClusterSpec& spec,
                             const World& world, const Version& to) {
  const auto& from =
      std::ranges::min_element(nodes, {}, &DiagnosedNode::data_version)->data_version;
  return from && std::ranges::any_of(ApplicationsOf(spec, world), [&](const Application& one) {
           return !LimitOf(one, *from, to).text.empty();
         });
}

// An empty node that lists only itself, or only other empty ones, would form a cluster of its own.
bool MayRebuild(const std::vector<DiagnosedNode>& nodes, const World& world) {
  if (!ServesEveryShard(world) || std::ranges::count_if(nodes, &DiagnosedNode::down) != 1) {
    return false;
  }
  const DiagnosedNode& node = *std::ranges::find_if(nodes, &DiagnosedNode::down);
  const auto bootstraps_alone = [](const auto& variable) {
    return variable.first.starts_with("cluster.initial_") &&
           variable.second.find(',') == std::string::npos;
  };
  const std::optional<Advice> obstacle = DataObstacle(node);
  const bool is_unusable =
      obstacle ? obstacle->data_is_unusable : node.data_version > LowestVersion(world.cluster);
  return is_unusable && node.service.container &&
         std::ranges::none_of(node.service.environment, bootstraps_alone);
}

// The version of the data of the nodes that are down, if the others would let that version join.
std::optional<Version> OwnVersionIfAccepted(const std::vector<DiagnosedNode>& nodes,
                                            const ClusterObservation& cluster) {
  std::optional<Version> own;
  for (const DiagnosedNode& node : nodes) {
    if (node.down) own = std::max(own, node.data_version);
  }
  if (!own) return std::nullopt;
  // The others may have no cluster manager, so their data directories count too.
  ClusterObservation others;
  others.indices = cluster.indices;
  for (const DiagnosedNode& node : nodes) {
    if (node.down && !MayOpen(node, *own)) return std::nullopt;
    if (node.down || !node.data_version) continue;
    others.nodes.emplace_back().version = node.facts().version;
    for (const auto& [name, created] : node.facts().indexes) {
      others.indices.emplace_back().name = name;
      others.indices.back().created_version = created;
    }
  }
  const bool joins = !others.nodes.empty() && JoinRefusal(others, *own).empty();
  return joins ? own : std::nullopt;
}

PlannedMember Identified(const DiagnosedNode& node) {
  PlannedMember member;
  member.name = node.name;
  member.host = node.member.host;
  member.project = node.member.project;
  member.service = node.member.service;
  member.node_id = node.facts().node_id;
  return member;
}

// The newest version of the nodes that are down, if a data move has stopped them all.
std::optional<Version> VersionAfterMove(const std::vector<DiagnosedNode>& nodes) {
  std::optional<Version> newest;
  for (const DiagnosedNode& node : nodes) {
    if (!node.down) continue;
    if (!node.facts().moved || !node.data_version) return std::nullopt;
    newest = std::max(newest, node.data_version);
  }
  return newest;
}

Finding DataFits(const Plan& plan, const World& world) {
  if (auto block = BlockOfProtocol(plan.spec, world, /*with_companions=*/false)) return *block;
  for (const PlannedMember& member : plan.members) {
    if (const std::string why = WhyRepairDoesNotFit(plan, member, world); !why.empty())
      return Block(why, "diagnose it again: " + printed::Repair(plan.spec.name));
  }
  if (!plan.ChangesVersion()) return Pass("the data keeps its version");
  return Warn("this upgrades the data from " + plan.from_version +
                  " without the checks of an upgrade, which need a running cluster",
              "make sure that your applications support " + plan.Target());
}

// Other differences from a container that does not work are probably the owner's fix.
Finding KeepsContainerFiles(const Plan& plan, const World& world) {
  std::vector<Problem> lost, unknown;
  for (const PlannedMember& member : plan.members) {
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    if (service == nullptr || !service->container) continue;
    if (!service->comparison || !service->comparison->gaps.empty()) {
      unknown.push_back({"the container of " + member.name + " was not compared" +
                             (service->comparison ? ": " + Join(service->comparison->gaps) : ""),
                         "files that you have changed in it may be lost"});
    }
    for (const Difference& difference : service->differences) {
      if (difference.kind != DifferenceKind::kFile || !difference.loss) continue;
      lost.push_back({difference.name + " was " + difference.now + " in the container " +
                          service->container->name,
                      "a new container lacks that: copy it out with docker cp and mount it, or add "
                      "--waive P31 --reason TEXT"});
    }
  }
  if (!lost.empty()) return BlockOf(lost);
  return unknown.empty() ? Pass("no file that was changed in a container is lost")
                         : WarnOf(unknown);
}

CheckResult CheckContainerFiles(const Plan& plan, const World& world) {
  const Check& recreated = *std::ranges::find(AllChecks(), std::string("P31"), &Check::id);
  return Judge(recreated, KeepsContainerFiles(plan, world), plan.request);
}

}  // namespace

bool ServesEveryShard(const World& world) {
  return world.cluster_error.empty() && ShardWithoutCopy(world.cluster).empty();
}

std::vector<PlannedMember> SelectForRepair(const std::vector<std::string>& places,
                                           std::vector<DiagnosedNode>* nodes) {
  std::vector<PlannedMember> left;
  if (places.empty()) return left;
  std::vector<DiagnosedNode> kept;
  for (DiagnosedNode& node : *nodes) {
    const bool is_named = std::ranges::count(places, Place(node.member)) > 0;
    if (is_named && health::IsFaultOfContainer(node.health.cause)) node.down = true;
    if (node.down && !is_named) {
      left.push_back(Identified(node));
    } else {
      kept.push_back(std::move(node));
    }
  }
  *nodes = std::move(kept);
  return left;
}

bool KeepsOwnVersion(const std::vector<DiagnosedNode>& nodes, const std::optional<Version>& named,
                     const PlanRequest& request) {
  const auto has_it = [&](const auto& node) { return !node.down || node.data_version == named; };
  const auto is_newer = [&](const auto& node) { return node.data_version > named; };
  return named && request.image.empty() && std::ranges::all_of(nodes, has_it) &&
         std::ranges::any_of(nodes, is_newer);
}

bool MayUpgradeInRepair(const std::vector<DiagnosedNode>& nodes, const ClusterSpec& spec,
                        const World& world, const Version& version, const PlanRequest& request) {
  const auto fits = [&version](const DiagnosedNode& node) {
    return node.down && MayOpen(node, version);
  };
  return std::ranges::all_of(nodes, fits) && KeptFrom(spec, version.ToString()).empty() &&
         (request.Waives("P50") || !CrossesApplicationLimit(nodes, spec, world, version));
}

std::vector<RepairTarget> RepairTargets(const std::vector<DiagnosedNode>& nodes,
                                        const ClusterSpec& spec, const World& world,
                                        const std::optional<Version>& upgrade,
                                        const PlanRequest& request) {
  if (const auto own = VersionAfterMove(nodes); own && !request.restored && request.image.empty())
    return {{.version = *own, .moved = true}};
  if (KeepsOwnVersion(nodes, upgrade, request)) return {{*upgrade}};
  std::vector<RepairTarget> targets;
  const auto add = [&](const std::optional<Version>& version) {
    if (!version || std::ranges::count(targets, *version, &RepairTarget::version) > 0) return;
    const auto fits = [&](const auto& node) {
      return MayOpen(node, *version) || (!node.down && !node.data_version);
    };
    if (std::ranges::all_of(nodes, fits)) targets.push_back({*version});
  };
  const auto& newest =
      std::ranges::max_element(nodes, {}, &DiagnosedNode::data_version)->data_version;
  const bool replaces_image = !request.image.empty();
  add(replaces_image ? upgrade : newest);
  if (const auto own = OwnVersionIfAccepted(nodes, world.cluster);
      own && own < newest && !replaces_image) {
    // A trial has no network, so it cannot show that the newer version would work after a failure.
    const bool has_failed = std::ranges::any_of(
        nodes, [](const DiagnosedNode& node) { return node.down && node.HasFailed(); });
    targets.insert(has_failed ? targets.begin() : targets.end(), {*own});
  }
  if (request.restored) return targets;
  // The owner may have adapted the configuration to the new version already.
  const std::optional<Version> wanted = upgrade ? upgrade : nodes.front().image_version;
  if (wanted && MayUpgradeInRepair(nodes, spec, world, *wanted, request)) add(wanted);
  if (const auto others = LowestVersion(world.cluster); others && MayRebuild(nodes, world))
    targets.push_back({*others, true});
  return targets;
}

std::string ImageOfRunningNodes(const std::vector<DiagnosedNode>& nodes, const Version& version) {
  std::set<std::string> images;
  for (const DiagnosedNode& node : nodes) {
    if (!node.down && node.data_version == version && node.service.container)
      images.insert(node.service.container->image);
  }
  if (images.size() != 1) return "";
  const std::string& image = *images.begin();
  const auto fits = [&](const DiagnosedNode& node) {
    const std::string& own = node.service.image;
    return !node.down || (node.data_version == version && !node.service.built && own != image &&
                          ParseImage(own).repository == ParseImage(image).repository);
  };
  return std::ranges::all_of(nodes, fits) ? image : "";
}

PlannedMember PlanRepairOf(const DiagnosedNode& node, const RepairTarget& target,
                           const ProjectView& project) {
  PlannedMember member = Identified(node);
  member.from_image = node.service.image;
  member.to_image = project.images.front().reference;
  // A pull could move the tag away from the image that was tried.
  member.to_image_id = project.images.front().id;
  if (node.service.container) member.image_id = node.service.container->image_id;
  // A build has taken the tag from the image that a rollback needs.
  if (node.service.built && member.to_image_id == node.service.image_id)
    PlanLocalImage(node.service, &member);
  member.stop_grace = node.service.stop_grace_period;
  member.data_path = node.facts().data_path;
  if (const std::string& held = node.facts().mounted_directory; !held.empty()) {
    member.data_was_replaced = true;
    AddNote("use the data in " + node.facts().directory + " instead of " + held +
                ", which its container has mounted",
            &member);
  }
  if (target.rebuilds) {
    member.volume = VolumeChange::kSetAside;
    // It gets a new ID, so the rollout finds it by its name.
    if (!node.node_name.empty()) member.name = node.node_name;
    AddNote("keep its data aside, and recover its shards from the other nodes", &member);
  } else {
    member.cold_copy = member.data_path;
    AddNote("back up its data", &member);
  }
  if (const std::string note = DescribeDependencies(node.service, project); !note.empty())
    AddNote(note, &member);
  if (const ImageEdit* edit = project.Edit(member.service, member.to_image)) {
    for (const auto& [service, image] : edit->others) member.along.push_back(service);
    AddNote(
        "set " + member.to_image + " in " + EditedLine(*edit) +
            (member.along.empty() ? "" : ", which is also the version of " + Join(member.along)),
        &member);
  }
  return member;
}

bool MayRecreate(const DiagnosedNode& node, const PlanRequest& request) {
  const std::optional<ContainerComparison>& comparison = node.service.comparison;
  // Docker resolves the mounts again at any start.
  const auto is_lost = [&request](const Difference& one) {
    return one.loss && one.kind != DifferenceKind::kMount &&
           !(one.kind == DifferenceKind::kFile && request.Waives("P31"));
  };
  return comparison && comparison->gaps.empty() && !comparison->may_have_edits &&
         std::ranges::none_of(node.service.differences, is_lost);
}

std::optional<PlannedMember> PlanStartAfterMove(const DiagnosedNode& node,
                                                const RepairTarget& target) {
  const bool keeps_version = !target.rebuilds && node.data_version == target.version;
  if (!node.facts().moved || !(target.moved || keeps_version)) return std::nullopt;
  const ContainerView& container = *node.service.container;
  PlannedMember member = Identified(node);
  member.from_image = member.to_image = container.image;
  member.image_id = member.to_image_id = container.image_id;
  if (!keeps_version) member.to_version = node.facts().version;
  member.stop_grace = node.service.stop_grace_period;
  member.data_path = node.facts().data_path;
  if (!target.moved) {
    member.cold_copy = member.data_path;
    AddNote("back up its data", &member);
  }
  AddNote("keep the image that it had before the move", &member);
  if (ImageDiffers(node.service)) {
    member.container = container.id;
    member.note += ", although docker compose up would now use " +
                   (container.image == node.service.image ? "another one" : node.service.image);
  }
  return member;
}

void CompleteRepairPlan(const std::vector<DiagnosedNode>& nodes, const RepairTarget& target,
                        const World& world, Plan* plan) {
  std::set<Version> versions;
  std::set<std::string> indexes;
  for (const DiagnosedNode& node : nodes) {
    if (!node.down) plan->others.push_back(Identified(node));
    if (node.down && node.is_stuck) plan->request.members.push_back(Place(node.member));
    if (node.down)
      versions.insert(target.rebuilds || target.moved ? target.version : *node.data_version);
    for (const auto& [name, created] : node.facts().indexes) indexes.insert(name);
  }
  // A cluster that has kept running may have deleted some.
  if (plan->others.empty()) plan->stored_indexes.assign(indexes.begin(), indexes.end());
  plan->from_version = versions.begin()->ToString();
  plan->mixed_versions = versions.size() > 1;
  plan->request.kind = *versions.begin() == target.version ? Kind::kRestart : Kind::kUpgrade;
  plan->request.strategy = Strategy::kFull;
  plan->request.to_version = target.version.ToString();
  plan->created_at = world.at;
  plan->batches = 1;
  plan->backup = plan->request.restored || target.moved ? Backup::kNone : Backup::kColdCopies;
  for (PlannedMember& member : plan->members) {
    if (!plan->request.restored) break;
    member.cold_copy.clear();
    member.note = member.from_image == member.to_image
                      ? "keep its image"
                      : "set " + member.to_image + " in its Compose file";
  }
  plan->observed_nodes = static_cast<int>(std::max(nodes.size(), world.cluster.nodes.size()));
  plan->expected = kExpectedRepair;
  plan->expected_from = "rough estimate";
  plan->fingerprint = Fingerprint(plan->spec, world);
  plan->checks = RunRepairChecks(*plan, world);
}

std::string WhyRepairDoesNotFit(const Plan& plan, const PlannedMember& member, const World& world) {
  const ServiceView* service = world.Service(member.host, member.project, member.service);
  if (service == nullptr || service->node == nullptr)
    return "the agent of " + member.host + " did not describe " + member.name;
  if (!member.container.empty()) {
    if (!service->container || service->container->id != member.container)
      return "the container of " + member.name + " was replaced or removed";
  } else if (service->image != member.from_image && service->image != member.to_image) {
    return "the Compose file of " + member.name + " names " + service->image + " now";
  }
  const NodeFacts& facts = *service->node;
  if (!facts.unreadable.empty()) return facts.unreadable;
  if (member.volume == VolumeChange::kSetAside) return "";
  if (facts.node_id != member.node_id)
    return facts.directory + " no longer has the data of " + member.name;
  if (ParseVersion(facts.version) <= ParseVersion(plan.Target())) return "";
  return facts.version + " has written the data of " + member.name + " since the plan was made";
}

CheckResult CheckBeforeMove(const DiagnosedNode& node, Plan draft, World world) {
  draft.members = {Identified(node)};
  // The move keeps the data, and the image in the files takes no effect.
  const auto is_handled = [&node](const Difference& one) {
    return one.kind == DifferenceKind::kImage || Covers(node.facts().data_path, one.name);
  };
  for (auto& [place, project] : world.projects) {
    for (ServiceView& service : project.services) std::erase_if(service.differences, is_handled);
  }
  return node.down ? CheckContainerFiles(draft, world) : CheckRecreated(draft, world);
}

std::vector<CheckResult> RunRepairChecks(const Plan& plan, const World& world) {
  return {Judge(kRepairedData, DataFits(plan, world), plan.request),
          CheckContainerFiles(plan, world), CheckFilesAndSpace(plan, world)};
}

}  // namespace drover::rollout
