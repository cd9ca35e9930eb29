// Works out the one change of bytes that gives a service another image.
#ifndef DROVER_AGENT_COMPOSE_EDITING_IMAGE_EDITOR_H_
#define DROVER_AGENT_COMPOSE_EDITING_IMAGE_EDITOR_H_

#include <map>
#include <string>

#include "agent/compose/editing/traced_image.h"
#include "agent/compose/project/project_files.h"
#include "common/base/status.h"

namespace drover::agent {

struct WantedEdit {
  std::string service;
  std::string image;
  std::string expect;  // what the service has to have now
  // It had this image before: then it may be one without a tag, or without the digest of now.
  bool back = false;
};

struct ImageEdit {
  std::string path;          // the file's real path
  std::string old_text;      // of the whole file
  std::string new_text;      // equal but for the bytes of the image that are others
  std::string old_image;     // what the service resolved to
  bool already_set = false;  // the service has the wanted image; nothing to write
  // Other services of these files that the same bytes give an image, with what they would get.
  std::map<std::string, std::string> others = {};
  Variables::Environment variables = {};  // that get another value, with it; may hold secrets
};

// The edit that makes a service of `place`, whose files were read, resolve to the wanted image. The
// tag is replaced where it stands, also in a variable of `.env`; another repository where the whole
// reference stands. What stands in several files, or partly in none, becomes one text in the
// Compose file. Touches nothing, and reads none of `files` again.
//
// NOT_FOUND: no such service. ABORTED: the service has another image than `expect`.
// INVALID_ARGUMENT: a file does not parse, or the wanted image is no reference, or has no tag.
// FAILED_PRECONDITION: a variable is set nowhere; the image is built, or written as a block or with
// escapes; it would take another service to another repository; the present one has a digest and
// the wanted one has none.
StatusOr<ImageEdit> PlanImageEdit(const ProjectPlace& place, const ProjectFiles& files,
                                  const Variables::Environment& environment,
                                  const WantedEdit& wanted);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_EDITING_IMAGE_EDITOR_H_
