#include "controller/rollout/route/situation.h"

#include <algorithm>

#include "common/health/node_log.h"
#include "controller/model/display_name.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/versions/file_downgrade.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/repair/diagnosis.h"
#include "controller/rollout/returning/join_rules.h"
#include "controller/rollout/rollback/choice.h"

namespace drover::rollout {
namespace {

bool WasReplacedByRepair(const UpgradeHistory& history, const std::string& image) {
  const auto replaces_it = [&image](const PlannedMember& node) {
    return node.from_image == image && node.to_image != image;
  };
  return std::ranges::any_of(history.rollouts(), [&](const Rollout& one) {
    return one.plan->request.repair && std::ranges::any_of(one.plan->members, replaces_it);
  });
}

// Between two such crashes, a node serves too briefly for the checks and gates of a rollout.
bool KeepsCrashing(const NodeSituation& node, const ContainerView& container,
                   const Situation& situation, Time now) {
  constexpr Millis kShortRun = std::chrono::minutes(2);
  if (now - container.started_at >= kShortRun) return false;
  // A successful upgrade has accepted the crashes before its end.
  const Rollout* upgrade = situation.upgrade;
  if (upgrade != nullptr && upgrade->phase == Phase::kSucceeded &&
      container.started_at <= upgrade->ended_at)
    return false;
  // The Engine forgets its count at each start, so an earlier failure of the image counts as the
  // first crash.
  return container.restart_count > 1 || situation.UpgradeFailedOn(node) ||
         WasReplacedByRepair(*situation.history, node.image);
}

NodeSituation DescribeNode(Match match, const ClusterSpec& spec, const World& world,
                           const Situation& situation) {
  const std::string name = match.expected_name.empty() ? match.Name() : match.expected_name;
  NodeSituation node{*match.spec, DisplayName(spec, name, match.spec->host, match.spec->service)};
  node.has_agent = match.host != nullptr && match.host->connected;
  node.is_enrolled = match.host != nullptr && match.host->known;
  if (match.node != nullptr) node.version = ParseVersion(match.node->version);
  if (match.service == nullptr) return node;
  ServiceView service = *match.service;
  if (service.node != nullptr) {
    service.container = ContainerWithFacts(service);
    if (!node.version) node.version = ParseVersion(service.node->version);
  }
  match.service = &service;
  const health::NodeHealth health = HealthOf(match, spec, world);
  node.file_image = service.image;
  node.has_older_file = FileNamesOlderVersion(service);
  if (service.container) node.image = service.container->image;
  node.has_crashed = health::IsFaultOfContainer(health.cause) && service.container &&
                     service.container->restart_count > 0;
  node.is_down = (health.needs_start && match.node == nullptr) ||
                 (node.has_crashed && service.container &&
                  KeepsCrashing(node, *service.container, situation, world.at));
  node.has_failed = node.is_down && health.HasFault();
  node.is_stuck = !node.is_down && IsStuck(service, health, world);
  const auto is_newer = [&](const NodeView& other) {
    return ParseVersion(other.version) > node.version;
  };
  node.may_rejoin = node.is_down && node.version &&
                    std::ranges::any_of(world.cluster.nodes, is_newer) &&
                    JoinRefusal(world.cluster, *node.version).empty();
  node.state = health.what;
  return node;
}

void AddProgress(const Rollout& open, NodeSituation* node) {
  for (size_t i = 0; i < open.members.size(); ++i) {
    const PlannedMember& planned = open.plan->members[i];
    if (Place({planned.host, planned.project, planned.service, ""}) != Place(node->member))
      continue;
    node->planned = &planned;
    node->progress = &open.members[i];
  }
}

const Rollout* FindHalfReplaced(const UpgradeHistory& history) {
  const auto last = std::ranges::find_if(history.rollouts(), NewImageRan);
  if (last == history.rollouts().end() || !last->plan->undo) return nullptr;
  for (size_t i = 0; i < last->members.size(); ++i) {
    const MemberState& node = last->members[i];
    if (AwaitsReplacement(last->plan->members[i], node) &&
        (last->plan->StopsAll() || node.node.volume_changed()))
      return &*last;
  }
  return nullptr;
}

// Without a record of its rollout, only mixed versions show that the upgrade is not finished.
bool IsUnfinishedUpgrade(const SnapshotView& snapshot, const Situation& situation) {
  const SnapshotOrigin& origin = *snapshot.origin;
  const std::optional<Version> from = ParseVersion(origin.from_version);
  if (origin.from_version == origin.to_version || situation.Oldest() < from ||
      situation.Newest() <= from)
    return false;
  if (situation.history->Find(origin.rollout) == nullptr) {
    return situation.Oldest() == from && situation.Newest() == ParseVersion(origin.to_version);
  }
  const Rollout* upgrade = situation.upgrade;
  return upgrade != nullptr && upgrade->phase != Phase::kSucceeded &&
         upgrade->SnapshotName() == snapshot.name;
}

std::optional<RollbackMethod> MethodOfRollback(const Situation& situation, const World* world) {
  if (situation.upgrade == nullptr) return RollbackMethod::kNothingToReplace;
  const auto choice = ChooseRollback(*situation.history, situation.upgrade->id.str(), 0, world);
  return choice.ok() ? std::optional(choice->method) : std::nullopt;
}

Situation DescribeCluster(const UpgradeHistory& history, const ClusterSpec& spec,
                          const World& world) {
  Situation situation{.cluster = spec.name, .history = &history};
  for (const Rollout& one : history.rollouts()) {
    if (!HasEnded(one.phase)) situation.open = &one;
  }
  if (const Rollout* last = history.LastUpgrade();
      last != nullptr && history.UndoneBy(last->id.str()) == nullptr)
    situation.upgrade = last;
  situation.half_replaced = FindHalfReplaced(history);
  situation.emptied = world.unfinished_restore;
  situation.answers = world.cluster_error.empty();
  situation.has_repository = !spec.snapshot.repository.empty();
  for (const Match& match : MatchMembers(spec, world)) {
    situation.nodes.push_back(DescribeNode(match, spec, world, situation));
    if (situation.open != nullptr) AddProgress(*situation.open, &situation.nodes.back());
  }
  return situation;
}

// The record of the upgrade lacks what the owner has done since.
std::optional<RollbackMethod> ReportedMethodOfRollback(const Situation& situation) {
  const std::optional<RollbackMethod> recorded = MethodOfRollback(situation, nullptr);
  if (situation.upgrade == nullptr) return recorded;
  const auto is_old =
      [from = ParseVersion(situation.upgrade->plan->from_version)](const NodeSituation& node) {
        return !node.has_agent || (!node.image.empty() && node.version <= from);
      };
  const auto has_replicas = [&is_old](const NodeSituation& node) {
    return node.has_agent && !node.is_down && is_old(node);
  };
  const bool is_outdated =
      recorded == RollbackMethod::kReplicas
          ? 2 * std::ranges::count_if(situation.nodes, has_replicas) <= std::ssize(situation.nodes)
          : recorded == RollbackMethod::kNothingToReplace &&
                !situation.upgrade->plan->mixed_versions &&
                !std::ranges::all_of(situation.nodes, is_old);
  return is_outdated ? RollbackMethod::kUnknown : recorded;
}

// A vendor's are not.
bool AreTagsVersions(const Situation& situation, const std::optional<Version>& seen) {
  const auto was_so = [](const Rollout& one) {
    return !one.plan->members.empty() && VersionOfTag(one.plan->members.back().from_image) ==
                                             ParseVersion(one.plan->from_version);
  };
  const auto is_so = [&seen](const NodeSituation& node) {
    return seen && VersionOfTag(node.image) == seen;
  };
  return std::ranges::any_of(situation.history->rollouts(), was_so) ||
         std::ranges::any_of(situation.nodes, is_so);
}

std::optional<Version> ReportedVersion(const NodeSituation& node, const World& world) {
  const ServiceView* service =
      world.Service(node.member.host, node.member.project, node.member.service);
  if (service == nullptr || !service->container) return std::nullopt;
  const health::NodeRun run = service->container->run.value_or(health::NodeRun());
  // A node that has failed may not have opened its data.
  return !node.has_failed || run.started ? VersionOfTag(node.image)
                                         : ParseVersion(health::VersionOfNewerData(run.root_cause));
}

}  // namespace

bool HasPlannedImages(const NodeSituation& node) {
  const auto is_planned = [&node](const std::string& image) {
    return image.empty() || image == node.planned->to_image ||
           (node.progress->step != MemberStep::kDone && image == node.planned->from_image);
  };
  return is_planned(node.image) && is_planned(node.file_image);
}

std::optional<Version> Situation::Oldest() const {
  std::optional<Version> oldest;
  for (const NodeSituation& node : nodes) {
    if (node.version && (!oldest || node.version < oldest)) oldest = node.version;
  }
  return oldest;
}

std::optional<Version> Situation::Newest() const {
  std::optional<Version> newest;
  for (const NodeSituation& node : nodes) newest = std::max(newest, node.version);
  return newest;
}

const Rollout* Situation::EndedAttempt() const {
  if (history->rollouts().empty() || (upgrade != nullptr && upgrade->phase != Phase::kSucceeded))
    return nullptr;
  const Rollout& last = history->rollouts().front();
  const bool is_attempt = last.phase == Phase::kAborted && last.plan->ChangesVersion() &&
                          !last.plan->undo && !last.plan->request.repair;
  const std::string& before =
      upgrade == nullptr ? last.plan->from_version : upgrade->plan->Target();
  return is_attempt && Newest() == ParseVersion(before) ? &last : nullptr;
}

bool Situation::UpgradeFailedOn(const NodeSituation& node) const {
  if (upgrade == nullptr || upgrade->plan->request.repair || upgrade->phase == Phase::kSucceeded)
    return false;
  for (size_t i = 0; i < upgrade->members.size(); ++i) {
    const PlannedMember& planned = upgrade->plan->members[i];
    const auto& failure = upgrade->members[i].failure;
    if (planned.host == node.member.host && planned.service == node.member.service &&
        planned.to_image == node.image && failure && health::IsFaultOfContainer(failure->cause))
      return true;
  }
  return false;
}

Situation FindSituation(const UpgradeHistory& history, const ClusterSpec& spec,
                        const World& world) {
  Situation situation = DescribeCluster(history, spec, world);
  const std::optional<SnapshotView>& newest = world.adoptable;
  if (newest && newest->origin && IsUnfinishedUpgrade(*newest, situation))
    situation.first_snapshot = newest->origin;
  if (const Rollout* open = situation.open; open != nullptr && !open->plan->undo) {
    situation.lacks_snapshot = situation.answers && world.adoptable_error.empty() &&
                               open->snapshot_done && !open->plan->snapshot.empty() &&
                               (!newest || newest->name != open->SnapshotName());
  }
  situation.rollback = MethodOfRollback(situation, &world);
  return situation;
}

Situation ReportedSituation(const UpgradeHistory& history, const ClusterSpec& spec,
                            std::vector<HostView> hosts, Time now,
                            const std::optional<Version>& seen) {
  World world;
  world.at = now;
  world.cluster_error = "the cluster was not asked";
  for (const HostView& host : hosts) {
    for (const ProjectView& project : host.projects)
      world.projects[{host.name, project.name}] = project;
  }
  world.hosts = std::move(hosts);
  Situation situation = DescribeCluster(history, spec, world);
  situation.answers = 2 * std::ranges::count(situation.nodes, true, &NodeSituation::is_down) <
                      std::ssize(situation.nodes);

  // Before a later rollout, the owner may have accepted the loss.
  if (!history.rollouts().empty() && history.rollouts().front().plan->undo)
    situation.emptied = history.FindUnfinishedRestore();
  if (AreTagsVersions(situation, seen)) {
    for (NodeSituation& node : situation.nodes) {
      if (!node.version) node.version = ReportedVersion(node, world);
    }
  }
  situation.rollback = ReportedMethodOfRollback(situation);
  return situation;
}

}  // namespace drover::rollout
