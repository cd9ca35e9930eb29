// Follows a path in a container through its mounts to the host, and finds what is wrong with it.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_PATH_FAULTS_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_PATH_FAULTS_H_

#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "drover/agent/v1/host.pb.h"

namespace drover::agent {

using PathFaults = google::protobuf::RepeatedPtrField<v1::PathFault>;

struct MountedPaths {
  std::vector<ContainerMount> mounts;
  std::string user;                          // "UID[:GID]" or a name; empty: root
  std::vector<std::string> own_directories;  // their whole contents belong to the node
};

// For the paths that `errors` names. Reads no file's contents, and follows no link below a mount.
void AddPathFaults(Engine* engine, const MountedPaths& container, const std::string& errors,
                   PathFaults* faults);

// For the bind mounts of a running container whose source has gone since its start, and that the
// container with the mounts `next` would need again.
void AddLostMounts(const std::string& proc, const ContainerDetail& running,
                   const std::vector<ContainerMount>& next, PathFaults* faults);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_PATH_FAULTS_H_
