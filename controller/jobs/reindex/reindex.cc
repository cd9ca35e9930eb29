#include "controller/jobs/reindex/reindex.h"

#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/versions/old_indexes.h"

namespace drover::rollout {
namespace {

constexpr char kTemporary[] = "drover-reindex-";
constexpr char kKept[] = "drover-old-";

ReindexDecision Refuse(std::string text) { return {ReindexStep::kRefuse, std::move(text)}; }

// An index of the present major version is what the next one opens.
bool IsPresent(const ReindexView& view) {
  const auto created = ParseVersion(view.index.created_version);  // none for Elasticsearch's
  const auto present = ParseVersion(view.version);
  return created && present && created->major >= present->major;
}

std::string Documents(const ReindexSide& side) {
  return side.documents ? std::to_string(*side.documents) : "?";
}

ReindexDecision Begin(const ReindexView& view, const ReindexMemory& memory) {
  if (view.name_is_alias)
    return Refuse(view.name + " is an alias: specify the index that it points to");
  if (!view.index.exists) return Refuse("there is no index " + view.name);
  if (IsPresent(view)) {
    return {ReindexStep::kDone, view.name + " is skipped: it was created by " +
                                    view.index.created_version + ", and the cluster runs " +
                                    view.version};
  }
  if (!view.obstacles.empty()) {
    return Refuse(view.name + " cannot be copied exactly, so nothing was changed: " +
                  Joined(view.obstacles, "; "));
  }
  if (memory.keep_old && view.is_protected) {
    return Refuse("the Security plugin would not protect a kept copy of " + view.name +
                  ", which may hold secrets: omit --keep-old");
  }
  if (memory.keep_old && view.old_is_kept) {
    return Refuse("index " + KeptIndex(view.name) +
                  " already exists from an earlier reindex: delete it if you no longer need it, or "
                  "omit --keep-old");
  }
  std::string text =
      "creating " + view.temporary_name + " with the settings and mappings of " + view.name;
  if (!view.policy.empty()) {
    text += "; the new index gets the ISM policy " + view.policy +
            " in its present state, repeats the actions of that state, and counts its age from now";
  }
  return {ReindexStep::kCreateTemporary, text};
}

// Two indexes whose documents must be the same; empty where they are, as far as numbers tell.
std::string WrongNumbers(const ReindexView& view) {
  const ReindexSide& index = view.index;
  const ReindexSide& copy = view.temporary;
  if (!index.documents || index.documents != copy.documents) {
    return view.temporary_name + " has " + Documents(copy) + " documents, but " + view.name +
           " has " + Documents(index) + " after the copy finished";
  }
  if (index.rows && copy.rows && index.rows != copy.rows) {
    return view.name + " has " + std::to_string(*index.rows) +
           " documents, including nested ones, but " + view.temporary_name + " has " +
           std::to_string(*copy.rows) +
           ": Drover's user may not see all of them; give it a role without document-level "
           "security";
  }
  return "";
}

// The copy is there: it is compared, then the old index goes.
ReindexDecision Prove(const ReindexView& view, const ReindexMemory& memory) {
  const std::string& name = view.name;
  const std::string& temporary = view.temporary_name;
  if (memory.writes && view.index.writes != memory.writes) {
    return Refuse(name +
                  " was written to during the copy because its write block was removed. Find out "
                  "what removed it, then run this again");
  }
  if (const std::string wrong = WrongNumbers(view); !wrong.empty()) return Refuse(wrong);
  if (view.temporary.unreadable) {
    if (view.temporary.writes != (view.task ? view.task->done : 0))
      return Refuse(temporary + " has taken other writes than those of the copy. Run this again");
  } else if (!memory.proof || !memory.proof->ended) {
    return {ReindexStep::kCompare, "comparing the documents of " + name + " and " + temporary};
  } else if (!memory.proof->difference.empty()) {
    return Refuse(temporary + " differs from " + name + ": " + memory.proof->difference);
  }
  if (!view.temporary.blocked || !view.is_proved) {
    return {ReindexStep::kBlockTemporary, "verified " + Documents(view.index) + " documents in " +
                                              temporary + "; blocking writes to it"};
  }
  if (view.temporary.copies < view.index.copies) {
    return {ReindexStep::kWait, "waiting for the replicas of " + temporary};
  }
  if (memory.keep_old && !view.old_is_kept) {
    return {ReindexStep::kKeepOld, "keeping the old index as " + KeptIndex(name)};
  }
  return {ReindexStep::kHandOver,
          "deleting the old " + name + "; its name and aliases now point to " + temporary};
}

// From the old index to the temporary one.
ReindexDecision Copy(const ReindexView& view, const ReindexMemory& memory) {
  const std::string& name = view.name;
  const std::string& temporary = view.temporary_name;
  if (!view.differences.empty()) {
    return Refuse("the new " + name +
                  " would differ from the old one: " + Joined(view.differences, "; "));
  }
  if (!view.index.open) return {ReindexStep::kOpen, "opening " + name + ", which is closed"};
  if (!view.index.ready || !view.temporary.ready) {
    return {ReindexStep::kWait, "waiting for the shards of " + name + " and " + temporary};
  }
  if (!memory.blocked) {
    return {ReindexStep::kBlock,
            "blocking writes to " + name + " and waiting for in-flight writes"};
  }
  if (!view.index.blocked) {
    return Refuse("the write block of " + name +
                  " was removed during the copy. Find out what removed it, then run this again");
  }
  if (view.task && !view.task->ended) {
    return {ReindexStep::kWait, "copying " + name + " to " + temporary};
  }
  if (view.task && !view.task->failure.empty()) {
    return Refuse("copying " + name + " to " + temporary + " failed: " + view.task->failure +
                  ". Fix the cause, then run this again");
  }
  if (!view.task && (!view.index.documents || view.index.documents != view.temporary.documents)) {
    return {ReindexStep::kCopy, "copying " + name + " to " + temporary};
  }
  return Prove(view, memory);
}

// From the temporary index back to the name. The temporary one is complete: it was blocked for
// writes when both had the same documents.
ReindexDecision CopyBack(const ReindexView& view) {
  const std::string& name = view.name;
  const std::string& temporary = view.temporary_name;
  if (!view.temporary.blocked) {
    return Refuse("index " + name + " was deleted outside Drover, and " + temporary +
                  " is not a complete copy of it. Restore it from a snapshot, and delete " +
                  temporary + " only then");
  }
  if (view.name_is_alias) return {ReindexStep::kFreeName, "releasing the name " + name};
  if (!view.index.exists) return {ReindexStep::kClone, "recreating " + name + " from " + temporary};
  if (view.index.cloned_from != view.temporary.uuid) {
    return Refuse("another client created an index " + name + " while its name was free. " +
                  temporary + " has all the old documents, and the new " + name +
                  " has those written since. Stop the writers and copy the new " + name +
                  " to another index with _reindex. Only when that is complete, delete the new " +
                  name + " and run this again");
  }
  return {ReindexStep::kDone, ""};
}

// The new index is there: it is compared, and gets what was recorded.
ReindexDecision Complete(const ReindexView& view, const ReindexMemory& memory) {
  const std::string& name = view.name;
  const std::string& temporary = view.temporary_name;
  if (!view.index.ready) return {ReindexStep::kWait, "waiting for the shards of the new " + name};
  // An interrupted attempt may have left the security index with documents under two IDs.
  if (!view.index.documents || view.index.documents < view.temporary.documents ||
      (view.index.documents > view.temporary.documents && !IsSecurityIndex(name))) {
    return Refuse("the new " + name + " has " + Documents(view.index) + " documents, but " +
                  temporary + " has " + Documents(view.temporary) + ". Keep " + temporary +
                  ", which is complete. Delete the new " + name + " and run this again");
  }
  if (!view.differences.empty() && !memory.settings_put) {
    return {ReindexStep::kPutSettings,
            "restoring the settings of " + name + " to their original values"};
  }
  if (!view.temporary.aliases.empty()) {
    return {ReindexStep::kMoveAliases, "moving the aliases to the new " + name};
  }
  return {ReindexStep::kForgetRecord, "verified " + Documents(view.index) +
                                          " documents in the new " + name +
                                          "; restoring its mapping's _meta"};
}

// What is left once the new index is complete.
ReindexDecision Finish(const ReindexView& view, const ReindexMemory& memory) {
  const std::string& name = view.name;
  const ReindexRecord& record = *view.record;
  if (view.index.has_record) return Complete(view, memory);
  if (view.index.open && view.index.write_block != record.write_block) {
    return {ReindexStep::kRestoreBlock,
            "restoring the write block of " + name + " to its original value"};
  }
  // An interrupted attempt may have attached the policy without its state.
  if (!record.policy.empty() && view.index.open && !memory.policy_put) {
    return {ReindexStep::kAttachPolicy, "attaching the policy " + record.policy + " to " + name};
  }
  if (view.index.open && view.index.copies < view.temporary.copies) {
    return {ReindexStep::kWait,
            "waiting for the replicas of " + name + ", which accepts writes again"};
  }
  if (record.closed && view.index.open) {
    return {ReindexStep::kClose, "closing " + name + " again"};
  }
  return {ReindexStep::kDeleteTemporary, "deleting " + view.temporary_name};
}

// The old index is there, and is to be as it was.
ReindexDecision PutBack(const ReindexView& view) {
  const std::string& name = view.name;
  const ReindexRecord& record = *view.record;
  // First of all, so that nobody takes it for complete once the index is written to again.
  if (view.temporary.blocked || view.is_proved) {
    return {ReindexStep::kUnblockTemporary, "discarding " + view.temporary_name};
  }
  const bool blocked = view.index.write_block != record.write_block || view.index.read_only;
  if (view.index.open && blocked) {
    return {ReindexStep::kRestoreBlock,
            "restoring the write block of " + name + " to its original value"};
  }
  if (view.task && !view.task->ended) {
    return {ReindexStep::kCancelCopy, "canceling the copy to " + view.temporary_name};
  }
  if (record.closed && view.index.open) return {ReindexStep::kClose, "closing " + name + " again"};
  return {ReindexStep::kDeleteTemporary, "deleting " + view.temporary_name};
}

ReindexDecision AfterHandOver(const ReindexView& view, const ReindexMemory& memory) {
  const ReindexDecision back = CopyBack(view);
  return back.step == ReindexStep::kDone ? Finish(view, memory) : back;
}

bool IsOurs(const ReindexView& view) { return view.record && view.record->index == view.name; }

bool OldIsThere(const ReindexView& view) {
  return view.index.exists && view.index.uuid == view.record->uuid;
}

}  // namespace

std::string TemporaryIndex(const std::string& index) { return kTemporary + index; }
std::string KeptIndex(const std::string& index) { return kKept + index; }

bool IsSecurityIndex(const std::string& index) {
  return index == ".opendistro_security" || index == ".opensearch_security";
}

std::string WhyNotReindexed(const std::string& index) {
  constexpr size_t kLongestName = 255;  // bytes, OpenSearch's own limit
  if (std::string choices = BackingIndexChoices(index); !choices.empty()) return choices;
  for (const std::string prefix : {kTemporary, kKept}) {
    if (!index.starts_with(prefix)) continue;
    return index + " was created by Drover: to continue an interrupted reindex, specify " +
           index.substr(prefix.size());
  }
  if (index.empty() || index.find_first_of("*?,/\\ \"<>|#") != std::string::npos) {
    return "'" + index + "' is not the name of a single index";
  }
  if (TemporaryIndex(index).size() > kLongestName) {
    return index + ": the name is too long for the temporary index " + TemporaryIndex(index);
  }
  return "";
}

ReindexDecision DecideReindex(const ReindexView& view, const ReindexMemory& memory) {
  if (const std::string why = WhyNotReindexed(view.name); !why.empty()) return Refuse(why);
  if (!view.temporary.exists) return Begin(view, memory);
  if (!IsOurs(view)) {
    return Refuse("index " + view.temporary_name +
                  " already exists and was not created by Drover: check what uses it, and _clone "
                  "it to another name before you delete it");
  }
  return OldIsThere(view) ? Copy(view, memory) : AfterHandOver(view, memory);
}

ReindexDecision DecideWayOut(const ReindexView& view, const ReindexMemory& memory) {
  if (!view.temporary.exists) {
    if (!view.name_is_kept) return {};
    return {ReindexStep::kGiveName, "allowing other clients to create " + view.name + " again"};
  }
  if (!IsOurs(view)) return {};
  return OldIsThere(view) ? PutBack(view) : AfterHandOver(view, memory);
}

}  // namespace drover::rollout
