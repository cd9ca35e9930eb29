#include "controller/driver/targets.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/quoting.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/driver/await_agent.h"
#include "controller/rollout/planning/versions/applications.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::driver {
namespace {

class TargetLookup {
 public:
  TargetLookup(fleet::Agents& agents, rollout::PlanRequest wanted, const rollout::ClusterSpec& spec,
               const rollout::World& world, rollout::RunningRelease running)
      : agents_(agents),
        request_(std::move(wanted)),
        spec_(spec),
        world_(world),
        running_(std::move(running)) {}

  bool IsReached(TagCache& cache) {
    cache_ = &cache;
    may_pull_ = false;
    const StatusOr<ExactTarget> exact = Resolve();
    return exact.ok() && exact->reached;
  }

  StatusOr<ExactTarget> Run() {
    DROVER_ASSIGN_OR_RETURN(ExactTarget exact, Resolve());
    rollout::PlanRequest& request = exact.request;
    const std::optional<rollout::Version> hop = FirstHopOf(request);
    if (exact.reached || !hop || !request.MovesCompanions()) return exact;
    request.companion_images = FindCompanionImages(agents_, spec_, *hop, *cache_);
    for (const auto& [missing, image] : request.companion_images)
      request.target_notes.push_back(image + " is the newest image found for " + hop->ToString());
    return exact;
  }

 private:
  StatusOr<ExactTarget> Resolve() {
    if (const std::string why = rollout::WhyUnsupported(running_.image); !why.empty())
      return FailedPrecondition(why);
    if (IsVersionRange(request_.to_version)) return FromRange();
    if (request_.to_version.empty()) return FromImage();
    const std::optional<rollout::Version> target = rollout::ParseVersion(request_.to_version);
    if (!target) return ExactTarget{request_};
    if (!request_.image.empty()) {
      request_.image = WithRevision(request_.image, FirstHopOf(request_), /*is_named=*/true);
      if (*target != running_.opensearch || !IsUniform()) return ExactTarget{request_};
      request_.image = Filled(request_.image);
      return FromImage(target);
    }
    if (*target == running_.Tag() && !running_.prerelease && IsUniform()) return Reached();
    if (!rollout::IsVendorTag(running_, *target)) return InRunningForm();
    request_.image = Filled(WithRevision(RunningPattern(), target));
    return FromImage();
  }

  [[nodiscard]] std::optional<rollout::Version> FirstHopOf(
      const rollout::PlanRequest& request) const {
    return rollout::ParseVersion(
        rollout::FirstHop(request, spec_, world_).value_or(request).to_version);
  }

  // Each release has its own revision numbers. If they are unknown, P32 judges the image.
  std::string WithRevision(const std::string& pattern,
                           const std::optional<rollout::Version>& version, bool is_named = false) {
    if (!version || !rollout::HasRevision(pattern) || Filled(pattern) == pattern) return pattern;
    const auto tags = FindTags(agents_, spec_, running_, pattern, *cache_);
    const std::string tag = FillVersion(rollout::ParseImage(pattern).tag, version->ToString());
    if (!tags.ok() || (is_named && std::ranges::count(tags->tags, tag) > 0)) return pattern;
    return rollout::WithNewestRevision(pattern, tags->tags, *version);
  }

  // Whether all nodes are there and run one version. If not, the checks of a plan say what is
  // wrong.
  [[nodiscard]] bool IsUniform() const {
    return std::cmp_greater_equal(
        std::ranges::count(world_.cluster.nodes, running_.opensearch.ToString(),
                           &rollout::NodeView::version),
        std::max(spec_.members.size(), world_.cluster.nodes.size()));
  }

  [[nodiscard]] std::string RunningPattern() const {
    return rollout::WithTag(running_.image, running_.tag_pattern);
  }

  [[nodiscard]] std::string Filled(const std::string& pattern) const {
    return FillVersion(pattern, request_.to_version);
  }

