// Check R1: containers, snapshot and settings are checked again when people have had time to change
// them.
#ifndef DROVER_CONTROLLER_ROLLOUT_GATE_RECHECK_H_
#define DROVER_CONTROLLER_ROLLOUT_GATE_RECHECK_H_

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/engine.h"

namespace drover::rollout {

// Lists R1 as not checked, so that the next gate runs it.
void RequireRecheck(Engine& e);
// The same, if the preflight checks are more than a few minutes old, and always in an upgrade,
// which a node that has joined cannot take back.
void RequireRecheckIfDue(Engine& e);

// If R1 is due, adds what it needs to the observation for the gate, which then has `with_images`.
// Otherwise it adds only what SnapshotStillExists reads.
void AskForRecheck(const Engine& e, ObserveWorld* look);

// Runs R1 on that observation. True if the rollout has paused or waits because of it.
bool RecheckHolds(Engine& e, const World& world);
// True if `world` shows that a node serves on its old version again. It is then checked like any
// other before its stop, which takes another observation.
bool NeedsRecheckAfterAll(Engine& e, const World& world);

// The settings of the rollout to which somebody else has given a value that it must not overwrite.
std::vector<Problem> ConflictingSettings(const Engine& e, const ClusterObservation& cluster);

// A rule of the stop gate: each further node on the new version makes the snapshot matter more.
// If it is gone, R1 becomes due and pauses the rollout.
RuleVerdict SnapshotStillExists(const StopGate& gate);

// A rule of the stop gate: an unattended rollout repeats the checks before every stop.
RuleVerdict ContainersWereJustCompared(const StopGate& gate);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_GATE_RECHECK_H_
