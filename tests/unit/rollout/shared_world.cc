#include "tests/unit/rollout/shared_world.h"

#include "controller/model/version.h"

namespace drover::rollout::testing {
namespace {

// What an edit of each would do to the others.
void NoteEdits(ProjectView* project) {
  project->edits.clear();
  for (const ServiceView& service : project->services) {
    ImageEdit edit{service.name, WithTag(service.image, kNew), kSharedFile, {}, ""};
    for (const ServiceView& other : project->services) {
      if (other.name != service.name) edit.others[other.name] = WithTag(other.image, kNew);
    }
    project->edits.push_back(std::move(edit));
  }
}

}  // namespace

ClusterSpec SharedSpec() {
  ClusterSpec spec = HealthySpec();
  spec.members.clear();
  for (const std::string name : {"os-1", "os-2", "os-3"}) {
    spec.members.push_back({"h1", "search", name, ""});
  }
  return spec;
}

World SharedWorld() {
  World world = HealthyWorld();
  ProjectView project = Project(world, "h1");
  project.services.clear();
  for (const std::string n : {"1", "2", "3"}) {
    ServiceView service = Project(world, "h" + n).services.front();
    service.name = "os-" + n;
    project.services.push_back(std::move(service));
  }
  NoteEdits(&project);
  world.hosts.resize(1);
  world.projects = {{{"h1", "search"}, project}};
  return world;
}

ServiceView& AddSharer(World& world, const std::string& name, const std::string& image) {
  ProjectView& project = Project(world, "h1");
  ServiceView service;
  service.comparison.emplace();
  service.name = name;
  service.image = image;
  service.container.emplace();
  service.container->id = "container-of-" + name;
  service.container->image = image;
  service.container->state = "running";
  project.services.push_back(std::move(service));
  NoteEdits(&project);
  return project.services.back();
}

}  // namespace drover::rollout::testing
