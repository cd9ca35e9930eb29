// The copy of a running node for a rehearsal. See
// docs/adr/2027-01-01-rehearsals-compare-searches.md.
#ifndef DROVER_AGENT_COMPOSE_REHEARSAL_NODE_COPY_H_
#define DROVER_AGENT_COMPOSE_REHEARSAL_NODE_COPY_H_

#include <string>
#include <utility>
#include <vector>

#include "agent/compose/verbs.h"
#include "agent/docker/create_request.h"
#include "drover/agent/v1/rehearsal.pb.h"

namespace drover::agent {

class NodeCopy {
 public:
  // `directory` is the agent's own. RemoveNodeCopy removes all that this makes.
  NodeCopy(Engine* engine, std::string directory, v1::RehearsalCopy order)
      : engine_(engine), directory_(std::move(directory)), order_(std::move(order)) {}

  // Sets `full_copy_bytes` if it fails only because the order allows no full copy.
  // `retained` is a directory in the node's volume that takes the place of its data; may be empty.
  Status CopyData(const ContainerDetail& node, const std::string& retained, const StopRequest& stop,
                  uint64_t* full_copy_bytes);

  // Starts a container on that data, and returns its ID. `isolation` has its image and labels.
  // `member` is the ID of the live container.
  [[nodiscard]] StatusOr<std::string> Start(const std::string& name,
                                            const v1::StartRehearsal& start,
                                            const std::string& member, ContainerPreview definition,
                                            Isolation isolation) const;

  // RESOURCE_EXHAUSTED once a disk is too full to go on.
  [[nodiscard]] Status CheckDisks() const;

 private:
  struct Part {
    std::string path;    // in the container
    std::string source;  // the live data
    std::string copy;
  };

  Status CopyPart(const std::string& path, const std::string& volume, const std::string& source,
                  const StopRequest& stop, uint64_t* full_copy_bytes);

  Engine* const engine_;
  const std::string directory_;
  const v1::RehearsalCopy order_;
  std::vector<Part> parts_;
  bool shares_files_ = false;
};

// Also one that an earlier agent has left. Its container must be gone.
Status RemoveNodeCopy(const std::string& directory);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_REHEARSAL_NODE_COPY_H_
