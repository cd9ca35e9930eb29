// What gives a service its image, byte by byte, and what stands behind it.
#ifndef DROVER_AGENT_COMPOSE_EDITING_TRACED_IMAGE_H_
#define DROVER_AGENT_COMPOSE_EDITING_TRACED_IMAGE_H_

#include <map>
#include <string>

#include "agent/compose/project/project_files.h"
#include "common/base/status.h"

namespace drover::agent {

struct TracedImage {
  TracedText written;   // as it stands in its Compose file
  TracedText resolved;  // with the values of its variables
};

// NOT_FOUND, FAILED_PRECONDITION (no image; written as a block or with escapes) or INVALID_ARGUMENT
// (a reference to a variable that cannot be resolved).
StatusOr<TracedImage> TraceImage(const ProjectFiles& files, const std::string& service);

// What the service's image resolves to in `files`, however it is written. Errors as above.
StatusOr<std::string> ResolveImage(const ProjectFiles& files, const std::string& service);

// Of all services whose image resolves.
std::map<std::string, std::string> AllImages(const ProjectFiles& files);

// FAILED_PRECONDITION where the image rests on variables that are set nowhere and is for that no
// reference, or not the image `started_with`: the shell had them from which Compose was run. An
// empty `started_with` is any image.
Status CheckVariables(const ProjectFiles& files, const std::string& service,
                      const std::string& started_with);

// For which platform Compose brings the service's image: "linux/amd64". Empty: the host's own.
std::string PlatformOf(const ProjectFiles& files, const std::string& service);

// The Dockerfile of a service whose image is built on this host, or the file that has it inside.
// Empty: it is not built.
std::string BuildFileOf(const ProjectFiles& files, const std::string& service);

// Why such a service cannot be given another image; a sentence.
std::string BuiltHere(const std::string& service, const std::string& build_file);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_EDITING_TRACED_IMAGE_H_
