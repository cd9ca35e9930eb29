// The only way to write to a rehearsal's node.
#ifndef DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_CONFIRMED_NODE_H_
#define DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_CONFIRMED_NODE_H_

#include <memory>
#include <string>
#include <utility>

#include "controller/jobs/temporary_node/rehearsal_host.h"
#include "controller/opensearch/http/transport.h"

namespace drover::jobs {

// A node that has shown itself to be the one that the rehearsal started, and a cluster of its own.
// It serves only until the host starts another container. Thread safe.
class ConfirmedNode final : public opensearch::Transport {
 public:
  // Only reads. UNAVAILABLE while the node starts; FAILED_PRECONDITION says why it cannot be used.
  static StatusOr<std::shared_ptr<ConfirmedNode>> Confirm(std::shared_ptr<RehearsalHost> host);

  StatusOr<opensearch::WireAnswer> Send(const opensearch::WireRequest& request) override;

  [[nodiscard]] const std::string& version() const { return version_; }
  // It looks for no other node, and listens only on loopback, so it may get a network.
  [[nodiscard]] bool is_closed() const { return is_closed_; }

 private:
  ConfirmedNode(std::shared_ptr<RehearsalHost> host, int start, std::string version, bool is_closed)
      : host_(std::move(host)),
        start_(start),
        version_(std::move(version)),
        is_closed_(is_closed) {}

  const std::shared_ptr<RehearsalHost> host_;
  const int start_;
  const std::string version_;
  const bool is_closed_;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_TEMPORARY_NODE_CONFIRMED_NODE_H_
