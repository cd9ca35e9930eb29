// Uploads the volume backups of one stop, with their project, as one snapshot.
#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/operations/saved_container.h"
#include "agent/compose/operations/saved_project.h"
#include "agent/restic/task.h"
#include "agent/volumes/descriptor.h"
#include "agent/volumes/node_metadata.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent::restic {
namespace {

using nlohmann::json;

constexpr uint64_t kLargestMount = uint64_t{256} << 20;
// A new host has its own.
constexpr std::array kSystemPaths = {"/dev",
                                     "/proc",
                                     "/sys",
                                     "/usr/share/zoneinfo",
                                     "/etc/localtime",
                                     "/etc/timezone",
                                     "/etc/hosts",
                                     "/etc/resolv.conf",
                                     "/etc/passwd",
                                     "/etc/group",
                                     "/etc/ssl/certs/ca-certificates.crt"};

// Other writable directories hold logs or snapshots.
bool IsConfiguration(const ContainerMount& mount) {
  return !mount.writable ||
         std::ranges::any_of(std::array{"conf", "cert", "plugins", "/etc/", "secret"},
                             [&mount](const char* word) {
                               return mount.destination.find(word) != std::string::npos;
                             });
}

// A hard link shares its contents with the node's file, which some program could overwrite.
Status CheckUnchanged(const ColdCopies::Copy& copy) {
  DROVER_ASSIGN_OR_RETURN(const TreeLook look, LookAtTree(copy.data()));
  const std::string advice = " has changed since the backup was taken; take a new backup";
  if (look.files != copy.sum.files) return DataLoss(copy.data() + advice);
  if (copy.manifest_sha256.empty()) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const std::string text,
                          ReadFile(copy.path + "/manifest", size_t{1} << 30));
  DROVER_ASSIGN_OR_RETURN(const Manifest manifest, ParseManifest(text));
  for (const auto& [name, recorded] : manifest) {
    const std::string path = copy.data() + "/" + name;
    struct stat info {};
    if (::lstat(path.c_str(), &info) != 0) return FileFailure(path, "read");
    if (recorded.shared && (info.st_size != recorded.size ||
                            ManifestEntryOf(info, true).mtime_ns != recorded.mtime_ns))
      return DataLoss(path + advice);
  }
  return OkStatus();
}

// Lays the snapshot out in the scratch directory, whose path is the same each time.
class Uploader {
 public:
  explicit Uploader(const Task& task)
      : task_(task),
        backup_(task.request.at("backup")),
        password_file_(task.request.at("variables").value("RESTIC_PASSWORD_FILE", "")) {}

