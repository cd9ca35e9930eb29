#include "controller/driver/releases/tags.h"

#include <algorithm>
#include <optional>
#include <set>

#include "common/base/version_range.h"
#include "controller/driver/await_agent.h"
#include "controller/rollout/planning/sharing.h"

namespace drover::driver {
namespace {

StatusOr<fleet::ImageTags> AskForTags(fleet::Agents& agents, const std::string& host,
                                      const std::string& image, bool host_only, TagCache& cache) {
  if (!host_only && cache.contains(image)) return cache.at(image);
  auto found = AwaitAgent<fleet::ImageTags>(
      [&](const auto& done) { agents.ListTags(host, image, host_only, kListTagsTimeout, done); });
  if (!host_only && found.ok() && found->no_registry.empty()) cache.emplace(image, *found);
  return found;
}

// No tags if they are unknown, or the companion's image is fixed.
fleet::ImageTags TagsOfCompanion(fleet::Agents& agents, const rollout::CompanionSpec& companion,
                                 const rollout::Version& near, TagCache& cache) {
  const std::string image = rollout::CompanionImage(companion, near.ToString());
  if (image == companion.image) return {};
  return AskForTags(agents, companion.host, image, false, cache).value_or(fleet::ImageTags());
}

std::optional<rollout::Version> VersionForCompanion(const rollout::CompanionSpec& companion,
                                                    const std::vector<rollout::Version>& listed,
                                                    const rollout::Version& target) {
  std::optional<rollout::Version> newest;
  for (const rollout::Version& one : rollout::VersionsInRange(listed, "patch", target)) {
    if (one == target || (one < target && rollout::IsDashboards(companion.image))) newest = one;
  }
  return newest;
}

}  // namespace

StatusOr<fleet::ImageTags> FindTags(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                                    const rollout::RunningRelease& running,
                                    const std::string& pattern, TagCache& cache) {
  const std::string image = FillVersion(pattern, running.Tag().ToString());
  DROVER_ASSIGN_OR_RETURN(fleet::ImageTags found,
                          AskForTags(agents, running.member->host, image, running.built, cache));
  std::set<std::string> asked = {running.member->host};
  for (const rollout::MemberSpec& member : spec.members) {
    if (found.no_registry.empty() || !asked.insert(member.host).second) continue;
    DROVER_ASSIGN_OR_RETURN(const fleet::ImageTags other,
                            AskForTags(agents, member.host, image, true, cache));
    std::erase_if(found.tags, [&other](const std::string& tag) {
      return std::ranges::count(other.tags, tag) == 0;
    });
  }
  return found;
}

std::map<rollout::Version, std::string> FindMissingImages(
    fleet::Agents& agents, const rollout::ClusterSpec& spec, const rollout::Version& running,
    const std::vector<rollout::Version>& available, TagCache& cache) {
  std::map<rollout::Version, std::string> missing;
  for (const rollout::CompanionSpec& companion : spec.companions) {
    const fleet::ImageTags tags = TagsOfCompanion(agents, companion, running, cache);
    const auto listed =
        rollout::VersionsInTags(tags.tags, rollout::ParseImage(companion.image).tag);
    if (listed.empty() || !tags.no_registry.empty() || !tags.incomplete.empty()) continue;
    for (const rollout::Version& version : available) {
      if (!VersionForCompanion(companion, listed, version))
        missing.emplace(version, rollout::CompanionImage(companion, version.ToString()));
    }
  }
  return missing;
}

std::map<std::string, std::string> FindCompanionImages(fleet::Agents& agents,
                                                       const rollout::ClusterSpec& spec,
                                                       const rollout::Version& target,
                                                       TagCache& cache) {
  std::map<std::string, std::string> images;
  for (const rollout::CompanionSpec& companion : spec.companions) {
    const fleet::ImageTags tags = TagsOfCompanion(agents, companion, target, cache);
    const auto listed =
        rollout::VersionsInTags(tags.tags, rollout::ParseImage(companion.image).tag);
    const auto version = VersionForCompanion(companion, listed, target);
    if (!version) continue;
    const std::string exact = rollout::CompanionImage(companion, target.ToString());
    const std::string image = FillVersion(
        rollout::WithNewestRevision(companion.image, tags.tags, *version), version->ToString());
    if (image != exact) images.emplace(exact, image);
  }
  return images;
}

}  // namespace drover::driver
