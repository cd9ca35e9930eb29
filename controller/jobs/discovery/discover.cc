#include "controller/jobs/discovery/discover.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <tuple>

#include "common/base/words.h"
#include "controller/jobs/discovery/node_endpoints.h"
#include "controller/jobs/discovery/node_groups.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/plan.h"
#include "controller/rollout/planning/snapshots/own_repository.h"
#include "controller/rollout/planning/versions/dashboards_owner.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::jobs {
namespace {

using rollout::ServiceView;

constexpr size_t kLongestName = 64;
constexpr size_t kNamed = 5;

// As a cluster file takes it: letters, digits, "-", "_" and ".", a letter or digit first.
std::string FileName(const std::string& cluster) {
  std::string name;
  for (const char c : cluster.substr(0, kLongestName)) {
    const bool letter = std::isalnum(static_cast<unsigned char>(c)) != 0;
    if (!letter && name.empty()) continue;
    name += letter || c == '-' || c == '_' || c == '.' ? c : '-';
  }
  return name.empty() ? "opensearch" : name;
}

std::string Some(const std::vector<std::string>& all) {
  if (all.size() <= kNamed) return Joined(all, "; ");
  return Joined({all.begin(), all.begin() + kNamed}, "; ") + "; and " +
         std::to_string(all.size() - kNamed) + " more";
}

// A proposal that is being made of one group.
class Draft {
 public:
  Draft(const NodeGroup& group, const FleetSearch& search, const Survey& survey,
        const std::string& name)
      : group_(group), search_(search), survey_(survey) {
    proposal_.spec.name = name;
  }

  Proposal Make() {
    if (group_.name != proposal_.spec.name) {
      Note("the cluster's own name is \"" + group_.name + "\"; " + proposal_.spec.name +
           " is its name in Drover");
    }
    AddMembers();
    const bool via_agents = std::ranges::all_of(group_.members, [this](const GroupMember& member) {
      return survey_.HasTunnel(*member.container);
    });
    for (const GroupMember& member : group_.members) NoteRisks(*member.container, via_agents);
    via_agents ? AddAgentEndpoints() : AddEndpoints();
    if (group_.cluster == nullptr) NoteGrouping();
    AddRepository();
    AddCompanions();
    std::tie(proposal_.access_error, proposal_.access_fault) =
        group_.cluster == nullptr ? BestError()
                                  : std::pair(group_.cluster->problem, group_.cluster->fault);
    return std::move(proposal_);
  }

 private:
  void Note(const std::string& text) { proposal_.notes.push_back(text); }

  // Of the member that got closest to answering.
  std::pair<std::string, rollout::AccessFault> BestError() const {
    std::string error = "no node publishes a port, and its host allows no connection to it";
    Access best = Access::kSilent;
    rollout::AccessFault fault = rollout::AccessFault::kOther;
    for (const GroupMember& member : group_.members) {
      const rollout::EndpointView* const answer = survey_.AnswerOf(*member.container);
      if (answer == nullptr || AccessOf(*member.container, *answer) < best) continue;
      best = AccessOf(*member.container, *answer);
      error = answer->error.empty() ? answer->url + ": its cluster has not formed" : answer->error;
      fault = answer->fault;
    }
    return {error, fault};
  }

  void AddMembers() {
    std::vector<std::string> unknown;
    for (const GroupMember& member : group_.members) {
      const NodeContainer& at = *member.container;
      proposal_.spec.members.push_back({at.host, at.project, at.service.name, member.node});
      if (member.unknown) unknown.push_back(at.Place());
    }
    if (unknown.empty()) return;
    std::vector<std::string> left;
    for (const auto* node : group_.absent) left.push_back(node->name);
    Note("these services could not be matched to nodes: " + Joined(unknown, ", ") +
         "; add node: to each, one of " + Joined(left, ", "));
  }

  void NoteRisks(const NodeContainer& node, bool via_agents) {
    if (const int port = EphemeralHttpPort(node); port != 0 && !via_agents) {
      Note(node.Place() + " publishes HTTP on the ephemeral port " + std::to_string(port) +
           ", which changes at each start: set a fixed host port in the Compose file");
    }
    const std::string data = rollout::DataPaths(node.service, nullptr).front();
    if (node.service.container && rollout::MountOf(*node.service.container, data) == nullptr) {
      Note(node.Place() + " has no volume at " + data +
           ": if that is its data path, recreating the container deletes its data. Do not run "
           "docker compose up before drover cluster check " +
           proposal_.spec.name + " has shown how to keep it (P15)");
    }
  }

