// Ends a call of any kind from its handler.
#ifndef DROVER_COMMON_RPC_REFUSE_CALL_H_
#define DROVER_COMMON_RPC_REFUSE_CALL_H_

#include <grpcpp/grpcpp.h>

namespace drover::rpc {

template <typename Reactor>
Reactor* RefuseCall(const grpc::Status& status) {
  struct Refused final : Reactor {
    void OnDone() override { delete this; }
  };
  Reactor* const call = new Refused;
  call->Finish(status);
  return call;
}

}  // namespace drover::rpc

#endif  // DROVER_COMMON_RPC_REFUSE_CALL_H_
