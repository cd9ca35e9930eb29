#include "tests/commands/site.h"

#include <algorithm>
#include <utility>

#include "controller/model/version.h"

namespace drover::commands {

std::string TagOf(const std::string& image) { return rollout::ParseImage(image).tag; }

std::string EndpointOf(const SimHost& host) { return "http://" + host.name() + ".localhost:9200"; }

Site::Site(std::string cluster_name, int nodes, bool has_repository, uint64_t seed)
    : name(std::move(cluster_name)),
      random(seed),
      cluster(VirtualTime::Get().schedule(), random, {nodes, nodes}, simulation::kOldVersion,
              /*unreplicated_index=*/false),
      unread_promises(VirtualTime::Get().schedule(), cluster) {
  spec.name = name;
  if (has_repository) {
    spec.snapshot = cluster.repositories.begin()->second;
  } else {
    cluster.repositories.clear();
  }
  for (int i = 0; i < nodes; ++i) {
    SimHost& host =
        hosts.emplace_back(VirtualTime::Get().schedule(), random, cluster, unread_promises, i);
    host.Rename(name + std::to_string(i + 1), host.project());
    spec.endpoints.push_back(EndpointOf(host));
    spec.members.push_back({host.name(), host.project(), host.service(), ""});
  }
}

int Site::DiskUse(const SimHost& host, bool with_backups) const {
  std::set<std::string> indexes = cluster.Indexes();
  for (const auto& [key, data] : host.retained()) indexes.merge(data.volume.Indexes());
  if (with_backups) {
    for (const auto& [key, data] : host.backups()) indexes.merge(data.volume.Indexes());
  }
  return std::min(99, other_files + (kIndexSize * static_cast<int>(indexes.size())));
}

bool Site::RefusesWrites() const {
  return std::ranges::any_of(hosts,
                             [this](const SimHost& host) { return DiskUse(host) >= kFloodStage; });
}

bool Site::Serves(const SimHost& host) const {
  return cluster.HasManager() && cluster.HasNode(host.node()) && !host.closed();
}

std::optional<Document> Site::Write(const std::string& index) {
  return RefusesWrites() ? std::nullopt : cluster.Write(index);
}

void Site::Ship() {
  if (busy_index.empty()) return;
  if (const auto document = Write(busy_index)) on_shipped(*document);
}

void Fleet::SetRegistry(bool answers) {
  registry_answers = answers;
  for (Site& site : sites) {
    for (SimHost& host : site.hosts) {
      answers ? host.Mend(simulation::FaultKind::kRegistryDown)
              : host.Break(simulation::FaultKind::kRegistryDown);
    }
  }
}

}  // namespace drover::commands
