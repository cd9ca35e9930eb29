// Turns the verdicts on nodes into items.
#include <algorithm>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "common/health/node_verdict.h"
#include "controller/attention/rules.h"
#include "controller/model/display_name.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::attention {
namespace {

constexpr size_t kMostNodesInReason = 3;

bool Is(const AilingNode& node, health::State state) {
  return node.health.verdict() == Name(state);
}
bool Is(const AilingNode& node, health::Cause cause) { return node.health.cause() == Name(cause); }

bool IsListedButFails(const AilingNode& node) {
  return Is(node, health::Cause::kUnreachable) || Is(node, health::Cause::kRejectsRequests);
}

std::string PlaceOf(const pb::MemberRef& node) {
  return node.host() + "/" + node.project() + "/" + node.service();
}

// In the cluster's newest rollout; may be null.
const pb::MemberProgress* ProgressOf(const Cluster& cluster, const AilingNode& node) {
  if (cluster.rollouts.empty()) return nullptr;
  for (const pb::MemberProgress& one : cluster.rollouts.front().members()) {
    if (PlaceOf(one.member()) == PlaceOf(node.member)) return &one;
  }
  return nullptr;
}

std::string NodeLabel(const Cluster& cluster, const AilingNode& node) {
  const pb::MemberProgress* progress = ProgressOf(cluster, node);
  std::string name = node.member.name();
  if (name.empty() && progress != nullptr) name = progress->member().name();
  return rollout::DisplayName(cluster.spec, name, node.member.host(), node.member.service());
}

std::string WithoutRootCause(const pb::NodeHealth& health) {
  const std::string& text = health.text();
  const std::string end = ": " + health.root_cause();
  return text.ends_with(end) ? text.substr(0, text.size() - end.size()) : text;
}

bool WasRestartedAfterCrash(const AilingNode& node) {
  return Is(node, health::Cause::kCrashed) ||
         (Is(node, health::Cause::kOutOfMemory) && node.health.restarts() > 0);
}

// Its log says why, and the cluster that it should join is up. Its rollout waits much longer.
bool CannotJoin(const Cluster& cluster, const AilingNode& node) {
  return IsRestartingNodes(cluster) && cluster.sample && !cluster.sample->health.empty() &&
         Is(node, health::State::kStarting) && !node.health.root_cause().empty() &&
         cluster.sample->at - node.since >= std::chrono::minutes(1);
}

// A crashing node keeps its item while it restarts, so that the item does not come and go.
bool HasOwnItem(const Cluster& cluster, const AilingNode& node) {
  if (CannotJoin(cluster, node)) return true;
  const pb::MemberProgress* progress = ProgressOf(cluster, node);
  // An open rollout reports on the nodes that it has touched.
  if (progress != nullptr && progress->state() != pb::MEMBER_STATE_PENDING &&
      !cluster.rollouts.front().has_ended_at() &&
      (IsRestartingNodes(cluster) ||
       (progress->has_failure() && !cluster.rollouts.front().returned_to_service())))
    return false;
  return Is(node, health::State::kImpaired) || IsListedButFails(node) ||
         WasRestartedAfterCrash(node);
}

std::string VerdictLine(const Cluster& cluster, const Sample& sample) {
  return sample.verdict ? cluster.spec.name + " " + sample.verdict->text() : "";
}

bool HasCrashedSinceUpgrade(const Cluster& cluster, const AilingNode& node) {
  return WasRestartedAfterCrash(node) && ProgressOf(cluster, node) != nullptr &&
         cluster.rollouts.front().kind() == pb::ROLLOUT_KIND_UPGRADE &&
         cluster.rollouts.front().state() == pb::ROLLOUT_STATE_SUCCEEDED;
}

// A line, if the node has failed again after Docker or a repair had started it.
std::string OfferAnotherImage(const Cluster& cluster, const AilingNode& node) {
  if (cluster.rollouts.empty() || !cluster.rollouts.front().has_ended_at()) return "";
  const pb::Rollout& last = cluster.rollouts.front();
  const bool was_repaired = last.repair() && last.state() == pb::ROLLOUT_STATE_SUCCEEDED &&
                            ProgressOf(cluster, node) != nullptr;
  return node.health.restarts() > 1 || was_repaired
             ? "\nIf its image is at fault: " + rollout::RestartCommand(cluster.spec, "IMAGE")
             : "";
}

ItemText UnhealthyText(const Cluster& cluster, const Sample& sample, const AilingNode& node) {
  const std::string& name = cluster.spec.name;
  const std::string who = name + ": " + NodeLabel(cluster, node) + " ";
  ItemText text{"cluster " + name + " node " + PlaceOf(node.member),
                who + WithoutRootCause(node.health), VerdictLine(cluster, sample),
                printed::Log(node.member.host(), node.member.project(), node.member.service()),
                pb::ACTION_PURPOSE_READ_LOG};
  if (!node.health.root_cause().empty()) text.reason += "\n" + node.health.root_cause();
  if (Is(node, health::Cause::kRejectsRequests)) {
    text.reason += "\n" + rollout::FullHeapRemedy() + " first";
    text.command = rollout::RestartCommand(cluster.spec);
    text.purpose = pb::ACTION_PURPOSE_UNSPECIFIED;
  }
  if (Is(node, health::Cause::kDiskFull) || Is(node, health::Cause::kHealthCheck)) {
    text.command = printed::Diagnose(name);
    text.purpose = pb::ACTION_PURPOSE_DIAGNOSE;
  }
  if (WasRestartedAfterCrash(node)) text.reason += OfferAnotherImage(cluster, node);
  if (!HasCrashedSinceUpgrade(cluster, node)) return text;
  const pb::Rollout& last = cluster.rollouts.front();
  const uint32_t crashes = node.health.restarts();
  text.summary = who + "has crashed " + Times(std::max(crashes, 1U)) + " since the upgrade to " +
                 last.to_version();
  text.next_steps = cluster.next_steps;
  return text;
}

}  // namespace

