#include "controller/driver/project_questions.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "controller/driver/targets.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/repair/serving_advice.h"

namespace drover::driver {
namespace {

// As its host last reported it; null where it has not.
const rollout::ServiceView* Reported(const rollout::HostView& host,
                                     const rollout::MemberSpec& member) {
  const rollout::ProjectView* project = host.Project(member.project);
  return project == nullptr ? nullptr : project->Service(member.service);
}

// The version that the cluster runs: its nodes say it, and only where they do not the tag.
std::optional<rollout::Version> PresentVersion(const std::optional<rollout::Version>& lowest,
                                               const rollout::ServiceView& service) {
  if (lowest) return lowest;
  return rollout::ParseVersion(rollout::ParseImage(service.image).tag);
}

// The verbs that the rollout would order for the member.
std::vector<std::string> VerbsFor(const rollout::PlanRequest& request,
                                  const std::optional<rollout::Version>& lowest,
                                  const rollout::ServiceView* service) {
  if (request.backup_only) return {"StopService", "CopyVolume", "UpService"};
  if (request.kind == rollout::Kind::kRestart && !request.HasTarget())
    return {"StopService", "UpService"};
  std::vector<std::string> verbs = {"PullImage", "SetImage", "StopService", "UpService"};
  if (request.from_files) std::erase(verbs, "SetImage");
  if (request.kind == rollout::Kind::kRollback) {
    verbs.push_back(request.tier == 2 ? "RestoreVolume" : "SetAsideVolume");
    return verbs;
  }
  if (request.strategy == rollout::Strategy::kFull) {
    verbs.push_back("CopyVolume");
    return verbs;
  }
  if (service == nullptr) return verbs;
  const auto from = PresentVersion(lowest, *service);
  const auto to = rollout::ParseVersion(request.to_version);
  if (from && to && from->major < to->major) verbs.push_back("CopyVolume");
  return verbs;
}

// What is asked about the image that the member would run, and about the edit of its file.
void AskAboutImage(const rollout::PlanRequest& request, const rollout::ServiceView& service,
                   fleet::ProjectQuestion* question) {
  const std::string wanted = rollout::WantedImage(request, service.image);
  if (!wanted.empty()) question->images.push_back(wanted);
  if (request.from_files) return;
  if (!wanted.empty() && (request.kind != rollout::Kind::kRestart || request.HasTarget())) {
    question->wanted_images[service.name] = wanted;
  } else if (service.container && service.container->image != service.image) {
    // Why does the file not name what runs? Its host says what keeps it from that.
    question->wanted_images[service.name] = service.container->image;
  }
}

// Where a rollback that edits no file finds its image, and which line has to name it.
void AskAboutReturn(const rollout::PlannedMember& one, const rollout::ServiceView* service,
                    fleet::ProjectQuestion* question) {
  const std::string source = rollout::SourceImage(one);
  if (std::ranges::count(question->images, source) == 0) question->images.push_back(source);
  if (service != nullptr && service->image != one.to_image) {
    question->wanted_images[one.service] = one.to_image;
  }
}

void AskAboutMember(const rollout::MemberSpec& member, const rollout::HostView& host,
                    const ObserveOptions& options, const rollout::ClusterObservation& cluster,
                    fleet::ProjectQuestion* question) {
  const rollout::ServiceView* service = Reported(host, member);
  question->environment_keys = rollout::WantedEnvironment();
  question->variable_names = {rollout::kAdminPassword};
  const auto lowest = options.version ? options.version : rollout::LowestVersion(cluster);
  question->verbs = VerbsFor(options.request, lowest, service);

  const bool compares = options.ComparesNode(member.host, member.project, member.service);
  if (compares) question->compared_services.push_back(member.service);
  const bool backs_up =
      options.request.kind == rollout::Kind::kUpgrade ||
      (options.request.kind == rollout::Kind::kRestart &&
       (options.request.HasTarget() || options.request.strategy == rollout::Strategy::kFull));
  if (options.request.repair || (compares && backs_up))
    question->backed_up_services.push_back(member.service);
  if (options.request.repair) {
    question->processes = options.preflight;  // for whether its image is still on the host
    question->restores.push_back({member.service, "", "", ""});
    if (service == nullptr || options.request.HasTarget()) return;
    question->images.push_back(service->image);
    question->image_paths = rollout::VersionPatterns("");
    return;
  }
  question->processes = options.images || options.preflight;
  rollout::PlanRequest request = options.request;
  std::string home = options.home.empty() ? HomeOfNodes(cluster) : options.home;
  for (const rollout::PlannedMember& one : options.returning) {
    if (one.host == member.host && one.project == member.project && one.service == member.service) {
      request.image = one.to_image;
      const bool restores =
          one.volume == rollout::VolumeChange::kRestore || (request.tier == 2 && !one.added);
      question->restores.push_back(
          {one.service, one.data_path, restores ? options.backup : "", ""});
      if (!options.data_versions && (service == nullptr || !service->container))
        question->diagnosed_services.push_back(one.service);
      if (!one.home.empty()) home = one.home;
      if (one.added && request.tier == 2) question->verbs.emplace_back("SetAsideVolume");
      if (request.from_files) AskAboutReturn(one, service, question);
    }
  }
  if (service != nullptr && !request.companions_only) AskAboutImage(request, *service, question);
  if (!options.images) return;
  question->image_folder = home.empty() ? rollout::PluginFolder() : home + "/plugins";
  if (options.request.to_version.empty()) return;
  question->image_paths = rollout::ProgramPaths(options.request.to_version, home);
  for (const std::string& path : rollout::VersionPatterns(home)) {
    if (std::ranges::count(question->image_paths, path) == 0) question->image_paths.push_back(path);
  }
}

}  // namespace

rollout::ClusterSpec NotAskedYet(const rollout::ClusterSpec& asked, rollout::ClusterSpec whole) {
  std::set<ProjectKey> projects;
  for (size_t i = asked.companions.size(); i < whole.companions.size(); ++i) {
    projects.insert({whole.companions[i].host, whole.companions[i].project});
  }
  const auto elsewhere = [&projects](const auto& one) {
    return !projects.contains({one.host, one.project});
  };
  std::erase_if(whole.members, elsewhere);
  std::erase_if(whole.companions, elsewhere);
  return whole;
}

Questions QuestionsFor(const rollout::ClusterSpec& spec, const ObserveOptions& options,
                       const rollout::World& world) {
  Questions questions;
  for (const rollout::MemberSpec& member : spec.members) {
    const rollout::HostView* host = world.Host(member.host);
    if (host == nullptr || !host->connected) continue;
    fleet::ProjectQuestion& question = questions[{member.host, member.project}];
    AskAboutMember(member, *host, options, world.cluster, &question);
    if (options.request.repair || options.data_versions ||
        (options.preflight && rollout::MayAwaitElection(spec, world)))
      question.diagnosed_services.push_back(member.service);
  }
  const bool upgrades = options.request.MovesCompanions() && !options.request.repair;
  if (!upgrades && options.request.kind != rollout::Kind::kRollback) return questions;
  for (const rollout::CompanionSpec& companion : spec.companions) {
    const rollout::HostView* host = world.Host(companion.host);
    if (host == nullptr || !host->connected) continue;
    fleet::ProjectQuestion& question = questions[{companion.host, companion.project}];
    if (options.preflight) question.compared_services.push_back(companion.service);
    const rollout::ServiceView* service =
        Reported(*host, {companion.host, companion.project, companion.service, ""});
    if (options.request.from_files && question.verbs.empty()) {
      question.verbs = {"PullImage", "StopService", "UpService"};
    }
    for (const rollout::PlannedMember& one : options.returning) {
      const bool same = one.host == companion.host && one.project == companion.project &&
                        one.service == companion.service;
      if (same && options.request.from_files) AskAboutReturn(one, service, &question);
    }
    if (options.request.from_files && options.preflight) question.processes = true;
    const std::string image = rollout::WantedImage(options.request, companion, service);
    if (!upgrades || image.empty()) continue;
    question.images.push_back(image);
    if (!options.request.from_files) question.wanted_images[companion.service] = image;
  }
  return questions;
}

}  // namespace drover::driver
