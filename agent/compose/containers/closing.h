// Starts a node so that its clients cannot reach it. See
// docs/adr/2027-01-05-the-older-version-starts-closed.md.

#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_CLOSING_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_CLOSING_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "agent/compose/containers/settings_file.h"
#include "agent/docker/engine.h"
#include "common/base/status.h"
#include "drover/agent/v1/host.pb.h"

namespace drover::agent {

struct ClosingOrder {
  std::string project, service, image;
  std::string directory;                                // for its files; the agent's own
  std::optional<ContainerDetail> before;                // the service's previous container
  std::map<std::string, std::string> environment = {};  // as the Compose files define it
  std::map<std::string, std::string> bootstrap = {};    // see UpService
  bool without_jobs = false;
};

// How a closed container differs from an open one.
struct Closing {
  uint16_t port = 0;
  std::map<std::string, std::string> settings = {};
  // An image may ignore variables, so opensearch.yml gets the settings too. These have the edited
  // copies of those files that are in a mount, and the key store.
  ReplacedFiles files = {};
  bool has_certificate = false;
};

StatusOr<Closing> PrepareClosing(Engine* engine, const ClosingOrder& order);
// Edits opensearch.yml in a container that has not started, unless it is in a mount.
void CloseOwnSettings(Engine* engine, const std::string& id, const Closing& closing);

std::string ClosedDirectory(const std::string& state_dir, const std::string& project,
                            const std::string& service);
// The certificate that the closed node trusts, and its key, as PEM. Empty if it has none.
std::string ReadClosedKey(const std::string& directory);
// Removes the directory of each service that has no closed container, however that has ended. No
// closed container may be in the making.
void RemoveUnusedClosings(Engine* engine, const std::string& state_dir);

// Of a closed container, keeps only the differences that the closing cannot explain.
void DropDifferencesOfClosing(const ContainerDetail& container, v1::Service* service);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_CLOSING_H_
