#include "controller/api/server/call_pools.h"

#include <map>
#include <utility>

#include "controller/api/server/rpcs.h"

namespace drover::api {
namespace {

constexpr size_t kCommandThreads = 4;
constexpr size_t kLocalThreads = 8;
constexpr size_t kBlockingThreads = 128;
constexpr size_t kThreadsPerCluster = 8;
// Per pool. Further calls are refused.
constexpr size_t kMaxQueuedCalls = 10'000;

Pool PoolOf(const std::string& name) {
  static const std::map<std::string, Pool> pools = [] {
    std::map<std::string, Pool> all;
    for (const Rpc& rpc : Rpcs()) all.emplace(rpc.name, rpc.pool);
    return all;
  }();
  return pools.at(name);
}

}  // namespace

CallPools::CallPools()
    : commands_(kCommandThreads, kMaxQueuedCalls),
      aborts_(kBlockingThreads, kMaxQueuedCalls),
      local_(kLocalThreads, kMaxQueuedCalls),
      status_(kBlockingThreads, kMaxQueuedCalls),
      remote_(kBlockingThreads, kMaxQueuedCalls, kThreadsPerCluster) {}

bool CallPools::Post(const std::string& rpc, Executor::Task task, const std::string& cluster) {
  const Pool pool = PoolOf(rpc);
  if (pool == Pool::kCommand) return commands_.Post(std::move(task));
  if (pool == Pool::kAbort) return aborts_.Post(std::move(task));
  if (pool == Pool::kStatus) return status_.Post(std::move(task));
  if (pool == Pool::kLocal) return local_.Post(std::move(task));
  if (cluster.empty()) return remote_.Post(std::move(task));
  return remote_.PostKeyed(cluster, std::move(task));
}

void CallPools::Shutdown() {
  for (Executor* pool : {&commands_, &aborts_, &local_, &status_, &remote_}) pool->Shutdown();
}

std::string RequestedCluster(const google::protobuf::Message& request) {
  for (const char* name : {"cluster", "name"}) {
    const auto* const field = request.GetDescriptor()->FindFieldByName(name);
    if (field != nullptr && !field->is_repeated() &&
        field->cpp_type() == google::protobuf::FieldDescriptor::CPPTYPE_STRING) {
      return request.GetReflection()->GetString(request, field);
    }
  }
  return "";
}

}  // namespace drover::api
