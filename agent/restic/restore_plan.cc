#include "agent/restic/restore_plan.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <set>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/operations/saved_project.h"
#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/container_place.h"
#include "agent/compose/project/discovery.h"
#include "agent/local/node_services.h"
#include "agent/policy/policy_file.h"
#include "agent/volumes/node_metadata.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent::restic {
namespace {

using nlohmann::json;

bool HasSameContents(const fs::path& from, const fs::path& to) {
  if (fs::is_symlink(from))
    return fs::is_symlink(to) && fs::read_symlink(from) == fs::read_symlink(to);
  if (fs::is_directory(from)) return fs::is_directory(to);
  if (!IsFile(to)) return false;
  std::ifstream one(from), other(to);
  using Bytes = std::istreambuf_iterator<char>;
  return std::equal(Bytes(one), Bytes(), Bytes(other), Bytes());
}

// Inserts `prefix` wherever `text` has this absolute path.
std::string WithPathPrefix(std::string text, const std::string& path, const std::string& prefix) {
  for (size_t at = 0; (at = text.find(path, at)) != std::string::npos; at += path.size()) {
    if (at > 0 && std::string_view(" \t\"'[,=:").find(text[at - 1]) == std::string::npos) continue;
    text.insert(at, prefix);
    at += prefix.size();
  }
  return text;
}

class RestorePlanner {
 public:
  RestorePlanner(const Task& task, SavedProject saved, RestorePlan& plan)
      : task_(task),
        saved_(std::move(saved)),
        plan_(plan),
        directory_(task.request.at("directory")),
        preview_(task.scratch + "/preview") {}

  Status PlaceProject() {
    fs::create_directories(preview_ + directory_);
    for (auto [path, text] : saved_.texts) {
      const std::string target = Moved(path);
      AddFiles(task_.scratch + "/files" + path, target, plan_.keeps_files, plan_.files);
      if (plan_.keeps_files) text = ReadFile(target).value_or(text);
      for (const auto& [other, unused] : saved_.texts) text = WithPathPrefix(text, other, preview_);
      fs::create_directories(fs::path(preview_ + target).parent_path());
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(preview_ + target, text, 0600));
    }
    plan_.place = PlaceBelow("");
    // The owner's next `up -d` has to find the same volumes.
    if (saved_.has_default_name)
      plan_.place.name = DefaultPlace(preview_ + directory_, InheritedEnvironment()).name;
    DROVER_ASSIGN_OR_RETURN(containers_, task_.engine->ListContainers({}));
    std::map<std::string, std::string> here;  // project → the version of its Compose
    for (const ContainerSummary& one : containers_) {
      if (IsHere(one) && saved_.mounts.contains(Label(one.labels, kServiceLabel)))
        here.emplace(Label(one.labels, kProjectLabel), Label(one.labels, kVersionLabel));
    }
    if (here.size() == 1 && saved_.has_default_name) plan_.place.name = here.begin()->first;
    plan_.place.made_by = here[plan_.place.name];
    return OkStatus();
  }

  Status Resolve(Compose& compose) {
    ProjectPlace place = PlaceBelow(preview_);
    place.name = plan_.place.name;
    if (!place.started_in.empty()) fs::create_directories(place.started_in);
    DROVER_ASSIGN_OR_RETURN(const ProjectFiles files,
                            LoadProjectFiles(place, InheritedEnvironment()));
    const std::set<std::string> profiles = ProfilesInUse(files, place.services);
    RunOptions options;
    options.capture_limit = size_t{16} << 20;
    DROVER_ASSIGN_OR_RETURN(
        std::string text,
        OutputOf(compose.Config(place, {profiles.begin(), profiles.end()}, options),
                 "Compose cannot read the project"));
    for (size_t at = 0; (at = text.find(preview_, at)) != std::string::npos;)
      text.erase(at, preview_.size());
    DROVER_ASSIGN_OR_RETURN(plan_.config, ParseComposeConfig(text, place.name));
    return OkStatus();
  }

