// Puts a snapshot's files and data in place, and leaves the nodes stopped for a repair to start.
#include <unistd.h>

#include <algorithm>

#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/project/compose_cli.h"
#include "agent/compose/project/compose_environment.h"
#include "agent/compose/project/discovery.h"
#include "agent/compose/project/service_settings.h"
#include "agent/docker/image_reference.h"
#include "agent/restic/download.h"
#include "agent/restic/restore_plan.h"
#include "agent/volumes/node_metadata.h"
#include "common/base/files.h"
#include "common/base/time_name.h"
#include "common/base/words.h"

namespace drover::agent::restic {
namespace {

using nlohmann::json;

constexpr std::chrono::seconds kStopTimeout{60};

std::string StateOfData(const std::string& directory) {
  return LookAtTree(directory, /*with_ctime=*/false).value_or(TreeLook()).state;
}

class Restorer {
 public:
  Restorer(const Task& task, Snapshot snapshot)
      : task_(task),
        engine_(*task.engine),
        snapshot_(std::move(snapshot)),
        compose_(&runner_, EngineSocketPath().value_or(""), task.engine) {}

  StatusOr<json> Plan() {
    DROVER_RETURN_IF_ERROR(
        WithAdvice(task_.repository.Restore(snapshot_.id, "--exclude=/nodes", task_.scratch)));
    DROVER_ASSIGN_OR_RETURN(const std::string text,
                            ReadFile(task_.scratch + "/drover.json", size_t{1} << 30));
    const json about = json::parse(text);
    DROVER_RETURN_IF_ERROR(CheckComplete(about.at("nodes")));
    const json earlier =
        json::parse(ReadFile(RecordPath()).value_or("{}")).value(snapshot_.id, json::object());
    for (const auto& [directory, state] : earlier.items()) {
      if (state == StateOfData(directory)) installed_[directory] = state;
    }
    // The owner may have adapted the files, after a node did not start on this host.
    plan_.keeps_files = task_.request.at("keep_files") || !installed_.empty();
    DROVER_RETURN_IF_ERROR(PlanRestore(task_, about, compose_, plan_));
    if (!task_.request.contains("confirmed") && !WasUploadedHere() && IsFile(UploadRecord()))
      Emit("warning", "snapshot " + snapshot_.id + " is from " + snapshot_.host +
                          ", although this host has backed the project up too. To choose another "
                          "from restic snapshots, add --snapshot ID");
    json shown = {{"snapshot", snapshot_.id},
                  {"host", snapshot_.host},
                  {"project", plan_.place.name},
                  {"backup", about.at("backup")},
                  {"was_installed", !earlier.empty()}};
    DescribeWrites(shown);
    DescribeProject(about, shown);
    DescribeOtherServices(about, shown);
    return shown;
  }

  // No running node is touched until all data has been verified. Returns the images to pin.
  StatusOr<json> Run() {
    json images = json::object();
    for (const RestoredNode& node : plan_.nodes) {
      DROVER_ASSIGN_OR_RETURN(const std::string image, FetchImage(node));
      if (!SameImage(image, plan_.config.services[node.service].image))
        images[node.service] = image;
    }
    if (!std::ranges::all_of(plan_.nodes, [this](const auto& node) { return DataOf(node).ok(); }))
      DROVER_RETURN_IF_ERROR(CreateProject(/*keeps_containers=*/true));
    std::map<std::string, Download> downloads;
    for (const RestoredNode& node : plan_.nodes) {
      DROVER_ASSIGN_OR_RETURN(const std::string directory, DataOf(node));
      if (installed_.contains(directory)) continue;
      Download& download =
          downloads
              .try_emplace(node.service, task_,
                           VolumePlace{plan_.place.name, node.service, snapshot_.id})
              .first->second;
      DROVER_RETURN_IF_ERROR(WithAdvice(download.Fetch(directory, node.bytes)));
    }
    if (const Status replaced = Replace(downloads); !replaced.ok())
      return Internal(
          Message(replaced) +
          "\nThe restore is incomplete. Leave the nodes stopped, and run the same command again");
    return images;
  }

 private:
  // Snapshot → data directory → its state when it was restored.
  [[nodiscard]] std::string RecordPath() const { return task_.scratch + ".json"; }

  [[nodiscard]] std::string UploadRecord() const {
    return task_.request.at("used_marker").get<std::string>() + "-" + snapshot_.project;
  }

