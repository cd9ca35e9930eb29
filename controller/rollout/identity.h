// Which cluster a rollout may talk to.
#ifndef DROVER_CONTROLLER_ROLLOUT_IDENTITY_H_
#define DROVER_CONTROLLER_ROLLOUT_IDENTITY_H_

#include <string>
#include <vector>
#include "controller/rollout/rollout.h"

namespace drover::rollout {

// Changes when a rollback replaces the data of every node.
ClusterIdentity IdentityOf(const Rollout& rollout);

// Records the UUID of the cluster that a tier 3 rollback has created, once one of its nodes reports
// it.
void LearnNewUuid(const std::vector<EndpointView>& endpoints, Rollout* rollout);

// The endpoint at which the node of member `i` answers as part of another cluster; null if none.
const EndpointView* InAnotherCluster(const Rollout& rollout, size_t i,
                                     const std::vector<EndpointView>& endpoints);

// The UUID of the observed cluster if one of `members` is a node of it; otherwise empty.
std::string UuidIfRunBy(const std::vector<PlannedMember>& members, const World& world);

// FAILED_PRECONDITION if the observed cluster is neither that of `upgrade` nor one that a rollback
// in `history` created.
Status CheckKnownCluster(const Rollout& upgrade, const std::vector<Rollout>& history,
                         const World& world);

// The UUID of the cluster before the plan changes anything.
std::string UuidAtStart(const Plan& plan);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_IDENTITY_H_
