#include "controller/jobs/rehearsal/rehearsal.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/model/agent_protocol.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/paths.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

constexpr uint64_t kMiB = 1024 * 1024;
constexpr uint64_t kMemory = 2048 * kMiB;
constexpr char kJavaOptions[] = "-Xms512m -Xmx512m";
// For the node's own files, and for an image that is not on the host yet.
constexpr uint64_t kOwnDisk = 1024 * kMiB;
constexpr uint64_t kImageDisk = 3072 * kMiB;

// Where a path lies on the way to, or is, another.
bool LiesBelow(const std::string& folder, const std::string& path) {
  if (folder == "/") return true;
  return path == folder || path.starts_with(folder + "/");
}

std::string MiB(uint64_t bytes) { return std::to_string(bytes / kMiB) + " MiB"; }

// A repository of files is where the member has it; others are reached by the network.
Status CheckRepository(const RepositoryView& repository, const Match& match) {
  const auto setting = repository.settings.find("location");
  if (repository.type != "fs" || setting == repository.settings.end()) return OkStatus();
  std::string location = setting->second;
  if (!location.starts_with('/')) {
    if (match.node->repo_paths.empty()) return OkStatus();
    location = match.node->repo_paths.front() + "/" + location;
  }
  const auto& mounts = match.service->container->mounts;
  const bool mounted = std::any_of(mounts.begin(), mounts.end(), [&](const MountView& mount) {
    return (mount.type == "bind" || mount.type == "volume") &&
           LiesBelow(mount.destination, location);
  });
  if (mounted) return OkStatus();
  return FailedPrecondition(
      "repository " + repository.name + " is at " + location +
      ", which exists only inside the container of " + match.Name() +
      ": nothing is mounted there, so the rehearsal container cannot read it");
}

// What must stay free besides the indexes. A live node may use the same disk.
uint64_t DiskReserve(const DiskView& disk, const Watermark& mark) {
  const double kept = std::max(
      static_cast<double>(disk.total_bytes) * (100 - mark.used_percent) / 100, mark.free_bytes);
  return kOwnDisk + std::max(kImageDisk, static_cast<uint64_t>(kept));
}

// How many bytes of indexes fit on the best host.
uint64_t SpaceForIndexes(const RehearsalRequest& request, const ClusterSpec& spec,
                         const World& world, const Watermark& mark) {
  uint64_t most = 0;
  for (const auto& member : spec.members) {
    const HostView* host = world.Host(member.host);
    if (host == nullptr || !host->connected ||
        (!request.host.empty() && host->name != request.host))
      continue;
    if (host->disks.empty()) return UINT64_MAX;
    const DiskView& disk = host->disks[0];
    most = std::max(most, disk.free_bytes - std::min(disk.free_bytes, DiskReserve(disk, mark)));
  }
  return most / 11 * 10;
}

// Why the host has no room; empty where it has, or does not say.
std::string LacksRoom(const HostView& host, const RehearsalPlan& plan) {
  const uint64_t memory = host.memory_available_bytes;
  if (memory != 0 && memory < kMemory) {
    return host.name + " has " + MiB(memory) + " of memory free, and the node needs " +
           MiB(kMemory);
  }
  if (host.disks.empty()) return "";
  uint64_t disk = DiskReserve(host.disks[0], plan.watermark);
  for (const RehearsedIndex& index : plan.indices) disk += index.bytes + index.bytes / 10;
  if (host.disks[0].free_bytes < disk) {
    return host.name + " has " + MiB(host.disks[0].free_bytes) + " free at " + host.disks[0].path +
           ", and the image, the indexes and the high disk watermark need about " + MiB(disk);
  }
  return "";
}

// Why the member's container cannot be the template; empty where it can.
std::string Obstacle(const Match& match, const RehearsalPlan& plan) {
  if (match.node == nullptr || match.service == nullptr || !match.service->container) {
    return Place(*match.spec) + ": " +
           (match.problem.empty() ? "it has no container" : match.problem);
  }
  if (const Status usable = CheckProtocol({match.host}); !usable.ok()) return Message(usable);
  if (match.host->cordoned) return match.host->name + " is cordoned";
  // The agent fits a copy into the host by itself.
  if (plan.snapshot.name.empty()) return "";
  if (const Status shared = CheckRepository(plan.repository, match); !shared.ok())
    return Message(shared);
  return LacksRoom(*match.host, plan);
}

