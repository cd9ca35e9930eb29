// The table of the control API's RPCs.
#ifndef DROVER_CONTROLLER_API_RPCS_H_
#define DROVER_CONTROLLER_API_RPCS_H_

#include <vector>

#include "controller/api/authorize.h"
#include "controller/api/call_pools.h"
#include "controller/api/service.h"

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

#endif  // DROVER_CONTROLLER_API_RPCS_H_
