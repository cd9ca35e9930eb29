// PullImage (verb_pull.cc) and UseLocalImage (local_images.cc).
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_IMAGE_OPERATIONS_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_IMAGE_OPERATIONS_H_

#include <string>
#include <vector>

#include "agent/compose/operations/job.h"
#include "agent/compose/operations/pulled_images.h"
#include "agent/compose/operations/saved_container.h"
#include "agent/docker/image_reference.h"

namespace drover::agent {

// Thread safe.
class ImageOperations {
 public:
  struct Parts {
    Engine* engine = nullptr;
    Compose* compose = nullptr;
    PolicyFile* policy = nullptr;
    ProjectCatalog* catalog = nullptr;
    PulledImages* pulled = nullptr;
  };

  explicit ImageOperations(Parts parts) : parts_(parts) {}

  // An empty `platform` is the host's own.
  StatusOr<v1::OperationEnd> Pull(const Job& job, const std::string& platform);
  // The same for a service, which then has a claim on its new and its present image.
  StatusOr<v1::OperationEnd> PullForService(const Job& job, const Prepared& prepared,
                                            const std::string& platform);
  StatusOr<v1::OperationEnd> ExaminePull(const v1::PullImage& verb, Time started_at);
  // For a rehearsal or a query: a pull that is not an operation.
  Status PullFor(const std::string& image, const HostVerbs::Progress& progress,
                 const StopRequest& stop);
  StatusOr<v1::OperationEnd> UseLocalImage(const Prepared& prepared, const v1::UseLocalImage& verb);

  // These are in needed_images.cc, and pull only what is missing and what the policy allows.
  // The service's ExtraImages, also those that it has once its image is `next_image`.
  Status PullExtraImages(const Job& job, const Prepared& prepared, const std::string& service,
                         const std::string& next_image = "");
  // Returns a reference to the saved container's image: its own, unless that tag has moved.
  StatusOr<std::string> PullSavedImage(const Job& job, const SavedContainer& saved);

 private:
  Status PullAllowed(const Job& job, const std::string& image, const std::string& platform);
  // These return the digest that the pull announced, if any.
  StatusOr<std::string> PullFresh(const Job& job, const ImageReference& reference,
                                  const std::string& platform);
  StatusOr<std::string> PullByEngine(const Job& job, const std::string& image,
                                     const std::string& platform);
  StatusOr<std::string> PullByCli(const Job& job, const std::string& image,
                                  const std::string& platform);
  v1::PullImageResult PullResult(const std::string& image, const ImageDetail& detail) const;
  Status RetainImage(const Prepared& prepared, const v1::UseLocalImage& verb);

  const Parts parts_;
};

// What the files name, or Compose's default name for a service that only has `build:`.
StatusOr<std::string> ImageToStart(ProjectCatalog* catalog, const Prepared& prepared,
                                   const std::string& service);

// The images that UseLocalImage retained for a rollback.
std::vector<v1::Leftover> RetainedImages(Engine* engine);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_IMAGE_OPERATIONS_H_
