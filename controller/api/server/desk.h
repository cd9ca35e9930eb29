// What every control service shares: who calls, workers, and the calls that are open.
#ifndef DROVER_CONTROLLER_API_SERVER_DESK_H_
#define DROVER_CONTROLLER_API_SERVER_DESK_H_

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/api/server/authorize.h"
#include "controller/api/server/call_pools.h"

namespace drover::api {

// A call that has not ended. Stop may come at any time, from any thread, more than once.
class OpenCall {
 public:
  virtual ~OpenCall() = default;
  virtual void Stop(const grpc::Status& status) = 0;
};

// Told of the end of each call: what was called, how it ended, how long it took.
using CountFunction =
    std::function<void(const std::string& rpc, grpc::StatusCode code, Millis took)>;
using IdentifyFunction = std::function<StatusOr<Caller>(const grpc::CallbackServerContext&)>;

// Thread safe. Must outlive the server that serves the calls.
class Desk {
 public:
  // `identify` says who calls, `count` hears how it ended; neither may block.
  explicit Desk(IdentifyFunction identify, CountFunction count = nullptr);

  // Authorize(context, role): the first thing each handler does. `rpc` is a key of RequiredRoles().
  StatusOr<Caller> Admit(const grpc::CallbackServerContext& context, const std::string& rpc);

  CallPools& pools() { return pools_; }

  // What a call ends with where it is not taken.
  grpc::Status Refusal();

  // False where calls are refused: the call must end itself, with Refusal(). `context` and `rpc`
  // are those of its Admit; the context has to live until Closed.
  bool Opened(const std::shared_ptr<OpenCall>& call, const grpc::CallbackServerContext& context,
              const std::string& rpc);
  void Closed(const OpenCall* call);
  void Count(const std::string& rpc, const grpc::Status& status,
             std::chrono::steady_clock::time_point begun) const;

  // Ends every open call whose caller would not be admitted any more: somebody was revoked.
  void AdmitAgain();

  // Ends every open call with `why` and refuses new ones with it. Does not wait for the workers. Of
  // several calls the first one's `why` counts.
  void Refuse(const grpc::Status& why);

  // Refuses with UNAVAILABLE and joins the workers. Blocks as long as the jobs that run now.
  void Shutdown();

 private:
  const IdentifyFunction identify_;
  const CountFunction count_;
  CallPools pools_;
  std::mutex mutex_;
  struct Open {
    std::weak_ptr<OpenCall> call;
    const grpc::CallbackServerContext* context = nullptr;
    std::string rpc;
  };
  std::map<const OpenCall*, Open> open_;
  grpc::Status refusal_;  // not OK: calls are refused
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SERVER_DESK_H_
