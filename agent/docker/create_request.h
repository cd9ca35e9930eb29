// Derives one body of POST /containers/create from another, or from an existing container. These
// bodies can hold secrets, so no error quotes them.
#ifndef DROVER_AGENT_DOCKER_CREATE_REQUEST_H_
#define DROVER_AGENT_DOCKER_CREATE_REQUEST_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "agent/docker/engine.h"

namespace drover::agent {

// See Engine::ReadDefinition. `inspected` is the answer to `docker inspect`.
StatusOr<std::string> RequestOfContainer(const std::string& inspected,
                                         const std::string& mac_address = "");

// The name of the image, for a container that was created by ID because that tag had moved.
inline constexpr char kImageNameLabel[] = "drover.image";

// On a container that a data move has created with the image of the one that it replaces.
inline constexpr char kMovedLabel[] = "drover.moved";

// `image` is the reference of `former`'s image, or else its ID.
StatusOr<std::string> MovedRequest(const std::string& request, const ContainerDetail& former,
                                   const std::string& image);

// If `only` is set, a request for any other image stays as it is.
StatusOr<std::string> WithImage(const std::string& request, const std::string& image,
                                const std::string& only = "");

// On a closed container: its HTTP port, and the names of the variables that close it.
inline constexpr char kClosedLabel[] = "drover.closed";
inline constexpr char kClosedSettingsLabel[] = "drover.closed-settings";
// With a number, the name of a variable whose value is a replaced one, as NAME=VALUE. That may be a
// secret, so no label has it.
inline constexpr char kOpenVariablePrefix[] = "DROVER_OPEN_";
inline constexpr char kHttpPortSetting[] = "http.port";
// Job Scheduler finds the stored jobs by a search with this page size, so with 0 it runs none. If
// ISM were disabled instead, it would disable each job that is due, and snapshot policies would
// run.
inline constexpr char kJobPageSetting[] = "plugins.jobscheduler.sweeper.page_size";
// The node gets `settings`, by which it serves HTTP on `port`. That is published only at a random
// port of the loopback address, and its health check does not fail. `mounts` replace those at their
// destinations. Compose's next `up` finds that the container differs from the files.
StatusOr<std::string> ClosedRequest(const std::string& request, uint16_t port,
                                    const std::map<std::string, std::string>& settings,
                                    const std::vector<ContainerMount>& mounts);
// Sets the port of a closed container. Its variables become those of the Compose files, because the
// owner's shell is inferred from them.
void AddClosing(ContainerDetail* container);

// For a container that only shows that the Engine accepts `request`. It is no part of a project,
// and its creation neither fills nor relabels a volume.
StatusOr<std::string> ProbeRequest(const std::string& request);

// Before API version 1.44, a container is created with one network and connected to the others.
struct SplitRequest {
  std::string create;
  std::map<std::string, std::string> endpoints;  // network → its EndpointConfig
};
// From that version, the MAC address belongs to the endpoint.
StatusOr<SplitRequest> SplitNetworks(const std::string& request, bool mac_in_endpoint = false);

struct Isolation {
  std::string image = {};
  std::map<std::string, std::string> labels = {};
  std::map<std::string, std::string> environment = {};  // added or replaced
  // These replace all bind mounts and volumes. A volume without a name is a new one.
  std::vector<ContainerMount> mounts = {};
  std::vector<std::string> local_names = {};  // resolve to 127.0.0.1, as its host name does
  uint64_t memory_bytes = 0;                  // a lower limit than its own; 0: none
  uint32_t cpu_shares = 0, io_weight = 0;     // 0: its own
  // For hard links to files that are in use: it cannot change a file's owner or mode by its path.
  bool keeps_owners = false;
  bool podman = false;
  std::vector<std::string> command = {};  // if set, it replaces the entrypoint
};

// The same container without a network, ports, devices, the host's namespaces, a restart policy,
// a health check or its own labels.
StatusOr<std::string> IsolatedRequest(const std::string& request, const Isolation& isolation);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_CREATE_REQUEST_H_
