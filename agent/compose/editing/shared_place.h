// What one edit does to all services of a project: several can take their image from one place.
#ifndef DROVER_AGENT_COMPOSE_EDITING_SHARED_PLACE_H_
#define DROVER_AGENT_COMPOSE_EDITING_SHARED_PLACE_H_

#include <string>
#include <vector>

#include "agent/compose/editing/image_editor.h"
#include "agent/compose/project/project_catalog.h"
#include "agent/compose/project/variables.h"
#include "agent/docker/engine.h"

namespace drover::agent {

struct ImageChange {
  std::string service;
  std::string now;
  std::string next;
};

// The services that would have another image, were `text` in the file at the real path `path`, each
// by the files that it is run with. Reads no file again.
std::vector<ImageChange> ImageChanges(const std::vector<ReadWay>& ways,
                                      const Variables::Environment& environment,
                                      const std::string& path, const std::string& text);

// Whether the container was made of `image`.
bool IsOfImage(Engine* engine, const std::string& container, const std::string& image);

// Why `service` cannot get an image of its own where `others` stand in the way; a sentence.
std::string SharedWith(const std::string& service, const std::string& path,
                       const std::vector<std::string>& others);

// OK where the agent can put another file in the place of `path`; else FAILED_PRECONDITION with
// what is to be allowed to it.
Status MayReplace(const std::string& path);

// The same of the error that the system gives for the folder.
Status ReplaceObstacle(const std::string& path, int error);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_EDITING_SHARED_PLACE_H_
