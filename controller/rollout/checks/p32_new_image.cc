#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// Whether the image holds OpenSearch, and not of this version.
bool HoldsAnother(const ImageView& image, const std::string& version) {
  return !image.paths.empty() && std::ranges::none_of(image.paths, [&](const std::string& path) {
    return path.ends_with("/" + LibraryOf(version));
  });
}

// Each image once, whoever gets it: a member, or a companion beside it.
struct Seen {
  std::set<std::string> said;
  std::vector<Problem> problems;
  std::vector<std::string> unknown;
  int found = 0, versions = 0;
  bool is_to_be_built = false;
  bool unreadable = false;  // an image is on its host, so a later look would not tell more
};

// `node` gets the image; it is null for a companion's.
void LookAt(const CheckInput& in, const std::string& host, const ImageView& image,
            const Match* node, Seen* seen) {
  const bool of_member = node != nullptr;
  const std::string build = of_member ? BuildRemedy(in, *node) : "";
  const std::string& version = in.request.to_version;
  // Nobody has named that image, and P23 says how to build one.
  if (!build.empty() && !image.present && !in.request.from_files && in.request.image.empty()) {
    seen->is_to_be_built = true;
    return;
  }
  if (image.present ? image.error.empty() || !image.paths.empty() || !of_member || in.spec.service
                    : !image.digest.empty()) {
    ++seen->found;
  } else {
    seen->unreadable = seen->unreadable || image.present;
    seen->unknown.push_back(image.reference + " on " + host + ": " +
                            (image.error.empty()
                                 ? "it is not pulled yet, and its registry did not confirm it"
                                 : image.error));
  }
  if (of_member && !image.paths.empty()) ++seen->versions;
  const std::string repository = ParseImage(image.reference).repository;
  if (!image.present && !image.not_found.empty()) {
    if (!seen->said.insert(image.reference).second) return;
    seen->problems.push_back(
        {image.reference + " is neither on " + host + " nor in its registry: " + image.not_found,
         !build.empty()          ? build
         : in.request.from_files ? "name an existing image in the Compose files"
         : of_member             ? "specify an existing image with --image " + repository +
                           ":TAG, or load the image on the hosts"
                     : "specify an existing image under companions in the cluster file"});
  } else if (of_member && image.present && HoldsAnother(image, version)) {
    if (!seen->said.insert(image.reference).second) return;
    const std::optional<Version> inside = VersionInImage(image);
    seen->problems.push_back(
        {image.reference + " does not contain OpenSearch " + version +
             (inside ? ", but " + inside->ToString() : ""),
         in.request.from_files
             ? "set --to to the OpenSearch version in the image; if it is built on the host, "
               "build it first"
         : !build.empty()
             ? build
             : "set --to to the OpenSearch version in the image, or choose another image with "
               "--image"});
  } else if (of_member && image.present && image.paths.empty() && !in.spec.service &&
             in.request.kind == Kind::kRestart && seen->said.insert(image.reference).second) {
    // A newer version would open the data without the checks and the backup of an upgrade.
    seen->problems.push_back({"the version in " + image.reference + " could not be read",
                              "if it is " + version + ": --waive P32 --reason TEXT"});
  }
}

Finding RunP32(const CheckInput& in) {
  Seen seen;
  std::map<std::string, const Match*> nodes;  // by their new image
  for (const Match& match : in.matches) {
    if (match.service == nullptr) continue;
    const Match*& node = nodes[WantedImage(in.request, match.service->image)];
    if (node == nullptr || !node->service->built) node = &match;
  }
  for (const auto& [place, project] : in.world.projects) {
    for (const ImageView& image : project.images) {
      LookAt(in, place.first, image, nodes[image.reference], &seen);
    }
  }
  if (!seen.problems.empty()) return BlockOf(seen.problems);
  if (seen.is_to_be_built) return CheckedLater("the new image has yet to be built", "");
  if (!seen.unknown.empty() || seen.found == 0) {
    return (seen.unreadable ? NotChecked : CheckedLater)(
        seen.unknown.empty() ? "no host reported on the new image" : Join(seen.unknown),
        seen.unreadable ? "the version will not be checked before a node starts it: make sure that "
                          "the image contains " +
                              in.request.to_version
                        : "nothing to do now: the image is pulled before anything stops");
  }
  return Pass(std::string("every new image is on its host or in its registry; ") +
              (seen.versions > 0 ? "the pulled images contain the target version"
                                 : "the version inside has not been read"));
}

}  // namespace

Check P32() {
  return {.id = "P32",
          .title = "New image availability and version",
          .asks =
              "each host for the new image, or its registry if it is not pulled; the OpenSearch "
              "library in a pulled image",
          .needs_cluster = false,
          .needs_target = true,
          .of_image = true,
          .of_services = true,
          .relies_on = {.containers = true},
          .repeat = Repeat::kByStopGate,
          .run = &RunP32};
}

}  // namespace drover::rollout