  std::string AddressOf(const std::string& host) const {
    const auto found = search_.addresses.find(host);
    return found == search_.addresses.end() ? "" : found->second;
  }

  void AddAgentEndpoints() {
    std::vector<rollout::AgentEndpoint> endpoints;
    std::vector<std::string> silent;
    std::string scheme;
    bool user = false;
    bool certificate = false;
    for (const GroupMember& member : group_.members) {
      const NodeContainer& node = *member.container;
      const rollout::EndpointView& answer = survey_.through_agents.at(node.Place());
      const Access access = AccessOf(node, answer);
      endpoints.push_back(
          rollout::AgentEndpoint::Parse(answer.url).value_or(ThroughAgent(node).front()));
      if (endpoints.back().port == rollout::kClosedPort) endpoints.back().port = GuessPort(node);
      if (access == Access::kSilent) {
        silent.push_back(answer.error);
      } else {
        scheme = endpoints.back().scheme;
      }
      user = user || access == Access::kUser;
      certificate = certificate || access == Access::kCertificate;
    }
    if (!silent.empty()) {
      Note(std::string(scheme.empty() ? "no node answers, so scheme and port are guesses ("
                                      : "some nodes did not answer (") +
           Some(silent) + ")");
    }
    if (scheme.empty()) scheme = GuessScheme(*group_.members.front().container);
    for (rollout::AgentEndpoint& endpoint : endpoints) {
      endpoint.scheme = scheme;
      proposal_.spec.endpoints.push_back(endpoint.Url());
    }
    proposal_.spec.tls.trust_agent = scheme == "https";
    if (proposal_.spec.tls.trust_agent) {
      Note(
          "Drover reaches the nodes through their agents, and does not verify their certificates. "
          "To verify them, set tls.ca and tls.server_name in the cluster file");
    }
    if (certificate) Note("the nodes require tls.client_certificate and tls.client_key");
    NoteAccess(user, false);
  }

  std::string WhyNoTunnel(const NodeContainer& node) const {
    const auto answer = survey_.through_agents.find(node.Place());
    if (answer != survey_.through_agents.end()) {
      const std::string& error = answer->second.error;
      return error.substr(error.find(": ") + 2);  // after the URL
    }
    return "host " + node.host + ": add reach: [" +
           std::to_string(ThroughAgent(node).front().port) + "] to its policy";
  }

  // For nodes that the controller cannot reach directly.
  void NoteTunnels() {
    std::vector<std::string> obstacles;
    for (const GroupMember& member : group_.members) {
      const NodeContainer& node = *member.container;
      if (survey_.HasTunnel(node)) continue;
      const std::string obstacle = WhyNoTunnel(node);
      if (std::ranges::count(obstacles, obstacle) == 0) obstacles.push_back(obstacle);
    }
    Note(
        "to reach every node through its agent, without a published port, fix this and run "
        "discover again: " +
        Some(obstacles));
  }

  void AddEndpoints() {
    std::vector<std::string> silent;
    std::vector<std::string> guesses;
    bool user = false;
    bool certificate = false;
    for (const GroupMember& member : group_.members) {
      const NodeContainer& node = *member.container;
      const auto answer = survey_.endpoints.find(node.Place());
      const Access access =
          answer == survey_.endpoints.end() ? Access::kSilent : AccessOf(node, answer->second);
      const bool open = access == Access::kOpen && group_.cluster != nullptr;
      if (open || access == Access::kUser || access == Access::kCertificate) {
        proposal_.spec.endpoints.push_back(answer->second.url);
        user = user || access == Access::kUser;
        certificate = certificate || access == Access::kCertificate;
        continue;
      }
      guesses.push_back(GuessEndpoint(node, AddressOf(node.host)));
      silent.push_back(answer == survey_.endpoints.end()
                           ? node.Place() + " publishes no HTTP port that the controller reaches"
                           : node.Place() + ": " + answer->second.error);
    }
    NoteAccess(user, certificate);
    if (proposal_.spec.endpoints.empty()) {
      proposal_.spec.endpoints = guesses;
      Note(
          "no endpoint answers, so these are guesses; enter addresses that the controller can "
          "reach, and for https tls: {ca: …} and auth: {username: …, password_file: …} (" +
          Some(silent) + ")");
    } else if (!silent.empty()) {
      Note("endpoints that did not answer are left out (" + Some(silent) + ")");
    }
    if (!silent.empty()) NoteTunnels();
  }