  // Keeps the prefix and suffix of the running tag. P23 says what to do about a build or a digest.
  ExactTarget InRunningForm() {
    if (request_.image.empty() && running_.tag_pattern != rollout::kVersionMark &&
        !running_.vendor && !running_.built && rollout::ParseImage(running_.image).digest.empty()) {
      request_.image = RunningPattern();
    }
    request_.image = WithRevision(request_.image, FirstHopOf(request_));
    if (!request_.follow_path) request_.image = Filled(request_.image);
    return {request_};
  }

  // A range must not fail at every run because a patch release has no Dashboards image.
  bool DashboardsCanFollow() {
    auto behind = rollout::FindDashboardsMismatches(spec_, world_);
    std::erase_if(behind, [this](const auto& one) {
      return !one.upgradable ||
             (one.only_patch &&
              (IsVersionRange(request_.to_version) ||
               !FindCompanionImages(agents_, spec_, running_.opensearch, *cache_).empty()));
    });
    if (behind.empty()) return false;
    const auto missing =
        FindMissingImages(agents_, spec_, running_.opensearch, {running_.opensearch}, *cache_);
    for (const auto& [version, image] : missing)
      request_.target_notes.push_back(behind.front().text + "; the registry has no " + image);
    return missing.empty();
  }

  // The nodes run the target.
  ExactTarget Reached() {
    const bool dashboards_follows = DashboardsCanFollow();
    request_.resolved = true;
    request_.to_version = running_.opensearch.ToString();
    if (dashboards_follows) return {rollout::ForCompanionsOnly(request_)};
    return {.request = request_, .reached = true};
  }

  [[nodiscard]] bool IsInRange(const rollout::Version& version, const std::string& range) const {
    return !rollout::VersionsInRange({version}, range, running_.Tag()).empty();
  }

  // A release outside the range holds nothing back. Returns them all.
  rollout::Rejections KeepRejectionsIn(const std::string& range) {
    for (const auto& [release, cluster] : request_.rejected_elsewhere) {
      if (const auto version = rollout::ParseVersion(release))
        running_.rejected.insert({*version, {"failed or was rolled back on " + cluster}});
    }
    rollout::Rejections all = running_.rejected;
    std::erase_if(running_.rejected, [&](const auto& one) { return !IsInRange(one.first, range); });
    return all;
  }

  // A publisher may change its suffix, as from "-debian-11" to "-debian-12".
  void NoteOtherForm(const fleet::ImageTags& tags, const rollout::ImageReference& pattern) {
    const auto in_same_form = rollout::VersionsInTags(tags.tags, pattern.tag);
    std::optional<rollout::VersionTag> newest;
    for (const std::string& text : tags.tags) {
      const auto tag = rollout::ParseVersionTag(pattern.repository + ":" + text);
      if (tag && !tag->IsPrerelease() && IsInRange(tag->version, request_.to_version) &&
          std::ranges::count(in_same_form, tag->version) == 0 &&
          tag->version > (newest ? newest->version : running_.Tag()))
        newest = tag;
    }
    if (!newest) return;
    const std::string version = newest->version.ToString();
    request_.lookup.held_back = version;
    request_.lookup.reason =
        "its tag has another form; to install it, use --image " +
        ShellArguments({pattern.repository + ":" + newest->prefix + version + newest->suffix}) +
        " instead of --to";
  }

  void NoteLookup(const fleet::ImageTags& tags, const rollout::ImageReference& pattern,
                  const rollout::ReleaseChoice& choice) {
    rollout::ReleaseLookup& lookup = request_.lookup;
    const std::string& range = request_.to_version;
    const bool only_patches = range == "patch" || (range.find('.') != std::string::npos &&
                                                   IsInRange(running_.Tag(), range));
    if (!running_.built) lookup.incomplete = tags.no_registry;
    if (!tags.incomplete.empty() && !(only_patches && tags.has_patches)) {
      lookup.incomplete = tags.incomplete;
      request_.target_notes.push_back("the registry may have newer tags: " + tags.incomplete);
    }
    if (choice.newest) lookup.held_back = choice.newest->ToString();
    lookup.reason = choice.held_back;
    lookup.rejected = choice.rejected;
    if (!choice.version && !choice.newest) NoteOtherForm(tags, pattern);
    if (!lookup.held_back.empty())
      request_.target_notes.push_back(lookup.held_back + " is held back: " + lookup.reason);
    for (const auto& [release, rejection] : running_.rejected) {
      if (choice.version && rejection.is_paused) lookup.supersedes = rejection.rollout;
    }
  }

