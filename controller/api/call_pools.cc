#include "controller/api/call_pools.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace drover::api {
namespace {

constexpr size_t kCommandThreads = 4;
constexpr size_t kLocalThreads = 8;
constexpr size_t kBlockingThreads = 128;
constexpr size_t kThreadsPerCluster = 8;
// Per pool. Further calls are refused.
constexpr size_t kMaxQueuedCalls = 10'000;

// These lists hold prefixes of RPC names. All other calls are local.
constexpr auto kCommandCalls = std::to_array<std::string_view>({
    "CampaignService/AskCampaign",
    "FleetService/UndrainHost",
    "RolloutService/AbortRollout",
    "RolloutService/CloseRollout",
    "RolloutService/WaiveUndo",
    "RolloutService/PauseRollout",
});
// They wait a few seconds at most, for health checks that all callers share.
constexpr auto kStatusCalls = std::to_array<std::string_view>({
    "AttentionService/GetAttention",
    "ClusterService/ListClusters",
});
constexpr auto kRemoteCalls = std::to_array<std::string_view>({
    "CampaignService/StartCampaign",
    "ClusterService/CheckCluster",
    "ClusterService/DiscoverClusters",
    "ClusterService/GetCluster",
    "FleetService/DrainHost",
    "FleetService/GetHost",
    "FleetService/HandOver",
    "FleetService/ListLeftovers",
    "FleetService/RemoveLeftover",
    "FleetService/StreamClusters",
    "FleetService/TailLog",
    "IndexService/",
    "RehearsalService/",
    "RolloutService/CreatePlan",
    "RolloutService/RollBackRollout",
    "RolloutService/StartRollout",
    "SnapshotService/",
});

}  // namespace

CallPools::CallPools()
    : commands_(kCommandThreads, kMaxQueuedCalls),
      local_(kLocalThreads, kMaxQueuedCalls),
      status_(kBlockingThreads, kMaxQueuedCalls),
      remote_(kBlockingThreads, kMaxQueuedCalls, kThreadsPerCluster) {}

bool CallPools::Post(const std::string& rpc, Executor::Task task, const std::string& cluster) {
  const auto matches = [&rpc](std::string_view prefix) { return rpc.starts_with(prefix); };
  if (std::ranges::any_of(kCommandCalls, matches)) return commands_.Post(std::move(task));
  if (std::ranges::any_of(kStatusCalls, matches)) return status_.Post(std::move(task));
  if (std::ranges::none_of(kRemoteCalls, matches)) return local_.Post(std::move(task));
  if (cluster.empty()) return remote_.Post(std::move(task));
  return remote_.PostKeyed(cluster, std::move(task));
}

void CallPools::Shutdown() {
  for (Executor* pool : {&commands_, &local_, &status_, &remote_}) pool->Shutdown();
}

}  // namespace drover::api