  void NoteAccess(bool user, bool certificate) {
    if (!user && !certificate) return;
    std::string lines = "auth: {username: …, password_file: …}";
    if (certificate) lines = "tls: {ca: …} and " + lines;
    Note(std::string(user ? "the cluster requires authentication" : "the cluster uses TLS") +
         ": fill in " + lines + "; once the file is applied, `drover cluster check " +
         proposal_.spec.name + "` names what is still missing");
  }

  void NoteGrouping() {
    const std::string check =
        "; check that they are one cluster and that none is missing, because the cluster did not "
        "confirm it";
    if (group_.members.size() > 1) {
      Note(std::string("the nodes were grouped by their ") +
           (group_.by == GroupedBy::kClusterName ? "cluster.name"
            : group_.by == GroupedBy::kSeedHosts ? "discovery.seed_hosts"
                                                 : "project's name") +
           check);
    }
    if (!group_.unknown_seeds.empty()) {
      Note("discovery.seed_hosts also names " + Joined(group_.unknown_seeds, ", ") +
           ": no container that runs OpenSearch on an enrolled host has that name; to enroll one: "
           "drover token create");
    }
  }

  void AddRepository() {
    const std::string& name = proposal_.spec.name;
    if (group_.cluster == nullptr || !group_.cluster->repositories.ok()) {
      Note(
          "snapshot.repository: name the repository that every node can write to; if there is "
          "none, run: drover snapshot setup " +
          name);
      return;
    }
    std::vector<std::string> names;
    for (const auto& one : rollout::WritableRepositories(group_.cluster->repositories))
      names.push_back(one.name);
    if (names.empty()) {
      return Note(
          "snapshot.repository: the cluster has no writable repository yet; apply this file, then "
          "run: drover snapshot setup " +
          name);
    }
    proposal_.spec.snapshot.repository = names.front();
    proposal_.spec.snapshot.auto_folder = true;
    proposal_.spec.snapshot.is_optional = true;
    if (names.size() > 1) {
      Note("snapshot.repository: the cluster has " + ListInWords(names) +
           "; you can name any of them");
    }
  }

  // Dashboards beside the members that call them follow them, where their tag is a version.
  void AddCompanions() {
    std::set<ProjectKey> projects;
    for (const GroupMember& member : group_.members) {
      projects.emplace(member.container->host, member.container->project);
    }
    for (const ProjectKey& key : projects) {
      const rollout::ProjectView* const project = search_.Project(key);
      const auto host = std::ranges::find(search_.hosts, key.first, &rollout::HostView::name);
      if (project == nullptr || host == search_.hosts.end()) continue;
      for (const ServiceView& service : project->services) {
        if (service.container && OwnerOf(service, *project, *host, proposal_.spec.members) ==
                                     rollout::DashboardsOwner::kThisCluster)
          AddCompanion(key, service);
      }
    }
  }

  void AddCompanion(const ProjectKey& at, const ServiceView& service) {
    const rollout::ImageReference image = rollout::ParseImage(service.image);
    if (!image.repository.ends_with("dashboards")) return;
    if (image.digest.empty() && FollowsCluster(image)) {
      proposal_.spec.companions.push_back(
          {at.first, at.second, service.name, image.repository + ":{version}"});
      return;
    }
    Note(at.first + "/" + at.second + "/" + service.name + " has the image " + service.image +
         ", whose tag is not the cluster's version: an upgrade does not include it (companions)");
  }

  // 2.17.1 beside nodes of 2.17, and "latest", "2" or an older version of Dashboards' own image;
  // not 26.01.0 of a product that has OpenSearch in it.
  bool FollowsCluster(const rollout::ImageReference& image) const {
    const bool own = image.repository.ends_with("opensearch-dashboards");
    const auto tag = rollout::ParseVersion(image.tag);
    const auto floats = [&](const std::string& version) {
      return own && rollout::KindOfTag(image.repository + ":" + image.tag, version) ==
                        rollout::TagKind::kFloating;
    };
    if (group_.cluster == nullptr || group_.cluster->nodes.empty()) {
      return own && (tag || floats(""));
    }
    const auto& nodes = group_.cluster->nodes;
    return std::any_of(nodes.begin(), nodes.end(), [&](const auto& node) {
      const auto version = rollout::ParseVersion(node.version);
      return floats(node.version) || (own && tag && tag < version) ||
             (tag && version && version->major == tag->major && version->minor == tag->minor);
    });
  }

