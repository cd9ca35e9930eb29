// The thread pools of the control API. A call never queues behind a slower kind of call.
#ifndef DROVER_CONTROLLER_API_SERVER_CALL_POOLS_H_
#define DROVER_CONTROLLER_API_SERVER_CALL_POOLS_H_

#include <google/protobuf/message.h>

#include <string>

#include "common/base/executor.h"

namespace drover::api {

enum class Pool {
  kCommand,  // pause and the like, which must get through when all else is busy
  kAbort,    // must get through too, but first inspects the hosts of a paused upgrade
  kLocal,    // uses only memory and the database
  kStatus,   // waits a few seconds at most, for health checks that all callers share
  kRemote,   // waits on clusters or hosts
};

// Thread safe.
class CallPools {
 public:
  CallPools();

  // `rpc` is a key of RequiredRoles(). If `cluster` is given, the calls that contact it share a
  // few threads, which leaves the rest to other clusters. False if the task was not accepted.
  bool Post(const std::string& rpc, Executor::Task task, const std::string& cluster = "");

  // For work that uses only memory and the database.
  Executor& local() { return local_; }
  // For work that waits on clusters or hosts.
  Executor& remote() { return remote_; }

  // Runs the tasks that are due, then joins the threads.
  void Shutdown();

 private:
  Executor commands_;
  Executor aborts_;
  Executor local_;
  Executor status_;
  Executor remote_;
};

// The cluster that a request names, or an empty string. ClusterService calls the field `name`.
std::string RequestedCluster(const google::protobuf::Message& request);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SERVER_CALL_POOLS_H_
