// One rehearsal's container on its host, by calls that block.
#ifndef DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_REHEARSAL_HOST_H_
#define DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_REHEARSAL_HOST_H_

#include <atomic>
#include <string>

#include "controller/fleet/agents.h"
#include "controller/fleet/rehearsal_hosts.h"
#include "controller/jobs/temporary_node/node_plan.h"
#include "controller/opensearch/http/transport.h"

namespace drover::jobs {

// Longer than the longest call of a rehearsal; what a controller leaves that died in the middle is
// gone after it.
inline constexpr Millis kRehearsalLease{90'000};

fleet::RehearsalOrder OrderOf(const rollout::TemporaryNodePlan& plan, bool full_copy);

// Whether the host's policy allows the images and operations of `question`.
Status AskHost(fleet::Agents& agents, const std::string& host, const std::string& project,
               const fleet::ProjectQuestion& question);

// Thread safe. `hosts` must outlive it.
class RehearsalHost final {
 public:
  RehearsalHost(fleet::RehearsalHosts& hosts, std::string host, std::string id,
                uint64_t longest_answer = fleet::kLongestNodeAnswer)
      : hosts_(hosts),
        host_(std::move(host)),
        id_(std::move(id)),
        longest_answer_(longest_answer) {}

  StatusOr<fleet::RehearsalView> Start(const fleet::RehearsalOrder& order);
  StatusOr<fleet::RehearsalView> Look();
  Status End(bool keep);

 private:
  friend class ConfirmedNode;
  // To what the container serves.
  StatusOr<opensearch::WireAnswer> Send(const opensearch::WireRequest& request);

  fleet::RehearsalHosts& hosts_;
  const std::string host_, id_;
  const uint64_t longest_answer_;
  std::atomic<int> starts_ = 0;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_REHEARSAL_HOST_H_
