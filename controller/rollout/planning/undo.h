// The part of a plan that only a rollback or a revert has.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_UNDO_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_UNDO_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/planning/inventory.h"
#include "controller/rollout/planning/unkept_writes.h"

namespace drover::rollout {

// What a rollback does about the writes since the backup. The numbers are stored.
enum class WritesGoal {  // NOLINT(performance-enum-size)
  kLose,
  kKeepIfAny,  // no node has run since its backup, so it copies only if one does before the stop
  kKeepMost,   // it opens the cluster with what it could copy
  kKeepAll     // it is reverted if it fails
};

// Why Drover reverts a rollback by itself.
struct FailedRollback {
  std::string reason;
  std::vector<Loss> losses = {};
  std::string command = {};  // that repeats it
  std::optional<Time> down_since = std::nullopt;
  bool operator==(const FailedRollback&) const = default;
};

// Of a rollback: what it goes back from, and what that costs.
struct Undo {
  std::string rollout;
  int tier = 0;        // 1, 2 or 3 (opensearch.md M4)
  std::string loss;    // a sentence
  bool lossy = false;  // the backup lacks something that was acknowledged to a client, or may
  // Settings that the undone rollout changed and that come back changed → what they were before.
  std::map<std::string, std::optional<std::string>> settings;
  std::vector<std::string> policies;    // that it stopped
  std::vector<std::string> exclusions;  // nodes that it excluded from voting and that still are
  // Tier 2: index → operations that its primaries had in the copies; nothing where not known.
  std::optional<std::map<std::string, uint64_t>> operations;
  std::string copies;  // tier 2: the name of the cold copies that come back
  // Tier 3: indexes of the snapshot that are known when the plan is made, in the order in which
  // they come back. After them comes whatever else the snapshot has.
  std::vector<std::vector<std::string>> restore;
  // What of the undone rollout the plan rests on (undo_basis.h), compared at the start. Empty in
  // plans from before it was kept: they do not start.
  std::map<std::string, std::string> basis;
  // Of the cluster that runs before the rollback; an earlier tier 3 rollback may have replaced the
  // one that was backed up. Empty: it did not answer.
  std::string start_uuid = {};
  // If the data of every node is replaced: what the cluster contained when that data was saved,
  // with the repositories that it had last.
  Inventory expected = {};
  // Of a revert: the rollback of `rollout` whose retained data returns. It works as tier 2, with
  // that data as `copies`.
  std::string reverts = {};
  // No rollout has left `settings` or `policies` changed, so only restored data can need them.
  bool nothing_pending = false;
  // If an earlier rollback has replaced the data already: the first one, whose retained data a
  // revert returns, and how many documents that data has beyond the snapshot's.
  std::string first_attempt = {};
  uint64_t documents_of_first_attempt = 0;
  WritesGoal goal = WritesGoal::kLose;
  bool attempt_has_served = false;  // clients may have written since an earlier attempt
  // If the backup has ISM's index: those that the cluster had when the plan was made.
  std::vector<std::string> present_indexes = {};
  std::map<std::string, std::string> transient = {};    // as in Takeover
  std::optional<FailedRollback> failed = std::nullopt;  // of an automatic revert
  bool operator==(const Undo&) const = default;

  // Its volume backups are of running nodes.
  bool IsLinked() const { return !expected.linked_shards.empty(); }
  bool KeepsWrites() const { return goal != WritesGoal::kLose; }
  bool CopiesWrites() const { return goal >= WritesGoal::kKeepMost; }
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_UNDO_H_
