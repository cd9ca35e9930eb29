// What rollouts left behind: cold copies and kept volumes on hosts, snapshots in repositories.
#ifndef DROVER_CONTROLLER_JOBS_LEFTOVERS_H_
#define DROVER_CONTROLLER_JOBS_LEFTOVERS_H_

#include <map>
#include <string>
#include <vector>

#include "controller/jobs/messages.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/fleet.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

// What each host has answered, with the details that pb::Leftover lacks.
using HostLeftovers = std::map<std::string, std::vector<fleet::Leftover>>;

// Of one cluster, or of all hosts and clusters where `cluster` is empty. What cannot be looked at
// is named in the answer and is no error. Blocks while hosts and clusters are asked.
Status ListLeftovers(const Parts& parts, const std::string& cluster,
                     pb::ListLeftoversResponse* response, HostLeftovers* by_host = nullptr);

// Removes one from its host and records who did, and the role in which. Blocks while it is removed.
grpc::Status RemoveLeftover(const Parts& parts, const std::string& by, const std::string& role,
                            const pb::RemoveLeftoverRequest& request,
                            pb::RemoveLeftoverResponse* response);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_LEFTOVERS_H_
