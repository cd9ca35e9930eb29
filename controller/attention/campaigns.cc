#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "common/base/words.h"
#include "controller/attention/rules.h"

namespace drover::attention {
namespace {

constexpr Millis kLongWait = std::chrono::hours(1);
// In the last wave a closed window delays no other cluster, and a nightly one is routine.
constexpr Millis kLongWaitInLastWave = std::chrono::hours(24);
constexpr size_t kRowsDescribed = 3;

using Rows = std::vector<const pb::CampaignCluster*>;
// When the last campaign of a kind that included a cluster finished.
using LastFinished = std::map<std::pair<pb::RolloutKind, std::string>, Time>;

Rows RowsWhere(const pb::Campaign& campaign,
               const std::function<bool(const pb::CampaignCluster&)>& matches) {
  Rows rows;
  for (const pb::CampaignCluster& row : campaign.clusters()) {
    if (matches(row)) rows.push_back(&row);
  }
  return rows;
}

std::string DescribeRows(const Rows& rows) {
  std::vector<std::string> parts;
  for (const pb::CampaignCluster* row : rows) {
    if (parts.size() == kRowsDescribed) {
      parts.push_back("and " + std::to_string(rows.size() - kRowsDescribed) + " more");
      break;
    }
    parts.push_back(row->name() + (row->reason().empty() ? "" : ": " + row->reason()));
  }
  return Joined(parts, "; ");
}

// The row's cluster or, in a campaign of hosts, the clusters on its host.
std::set<std::string> ClustersOfRow(const State& state, const pb::Campaign& campaign,
                                    const pb::CampaignCluster& row) {
  if (campaign.host_action().empty()) return {row.name()};
  std::set<std::string> names;
  for (const auto& [name, cluster] : state.clusters) {
    if (std::ranges::count(cluster.spec.members, row.name(), &rollout::MemberSpec::host) > 0)
      names.insert(name);
  }
  return names;
}

pb::AttentionItem& AddCampaign(const State& state, pb::AttentionKind kind, const Campaign& campaign,
                               const std::string& predicate, const std::string& reason,
                               const Rows& rows, Result* result) {
  const pb::Campaign& view = campaign.view;
  std::string scope = view.cluster().empty() ? view.selector() : view.cluster();
  if (scope.empty()) scope = "all clusters";
  const std::string subject = "campaign " + view.id();
  const std::string summary = scope + ": " + subject +
                              (view.to_version().empty() ? "" : " to " + view.to_version()) + " " +
                              predicate;
  auto& item = AddItem(kind, pb::SEVERITY_WARNING,
                       {subject, summary, reason, "drover rollout show " + view.id()},
                       campaign.changed_at, result);
  item.set_campaign_id(view.id());
  *item.mutable_actions() = view.actions();
  const std::set<const pb::CampaignCluster*> causes(rows.begin(), rows.end());
  for (const pb::CampaignCluster& row : view.clusters()) {
    if (causes.contains(&row)) {
      for (const std::string& name : ClustersOfRow(state, view, row)) {
        if (std::ranges::count(item.clusters(), name) == 0) item.add_clusters(name);
      }
    } else if (!view.has_ended_at()) {
      for (const std::string& name : ClustersOfRow(state, view, row)) {
        if (std::ranges::count(item.related_clusters(), name) == 0) item.add_related_clusters(name);
      }
    }
  }
  return item;
}

bool WaitsLong(const State& state, const pb::Campaign& campaign, const pb::CampaignCluster& row) {
  if (row.standing() != pb::CLUSTER_STANDING_BUSY) return false;
  if (row.has_opens_at()) {
    const bool last = std::cmp_greater_equal(row.wave(), campaign.waves_size());
    return ToTime(row.opens_at()) - ToTime(row.since()) >= (last ? kLongWaitInLastWave : kLongWait);
  }
  // A paused rollout does not finish by itself.
  const auto cluster = state.clusters.find(row.name());
  const bool behind_pause = cluster != state.clusters.end() && !cluster->second.rollouts.empty() &&
                            cluster->second.rollouts.front().state() == pb::ROLLOUT_STATE_PAUSED;
  return behind_pause || state.now - ToTime(row.since()) >= kLongWait;
}

// A cluster that failed its soak runs the target, but may still be unhealthy.
bool IsHealthyAtTarget(const Cluster& cluster, const pb::Campaign& campaign,
                       const pb::CampaignCluster& row) {
  const bool failed = row.standing() == pb::CLUSTER_STANDING_FAILED;
  return HasReached(cluster, campaign.to_version(), failed ? ToTime(row.since()) : Time()) &&
         cluster.sample && cluster.sample->fault == pb::ATTENTION_KIND_UNSPECIFIED;
}

// The clusters that an open campaign could not change.
Rows LeftBehind(const State& state, const pb::Campaign& campaign) {
  return RowsWhere(campaign, [&](const pb::CampaignCluster& row) {
    const auto cluster = state.clusters.find(row.name());
    const bool failed = row.standing() == pb::CLUSTER_STANDING_FAILED;
    const bool untouched = row.standing() == pb::CLUSTER_STANDING_UNREACHABLE ||
                           row.standing() == pb::CLUSTER_STANDING_BLOCKED;
    if (!campaign.host_action().empty()) return failed || untouched;
    return cluster != state.clusters.end() &&
           (failed || (untouched && !IsHealthyAtTarget(cluster->second, campaign, row)));
  });
}

void AddOpenCampaign(const State& state, const Campaign& campaign, Result* result) {
  const pb::Campaign& view = campaign.view;
  const Rows behind = LeftBehind(state, view);
  const auto add = [&](pb::AttentionKind kind, const std::string& predicate, Rows rows) {
    std::string reason = rows.empty() ? view.reason() : DescribeRows(rows);
    if (!rows.empty() && !behind.empty() && rows != behind) {
      reason += "; " + std::to_string(behind.size()) + " more failed, blocked or unreachable";
    }
    rows.insert(rows.end(), behind.begin(), behind.end());
    AddCampaign(state, kind, campaign, predicate, reason, rows, result);
  };
  // A paused rollout has an item of its own.
  const Rows asking = RowsWhere(view, [](const auto& row) {
    return row.standing() == pb::CLUSTER_STANDING_ASKING && !row.paused();
  });
  const Rows waiting =
      RowsWhere(view, [&](const auto& row) { return WaitsLong(state, view, row); });
  const bool paused = view.state() == pb::CAMPAIGN_STATE_PAUSED;
  if (view.state() == pb::CAMPAIGN_STATE_STOPPED) {
    add(pb::ATTENTION_KIND_CAMPAIGN_STOPPED, "has stopped", {});
  } else if (paused && state.now - campaign.changed_at >= kLongWait) {
    add(pb::ATTENTION_KIND_CAMPAIGN_WAITING, "has been paused for over an hour", {});
  } else if (!paused && (view.wave_awaits_approval() || !asking.empty())) {
    add(pb::ATTENTION_KIND_CAMPAIGN_APPROVAL, "needs approval", asking);
  } else if (!paused && !waiting.empty()) {
    add(pb::ATTENTION_KIND_CAMPAIGN_WAITING, "is delayed", waiting);
  } else if (!behind.empty()) {
    add(pb::ATTENTION_KIND_CAMPAIGN_INCOMPLETE, "has failed, blocked or unreachable clusters",
        behind);
  }
}

// A later campaign settles a host only if it runs the same action.
std::string RowKey(const pb::Campaign& campaign, const pb::CampaignCluster& row) {
  return campaign.host_action().empty() ? row.name() : campaign.host_action() + " " + row.name();
}

// Whether the cluster has reached the target by other means, or the target no longer applies.
bool IsSettled(const State& state, const pb::Campaign& campaign, const pb::CampaignCluster& row,
               const LastFinished& last) {
  const auto found = state.clusters.find(row.name());
  const Time ended = ToTime(campaign.ended_at());
  if (!campaign.host_action().empty()) {
    return ClustersOfRow(state, campaign, row).empty() ||
           last.at({campaign.kind(), RowKey(campaign, row)}) > ended;
  }
  if (found == state.clusters.end() || last.at({campaign.kind(), row.name()}) > ended) return true;
  const Cluster& cluster = found->second;
  const Time since = ToTime(row.since());
  if (IsHealthyAtTarget(cluster, campaign, row)) return true;
  return std::ranges::any_of(cluster.rollouts, [&](const pb::Rollout& rollout) {
    const bool restart = campaign.kind() == pb::ROLLOUT_KIND_RESTART;
    // One of the campaign's own hops is not a new decision about the target.
    const bool replaces = rollout.kind() == campaign.kind() && ToTime(rollout.started_at()) > ended;
    return rollout.state() == pb::ROLLOUT_STATE_SUCCEEDED &&
           (replaces || (restart && ToTime(rollout.ended_at()) > since));
  });
}

void AddFinishedCampaign(const State& state, const Campaign& campaign, const LastFinished& last,
                         Result* result) {
  const pb::Campaign& view = campaign.view;
  const std::string key = "campaign " + view.id();
  if (state.closed.contains(key)) return;
  Rows rows;
  bool observed = false;
  int done = 0;
  for (const pb::CampaignCluster& row : view.clusters()) {
    if (row.standing() == pb::CLUSTER_STANDING_DONE) {
      if (!row.held_back()) ++done;
    } else if (const std::string row_key = key + " " + row.name(); state.closed.contains(row_key)) {
      continue;
    } else if (IsSettled(state, view, row, last)) {
      result->resolved.insert(row_key);
    } else {
      rows.push_back(&row);
      for (const std::string& name : ClustersOfRow(state, view, row)) {
        const Cluster& cluster = state.clusters.at(name);
        observed = observed || cluster.sample || !cluster.file_error.empty();
      }
    }
  }
  if (rows.empty()) return;
  const std::string predicate =
      "finished with " + std::to_string(done) + " of " + std::to_string(view.clusters_size()) +
      (!view.host_action().empty()               ? " hosts done"
       : view.kind() == pb::ROLLOUT_KIND_RESTART ? " clusters restarted"
                                                 : " clusters at the target");
  auto& item = AddCampaign(state, pb::ATTENTION_KIND_CAMPAIGN_INCOMPLETE, campaign, predicate,
                           DescribeRows(rows), rows, result);
  if (!observed) item.set_severity(pb::SEVERITY_UNKNOWN);
  AllowDismissal(key, &item, result);
}

}  // namespace

void AddCampaignItems(const State& state, Result* result) {
  LastFinished last;
  for (const auto& [id, campaign] : state.campaigns) {
    if (campaign.view.state() != pb::CAMPAIGN_STATE_DONE) continue;
    for (const pb::CampaignCluster& row : campaign.view.clusters()) {
      Time& at = last[{campaign.view.kind(), RowKey(campaign.view, row)}];
      at = std::max(at, ToTime(campaign.view.ended_at()));
    }
  }
  // An abort withdraws the target. What it leaves behind has rollout and cluster items.
  for (const auto& [id, campaign] : state.campaigns) {
    if (campaign.view.state() == pb::CAMPAIGN_STATE_DONE)
      AddFinishedCampaign(state, campaign, last, result);
    if (!campaign.view.has_ended_at() && campaign.view.state() != pb::CAMPAIGN_STATE_ABORTING)
      AddOpenCampaign(state, campaign, result);
  }
}

void ContinueWait(const pb::CampaignCluster& before, pb::CampaignCluster* row) {
  const bool busy = before.standing() == pb::CLUSTER_STANDING_BUSY;
  const bool unreachable = before.standing() == pb::CLUSTER_STANDING_UNREACHABLE;
  if (before.name() != row->name() || !(busy || unreachable)) return;
  if (row->standing() == pb::CLUSTER_STANDING_PLANNING ||
      (unreachable && row->standing() == pb::CLUSTER_STANDING_WAITING)) {
    *row = before;
  } else if (busy && row->standing() == pb::CLUSTER_STANDING_BUSY) {
    *row->mutable_since() = before.since();
  }
}

}  // namespace drover::attention
