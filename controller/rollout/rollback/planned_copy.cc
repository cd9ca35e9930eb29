#include "controller/rollout/rollback/planned_copy.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/rollback/lost_writes.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rollback/unkept_history.h"

namespace drover::rollout {
namespace {

constexpr size_t kMostNamedInCopy = 20;
// A cautious figure for one node with two cores.
constexpr uint64_t kCopiedPerSecond = 10'000;

bool HasOtherDocuments(const std::string& name, const IndexMarks& now, const WriteMarks& before) {
  for (size_t i = 0; i < now.shards.size(); ++i) {
    const ShardMark was = before.Of(name, i);
    if (now.shards[i].operations != was.operations ||
        (!was.history.empty() && now.shards[i].history != was.history))
      return true;
  }
  return false;
}

std::vector<std::string> IndexesGoneSince(const WriteMarks& before, const WriteMarks& now) {
  std::vector<std::string> names;
  for (const auto& [name, index] : before.indexes) {
    if (!IsSystemIndex(name, index) && !now.indexes.contains(name)) names.push_back(name);
  }
  return names;
}

// No value if the cluster cannot say.
std::optional<uint64_t> OperationsToCopy(const Undo& undo, const World& world) {
  const WriteMarks& now = world.contents.marks;
  if (!now.is_read || !undo.expected.marks.is_read || !undo.first_attempt.empty())
    return std::nullopt;
  uint64_t count = 0;
  for (const auto& [name, index] : now.indexes)
    count += OperationsOn(name, index, undo.expected.marks);
  return count;
}

CheckResult JudgeWrites(const char* title, const Finding& finding) {
  return Judge({.id = "B12", .title = title, .repeat = Repeat::kOnce}, finding, {});
}

}  // namespace

uint64_t OperationsOn(const std::string& name, const IndexMarks& index, const WriteMarks& before) {
  uint64_t count = 0;
  for (size_t i = 0; i < index.shards.size() && !IsSystemIndex(name, index); ++i) {
    const ShardMark &is = index.shards[i], was = before.Of(name, i);
    count +=
        is.operations - std::min(is.operations, was.history == is.history ? was.operations : 0);
  }
  return count;
}

bool HaveClientsWritten(const WriteMarks& before, const WriteMarks& now) {
  const auto has_changed = [&before](const auto& one) {
    const auto& [name, index] = one;
    const auto was = before.indexes.find(name);
    return !IsSystemIndex(name, index) &&
           (was == before.indexes.end() || was->second.uuid != index.uuid ||
            was->second.revision != index.revision || HasOtherDocuments(name, index, before));
  };
  return std::ranges::any_of(now.indexes, has_changed) || !IndexesGoneSince(before, now).empty();
}

std::vector<std::string> ChangedPluginIndexes(const WriteMarks& before, const WriteMarks& now) {
  std::vector<std::string> names;
  for (const auto& [name, index] : now.indexes) {
    if (IsSystemIndex(name, index) && !IsHousekeepingIndex(name) &&
        HasOtherDocuments(name, index, before))
      names.push_back(name);
  }
  return names;
}

const WriteMarks& MarksOfBackup(const Rollout& rollback) {
  const std::optional<Undo>& undo = rollback.plan->undo;
  return undo && undo->expected.marks.is_read ? undo->expected.marks : rollback.writes.backup;
}

bool LacksMarksOfVolumes(const Plan& plan) {
  return plan.undo && plan.undo->tier == 2 && !plan.undo->expected.marks.is_read;
}

bool MayHaveWrites(const Plan& plan, const std::vector<MemberState>& states, const World& world) {
  const Inventory& backup = plan.undo->expected;
  if (!world.contents.marks.is_read)
    return plan.undo->lossy || !WhyNotLossless(plan, states, world).empty();
  if (!backup.marks.is_read) return true;
  const SectionChanges objects =
      CompareSection(kMetadataSection, backup, TakeInventory(plan.spec, world));
  return HaveClientsWritten(backup.marks, world.contents.marks) || !objects.added.empty() ||
         !objects.changed.empty() || !objects.missing.empty();
}

void DescribeKeptWrites(const World& world, Plan* plan) {
  Undo& undo = *plan->undo;
  std::string text = "keeps every write; no client has made one since the backup so far";
  if (undo.attempt_has_served) {
    text = "keeps what clients wrote before the first attempt";
  } else if (undo.has_writes) {
    const std::optional<uint64_t> count = OperationsToCopy(undo, world);
    const std::vector<std::string> gone =
        count ? IndexesGoneSince(undo.expected.marks, world.contents.marks)
              : std::vector<std::string>();
    text = (gone.empty() ? "" : "deletes index " + Join(gone, kMostNamedInCopy) + " again, and ") +
           "keeps what clients have written since the backup";
    if (count > 0)
      text +=
          " (" + std::to_string(*count) + (count == 1 ? " operation" : " operations") + " so far)";
    text += "; for exactly the backup, add --discard-writes";
  }
  const std::vector<std::string> of_plugins =
      ChangedPluginIndexes(undo.expected.marks, world.contents.marks);
  if (!of_plugins.empty() && undo.expected.marks.is_read) {
    text += "; these belong to their version, and return to the backup: " +
            Join(of_plugins, kMostNamedInCopy);
  } else if (undo.has_writes && !world.contents.marks.is_read) {
    text += "; cluster settings, plugins' indexes and Dashboards' objects return to the backup";
  }
  undo.loss = text + undo.loss;
}

Millis ExpectedCopyTime(const Plan& plan, const World& world) {
  const Undo& undo = *plan.undo;
  const uint64_t all = OperationsToCopy(undo, world).value_or(0);
  uint64_t appended = 0;
  for (const IndexView& index : world.cluster.indices) {
    const auto marks = world.contents.marks.indexes.find(index.name);
    if (marks == world.contents.marks.indexes.end()) continue;
    const auto before = undo.expected.documents.find(index.name);
    const uint64_t operations = OperationsOn(index.name, marks->second, undo.expected.marks);
    if (index.docs >= operations + (before == undo.expected.documents.end() ? 0 : before->second))
      appended += operations;
  }
  const uint64_t while_closed = all > kMostWhileClosed ? all - std::min(all, appended) : all;
  return std::chrono::seconds(while_closed / kCopiedPerSecond);
}

CheckResult CheckCopy(const Plan& plan, const CopyPreview& preview, const World& world) {
  const char* title = "Writes since the backup";
  const std::string retained = "the retained data keeps them";
  if (preview.obstacle.empty()) {
    return JudgeWrites(title, preview.not_kept.empty()
                                  ? Pass("nothing is known to prevent their copy")
                                  : Warn("cannot be kept: " + Joined(preview.not_kept, "; "),
                                         "continue only if you accept that; " + retained));
  }
  const std::string evidence = "no write can be kept: " + preview.obstacle;
  // With half of its nodes gone, a cluster may answer and still not serve.
  if (!world.cluster_error.empty() || world.cluster.health.status == "red")
    return JudgeWrites(title, Warn(evidence, "the rollback goes on, and " + retained));
  Finding finding = Block(
      evidence, "fix that; or to go back without them: " + printed::RollbackOf(plan.undo->rollout) +
                    " --discard-writes");
  finding.needs_admin_certificate = preview.needs_admin_certificate;
  return JudgeWrites(title, finding);
}

CheckResult CheckRevertLoss(const Plan& plan, const World& world) {
  const char* title = "Writes since the rollback";
  const Undo& undo = *plan.undo;
  const bool is_counted = undo.operations && world.cluster_error.empty();
  const std::optional<uint64_t> written =
      is_counted ? WrittenSince(*undo.operations, world.cluster) : std::nullopt;
  if (!undo.lossy || written == 0) return JudgeWrites(title, Pass("there are none"));
  if (plan.request.discard_writes) return JudgeWrites(title, Pass("they are discarded"));
  return JudgeWrites(
      title, Block(std::string(written ? "clients have" : "clients may have") +
                       " written since the rollback, and a revert loses those writes",
                   "a new upgrade keeps them: " + printed::Upgrade(plan.spec.name, plan.Target()) +
                       "; to revert without them: " + printed::Revert(undo.reverts) +
                       " --discard-writes"));
}

std::string DescribeCopy(const RetainedWrites& writes) {
  const CopyResult& copy = writes.copy;
  const bool is_whole = writes.state == WritesState::kKept;
  if (!is_whole && copy.finished.empty() && copy.copied + copy.deleted == 0)
    return "Kept none of the writes since the backup" +
           std::string(writes.needs_open_copy ? " so far." : ".");
  if (is_whole && copy.copied + copy.deleted == 0) return "Kept every write since the backup.";
  return std::string(is_whole ? "Kept every write" : "Kept a part of the writes") +
         " since the backup: " + std::to_string(copy.copied) +
         (copy.copied == 1 ? " document" : " documents") + " copied, and " +
         std::to_string(copy.deleted) + " deleted.";
}

std::vector<std::string> DescribeUnkeptWrites(const Rollout& rollout) {
  const RetainedWrites& writes = rollout.writes;
  if (!HasEnded(rollout.phase) || !HasReplacedData(rollout) || !rollout.plan->undo->keeps_writes ||
      writes.state != WritesState::kWaiting)
    return {};
  std::vector<std::string> lines = {DescribeCopy(writes) + " The retained data has the rest."};
  for (const std::string& problem : writes.copy.problems) lines.push_back("not kept: " + problem);
  return lines;
}

bool WasCopiedTo(const Rollout& rollout) {
  const RetainedWrites& writes = rollout.writes;
  return !writes.copy.finished.empty() || writes.copy.copied + writes.copy.deleted > 0 ||
         (writes.closing != Closing::kNone && writes.state == WritesState::kKept);
}

}  // namespace drover::rollout
