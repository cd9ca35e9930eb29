#include "agent/compose/editing/variables_after_edit.h"

namespace drover::agent {

Variables::Environment VariablesAfterEdit(const ProjectPlace& place, const ProjectFiles& files,
                                          const Variables::Environment& environment,
                                          const std::string& service, const std::string& image) {
  const std::string now = ResolveImage(files, service).value_or("");
  const StatusOr<ImageEdit> edit =
      PlanImageEdit(place, files, environment, {service, image, now, true});
  if (!edit.ok()) return {};
  return {edit->variables.begin(), edit->variables.end()};
}

}  // namespace drover::agent