  [[nodiscard]] Status WithAdvice(const Status& download) const {
    if (download.ok() || download.code() == StatusCode::kResourceExhausted ||
        download.code() == StatusCode::kFailedPrecondition)
      return download;
    return DataLoss("cannot restore snapshot " + snapshot_.id + ": " + Message(download) +
                    "\nNo data was replaced. Try again; if the backup is damaged, choose another "
                    "from restic snapshots, and add --snapshot ID");
  }

  // OUT_OF_RANGE for the snapshot of an upload that could not read every file.
  [[nodiscard]] Status CheckComplete(const json& nodes) const {
    for (const auto& [service, node] : nodes.items()) {
      uint64_t files = 0, bytes = 0;
      DROVER_RETURN_IF_ERROR(WithAdvice(task_.repository.Run(
          {"ls", "--no-lock", "--recursive", snapshot_.id, "/nodes/" + service + "/data"}, "/",
          [&](const json& entry) {
            if (entry.value("type", "") != "file") return;
            ++files;
            bytes += entry.value("size", uint64_t{0});
          })));
      if (bytes < node.at("bytes") || files < node.value("files", uint64_t{0}))
        return MakeStatus(
            StatusCode::kOutOfRange,
            "snapshot " + snapshot_.id + " is from a failed upload, and lacks files of " + service);
    }
    return OkStatus();
  }

  StatusOr<ContainerDetail> ContainerOf(const RestoredNode& node) {
    return ContainerOfService(engine_, plan_.place.name, node.service);
  }

  StatusOr<std::string> DataOf(const RestoredNode& node) {
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, ContainerOf(node));
    return FolderAt(&engine_, container, node.data_path, /*to_change=*/true);
  }

  Status Docker(const std::string& kind, const std::string& verb, const std::string& name) {
    return OutputOf(runner_.Run({{"docker", kind, verb, "--", name}, {}, ""}, {}),
                    "cannot " + verb + " the " + kind + " " + name)
        .status();
  }

  void DescribeWrites(json& shown) {
    for (const auto& [target, file] : plan_.files) {
      if (!plan_.files.contains(target.parent_path()))
        shown[file.replaces ? "replaced" : "written"].push_back(target.string());
    }
    for (const auto& [volume, from] : plan_.new_volumes)
      shown["created"].push_back("volume " + volume);
    for (const auto& [kind, names] : {std::pair("volume", plan_.config.external_volumes),
                                      std::pair("network", plan_.config.external_networks)}) {
      for (const std::string& name : names) {
        if (Docker(kind, "inspect", name).ok()) continue;
        missing_.emplace_back(kind, name);
        shown["created"].push_back(Joined({"external", kind, name}, " "));
      }
    }
    for (const RestoredNode& node : plan_.nodes) {
      shown["nodes"].push_back({{"service", node.service},
                                {"bytes", node.bytes},
                                {"volume", node.mount.name},
                                {"directory", node.mount.source},
                                {"image", node.image},
                                {"has_container", ContainerOf(node).ok()},
                                {"is_installed", installed_.contains(DataOf(node).value_or(""))}});
    }
  }

  void DescribeProject(const json& about, json& shown) {
    const ProjectPlace& place = plan_.place;
    shown["exported"] = place.exported;
    const auto original =
        ContainerOfService(engine_, snapshot_.project, plan_.nodes.front().service);
    shown["replaces_original"] =
        place.name == snapshot_.project && original.ok() &&
        HasNodeData(DataOf(plan_.nodes.front()).value_or("/nonexistent")) && WasUploadedHere();
    shown["uses_remote_store"] = std::ranges::any_of(
        plan_.nodes, [&](const auto& node) { return UsesRemoteStore(node, about.at("mounts")); });
    for (const std::string& file : DefaultFiles(place.working_dir)) {
      if (std::ranges::count(place.files, file) == 0) shown["unused"].push_back(file);
    }
  }

  // With RESTIC_HOST, or after a change of the host's name, only the record of the upload shows it.
  [[nodiscard]] bool WasUploadedHere() const {
    return ReadFile(UploadRecord()).value_or("").find(" " + snapshot_.id) != std::string::npos ||
           (IsThisHost(snapshot_.host) && IsFile(task_.request.at("used_marker")));
  }

  bool UsesRemoteStore(const RestoredNode& node, const json& mounts) {
    static constexpr char kAttribute[] = "node.attr.remote_store";
    const ResolvedService& config = plan_.config.services[node.service];
    const auto is_attribute = [](const auto& setting) {
      return setting.first.starts_with(kAttribute);
    };
    const json sources = mounts.value(node.service, json::object());
    for (const auto& [destination, source] : sources.items()) {
      const std::string file = task_.scratch + "/files" + source.get<std::string>() +
                               (destination.ends_with("/opensearch.yml") ? "" : "/opensearch.yml");
      if (IsFile(file) && std::ranges::any_of(SettingsOfYamlFile(file), is_attribute)) return true;
    }
    return std::ranges::any_of(config.environment, is_attribute);
  }

