#include "common/metrics/registry.h"
#include "controller/attention/drains.h"
#include "controller/attention/rules.h"

namespace drover::attention {
namespace {

std::string SeverityLabel(pb::Severity severity) {
  if (severity == pb::SEVERITY_CRITICAL) return "critical";
  return severity == pb::SEVERITY_WARNING ? "warning" : "unknown";
}

void AddCampaignMetrics(const State& state, metrics::Registry* registry) {
  auto& campaigns = registry->Gauge("drover_campaigns", "Open campaigns.", {"state"});
  auto& clusters =
      registry->Gauge("drover_campaign_clusters", "Clusters in open campaigns.", {"standing"});
  for (int i = pb::CAMPAIGN_STATE_WAVE; i <= pb::CAMPAIGN_STATE_ABORTING; ++i)
    campaigns.Add({EnumWord(pb::CampaignState_Name(i))}, 0);
  for (int i = 1; i <= pb::ClusterStanding_MAX; ++i)
    clusters.Add({EnumWord(pb::ClusterStanding_Name(i))}, 0);
  for (const auto& [id, campaign] : state.campaigns) {
    if (campaign.view.has_ended_at()) continue;
    campaigns.Add({EnumWord(pb::CampaignState_Name(campaign.view.state()))});
    for (const auto& row : campaign.view.clusters())
      clusters.Add({EnumWord(pb::ClusterStanding_Name(row.standing()))});
  }
}

void AddDrainMetrics(const State& state, metrics::Registry* registry) {
  auto& drains = registry->Gauge("drover_host_drain", "Hosts in maintenance.", {"host", "state"});
  for (const auto& [host, drain] : DrainsOf(state))
    drains.Add({host, EnumWord(pb::DrainState_Name(drain.state()))});
}

void AddVersionMetrics(const State& state, metrics::Registry* registry) {
  auto& versions = registry->Gauge("drover_cluster_version_info",
                                   "The version of each cluster, and its newest patch release.",
                                   {"cluster", "version", "newest_patch"});
  for (const auto& [name, cluster] : state.clusters) {
    if (!cluster.sample || cluster.sample->version.empty()) continue;
    const std::string patch = cluster.newest_patch.value_or("unknown");
    versions.Add({name, cluster.sample->version, patch.empty() ? "none" : patch});
  }
}

void AddVerdictMetrics(const State& state, metrics::Registry* registry) {
  auto& nodes =
      registry->Gauge("drover_cluster_nodes", "Nodes by their verdict.", {"cluster", "verdict"});
  auto& single =
      registry->Gauge("drover_cluster_single_copy_shards",
                      "Shards that should have a replica, and have one started copy.", {"cluster"});
  auto& voters =
      registry->Gauge("drover_cluster_spare_voters",
                      "Cluster managers that can fail before the quorum is lost.", {"cluster"});
  for (const auto& [name, cluster] : state.clusters) {
    if (!cluster.sample || !cluster.sample->verdict) continue;
    const Sample& sample = *cluster.sample;
    nodes.Add({name, "serving"},
              static_cast<double>(cluster.spec.members.size() - sample.ailing.size()));
    for (const AilingNode& node : sample.ailing) nodes.Add({name, node.health.verdict()});
    if (sample.verdict->has_single_copy_shards())
      single.Add({name}, sample.verdict->single_copy_shards());
    if (sample.verdict->has_spare_voters()) voters.Add({name}, sample.verdict->spare_voters());
  }
}

}  // namespace

std::string MetricsText(const State& state, const pb::GetAttentionResponse& list) {
  metrics::Registry registry;
  auto& series =
      registry.Gauge("drover_attention", "Items that need attention, by affected cluster.",
                     {"kind", "severity", "cluster", "name"});
  auto& totals =
      registry.Gauge("drover_attention_items", "Items that need attention.", {"severity"});
  for (const char* severity : {"critical", "warning", "unknown"}) totals.Add({severity}, 0);
  for (const pb::AttentionItem& item : list.items()) {
    const std::string kind = EnumWord(pb::AttentionKind_Name(item.kind()));
    const std::string severity = SeverityLabel(item.severity());
    const std::string& name = item.name().empty() ? item.host() : item.name();
    totals.Add({severity});
    if (item.clusters().empty()) series.Add({kind, severity, "", name});
    for (const std::string& cluster : item.clusters()) series.Add({kind, severity, cluster, name});
  }
  auto& clusters =
      registry.Gauge("drover_clusters", "Clusters by their latest health check.", {"health"});
  for (const char* health : {"green", "yellow", "red", "unreachable", "unknown"})
    clusters.Add({health}, 0);
  for (const auto& entry : list.clusters_by_health()) clusters.Add({entry.first}, entry.second);
  AddCampaignMetrics(state, &registry);
  AddDrainMetrics(state, &registry);
  AddVersionMetrics(state, &registry);
  AddVerdictMetrics(state, &registry);
  return registry.Text();
}

}  // namespace drover::attention
