#include "agent/compose/move/move_plan.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/settle.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/editing/shared_place.h"
#include "agent/compose/inspection/node_facts.h"
#include "agent/compose/inspection/node_runs.h"
#include "agent/compose/inspection/unused_volumes.h"
#include "agent/compose/move/staged_copy.h"
#include "agent/docker/image_store.h"
#include "agent/volumes/node_metadata.h"
#include "agent/volumes/tree.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"

namespace drover::agent {
namespace {

constexpr Millis kMoveConfigTimeout{60'000};
// A node needs some space to start.
constexpr uint64_t kFreeAfterMove = uint64_t{32} << 20;
constexpr size_t kMoveIdLength = 12;
constexpr int kFirstSignalExitCode = 128;

std::string WholeMebibytes(uint64_t bytes) {
  return std::to_string((bytes + (1 << 20) - 1) >> 20) + " MiB";
}

std::string NameOfMount(const ContainerMount& mount) {
  return mount.type == "volume" ? "the volume " + mount.name : mount.source;
}

// Empty if the writable layer holds no node's data.
StatusOr<std::string> DataPathInLayer(Engine* engine, const ContainerDetail& container) {
  const std::string state = "/nodes/0/_state";
  DROVER_ASSIGN_OR_RETURN(const auto changes, engine->ListChanges(container.id));
  std::vector<std::string> paths;
  for (const auto& [path, change] : changes) {
    if (path.ends_with(state) && change != FileChange::kDeleted)
      paths.push_back(path.substr(0, path.size() - state.size()));
  }
  if (paths.size() <= 1) return Joined(paths, "");
  return FailedPrecondition("the container " + container.name + " has data in " +
                            ListInWords(paths) +
                            ", and Drover moves only one directory. Stop it, copy them out with "
                            "docker cp -a, and mount the copies");
}

class NodePlanner {
 public:
  NodePlanner(const MoveParts& parts, NodeMove* node)
      : parts_(parts), engine_(parts.engine), node_(*node), service_(node->request.service) {}

  Status Plan(const HostScan& scan) {
    DROVER_RETURN_IF_ERROR(ReadService(scan));
    const ResolvedService& service = config_->services.at(service_);
    const ContainerDetail container =
        node_.container.value_or(ConfiguredContainer(service_, service));
    path_ = DataPathOf(engine_, {service_, service, node_.files, container});
    const std::string directory = FolderAt(engine_, container, path_, false).value_or("");
    const bool is_mounted = !directory.empty() && HasNodeData(directory);
    std::string in_layer;
    if (node_.container && !is_mounted) {
      DROVER_ASSIGN_OR_RETURN(in_layer, DataPathInLayer(engine_, container));
      if (!in_layer.empty()) path_ = in_layer;
    }
    if (!node_.request.volume.empty()) {
      DROVER_RETURN_IF_ERROR(MountUnused());
      if (in_layer.empty()) return OkStatus();
      // What the node has stored meanwhile would be deleted with its container.
      node_.copy = CopyToNewVolume(FreeKey(service_ + "-replaced"));
    } else if (!in_layer.empty() ||
               (is_mounted && IsAnonymousVolume(*MountAt(container.mounts, path_)))) {
      DROVER_RETURN_IF_ERROR(MountCopy());
      DROVER_RETURN_IF_ERROR(KeepImage(container, !in_layer.empty()));
    } else {
      return FailedPrecondition(
          service_ +
          " has no data in its container or on an anonymous volume, so there is nothing to move");
    }
    if (is_mounted) {
      node_.copy->bytes = LookAtTree(directory).value_or(TreeLook()).bytes;
    } else {
      DROVER_ASSIGN_OR_RETURN(node_.copy->bytes, parts_.volumes->WritableLayerBytes(container.id));
    }
    return OkStatus();
  }

 private:
  Status ReadService(const HostScan& scan) {
    const std::string& project = node_.request.project;
    DROVER_ASSIGN_OR_RETURN(node_.place, ProjectCatalog::Find(scan, project, service_));
    DROVER_ASSIGN_OR_RETURN(node_.files, parts_.catalog->Open(node_.place));
    parts_.catalog->AddShell(scan, {service_}, &node_.files, &node_.place);
    RunOptions options;
    options.deadline = Within(kMoveConfigTimeout).deadline;
    DROVER_ASSIGN_OR_RETURN(config_, parts_.catalog->Resolve(node_.place, node_.files, options));
    if (!config_->services.contains(service_))
      return NotFound("project " + project + " has no service " + service_);
    if (scan.CountOf(project, service_) > 1)
      return FailedPrecondition(
          service_ +
          " has several containers, which cannot share a volume; define a service for each node");
    if (const ContainerSummary* found = scan.ContainerOf(project, service_)) {
      DROVER_ASSIGN_OR_RETURN(node_.container, engine_->InspectContainer(found->id));
    }
    DROVER_RETURN_IF_ERROR(RefuseHostProgram(*config_, service_));
    return parts_.policy->AllowsImage(config_->services.at(service_).image);
  }

  // The named volume or the bind mount that the files have at the data path; null if none.
  [[nodiscard]] const ContainerMount* Configured() const {
    const ContainerMount* mount = MountAt(config_->services.at(service_).mounts, path_);
    const bool is_named = mount != nullptr && (mount->type == "bind" || !mount->name.empty());
    return is_named && mount->destination == path_ ? mount : nullptr;
  }

  [[nodiscard]] std::string VolumeOf(const std::string& key) const {
    return node_.place.name + "_" + key;
  }

  [[nodiscard]] bool IsMissing(const std::string& volume) const {
    return engine_->InspectVolume(volume).status().code() == StatusCode::kNotFound;
  }

  [[nodiscard]] std::string FreeKey(const std::string& stem, bool gets_copy = true) const {
    const auto is_taken = [&](const std::string& key) {
      if (DeclaresVolume(node_.files, key) || config_->volumes.contains(VolumeOf(key))) return true;
      if (!gets_copy || !engine_->InspectVolume(VolumeOf(key)).ok()) return false;
      const StatusOr<std::string> directory = DirectoryOfVolume(engine_, VolumeOf(key));
      return !directory.ok() || !StagedCopy(*directory, *node_.container).IsFree();
    };
    std::string key = stem;
    for (int i = 2; is_taken(key); ++i) key = stem + "-" + std::to_string(i);
    return key;
  }

  [[nodiscard]] DataCopy CopyToNewVolume(const std::string& key) const {
    DataCopy copy{{"volume", VolumeOf(key), "", path_}};
    if (IsMissing(copy.to.name)) copy.missing_volume = {copy.to.name, "local", {}};
    return copy;
  }

  Status KeepImage(const ContainerDetail& container, bool has_data_in_layer) {
    // It may have failed because another version has written the volume.
    const bool has_failed = container.exit_code > 0 && container.exit_code < kFirstSignalExitCode;
    if (!has_data_in_layer && (has_failed || !Ran(container))) return OkStatus();
    Status found = engine_->InspectImage(LocalImageId(engine_, container)).status();
    node_.keeps_image = found.ok();
    if (found.ok()) return parts_.policy->AllowsImage(container.image);
    if (found.code() != StatusCode::kNotFound) return found;
    if (container.state != "running") return OkStatus();
    return FailedPrecondition(
        "the Engine no longer has the image that " + container.name +
        " runs, so Drover cannot start it again; nothing was changed. Make " +
        config_->services.at(service_).image +
        " an image of the version that runs, stop the container with docker stop, and then use "
        "drover repair with --move-data");
  }

  Status MountUnused() {
    const std::string& volume = node_.request.volume;
    DROVER_ASSIGN_OR_RETURN(const auto unused, engine_->ListUnusedVolumes());
    if (std::ranges::count(unused, volume) == 0)
      return FailedPrecondition("the volume " + volume +
                                " does not exist, or a container mounts it");
    DROVER_ASSIGN_OR_RETURN(const std::string directory, DirectoryOfVolume(engine_, volume));
    if (!HasNodeData(directory))
      return FailedPrecondition("the volume " + volume + " holds no OpenSearch data");
    node_.mount = {"volume", volume, "", path_};
    if (Configured() == nullptr || Configured()->name != volume)
      node_.edit = {service_, path_, FreeKey(service_ + "-data", /*gets_copy=*/false), volume};
    return OkStatus();
  }

  Status MountCopy() {
    if (Configured() == nullptr) {
      node_.edit = {service_, path_, FreeKey(service_ + "-data")};
      node_.copy = CopyToNewVolume(node_.edit->key);
      node_.mount = node_.copy->to;
      return OkStatus();
    }
    node_.mount = *Configured();
    node_.copy = {node_.mount};
    const std::string what = "the Compose file mounts " + NameOfMount(node_.mount) + " at " + path_;
    if (!node_.mount.writable) return FailedPrecondition(what + " read-only; make it writable");
    if (const std::string& name = node_.mount.name;
        node_.mount.type == "volume" && IsMissing(name)) {
      if (!config_->volumes.contains(name))
        return FailedPrecondition(what + ", which is external; create it: docker volume create " +
                                  ShellWord(name));
      node_.copy->missing_volume = config_->volumes.at(name);
      return OkStatus();
    }
    DROVER_ASSIGN_OR_RETURN(const auto directory,
                            FolderOfMount(engine_, *node_.container, node_.mount));
    if (StagedCopy(directory, *node_.container).IsFree()) return OkStatus();
    return FailedPrecondition(what +
                              ", which is not empty. Drover overwrites nothing: mount an empty one "
                              "there, or remove that line");
  }

  const MoveParts& parts_;
  Engine* const engine_;
  NodeMove& node_;
  const std::string service_;
  std::shared_ptr<const ResolvedConfig> config_;
  std::string path_;
};

Status CheckMoveSpace(Engine* engine, const std::vector<NodeMove>& nodes) {
  DROVER_ASSIGN_OR_RETURN(const EngineInfo info, engine->Info());
  std::map<dev_t, uint64_t> needed;
  for (const NodeMove& node : nodes) {
    if (!node.copy) continue;
    std::filesystem::path directory =
        FolderOfMount(engine, *node.container, node.copy->to).value_or(info.root_dir + "/volumes");
    if (StagedCopy(directory, *node.container).IsCurrent()) continue;
    // What an interrupted copy has left is removed first.
    const uint64_t left = LookAtTree(directory / kMoveStaging).value_or(TreeLook()).bytes;
    struct stat disk {};
    while (::stat(directory.c_str(), &disk) != 0 && directory.has_relative_path())
      directory = directory.parent_path();
    needed[disk.st_dev] += node.copy->bytes - std::min(left, node.copy->bytes);
    const uint64_t bytes = needed[disk.st_dev] + kFreeAfterMove;
    if (const uint64_t free = UsableBytes(directory).value_or(bytes); free < bytes) {
      return FailedPrecondition(
          "the copy needs " + WholeMebibytes(bytes) + " in " + directory.string() + ", which has " +
          WholeMebibytes(free) +
          " free. Free some space, or mount an empty directory of another disk at " +
          node.mount.destination + " in the Compose file, without running Compose");
    }
  }
  return OkStatus();
}

Status PlanMountEdits(const Policy& policy, MovePlan* plan) {
  std::map<std::string, std::vector<WantedMount>> by_file;
  for (const NodeMove& node : plan->nodes) {
    if (!node.edit) continue;
    for (const std::string& heir : HeirsOfMount(node.files, *node.edit)) {
      if (std::ranges::none_of(
              plan->nodes, [&heir](const NodeMove& one) { return one.request.service == heir; }))
        return FailedPrecondition(heir + " extends " + node.edit->service +
                                  ", and would get the same volume");
    }
    DROVER_ASSIGN_OR_RETURN(const ProjectFile file,
                            FileForMount(node.files, node.edit->service, node.edit->target));
    by_file[file.real_path].push_back(*node.edit);
    plan->files[file.real_path].before = file.text;
  }
  for (auto& [path, change] : plan->files) {
    // A policy without it allows no edit.
    DROVER_RETURN_IF_ERROR(policy.AllowsVerb("SetImage"));
    DROVER_RETURN_IF_ERROR(policy.AllowsPath(path));
    DROVER_RETURN_IF_ERROR(MayReplace(path));
    const StatusOr<std::string> text = WithMounts(change.before, by_file[path]);
    if (!text.ok()) return Annotate(text.status(), path);
    change.after = *text;
  }
  return OkStatus();
}

}  // namespace

std::vector<std::string> MovePlan::Steps() const {
  std::vector<std::string> steps;
  for (const NodeMove& node : nodes) {
    std::string text = node.request.service + ": ";
    if (node.copy) {
      text += "copy " + node.mount.destination + " (" + WholeMebibytes(node.copy->bytes) + ") to " +
              NameOfMount(node.copy->to) + ", verify the copy, and only then ";
    }
    text += node.container ? "recreate the container" : "create a container";
    if (node.keeps_image) text += " with the same image";
    if (!node.request.volume.empty()) {
      text += " on " + NameOfMount(node.mount);
      if (node.container && MountAt(node.container->mounts, node.mount.destination) != nullptr)
        text += "; its present data stays in " +
                PlaceOf(node.container->mounts, node.mount.destination);
    } else if (!node.edit) {
      text +=
          ". The Compose file has that mount already, so do not run docker compose up before the "
          "move has finished";
    }
    steps.push_back(text);
  }
  return steps;
}

std::vector<std::string> MovePlan::Diff() const {
  std::vector<std::string> lines;
  for (const auto& [path, change] : files)
    std::ranges::copy(DiffLines(path, change.before, change.after), std::back_inserter(lines));
  return lines;
}

std::string MovePlan::Id() const {
  std::vector<std::string> facts = Diff();
  for (const NodeMove& node : nodes)
    facts.insert(facts.end(), {node.files.Fingerprint(), node.container ? node.container->id : "",
                               NameOfMount(node.mount), node.keeps_image ? "same image" : ""});
  return crypto::Sha256Hex(Joined(facts, "\n")).substr(0, kMoveIdLength);
}

StatusOr<MovePlan> PlanMove(const MoveParts& parts, const std::vector<MoveRequest>& requests) {
  for (const char* operation : {"StopService", "CopyVolume", "UpService"})
    DROVER_RETURN_IF_ERROR(parts.policy->AllowsVerb(operation));
  const HostScan scan = parts.catalog->Scan();
  DROVER_RETURN_IF_ERROR(scan.engine);
  MovePlan plan;
  std::set<std::string> seen;
  for (const MoveRequest& request : requests) {
    if (!seen.insert(request.project + "/" + request.service).second)
      return InvalidArgument(request.service + " is named twice");
    NodeMove& node = plan.nodes.emplace_back();
    node.request = request;
    DROVER_RETURN_IF_ERROR(NodePlanner(parts, &node).Plan(scan));
    if (!seen.insert(NameOfMount(node.mount)).second)
      return FailedPrecondition("two nodes would share " + NameOfMount(node.mount) +
                                "; give each its own");
  }
  DROVER_RETURN_IF_ERROR(CheckMoveSpace(parts.engine, plan.nodes));
  if (const Status edits = PlanMountEdits(*parts.policy, &plan); !edits.ok()) {
    return FailedPrecondition(Message(edits) +
                              ". In the Compose file, give each node its own volume at " +
                              plan.nodes.front().mount.destination +
                              ". Then run this command again, without running Compose first");
  }
  return plan;
}

}  // namespace drover::agent
