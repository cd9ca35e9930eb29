#include "controller/api/clusters/newer_releases.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "common/base/log.h"
#include "common/base/words.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/targets.h"
#include "controller/jobs/selection.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::api {
namespace {

constexpr Millis kRunningVersionTimeout{15'000};
// Agents reconnect first.
constexpr Millis kFirstCheckDelay{60'000};

// Among the releases that first differ from the running one in their patch, minor or major number.
std::array<rollout::ReleaseChoice, 3> ChooseByColumn(const std::vector<rollout::Version>& available,
                                                     const rollout::RunningRelease& running,
                                                     const rollout::ClusterSpec& spec,
                                                     const rollout::World& world) {
  const auto column_of = [runs = running.Tag()](const rollout::Version& version) -> size_t {
    if (version.major != runs.major) return 2;
    return version.minor != runs.minor ? 1 : 0;
  };
  std::array<rollout::ReleaseChoice, 3> choices;
  for (size_t i = 0; i < choices.size(); ++i) {
    std::vector<rollout::Version> candidates = available;
    std::erase_if(candidates, [&](const auto& one) { return column_of(one) != i; });
    choices.at(i) = ChooseRelease(candidates, running, {}, spec, world);
  }
  return choices;
}

// For a cluster that does not say, in the form of a look. Empty unless every node's container runs.
std::string VersionsInImages(fleet::Agents& agents, const rollout::ClusterSpec& spec) {
  const rollout::World world = driver::ReportedWorld(agents, spec, "");
  std::set<std::string> images, versions;
  for (const rollout::MemberSpec& node : spec.members) {
    const rollout::ServiceView* service = world.KnownService(node);
    if (service == nullptr || !service->container || service->container->state != "running")
      return "";
    if (!images.insert(service->container->image_id).second) continue;
    fleet::ProjectQuestion question;
    question.images = {service->container->image};
    question.image_paths = rollout::VersionPatterns("");
    const auto project = driver::AwaitAgent<rollout::ProjectView>([&](const auto& done) {
      agents.InspectProject(node.host, node.project, question, kRunningVersionTimeout, done);
    });
    // The tag may have moved.
    if (!project.ok() || project->images.empty() ||
        project->images.front().id != service->container->image_id)
      return "";
    const auto version = rollout::VersionInImage(project->images.front());
    if (!version) return "";
    versions.insert(version->ToString());
  }
  return Joined({versions.begin(), versions.end()}, ", ");
}

void DescribeChoice(const rollout::ReleaseChoice& choice, pb::NewerRelease* out) {
  if (choice.version) out->set_version(choice.version->ToString());
  out->set_held_back(choice.held_back);
}

}  // namespace

Status NewerReleases::List(const pb::ListVersionsRequest& request,
                           pb::ListVersionsResponse* response) {
  DROVER_ASSIGN_OR_RETURN(const auto known, request.name().empty()
                                                ? jobs::ChooseClusters(parts_, request.selector())
                                                : jobs::FindCluster(parts_, request.name()));
  std::vector<jobs::ClusterToLookAt> clusters;
  for (const auto& [record, spec] : known) {
    if (spec.ok() && !spec->service) clusters.push_back({record.file, *spec});
    if (spec.ok()) continue;
    pb::ClusterVersions* const out = response->add_clusters();
    out->set_name(record.name);
    out->set_problem(Message(spec.status()));
  }
  const auto looks = looks_.At(clusters, jobs::Depth::kHealth, kRunningVersionTimeout);
  driver::TagCache listed;
  const auto describe = [&](const rollout::ClusterSpec& spec, const jobs::Look& look,
                            pb::ClusterVersions* out) -> Status {
    out->set_version(look.version().empty() ? VersionsInImages(*parts_.agents, spec)
                                            : look.version());
    if (out->version().empty()) return Unavailable(look.problem());
    const rollout::World world = driver::ReportedWorld(*parts_.agents, spec, out->version());
    for (const auto& mismatch : rollout::FindDashboardsMismatches(spec, world))
      out->add_dashboards(mismatch.text + "; to fix it: " + mismatch.command);
    DROVER_ASSIGN_OR_RETURN(auto running, rollout::FindRunningRelease(spec, world));
    DROVER_ASSIGN_OR_RETURN(running.rejected, driver::FindRejected(*parts_.rollouts, spec.name));
    out->set_version(running.Tag().ToString());
    const std::string repository = rollout::ParseImage(running.image).repository;
    DROVER_ASSIGN_OR_RETURN(const fleet::ImageTags tags,
                            driver::FindTags(*parts_.agents, spec, running,
                                             repository + ":" + running.tag_pattern, listed));
    out->set_no_registry(tags.no_registry + tags.incomplete);
    const auto available = rollout::VersionsInTags(tags.tags, running.tag_pattern);
    if (available.empty()) return NotFound("no tag of " + repository + " is a version");
    running.missing_images =
        driver::FindMissingImages(*parts_.agents, spec, running.opensearch, available, listed);
    const auto [patch, minor, major] = ChooseByColumn(available, running, spec, world);
    DescribeChoice(patch, out->mutable_patch());
    DescribeChoice(minor, out->mutable_minor());
    DescribeChoice(major, out->mutable_major());
    const std::lock_guard lock(mutex_);
    if (out->no_registry().empty())
      listings_[rollout::WithTag(running.image, running.tag_pattern)] = {available,
                                                                         parts_.clock->Now()};
    return OkStatus();
  };
  for (size_t i = 0; i < clusters.size(); ++i) {
    if (stopping_) return Unavailable("the controller is stopping");
    pb::ClusterVersions* const out = response->add_clusters();
    out->set_name(clusters[i].spec.name);
    out->set_problem(Message(describe(clusters[i].spec, looks[i], out)));
  }
  return OkStatus();
}

std::optional<std::string> NewerReleases::NewestPatch(const rollout::ClusterSpec& spec,
                                                      const std::string& version,
                                                      std::string* held_back) {
  const std::lock_guard lock(mutex_);
  std::erase_if(listings_,
                [this](const auto& one) { return parts_.clock->Now() - one.second.at > max_age_; });
  if (listings_.empty() || spec.service) return std::nullopt;
  const rollout::World world = driver::ReportedWorld(*parts_.agents, spec, version);
  StatusOr<rollout::RunningRelease> running = rollout::FindRunningRelease(spec, world);
  if (!running.ok()) return std::nullopt;
  const auto listing = listings_.find(rollout::WithTag(running->image, running->tag_pattern));
  if (listing == listings_.end()) return std::nullopt;
  const auto rejected = driver::FindRejected(*parts_.rollouts, spec.name);
  if (!rejected.ok()) return std::nullopt;
  running->rejected = *rejected;
  const rollout::ReleaseChoice patch =
      ChooseByColumn(listing->second.versions, *running, spec, world).front();
  if (held_back != nullptr && patch.newest) *held_back = patch.newest->ToString();
  return patch.version ? patch.version->ToString() : "";
}

void NewerReleases::StartChecks(Millis interval) {
  const std::lock_guard lock(mutex_);
  max_age_ = std::max(max_age_, 2 * interval);
  timer_.Post([this, interval] { CheckAll(interval); }, kFirstCheckDelay);
}

void NewerReleases::CheckAll(Millis interval) {
  pb::ListVersionsResponse response;
  if (const Status status = List({}, &response); !status.ok())
    LogWarning("versions", Message(status));
  for (const pb::ClusterVersions& cluster : response.clusters()) {
    const std::string& why = cluster.problem().empty() ? cluster.no_registry() : cluster.problem();
    if (!why.empty()) LogWarning("versions", cluster.name() + ": " + why);
  }
  timer_.Post([this, interval] { CheckAll(interval); }, interval);
}

void NewerReleases::Shutdown() {
  stopping_ = true;
  timer_.Stop();
}

}  // namespace drover::api
