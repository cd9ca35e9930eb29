#include "controller/rollout/planning/snapshots/repository_setup.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>

#include "controller/model/restart_command.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/checks/repository_state.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::rollout {
namespace {

constexpr char kUsualName[] = "backups";
constexpr char kUsualFolder[] = "/snap";
constexpr char kPlugin[] = "repository-s3";
constexpr char kLetIn[] =
    "give the nodes access to the bucket: use an instance role, or set "
    "s3.client.default.access_key and s3.client.default.secret_key in a keystore that is mounted "
    "into each container (a keystore created inside a container is lost with it); for a store "
    "other than Amazon S3, also set s3.client.default.endpoint under environment";

std::vector<std::string> HostsOf(const ClusterSpec& spec) {
  std::set<std::string> hosts;
  for (const MemberSpec& member : spec.members) hosts.insert(member.host);
  return {hosts.begin(), hosts.end()};
}

// Of the members that hold data or may be elected; others need no repository.
std::vector<const Match*> Writers(const std::vector<Match>& matches) {
  std::vector<const Match*> writers;
  for (const Match& match : matches) {
    if (match.service == nullptr || !match.service->container) continue;
    const bool idle =
        match.node != nullptr && !match.node->HoldsData() && !match.node->ManagerEligible();
    if (!idle) writers.push_back(&match);
  }
  return writers;
}

bool HoldsDataIn(const Match& match, const std::string& folder) {
  const std::vector<std::string> paths =
      match.node == nullptr ? DataPaths(NodeView()) : DataPaths(*match.node);
  return std::any_of(paths.begin(), paths.end(), [&folder](const std::string& path) {
    return Covers(folder, path) || Covers(path, folder);
  });
}

// As a Compose file names it: volumes without their project.
std::string SourceOf(const Match& match, const MountView& mount) {
  if (mount.type != "volume") return mount.source;
  const std::string project = match.spec->project + "_";
  return mount.name.starts_with(project) ? mount.name.substr(project.size()) : mount.name;
}

// A folder of its own beside OpenSearch, the system and single files.
bool MayHoldSnapshots(const Match& match, const MountView& mount) {
  if (mount.anonymous || mount.type == "tmpfs") return false;
  for (const char* folder : {"/usr", "/etc", "/var", "/run", "/tmp", "/proc", "/sys", "/dev"}) {
    if (Covers(folder, mount.destination)) return false;
  }
  const std::string name = mount.destination.substr(mount.destination.rfind('/') + 1);
  return name.find('.') == std::string::npos && !HoldsDataIn(match, mount.destination);
}

// Where every writer has the same folder at the same place: one of a server, by its look. A plain
// volume is each host's own.
std::string SharedMount(const std::vector<const Match*>& writers, bool one_host) {
  if (writers.empty()) return "";
  for (const MountView& mount : writers.front()->service->container->mounts) {
    if (!one_host && mount.type != "bind" && mount.name.find("nfs") == std::string::npos) continue;
    const std::string source = SourceOf(*writers.front(), mount);
    const bool shared = std::all_of(writers.begin(), writers.end(), [&](const Match* match) {
      const auto& mounts = match->service->container->mounts;
      return std::any_of(mounts.begin(), mounts.end(), [&](const MountView& other) {
        return other.destination == mount.destination && SourceOf(*match, other) == source &&
               MayHoldSnapshots(*match, other);
      });
    });
    if (shared) return mount.destination;
  }
  return "";
}

// The file of the project in which a service most likely stands.
std::string ComposeFile(const ProjectView* project) {
  if (project == nullptr) return "";
  std::string best;
  for (const auto& [path, sha256] : project->file_sha256) {
    if (!path.ends_with(".yml") && !path.ends_with(".yaml")) continue;
    const bool override_file = path.find("override") != std::string::npos;
    if (best.empty() || (!override_file && best.find("override") != std::string::npos)) best = path;
  }
  return best.empty() ? project->working_dir + "/docker-compose.yml" : best;
}

// A file that gets its first repository gets what discover writes.
std::string UpgradeFolderKey(const ClusterSpec& spec) {
  const std::string name =
      spec.snapshot.repository.empty() ? "auto" : UpgradeFolderName(spec.snapshot);
  return name == "own" ? "" : ", upgrade_folder: " + name;
}

// Of the cluster file, as one line.
FileLines SnapshotLine(const ClusterSpec& spec, const std::string& suffix,
                       const std::string& settings) {
  const std::string& now = spec.snapshot.repository;
  return {"",
          "",
          "replacing any existing snapshot: line",
          {"snapshot: {repository: " + (now.empty() ? kUsualName : now) + suffix + ", " + settings +
           UpgradeFolderKey(spec) + "}"}};
}

// Folders: one shared by all hosts, or of the only host.
class FolderSetup {
 public:
  FolderSetup(const SetupRequest& request, const ClusterSpec& spec, const World& world,
              const std::vector<Match>& matches, RepositorySetup* out)
      : spec_(spec), world_(world), writers_(Writers(matches)), hosts_(HostsOf(spec)), out_(*out) {
    ChoosePlaces(request);
  }

