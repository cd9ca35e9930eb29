#include "controller/rollout/writes/planned_copy.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <ranges>
#include <utility>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/rollback/lost_writes.h"
#include "controller/rollout/rollback/newer_data.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/writes/automatic_revert.h"
#include "controller/rollout/writes/changed_objects.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::rollout {
namespace {

constexpr size_t kMostNamedInCopy = 20;
// For one node with two cores (scripts/bench keep_writes).
constexpr double kCopiedDocumentsPerSecond = 30'000, kCopiedBytesPerSecond = 10e6;
constexpr char kBetweenAttempts[] = "what clients wrote between the attempts at the rollback";
constexpr Millis kLongCopy = std::chrono::minutes(5);

std::vector<std::string> IndexesGoneSince(const WriteMarks& before, const WriteMarks& now) {
  std::vector<std::string> names;
  for (const auto& [name, index] : before.indexes) {
    if (!IsSystemIndex(name, index) && !now.indexes.contains(name)) names.push_back(name);
  }
  return names;
}

CheckResult JudgeWrites(const char* title, const Finding& finding) {
  return Judge({.id = "B12", .title = title, .repeat = Repeat::kOnce}, finding, {});
}

}  // namespace

std::optional<uint64_t> OperationsToCopy(const Undo& undo, const WriteMarks& now) {
  if (!now.is_read || !undo.expected.marks.is_read || !undo.first_attempt.empty())
    return std::nullopt;
  uint64_t count = 0;
  for (const auto& [name, index] : now.indexes)
    count += OperationsOn(name, index, undo.expected.marks);
  return count;
}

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

const WriteMarks& MarksOfBackup(const Rollout& rollback) {
  const std::optional<Undo>& undo = rollback.plan->undo;
  return undo && undo->expected.marks.is_read ? undo->expected.marks : rollback.writes.backup();
}

bool LacksMarksOfVolumes(const Plan& plan) {
  return plan.undo && plan.undo->tier == 2 && !plan.undo->expected.marks.is_read;
}

bool MayHaveWrites(const Plan& plan, const std::vector<MemberState>& states, const World& world) {
  return world.cluster_error.empty() || plan.undo->lossy ||
         !WhyNotLossless(plan, states, world).empty();
}

void PlanCopy(const World& world, bool has_outdated_backup, Plan* plan) {
  Undo& undo = *plan->undo;
  // After an attempt, the cluster says nothing about the data that it has replaced.
  if (undo.first_attempt.empty() && (has_outdated_backup || MayHaveWrites(*plan, {}, world)))
    undo.goal = WritesGoal::kKeepMost;
  if (undo.CopiesWrites() && world.cluster_error.empty()) undo.goal = WritesGoal::kKeepAll;
  if (undo.CopiesWrites() && plan->request.accept_loss) undo.goal = WritesGoal::kKeepMost;
  const std::optional<uint64_t> count = OperationsToCopy(undo, world.contents.marks);
  std::string text = "keeps every write; no client has made one since the backup so far";
  if (undo.attempt_has_served) {
    text = "keeps what clients wrote before the first attempt";
  } else if (undo.CopiesWrites() &&
             (!count || has_outdated_backup ||
              HaveClientsWritten(undo.expected.marks, world.contents.marks))) {
    const std::vector<std::string> gone =
        count ? IndexesGoneSince(undo.expected.marks, world.contents.marks)
              : std::vector<std::string>();
    text = (gone.empty() ? "" : "deletes index " + Join(gone, kMostNamedInCopy) + " again, and ") +
           "keeps what clients have written since the backup";
    if (count > 0) text += " (" + Count(*count, "operation") + " so far)";
    text +=
        ExpectedCopyTime(*plan, world) > kLongCopy
            ? "; search is down during that copy. For a short outage, add --discard-writes, and "
              "merge the writes afterwards: " +
                  printed::KeepWrites(plan->spec.name)
            : "; for exactly the backup, add --discard-writes";
  }
  if (const auto objects = FindObjectChanges(undo, world).kept; !objects.empty())
    text += "; it keeps the changes to " + ListInWords(objects);
  if (undo.CopiesWrites() && !world.cluster_error.empty())
    text +=
        "; the cluster does not answer, so the rollback goes on even if some writes cannot be kept";
  undo.loss = text + undo.loss;
}

Millis ExpectedCopyTime(const Plan& plan, const World& world) {
  const Inventory& backup = plan.undo->expected;
  const WriteMarks& now = world.contents.marks;
  if (!OperationsToCopy(*plan.undo, now)) return {};
  double seconds = 0;
  for (const IndexView& index : world.cluster.indices) {
    if (!now.indexes.contains(index.name)) continue;
    const uint64_t operations = OperationsOn(index.name, now.indexes.at(index.name), backup.marks);
    // A document is copied or deleted once, however many operations it has had.
    const uint64_t documents = index.docs.value_or(operations);
    const auto before = backup.documents.find(index.name);
    const auto changed = static_cast<double>(
        std::min(operations, documents + (before == backup.documents.end() ? 0 : before->second)));
    const double share = std::min(1.0, changed / std::max(1.0, static_cast<double>(documents)));
    seconds += std::max(
        changed / kCopiedDocumentsPerSecond,
        share * static_cast<double>(index.primary_bytes.value_or(0)) / kCopiedBytesPerSecond);
  }
  return std::chrono::seconds(static_cast<int64_t>(seconds));
}

