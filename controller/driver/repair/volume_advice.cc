#include "controller/driver/repair/volume_advice.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/repair/repair_plan.h"

namespace drover::driver {
namespace {

using rollout::DiagnosedNode;
using When = RepairReport::When;

std::vector<std::string> UserIndexesOf(const rollout::UnusedVolume& volume) {
  std::vector<std::string> names;
  std::ranges::copy_if(volume.indexes, std::back_inserter(names), rollout::IsUserIndex);
  return names;
}

bool HasUserIndex(const std::vector<DiagnosedNode>& nodes, const rollout::World& world) {
  const auto stores_one = [](const DiagnosedNode& node) {
    return std::ranges::any_of(node.facts().indexes,
                               [](const auto& one) { return rollout::IsUserIndex(one.first); });
  };
  return std::ranges::any_of(nodes, stores_one) ||
         std::ranges::any_of(world.cluster.indices, rollout::IsUserIndex,
                             &rollout::IndexView::name);
}

VolumeNeed VolumeNeedOf(const DiagnosedNode& node, const rollout::World& world, bool has_index) {
  const rollout::NodeFacts& facts = node.facts();
  const auto& container = node.service.container;
  const bool has_run = container && container->state != "created";
  // Only the node itself can say what it has in its container.
  const bool is_unread = facts.directory.empty() && has_run;
  VolumeNeed need;
  need.movable = container && !facts.data_path.empty() && (is_unread || facts.has_data) &&
                 rollout::LacksNamedVolume(*container, facts.data_path);
  need.blocks_repair = need.movable && node.down && !facts.unreadable.empty();
  need.lacks_data = is_unread ? !has_index && world.cluster_error.empty()
                              : !has_index || (node.down && !facts.has_data);
  for (const rollout::UnusedVolume& volume : facts.unused_volumes) {
    if (!UserIndexesOf(volume).empty()) need.unused_volumes.push_back(volume.name);
  }
  return need;
}

void ListUnusedVolumes(const std::string& repair, const DiagnosedNode& node, bool is_alone,
                       When when, RepairReport* report) {
  for (const rollout::UnusedVolume& volume : node.facts().unused_volumes) {
    const std::vector<std::string> indexes = UserIndexesOf(volume);
    if (indexes.empty()) continue;
    const std::string text = "The unused volume " + volume.name +
                             (is_alone ? "" : " on " + node.member.host) + " holds " +
                             NearestInWords(indexes, "") + ", last written by " +
                             (volume.version.empty() ? "an unknown version" : volume.version) +
                             " at " + FormatTime(volume.written_at) + "." +
                             (volume.name.starts_with(node.member.project + "_")
                                  ? ""
                                  : " It may belong to another project that is down.");
    report->Advise(is_alone ? rollout::Advice{text + " To mount it:",
                                              repair + " --mount-volume " + ShellWord(volume.name)}
                            : rollout::Advice{text},
                   when);
  }
}

}  // namespace

void AdviseOnVolumes(const std::string& cluster, const rollout::World& world, bool is_new_cluster,
                     RepairReport* report) {
  const std::string repair = printed::Repair(cluster);
  const bool has_index = !is_new_cluster && HasUserIndex(report->nodes, world);
  const bool is_alone = report->nodes.size() == 1;
  std::vector<std::string> empty_nodes;
  for (size_t i = 0; i < report->nodes.size(); ++i) {
    const DiagnosedNode& node = report->nodes[i];
    VolumeNeed need = VolumeNeedOf(node, world, has_index);
    need.node = i;
    if (need.movable || !need.unused_volumes.empty()) report->volume_needs.push_back(need);
    if (need.blocks_repair)
      report->Advise(
          {"Do not run docker compose up or down yet. To move the data to a named volume, and "
           "start it there:",
           repair + " --move-data"});
    if (!need.lacks_data && !node.down) {
      if (need.movable)
        report->Advise(
            {"The data is not on a named volume, so a new container can start empty. To move it:",
             repair + " --move-data"},
            When::kAfterwards);
      // A client may have created its index again on an empty volume.
      if (!need.unused_volumes.empty())
        report->Advise({"If you miss data, it may be in a volume that no container uses."},
                       When::kAfterwards);
      ListUnusedVolumes(repair, node, is_alone, When::kAfterwards, report);
    }
    if (!need.lacks_data) continue;
    if (!need.unused_volumes.empty()) empty_nodes.push_back(node.name);
    if (!need.unused_volumes.empty() && !has_index && !is_new_cluster && !node.down)
      report->Advise({"The cluster has none of your indexes."});
    ListUnusedVolumes(repair, node, is_alone, When::kNow, report);
    const bool is_missing = node.down && !node.facts().has_data;
    if (const std::string why = node.facts().unused_volumes_error; !why.empty()) {
      const rollout::Advice note{"Drover could not look for data in all unused volumes of " +
                                 node.member.host + ": " + why + "."};
      report->Advise(note, is_missing ? When::kNow : When::kAfterwards);
    } else if (need.unused_volumes.empty() &&
               ((is_missing && !rollout::ServesEveryShard(world)) || is_new_cluster)) {
      report->Advise({"No unused volume of " + node.member.host +
                      " holds an index. Restore a snapshot or a restic backup, if you have one."});
    }
  }
  if (!is_alone && !empty_nodes.empty())
    report->Advise(
        {"To mount them, run the repair with one --mount-volume NODE=VOLUME for each of " +
         ListInWords(empty_nodes) + "."});
}

}  // namespace drover::driver
