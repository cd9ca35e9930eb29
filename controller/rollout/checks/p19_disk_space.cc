#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <vector>

#include "controller/model/watermark.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/checks/write_blocks.h"

namespace drover::rollout {
namespace {

constexpr double kAll = 100.0;
constexpr char kAskForDisks[] = "check that these nodes answer GET _nodes/stats/fs";

std::string Percent(double value) { return std::to_string(static_cast<int>(value)) + "%"; }

std::string Gigabytes(double bytes) {
  constexpr double kGiga = 1024.0 * 1024 * 1024;
  return std::to_string(static_cast<int64_t>(bytes / kGiga)) + " GB free";
}

// The cluster looks at no disk with the threshold off, nor where no other node could take a shard.
std::string NotLookedAt(const ClusterObservation& cluster) {
  const auto data_nodes = std::count_if(cluster.nodes.begin(), cluster.nodes.end(),
                                        [](const NodeView& node) { return node.HoldsData(); });
  if (!cluster.disk_threshold_enabled) {
    return "cluster.routing.allocation.disk.threshold_enabled is false";
  }
  return data_nodes <= 1 ? "there is one data node" : "";
}

// What the pull adds to the node's disk. Disks of the same size are taken to be the same one.
double PulledBytes(const Match& match, double total) {
  if (match.host == nullptr || match.host->disks.empty() || match.project == nullptr ||
      match.service == nullptr || !match.service->container) {
    return 0;
  }
  const auto& images = match.project->images;
  const bool same_disk =
      std::abs(static_cast<double>(match.host->disks.front().total_bytes) - total) < total / 1000;
  const bool pulls = !images.empty() && std::ranges::none_of(images, &ImageView::present);
  return same_disk && pulls ? static_cast<double>(match.service->container->image_bytes) : 0;
}

// What the backups of the host's nodes copy to this node's disk. Those for the return of a node are
// small, and released once it has joined.
double CopiedBytes(const CheckInput& in, const Match& match) {
  if (match.service == nullptr || !match.service->backup || !match.service->backup->on_data_disk)
    return 0;
  uint64_t bytes = 0;
  for (const Match& other : in.matches) {
    if (other.host != match.host || other.node == nullptr || other.service == nullptr) continue;
    const std::optional<BackupEstimate>& backup = other.service->backup;
    if (backup && backup->device == match.service->backup->device &&
        IsCopied(in.request, other.node->version, *other.node))
      bytes += backup->copied_bytes;
  }
  return static_cast<double>(bytes);
}

// Above the high watermark no index can be created, and above the flood stage every write fails.
std::optional<Finding> JudgeGrowth(const CheckInput& in, const Match& match) {
  const ClusterObservation& cluster = in.world.cluster;
  const NodeView* node = match.node;
  if (node == nullptr || !node->HoldsData() || node->disk_used_percent.value_or(kAll) >= kAll)
    return {};
  const auto free = static_cast<double>(node->disk_free_bytes);
  const double total = free * kAll / (kAll - *node->disk_used_percent);
  const auto exceeds = [&](const std::string& text, double added) {
    return ParseWatermark(text).IsReached(total, free - added);
  };
  const std::string high = HighWatermarkOf(cluster);
  const std::string flood = FloodStageOf(cluster);
  const std::string disk =
      "the disk of " + node->name + " is " + Percent(*node->disk_used_percent) + " full";
  const double pulled = PulledBytes(match, total);
  const double copied = CopiedBytes(in, match);
  for (const std::string& mark : {flood, high}) {
    if (exceeds(mark, 0) || !exceeds(mark, pulled + copied)) continue;
    const std::string cause = exceeds(mark, pulled)
                                  ? "the new image"
                                  : "the " + std::to_string(static_cast<int64_t>(copied) >> 20) +
                                        " MB that the volume backup cannot link";
    return Block(disk + ", and " + cause + " would take it past the watermark of " + mark +
                     ", where OpenSearch blocks writes",
                 "free disk space first, for example with docker image prune");
  }
  const auto stored = in.world.inspection.stored_bytes.find(node->id);
  if (in.request.strategy != Strategy::kFull || stored == in.world.inspection.stored_bytes.end() ||
      !exceeds(high, pulled + copied + static_cast<double>(stored->second))) {
    return {};
  }
  return Warn(disk +
                  ", and its volume backup grows as OpenSearch merges segments, at most to the "
                  "size of the data; that is past the high watermark (" +
                  high + ")",
              "remove the backup once the new version works: drover leftovers " + in.spec.name);
}

Finding JudgeLowWatermark(const CheckInput& in) {
  const std::string& text = in.world.cluster.low_disk_watermark;
  const Watermark watermark = ParseWatermark(text);
  const bool by_bytes = watermark.free_bytes > 0;
  const std::string limit = by_bytes ? text + " free" : Percent(watermark.used_percent);
  const std::string above = "disk use at or above the low watermark (" + limit + "): ";
  const std::string remedy =
      "free disk space first: replicas cannot be allocated to a node above the watermark";
  std::vector<std::string> full, unknown;
  std::vector<Problem> problems;
  const NodeView* fullest = nullptr;
  const auto shown = [&](const NodeView& node) {
    return by_bytes ? Gigabytes(static_cast<double>(node.disk_free_bytes))
                    : Percent(*node.disk_used_percent);
  };
  const auto is_fuller = [&](const NodeView& a, const NodeView& b) {
    return by_bytes ? a.disk_free_bytes < b.disk_free_bytes
                    : *a.disk_used_percent > *b.disk_used_percent;
  };
  for (const NodeView& node : in.world.cluster.nodes) {
    if (node.HoldsData() && !node.disk_used_percent) unknown.push_back(node.name);
    if (!node.HoldsData() || !node.disk_used_percent || !in.IsAffected(node)) continue;
    if (fullest == nullptr || is_fuller(node, *fullest)) fullest = &node;
    if (*node.disk_used_percent >= watermark.used_percent ||
        static_cast<double>(node.disk_free_bytes) < watermark.free_bytes) {
      full.push_back(node.name + " " + shown(node));
      problems.push_back({above + full.back(), remedy, "node " + node.id});
    }
  }
  const std::string seen =
      fullest == nullptr ? "no disk usage reported" : "fullest disk " + shown(*fullest);
  if (const std::string why = NotLookedAt(in.world.cluster); !why.empty()) {
    return Pass(why + ", so disk watermarks do not block replica allocation; " + seen);
  }
  if (!full.empty()) {
    Finding finding = Block(above + Join(full), remedy);
    finding.problems = std::move(problems);
    return finding;
  }
  if (!unknown.empty()) return NotChecked("no disk usage from " + Join(unknown), kAskForDisks);
  return Pass(seen + ", low watermark " + limit);
}

Finding JudgeWatermarks(const CheckInput& in) {
  Finding worst = JudgeLowWatermark(in);
  if (worst.verdict == Verdict::kBlock) return worst;
  const bool grows = in.request.HasTarget() && in.world.cluster.disk_threshold_enabled;
  for (const Match& match : in.matches) {
    const std::optional<Finding> found = grows ? JudgeGrowth(in, match) : std::nullopt;
    if (found && found->verdict == Verdict::kBlock) return *found;
    if (found) worst = *found;
  }
  return worst;
}

Finding RunP19(const CheckInput& in) {
  Finding disks = JudgeWatermarks(in);
  const Problem blocks = WriteBlocks(in.world.cluster);
  if (blocks.empty()) return disks;
  if (disks.verdict != Verdict::kBlock) return Warn(blocks.what, blocks.remedy);
  disks.evidence += "; " + blocks.what;
  disks.remedy += ". " + blocks.remedy;
  return disks;
}

}  // namespace

Check P19() {
  return {.id = "P19",
          .title = "Disk watermarks",
          .asks =
              "GET _nodes/stats/fs; cluster.routing.allocation.disk.watermark.* and "
              "threshold_enabled; disk blocks",
          .repeat = Repeat::kEachStop,
          .run = &RunP19};
}

}  // namespace drover::rollout
