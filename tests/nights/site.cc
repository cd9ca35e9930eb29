#include "tests/nights/site.h"

#include <algorithm>
#include <utility>

namespace drover::nights {
namespace {

constexpr size_t kDailyIndexes = 11;

}  // namespace

Site::Site(std::string cluster, int node_count, bool with_repository)
    : name(std::move(cluster)), has_repository(with_repository) {
  for (int i = 1; i <= node_count; ++i)
    nodes.push_back({name + std::to_string(i), "id-" + name + std::to_string(i)});
  while (indexes.size() < kDailyIndexes) RotateIndexes();
  rollout::SnapshotView& own = snapshots["owners"];
  own.repository = "backups";
  own.name = "owners";
  own.state = "SUCCESS";
}

Defect Site::DefectOf(int patch) const {
  return defects.contains(patch) ? defects.at(patch) : Defect::kNone;
}

bool Site::Answers() const {
  return 2 * std::ranges::count(nodes, true, &Node::running) > std::ssize(nodes);
}

int Site::DiskUse(const Node& node, bool with_backups) const {
  Indexes all = indexes;
  for (const auto* copies : {&node.retained, &node.backups}) {
    if (copies == &node.backups && !with_backups) continue;
    for (const auto& [key, copy] : *copies) all.insert(copy.indexes.begin(), copy.indexes.end());
  }
  return std::min(99, other_files + (kIndexSize * static_cast<int>(all.size())));
}

bool Site::RefusesWrites() const {
  return std::ranges::any_of(nodes,
                             [this](const Node& node) { return DiskUse(node) >= kFloodStage; });
}

void Site::Start(Node& node) {
  const Defect defect = DefectOf(node.patch);
  node.running = defect != Defect::kFailsStart && defect != Defect::kFailsTrial;
  node.exit_code = node.running ? 0 : 1;
  node.crashes = 0;
  node.started_at = Now();
  indexes_at_start = indexes;
  if (node.running) {
    ++node.joins;
  } else {
    node.stopped_at = Now();
    rejected = std::max(rejected, node.patch);
  }
}

void Site::Tick() {
  for (Node& node : nodes) {
    const Defect defect = DefectOf(node.patch);
    const bool is_soon = defect == Defect::kCrashesSoon;
    if (!node.running || (!is_soon && defect != Defect::kCrashesNextDay) ||
        Now() - node.started_at < std::chrono::minutes(is_soon ? 8 : 600))
      continue;
    ++node.crashes;
    node.started_at = Now();
    indexes_at_start = indexes;
    if (is_soon) rejected = std::max(rejected, node.patch);
  }
  if (!clients_write || !Answers() || RefusesWrites()) return;
  ++indexes.rbegin()->second;
  ++acknowledged[indexes.rbegin()->first];
}

void Site::RotateIndexes() {
  if (!Answers()) return;
  indexes["logs-" + std::to_string(++day)] = 100;
  if (indexes.size() > kDailyIndexes) indexes.erase(indexes.begin());
  acknowledged = indexes;
}

}  // namespace drover::nights
