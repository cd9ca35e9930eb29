// RESTORING: starting stopped nodes again. engine.h declares the rest of starting.cc.
#ifndef DROVER_CONTROLLER_ROLLOUT_PHASES_STARTING_H_
#define DROVER_CONTROLLER_ROLLOUT_PHASES_STARTING_H_

#include <string>

#include "controller/rollout/engine.h"

namespace drover::rollout {

// The agent of `host` is back. Its nodes that were given up get another try, unless the final
// observation has begun.
void RetryStartsOnHost(Engine& e, const std::string& host);

// When RESTORING stops waiting for members and hosts.
Time OverdueAt(const Engine& e);
// The same for one node: earlier if its agent has been disconnected for a while.
Time OverdueAt(const Engine& e, int i);
// On the way to a pause only a member whose volume the new image has never opened starts again, in
// its old version; another one stays for the operator's fix, and so does a restarted one whose new
// container was made and does not serve. On the way to an end all start.
bool StartsAgain(const Engine& e, const MemberState& m);
// It was started, and did not join in time.
void StartOnceMore(Engine& e);
// True while the member still has something to do.
bool AdvanceStart(Engine& e, int i);
bool AnyAwaited(const Engine& e);
void GiveUpOn(Engine& e, int i, const std::string& why);
void OnRestoringOperationEnded(Engine& e, int i, const Outstanding& action,
                               const OperationEnd& end);
void OnRestoringNodes(Engine& e, const NodesSeen& seen);
void OnRestoringContainer(Engine& e, int i, const ContainerSeen& seen);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PHASES_STARTING_H_
