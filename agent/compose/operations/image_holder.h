// `docker image prune -a` removes every image that no container uses, whatever its tags. So an
// image that cannot be pulled again gets a container, which never starts.
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_IMAGE_HOLDER_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_IMAGE_HOLDER_H_

#include <string>

#include "agent/docker/engine.h"

namespace drover::agent {

// Holds the container's image for the backup, instead of the image of the service's previous
// backup.
Status HoldImage(Engine* engine, const ContainerDetail& container,
                 const std::string& backup_directory);

// Releases what is held for a backup directory, or the image with an ID. Failures are logged.
void ReleaseImage(Engine* engine, const std::string& directory_or_id);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_IMAGE_HOLDER_H_
