// What each program settles before its first use of gRPC.
#ifndef DROVER_COMMON_RPC_SET_UP_H_
#define DROVER_COMMON_RPC_SET_UP_H_

namespace drover::rpc {

// gRPC's own lines go to Drover's log, at debug: the reasons of refused handshakes are only there.
// Its locks are not watched for deadlocks.
void SetUpGrpc();

// The same for the static programs. Host names are resolved by /etc/hosts and DNS only, as gRPC
// resolves them.
void SetUpGrpcClient();

}  // namespace drover::rpc

#endif  // DROVER_COMMON_RPC_SET_UP_H_
