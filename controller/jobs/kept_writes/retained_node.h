// An isolated node of the newer version, on a copy of the data that a rollback has retained.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_NODE_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_NODE_H_

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include <utility>
#include <vector>
#include "controller/jobs/parts.h"
#include "controller/jobs/temporary_node/rehearsal_host.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::jobs {

struct RetainedSource {
  std::string name, host, id;  // the last is that of its rehearsal
  fleet::RehearsalOrder order;
  bool was_down = false;  // while the others served
};

// The data nodes whose data `rollback`, or an earlier attempt in `history`, has retained first.
StatusOr<std::vector<RetainedSource>> PlanRetainedSources(const rollout::UpgradeHistory& history,
                                                          const rollout::Rollout& rollback,
                                                          const rollout::Watermark& watermark);

class RetainedNode {
 public:
  // `wait` is a CopyWait.
  RetainedNode(const Parts& parts, RetainedSource source, std::function<Status(Millis)> wait);
  RetainedNode(const RetainedNode&) = delete;
  RetainedNode& operator=(const RetainedNode&) = delete;
  // Removes the container and the copy.
  ~RetainedNode();

  // Returns once every shard has started or failed.
  Status Start();
  // As NodeAccess. A document that is too large for its heap ends the node.
  StatusOr<std::shared_ptr<opensearch::RestClient>> Access(bool has_failed);

  // The term and the version of its cluster state, if it was one node of several.
  [[nodiscard]] std::pair<uint64_t, uint64_t> state_version() const { return state_version_; }
  // The indexes whose block it has lifted.
  [[nodiscard]] const std::vector<std::string>& metadata_blocks() const { return metadata_blocks_; }
  // The persistent cluster settings, with the blocks that it has lifted.
  [[nodiscard]] const nlohmann::json& settings() const { return settings_; }
  opensearch::RestClient& client() { return *client_; }

 private:
  StatusOr<fleet::RehearsalView> Look();
  Status Bootstrap(const std::function<Status(Millis)>& wait, fleet::RehearsalOrder* order);

  const Parts& parts_;
  const RetainedSource source_;
  const std::function<Status(Millis)> wait_;
  const std::shared_ptr<RehearsalHost> host_;
  std::shared_ptr<opensearch::RestClient> client_;
  int restarts_ = 0;
  std::vector<std::string> metadata_blocks_;
  nlohmann::json settings_;
  std::pair<uint64_t, uint64_t> state_version_;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_RETAINED_NODE_H_