StatusOr<Match> ChooseMember(const RehearsalRequest& request, const ClusterSpec& spec,
                             const World& world, const RehearsalPlan& plan) {
  std::vector<Match> good;
  std::vector<std::string> obstacles, away;
  bool named = false;
  for (const Match& match : MatchMembers(spec, world)) {
    if (!request.host.empty() && match.spec->host != request.host) continue;
    named = true;
    const HostView* host = world.Host(match.spec->host);
    if (host == nullptr || !host->connected) {
      away.push_back(match.spec->host);
      continue;
    }
    const std::string obstacle = Obstacle(match, plan);
    if (obstacle.empty()) {
      good.push_back(match);
    } else {
      obstacles.push_back(obstacle);
    }
  }
  if (!named) {
    return InvalidArgument("--host " + request.host + ": cluster " + spec.name +
                           " has no node there to use as a template for the rehearsal node");
  }
  if (good.empty() && obstacles.empty()) {
    return Unavailable("no host that could run the rehearsal is connected (" + Joined(away, ", ") +
                       "): check systemctl status drover-agent there");
  }
  if (good.empty())
    return FailedPrecondition("no host can run the rehearsal: " + Joined(obstacles, ", "));
  return *std::max_element(good.begin(), good.end(), [](const Match& a, const Match& b) {
    const auto key = [](const Match& match) {
      const auto& disks = match.host->disks;
      return std::make_tuple(match.node->HoldsData(),
                             match.host->memory_available_bytes / (64 * kMiB),
                             disks.empty() ? 0 : disks[0].free_bytes / (64 * kMiB));
    };
    return key(a) < key(b);
  });
}

StatusOr<Version> TargetOf(const RehearsalRequest& request) {
  if (const std::optional<Version> to = ParseVersion(request.to_version)) return *to;
  return InvalidArgument("--to '" + request.to_version +
                         "' is not a version: expected three numbers such as 3.8.0");
}

Status CheckStep(const Match& match, const Version& to) {
  const Version from = ParseVersion(match.node->version).value_or(to);
  if (to < from || to.major > from.major + 1) {
    return FailedPrecondition(
        to.ToString() + " cannot open the data of " + from.ToString() +
        (to < from ? ", which is newer" : "; rehearse the next major version first"));
  }
  return OkStatus();
}

// `plan` has its version.
Status PlaceOn(const Match& match, const RehearsalRequest& request, RehearsalPlan* plan) {
  plan->host = match.spec->host;
  plan->project = match.spec->project;
  plan->service = match.spec->service;
  for (const std::string& directory : request.config_directories)
    plan->settings_files.push_back(directory + "/opensearch.yml");
  if (request.compare) plan->current_version = match.node->version;
  plan->image = FillVersion(request.image, plan->version);
  if (!plan->image.empty()) return OkStatus();
  if (KindOfTag(match.service->image, match.node->version) == TagKind::kOther) {
    return InvalidArgument("the image of " + match.Name() + " is " + match.service->image +
                           ", whose tag is not its version (" + match.node->version +
                           "): specify the image for " + plan->version + " with --image");
  }
  plan->image = WithTag(match.service->image, plan->version);
  return OkStatus();
}

void DescribeNode(const std::string& id, const Match& match, const Version& to,
                  RehearsalPlan* plan) {
  const std::string name = "drover-rehearsal-" + id;
  // The directories of the member are left out or read-only.
  plan->settings = {{"discovery.type", "single-node"},
                    {"cluster.name", name},
                    {"node.name", name},
                    {"path.data", "/tmp/" + name + "/data"},
                    {"path.logs", "/tmp/" + name + "/logs"}};
  plan->environment = {{"OPENSEARCH_JAVA_OPTS", kJavaOptions}};
  // It is no client of other clusters, whatever the snapshot's settings say.
  if (ParseVersion(plan->current_version).value_or(to).major >= 2)
    plan->settings["node.roles"] = "cluster_manager,data,ingest";
  const std::string repo_paths = Joined(match.node->repo_paths, ",");
  if (!repo_paths.empty()) plan->settings["path.repo"] = repo_paths;
  AddCommonSettings(id, *match.node, plan);
  // Of object stores: where they are and, by variables, who may read them.
  plan->inherited_environment = {"s3.client.*",       "azure.client.*",
                                 "gcs.client.*",      "AWS_*",
                                 "KEYSTORE_PASSWORD", "OPENSEARCH_KEYSTORE_PASSWORD"};
  plan->left_out_mounts = {std::string(kDefaultHome) + "/data"};
  for (const std::string& path : match.node->data_paths) plan->left_out_mounts.push_back(path);
  plan->memory_bytes = kMemory;
}

}  // namespace

