// The table of the control API's RPCs.
#ifndef DROVER_CONTROLLER_API_SERVER_RPCS_H_
#define DROVER_CONTROLLER_API_SERVER_RPCS_H_

#include <vector>

#include "controller/api/server/authorize.h"
#include "controller/api/server/call_pools.h"
#include "controller/api/server/service.h"

namespace drover::api {

struct Rpc {
  const char* path;  // "/drover.control.v1.RolloutService/StartRollout"
  const char* name;  // "RolloutService/StartRollout"
  Role role;         // the least that may call it
  Pool pool;
  Handler (Service::*handler)();
};

const std::vector<Rpc>& Rpcs();

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SERVER_RPCS_H_
