#include "controller/cli/commands/clusters/cluster_now.h"

#include <algorithm>

#include "controller/cli/attention_list.h"
#include "controller/cli/render/attention.h"
#include "controller/cli/render/verdict.h"

namespace drover::cli {

std::optional<v1::Cluster> FetchClusterNow(Session& session, const std::string& name) {
  constexpr Millis kClusterPatience{10'000};
  v1::GetClusterRequest request;
  request.set_name(name);
  v1::GetClusterResponse now;
  const grpc::Status status =
      session.Call(session.connection().clusters(), &v1::ClusterService::Stub::GetCluster, request,
                   now, kClusterPatience);
  return status.ok() ? std::optional(now.cluster()) : std::nullopt;
}

std::vector<v1::AttentionItem> FetchUnhealthyNodes(Session& session, const v1::Cluster& cluster) {
  std::optional<v1::GetAttentionResponse> list;
  if (!HasBadVerdict(cluster) || !FetchAttention(session, list).ok() || !list) return {};
  std::vector<v1::AttentionItem> items;
  for (const v1::AttentionItem& item : list->items()) {
    if (item.kind() == v1::ATTENTION_KIND_CLUSTER_NODE_UNHEALTHY &&
        std::ranges::count(item.clusters(), cluster.name()) > 0)
      items.push_back(item);
  }
  return items;
}

void WarnOfUnhealthyNodes(Session& session, const std::string& name) {
  const std::optional<v1::Cluster> cluster = FetchClusterNow(session, name);
  if (!cluster) return;
  v1::GetAttentionResponse list;
  for (const v1::AttentionItem& item : FetchUnhealthyNodes(session, *cluster))
    *list.add_items() = item;
  if (list.items().empty()) return;
  v1::ListClustersResponse clusters;
  *clusters.add_clusters() = *cluster;
  session.SayLines(RenderHealthAndAttention(clusters, list, session.ErrView()));
}

}  // namespace drover::cli