std::string CommandToRepeat(const Plan& rollback) {
  std::vector<std::string> checks;
  std::string reason;
  for (const Waiver& waiver : rollback.request.waivers) {
    checks.push_back(waiver.check);
    reason = waiver.reason;
  }
  return printed::RollbackOf(rollback.undo->rollout) +
         (rollback.undo->tier == 3 ? " --tier 3" : "") + printed::Waivers(checks, reason);
}

Loss LossBetweenAttempts(const RolloutId& rollback) {
  return {"", std::string(kBetweenAttempts) + " is only in the leftover " + RetainedName(rollback)};
}

CheckResult CheckCopy(const Plan& plan, const CopyPreview& preview, const World& world,
                      const Rollout& last) {
  const char* title = "Writes since the backup";
  const Undo& undo = *plan.undo;
  const bool needs_all = undo.goal == WritesGoal::kKeepAll;
  std::vector<Loss> losses = preview.losses;
  losses.append_range(FindObjectChanges(undo, world).lost);
  if (needs_all && undo.attempt_has_served) losses.push_back({"", kBetweenAttempts});
  std::string evidence;
  if (!preview.obstacle.empty()) {
    const uint64_t count = OperationsToCopy(undo, world.contents.marks).value_or(0);
    evidence = "no write can be kept" + (count > 0 ? " (" + Count(count, "operation") + ")" : "") +
               ": " + preview.obstacle;
  } else if (!losses.empty()) {
    evidence = "cannot be kept: " + Joined(DescribeLosses(losses), "; ");
  } else if (const std::string why = WhyNoRevert(plan); needs_all && !why.empty()) {
    return JudgeWrites(
        title, Block("Drover could not revert a failed copy, because " + why,
                     "to keep what it can then: " + printed::AcceptingLoss(CommandToRepeat(plan))));
  } else {
    return JudgeWrites(title, Pass("nothing is known to prevent their copy"));
  }
  if (!needs_all)
    return JudgeWrites(title, Warn(evidence, "the rollback goes on; the retained data keeps them"));
  const auto is_upgraded_again = [&](size_t i) {
    const NodeView* node =
        NodeOf(last.plan->members[i], world.cluster.nodes, last.members[i].container);
    return IsUpgradedAgain(last, i, node == nullptr ? std::nullopt : ParseVersion(node->version));
  };
  const bool can_resume =
      undo.attempt_has_served && last.plan->undo && last.phase == Phase::kPaused &&
      std::ranges::none_of(std::views::iota(0UZ, last.members.size()), is_upgraded_again);
  Finding finding = Block(
      evidence,
      (can_resume ? "to keep them, finish the paused rollback: " + printed::Resume(last.id.str())
                  : "fix that") +
          "; or to go back without them: " + printed::AcceptingLoss(CommandToRepeat(plan)));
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
  for (const PlannedMember& node : plan.members) {
    if (written || (world.Host(node.host) != nullptr && world.Host(node.host)->connected)) continue;
    return JudgeWrites(title, Block("whether clients have reached " + node.name +
                                        " is unknown while its agent is not connected",
                                    "try again when " + node.host + " is back"));
  }
  return JudgeWrites(
      title, Block(std::string(written ? "clients have" : "clients may have") +
                       " written since the rollback, and a revert loses those writes",
                   "a new upgrade keeps them: " + printed::Upgrade(plan.spec.name, plan.Target()) +
                       "; to revert without them: " + printed::Revert(undo.reverts) +
                       " --discard-writes"));
}

std::string DescribeCopy(const RetainedWrites& writes) {
  const CopyResult& copy = writes.copy();
  const bool is_whole = writes.state() == WritesState::kKept;
  if (!is_whole && copy.finished.empty() && copy.objects.empty() && copy.copied + copy.deleted == 0)
    return "Kept none of the writes since the backup.";
  const std::vector<std::string> counts = DescribeCounts(copy.objects);
  const std::string objects =
      counts.empty() ? "" : " Kept the changes to " + ListInWords(counts) + ".";
  if (is_whole && copy.copied + copy.deleted == 0)
    return "Kept every write since the backup." + objects;
  return std::string(is_whole ? "Kept every write" : "Kept a part of the writes") +
         " since the backup: " + Count(copy.copied, "document") + " copied, and " +
         std::to_string(copy.deleted) + " deleted." + objects;
}

std::vector<std::string> DescribeUnkeptWrites(const Rollout& rollout) {
  const RetainedWrites& writes = rollout.writes;
  const std::optional<Undo>& undo = rollout.plan->undo;
  std::vector<std::string> lines;
  const auto add = [&lines](const char* label, const std::vector<Loss>& losses) {
    for (const std::string& loss : DescribeLosses(losses)) lines.push_back(label + loss);
  };
  if (undo && undo->failed) {
    lines = {"The rollback has failed: " + undo->failed->reason};
    add("cannot be kept: ", undo->failed->losses);
  } else if (HasLeftToRevert(rollout) || (rollout.phase == Phase::kPaused && writes.AreOwed())) {
    add("cannot be kept: ", writes.copy().losses);
  } else if (HasEnded(rollout.phase) && HasReplacedData(rollout) && undo && undo->KeepsWrites() &&
             writes.AreUnkept()) {
    lines = {DescribeCopy(writes) + " The retained data has what is missing."};
    add("not kept: ", writes.copy().losses);
  }
  return lines;
}

bool WasCopiedTo(const Rollout& rollout) {
  const RetainedWrites& writes = rollout.writes;
  return !writes.copy().finished.empty() || writes.copy().copied + writes.copy().deleted > 0 ||
         (writes.HasClosedStart() && writes.state() == WritesState::kKept);
}

}  // namespace drover::rollout