  Status AddNodes(const json& nodes) {
    for (const auto& [service, node] : nodes.items()) {
      if (node.contains("node_id")) node_ids_.insert(node.at("node_id").get<std::string>());
      const std::string path = node.at("data_path");
      const ContainerMount* mount = MountAt(plan_.config.services[service].mounts, path);
      // Without one, the image declares the volume.
      plan_.nodes.push_back({service, path, node.at("bytes"), node.at("image"), node.at("image_id"),
                             node.at("digests"),
                             mount == nullptr ? ContainerMount{"volume", "", "", path} : *mount});
      if (plan_.config.services[service].image.empty())
        return FailedPrecondition("the Compose files have no service " + service +
                                  "; omit --keep-files");
      ContainerMount& data = plan_.nodes.back().mount;
      if (const auto volume = plan_.config.volumes.find(data.name);
          volume != plan_.config.volumes.end() && volume->second.options["device"].starts_with('/'))
        data.source = volume->second.options["device"];
      if (!data.source.empty()) data.source = fs::weakly_canonical(data.source);
    }
    return OkStatus();
  }

  Status AddMounts(const json& saved) {
    for (const auto& [service, sources] : saved.items()) {
      for (const ContainerMount& mount : AllMounts(plan_.config.services[service])) {
        if (!sources.contains(mount.destination)) continue;
        const fs::path from = task_.scratch + "/files" + CleanPath(sources.at(mount.destination));
        const StatusOr<std::string> to = FolderOfMount(task_.engine, {}, mount);
        if (to.status().code() == StatusCode::kNotFound) {
          plan_.new_volumes[mount.name] = from;
          continue;
        }
        DROVER_RETURN_IF_ERROR(to.status());
        AddFiles(from, *to, plan_.keeps_files, plan_.files);
      }
    }
    return OkStatus();
  }

  [[nodiscard]] Status CheckContainers() const {
    for (const ContainerSummary& one : containers_) {
      const bool is_ours = Label(one.labels, kProjectLabel) == plan_.place.name;
      if (is_ours && !IsHere(one)) {
        return FailedPrecondition("this host already has a project " + plan_.place.name + ", in " +
                                  Label(one.labels, kWorkingDirLabel) +
                                  ". To replace its data, restore in that directory");
      }
      DROVER_RETURN_IF_ERROR(is_ours ? CheckNoLaterNode(one) : CheckSharesNoData(one));
    }
    return OkStatus();
  }

  [[nodiscard]] Status CheckPolicy() const {
    if (task_.policy.empty()) return OkStatus();
    const auto policy = PolicyFile(task_.policy).Current();
    Status allowed = policy->AllowsPath(directory_);
    for (const char* verb : {"PullImage", "StopService", "RestoreVolume", "UpService"})
      allowed.Update(policy->AllowsVerb(verb));
    if (!plan_.files.empty()) allowed.Update(policy->AllowsVerb("SetImage"));
    for (const RestoredNode& node : plan_.nodes) allowed.Update(policy->AllowsImage(node.image));
    return allowed;
  }

 private:
  // A file moves with the project, unless the project names it by an absolute path.
  [[nodiscard]] std::string Moved(const std::string& path) const {
    const std::string relative = fs::path(path).lexically_relative(saved_.place.working_dir);
    bool moves = !relative.starts_with("..");
    for (const auto& [file, text] : saved_.texts) {
      if (std::ranges::count(saved_.place.files, path) == 0 &&
          WithPathPrefix(text, path, " ") != text)
        return path;
      moves = moves || text.find(relative) != std::string::npos;
    }
    return moves ? CleanPath(directory_ + "/" + relative) : path;
  }

  [[nodiscard]] ProjectPlace PlaceBelow(const std::string& root) const {
    ProjectPlace place = saved_.place;
    if (!place.started_in.empty())
      place.started_in =
          root +
          CleanPath(directory_ / fs::path(place.started_in).lexically_relative(place.working_dir));
    place.working_dir = root + directory_;
    for (auto* list : {&place.files, &place.env_files}) {
      for (std::string& file : *list) file = root + Moved(CleanPath(file));
    }
    return place;
  }

  [[nodiscard]] bool IsHere(const ContainerSummary& container) const {
    const std::string directory = Label(container.labels, kWorkingDirLabel);
    return !directory.empty() && fs::weakly_canonical(directory) == directory_;
  }

  // It would impose its newer cluster state on the restored nodes.
  [[nodiscard]] Status CheckNoLaterNode(const ContainerSummary& container) const {
    const std::string service = Label(container.labels, kServiceLabel);
    if (std::ranges::count(plan_.nodes, service, &RestoredNode::service) > 0) return OkStatus();
    const auto files = LoadProjectFiles(PlaceOfContainer(container), InheritedEnvironment());
    const auto cluster = files.ok() ? ClusterOfService(*files, service) : std::nullopt;
    if (!cluster || cluster != ClusterOfService(*files, plan_.nodes.front().service))
      return OkStatus();
    return FailedPrecondition("the node " + service +
                              " is not in the backup. Stop and remove its container " +
                              container.name + " first, and keep its volume");
  }

