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
  // `wait` sleeps, and an error of it ends a start.
  RetainedNode(const Parts& parts, RetainedSource source, std::function<Status(Millis)> wait);
  RetainedNode(const RetainedNode&) = delete;
  RetainedNode& operator=(const RetainedNode&) = delete;
  // Removes the container and the copy.
  ~RetainedNode();

  // Returns once every shard has started or failed.
  Status Start();
  // As NodeAccess. A document that is too large for its heap ends the node.
  StatusOr<std::shared_ptr<opensearch::RestClient>> Access(bool has_failed);
  // The host removes a node that is not used for some time.
  void KeepAlive() { host_->Look().IgnoreError(); }

  opensearch::RestClient& client() { return *client_; }

 private:
  Status Bootstrap(const std::function<Status(Millis)>& wait, fleet::RehearsalOrder* order);

  const Parts& parts_;
  const RetainedSource source_;
  const std::function<Status(Millis)> wait_;
  const std::shared_ptr<RehearsalHost> host_;
  std::shared_ptr<opensearch::RestClient> client_;
  int restarts_ = 0;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_NODE_H_
