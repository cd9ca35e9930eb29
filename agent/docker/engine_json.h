// The Engine's JSON as Drover's structs.
#ifndef DROVER_AGENT_DOCKER_ENGINE_JSON_H_
#define DROVER_AGENT_DOCKER_ENGINE_JSON_H_

#include <string>
#include <vector>

#include "agent/docker/engine.h"
#include "common/base/status.h"

namespace drover::agent {

// Each is INTERNAL where the text is not the JSON that the Engine's API promises.
struct VersionAnswer {
  std::string version;
  std::string api_version;
  std::string min_api_version;
  bool podman = false;
};
StatusOr<VersionAnswer> ParseVersion(const std::string& json);
// What the Engine says of itself.
struct AboutAnswer {
  std::string root_dir;
  bool has_snapshotter = false;    // images are kept by containerd
  std::string containerd_address;  // empty where the Engine does not say
  bool rootless = false;
};
StatusOr<AboutAnswer> ParseAbout(const std::string& json);
// The digest in what a registry says of an image.
StatusOr<std::string> ParseDistribution(const std::string& json);
StatusOr<std::vector<ContainerSummary>> ParseContainerList(const std::string& json);
// The same list without the container of that id.
StatusOr<std::string> WithoutContainer(const std::string& json, const std::string& id);
// As the Engine answers where it refuses.
std::string ErrorJson(const std::string& message);
StatusOr<ContainerDetail> ParseContainer(const std::string& json);
StatusOr<std::map<std::string, FileChange>> ParseChanges(const std::string& json);
// The header X-Docker-Container-Path-Stat.
StatusOr<FileStat> ParseFileStat(const std::string& base64);
StatusOr<VolumeDetail> ParseVolume(const std::string& json);
// The answer of `top` with the columns PID, PPID and COMMAND.
StatusOr<std::vector<ContainerProcess>> ParseProcesses(const std::string& json);
StatusOr<ImageDetail> ParseImage(const std::string& json);
StatusOr<std::vector<ImageDetail>> ParseImages(const std::string& text);
StatusOr<std::vector<std::string>> ParseImageTags(const std::string& text);
// The container that a request to connect or disconnect names.
StatusOr<std::string> ParseConnected(const std::string& json);
// The labels in the body of POST /containers/create.
StatusOr<std::map<std::string, std::string>> ParseRequestedLabels(const std::string& text);
// The id in the answer to POST /containers/create.
StatusOr<std::string> ParseCreated(const std::string& json);
// The body of POST /containers/create for a container that is never started.
std::string UnstartedContainerJson(const std::string& image);
std::string NewContainerJson(const NewContainer& container);
StatusOr<EngineEvent> ParseEvent(const std::string& json);
// One entry of a pull's stream; a refusal in it is INTERNAL with the Engine's words.
StatusOr<PullStatus> ParsePullEntry(const std::string& json);
// The words of an error answer; the text itself where it is no JSON.
std::string ParseErrorMessage(const std::string& json);

// The value of a `filters` parameter: {"label":["a","b=c"]}.
std::string FiltersJson(const std::map<std::string, std::vector<std::string>>& filters);

// RFC 3339 with any number of digits, UTC or with an offset; the epoch where it is not one or is
// Docker's zero time.
Time ParseEngineTime(const std::string& text);

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_ENGINE_JSON_H_
