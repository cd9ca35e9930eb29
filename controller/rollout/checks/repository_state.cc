#include "controller/rollout/checks/repository_state.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "common/base/quoting.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::rollout {
namespace {

// Where no file says another one.
constexpr char kUsualLocation[] = "/snap";

bool KeepsState(const NodeView& node) { return node.HoldsData() || node.ManagerEligible(); }

// As registered, else as the cluster file will have it registered.
const std::map<std::string, std::string>& SettingsOf(const RepositorySpec& spec,
                                                     const RepositoryView& registered) {
  return IsRegistered(registered) ? registered.settings : spec.settings;
}

std::string TypeOf(const CheckInput& in) {
  const std::string& type = in.world.repository.type;
  return type.empty() ? in.spec.snapshot.type : type;
}

std::string WithoutSlash(std::string path) {
  path.erase(0, std::min(path.find_first_not_of(' '), path.size()));
  while (path.size() > 1 && (path.back() == '/' || path.back() == ' ')) path.pop_back();
  return path;
}

std::string Setup(const CheckInput& in) { return "drover snapshot setup " + in.spec.name; }

// What makes every snapshot in the repository one that is no way back, wherever it lies. One that
// is read-only may be another cluster's, which writes to it: two that do destroy it.
std::optional<Finding> Unfit(const CheckInput& in, const std::string& name,
                             const std::string& type) {
  const auto& settings = SettingsOf(in.spec.snapshot, in.world.repository);
  const std::string another =
      "in the cluster file, set a repository that only this cluster writes to: " + Setup(in) +
      " prints the steps";
  if (type == "url" || IsTrue(settings, "readonly")) {
    return Block("repository " + name + " is " +
                     (type == "url" ? "of type url, which is read-only" : "registered read-only"),
                 another);
  }
  for (const char* shallow : {"remote_store_index_shallow_copy", "shallow_snapshot_v2"}) {
    if (!IsTrue(settings, shallow)) continue;
    return Block("repository " + name + " takes shallow snapshots (" + shallow +
                     "): they only reference the remote store, and are lost with it",
                 another);
  }
  return std::nullopt;
}

// Why the location is no safe place on this member; empty where it is.
std::string PlaceProblem(const Match& match, const std::string& location) {
  const MountView* mount = MountOf(*match.service->container, location);
  if (mount == nullptr) {
    return match.Name() + ": " + location + " is in the container's writable layer";
  }
  if (mount->anonymous || mount->type == "tmpfs") {
    return match.Name() + ": " + location + " is lost with the container";
  }
  return "";
}

// Those members on whose own data volume the location lies: whatever is mounted there, a folder
// below a node's data is no place for its backup.
std::vector<std::string> OnOwnData(const CheckInput& in, const std::string& location) {
  std::vector<std::string> names;
  for (const Match& match : in.matches) {
    if (match.service == nullptr || !match.service->container || match.node == nullptr) continue;
    const MountView* mount = MountOf(*match.service->container, location);
    const std::vector<std::string> paths = DataPaths(*match.node);
    const bool own = mount != nullptr && KeepsState(*match.node) &&
                     std::any_of(paths.begin(), paths.end(), [&](const std::string& path) {
                       return MountOf(*match.service->container, path) == mount;
                     });
    if (own) names.push_back(match.Name());
  }
  return names;
}

// What members lack for an fs repository: by their names, and a sentence for each place.
struct LocationGaps {
  std::vector<std::string> unset, elsewhere, places, in_the_files;
};

LocationGaps FindGaps(const CheckInput& in, const std::string& location) {
  const RepositoryView& repository = in.world.repository;
  const bool proven =
      repository.verified && NotVerifiedBy(in.world.cluster.nodes, repository).empty();
  LocationGaps gaps;
  for (const Match& match : in.matches) {
    if (match.service == nullptr || !match.service->container || match.node == nullptr) continue;
    if (!KeepsState(*match.node)) continue;
    const std::vector<std::string>& paths = match.node->repo_paths;
    const bool allowed = proven || Allows(paths, location);
    const std::string place = PlaceProblem(match, location);
    if (allowed && place.empty()) continue;
    const bool next_allowed = allowed || Allows({NextRepoPath(*match.service)}, location);
    const bool next_place = place.empty() || !NextMount(*match.service, location).empty();
    if (next_allowed && next_place) gaps.in_the_files.push_back(match.Name());
    if (!next_allowed) (paths.empty() ? gaps.unset : gaps.elsewhere).push_back(match.Name());
    if (!next_place) gaps.places.push_back(place);
  }
  return gaps;
}

std::string SharedFolder(const CheckInput& in) {
  std::set<std::string> hosts;
  for (const MemberSpec& member : in.spec.members) hosts.insert(member.host);
  return hosts.size() == 1 ? "a host directory" : "a directory shared by all hosts (such as NFS)";
}

RepositoryState JudgeFolder(const CheckInput& in, const std::string& name) {
  const std::string location =
      FolderInContainers(in.spec.snapshot, in.world.repository, in.world.cluster.nodes);
  const std::string wanted = location.empty() ? kUsualLocation : location;
  if (const auto own = OnOwnData(in, wanted); !own.empty()) {
    return {Block(Join(own) + ": " + wanted + " is on the node's own data volume",
                  "move repository " + name + " to " + SharedFolder(in) + ": " + Setup(in) +
                      " prints the lines for each file")};
  }
  const LocationGaps gaps = FindGaps(in, wanted);
  const std::string mount =
      gaps.places.empty() ? "" : " and, under volumes, " + SharedFolder(in) + " at " + wanted;
  const std::string then = ". " + Setup(in) + " prints the lines for each file; " +
                           RestartCommand(in.spec) + " applies them";
  if (!gaps.unset.empty()) {
    return {Block("path.repo is not set on " + Join(gaps.unset) +
                      ": OpenSearch requires it for a file system repository",
                  "add to their services in the Compose files, under environment, path.repo=" +
                      wanted + mount + then)};
  }
  if (!gaps.elsewhere.empty()) {
    return {Block("path.repo of " + Join(gaps.elsewhere) + " does not include " + wanted +
                      ", the location of repository " + name,
                  "add " + wanted + " to path.repo of their services in the Compose files" + mount +
                      ", or move the repository into path.repo" + then)};
  }
  if (!gaps.places.empty()) {
    return {Block(Join(gaps.places),
                  "mount " + SharedFolder(in) + " at " + wanted + " on every node" + then)};
  }
  if (!gaps.in_the_files.empty()) {
    return {Block("the Compose files of " + Join(gaps.in_the_files) +
                      " are configured for repository " + name +
                      ", but their containers have not been recreated yet",
                  "first run " + RestartCommand(in.spec) +
                      ": it applies the change and verifies the repository on every node"),
            true};
  }
  if (!SettingsOf(in.spec.snapshot, in.world.repository).contains("location")) {
    return {Block("repository " + name + " has no location in the cluster file",
                  "add location: " + wanted + " to snapshot in the cluster file, and apply it. " +
                      Setup(in) + " prints the remaining steps")};
  }
  return {};
}

// Object stores are spoken to by a plugin.
std::optional<Finding> LacksPlugin(const CheckInput& in, const std::string& type) {
  if (type != "s3" && type != "azure" && type != "gcs" && type != "hdfs") return std::nullopt;
  const std::string plugin = "repository-" + type;
  std::vector<std::string> without;
  for (const NodeView& node : in.world.cluster.nodes) {
    if (KeepsState(node) && node.plugins && !node.plugins->contains(plugin)) {
      without.push_back(node.name);
    }
  }
  if (without.empty()) return std::nullopt;
  return Block("the plugin " + plugin + " is not installed on " + Join(without),
               "use an image with the plugin, or a file system repository: " + Setup(in) +
                   " --type fs prints the steps");
}

Finding JudgeVerified(const CheckInput& in, const std::string& name, const std::string& type) {
  const RepositoryView& repository = in.world.repository;
  if (!repository.exists) {
    if (in.spec.snapshot.type.empty()) {
      return Block("GET _snapshot/" + UrlWord(name) + ": there is no such repository",
                   "add its type and settings under snapshot in the cluster file: " + Setup(in) +
                       " prints the lines");
    }
    return NotChecked("repository " + name + " (" + type +
                          ") is not registered yet; the rollout verifies it before it stops a node",
                      "to verify it now: drover snapshot verify " + in.spec.name);
  }
  if (!repository.verify_error.empty()) {
    return Block("repository " + name + " failed verification: " + repository.verify_error,
                 type == "s3"
                     ? "check the repository's bucket and base_path (no trailing /), the keys in "
                       "each node's keystore, and the client's endpoint and region"
                     : "make the repository reachable and writable from every node; to see how: "
                       "drover snapshot verify " +
                           in.spec.name);
  }
  const std::vector<std::string> missing = NotVerifiedBy(in.world.cluster.nodes, repository);
  if (repository.verified && !missing.empty()) {
    return Block("POST _snapshot/" + UrlWord(name) + "/_verify: not verified by " + Join(missing),
                 "make the repository reachable from every data and cluster-manager node");
  }
  if (!repository.verified) {
    return NotChecked("repository " + name + " (" + type + ") was not verified",
                      "to verify it now: drover snapshot verify " + in.spec.name);
  }
  return Pass("repository " + name + " (" + type + "), verified by " +
              std::to_string(repository.verified_node_ids.size()) + " of " +
              std::to_string(in.world.cluster.nodes.size()) + " nodes");
}

}  // namespace

