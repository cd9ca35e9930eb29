// The requests by which the Engine client creates a container and fills in its files.
#ifndef DROVER_AGENT_DOCKER_CREATE_CONTAINER_H_
#define DROVER_AGENT_DOCKER_CREATE_CONTAINER_H_

#include <string>
#include <vector>

#include "agent/docker/engine_api.h"

namespace drover::agent {

// Both return the container's ID. CreateConnected is Engine::CreateFromRequest.
StatusOr<std::string> PostContainer(EngineApi* api, const std::string& name,
                                    const std::string& request);
StatusOr<std::string> CreateConnected(EngineApi* api, const std::string& name,
                                      const std::string& request,
                                      const std::vector<InlineFile>& files);

// Engine::WriteContainerFile, ReadDefinition and ReadContainerFile.
Status UploadFile(EngineApi* api, const std::string& id, const InlineFile& file);
StatusOr<std::string> DownloadDefinition(EngineApi* api, const std::string& id);
StatusOr<InlineFile> DownloadFile(EngineApi* api, const std::string& id, const std::string& path);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_CREATE_CONTAINER_H_
