#include "controller/api/clusters/newer_releases.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "controller/driver/targets.h"
#include "controller/jobs/selection.h"
#include "controller/rollout/planning/versions/dashboards.h"

namespace drover::api {
namespace {

constexpr Millis kRunningVersionTimeout{15'000};
// Agents reconnect first.
constexpr Millis kFirstCheckDelay{60'000};

void DescribeReleases(const std::vector<rollout::Version>& available,
                      const rollout::RunningRelease& running, const rollout::ClusterSpec& spec,
                      const rollout::World& world, pb::ClusterVersions* out) {
  const rollout::Version runs = running.Tag();
  std::map<pb::NewerRelease*, std::vector<rollout::Version>> columns;
  for (const rollout::Version& version : available) {
    pb::NewerRelease* const column = version.major != runs.major   ? out->mutable_major()
                                     : version.minor != runs.minor ? out->mutable_minor()
                                                                   : out->mutable_patch();
    columns[column].push_back(version);
  }
  for (const auto& [column, candidates] : columns) {
    const rollout::ReleaseChoice choice = ChooseRelease(candidates, running, {}, spec, world);
    if (choice.version) column->set_version(choice.version->ToString());
    column->set_held_back(choice.held_back);
  }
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
    out->set_version(look.version());
    if (look.version().empty()) return Unavailable(look.problem());
    const rollout::World world = driver::ReportedWorld(*parts_.agents, spec, look.version());
    for (const auto& mismatch : rollout::FindDashboardsMismatches(spec, world))
      out->add_dashboards(mismatch.text + "; to fix it: " + mismatch.command);
    DROVER_ASSIGN_OR_RETURN(auto running, rollout::FindRunningRelease(spec, world));
    DROVER_ASSIGN_OR_RETURN(running.rolled_back,
                            driver::FindRolledBack(*parts_.rollouts, spec.name));
    out->set_version(running.Tag().ToString());
    const std::string repository = rollout::ParseImage(running.image).repository;
    DROVER_ASSIGN_OR_RETURN(const fleet::ImageTags tags,
                            driver::FindTags(*parts_.agents, spec, running, repository, &listed));
    out->set_no_registry(tags.no_registry);
    const auto available = rollout::VersionsInTags(tags.tags, running.tag_pattern);
    if (available.empty()) return NotFound("no tag of " + repository + " is a version");
    running.missing_images = driver::FindMissingImages(*parts_.agents, spec, available, &listed);
    DescribeReleases(available, running, spec, world, out);
    const std::lock_guard lock(mutex_);
    if (tags.no_registry.empty())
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
                                                      const std::string& version) {
  const std::lock_guard lock(mutex_);
  std::erase_if(listings_,
                [this](const auto& one) { return parts_.clock->Now() - one.second.at > max_age_; });
  if (listings_.empty() || spec.service) return std::nullopt;
  const rollout::World world = driver::ReportedWorld(*parts_.agents, spec, version);
  StatusOr<rollout::RunningRelease> running = rollout::FindRunningRelease(spec, world);
  if (!running.ok()) return std::nullopt;
  const auto listing = listings_.find(rollout::WithTag(running->image, running->tag_pattern));
  if (listing == listings_.end()) return std::nullopt;
  const auto rolled_back = driver::FindRolledBack(*parts_.rollouts, spec.name);
  if (!rolled_back.ok()) return std::nullopt;
  running->rolled_back = *rolled_back;
  pb::ClusterVersions described;
  DescribeReleases(listing->second.versions, *running, spec, world, &described);
  return described.patch().version();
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
