// Plans the edit of one service of a project in a test's folder.
#ifndef DROVER_TESTS_UNIT_AGENT_COMPOSE_PLAN_EDIT_H_
#define DROVER_TESTS_UNIT_AGENT_COMPOSE_PLAN_EDIT_H_

#include <map>
#include <string>

#include "agent/compose/editing/image_editor.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {

inline const std::string kDigestA = "sha256:" + std::string(64, 'a');
inline const std::string kDigestB = "sha256:" + std::string(64, 'b');

inline ProjectPlace PlaceOf(const TempFolder& folder,
                            const std::map<std::string, std::string>& files) {
  ProjectPlace place;
  place.name = "p";
  place.working_dir = folder.path();
  for (const char* name : {"compose.yaml", "compose.override.yaml"}) {
    if (files.count(name) > 0) place.files.push_back(folder.At(name));
  }
  return place;
}

inline StatusOr<ImageEdit> Plan(const TempFolder& folder,
                                const std::map<std::string, std::string>& files,
                                const Variables::Environment& environment,
                                const WantedEdit& wanted) {
  const ProjectPlace place = PlaceOf(folder, files);
  DROVER_ASSIGN_OR_RETURN(const ProjectFiles read, LoadProjectFiles(place, environment));
  return PlanImageEdit(place, read, environment, wanted);
}

// A Compose file with one service and this line for its image.
inline std::string With(const std::string& image) {
  return "services:\n  os1:\n    image: " + image + "\n    restart: always\n";
}

}  // namespace drover::agent

#endif  // DROVER_TESTS_UNIT_AGENT_COMPOSE_PLAN_EDIT_H_
