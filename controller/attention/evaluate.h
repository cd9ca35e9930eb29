// Decides what needs attention. Pure: no clock, thread, file or network.
#ifndef DROVER_CONTROLLER_ATTENTION_EVALUATE_H_
#define DROVER_CONTROLLER_ATTENTION_EVALUATE_H_

#include <map>
#include <set>
#include <string>

#include "controller/attention/state.h"

namespace drover::attention {

struct Result {
  pb::GetAttentionResponse list;  // all items, in the order of SortKey
  // Keys to add to State::closed. Without them, a failure that has been fixed would return
  // whenever its cluster cannot be observed.
  std::set<std::string> resolved;
  // Subject of a dismissible item → the key that dismisses it. Notifiers have none, nor have unkept
  // writes, whose rollback records that they are given up.
  std::map<std::string, std::string> dismiss_keys;
};

Result Evaluate(const State& state);

// Orders by severity, then by subject.
std::string SortKey(const pb::AttentionItem& item);

// The sample that follows `cluster.sample`, given what a health check has seen.
Sample NextSample(const Cluster& cluster, const pb::Cluster& seen, Time now);
bool HealthCheckIsDue(const Cluster& cluster, Millis interval, Time now);

bool HasNodeStarting(const Sample& sample);
// Empty unless the nodes run several versions.
std::string NewestOfMixedVersions(const Sample& sample);

// A campaign retries busy and unreachable clusters. The problem lasts until a retry succeeds.
void ContinueWait(const pb::CampaignCluster& before, pb::CampaignCluster* row);

// The list and the open campaigns in the Prometheus text format.
std::string MetricsText(const State& state, const pb::GetAttentionResponse& list);

bool HasRunningRollout(const Cluster& cluster);

}  // namespace drover::attention

#endif  // DROVER_CONTROLLER_ATTENTION_EVALUATE_H_
