// If a data disk fails to mount after a reboot, its bind mount is an empty directory, and a node
// would start on it as a new one. The agent records at each stop which directories had files.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_DATA_DIRECTORIES_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_DATA_DIRECTORIES_H_

#include <string>

#include "agent/compose/containers/mount_identity.h"
#include "agent/docker/engine.h"
#include "common/base/status.h"
#include "drover/agent/v1/operation.pb.h"

namespace drover::agent {

// Call before stopping `container`. Records which `kept` paths have files, and their bind mounts.
// A directory that the agent cannot read is not recorded, and so not checked.
Status RecordDataDirectories(const std::string& state_dir, Engine* engine,
                             const MountIdentity& mounts, const ContainerDetail& container,
                             const v1::Kept& kept);

// INVALID_PROJECT if a recorded directory is empty or missing. The record applies until someone
// starts or replaces `container`.
Status CheckDataDirectories(const std::string& state_dir, const ContainerDetail& container);

// For a new container that has no predecessor to compare its mounts with, as after `compose down`.
// INVALID_PROJECT if a `kept` path had files at the service's last stop, and has none in
// `container`.
Status CheckDataIsMounted(const std::string& state_dir, Engine* engine,
                          const ContainerDetail& container, const v1::Kept& kept);

// INVALID_PROJECT if a newer version than that of `kept` has opened the data of `container`.
Status CheckDataVersion(Engine* engine, const ContainerDetail& container, const v1::Kept& kept);

// Whether `container` has never run, and lacks the files of the service's last stop. Its mounts
// then say nothing about where the data is.
bool WasCreatedWithoutData(const std::string& state_dir, Engine* engine,
                           const ContainerDetail& container);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_DATA_DIRECTORIES_H_