  // Waiting for a release is no fault, so it does not count as held back. The owner has chosen the
  // images that are only on the hosts.
  rollout::ReleaseChoice ChooseOldEnough(std::vector<rollout::Version>& candidates,
                                         const std::string& pattern, const fleet::ImageTags& tags) {
    rollout::ReleaseChoice choice =
        rollout::ChooseRelease(candidates, running_, request_, spec_, world_);
    while (choice.version && request_.min_release_age > Millis(0) && tags.no_registry.empty()) {
      const rollout::Version version = *choice.version;
      const std::string image = FillVersion(WithRevision(pattern, version), version.ToString());
      const StatusOr<Millis> age = AwaitAgent<Millis>([&](const auto& done) {
        agents_.ReadImageAge(running_.member->host, image, kListTagsTimeout, done);
      });
      if (!age.ok()) {
        return {std::nullopt,
                "its age is unknown: " + Message(age.status()) +
                    "; to install it anyway, omit --min-release-age",
                version};
      }
      if (*age >= request_.min_release_age) break;
      const auto left = std::chrono::ceil<std::chrono::hours>(request_.min_release_age - *age);
      request_.target_notes.push_back(version.ToString() +
                                      " is younger than --min-release-age for another " +
                                      std::to_string(left.count()) + " h");
      std::erase(candidates, version);
      choice = rollout::ChooseRelease(candidates, running_, request_, spec_, world_);
      choice = {choice.version, "", std::nullopt};  // the release that it waits for replaces those
    }
    return choice;
  }

  StatusOr<ExactTarget> FromRange() {
    const std::string range = request_.to_version;
    const std::string pattern = request_.image.empty() ? RunningPattern() : request_.image;
    const rollout::ImageReference parts = rollout::ParseImage(pattern);
    if (parts.tag.find(rollout::kVersionMark) == std::string::npos) {
      return InvalidArgument("--to " + range + " cannot choose a tag for --image " + pattern +
                             ": omit --to, or put {version} into the tag");
    }
    DROVER_ASSIGN_OR_RETURN(const fleet::ImageTags tags,
                            FindTags(agents_, spec_, running_, pattern, *cache_));
    const std::string source = tags.no_registry.empty()
                                   ? "in the registry"
                                   : "on the hosts (no registry: " + tags.no_registry + ")";
    const std::string searched = parts.tag == rollout::kVersionMark ? parts.repository : pattern;
    auto available = rollout::VersionsInTags(tags.tags, parts.tag);
    auto candidates = rollout::VersionsInRange(available, range, running_.Tag());
    const std::string major = std::to_string(running_.opensearch.major);
    if (running_.maybe_vendor && !available.empty() &&
        rollout::VersionsInRange(available, major, running_.Tag()).empty()) {
      return FailedPrecondition("--to " + range + " cannot tell which release " + running_.image +
                                " is; name the new tag with --to or --image");
    }
    // A registry may have removed the release that runs.
    if (available.empty() || (candidates.empty() && !IsInRange(running_.Tag(), range))) {
      if (range != "latest" && range != "patch" && request_.min_release_age == Millis(0) &&
          std::ranges::contains(tags.tags, FillVersion(parts.tag, range)))
        return FromTag(Filled(pattern));
      return FailedPrecondition("--to " + range + " matches no tag of " + searched + " " + source +
                                (tags.incomplete.empty() ? "" : " (" + tags.incomplete + ")") +
                                "; name a version such as 2.19.1, or an --image");
    }
    if (!running_.vendor)
      running_.missing_images =
          FindMissingImages(agents_, spec_, running_.opensearch, available, *cache_);
    const rollout::Rejections rejected = KeepRejectionsIn(range);
    request_.lookup.series = rollout::SeriesOf(range, running_, spec_);
    rollout::RemoveUntested(&candidates, &request_);
    const rollout::ReleaseChoice choice = ChooseOldEnough(candidates, pattern, tags);
    if (!candidates.empty())
      request_.lookup.release = choice.version.value_or(candidates.back()).ToString();
    request_.target_notes.push_back("--to " + range + ": " +
                                    (choice.version
                                         ? choice.version->ToString() + " is the newest allowed"
                                         : "no newer allowed") +
                                    " tag of " + searched + " " + source);
    NoteLookup(tags, parts, choice);
    if (!choice.version && IsUniform()) return Reached();
    const rollout::Version target = choice.version.value_or(running_.Tag());
    request_.resolved = true;
    request_.to_version = target.ToString();
    if (running_.vendor) {
      request_.image = Filled(WithRevision(pattern, target));
      return FromImage();
    }
    if (request_.follow_path && request_.via.empty()) {
      std::erase_if(available, [&](const auto& one) {
        return rejected.contains(one) || running_.missing_images.contains(one);
      });
      request_.via = rollout::NewestStopOvers(available, running_.opensearch, target,
                                              rollout::IsSecured(spec_));
    }
    return InRunningForm();
  }

