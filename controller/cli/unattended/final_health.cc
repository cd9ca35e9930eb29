#include "controller/cli/unattended/final_health.h"

#include <algorithm>
#include <optional>

#include "controller/cli/attention_list.h"
#include "controller/cli/render/text.h"
#include "controller/cli/render/verdict.h"
#include "controller/cli/unattended/failed_rollout.h"

namespace drover::cli {
namespace {

grpc::Status FetchSelectedClusters(Session& session, const PlanArgs& args,
                                   v1::ListClustersResponse& list) {
  using Stub = v1::ClusterService::Stub;
  list.Clear();
  if (!args.choice.empty()) {
    v1::ListClustersRequest request;
    request.set_selector(args.choice.selector);
    return session.Call(session.connection().clusters(), &Stub::ListClusters, request, list);
  }
  v1::GetClusterRequest request;
  request.set_name(args.cluster);
  v1::GetClusterResponse one;
  grpc::Status status =
      session.Call(session.connection().clusters(), &Stub::GetCluster, request, one);
  *list.add_clusters() = one.cluster();
  return status;
}

bool MayBeStarting(const v1::Cluster& cluster) {
  const auto is_starting = [](const v1::ClusterMember& node) {
    return node.health().verdict() == "starting";
  };
  return cluster.verdict().state() != "down" &&
         (cluster.health() == "red" || !cluster.has_write_blocks() ||
          std::ranges::any_of(cluster.members(), is_starting));
}

bool IsAboutHealth(Session& session, const v1::AttentionItem& item, const v1::Cluster& cluster) {
  if (std::ranges::count(item.clusters(), cluster.name()) == 0) return false;
  switch (item.kind()) {
    case v1::ATTENTION_KIND_CLUSTER_NODE_UNHEALTHY:
      return HasBadVerdict(cluster);
    case v1::ATTENTION_KIND_ROLLOUT_PROBLEM: {
      if (item.severity() == v1::SEVERITY_CRITICAL) return true;  // the cluster lacks its data
      // An item about a write block stays after the block has ended.
      const auto rollout = FetchRolloutNow(session, item.rollout_id());
      return !rollout ||
             std::ranges::any_of(rollout->problems(), [&item](const v1::StackProblem& one) {
               return one.has_service() ||
                      (one.has_write_target() && item.reason().contains(one.write_target()));
             });
    }
    case v1::ATTENTION_KIND_CLUSTER_DASHBOARDS_UNHEALTHY:
    case v1::ATTENTION_KIND_CLUSTER_DASHBOARDS_VERSION:
    case v1::ATTENTION_KIND_ROLLOUT_SETTINGS:
    case v1::ATTENTION_KIND_ROLLOUT_UNDO:
      return true;
    default:
      return false;
  }
}

// Empty if it is healthy and writable.
std::string DescribeIllHealth(Session& session, const v1::Cluster& cluster,
                              const v1::GetAttentionResponse& attention) {
  const std::string& name = cluster.name();
  const std::string next = "; next: drover status " + name;
  if (!cluster.write_blocks().empty())
    return name + " refuses writes: " + cluster.write_blocks() + next;
  for (const v1::AttentionItem& item : attention.items()) {
    if (IsAboutHealth(session, item, cluster))
      return item.summary() + "; " + item.reason() +
             (item.reason().ends_with(':') ? " " : "; next: ") + item.command();
  }
  if (HasBadVerdict(cluster)) {
    std::string text = name + " " + cluster.verdict().text();
    if (cluster.verdict().has_red_reason()) text += "; " + cluster.verdict().red_reason();
    const auto node = std::ranges::find_if(
        cluster.members(), [](const auto& one) { return one.health().verdict() != "serving"; });
    if (node != cluster.members().end())
      text += "; " + node->member().service() + " on " + node->member().host() + " " +
              node->health().text();
    return text + next;
  }
  if (cluster.health().empty()) return name + " could not be checked: " + cluster.problem();
  if (cluster.health() == "red") return name + " is red" + next;  // a service has no verdict
  return cluster.has_write_blocks() ? "" : name + " did not say whether it accepts writes" + next;
}

}  // namespace

grpc::Status FetchSettledClusters(Session& session, const PlanArgs& args,
                                  v1::ListClustersResponse& list) {
  const Time until = session.env().clock->Now() +
                     std::min<Millis>(std::chrono::minutes(1), session.Patience(Millis::max()));
  for (bool told = false;; told = true) {
    grpc::Status status = FetchSelectedClusters(session, args, list);
    const auto starting = std::ranges::find_if(list.clusters(), MayBeStarting);
    if (!status.ok() || session.env().clock->Now() >= until || starting == list.clusters().end())
      return status;
    if (!told)
      session.Say(Sanitize(starting->name()) + " may be starting; waiting for up to a minute");
    session.env().sleep(std::chrono::seconds(3));
  }
}

RunFailures FindUnhealthyClusters(Session& session, const PlanArgs& args, bool may_be_starting) {
  v1::ListClustersResponse list;
  std::optional<v1::GetAttentionResponse> fetched;
  grpc::Status status = may_be_starting ? FetchSettledClusters(session, args, list)
                                        : FetchSelectedClusters(session, args, list);
  if (status.ok()) status = FetchAttention(session, fetched);
  if (!status.ok()) return {{Exit::kError, "the health check failed: " + status.error_message()}};
  const v1::GetAttentionResponse attention = fetched.value_or(v1::GetAttentionResponse());
  RunFailures failures;
  for (const v1::Cluster& cluster : list.clusters()) {
    const std::string why = DescribeIllHealth(session, cluster, attention);
    if (!why.empty()) failures.push_back({Exit::kProblems, why});
    // The file may have been set back since the preflight checks.
    for (const v1::AttentionItem& item : attention.items()) {
      if (item.kind() == v1::ATTENTION_KIND_CLUSTER_FILE_DOWNGRADE &&
          std::ranges::count(item.clusters(), cluster.name()) > 0)
        failures.push_back({Exit::kRefused, item.summary() + "; " + item.reason()});
    }
  }
  return failures;
}

}  // namespace drover::cli
