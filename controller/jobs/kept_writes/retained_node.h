// An isolated node of the newer version, on a copy of the data that a rollback has retained.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_NODE_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_NODE_H_

#include <functional>
#include <memory>
#include <string>

#include "controller/jobs/parts.h"
#include "controller/jobs/temporary_node/rehearsal_host.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/rollout/planning/match.h"

namespace drover::jobs {

struct RetainedSource {
  std::string name, host, id;  // the last is that of its rehearsal
  fleet::RehearsalOrder order;
};

// `member` is the node in the plan of a revert, and `match` the same one in the restored cluster.
StatusOr<RetainedSource> PlanRetainedSource(const rollout::Plan& revert,
                                            const rollout::PlannedMember& member,
                                            const rollout::Match& match,
                                            const rollout::ClusterObservation& cluster);

class RetainedNode {
 public:
  RetainedNode(const Parts& parts, RetainedSource source);
  RetainedNode(const RetainedNode&) = delete;
  RetainedNode& operator=(const RetainedNode&) = delete;
  // Removes the container and the copy.
  ~RetainedNode();

  // Returns once every shard has started or failed. `wait` sleeps, and an error of it ends the
  // start.
  Status Start(const std::function<Status(Millis)>& wait);
  // The host removes a node that is not used for some time.
  void KeepAlive() { host_->Look().IgnoreError(); }

  opensearch::RestClient& client() { return *client_; }

 private:
  Status Bootstrap(const std::function<Status(Millis)>& wait);

  const Parts& parts_;
  RetainedSource source_;
  const std::shared_ptr<RehearsalHost> host_;
  std::unique_ptr<opensearch::RestClient> client_;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_NODE_H_
