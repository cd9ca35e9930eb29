// A rollback starts the older version closed to clients, gives it its data, and then opens it. See
// docs/adr/2027-01-05-the-older-version-starts-closed.md.

#ifndef DROVER_CONTROLLER_ROLLOUT_WRITES_CLOSED_START_H_
#define DROVER_CONTROLLER_ROLLOUT_WRITES_CLOSED_START_H_

#include <string>

#include "controller/rollout/engine.h"
#include "controller/rollout/flow.h"

namespace drover::rollout {

// Its waiver says that the owner has stopped the clients, so the nodes start open.
inline constexpr char kClosedStartCheck[] = "B13";

// The copier enforces these: the time without progress, and that for the start of a temporary node,
// which may have to pull an image, copy files that cannot be linked, and replay translogs.
inline constexpr Millis kLongestCopyStall = std::chrono::minutes(5);
inline constexpr Millis kLongestNodeStart = std::chrono::minutes(30);

// Whether the plan knows already that its nodes start closed.
bool PlansClosedStart(const Plan& plan);
// Whether a node that starts now starts closed.
bool StartsClosed(const Rollout& rollout);
// For the closed start of node `i`; none unless it is a cluster manager of a new cluster.
SettingTexts BootstrapSettings(const Engine& e, int i);
// Whether a node may be closed now.
bool IsClosed(const Rollout& rollout);
// Whether clients may have reached the data that this rollback has put in place.
bool MayHaveServed(const Rollout& rollback, const World& world);
// Says that search is down, and what opens it. Empty unless it is closed.
std::string DescribeClosing(const Rollout& rollout);
// Whether an end now would leave it closed, or in the middle of its copy.
bool OwesOpeningOrCopy(const Rollout& rollout);

// A node whose agent is not connected; null if there is none.
const PlannedMember* FindLostMember(const Engine& e);
// It pauses after a time.
Flow AwaitAllAgents(Engine& e);
void NoteOpenedNodes(Engine& e, const World& world);
// Notes the nodes that another controller has closed. True if it has turned an abort into a pause.
bool PausesForClosedNodes(Engine& e, const World& world);
// The same for one inspected container. Whether it is closed.
bool NoteClosedNode(Engine& e, int i, const std::optional<ContainerView>& container);
// At a gate. `replaces`: the cluster still has the data that the rollback replaces.
void DecideClosing(Engine& e, const World& world, bool replaces);
// After a node's start.
void PrepareCopy(Engine& e);
// At THAW, once the snapshot is restored. It waits until the nodes have started open.
Flow AdvanceClosedStart(Engine& e);
void OnSettingsPutBeforeCopy(Engine& e, const std::string& error);
// False if the observation was not for the opening.
bool OnObservedBeforeOpening(Engine& e, const World& world);
// In FINISHING, if somebody else has opened the nodes.
Flow AdvanceMerge(Engine& e);
void OnCopyProgressed(Engine& e, const CopyProgressed& progress);
void OnCopyEnded(Engine& e, const CopyEnded& ended);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_WRITES_CLOSED_START_H_