  Status Stage() {
    for (const json& node : backup_.at("nodes")) DROVER_RETURN_IF_ERROR(AddNode(node));
    DROVER_ASSIGN_OR_RETURN(project_, LoadSavedProject(copies_.front().path));
    if (LiesUnder(password_file_, project_.place.working_dir))
      Emit("warning",
           password_file_ +
               " is not in the backup, and is lost with this host: keep a copy elsewhere");
    std::vector<std::string> omitted;
    for (const auto& [service, mounts] : project_.mounts) {
      for (const ContainerMount& mount : mounts) DROVER_RETURN_IF_ERROR(AddMount(service, mount));
      if (!nodes_.contains(service))
        std::ranges::copy(OmittedMounts(service, mounts), std::back_inserter(omitted));
    }
    if (!omitted.empty()) Emit("say", "Not in the backup: " + ListInWords(omitted) + ".");
    for (const auto& [path, text] : project_.texts) {
      fs::create_directories(Staged(path).parent_path());
      if (IsFile(path)) DROVER_RETURN_IF_ERROR(CopyOwned(fs::canonical(path), Staged(path)));
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(Staged(path), text, 0600));
    }
    fs::copy(copies_.front().path + "/project.json", task_.scratch);
    const json about = {{"format", 1},
                        {"backup", backup_},
                        {"nodes", nodes_},
                        {"mounts", mounts_},
                        {"omitted", omitted}};
    return WriteFileAtomically(task_.scratch + "/drover.json", about.dump(2), 0600);
  }

  StatusOr<json> Send(const Snapshot& wanted, const std::string& parent) {
    std::string time = FormatTime(wanted.time).substr(0, sizeof("2026-12-29 21:00:00") - 1);
    std::ranges::replace(time, 'T', ' ');
    // Each backup has new links or reflinks, so only size and mtime show that a file is the same.
    std::vector<std::string> arguments = {"backup",
                                          "--ignore-inode",
                                          "--ignore-ctime",
                                          "--time=" + time,
                                          "--tag=drover",
                                          "--tag=project=" + wanted.project,
                                          "--tag=cluster=" + wanted.cluster_uuid,
                                          parent.empty() ? "--force" : "--parent=" + parent};
    arguments.insert(arguments.end(), targets_.begin(), targets_.end());
    json summary;
    Status sent = task_.repository.Run(arguments, task_.scratch, [&summary](const json& message) {
      if (message.contains("snapshot_id")) summary = message;
      if (message.contains("bytes_done")) Emit("progress", message.at("bytes_done"));
    });
    if (sent.code() == StatusCode::kUnavailable)
      sent = Unavailable(Message(sent) + "\nThe repository may be full or unreachable.");
    for (const ColdCopies::Copy& copy : copies_) sent.Update(CheckUnchanged(copy));
    if (summary.is_null()) return sent.ok() ? Internal("restic reported no snapshot") : sent;
    if (sent.ok()) return summary;
    // A lock or an append-only repository may prevent this. A restore then skips that snapshot.
    task_.repository.RunOnce({"forget", summary.at("snapshot_id")}).IgnoreError();
    return sent;
  }

 private:
  // Mounts can overlap, and a link that one has staged must not lead another out of the directory.
  [[nodiscard]] fs::path Staged(const fs::path& path) const {
    fs::path staged = task_.scratch + "/files";
    for (const fs::path& part : path.relative_path()) {
      staged /= part;
      if (fs::is_symlink(staged)) fs::remove(staged);
    }
    return staged;
  }

  Status AddNode(const json& node) {
    const std::string service = node.at("member").at("service");
    DROVER_ASSIGN_OR_RETURN(const ColdCopies::Copy copy, ColdCopies(task_.agent_files + "/copies")
                                                             .Find({node.at("member").at("project"),
                                                                    service, backup_.at("name")}));
    DROVER_RETURN_IF_ERROR(CheckUnchanged(copy));
    DROVER_ASSIGN_OR_RETURN(const SavedContainer saved, LoadContainer(copy.path));
    if (saved.image_sources.empty())
      Emit("warning", "no registry has the image " + saved.container.image +
                          ", and a restore needs it: keep a copy with docker save");
    nodes_[service] = {{"data_path", node.at("data_path")},
                       {"bytes", copy.sum.bytes},
                       {"files", copy.sum.files},
                       {"image", saved.container.image},
                       {"image_id", saved.container.image_id},
                       {"digests", saved.image_sources}};
    if (const auto id = ReadNodeMetadata(copy.data()).node) nodes_[service]["node_id"] = id->name;
    const fs::path relative = fs::path("nodes") / service, directory = task_.scratch / relative;
    fs::create_directories(directory);
    DROVER_ASSIGN_OR_RETURN(const std::string text, ReadFile(copy.path + "/copy.json"));
    json record = json::parse(text);
    record["in_source"] = false;
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(directory / "copy.json", record.dump(), 0600));
    if (!copy.manifest_sha256.empty()) fs::copy(copy.path + "/manifest", directory);
    for (const auto& entry : fs::directory_iterator(directory))
      targets_.insert(relative / entry.path().filename());
    // restic follows a symbolic link only on the way to a target.
    fs::create_directory_symlink(copy.data(), directory / "data");
    for (const auto& entry : fs::directory_iterator(copy.data()))
      targets_.insert(relative / "data" / entry.path().filename());
    copies_.push_back(copy);
    return OkStatus();
  }

  [[nodiscard]] bool IsExcluded(const fs::path& path) const {
    std::error_code ignored;
    return fs::is_other(fs::symlink_status(path)) ||
           fs::equivalent(path, password_file_, ignored) ||
           std::ranges::count(copies_, path.string(), &ColdCopies::Copy::source) > 0;
  }

  // No value if it is too large for configuration.
  [[nodiscard]] std::optional<std::vector<fs::path>> EntriesBelow(const fs::path& top) const {
    std::vector<fs::path> entries;
    uint64_t bytes = 0;
    for (fs::recursive_directory_iterator it(top), end; it != end; ++it) {
      if (IsExcluded(*it)) {
        it.disable_recursion_pending();
        continue;
      }
      if (fs::is_regular_file(it->symlink_status())) bytes += it->file_size();
      if (bytes > kLargestMount) return std::nullopt;
      entries.push_back(it->path().lexically_relative(top));
    }
    return entries;
  }

  // Of the other services, only single files in the project's directory are taken.
  Status AddMount(const std::string& service, const ContainerMount& mount) {
    const bool is_node = nodes_.contains(service);
    const auto is_below = [&mount](const std::string& top) { return LiesUnder(mount.source, top); };
    if (is_node ? IsSystemMount(mount) || nodes_[service].at("data_path") == mount.destination
                : !IsFile(mount.source) || !is_below(project_.place.working_dir))
      return OkStatus();
    const std::string omitted =
        "Not in the backup: the files in " + mount.destination + " of " + service + ".";
    const std::string source = CleanPath(FolderOfMount(task_.engine, {}, mount).value_or(""));
    if (!source.starts_with('/') || source == "/" || !fs::exists(source)) {
      Emit("say", omitted);
      return OkStatus();
    }
    const fs::path real = fs::canonical(source);
    if (IsExcluded(real)) return OkStatus();
    mounts_[service][mount.destination] = source;
    DROVER_RETURN_IF_ERROR(CopyOwned(real, Staged(source)));
    if (!fs::is_directory(real)) return OkStatus();
    const auto entries = IsConfiguration(mount) ? EntriesBelow(real) : std::nullopt;
    if (!entries) Emit("say", omitted);
    for (const fs::path& entry : entries.value_or(std::vector<fs::path>()))
      DROVER_RETURN_IF_ERROR(CopyOwned(real / entry, Staged(source / entry)));
    return OkStatus();
  }

  const Task& task_;
  const json& backup_;
  const std::string password_file_;
  SavedProject project_;
  std::vector<ColdCopies::Copy> copies_;
  json nodes_ = json::object(), mounts_ = json::object();
  std::set<std::string> targets_ = {"drover.json", "project.json", "files"};
};