  void DescribeOtherServices(const json& about, json& shown) {
    bool needs_up = false;
    for (const auto& [name, service] : plan_.config.services) {
      if (about.at("nodes").contains(name)) continue;
      for (const std::string& one : OmittedMounts(name, service.mounts)) {
        if (!about.contains("omitted")) shown["omitted"].push_back(one);
      }
      const auto container = ContainerOfService(engine_, plan_.place.name, name);
      const bool runs = container.ok() && container->state == "running";
      const bool is_outdated =
          runs && !service.built && !SameImage(container->image, service.image);
      if (is_outdated)
        shown["outdated"].push_back(name + " runs " + container->image +
                                    ", but the restored files name " + service.image);
      needs_up = needs_up || !runs || is_outdated;
    }
    // It also knows the directories, which this host may lack.
    if (about.contains("omitted")) shown["omitted"] = about.at("omitted");
    for (const auto& [name, service] : plan_.config.services) {
      if (service.built && !about.at("nodes").contains(name) &&
          !engine_.InspectImage(service.image).ok())
        shown["omitted"].push_back("the build context of " + name);
    }
    if (!needs_up) return;
    std::vector<std::string> up =
        compose_.UpCommand(plan_.place).value_or(std::vector<std::string>());
    up.erase(std::ranges::find(up, "--no-deps"), up.end());
    shown["up"] = up;
  }

  // Returns a reference to the backup's image. A tag that the host has is never moved, because
  // other projects may use it.
  StatusOr<std::string> FetchImage(const RestoredNode& node) {
    const auto fetch = [&](const std::string& reference) -> StatusOr<ImageDetail> {
      if (auto present = engine_.InspectImage(reference); present.ok()) return present;
      Emit("say", "Pulling " + reference + "…");
      DROVER_RETURN_IF_ERROR(
          OutputOf(compose_.Pull(reference, plan_.config.services[node.service].platform, {}),
                   "cannot pull " + reference)
              .status());
      return engine_.InspectImage(reference);
    };
    const StatusOr<ImageDetail> tagged = engine_.InspectImage(node.image);
    if (tagged.ok() && tagged->id == node.image_id) return node.image;
    DROVER_ASSIGN_OR_RETURN(const ImageReference name, ParseImageReference(node.image));
    for (const std::string& source : node.digests) {
      const std::string digest = source.substr(std::min(source.size(), source.find('@')));
      if (!SameImage(source, name.name + digest)) continue;
      const StatusOr<ImageDetail> exact = fetch(source);
      if (!exact.ok()) continue;
      if (!name.digest.empty()) return node.image;
      if (tagged.ok()) return tagged->id == exact->id ? node.image : node.image + digest;
      DROVER_RETURN_IF_ERROR(
          engine_.TagImage(exact->id, name.tag.empty() ? node.image + ":latest" : node.image));
      return node.image;
    }
    const StatusOr<ImageDetail> other = fetch(node.image);
    if (!other.ok())
      return NotFound(Message(other.status()) +
                      "\nLog in to its registry, or load or build that image, and try again");
    if (other->id != node.image_id)
      Emit("warning", "the exact image of the backup is not available; " + node.image +
                          " is used if it has the same version");
    return node.image;
  }

  [[nodiscard]] Status WriteFiles(const RestoredFiles& files, bool keeps_replaced) const {
    for (const auto& [target, file] : files) {
      if (keeps_replaced && fs::exists(fs::symlink_status(target)))
        fs::rename(target, target.string() + "." + aside_);
      DROVER_RETURN_IF_ERROR(CopyOwned(file.from, target));
    }
    if (!files.empty()) ::sync();
    return OkStatus();
  }

