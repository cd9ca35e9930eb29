// Answers ListTags: from the image's registry, or from the images on the host.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_IMAGE_TAGS_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_IMAGE_TAGS_H_

#include "agent/docker/engine.h"
#include "agent/policy/policy.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Uses the host's images if no registry answers or offers the repository. A registry that refuses
// or fails is an error, because it may have newer tags.
StatusOr<v1::ImageTags> ListTags(const v1::ListTags& query, Engine& engine, const Policy& policy,
                                 const std::string& state_dir);

// The earliest that this agent has seen for the image. OpenSearch rebuilds its newest tags monthly.
Time FirstBuildTime(const std::string& state_dir, const std::string& image, Time built_at);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_IMAGE_TAGS_H_
