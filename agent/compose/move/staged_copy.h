// The copy of a container's data in a new volume. It gets its final place only once it is verified.
#ifndef DROVER_AGENT_COMPOSE_MOVE_STAGED_COPY_H_
#define DROVER_AGENT_COMPOSE_MOVE_STAGED_COPY_H_

#include <string>
#include <utility>

#include "agent/docker/engine.h"

namespace drover::agent {

inline constexpr char kMoveDirectory[] = ".drover-move";
inline constexpr char kMoveStaging[] = ".drover-move/copy";

// Every step can be repeated after a crash.
class StagedCopy {
 public:
  // `directory` is the volume's on the host.
  StagedCopy(std::string directory, const ContainerDetail& source);

  // It is missing or empty, or holds only what an earlier attempt copied from this container.
  [[nodiscard]] bool IsFree() const;
  // Commit has succeeded, and the container has not run since.
  [[nodiscard]] bool IsCurrent() const;

  // Creates an empty kMoveStaging. Fails unless IsFree.
  Status Begin() const;
  // Makes the directory `name` in kMoveStaging the contents of the volume.
  Status Commit(const std::string& name) const;
  // Removes what was not committed, and with `all` the rest too. Does nothing to others' data.
  void Discard(bool all) const;
  // From now on, this is the node's data and not a copy.
  void Release() const;

 private:
  [[nodiscard]] bool IsOwn() const;
  [[nodiscard]] std::string Record(const std::string& name) const;

  std::string directory_, container_, run_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_MOVE_STAGED_COPY_H_