  // Writes the files, and creates the nodes' containers and data directories.
  Status CreateProject(bool keeps_containers) {
    DROVER_RETURN_IF_ERROR(WriteFiles(std::exchange(plan_.files, {}), /*keeps_replaced=*/true));
    for (const auto& [kind, name] : std::exchange(missing_, {}))
      DROVER_RETURN_IF_ERROR(Docker(kind, "create", name));
    for (const RestoredNode& node : plan_.nodes) {
      if (!node.mount.source.empty()) fs::create_directories(node.mount.source);
      const bool lacks_image =
          !engine_.InspectImage(plan_.config.services[node.service].image).ok();
      const UpRequest up{.service = node.service,
                         .pull = lacks_image,
                         .no_recreate = keeps_containers,
                         .no_start = true};
      if (const auto made = OutputOf(compose_.Up(plan_.place, up, {}),
                                     "cannot create the container of " + node.service);
          !made.ok())
        return FailedPrecondition(Message(made.status()) +
                                  "\nIf you edit the files to fix that, add --keep-files");
      DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, ContainerOf(node));
      DROVER_ASSIGN_OR_RETURN(
          const std::string top,
          FolderAt(&engine_, container, node.mount.destination, /*to_change=*/true));
      fs::create_directories(top + node.data_path.substr(node.mount.destination.size()));
    }
    for (const auto& [volume, from] : std::exchange(plan_.new_volumes, {})) {
      const StatusOr<std::string> top = FolderOfMount(&engine_, {}, {"volume", volume, "", ""});
      // A container that was kept does not mount it yet.
      if (!top.ok() && keeps_containers) {
        plan_.new_volumes[volume] = from;
        continue;
      }
      DROVER_RETURN_IF_ERROR(top.status());
      RestoredFiles files = {{*top, {from}}};
      AddFiles(from, *top, /*keeps_files=*/false, files);
      DROVER_RETURN_IF_ERROR(WriteFiles(files, /*keeps_replaced=*/false));
    }
    return OkStatus();
  }

  Status Replace(std::map<std::string, Download>& downloads) {
    if (task_.request.contains("unfinished_marker"))
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(task_.request.at("unfinished_marker"), "", 0600));
    for (const RestoredNode& node : plan_.nodes) {
      DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, ContainerOf(node));
      DROVER_RETURN_IF_ERROR(
          engine_.StopContainer(container.id, kStopTimeout.count(),
                                {std::chrono::steady_clock::now() + 2 * kStopTimeout}));
    }
    DROVER_RETURN_IF_ERROR(CreateProject(/*keeps_containers=*/false));
    for (const RestoredNode& node : plan_.nodes) {
      const auto still_stopped = [&]() -> Status {
        DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, ContainerOf(node));
        if (container.state == "exited" || container.state == "created") return OkStatus();
        return FailedPrecondition("the container " + container.name + " was started meanwhile");
      };
      DROVER_ASSIGN_OR_RETURN(const std::string directory, DataOf(node));
      if (installed_.contains(directory)) continue;
      if (!downloads.contains(node.service))
        return FailedPrecondition(node.service + " has another data directory now");
      DROVER_RETURN_IF_ERROR(downloads.at(node.service).Install(directory, aside_, still_stopped));
      installed_[directory] = StateOfData(directory);
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(
          RecordPath(), json::object({{snapshot_.id, installed_}}).dump(), 0600));
    }
    return OkStatus();
  }

  const Task& task_;
  Engine& engine_;
  const Snapshot snapshot_;
  const std::string aside_ = "before-restore-" + NameByTime(SystemClock().Now());
  PosixCommandRunner runner_;
  ComposeCli compose_;
  RestorePlan plan_;
  std::vector<std::pair<std::string, std::string>> missing_;  // external volumes and networks
  json installed_ =
      json::object();  // data directories that have the snapshot, and are unused since
};

}  // namespace

StatusOr<json> Restore(const Task& task) {
  DROVER_RETURN_IF_ERROR(task.engine->Info().status());
  DROVER_ASSIGN_OR_RETURN(std::vector<Snapshot> all, task.repository.List(/*lock=*/false));
  const std::string id = task.request.at("snapshot");
  const std::string project =
      DefaultPlace(task.request.at("directory"), InheritedEnvironment()).name;
  for (;;) {
    DROVER_ASSIGN_OR_RETURN(const Snapshot snapshot, ChooseSnapshot(all, id, project));
    Restorer restorer(task, snapshot);
    StatusOr<json> plan = restorer.Plan();
    if (plan.ok() && task.request.contains("confirmed")) {
      if (task.request.at("confirmed") == *plan) return restorer.Run();
      return FailedPrecondition(
          "the project has changed since the plan was shown; run the command again");
    }
    std::erase_if(all, [&snapshot](const Snapshot& one) {
      return one.id == snapshot.id || one.project != snapshot.project ||
             one.cluster_uuid != snapshot.cluster_uuid;
    });
    if (plan.status().code() != StatusCode::kOutOfRange || all.empty() ||
        !(id.empty() || id == "latest"))
      return plan;
    Emit("warning", Message(plan.status()) + "; it is skipped");
    fs::remove_all(task.scratch);
    fs::create_directories(task.scratch);
  }
}

}  // namespace drover::agent::restic
