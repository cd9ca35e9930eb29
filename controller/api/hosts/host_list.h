#ifndef DROVER_CONTROLLER_API_HOSTS_HOST_LIST_H_
#define DROVER_CONTROLLER_API_HOSTS_HOST_LIST_H_

#include <memory>

#include "controller/api/convert/convert.h"
#include "controller/api/hosts/host_drains.h"
#include "controller/api/server/stream.h"
#include "controller/fleet/fleet_admin.h"

namespace drover::api {

// All hosts by name, as many in a message as are well below what gRPC's clients take. `fleet` must
// outlive the source.
std::unique_ptr<jobs::Source<pb::StreamHostsResponse>> MakeHostList(fleet::FleetAdmin& fleet,
                                                                    OpenDrains drains, bool brief);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_HOSTS_HOST_LIST_H_
