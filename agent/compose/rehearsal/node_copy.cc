#include "agent/compose/rehearsal/node_copy.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "agent/compose/containers/settings_file.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/inspection/host_reporter.h"
#include "agent/compose/trial/trial_container.h"
#include "agent/policy/policy.h"
#include "agent/volumes/backup_cost.h"
#include "agent/volumes/cold_copy.h"
#include "agent/volumes/descriptor.h"
#include "agent/volumes/manifest.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

// In kKeptFolder, if files can be linked only within their volume. A record names that volume.
constexpr char kCopyInVolume[] = ".rehearsal";
constexpr char kVolumeRecord[] = "volume-";
// Its arguments are OpenSearch's home, the data paths, and where opensearch.yml can be. What it
// writes must belong to the node's user, also if the image starts as root. The tool ignores
// settings in the environment, and refuses a node that cannot be the cluster manager. Its class is
// in the server's jar; bin/opensearch-node can be missing, and fails on the node's JVM options.
constexpr char kBootstrapScript[] = R"sh(
conf=$OPENSEARCH_PATH_CONF
for file in "${@:2}"; do [[ -f $file ]] && conf=${conf:-${file%/*}}; done
as=(); [[ $EUID == 0 ]] && as=(chroot "--userspec=$(stat -c %u:%g "${1%%,*}/nodes")" /)
for java in "$OPENSEARCH_JAVA_HOME/bin/java" "$JAVA_HOME/bin/java" "$0/jdk/bin/java" java; do [[ -x $java ]] && break; done
roles=$(printenv node.roles)
echo y | "${as[@]}" "$java" -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "-Dopensearch.path.home=$0" \
  "-Dopensearch.path.conf=${conf:-$0/config}" -Dopensearch.distribution.type=docker -cp "$0/lib/*" \
  org.opensearch.cluster.coordination.NodeToolCli unsafe-bootstrap "-Epath.data=$1" ${roles:+"-Enode.roles=$roles"})sh";

bool IsOnSameDisk(const std::string& one, const std::string& other) {
  struct stat first {};
  struct stat second {};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

Status CheckHighWatermark(const std::string& source, const v1::RehearsalCopy& order,
                          uint64_t added) {
  return CheckWatermark(source, {order.max_used_percent(), order.min_free_bytes()}, added, "high");
}

}  // namespace

Status NodeCopy::CheckDisks() const {
  for (const Part& part : parts_) {
    DROVER_RETURN_IF_ERROR(IsOnSameDisk(part.source, part.copy)
                               ? CheckHighWatermark(part.source, order_, 0)
                               : CheckRoom(part.copy, 0, "The temporary node"));
  }
  return OkStatus();
}

Status NodeCopy::CopyPart(const std::string& path, const std::string& volume,
                          const std::string& source, const StopRequest& stop,
                          uint64_t* full_copy_bytes) {
  const WriteOnceFiles write_once{{order_.write_once().begin(), order_.write_once().end()}};
  CopyOptions options;
  DROVER_ASSIGN_OR_RETURN(options.omitted, NamesBesideNodes(source));
  options.omitted.insert(options.omitted.end(), order_.omitted().begin(), order_.omitted().end());
  DROVER_ASSIGN_OR_RETURN(const BackupCost cost,
                          MeasureBackup(source, directory_, write_once, options.omitted));
  DROVER_RETURN_IF_ERROR(IsOnSameDisk(source, cost.directory)
                             ? CheckHighWatermark(source, order_, cost.copied_bytes)
                             : CheckRoom(cost.directory, cost.copied_bytes, "The copy"));
  if (!cost.links && !order_.full_copy()) {
    *full_copy_bytes = cost.total_bytes;
    return FailedPrecondition("the files in " + source + " cannot be linked");
  }
  const std::string number = std::to_string(parts_.size());
  Part part{path, source, directory_ + "/data-" + number};
  if (cost.directory == source) {
    DROVER_RETURN_IF_ERROR(
        WriteFileAtomically(directory_ + "/" + kVolumeRecord + number, volume, 0600));
    part.copy = volume + "/" + kKeptFolder + "/" + kCopyInVolume;
    DROVER_ASSIGN_OR_RETURN(const Descriptor root, OpenFolder(volume));
    DROVER_ASSIGN_OR_RETURN(const Descriptor kept, MakeFolderIn(root, kKeptFolder, part.copy));
    DROVER_RETURN_IF_ERROR(MakeFolderIn(kept, kCopyInVolume, part.copy).status());
  } else {
    std::filesystem::create_directory(part.copy);
  }
  parts_.push_back(part);
  options.go_on = [&] {
    return stop.canceled ? Aborted("The start of the temporary node was canceled") : CheckDisks();
  };
  DROVER_ASSIGN_OR_RETURN(const uint64_t shared,
                          LinkLiveData(source, part.copy, write_once, cost.links, options));
  shares_files_ = shares_files_ || shared > 0;
  return OkStatus();
}

Status NodeCopy::CopyData(const ContainerDetail& node, const std::string& retained,
                          const StopRequest& stop, uint64_t* full_copy_bytes) {
  std::filesystem::create_directories(directory_);
  std::filesystem::permissions(directory_, std::filesystem::perms::owner_all);
  for (const std::string& path : order_.data_paths()) {
    DROVER_ASSIGN_OR_RETURN(const std::string source,
                            FolderAt(engine_, node, path, /*to_change=*/false));
    DROVER_RETURN_IF_ERROR(
        CopyPart(path, source, retained.empty() ? source : retained, stop, full_copy_bytes));
  }
  return OkStatus();
}