// The snapshot of this project that was last uploaded in full, into an undamaged repository.
std::string UploadRecord(const Task& task, const std::string& project) {
  return task.request.at("used_marker").get<std::string>() + "-" + project;
}

// restic does not send again what its index lists, so a lost file also spoils later snapshots.
Status CheckAfterUpload(const Task& task) {
  const Status checked = task.repository.Check();
  if (checked.ok()) return OkStatus();
  return DataLoss(Message(checked) +
                  "\nIf the repository is damaged, this backup may not restore either. Use a new "
                  "repository, or repair this one: see docs/reference/backups.md");
}

}  // namespace

bool IsSystemMount(const ContainerMount& mount) {
  const auto is_below = [&mount](const std::string& top) { return LiesUnder(mount.source, top); };
  return mount.type == "tmpfs" || mount.source == "/" || mount.source.ends_with(".sock") ||
         std::ranges::any_of(kSystemPaths, is_below);
}

std::vector<std::string> OmittedMounts(const std::string& service,
                                       const std::vector<ContainerMount>& mounts) {
  std::vector<std::string> omitted;
  for (const ContainerMount& mount : mounts) {
    if (IsSystemMount(mount) || (mount.type == "bind" && !fs::is_directory(mount.source))) continue;
    const bool has_name = !mount.name.empty() && !IsAnonymousVolume(mount);
    omitted.push_back((mount.type == "bind" ? "directory " + mount.source
                       : has_name           ? "volume " + mount.name
                                            : "the volume at " + mount.destination) +
                      " of " + service);
  }
  return omitted;
}

