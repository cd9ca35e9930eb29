// What the rules of this module share.
#ifndef DROVER_CONTROLLER_ATTENTION_RULES_H_
#define DROVER_CONTROLLER_ATTENTION_RULES_H_

#include <string>

#include "common/rpc/proto_time.h"
#include "controller/attention/evaluate.h"
#include "controller/model/operation.h"

namespace drover::attention {

using rollout::kReconnectGrace;

void AddRolloutItems(const State& state, Result* result);
void AddClusterItems(const State& state, Result* result);
void AddCampaignItems(const State& state, Result* result);
void AddHeldBackItems(const State& state, Result* result);
void AddUnkeptWritesItems(const State& state, Result* result);
void AddDrainItems(const State& state, Result* result);
void AddDashboardsItems(const State& state, Result* result);
// Hosts, certificates, notifiers and the controller.
void AddInfrastructureItems(const State& state, Result* result);

// Drover's own certificate and password.
void AddOwnAccess(const State& state, const Cluster& cluster, const Sample& sample, Result* result);
void AddUnhealthyNodes(const State& state, const Cluster& cluster, const Sample& sample,
                       Result* result);
std::vector<AilingNode> AilingNodesOf(const Cluster& cluster, const pb::Cluster& seen, Time now);
// A line for the cluster's verdict, and one for each of the first nodes that do not serve.
std::string DescribeVerdicts(const Cluster& cluster, const Sample& sample);
size_t CountMissingNodes(const Cluster& cluster, const Sample& sample);
bool IsRestartingNodes(const Cluster& cluster);

struct ItemText {
  std::string subject, summary, reason, command;
  pb::ActionPurpose purpose = pb::ACTION_PURPOSE_UNSPECIFIED;  // of `command`
  // If there are any, the first one takes the place of `command`.
  google::protobuf::RepeatedPtrField<pb::Action> next_steps = {};
};
pb::AttentionItem& AddItem(pb::AttentionKind kind, pb::Severity severity, const ItemText& text,
                           Time since, Result* result);
void AllowDismissal(const std::string& key, pb::AttentionItem* item, Result* result);

// When the rollout last began to stop a node; no value if it has not.
std::optional<Time> LastStop(const pb::Rollout& rollout);
// Whether the cluster's newest rollout stopped it much longer ago than its plan expected to need.
bool DowntimeIsOverdue(const Cluster& cluster, Time now);
// Whether the rollout has stopped the node, and not seen it return.
bool IsDown(const pb::MemberProgress& node);

// "ROLLOUT_KIND_UPGRADE" → "upgrade": without the first two words, in lower case.
std::string EnumWord(const std::string& name);
// Whether a health check after `after` found all nodes at `version` or a newer one.
bool HasReached(const Cluster& cluster, const std::string& version, Time after);

}  // namespace drover::attention

#endif  // DROVER_CONTROLLER_ATTENTION_RULES_H_