  void Run() {
    bool file_edits = false;
    for (const Match* match : writers_) file_edits = AddMember(*match) || file_edits;
    const bool known = Known();
    SayFindings(file_edits);
    if (!known) AddClusterFile();
    AddSteps(file_edits, !known);
  }

 private:
  void ChoosePlaces(const SetupRequest& request) {
    const bool one_host = hosts_.size() == 1;
    std::vector<std::string> places = {
        FolderInContainers(spec_.snapshot, world_.repository, world_.cluster.nodes)};
    if (request.place.empty()) places.push_back(SharedMount(writers_, one_host));
    places.insert(places.end(), {kUsualFolder, "/snapshots", "/drover-snapshots"});
    location_ = *std::find_if(places.begin(), places.end() - 1, [&](const std::string& place) {
      return !place.empty() && Fits(place, request.place);
    });
    folder_ = request.place;
    for (const Match* match : writers_) {
      if (!folder_.empty()) break;
      const MountView* mount = Mounted(*match);
      const std::string next = NextMount(*match->service, location_);
      if (next.starts_with('/')) folder_ = next;
      if (mount != nullptr && folder_.empty()) folder_ = SourceOf(*match, *mount);
      found_ = !folder_.empty();
    }
    if (folder_.empty()) folder_ = (one_host ? "/srv/" : "/mnt/") + spec_.name + "-snapshots";
  }

  // Nothing else is there in any container; `folder` is what has to be, empty: anything.
  bool Fits(const std::string& place, const std::string& folder) const {
    return std::all_of(writers_.begin(), writers_.end(), [&](const Match* match) {
      const MountView* mount = MountOf(*match->service->container, place);
      return !HoldsDataIn(*match, place) &&
             (mount == nullptr || folder.empty() || SourceOf(*match, *mount) == folder);
    });
  }

  // What the container has at the location; null where that is lost with it.
  const MountView* Mounted(const Match& match) const {
    const MountView* mount = MountOf(*match.service->container, location_);
    return mount == nullptr || mount->anonymous || mount->type == "tmpfs" ? nullptr : mount;
  }

  // Whether its file needs a line.
  bool AddMember(const Match& match) {
    const std::vector<std::string> now =
        match.node == nullptr ? std::vector<std::string>() : match.node->repo_paths;
    const std::string next = NextRepoPath(*match.service);
    const std::string below = "services: " + match.spec->service + ": ";
    const std::string file = ComposeFile(match.project);
    const bool allowed = Allows(now, location_), comes = Allows({next}, location_);
    const bool brought = !NextMount(*match.service, location_).empty();
    const bool mounted = Mounted(match) != nullptr || brought;
    if (!allowed && !comes) {
      std::string paths;
      for (const std::string& path : now) paths += path + ",";
      out_.files.push_back(
          {match.spec->host, file, below + "environment:", {"- path.repo=" + paths + location_}});
      (paths.empty() ? unset_ : replaced_).push_back(match.Name());
    }
    if (!mounted) {
      out_.files.push_back(
          {match.spec->host, file, below + "volumes:", {"- " + folder_ + ":" + location_}});
      unmounted_.push_back(match.Name());
    }
    if ((!allowed && comes) || brought) {
      coming_.push_back(match.Name());
    }
    return !mounted || (!allowed && !comes);
  }

  // The cluster file has it as it has to be.
  bool Known() const {
    const RepositorySpec& now = spec_.snapshot;
    const auto& settings =
        IsRegistered(world_.repository) ? world_.repository.settings : now.settings;
    const std::string& type = IsRegistered(world_.repository) ? world_.repository.type : now.type;
    return !now.repository.empty() && type == "fs" && settings.contains("location") &&
           FolderInContainers(now, world_.repository, world_.cluster.nodes) == location_;
  }

