// Starts a node so that its clients cannot reach it. See
// docs/adr/2027-01-05-the-older-version-starts-closed.md.

#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_CLOSING_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_CLOSING_H_

#include <cstdint>
#include <optional>
#include <string>

#include "agent/compose/containers/settings_file.h"
#include "agent/docker/engine.h"
#include "common/base/status.h"
#include "drover/agent/v1/host.pb.h"

namespace drover::agent {

// The same for each start of a service, and below the ports that the kernel chooses from.
uint16_t ClosedPortOf(const std::string& project, const std::string& service);

// An image may ignore the variable, so opensearch.yml gets the port too. If `before`, the service's
// previous container, has that file in a mount, these are mounts of edited copies in `directory`.
StatusOr<ReplacedFiles> CloseMountedSettings(Engine* engine,
                                             const std::optional<ContainerDetail>& before,
                                             uint16_t port, const std::string& directory,
                                             bool without_jobs = false);
// Edits that file in a container that has not started, unless it is in a mount.
void CloseOwnSettings(Engine* engine, const std::string& id, uint16_t port,
                      bool without_jobs = false);

// A node without that plugin would refuse its setting.
StatusOr<bool> HasJobScheduler(Engine* engine, const std::string& image);

// Of a closed container, keeps only the differences that the closing cannot explain.
void DropDifferencesOfClosing(const ContainerDetail& container, v1::Service* service);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_CLOSING_H_