StatusOr<std::string> NodeCopy::Start(const std::string& name, const v1::StartRehearsal& start,
                                      const std::string& member, ContainerPreview definition,
                                      Isolation isolation) const {
  constexpr uint32_t kLowCpuShares = 128;  // of 1024
  constexpr uint32_t kLowIoWeight = 10;    // of 500
  TrialData empty{{order_.data_paths().begin(), order_.data_paths().end()}};
  for (const std::string& path : start.left_out_mounts()) {
    empty.paths.push_back(path);
    // A trial keeps a read-only mount as it is.
    for (ContainerMount& mount : definition.mounts)
      mount.writable = mount.writable || LiesUnder(mount.destination, path);
  }
  for (const Part& part : parts_) {
    isolation.mounts.push_back({"bind", "", part.copy + "/nodes", part.path + "/nodes"});
    // The volume now belongs to the older version's user, who may be another.
    struct stat nodes {};
    if (!order_.retained().empty() && ::stat((part.copy + "/nodes").c_str(), &nodes) == 0)
      empty.owner = ManifestEntryOf(nodes, /*shared=*/false);
  }
  isolation.environment = {start.environment().begin(), start.environment().end()};
  if (const std::string& home = start.copy().bootstrap_home(); !home.empty() && !parts_.empty()) {
    std::vector<std::string> paths;
    std::ranges::transform(parts_, std::back_inserter(paths), &Part::path);
    isolation.command = {"bash", "-c", kBootstrapScript, home, drover::Joined(paths, ",")};
    isolation.command.insert(isolation.command.end(), start.settings().paths().begin(),
                             start.settings().paths().end());
  }
  // Clients wait for the copy of retained writes.
  if (order_.retained().empty()) {
    isolation.cpu_shares = kLowCpuShares;
    isolation.io_weight = kLowIoWeight;
  }
  isolation.keeps_owners = shares_files_;
  isolation.podman = engine_->Info().value_or(EngineInfo()).podman;
  const DefinedMemory defined = MemoryOf(definition, order_.java_options_variable());
  DROVER_ASSIGN_OR_RETURN(const TrialMemory memory,
                          FitTrial(defined.java_options, defined.limit, AvailableMemory()));
  TrialContainer trial{
      name,   start.service(),     directory_ + "/mounts", empty, order_.java_options_variable(),
      memory, std::move(isolation)};
  const auto create = [&](const ReplacedFiles& replaced) {
    ContainerPreview edited = definition;
    TrialContainer container = trial;
    replaced.RemoveFrom(edited.mounts);
    std::ranges::copy(replaced.mounts, std::back_inserter(container.isolation.mounts));
    std::ranges::copy(replaced.files, std::back_inserter(edited.files));
    std::vector<std::string> omitted;
    return CreateTrialContainer(engine_, edited, std::move(container), &omitted);
  };
  for (;; trial.isolation.io_weight = 0) {
    DROVER_ASSIGN_OR_RETURN(std::string id,
                            CreateWithSettings(engine_, start, member, directory_, create));
    Status started = engine_->StartContainer(id);
    if (started.ok()) return id;
    // Some kernels have no I/O weights, and only the start shows that.
    if (trial.isolation.io_weight == 0) return started;
    DROVER_RETURN_IF_ERROR(engine_->RemoveContainer(id));
  }
}

Status RemoveNodeCopy(const std::string& directory) {
  std::error_code error;
  const StatusOr<Descriptor> own = OpenFolder(directory);
  if (own.status().code() == StatusCode::kNotFound) return OkStatus();
  DROVER_RETURN_IF_ERROR(own.status());
  DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(*own, directory));
  for (const std::string& name : names) {
    if (!name.starts_with(kVolumeRecord)) continue;
    DROVER_ASSIGN_OR_RETURN(const std::string source, ReadFile(own->ProcPath() + "/" + name));
    const StatusOr<Descriptor> top = OpenFolder(source);
    const auto kept = top.ok() ? OpenFolderIn(*top, kKeptFolder, source) : top.status();
    if (!kept.ok()) continue;
    std::filesystem::remove_all(kept->ProcPath() + "/" + kCopyInVolume, error);
    if (error) return Internal("The copy in " + source + " cannot be removed: " + error.message());
    // Only if it is empty.
    std::filesystem::remove(top->ProcPath() + "/" + kKeptFolder, error);
  }
  std::filesystem::remove_all(directory, error);
  return error ? Internal(directory + " cannot be removed: " + error.message()) : OkStatus();
}

}  // namespace drover::agent