bool IsRegistered(const RepositoryView& repository) {
  return repository.exists && !repository.settings.empty();
}

std::string FolderInContainers(const RepositorySpec& spec, const RepositoryView& registered,
                               const std::vector<NodeView>& nodes) {
  const auto& settings = SettingsOf(spec, registered);
  const auto found = settings.find("location");
  std::string location = found == settings.end() ? "" : found->second;
  if (!location.empty() && location.front() == '/') return location;
  for (const NodeView& node : nodes) {
    if (node.repo_paths.empty()) continue;
    const std::string& paths = node.repo_paths.front();
    return WithoutSlash(paths.substr(0, paths.find(','))) +
           (location.empty() ? "" : "/" + location);
  }
  return "";
}

bool Allows(const std::vector<std::string>& repo_paths, const std::string& location) {
  const std::string folder = WithoutSlash(location);
  for (const std::string& paths : repo_paths) {
    for (size_t at = 0; at < paths.size();) {
      const size_t end = std::min(paths.find(',', at), paths.size());
      const std::string path = WithoutSlash(paths.substr(at, end - at));
      at = end + 1;
      if (!path.empty() && Covers(path, folder)) return true;
    }
  }
  return false;
}

std::string NextRepoPath(const ServiceView& service) {
  for (const Difference& difference : service.differences) {
    const bool goes = difference.kind == DifferenceKind::kVariable &&
                      difference.name == "path.repo" && difference.next.empty();
    if (goes) return "";
  }
  const auto found = service.environment.find("path.repo");
  return found == service.environment.end() ? "" : found->second;
}

std::string NextMount(const ServiceView& service, const std::string& location) {
  for (const Difference& difference : service.differences) {
    const bool mount = difference.kind == DifferenceKind::kMount;
    if (mount && Covers(difference.name, location)) return difference.next;
  }
  return "";
}

RepositoryState JudgeRepository(const CheckInput& in) {
  const std::string& name = in.spec.snapshot.repository;
  if (name.empty()) {
    return {Block("the cluster file has no snapshot repository",
                  Setup(in) + " prints the steps to set one up")};
  }
  const std::string type = TypeOf(in);
  if (std::optional<Finding> unfit = Unfit(in, name, type)) return {std::move(*unfit)};
  if (type == "fs") {
    RepositoryState state = JudgeFolder(in, name);
    if (!state.Usable()) return state;
  }
  if (!IsRegistered(in.world.repository)) {
    if (std::optional<Finding> lacks = LacksPlugin(in, type)) return {std::move(*lacks)};
  }
  return {JudgeVerified(in, name, type)};
}

}  // namespace drover::rollout