std::vector<AilingNode> AilingNodesOf(const Cluster& cluster, const pb::Cluster& seen, Time now) {
  std::vector<AilingNode> nodes;
  for (const pb::ClusterMember& member : seen.members()) {
    if (!member.has_health() || member.health().verdict() == Name(health::State::kServing))
      continue;
    nodes.push_back({member.member(), member.health(), now});
    if (!cluster.sample) continue;
    for (const AilingNode& before : cluster.sample->ailing) {
      if (before.health.cause() == member.health().cause() &&
          PlaceOf(before.member) == PlaceOf(member.member()))
        nodes.back().since = std::min(before.since, now);
    }
  }
  return nodes;
}

size_t CountMissingNodes(const Cluster& cluster, const Sample& sample) {
  size_t present = sample.nodes.size();
  if (sample.verdict) {
    const auto unreachable = std::ranges::count_if(sample.ailing, IsListedButFails);
    present = std::min(present, sample.verdict->nodes_up() + static_cast<size_t>(unreachable));
  }
  return cluster.spec.members.size() - std::min(present, cluster.spec.members.size());
}

std::string DescribeVerdicts(const Cluster& cluster, const Sample& sample) {
  std::string text = VerdictLine(cluster, sample);
  if (sample.verdict && sample.verdict->has_red_reason())
    text += "\n" + sample.verdict->red_reason();
  std::set<std::string> causes;  // that an item gives already
  size_t count = 0;
  for (const AilingNode& node : sample.ailing) {
    if (Is(node, health::State::kImpaired) ||
        (Is(node, health::State::kUnknown) && sample.nodes.empty()))
      continue;
    if (++count > kMostNodesInReason) continue;
    const pb::MemberProgress* progress = ProgressOf(cluster, node);
    if (progress != nullptr && cluster.rollouts.front().state() == pb::ROLLOUT_STATE_PAUSED)
      causes.insert(progress->failure().root_cause());
    const bool is_new =
        causes.insert(node.health.root_cause()).second && !HasOwnItem(cluster, node);
    text += "\n" + NodeLabel(cluster, node) + " " +
            (is_new ? node.health.text() : WithoutRootCause(node.health));
    if (is_new && Is(node, health::State::kFailed)) text += OfferAnotherImage(cluster, node);
  }
  if (count > kMostNodesInReason)
    text += "\nand " + std::to_string(count - kMostNodesInReason) + " more";
  return text;
}

bool HasNodeStarting(const Sample& sample) {
  return std::ranges::any_of(
      sample.ailing, [](const AilingNode& node) { return Is(node, health::State::kStarting); });
}

void AddUnhealthyNodes(const State& state, const Cluster& cluster, const Sample& sample,
                       Result* result) {
  for (const AilingNode& node : sample.ailing) {
    if (!HasOwnItem(cluster, node)) continue;
    const ItemText text = UnhealthyText(cluster, sample, node);
    // Each crash changes the start time.
    const std::string key = text.subject + " " + node.health.cause() + " " +
                            std::to_string(node.health.started_at().seconds());
    if (state.closed.contains(key)) continue;
    auto& item = AddItem(pb::ATTENTION_KIND_CLUSTER_NODE_UNHEALTHY, pb::SEVERITY_WARNING, text,
                         node.since, result);
    item.add_clusters(cluster.spec.name);
    AllowDismissal(key, &item, result);
  }
}

}  // namespace drover::attention
