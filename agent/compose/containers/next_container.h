// In what the container that Compose would make of a service now is not the one that is there.
#ifndef DROVER_AGENT_COMPOSE_CONTAINERS_NEXT_CONTAINER_H_
#define DROVER_AGENT_COMPOSE_CONTAINERS_NEXT_CONTAINER_H_

#include <string>
#include <vector>

#include "agent/compose/project/compose_config.h"
#include "agent/docker/engine.h"
#include "common/base/status.h"
#include "drover/agent/v1/host.pb.h"
#include "drover/agent/v1/operation.pb.h"

namespace drover::agent {

// The mount in which a container with these has `path`, the one that lies deepest. Null: in none.
const ContainerMount* MountAt(const std::vector<ContainerMount>& mounts, const std::string& path);

// The mounts that the next container gets: those of the configuration, and anonymous volumes of the
// one that is there, which Compose hands on.
std::vector<ContainerMount> NextMounts(const ContainerDetail& now, const ResolvedService& next);

// Where a container with these mounts has the folder `path`: "volume ops_data", "/srv/data",
// "the container's own layer".
std::string PlaceOf(const std::vector<ContainerMount>& mounts, const std::string& path);

// Differences in mounts, image, volumes and variables, without values of variables. With the mounts
// of a dry run in `previewed`, variables are left to FieldDifferences.
std::vector<v1::Difference> DifferencesOf(const ContainerDetail& now, const std::string& service,
                                          const ResolvedConfig& config, Engine* engine,
                                          const std::vector<ContainerMount>* previewed = nullptr);

// OK where each of `paths` comes from one place for both; else INVALID_PROJECT that says both.
Status KeepsPlaces(const std::string& service, const std::vector<ContainerMount>& now,
                   const std::vector<ContainerMount>& next,
                   const google::protobuf::RepeatedPtrField<std::string>& paths);

// OK where `kept` names no image or `image_id` is its id.
Status KeepsImage(const std::string& service, const v1::Kept& kept, const std::string& image_id);

// FILE_CHANGED if the files must name the image of `kept`, and name `image` instead.
Status KeepsFileImage(const std::string& service, const v1::Kept& kept, const std::string& image);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_CONTAINERS_NEXT_CONTAINER_H_
