// Which image a service gets, and what its host is asked about it.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_WANTED_IMAGE_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_WANTED_IMAGE_H_

#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// How an image's tag stands to the version that the node in it runs.
enum class TagKind {
  kVersion,   // it is that version
  kFloating,  // none, "latest", "2" or "2.17": what it names moves on
  kOther,     // a version of something else, as vendors' images have
};
TagKind KindOfTag(const std::string& image, const std::string& version);

// "latest (runs 2.17.1)"
std::string DescribeTag(const std::string& image, const std::string& version);

// The image that the request gives a service whose file names `image`; empty: it names no target.
std::string WantedImage(const PlanRequest& request, const std::string& image);

// Whether the file names already what the request gives the service, while its container runs
// another image: somebody has edited it, or an upgrade ended half way.
bool FileIsAhead(const PlanRequest& request, const ServiceView& service);

// The image that the request gives a companion. `service` may be null.
std::string WantedImage(const PlanRequest& request, const CompanionSpec& companion,
                        const ServiceView* service);

// Where the member's new image is now: under its own name, or retained under another one.
std::string SourceImage(const PlannedMember& member);

// The image that the service runs: what the file names, but where that is ahead.
const std::string& PresentImage(const PlanRequest& request, const ServiceView& service);

// Folders of images that hold OpenSearch's program.
const std::vector<std::string>& LibraryFolders();
// What is in one of them where it is of this version.
std::string LibraryOf(const std::string& version);
// All of these, as a host is asked for them, and those in `home`, which may be empty.
std::vector<std::string> ProgramPaths(const std::string& version, const std::string& home = "");
// The same, but the host answers with the library of whichever version is there.
std::vector<std::string> VersionPatterns(const std::string& home);
// Nothing unless the host found the library of exactly one version.
std::optional<Version> VersionInImage(const ImageView& image);

// The node's path.home; empty if it did not say.
std::string HomeOf(const NodeView& node);

// Since 2.12 the image does not start without it where it makes sample certificates.
inline constexpr char kAdminPassword[] = "OPENSEARCH_INITIAL_ADMIN_PASSWORD";

// The node's plugins that somebody has installed in its container. Its image lacks them.
std::vector<std::string> PluginsAddedByHand(const ServiceView& service, const NodeView& node);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_WANTED_IMAGE_H_
