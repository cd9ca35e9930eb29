#include "controller/rollout/planning/versions/releases.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <string_view>

#include "common/base/version_range.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/versions/stay.h"

namespace drover::rollout {
namespace {

// A failed upgrade says nothing about the releases that a smaller step reaches.
Rejections::const_iterator FindRejection(const Version& version, const RunningRelease& running) {
  const auto found = running.rejected.lower_bound(version);
  return found != running.rejected.end() && version >= FirstSkipped(running.Tag(), found->first)
             ? found
             : running.rejected.end();
}

// Empty if nothing speaks against it.
std::string WhyHeldBack(const Version& version, const RunningRelease& running,
                        const PlanRequest& request, const ClusterSpec& spec,
                        const std::vector<Application>& applications) {
  if (const auto found = FindRejection(version, running); found != running.rejected.end()) {
    return "the upgrade to " + (found->first == version ? "it" : found->first.ToString()) + " " +
           found->second.what + "; to install it, use --to " + version.ToString();
  }
  if (running.vendor && version.major != running.vendor->major)
    return "it is another major version of the vendor's product; name the version with --to";
  // The OpenSearch version behind a vendor's tag is not known yet; the checks judge it later.
  if (!running.vendor) {
    if (!KeptFrom(spec, version.ToString()).empty())
      return "the cluster file says stay: \"" + spec.stay + "\"";
    if (!IsKnownMajor(version))
      return "this version of Drover does not support " + std::to_string(version.major) + ".x";
    if (IsFaultyRelease(version)) return version.ToString() + " has a known serious fault";
    if (running.missing_images.contains(version))
      return "the registry has no " + running.missing_images.at(version);
  }
  if (request.Waives("P50")) return "";
  for (const Application& application : applications) {
    if (SharesTagWith(application, running.image) &&
        ParseImage(application.image).tag != version.ToString()) {
      return application.service + " would have to follow; name the version with --to";
    }
    if (running.vendor) continue;
    ApplicationLimit limit = LimitOf(application, running.opensearch, version);
    if (!limit.text.empty()) return std::move(limit.text);
  }
  return "";
}

std::string TagPatternOf(const std::string& image) {
  const std::optional<VersionTag> tag = ParseVersionTag(image);
  if (!tag) return kVersionMark;
  return tag->prefix + kVersionMark + (tag->IsPrerelease() ? "" : tag->suffix);
}

// Sets what the tag of the running container says.
void ReadRunningTag(const std::string& image, const ClusterObservation& cluster,
                    RunningRelease* running) {
  const bool is_plain = ("/" + ParseImage(image).repository).ends_with("/opensearch");
  const std::optional<VersionTag> tag = ParseVersionTag(image);
  running->maybe_vendor = !tag && !is_plain;
  if (!tag) return;
  const auto runs_it = [&](const NodeView& node) {
    return node.version == tag->version.ToString() ||
           (is_plain && node.version.starts_with(std::to_string(tag->version.major) + "."));
  };
  if (std::ranges::any_of(cluster.nodes, runs_it)) return;
  running->vendor = tag->version;
  running->prerelease = tag->IsPrerelease();
}

// Without the number of a final "-rN".
std::string WithoutRevision(const std::string& tag) {
  const std::string rest = tag.substr(0, tag.find_last_not_of("0123456789") + 1);
  return rest.ends_with("-r") ? rest : tag;
}

}  // namespace

std::optional<Version> ReleaseIn(const std::string& image, const std::string& version) {
  const std::optional<VersionTag> tag = ParseVersionTag(image);
  return tag ? std::optional(tag->version) : ParseVersion(version);
}

std::optional<Version> ReleaseOf(const Plan& plan) {
  return ReleaseIn(plan.members.empty() ? "" : plan.members.front().to_image, plan.Target());
}

Version FirstSkipped(const Version& running, const Version& rejected) {
  if (rejected.major != running.major) return {running.major + 1, 0, 0};
  if (rejected.minor != running.minor) return {running.major, running.minor + 1, 0};
  return std::min(rejected, Version{running.major, running.minor, running.patch + 1});
}

bool HasRevision(const std::string& pattern) { return WithoutRevision(pattern) != pattern; }

std::string WithNewestRevision(const std::string& image, const std::vector<std::string>& tags,
                               const Version& version) {
  const std::string stem = WithoutRevision(FillVersion(ParseImage(image).tag, version.ToString()));
  std::string newest;
  for (const std::string& tag : tags) {
    if (WithoutRevision(tag) == stem &&
        std::pair(tag.size(), tag) > std::pair(newest.size(), newest))
      newest = tag;
  }
  return newest.empty() ? image : WithoutRevision(image) + newest.substr(stem.size());
}

bool VersionTag::IsPrerelease() const {
  return suffix.starts_with("-rc") || suffix.starts_with("-alpha") || suffix.starts_with("-beta");
}

std::optional<VersionTag> ParseVersionTag(const std::string& image) {
  const std::string tag = ParseImage(image).tag;
  for (size_t begin = 0, end = 0;
       (begin = tag.find_first_of("0123456789", end)) != std::string::npos;) {
    end = std::min(tag.find_first_not_of("0123456789.", begin), tag.size());
    if (const auto version = ParseVersion(tag.substr(begin, end - begin)))
      return VersionTag{tag.substr(0, begin), *version, tag.substr(end)};
  }
  return std::nullopt;
}

StatusOr<RunningRelease> FindRunningRelease(const ClusterSpec& spec, const World& world) {
  if (!world.cluster_error.empty()) return Unavailable(world.cluster_error);
  const std::optional<Version> lowest = LowestVersion(world.cluster);
  if (!lowest) return Unavailable("the nodes of " + spec.name + " report no version");
  std::optional<RunningRelease> oldest;
  std::set<std::string> patterns;
  for (const MemberSpec& member : spec.members) {
    const HostView* host = world.Host(member.host);
    const ProjectView* project =
        host == nullptr || !host->connected ? nullptr : host->Project(member.project);
    const ServiceView* service = project == nullptr ? nullptr : project->Service(member.service);
    if (service == nullptr || !service->container) continue;
    RunningRelease running{
        .member = &member,
        .image = service->image.empty() ? service->container->image : service->image,
        .built = service->built,
        .opensearch = *lowest};
    ReadRunningTag(service->container->image, world.cluster, &running);
    patterns.insert(WithTag(running.image, TagPatternOf(running.image)));
    if (!oldest || (oldest->vendor && (!running.vendor || running.vendor < oldest->vendor)))
      oldest = running;
  }
  if (patterns.size() == 1) oldest->tag_pattern = TagPatternOf(oldest->image);
  if (oldest) return *oldest;
  return Unavailable("no connected agent reports a node of " + spec.name +
                     "; check the hosts with: drover host ls");
}

bool IsVendorTag(const RunningRelease& running, const Version& target) {
  if (!running.vendor) return running.maybe_vendor && !IsKnownMajor(target);
  // Any other reading would be a downgrade, or a version that Drover refuses.
  return target.major == running.vendor->major ||
         (target > *running.vendor && (target < running.opensearch || !IsKnownMajor(target)));
}

std::vector<Version> VersionsInTags(const std::vector<std::string>& tags,
                                    const std::string& pattern) {
  const size_t mark = pattern.find(kVersionMark);
  if (mark == std::string::npos) return {};
  const std::string prefix = pattern.substr(0, mark);
  const std::string suffix =
      WithoutRevision(pattern).substr(mark + std::string_view(kVersionMark).size());
  std::vector<Version> versions;
  for (const std::string& listed : tags) {
    const std::string tag = WithoutRevision(listed);
    if (tag.size() < prefix.size() + suffix.size() || !tag.starts_with(prefix) ||
        !tag.ends_with(suffix))
      continue;
    const std::string text = tag.substr(prefix.size(), tag.size() - prefix.size() - suffix.size());
    const std::optional<Version> version = ParseVersion(text);
    if (version && version->ToString() == text) versions.push_back(*version);
  }
  std::ranges::sort(versions);
  versions.erase(std::ranges::unique(versions).begin(), versions.end());
  return versions;
}

std::vector<Version> VersionsInRange(std::vector<Version> versions, const std::string& range,
                                     const Version& running) {
  if (range == "latest") return versions;
  const std::string prefix =
      range == "patch" ? std::to_string(running.major) + "." + std::to_string(running.minor)
                       : range;
  std::erase_if(versions, [&](const Version& version) {
    return !version.ToString().starts_with(prefix + ".");
  });
  return versions;
}

std::string SeriesOf(const std::string& range, const RunningRelease& running,
                     const ClusterSpec& spec) {
  const Version tag = running.Tag();
  const std::string product = running.vendor ? ParseImage(running.image).repository + " " : "";
  if (range == "patch")
    return product + std::to_string(tag.major) + "." + std::to_string(tag.minor);
  return product + (spec.stay.empty() ? range : spec.stay);
}

// The next campaign takes the newer release, so it does not count as held back.
void RemoveUntested(std::vector<Version>* candidates, PlanRequest* request) {
  const auto earlier = request->earlier_releases.find(request->lookup.series);
  if (earlier == request->earlier_releases.end()) return;
  const std::optional<Version> tested = ParseVersion(earlier->second);
  if (tested && std::erase_if(*candidates, [&](const Version& one) { return one > *tested; }) > 0)
    request->target_notes.push_back("the campaign keeps " + earlier->second +
                                    ", which its earlier waves got");
}

ReleaseChoice ChooseRelease(const std::vector<Version>& candidates, const RunningRelease& running,
                            const PlanRequest& request, const ClusterSpec& spec,
                            const World& world) {
  const std::vector<Application> applications = ApplicationsOf(spec, world);
  ReleaseChoice choice;
  for (const Version& version : std::views::reverse(candidates)) {
    if (running.prerelease ? version < running.Tag() : version <= running.Tag()) break;
    std::string why = WhyHeldBack(version, running, request, spec, applications);
    if (why.empty()) {
      choice.version = version;
      break;
    }
    if (choice.newest) continue;
    choice.newest = version;
    choice.rejected = FindRejection(version, running) != running.rejected.end();
    choice.held_back = std::move(why);
  }
  return choice;
}

std::vector<std::string> NewestStopOvers(const std::vector<Version>& available, const Version& from,
                                         const Version& target, bool secured) {
  std::vector<std::string> stops;
  for (const Hop& hop : PlanHops(from, target, secured).value_or(std::vector<Hop>())) {
    const std::optional<Version> stop = ParseVersion(hop.to);
    if (!stop || *stop == target) continue;
    std::vector<Version> patches = VersionsInRange(available, "patch", *stop);
    std::erase_if(patches, IsFaultyRelease);
    if (!patches.empty()) stops.push_back(patches.back().ToString());
  }
  return stops;
}

std::optional<Version> VersionOfTag(const std::string& image) {
  const std::optional<VersionTag> tag = ParseVersionTag(image);
  return tag ? std::optional(tag->version) : std::nullopt;
}

}  // namespace drover::rollout