  void SayFindings(bool file_edits) {
    auto& say = out_.findings;
    if (!unset_.empty()) say.push_back("path.repo is not set on " + Join(unset_));
    if (!replaced_.empty()) {
      say.push_back("path.repo of " + Join(replaced_) + " does not include " + location_);
    }
    if (!unmounted_.empty()) {
      say.push_back("no snapshot directory is mounted in " + Join(unmounted_));
    }
    if (!coming_.empty()) {
      say.push_back("the Compose files of " + Join(coming_) +
                    " have changes that are not applied to their containers yet");
    }
    if (!file_edits && coming_.empty()) {
      say.push_back("every container has path.repo and a directory at " + location_);
    }
    if (hosts_.size() == 1) {
      say.push_back("all nodes are on " + hosts_.front() + ": the local directory " + folder_ +
                    " is enough for an upgrade, but would be lost with the host. Copy it elsewhere "
                    "for disaster recovery");
    } else if (found_) {
      say.push_back(folder_ + " is assumed to be a directory that " + Join(hosts_) +
                    " share; repository verification will test this");
    } else {
      say.push_back(folder_ + " must be one directory that " + Join(hosts_) +
                    " share (such as NFS), not a local directory on each host");
    }
  }

  void AddClusterFile() {
    // What is registered under a name stays what it is.
    const std::string other = IsRegistered(world_.repository) ? "-fs" : "";
    out_.files.push_back(SnapshotLine(spec_, other, "type: fs, location: " + location_));
  }

  void AddSteps(bool file_edits, bool cluster_file) {
    auto& next = out_.next;
    if (!unmounted_.empty()) {
      if (hosts_.size() > 1) {
        next.push_back("mount the shared directory at " + folder_ + " on " + Join(hosts_));
      } else {
        next.push_back("mkdir -p " + folder_ + "   # on " + hosts_.front());
      }
      next.push_back(
          "chown 1000:1000 " + folder_ +
          "   # OpenSearch writes there as uid 1000; skip this if others use the directory");
    }
    if (file_edits) {
      next.push_back(
          "add the lines above to the Compose files, but do not restart anything yet; if "
          "environment uses the NAME: VALUE form, write path.repo: " +
          location_);
    }
    if (!replaced_.empty()) {
      next.push_back("remove the old path.repo of " + Join(replaced_) +
                     ": the new line includes its directories");
    }
    if (cluster_file) next.emplace_back("drover cluster apply FILE   # with the line above in it");
    const bool restart = file_edits || !coming_.empty();
    next.push_back(restart
                       ? RestartCommand(spec_) +
                             "   # applies the changes node by node, then verifies the repository"
                       : "drover snapshot verify " + spec_.name +
                             "   # registers the repository and verifies it on every node");
  }

