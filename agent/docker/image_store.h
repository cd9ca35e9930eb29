// Where the Engine's images lie: in its own folder, or in that of containerd. Also how they are
// identified there.
#ifndef DROVER_AGENT_DOCKER_IMAGE_STORE_H_
#define DROVER_AGENT_DOCKER_IMAGE_STORE_H_

#include <string>

#include "agent/docker/engine_json.h"

namespace drover::agent {

// The folder of the images of an Engine that says `about` of itself. `containerd_config` is the
// text of containerd's own configuration, empty where it has none.
std::string ImageFolder(const AboutAnswer& about, const std::string& containerd_config);

// The ID under which the host has the container's image, preferably that of its tag; its own if the
// image is gone. In the containerd store, each build gives the same contents another ID.
std::string LocalImageId(Engine* engine, const ContainerDetail& container);

// Whether a container of `image` would have the same contents.
bool HasImage(const ContainerDetail& container, const ImageDetail& image);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_IMAGE_STORE_H_