  const NodeGroup& group_;
  const FleetSearch& search_;
  const Survey& survey_;
  Proposal proposal_;
};

// A name for each group that no other has: clusters are often called alike.
std::vector<std::string> NamesOf(const std::vector<NodeGroup>& groups) {
  std::map<std::string, int> wanted;
  for (const NodeGroup& group : groups) ++wanted[FileName(group.name)];
  std::vector<std::string> names;
  std::set<std::string> taken;
  for (const NodeGroup& group : groups) {
    std::string name = FileName(group.name);
    if (wanted[name] > 1 && !group.members.empty()) {
      name = FileName(name + "-" + group.members.front().container->project);
    }
    const std::string stem = name;
    for (int i = 2; !taken.insert(name).second; ++i) name = stem + "-" + std::to_string(i);
    names.push_back(name);
  }
  return names;
}

std::string PublishedAddress(const rollout::NodeView& node) {
  return node.ip.empty() ? node.transport_address : node.ip;
}

std::string Absent(const std::string& cluster, const rollout::NodeView& node, bool complete) {
  const std::string address = PublishedAddress(node);
  const std::string text =
      "cluster " + cluster + ": node " + node.name + (address.empty() ? "" : " at " + address);
  if (complete) return text + " runs on no enrolled host: drover token create";
  return text +
         " matches no entry of members: it runs in a container that is omitted here, or on a host "
         "that is not enrolled (drover token create)";
}

bool CanConcern(const LeftOut& entry, const NodeGroup& group) {
  // A cluster that named all its nodes has none anywhere else.
  if (entry.may_run_node &&
      (group.cluster == nullptr || group.cluster->nodes.empty() || !group.absent.empty()))
    return true;
  return std::ranges::any_of(group.members, [&](const GroupMember& member) {
    const auto& [host, project] = entry.place;
    return project.empty() ? member.container->host == host : member.container->project == project;
  });
}

}  // namespace

std::vector<std::string> DiscoveryEnvironment() {
  std::vector<std::string> keys = rollout::WantedEnvironment();
  for (const char* key : {"cluster.name", "node.name", "network.host", "network.publish_host",
                          "http.host", "http.port", "discovery.type", "discovery.seed_hosts",
                          "DISABLE_SECURITY_PLUGIN", "plugins.security.disabled"}) {
    if (std::find(keys.begin(), keys.end(), key) == keys.end()) keys.emplace_back(key);
  }
  return keys;
}

Proposals Propose(const FleetSearch& search, const FoundNodes& found, const Survey& survey,
                  const std::string& focus) {
  const std::vector<NodeGroup> groups = GroupNodes(found.nodes, survey, search);
  const std::vector<std::string> names = NamesOf(groups);
  Proposals proposals;
  const auto focused = static_cast<size_t>(std::ranges::find(names, focus) - names.begin());
  for (size_t i = 0; i < groups.size(); ++i) {
    if (groups[i].members.empty()) continue;
    proposals.clusters.push_back(Draft(groups[i], search, survey, names[i]).Make());
    const bool told = std::none_of(groups[i].members.begin(), groups[i].members.end(),
                                   [](const GroupMember& member) { return member.unknown; });
    if (!told || (focused < groups.size() && i != focused)) continue;
    for (const auto* node : groups[i].absent) {
      proposals.clusters.back().absent_nodes.push_back(node->name);
      proposals.clusters.back().absent_addresses.push_back(PublishedAddress(*node));
      proposals.left_out.push_back(Absent(names[i], *node, found.complete));
    }
  }
  std::sort(proposals.clusters.begin(), proposals.clusters.end(),
            [](const auto& a, const auto& b) { return a.spec.name < b.spec.name; });
  for (const LeftOut& entry : found.left_out) {
    if (focused == groups.size() || CanConcern(entry, groups[focused]))
      proposals.left_out.push_back(entry.sentence);
  }
  return proposals;
}

}  // namespace drover::jobs
