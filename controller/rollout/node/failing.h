// What happens to a failed node before the pause, and what its container shows.
#ifndef DROVER_CONTROLLER_ROLLOUT_NODE_FAILING_H_
#define DROVER_CONTROLLER_ROLLOUT_NODE_FAILING_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

void AdvanceFailed(Engine& e, int i);
void OnFailedLog(Engine& e, int i, const LogSeen& seen);
// For an inspection that failed: "its container could not be inspected (…)".
std::string NotInspected(const ContainerSeen& seen);
void OnFailedContainer(Engine& e, int i, const ContainerSeen& seen);
void OnFailedOperationEnded(Engine& e, int i, const OperationEnd& end);
// Sets new_image if `container` has run, on the new image or on another that may be newer.
void NoteNewImage(Engine& e, int i, const std::optional<ContainerView>& container,
                  const ClusterObservation* cluster = nullptr);
// Decides new_image of a member whose UpService did not succeed by what its host shows.
void DecideWhetherItRan(Engine& e, int i, const std::optional<ContainerView>& container);
// Whether `container` is known to be of the image from before the rollout.
bool HasOldImage(const PlannedMember& planned, const ContainerView& container);
// Whether the container has ended.
bool IsDown(const ContainerView& container);
// Whether a container that is no node has ended, or keeps ending.
bool Crashes(const ContainerView& container);
// The member was started in its previous container, and `container` shows a run from before that.
bool IsEarlierRun(const Engine& e, int i, const ContainerView& container);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_NODE_FAILING_H_
