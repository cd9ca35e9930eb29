// What a simulated controller sees of hosts and cluster.
#include "common/base/protocol.h"
#include "controller/driver/open_times.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/match.h"
#include "tests/simulation/sim_reach.h"

namespace drover::simulation {
namespace {

// What an edit that gives one of the services a version does to the others.
void AddEdits(rollout::ProjectView* project) {
  project->edits.clear();
  for (const rollout::ServiceView& service : project->services) {
    const std::string rebuilt = std::string(kOldVersion) + "@" + kNewDigest;
    for (const char* version : {kOldVersion, kNewVersion, kNewMajorVersion, rebuilt.c_str()}) {
      const std::string image = rollout::WithTag(service.image, version);
      rollout::ImageEdit edit{service.name, image, "/srv/search/docker-compose.yml", {}, ""};
      for (const rollout::ServiceView& other : project->services) {
        if (other.name != service.name) edit.others[other.name] = image;
      }
      project->edits.push_back(std::move(edit));
    }
  }
}

// Members that share a host are services of one project there.
void AddProject(const SimHost& host, rollout::World* world) {
  const auto [it, is_new] =
      world->projects.try_emplace({host.name(), host.project()}, host.Project());
  if (is_new) return;
  rollout::ProjectView& whole = it->second;
  rollout::ProjectView more = host.Project();
  whole.services.insert(whole.services.end(), more.services.begin(), more.services.end());
  whole.images.insert(whole.images.end(), more.images.begin(), more.images.end());
  if (whole.error.empty()) whole.error = more.error;
  AddEdits(&whole);
}

}  // namespace

rollout::World SimReach::Observe(bool with_hosts, bool assume_connected) {
  rollout::World world;
  world.at = around_.schedule.now();
  world.open = driver::OpenTimesOf(around_.windows, world.at);
  world.applied_file = applied_file_;
  world.cluster = around_.cluster.Observe();
  // Drover has to cope with an index whose count is unknown.
  for (rollout::IndexView& index : world.cluster.indices) {
    if (index.name == "users") index.docs.reset();
  }
  world.repository = {"backups", "fs", true, {{"location", "/snap"}}, true, {}, ""};
  for (const rollout::NodeView& node : world.cluster.nodes) {
    world.repository.verified_node_ids.push_back(node.id);
  }
  world.reports = Reports();
  for (rollout::EndpointView& endpoint : world.cluster.endpoints) {
    for (const auto& host : around_.hosts) {
      if (host->node() == endpoint.node_name && !host->answers_clients())
        endpoint.error = "connection refused";
    }
  }
  if (!with_hosts) return world;
  for (const auto& host : around_.hosts) {
    AddProject(*host, &world);
    if (AllConnected(host->name())) world.hosts_with_copies_told.insert(host->name());
    for (const std::string& name : host->Leftovers())
      world.cold_copies.insert(
          rollout::Place({host->name(), host->project(), host->service(), ""}) + " " + name);
    if (world.Host(host->name()) == nullptr) {
      rollout::HostView view;
      view.name = host->name();
      view.known = true;
      view.connected = assume_connected || AllConnected(host->name());
      view.protocol = kProtocol;
      view.hooks = {{"silence", {Millis(20'000), true}},
                    {"lb", {Millis(20'000), true}},
                    {"smoke", {Millis(20'000)}}};
      view.compose_versions = {"docker compose 2.26.1"};
      world.hosts.push_back(std::move(view));
    }
    if (host->service() != host->node()) world.hosts.back().projects = {host->Project()};
    if (host->companion() == nullptr) continue;
    world.hosts.back().projects.push_back(host->companion()->Project());
    world.projects[{host->name(), kCompanionService}] = host->companion()->Project();
  }
  for (auto& [key, project] : world.projects) {
    if (world.Host(key.first)->connected) continue;
    project = {};
    project.name = key.second;
    project.error = "the agent of " + key.first + " is not connected";
  }
  return world;
}

rollout::ContainerReports SimReach::Reports() const {
  rollout::ContainerReports reports;
  for (const auto& host : around_.hosts) {
    if (!host->engine_up() || !AllConnected(host->name())) continue;
    reports[rollout::Place({host->name(), host->project(), host->service(), ""})] =
        host->Container();
  }
  return reports;
}

rollout::World SimReach::Fetch(const rollout::ObserveOptions& options, const std::string& error) {
  const bool with_hosts = options.hosts || options.inventory;
  rollout::World world = error.empty() ? Observe(with_hosts) : ObserveDown(with_hosts, error);
  if (!options.hosts) world.projects.clear();
  for (auto& [key, project] : world.projects) {
    for (rollout::ServiceView& service : project.services) {
      if (!options.ComparesNode(key.first, key.second, service.name)) service.comparison.reset();
    }
    for (rollout::ImageView& image : project.images) {
      if (!options.images) image.paths.clear();
    }
  }
  for (const auto& host : around_.hosts) {
    const auto project = world.projects.find({host->name(), host->project()});
    if (!options.data_versions || project == world.projects.end()) continue;
    for (rollout::ServiceView& service : project->second.services) {
      if (service.name == host->service())
        service.node = std::make_shared<const rollout::NodeFacts>(host->Facts());
    }
  }
  if (!error.empty()) return world;
  if (!options.repository) world.repository = {};
  if (options.gate) {
    world.cluster.snapshot_policies = Unavailable("the snapshot policies were not requested");
    for (rollout::IndexView& index : world.cluster.indices) index.docs.reset();
  }
  if (options.operations) around_.cluster.AddOperations(&world.cluster);
  if (options.routing) {
    world.contents.marks = around_.cluster.Marks();
    world.contents.routing = around_.cluster.Routing();
  }
  if (!options.way_back.snapshot.empty())
    world.way_back = around_.cluster.Snapshot(options.way_back.snapshot);
  return world;
}

rollout::World SimReach::ObserveDown(bool with_hosts, const std::string& error) {
  rollout::World world = Observe(with_hosts);
  world.cluster = {};
  world.repository = {};
  world.cluster_error = error;
  return world;
}

}  // namespace drover::simulation
