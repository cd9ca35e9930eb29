// Inspects the images that a query names, on the host or in their registry (look.cc).
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_IMAGE_INSPECTOR_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_IMAGE_INSPECTOR_H_

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "agent/docker/engine.h"
#include "agent/policy/policy_file.h"
#include "agent/process/command_runner.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Thread safe.
class ImageInspector {
 public:
  struct Parts {
    Engine* engine = nullptr;
    PolicyFile* policy = nullptr;
    std::function<Status(const std::string& reference)> pull;
    std::string state_dir = {};
  };

  explicit ImageInspector(Parts parts) : parts_(std::move(parts)) {}

  void AddImages(const v1::InspectProject& query, v1::Project* project);
  StatusOr<v1::ImageTags> ListTags(const v1::ListTags& query);

 private:
  void AddContents(const v1::InspectProject& query, const ImageDetail& detail, v1::Image* image);
  Status AddPaths(const v1::InspectProject& query, const ImageDetail& detail, v1::Image* image);
  Status AddMatches(const v1::InspectProject& query, const ImageDetail& detail, v1::Image* image);
  StatusOr<ImageDetail> InspectOrPull(const v1::InspectProject& query, const v1::Project& project,
                                      const std::string& reference);
  void AddRegistryAnswer(SteadyTime deadline, v1::Image* image);
  // Cached by the image's id: an image does not change.
  StatusOr<std::vector<std::string>> NamesInImage(const ImageDetail& image,
                                                  const std::string& reference,
                                                  const std::string& folder);

  const Parts parts_;
  std::mutex looks_mutex_;
  // "image id folder" → its names.
  std::map<std::string, std::vector<std::string>> folders_;
  // Image id and path → whether it is there.
  std::map<std::pair<std::string, std::string>, bool> paths_;
  // Reference → when its registry was asked, and the digest.
  std::map<std::string, std::pair<SteadyTime, StatusOr<std::string>>> registry_answers_;
};

// As Policy::AllowsImage, but the project's retained images may be inspected too.
Status MayInspectImage(const Policy& policy, const std::string& project,
                       const std::string& reference);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_IMAGE_INSPECTOR_H_
