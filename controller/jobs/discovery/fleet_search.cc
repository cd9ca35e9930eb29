#include "controller/jobs/discovery/fleet_search.h"

#include "common/rpc/limits.h"
#include "controller/jobs/discovery/discover.h"
#include "controller/jobs/gathering.h"

namespace drover::jobs {
namespace {

// Beyond what the fleet itself allows a query, whose message says more.
constexpr Millis kMargin{1'000};
// Some thousand hosts a second, and at most some milliseconds for whoever asks meanwhile.
constexpr Pace kPace{128, Millis(10)};

// Where the hosts' agents connect from. What several share is a gateway's address, and no host's.
std::map<std::string, std::string> Addresses(fleet::FleetAdmin& fleet) {
  std::map<std::string, std::string> addresses;
  std::map<std::string, int> users;
  fleet.WalkHosts({}, [&](const fleet::HostStatus& host) {
    if (!host.revoked && !host.address.empty()) {
      addresses[host.view.name] = host.address;
      ++users[host.address];
    }
    return true;
  });
  std::erase_if(addresses, [&users](const auto& entry) { return users[entry.second] > 1; });
  return addresses;
}

}  // namespace

FleetSearch SearchFleet(const Parts& parts) {
  FleetSearch search;
  search.hosts = parts.agents->Hosts();
  search.addresses = Addresses(*parts.fleet);
  std::set<std::string> connected;
  for (const auto& host : search.hosts) {
    if (host.known && host.connected) connected.insert(host.name);
  }
  const std::vector<std::string> environment = DiscoveryEnvironment();
  Gathering<std::string, fleet::FoundProcesses> running(
      connected,
      [&](const std::string& host, auto done) {
        parts.processes->FindProcesses(host, kNodeProcess, environment, rpc::kUnaryTimeout, done);
      },
      kPace);
  for (auto& [host, found] : running.Await(rpc::kUnaryTimeout + kMargin)) {
    if (!found.ok()) {
      search.running.emplace(host, found.status());
      continue;
    }
    search.running.emplace(host, std::move(found->processes));
    for (rollout::ProjectView& project : found->projects) {
      ProjectKey key(host, project.name);
      search.projects.emplace(std::move(key), std::move(project));
    }
  }
  Gathering<ProjectKey, rollout::ProjectView> projects(
      ProjectsToInspect(search),
      [&](const ProjectKey& key, auto done) {
        parts.agents->InspectProject(key.first, key.second, {environment, {}},
                                     2 * rpc::kUnaryTimeout, done);
      },
      kPace);
  search.projects.merge(projects.Await(2 * rpc::kUnaryTimeout + kMargin));
  return search;
}

}  // namespace drover::jobs