  // Such as 3.8, in a repository without longer tags. A timer repeats the command.
  StatusOr<ExactTarget> FromTag(const std::string& image) {
    const std::string named = std::exchange(request_.image, image);
    if (!may_pull_) return ExactTarget{request_};
    DROVER_ASSIGN_OR_RETURN(const rollout::Version version, ReadVersion());
    request_.target_notes.push_back(image + " contains OpenSearch " + version.ToString());
    if (running_.rejected.contains(version))
      return FailedPrecondition(
          request_.target_notes.back() +
          ", which has failed or was rolled back; to install it anyway, use --image " +
          ShellWord(image) + " instead of --to");
    if (version != running_.opensearch || !IsUniform()) return FromImage(version);
    request_.image = named;
    return Reached();
  }

  StatusOr<rollout::Version> ReadVersion() {
    const std::string& image = request_.image;
    const rollout::MemberSpec& member = *running_.member;
    fleet::ProjectQuestion question;
    question.images = {image};
    question.image_paths = rollout::VersionPatterns(HomeOfNodes(world_.cluster));
    question.pull_images = true;
    DROVER_ASSIGN_OR_RETURN(
        const rollout::ProjectView project, AwaitAgent<rollout::ProjectView>([&](const auto& done) {
          agents_.InspectProject(member.host, member.project, question, kPullAndReadTimeout, done);
        }));
    std::string why = project.error;
    for (const rollout::ImageView& view : project.images) {
      if (const auto version = rollout::VersionInImage(view)) return *version;
      why = view.error + view.not_found;
    }
    if (why.empty()) why = "it has no OpenSearch in a known directory";
    return FailedPrecondition("cannot read the OpenSearch version of " + image + " on " +
                              member.host + ": " + why +
                              ". Check the tag, or give both --image and, as --to, the "
                              "OpenSearch version in it");
  }

  StatusOr<ExactTarget> FromImage(const std::optional<rollout::Version>& named = std::nullopt) {
    if (request_.image.find(rollout::kVersionMark) != std::string::npos)
      return InvalidArgument("--image " + request_.image + " needs --to, to replace {version}");
    // Any other tag may have moved in the registry.
    const bool exact = rollout::ParseVersionTag(request_.image).has_value();
    if (exact && IsUniform() && AllRun(request_.image)) return Reached();
    if (!may_pull_) return ExactTarget{request_};
    // P32 compares a named version with the image.
    DROVER_ASSIGN_OR_RETURN(const rollout::Version version, named ? *named : ReadVersion());
    request_.resolved = true;
    request_.follow_path = false;
    request_.to_version = version.ToString();
    if (!named)
      request_.target_notes.push_back(request_.image + " contains OpenSearch " +
                                      request_.to_version);
    if (version == running_.opensearch && IsUniform()) {
      request_.kind = rollout::Kind::kRestart;
      // A full-cluster restart would have had more downtime.
      request_.accept_downtime |= request_.strategy == rollout::Strategy::kFull;
      request_.strategy = rollout::Strategy::kRolling;
    }
    return ExactTarget{request_};
  }

