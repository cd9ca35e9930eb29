#ifndef DROVER_CONTROLLER_API_HOSTS_HOST_WATCH_H_
#define DROVER_CONTROLLER_API_HOSTS_HOST_WATCH_H_

#include <memory>

#include "controller/api/convert/convert.h"
#include "controller/api/server/stream.h"
#include "controller/jobs/parts.h"

namespace drover::api {

// First every host, then each that changes, without an end. Of a host that changes faster than it
// is read only the newest state is sent. `parts` must outlive the source.
std::unique_ptr<jobs::Source<pb::WatchHostsResponse>> MakeHostWatch(
    const jobs::Parts& parts, const std::shared_ptr<Stream>& stream);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_HOSTS_HOST_WATCH_H_
