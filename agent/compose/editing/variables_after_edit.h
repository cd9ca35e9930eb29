// What Compose would read after an image is changed, for a dry run before the edit.
#ifndef DROVER_AGENT_COMPOSE_EDITING_VARIABLES_AFTER_EDIT_H_
#define DROVER_AGENT_COMPOSE_EDITING_VARIABLES_AFTER_EDIT_H_

#include <string>

#include "agent/compose/editing/image_editor.h"

namespace drover::agent {

// An edit of a Compose file changes only images. An edit of an env file can change anything, so
// Compose gets these new values in its environment, which overrides the file.
Variables::Environment VariablesAfterEdit(const ProjectPlace& place, const ProjectFiles& files,
                                          const Variables::Environment& environment,
                                          const std::string& service, const std::string& image);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_EDITING_VARIABLES_AFTER_EDIT_H_