  [[nodiscard]] bool AllRun(const std::string& image) const {
    return std::ranges::all_of(spec_.members, [&](const rollout::MemberSpec& member) {
      const rollout::ServiceView* service = world_.KnownService(member);
      return service != nullptr && service->container && service->container->image == image &&
             service->container->image_id == service->image_id;
    });
  }

  fleet::Agents& agents_;
  rollout::PlanRequest request_;
  const rollout::ClusterSpec& spec_;
  const rollout::World& world_;
  rollout::RunningRelease running_;
  TagCache own_cache_;
  TagCache* cache_ = &own_cache_;
  bool may_pull_ = true;
};

}  // namespace

bool MayNeedLookup(const rollout::PlanRequest& request, const rollout::ClusterSpec& spec) {
  return request.kind == rollout::Kind::kUpgrade && !request.adopt && !request.from_files &&
         !spec.external_files && !spec.service &&
         !(request.to_version.empty() && request.image.empty());
}

StatusOr<ExactTarget> MakeTargetExact(fleet::Agents& agents, const rollout::PlanRequest& wanted,
                                      const rollout::ClusterSpec& spec, const rollout::World& world,
                                      const rollout::Rejections& rejected) {
  StatusOr<rollout::RunningRelease> running = rollout::FindRunningRelease(spec, world);
  if (running.ok()) running->rejected = rejected;
  if (running.ok()) return TargetLookup(agents, wanted, spec, world, *std::move(running)).Run();
  if (wanted.to_version.empty() || IsVersionRange(wanted.to_version)) return running.status();
  return ExactTarget{wanted};  // the checks say what does not answer
}

rollout::World ReportedWorld(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                             const std::string& versions) {
  rollout::World world;
  std::vector<rollout::NodeView>& nodes = world.cluster.nodes;
  for (size_t at = 0; at < versions.size();) {
    const size_t end = std::min(versions.find(", ", at), versions.size());
    nodes.emplace_back().version = versions.substr(at, end - at);
    at = end + 2;
  }
  // A look names each version once.
  while (!nodes.empty() && nodes.size() < spec.members.size()) nodes.push_back(nodes.front());
  std::set<std::string> names;
  for (const rollout::MemberSpec& member : spec.members) names.insert(member.host);
  for (const rollout::CompanionSpec& companion : spec.companions) names.insert(companion.host);
  for (const std::string& name : names) {
    if (auto host = agents.Host(name)) world.hosts.push_back(*std::move(host));
  }
  return world;
}

bool IsIndirectTarget(fleet::Agents& agents, const rollout::PlanRequest& wanted,
                      const rollout::ClusterSpec& spec, const std::string& versions) {
  if (!MayNeedLookup(wanted, spec)) return false;
  const std::optional<rollout::Version> target = rollout::ParseVersion(wanted.to_version);
  if (!target) return true;
  if (!wanted.image.empty()) return false;
  const auto running = rollout::FindRunningRelease(spec, ReportedWorld(agents, spec, versions));
  return running.ok() && rollout::IsVendorTag(*running, *target);
}

bool HasReachedTarget(fleet::Agents& agents, store::RolloutStore& store,
                      const rollout::PlanRequest& wanted, const rollout::ClusterSpec& spec,
                      const std::string& versions, TagCache& cache) {
  const rollout::World world = ReportedWorld(agents, spec, versions);
  StatusOr<rollout::RunningRelease> running = rollout::FindRunningRelease(spec, world);
  const auto rejected = FindRejected(store, spec.name);
  if (!running.ok() || !rejected.ok()) return false;
  running->rejected = *rejected;
  return TargetLookup(agents, wanted, spec, world, *std::move(running)).IsReached(cache);
}

std::string HomeOfNodes(const rollout::ClusterObservation& cluster) {
  for (const rollout::NodeView& node : cluster.nodes) {
    if (std::string home = rollout::HomeOf(node); !home.empty()) return home;
  }
  return "";
}

}  // namespace drover::driver
