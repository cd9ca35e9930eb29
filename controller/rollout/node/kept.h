// A node's stop, and what its next container has to keep.
#ifndef DROVER_CONTROLLER_ROLLOUT_NODE_KEPT_H_
#define DROVER_CONTROLLER_ROLLOUT_NODE_KEPT_H_

#include "controller/rollout/engine.h"

namespace drover::rollout {

// How old the look at the cluster may be that a stop rests on. An order that reaches its host
// later, after its agent or the controller was away, is refused there, and the gate is asked again.
inline constexpr Millis kGateHolds{5'000};

// What the next container of the member has to have; `new_image`: of the image that it goes to.
Kept KeptOf(const Engine& e, int i, bool new_image);
// Orders its stop. Its host refuses it where `kept` would not come back.
void OrderStop(Engine& e, int i, const std::string& step, Kept kept,
               std::optional<Millis> begin_within = std::nullopt);
// `verb` was a stop that its host refused: the member counts as running.
bool StillRuns(Engine& e, int i, const Verb& verb, const OperationEnd& end);
// Whether the container from before may serve again where the new one cannot be started.
bool MayServeAgain(const Engine& e, int i);
// The end of an UpService that failed says that it does: the new image has not run.
bool RunsAsBefore(Engine& e, int i, const OperationEnd& end);
// Where no stop has said which container it ended, it is the one that is there.
void NoteFormer(Engine& e, int i, const std::optional<ContainerView>& container);
// What its host did beside its start: a service that lives in its network was made anew.
void SayFollowed(Engine& e, int i, const OperationEnd& end);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_NODE_KEPT_H_
