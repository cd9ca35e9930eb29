#include "controller/rollout/route/situation.h"

#include <algorithm>

#include "controller/model/display_name.h"
#include "controller/model/local_host.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/repair/diagnosis.h"
#include "controller/rollout/returning/join_rules.h"
#include "controller/rollout/rollback/choice.h"
#include "controller/rollout/rollback/newer_data.h"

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
    node->is_upgraded_again = IsUpgradedAgain(open, i, node->version);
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

bool Situation::EndsWithRollback() const {
  return !history->rollouts().empty() && history->rollouts().front().phase == Phase::kRolledBack;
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
  if (IsCutOff(world.cluster_fault) && !IsOnLocalHost(spec)) {
    situation.lost_access = "Drover has no access to " + spec.name + ": " + world.cluster_error +
                            "; " + HowToRenewAccess(spec);
  }
  for (const Match& match : MatchMembers(spec, world)) {
    situation.nodes.push_back(DescribeNode(match, spec, world, situation));
    if (situation.open != nullptr) AddProgress(*situation.open, &situation.nodes.back());
  }
  const std::optional<SnapshotView>& newest = world.adoptable;
  if (newest && newest->origin && IsUnfinishedUpgrade(*newest, situation))
    situation.first_snapshot = newest->origin;
  if (const Rollout* open = situation.open; open != nullptr && !open->plan->undo) {
    situation.lacks_snapshot = situation.answers && world.adoptable_error.empty() &&
                               open->snapshot_done && !open->plan->snapshot.empty() &&
                               (!newest || newest->name != open->SnapshotName());
  }
  if (situation.upgrade != nullptr) {
    const auto choice = ChooseRollback(history, situation.upgrade->id.str(), 0, &world);
    situation.rollback = choice.ok() ? std::optional(choice->method) : std::nullopt;
  }
  return situation;
}

}  // namespace drover::rollout