  [[nodiscard]] Status CheckSharesNoData(const ContainerSummary& container) const {
    const StatusOr<ContainerDetail> detail = task_.engine->InspectContainer(container.id);
    if (detail.status().code() == StatusCode::kNotFound) return OkStatus();
    DROVER_RETURN_IF_ERROR(detail.status());
    for (const ContainerMount& mount : detail->mounts) {
      const std::string directory = FolderOfMount(task_.engine, *detail, mount).value_or("");
      for (const RestoredNode& node : plan_.nodes) {
        std::error_code ignored;
        const bool is_same = (!mount.name.empty() && mount.name == node.mount.name) ||
                             fs::equivalent(directory, node.mount.source, ignored);
        if (is_same && mount.writable)
          return FailedPrecondition(
              "the data of " + node.service + " would replace " + directory +
              ", which the container " + container.name +
              " of another project uses. Restore in that project's directory, or on another host");
      }
      // Two nodes with one ID and one cluster UUID would count as one cluster.
      if (directory.empty() || node_ids_.empty() || !IsServiceContainer(container.labels)) continue;
      if (const auto other = ReadNodeMetadata(directory).node;
          other && node_ids_.contains(other->name))
        return FailedPrecondition("this host already has the backup's cluster, in " +
                                  Label(container.labels, kWorkingDirLabel) +
                                  ". Restore there, or on another host; or first remove its "
                                  "containers with docker compose down, which keeps the volumes");
    }
    return OkStatus();
  }

  const Task& task_;
  const SavedProject saved_;
  RestorePlan& plan_;
  const std::string directory_, preview_;
  std::vector<ContainerSummary> containers_;
  std::set<std::string> node_ids_;
};

}  // namespace

void AddFiles(const fs::path& from, const fs::path& to, bool keeps_files, RestoredFiles& files) {
  // The plan shows where a link leads.
  const fs::path target = fs::is_symlink(from) ? to : fs::weakly_canonical(CleanPath(to));
  const bool exists = fs::exists(fs::symlink_status(target));
  if (!exists || (!keeps_files && !HasSameContents(from, target))) files[target] = {from, exists};
  if (!fs::is_directory(fs::symlink_status(from))) return;
  for (const auto& entry : fs::directory_iterator(from))
    AddFiles(entry, target / entry.path().filename(), keeps_files, files);
}

StatusOr<ContainerDetail> ContainerOfService(Engine& engine, const std::string& project,
                                             const std::string& service) {
  DROVER_ASSIGN_OR_RETURN(const auto all, engine.ListContainers({kProjectLabel + ("=" + project),
                                                                 kServiceLabel + ("=" + service)}));
  const auto found = std::ranges::find_if(all, IsServiceContainer, &ContainerSummary::labels);
  if (found == all.end()) return NotFound("the service " + service + " has no container");
  return engine.InspectContainer(found->id);
}

StatusOr<std::string> OutputOf(const StatusOr<CommandResult>& result, const std::string& what) {
  if (!result.ok()) return Annotate(result.status(), what);
  if (result->ok()) return result->out;
  return FailedPrecondition(what + ": " + Trimmed(result->err));
}

Status PlanRestore(const Task& task, const json& about, Compose& compose, RestorePlan& plan) {
  if (about.at("format") != 1)
    return FailedPrecondition("a newer Drover has made this backup; install that version");
  DROVER_ASSIGN_OR_RETURN(SavedProject saved, LoadSavedProject(task.scratch));
  RestorePlanner planner(task, std::move(saved), plan);
  DROVER_RETURN_IF_ERROR(planner.PlaceProject());
  DROVER_RETURN_IF_ERROR(planner.Resolve(compose));
  DROVER_RETURN_IF_ERROR(planner.AddNodes(about.at("nodes")));
  DROVER_RETURN_IF_ERROR(planner.AddMounts(about.at("mounts")));
  DROVER_RETURN_IF_ERROR(planner.CheckContainers());
  return planner.CheckPolicy();
}

}  // namespace drover::agent::restic