StatusOr<RehearsalPlan> PlanRehearsal(const std::string& id, const RehearsalRequest& request,
                                      const ClusterSpec& spec, const SnapshotView& snapshot,
                                      const RepositoryView& repository, const World& world) {
  DROVER_ASSIGN_OR_RETURN(const Version to, TargetOf(request));
  if (!world.cluster_error.empty()) return Unavailable(world.cluster_error);
  const bool exists = request.snapshot != RehearsalRequest::Snapshot::kToBeTaken;
  if (exists) DROVER_RETURN_IF_ERROR(CheckRestorable(snapshot, to.ToString()));
  RehearsalPlan plan;
  plan.cluster = spec.name;
  plan.version = to.ToString();
  plan.snapshot = snapshot;
  plan.repository = repository;
  plan.watermark = WatermarkOf(world.cluster);
  DROVER_RETURN_IF_ERROR(ChooseIndices(
      request, world.cluster, SpaceForIndexes(request, spec, world, plan.watermark), &plan));
  DROVER_ASSIGN_OR_RETURN(const Match match, ChooseMember(request, spec, world, plan));
  DROVER_RETURN_IF_ERROR(PlaceOn(match, request, &plan));
  if (!exists) DROVER_RETURN_IF_ERROR(CheckStep(match, to));
  if (exists && plan.Compares())
    DROVER_RETURN_IF_ERROR(CheckRestorable(snapshot, plan.current_version));
  plan.has_older_snapshot = request.snapshot != RehearsalRequest::Snapshot::kJustTaken;
  if (plan.has_older_snapshot) {
    plan.left_out.push_back("The snapshot is from " + FormatTime(snapshot.started_at) +
                            ". To include later changes: drover snapshot create " + spec.name);
  }
  DescribeNode(id, match, to, &plan);
  return plan;
}

bool CanRehearseOnCopy(const ClusterSpec& spec, const World& world) {
  return !spec.service && spec.members.size() == 1 && world.cluster.nodes.size() == 1;
}

StatusOr<RehearsalPlan> PlanRehearsalOnCopy(const std::string& id, const RehearsalRequest& request,
                                            const ClusterSpec& spec, const World& world) {
  DROVER_ASSIGN_OR_RETURN(const Version to, TargetOf(request));
  RehearsalPlan plan;
  plan.cluster = spec.name;
  plan.version = to.ToString();
  DROVER_ASSIGN_OR_RETURN(const Match match, ChooseMember(request, spec, world, plan));
  DROVER_RETURN_IF_ERROR(CheckStep(match, to));
  DROVER_RETURN_IF_ERROR(ChooseIndices(request, world.cluster, 0, &plan));
  DROVER_RETURN_IF_ERROR(PlaceOn(match, request, &plan));
  plan.data_paths = DataPaths(*match.service, match.node);
  if (MountOf(*match.service->container, plan.data_paths.front()) == nullptr) {
    return FailedPrecondition("the data of " + match.Name() +
                              " is not on a volume, so Drover cannot copy it; "
                              "an upgrade needs one too: " +
                              printed::Repair(spec.name) + " --move-data");
  }
  plan.left_out_mounts = match.node->repo_paths;
  plan.watermark = WatermarkOf(world.cluster);
  AddCommonSettings(id, *match.node, &plan);
  return plan;
}

std::string RehearsedName(const std::string& index) {
  if (index.starts_with(kInsightsPrefix)) return "drover-rehearsal." + index;
  const bool is_of_plugin =
      index.starts_with('.') && !IsUserIndex(index) && !index.starts_with(".kibana");
  return is_of_plugin ? "drover-rehearsal" + index : index;
}

std::string RehearsalRemedy(const RehearsalPlan& plan, const RehearsedIndex& index) {
  const std::optional<Version> to = ParseVersion(plan.version);
  if (to && IndexIsTooOld(index.created_version, *to)) {
    return "reindex it before the upgrade: drover index reindex " + plan.cluster + " " +
           ShellArguments({index.name});
  }
  return std::string("fix the reported problem in the cluster, then ") +
         (plan.IsOnCopy() ? "" : "take a new snapshot and ") + "rehearse again";
}

}  // namespace drover::rollout
