// Works out what an edit of a project's files would change, without writing it (edits.cc).
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_EDIT_PREVIEW_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_EDIT_PREVIEW_H_

#include <functional>
#include <string>
#include <utility>

#include "agent/compose/project/project_catalog.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Thread safe.
class EditPreview {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    PolicyFile* policy = nullptr;
    std::function<Status(const std::string& path)> may_replace;
  };

  explicit EditPreview(Parts parts) : parts_(std::move(parts)) {}

  // The result of each edit that the query asks about.
  void AddEdits(const v1::InspectProject& query, const HostScan& scan, const ProjectView& view,
                v1::Project* project);
  // For a controller that does not ask for edits: why a tag could not be set, of each service that
  // has an image of that repository.
  void AddEditDenials(const v1::InspectProject& query, const ProjectView& view,
                      v1::Project* project);

 private:
  Status DescribeEdit(const HostScan& scan, const ProjectView& view, v1::ImageEdit* edit);
  Status EditDenial(const ReadWay& way, const std::string& service, const std::string& now,
                    const std::string& wanted);

  const Parts parts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_EDIT_PREVIEW_H_