  const ClusterSpec& spec_;
  const World& world_;
  const std::vector<const Match*> writers_;
  const std::vector<std::string> hosts_;
  RepositorySetup& out_;
  std::string location_, folder_;  // in the containers, on the hosts
  bool found_ = false;             // it is mounted already
  std::vector<std::string> unset_, unmounted_, coming_, replaced_;
};

// The ways on where the nodes cannot speak to an object store.
void SayWithoutPlugin(const ClusterSpec& spec, const std::string& bucket,
                      const std::vector<std::string>& without, RepositorySetup* out) {
  out->findings.push_back("the plugin " + std::string(kPlugin) + " is not installed on " +
                          Join(without) + "; the official image does not have it");
  out->next = {
      "build and push an image of the running version, with this line after FROM in its "
      "Dockerfile: RUN bin/opensearch-plugin install --batch " +
          std::string(kPlugin),
      "in a container of that image, run bin/opensearch-keystore add s3.client.default.access_key "
      "and the same for secret_key; copy config/opensearch.keystore out and mount it in every node",
      RestartCommand(spec) + " --image REF   # same version, so it needs no snapshot",
      "drover snapshot setup " + spec.name + " --type s3" +
          (bucket.empty() ? "" : " --place " + ShellWord(bucket)) +
          "   # prints the remaining steps",
      "or: drover snapshot setup " + spec.name + " --type fs   # needs no plugin"};
}

void SetUpBucket(const SetupRequest& request, const ClusterSpec& spec, const World& world,
                 RepositorySetup* out) {
  std::vector<std::string> without;
  for (const NodeView& node : world.cluster.nodes) {
    const bool writes = node.HoldsData() || node.ManagerEligible();
    if (writes && node.plugins && !node.plugins->contains(kPlugin)) without.push_back(node.name);
  }
  if (!without.empty()) return SayWithoutPlugin(spec, request.place, without, out);
  out->findings = {
      "every node has the plugin " + std::string(kPlugin),
      "write access to the bucket has not been checked; repository verification will test it"};
  const std::string bucket = request.place.empty() ? spec.name + "-snapshots" : request.place;
  const std::string other = IsRegistered(world.repository) ? "-s3" : "";
  out->files.push_back(
      SnapshotLine(spec, other, "type: s3, bucket: " + bucket + ", base_path: " + spec.name));
  out->next = {"create the bucket " + bucket + " if it does not exist", kLetIn,
               "drover cluster apply FILE   # with the line above in it",
               RestartCommand(spec) + "   # if you changed Compose files or keystores",
               "drover snapshot verify " + spec.name +
                   "   # registers the repository and verifies it on every node"};
}

std::string Verified(const RepositoryView& repository, const std::vector<NodeView>& nodes) {
  const size_t verified = repository.verified_node_ids.size();
  return "repository " + repository.name + " (" + repository.type +
         ") is registered and verified by " + std::to_string(verified) + " of " +
         std::to_string(verified + NotVerifiedBy(nodes, repository).size()) + " nodes";
}

bool Works(const RepositoryView& repository, const std::vector<NodeView>& nodes) {
  return repository.exists && repository.verified && repository.verify_error.empty() &&
         NotVerifiedBy(nodes, repository).empty();
}

// One that the cluster knows and its file does not name.
bool UseAnother(const ClusterSpec& spec, const World& world, const std::vector<Match>& matches,
                const std::vector<RepositoryView>& others, RepositorySetup* out) {
  for (const RepositoryView& other : others) {
    if (!Works(other, world.cluster.nodes)) continue;
    ClusterSpec with = spec;
    with.snapshot = {other.name, "", {}};
    World seen = world;
    seen.repository = other;
    if (!JudgeRepository({{}, with, seen, matches}).Usable()) continue;
    out->findings.push_back(Verified(other, world.cluster.nodes) +
                            "; it is not set in the cluster file");
    out->files.push_back({"",
                          "",
                          "replacing any existing snapshot: line",
                          {"snapshot: {repository: " + other.name + UpgradeFolderKey(spec) + "}"}});
    out->next = {"drover cluster apply FILE   # with the line above in it",
                 "drover cluster check " + spec.name + " --to VERSION"};
    return true;
  }
  return false;
}

Status CheckSetup(const SetupRequest& request) {
  if (!request.type.empty() && request.type != "fs" && request.type != "s3") {
    return InvalidArgument("--type " + request.type + ": expected fs or s3");
  }
  const std::string& place = request.place;
  if (place.empty()) return OkStatus();
  const bool folder = place.front() == '/' && place.size() > 1 &&
                      place.find_first_of(": \t\n'\"#,{}") == std::string::npos;
  const bool bucket =
      place.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string::npos;
  if (request.type == "s3" ? bucket : folder) return OkStatus();
  return InvalidArgument("--place '" + place + "': expected " +
                         (request.type == "s3"
                              ? "the name of a bucket (lower case letters, digits, '.' and '-')"
                              : "a directory on the hosts, such as /mnt/snapshots"));
}

}  // namespace

StatusOr<RepositorySetup> PlanRepository(const SetupRequest& request, const ClusterSpec& spec,
                                         const World& world,
                                         const std::vector<RepositoryView>& others) {
  DROVER_RETURN_IF_ERROR(CheckSetup(request));
  RepositorySetup out;
  const bool open = request.type.empty() && request.place.empty();
  const std::vector<Match> matches = MatchMembers(spec, world);
  const RepositoryState state = JudgeRepository({{}, spec, world, matches});
  if (open && state.Usable() && Works(world.repository, world.cluster.nodes)) {
    out.findings.push_back(Verified(world.repository, world.cluster.nodes));
    out.next = {"drover snapshot create " + spec.name};
    out.ready = true;
    return out;
  }
  if (open && UseAnother(spec, world, matches, others, &out)) return out;
  // Why what is there does not do.
  if (IsRegistered(world.repository) && !state.Usable()) {
    out.findings.push_back(state.finding.evidence);
  }
  const std::string type = !request.type.empty()                                 ? request.type
                           : spec.snapshot.type == "s3" && request.place.empty() ? "s3"
                                                                                 : "fs";
  if (type == "s3") {
    SetUpBucket(request, spec, world, &out);
  } else {
    FolderSetup(request, spec, world, matches, &out).Run();
  }
  return out;
}

}  // namespace drover::rollout
