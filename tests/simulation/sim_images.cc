// A host's images and container as its agent reports them, and files that another tool delivers.
#include <algorithm>

#include "common/base/retained_image.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/wanted_image.h"
#include "tests/simulation/sim_host.h"

namespace drover::simulation {

std::string SimHost::IdOf(const std::string& image, const std::string& content) const {
  const rollout::ImageReference parsed = rollout::ParseImage(image);
  const size_t build = std::min(parsed.tag.find('-'), parsed.tag.size());
  return "sha256:" + content + parsed.tag.substr(build) + parsed.digest;
}

FaultyBuild SimHost::FaultOf(const std::string& image) const {
  if (faulty_builds.empty()) return {};
  const auto found = faulty_builds.find(rollout::ParseImage(image).tag);
  return found == faulty_builds.end() ? FaultyBuild() : found->second;
}

const std::string* SimHost::VersionIn(const std::string& image) const {
  const auto found = images_.find(image);
  return found == images_.end() ? nullptr : &found->second;
}

void SimHost::RemoveImage(const std::string& image) {
  images_.erase(image);
  pulled_.erase(image);
}

void SimHost::Deliver(const std::string& image, const std::string& version) {
  delivered_ = file_image_ = image;
  if (companion_) companion_->Deliver(version);
}

void SimHost::Build(const std::string& version) {
  built_ = true;
  base_image_ = image_ = std::string(kRepository) + ":built";
  images_ = {{image_, version}};
  Deliver(image_, version);
}

rollout::OperationEnd SimHost::UseLocal(const rollout::PullImage& pull) {
  const std::string source =
      pull.restore.empty() ? pull.image : RetainedImage(project_, service_, pull.restore);
  rollout::OperationEnd end;
  if (!images_.contains(source)) {
    end.state = rollout::OperationState::kFailed;
    end.error = rollout::OperationErrorCode::kImageNotFound;
    return end;
  }
  if (!pull.retain_as.empty()) {
    images_.try_emplace(RetainedImage(project_, service_, pull.retain_as), content_);
  }
  images_[pull.image] = images_.at(source);
  end.image_id = IdOf(pull.image, images_.at(pull.image));
  return end;
}

// Only where the target is an image: other rollouts meet a wrong version when the node joins.
void SimHost::AddImages(rollout::ProjectView* project) const {
  rollout::ServiceView& service = project->services.front();
  for (const auto& [reference, content] : images_) {
    if (delivered_.empty() && rollout::ParseImage(reference).digest.empty()) continue;
    rollout::ImageView image;
    image.reference = reference;
    image.present = true;
    image.entries.emplace();
    const std::string& library = rollout::LibraryFolders().front();
    image.paths = {library, library + "/" + rollout::LibraryOf(content)};
    image.id = IdOf(reference, content);
    if (reference == file_image_) service.image_id = image.id;
    project->images.push_back(std::move(image));
  }
  service.built = built_;
}

rollout::ContainerView SimHost::Container() const {
  rollout::ContainerView view;
  view.id = ContainerId();
  view.name = "opensearch-" + name_;
  view.image = image_;
  view.image_id = IdOf(image_, content_);
  view.image_bytes = built_ ? 1 : 0;
  view.state = running_ ? "running" : started_at_ == Time{} ? "created" : "exited";
  view.exit_code = exit_code_;
  view.restart_count = restart_count_;
  view.started_at = started_at_;
  view.finished_at = finished_at_;
  view.run = Run();
  view.closed = closed_;
  view.mounts = {{"volume", "search_data", "/var/lib/docker/volumes/search_data",
                  "/usr/share/opensearch/data", false},
                 {"bind", "", "/srv/snap", "/snap", false}};
  return view;
}

rollout::NodeFacts SimHost::Facts() const {
  rollout::NodeFacts facts;
  facts.data_path = facts.directory = Container().mounts.front().destination;
  facts.has_data = !opened_by_.empty();
  if (!damaged_) facts.version = opened_by_;
  if (!facts.version.empty()) facts.node_id = cluster_.IdOf(index_);
  if (running_) facts.listens = booted_;
  return facts;
}

rollout::ProjectView SimHost::Project() const {
  rollout::ServiceView service;
  service.comparison.emplace();
  service.backup = {.free_bytes = uint64_t{1} << 40, .links = links};
  service.name = service_;
  service.image = file_image_;
  service.container = Container();
  service.return_backup = return_backup();
  service.environment = {{"node.name", node_}};
  if (told_how_to_begin_) {
    service.environment["cluster.initial_cluster_manager_nodes"] = "os-1,os-2,os-3";
  }
  if (reports_facts_) service.node = std::make_shared<const rollout::NodeFacts>(Facts());
  rollout::ProjectView project;
  project.name = project_;
  project.working_dir = "/srv/search";
  project.file_sha256 = {{"/srv/search/docker-compose.yml", "hash of " + file_image_}};
  if (file_revision > 0) project.file_sha256.begin()->second += "/" + std::to_string(file_revision);
  project.services = {std::move(service)};
  AddImages(&project);
  if (ComposeFails()) project.error = "Compose fails";
  if (!engine_up_) {
    project.error = "cannot connect to the Engine";
    project.services.clear();
  }
  return project;
}

}  // namespace drover::simulation
