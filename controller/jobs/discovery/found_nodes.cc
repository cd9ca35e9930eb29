#include "controller/jobs/discovery/found_nodes.h"

#include <algorithm>
#include <tuple>

#include "common/base/words.h"
#include "controller/model/version.h"

namespace drover::jobs {
namespace {

using rollout::HostView;
using rollout::ProjectView;
using rollout::ServiceView;

constexpr int kOpenSearchPort = 9200;

std::string Repository(const std::string& image) { return rollout::ParseImage(image).repository; }

// If the processes of a host are not known: by the image's name or the port.
bool LooksLikeNode(const ServiceView& service) {
  const std::string repository = Repository(service.image);
  // Dashboards, exporters and the like are called "opensearch-…".
  if (repository.substr(repository.rfind('/') + 1) == "opensearch") return true;
  if (!service.container) return false;
  const auto& ports = service.container->ports;
  return std::any_of(ports.begin(), ports.end(),
                     [](const auto& port) { return port.container_port == kOpenSearchPort; });
}

// One repository can hold different programs, told apart by the end of the tag: shop:1.2-search.
std::string ImageFamily(const std::string& image) {
  const std::string tag = rollout::ParseImage(image).tag;
  return Repository(image) + ":" + tag.substr(std::min(tag.rfind('-'), tag.size()));
}

bool Runs(const ServiceView& service) {
  return service.container && service.container->state == "running";
}

// An agent that cannot say what runs, and answers. One that is silent is not asked more.
bool IsBlind(const Status& status) {
  return !status.ok() && status.code() != StatusCode::kUnavailable &&
         status.code() != StatusCode::kDeadlineExceeded;
}

// Names come with or without a slash.
std::string Plain(const std::string& container) {
  return container.substr(container.find_first_not_of('/') == 1 ? 1 : 0);
}

std::string Several(const std::string& place, size_t containers) {
  return place + " has " + std::to_string(containers) +
         " containers: give each node a service of its own";
}

class Finder {
 public:
  explicit Finder(const FleetSearch& search) : search_(search) {}

  FoundNodes Find() {
    for (const HostView& host : search_.hosts) {
      if (host.known) SearchHost(host);
    }
    std::sort(found_.nodes.begin(), found_.nodes.end(), [](const auto& a, const auto& b) {
      return std::tie(a.host, a.project, a.service.name) <
             std::tie(b.host, b.project, b.service.name);
    });
    for (const HostView& host : search_.hosts) {
      if (host.known && host.connected) NameWhatOnlyHasTheImage(host);
    }
    return std::move(found_);
  }

 private:
  void LeaveOut(const std::string& sentence) { found_.left_out.push_back({sentence, at_}); }

  void SearchHost(const HostView& host) {
    at_ = {host.name, ""};
    const auto running = search_.running.find(host.name);
    if (!host.connected || running == search_.running.end()) {
      found_.complete = false;
      LeaveOut("host " + host.name + " is not connected: its containers are unknown");
    } else if (IsBlind(running->second.status())) {
      SearchByLooks(host, running->second.status());
    } else if (!running->second.ok()) {
      found_.complete = false;
      LeaveOut("host " + host.name +
               ": its containers are unknown: " + Message(running->second.status()));
    } else {
      SearchProcesses(host, *running->second);
    }
  }

  void SearchByLooks(const HostView& host, const Status& why) {
    LeaveOut("host " + host.name + ": what runs in the containers is not known: " + Message(why) +
             ". Nodes were identified instead by image name and port 9200");
    for (const ProjectView& reported : host.projects) {
      const ProjectKey key(host.name, reported.name);
      at_ = key;
      const std::string cause = WhyNot(host, reported.name);
      const bool asked = search_.projects.contains(key);
      if (!cause.empty() && (asked || !reported.error.empty())) {
        found_.complete = false;
        LeaveOut(host.name + "/" + reported.name + " may run OpenSearch: " + cause);
      } else if (asked) {
        AddByLooks(host, *search_.Project(key));
      }
    }
  }

  void AddByLooks(const HostView& host, const ProjectView& project) {
    for (const ServiceView& service : project.services) {
      if (!LooksLikeNode(service) || !Runs(service)) continue;
      Add(host.name, project, service, static_cast<size_t>(service.containers));
    }
  }

  void SearchProcesses(const HostView& host, const std::vector<fleet::FoundProcess>& processes) {
    // A wrapper's arguments can hold the same text: what counts is the container.
    std::map<std::string, std::map<std::string, std::set<std::string>>> projects;
    std::set<std::string> said;
    at_ = {};
    for (const fleet::FoundProcess& process : processes) {
      const std::string container = Plain(process.container);
      if (!process.project.empty() && process.stack.empty()) {
        projects[process.project][process.service].insert(container);
        continue;
      }
      if (!said.insert(container).second) continue;
      found_.complete = false;
      LeaveOut("host " + host.name + ": container " + container +
               (process.stack.empty() ? " runs OpenSearch and was not created by Compose; Drover "
                                        "upgrades services of Compose projects"
                                      : " runs OpenSearch as a part of the Swarm stack " +
                                            process.stack + "; Drover does not upgrade those"));
    }
    for (const auto& [project, services] : projects) SearchProject(host, project, services);
  }

