// OpenSearch cannot tell a leader from a controller that has been replaced. So a controller with a
// lease sends requests that may change a cluster only while the lease lasts.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_CHANGE_GUARD_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_CHANGE_GUARD_H_

#include <functional>

namespace drover::opensearch {

// Applies to all requests of the process but GET and HEAD. `allowed` is called from any thread,
// until another one replaces it. An empty one removes the guard.
void GuardChanges(std::function<bool()> allowed);

// For a shutdown: a change that is not allowed fails instead of waiting.
void ReleaseChangeGuard();

bool ChangesAreGuarded();
bool MayChange();
// Returns once MayChange is true, or after ReleaseChangeGuard.
void AwaitMayChange();

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_CHANGE_GUARD_H_
