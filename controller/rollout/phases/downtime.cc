#include "controller/rollout/phases/downtime.h"

#include <algorithm>

#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/snapshots/write_hold.h"
#include "controller/rollout/planning/versions/old_indexes.h"
#include "controller/rollout/rollback/lost_writes.h"
#include "controller/rollout/writes/closed_start.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::rollout {
namespace {

// Drover stores no secret; see P6. The cleanup has the write hold of a stored rollout.
SettingTexts TransientSettingsToKeep(const Engine& e, const ClusterObservation& cluster) {
  SettingTexts settings = WithoutSecrets(cluster.transient_settings);
  std::erase_if(settings, [&e](const auto& one) {
    return one.second == kOmittedSecret ||
           (IsWriteHoldSetting(one.first) && e.r().cleanup.Find(one.first) != nullptr);
  });
  return settings;
}

}  // namespace

bool CausesDowntime(const Engine& e, int slot) {
  return slot >= 0 && !e.IsCompanion(slot) && !e.plan().OfService() &&
         (e.plan().StopsAll() || TakesClusterDown(e.plan(), slot));
}

void BeginDowntime(Engine& e, const World& world) {
  const auto stops = [&e](int i) {
    return CausesDowntime(e, i) && e.member(i).step == MemberStep::kStop;
  };
  if (std::ranges::none_of(e.Batch(), stops)) return;
  const bool answers = world.cluster_error.empty();
  if (answers) e.r().cleanup.RecordTransient(TransientSettingsToKeep(e, world.cluster));
  std::optional<Downtime>& downtime = e.r().summary.downtime;
  if (answers && !IsClosed(e.r())) {
    // A repair starts only the nodes that are down.
    if (!e.plan().request.repair) downtime = Downtime{.from = e.now()};
  } else if (!downtime || downtime->until) {
    downtime = Downtime();
  }
}

void EndDowntime(Engine& e, int slot) {
  std::optional<Downtime>& downtime = e.r().summary.downtime;
  if (downtime && CausesDowntime(e, slot) && !e.member(slot).closed) downtime->until = e.now();
}

void NoteWrittenIndexes(Engine& e, const World& world) {
  if (!e.plan().HasDowntime() || !e.r().inventory || !e.r().inventory->marks.is_read) return;
  const WriteMarks& before = e.r().inventory->marks;
  std::vector<std::string>& written = e.r().summary.written_indexes;
  for (const auto& [name, index] : world.contents.marks.indexes) {
    const std::string target = DataStreamOrIndex(name);
    // Without a mark of a shard, all its operations would count.
    const bool is_marked = !before.indexes.contains(name) ||
                           std::ranges::count(before.indexes.at(name).shards, ShardMark()) == 0;
    if (is_marked && IsUserIndex(name) && !IsHousekeepingIndex(name) &&
        !std::ranges::contains(written, target) && OperationsOn(name, index, before) > 0)
      written.push_back(target);
  }
}

}  // namespace drover::rollout