Status CheckIsOriginal(const Task& task, const std::vector<Snapshot>& all,
                       const Snapshot& cluster) {
  const auto last = std::ranges::find_if(all, [&cluster](const Snapshot& one) {
    return one.project == cluster.project && one.cluster_uuid == cluster.cluster_uuid;
  });
  const std::string origin = task.request.value("origin", "");
  if (last == all.end() || origin == "gone" || IsFile(UploadRecord(task, cluster.project)) ||
      (origin.empty() && IsThisHost(last->host)))
    return OkStatus();
  return FailedPrecondition(
      "this is a copy of the cluster on " + last->host +
      ", whose restores would then take the copy's backup. Use another repository. If that cluster "
      "is gone for good, repeat the backup with --original-is-gone");
}

StatusOr<json> Upload(const Task& task) {
  const json& backup = task.request.at("backup");
  Snapshot wanted{
      "", "", backup.at("nodes").at(0).at("member").at("project"), backup.at("cluster_uuid"),
      std::chrono::floor<std::chrono::seconds>(ParseTime(backup.at("taken_at")).value_or(Time()))};
  DROVER_ASSIGN_OR_RETURN(std::vector<Snapshot> earlier, task.repository.List(/*lock=*/false));
  if (const auto last = std::ranges::find(earlier, wanted.project, &Snapshot::project);
      last != earlier.end() && last->cluster_uuid != wanted.cluster_uuid)
    Emit("warning", "this is not the cluster that project " + wanted.project +
                        " had in its last backup, from " + last->host +
                        ". If its data was lost, restic snapshot " + last->id + " has it");
  std::erase_if(earlier, [&wanted](const Snapshot& one) {
    return one.project != wanted.project || one.cluster_uuid != wanted.cluster_uuid;
  });
  DROVER_RETURN_IF_ERROR(CheckIsOriginal(task, earlier, wanted));
  const std::string record = UploadRecord(task, wanted.project);
  const std::string name =
      backup.at("name").get<std::string>() + " " + FormatTime(wanted.time) + " ";
  const auto confirm = [&](const json& summary) -> StatusOr<json> {
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(record, "", 0600));
    DROVER_RETURN_IF_ERROR(CheckAfterUpload(task));
    DROVER_RETURN_IF_ERROR(
        WriteFileAtomically(record, name + summary.at("snapshot_id").get<std::string>(), 0600));
    return summary;
  };
  // With a damaged parent, restic reports as errors the files that it sends again.
  std::string parent;
  const std::string last_upload = ReadFile(record).value_or("");
  for (const Snapshot& one : earlier) {
    if (last_upload.starts_with(name + one.id)) return confirm({{"snapshot_id", one.id}});
    if (last_upload.find(" " + one.id) != std::string::npos) parent = one.id;
  }
  const VolumePlace first{wanted.project, backup.at("nodes").at(0).at("member").at("service"),
                          backup.at("name")};
  // Earlier releases did not save the project.
  if (!IsFile(ColdCopies(task.agent_files + "/copies").PathOf(first) + "/project.json"))
    return json::object();
  // Of two snapshots with the same time, `restic forget` might keep that of the failed upload.
  while (std::ranges::count(earlier, wanted.time, &Snapshot::time) > 0)
    wanted.time += std::chrono::seconds(1);
  Uploader uploader(task);
  DROVER_RETURN_IF_ERROR(uploader.Stage());
  DROVER_ASSIGN_OR_RETURN(const json summary, uploader.Send(wanted, parent));
  return confirm(summary);
}

}  // namespace drover::agent::restic
