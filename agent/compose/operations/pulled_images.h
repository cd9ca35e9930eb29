// Records which images the agent has brought to this host, so that it never removes any other.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_PULLED_IMAGES_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_PULLED_IMAGES_H_

#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "agent/docker/engine.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Thread safe. If a record cannot be written, its image stays on the host.
class PulledImages {
 public:
  PulledImages(Engine* engine, Clock* clock, std::string file)
      : engine_(engine), clock_(clock), file_(std::move(file)) {}

  [[nodiscard]] bool Has(const std::string& reference) const;
  // After a pull, unless the owner had an image under `reference`.
  void Add(const std::string& reference, const std::string& id);
  // If the agent has pulled `reference`, it stays until this service releases it. The service also
  // takes the images of that repository that were pulled only for a plan.
  void Claim(const std::string& project, const std::string& service, const std::string& reference);

  // One for each claim on an image that no container uses.
  [[nodiscard]] std::vector<v1::Leftover> ListUnused() const;
  // Removes the claim, and the tag with its last one.
  Status Release(const v1::Leftover& leftover);

 private:
  struct Record {
    std::string reference, id;
    std::string owner;  // "PROJECT/SERVICE"
    int64_t pulled_at = 0;
    bool operator==(const Record&) const = default;
  };

  // Without those whose tag has been removed or moved since.
  [[nodiscard]] std::vector<Record> Read() const;
  void Write(const std::vector<Record>& records) const;

  Engine* const engine_;
  Clock* const clock_;
  const std::string file_;
  mutable std::mutex mutex_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_PULLED_IMAGES_H_