  void SearchProject(const HostView& host, const std::string& name,
                     const std::map<std::string, std::set<std::string>>& services) {
    at_ = {host.name, name};
    const std::string place = host.name + "/" + name;
    const std::string cause = WhyNot(host, name);
    if (!cause.empty()) {
      found_.complete = false;
      std::vector<std::string> names;
      for (const auto& [service, containers] : services) {
        names.push_back(service);
        mentioned_.insert(place + "/" + service);
      }
      LeaveOut(place + " (" + Joined(names, ", ") + ") runs OpenSearch: " + cause);
      return;
    }
    const ProjectView& project = *search_.Project({host.name, name});
    for (const auto& [service_name, containers] : services) {
      const ServiceView* const service = project.Service(service_name);
      if (service == nullptr || service->image.empty()) {
        found_.complete = false;
        mentioned_.insert(place + "/" + service_name);
        LeaveOut(place + "/" + service_name + " runs OpenSearch: " +
                 (service == nullptr || service->error.empty()
                      ? "its project's files have no such service any more; put it back, or remove "
                        "its container"
                      : service->error));
        continue;
      }
      const std::string own = service->container ? Plain(service->container->name) : "";
      if (containers.size() == 1 && !own.empty() && !containers.contains(own)) {
        LeaveOut("host " + host.name + ": container " + *containers.begin() +
                 " runs OpenSearch alongside " + own + ", the one container of " + place + "/" +
                 service_name);
        continue;
      }
      Add(host.name, project, *service,
          std::max(containers.size(), static_cast<size_t>(service->containers)));
    }
  }

  // Why a project cannot be looked after; empty where it can.
  std::string WhyNot(const HostView& host, const std::string& name) const {
    // The host's last report can be older than the files.
    if (const ProjectView* fresh = search_.Project({host.name, name})) return fresh->error;
    const ProjectView* const reported = host.Project(name);
    if (reported != nullptr && !reported->error.empty()) return reported->error;
    const auto asked = search_.projects.find({host.name, name});
    if (asked == search_.projects.end()) return "its host does not describe it";
    return Message(asked->second.status());
  }

  void Add(const std::string& host, const ProjectView& project, const ServiceView& service,
           size_t containers) {
    const NodeContainer node{host, project.name, service};
    mentioned_.insert(node.Place());
    if (containers > 1) {
      found_.complete = false;
      const std::string cluster = node.Variable("cluster.name");
      LeaveOut(Several(node.Place(), containers) +
               (cluster.empty() ? "" : " (cluster.name " + cluster + ")"));
      return;
    }
    images_.insert(ImageFamily(service.image));
    found_.nodes.push_back(node);
  }

  // One sentence a project and kind: a copied folder has as many services as the one that runs.
  void NameWhatOnlyHasTheImage(const HostView& host) {
    for (const ProjectView& reported : host.projects) {
      const ProjectView* const asked = search_.Project({host.name, reported.name});
      std::map<std::string, std::vector<std::string>> by_cause;
      for (const ServiceView& service : (asked == nullptr ? reported : *asked).services) {
        const std::string place = host.name + "/" + reported.name + "/" + service.name;
        if (!images_.contains(ImageFamily(service.image)) || mentioned_.contains(place)) continue;
        const std::string cause = !service.container ? "no container"
                                  : Runs(service)    ? "no OpenSearch runs in its container"
                                                     : "its container is not running";
        by_cause[cause].push_back(place);
      }
      for (const auto& [cause, places] : by_cause) {
        found_.left_out.push_back(
            {ListInWords(places) + ": has an OpenSearch image, but " + cause + "; not included",
             {host.name, reported.name},
             false});
      }
    }
  }

  const FleetSearch& search_;
  FoundNodes found_;
  ProjectKey at_;                    // what is being searched
  std::set<std::string> images_;     // families of the nodes' images
  std::set<std::string> mentioned_;  // places that are nodes or left out already
};

}  // namespace

const ProjectView* FleetSearch::Project(const ProjectKey& key) const {
  const auto found = projects.find(key);
  return found == projects.end() || !found->second.ok() ? nullptr : &*found->second;
}

std::string NodeContainer::Place() const { return host + "/" + project + "/" + service.name; }

std::string NodeContainer::Variable(const std::string& name) const {
  const auto found = service.environment.find(name);
  return found == service.environment.end() ? "" : found->second;
}

std::string NodeContainer::RunningVariable(const std::string& name) const {
  const auto found = service.running_environment.find(name);
  return found == service.running_environment.end() ? Variable(name) : found->second;
}

std::set<ProjectKey> ProjectsToInspect(const FleetSearch& search) {
  std::set<ProjectKey> wanted;
  for (const HostView& host : search.hosts) {
    const auto running = search.running.find(host.name);
    if (running == search.running.end()) continue;
    if (running->second.ok()) {
      for (const fleet::FoundProcess& process : *running->second) {
        ProjectKey key(host.name, process.project);
        if (!process.project.empty() && process.stack.empty() && !search.projects.contains(key)) {
          wanted.insert(std::move(key));
        }
      }
    } else if (IsBlind(running->second.status())) {
      for (const ProjectView& project : host.projects) {
        const auto& services = project.services;
        if (std::any_of(services.begin(), services.end(), LooksLikeNode)) {
          wanted.emplace(host.name, project.name);
        }
      }
    }
  }
  return wanted;
}

FoundNodes FindNodes(const FleetSearch& search) { return Finder(search).Find(); }

}  // namespace drover::jobs
