// Chooses a target among the tags of an image (docs/reference/versions.md).
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_RELEASES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_RELEASES_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/model/version.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// The first three numbers in an image's tag: "v2.19.1-s3" is "v", 2.19.1 and "-s3".
struct VersionTag {
  std::string prefix;
  Version version;
  std::string suffix;

  [[nodiscard]] bool IsPrerelease() const;
};
std::optional<VersionTag> ParseVersionTag(const std::string& image);
std::optional<Version> VersionOfTag(const std::string& image);

// The version in the image's tag, which may be a vendor's; otherwise `version`.
std::optional<Version> ReleaseIn(const std::string& image, const std::string& version);
// The same for the image that the plan installs.
std::optional<Version> ReleaseOf(const Plan& plan);

struct Rejection {
  std::string what;          // follows "the upgrade to it": "was rolled back"
  std::string rollout = {};  // empty if it was another cluster's
  bool is_paused = false;    // after a return
  std::string patch = {};    // its OpenSearch version, if the minor version would have stayed
};
using Rejections = std::map<Version, Rejection>;
// Ranges skip the releases from this one to `rejected`: 3.0.0 for 2.19.4 and 3.8.0.
Version FirstSkipped(const Version& running, const Version& rejected);

// What a cluster runs.
struct RunningRelease {
  const MemberSpec* member = nullptr;  // an oldest node's, or the first whose host reported it
  std::string image;                   // in its Compose file
  bool built = false;
  Version opensearch;  // of the oldest node
  // Set if the image's tags are versions of a vendor's product.
  std::optional<Version> vendor = std::nullopt;
  bool prerelease = false;  // of `vendor`, so that release itself is newer
  // The tag has no version, and the repository's name does not say that its tags are OpenSearch's.
  bool maybe_vendor = false;
  // The form of its tags, such as "v{version}-s3". The plain one if the nodes' images differ in it.
  std::string tag_pattern = kVersionMark;
  Rejections rejected = {};  // only newer tags are chosen; the caller adds those in its range
  std::map<Version, std::string> missing_images = {};  // of Dashboards; likewise

  [[nodiscard]] Version Tag() const { return vendor.value_or(opensearch); }
};
// From the nodes in `world` and the hosts' last reports. UNAVAILABLE if either is missing. The
// result points into `spec`.
StatusOr<RunningRelease> FindRunningRelease(const ClusterSpec& spec, const World& world);

// Whether `--to target` names a tag of the running vendor image, not an OpenSearch version.
bool IsVendorTag(const RunningRelease& running, const Version& target);

// The versions in those tags that have the form of `pattern`, such as "{version}-s3"; ascending. A
// final revision, as in "{version}-debian-12-r3", matches any number.
std::vector<Version> VersionsInTags(const std::vector<std::string>& tags,
                                    const std::string& pattern);

bool HasRevision(const std::string& pattern);
// `image`, whose tag is a pattern, with the highest revision of `version` in `tags`, if there is
// one.
std::string WithNewestRevision(const std::string& image, const std::vector<std::string>& tags,
                               const Version& version);

// The versions that "patch", "latest", "2" or "2.19" stands for, newer than `running` or not.
std::vector<Version> VersionsInRange(std::vector<Version> versions, const std::string& range,
                                     const Version& running);

// For ReleaseLookup::series.
std::string SeriesOf(const std::string& range, const RunningRelease& running,
                     const ClusterSpec& spec);
// Removes those of the ascending `candidates` that are newer than what the earlier waves of a
// campaign got in the request's series, and notes that in the request.
void RemoveUntested(std::vector<Version>* candidates, PlanRequest* request);

struct ReleaseChoice {
  std::optional<Version> version;  // nothing: no newer candidate is allowed
  std::string held_back;           // why the newest candidate is not chosen; may be empty
  std::optional<Version> newest;   // that candidate
  bool rejected = false;           // that is why
};
// The newest of the ascending `candidates` that the cluster may upgrade to.
ReleaseChoice ChooseRelease(const std::vector<Version>& candidates, const RunningRelease& running,
                            const PlanRequest& request, const ClusterSpec& spec,
                            const World& world);

// For each intermediate hop to `target`, the newest patch of its minor version in `available`.
std::vector<std::string> NewestStopOvers(const std::vector<Version>& available, const Version& from,
                                         const Version& target, bool secured);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_VERSIONS_RELEASES_H_
