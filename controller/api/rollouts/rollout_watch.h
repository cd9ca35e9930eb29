#ifndef DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_WATCH_H_
#define DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_WATCH_H_

#include <memory>
#include <string>

#include "controller/api/convert/convert.h"
#include "controller/api/server/stream.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// Watches a rollout (id or prefix) until it ended: its newest state, coalesced for a slow reader,
// and every event after `since`, read from the store so that none is missed. `parts` must outlive
// the source. NOT_FOUND where there is no such rollout.
StatusOr<std::unique_ptr<jobs::Source<pb::WatchRolloutResponse>>> MakeRolloutWatch(
    const jobs::Parts& parts, const Caller& caller, const std::string& id, uint64_t since,
    const std::shared_ptr<Stream>& stream);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ROLLOUTS_ROLLOUT_WATCH_H_
