#include "tests/unit/api/discovery_world.h"

#include <algorithm>

#include "controller/jobs/discovery/fleet_search.h"
#include "tests/unit/opensearch/unused_cluster_api.h"

namespace drover::api {

// The client of whatever is asked for.
class DiscoveryWorld::Web final : public opensearch::UnusedClusterApi {
 public:
  Web(DiscoveryWorld& world, rollout::ClusterSpec spec) : world_(world), spec_(std::move(spec)) {}

  std::vector<rollout::EndpointView> Identify() override {
    std::vector<rollout::EndpointView> views;
    for (const std::string& url : spec_.endpoints) {
      // Unless a test opens a tunnel, no policy has `reach`.
      const auto is_tunnel = [](const auto& answer) { return answer.first.starts_with("agent+"); };
      if (url.starts_with("agent+") && std::ranges::none_of(world_.answers_, is_tunnel)) {
        views.emplace_back().url = url;
        views.back().error = url + ": no tunnel: set reach";
        views.back().fault = rollout::AccessFault::kNoTunnel;
        continue;
      }
      world_.tried.insert(url);
      const auto found = world_.answers_.find(url);
      views.push_back(found == world_.answers_.end() ? rollout::EndpointView() : found->second);
      views.back().url = url;
      if (found == world_.answers_.end()) {
        views.back().error = url + ": no connection: Connection refused";
        views.back().fault = rollout::AccessFault::kNoConnection;
      } else if (!world_.user.empty() && spec_.auth.username != world_.user) {
        views.back() = {};
        views.back().url = url;
        views.back().error = url + " refused user '" + spec_.auth.username + "' (401)";
        views.back().fault = rollout::AccessFault::kLogin;
      }
      if (!spec_.auth.username.empty()) world_.got_password.insert(url);
    }
    return views;
  }
  StatusOr<std::vector<rollout::NodeView>> Nodes() override {
    if (spec_.auth.username != world_.user) return Unauthenticated("(401)");
    return world_.clusters_.at(Uuid()).nodes;
  }
  StatusOr<std::vector<rollout::RepositoryView>> ListRepositories() override {
    if (!world_.repositories_error.ok()) return world_.repositories_error;
    return world_.repositories[Uuid()];
  }

 private:
  std::string Uuid() const { return world_.answers_.at(spec_.endpoints.front()).cluster_uuid; }

  DiscoveryWorld& world_;
  const rollout::ClusterSpec spec_;
};

DiscoveryWorld::DiscoveryWorld() = default;

rollout::HostView& DiscoveryWorld::Host(const std::string& name) {
  return *std::find_if(agents.hosts.begin(), agents.hosts.end(),
                       [&name](const auto& host) { return host.name == name; });
}

void DiscoveryWorld::AddHost(const std::string& name, const std::string& address) {
  rollout::HostView host = TestHost(name);
  host.projects.clear();
  agents.hosts.push_back(host);
  fleet::HostStatus status{host, false, {}, {}};
  status.address = address;
  fleet.Put(status);
  processes.running[name] = std::vector<fleet::FoundProcess>();
}

void DiscoveryWorld::AddProject(const std::string& host, const std::string& name,
                                const std::vector<FakeService>& services) {
  rollout::ProjectView project;
  project.name = name;
  for (const FakeService& fake : services) {
    rollout::ServiceView service;
    service.name = fake.name;
    service.image = fake.image;
    service.environment = fake.environment;
    service.containers = fake.containers;
    const std::string container = name + "-" + fake.name + "-1";
    if (!fake.state.empty()) {
      service.container.emplace();
      service.container->name = container;
      service.container->mounts = {{"volume", "data", "", "/usr/share/opensearch/data"}};
      service.container->state = fake.state;
      service.container->hostname = fake.hostname;
      if (fake.port != 0) service.container->ports.push_back({"0.0.0.0", fake.port, 9200});
      if (!fake.address.empty()) service.container->addresses.push_back(fake.address);
    }
    project.services.push_back(service);
    if (!fake.node || fake.state != "running") continue;
    for (int i = 1; i <= fake.containers; ++i) {
      processes.running[host]->push_back(
          {name + "-" + fake.name + "-" + std::to_string(i), name, fake.name, ""});
    }
  }
  Host(host).projects.push_back(project);
  agents.projects[{host, name}] = project;
}

void DiscoveryWorld::AddCluster(const std::string& name, const std::string& uuid,
                                const std::vector<FakeNode>& nodes, const std::string& version) {
  Cluster& cluster = clusters_[uuid];
  cluster.name = name;
  for (const FakeNode& node : nodes) {
    rollout::NodeView view;
    view.id = uuid + "-" + node.name;
    view.name = node.name;
    view.ip = node.ip;
    view.version = version;
    cluster.nodes.push_back(view);
  }
}

void DiscoveryWorld::Answer(const std::string& url, const std::string& uuid,
                            const std::string& node) {
  rollout::EndpointView& view = answers_[url];
  view.cluster_uuid = uuid;
  view.cluster_name = clusters_.at(uuid).name;
  view.node_name = node;
}

void DiscoveryWorld::Refuse(const std::string& url, const std::string& error,
                            rollout::AccessFault fault) {
  answers_[url].error = url + error;
  answers_[url].fault = fault;
}

jobs::Proposals DiscoveryWorld::Discover(const std::string& focus) {
  jobs::Parts parts;
  parts.agents = &agents;
  parts.fleet = &fleet;
  parts.processes = &processes;
  parts.cluster_api = [this](const rollout::ClusterSpec& spec) {
    return std::make_shared<Web>(*this, spec);
  };
  const jobs::FleetSearch search = jobs::SearchFleet(parts);
  const jobs::FoundNodes found = jobs::FindNodes(search);
  Executor jobs(1, 100);
  return jobs::Propose(search, found, jobs::SurveyClusters(parts, jobs, found.nodes, search, login),
                       focus);
}

std::vector<std::string> Members(const jobs::Proposal& proposal) {
  std::vector<std::string> members;
  for (const auto& member : proposal.spec.members) {
    members.push_back(member.host + "/" + member.project + "/" + member.service +
                      (member.node.empty() ? "" : "=" + member.node));
  }
  return members;
}

std::vector<std::string> Names(const jobs::Proposals& proposals) {
  std::vector<std::string> names;
  for (const jobs::Proposal& proposal : proposals.clusters) names.push_back(proposal.spec.name);
  return names;
}

std::string Text(const std::vector<std::string>& sentences) {
  std::string text;
  for (const std::string& sentence : sentences) text += sentence + "\n";
  return text;
}

}  // namespace drover::api
