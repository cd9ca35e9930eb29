#include "controller/jobs/temporary_node/node_recovery.h"

#include <utility>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {

Status NodeRecovery::Disable(const std::string& setting) {
  const auto answer =
      AskJson(client_, {.method = "PUT",
                        .path = "/_cluster/settings",
                        .body = opensearch::Dump({{"transient", {{setting, false}}}}),
                        .timeout = Millis(10'000)});
  // An archived setting or a block refuses it for good, which does no harm.
  const StatusCode code = answer.status().code();
  return code == StatusCode::kFailedPrecondition || code == StatusCode::kPermissionDenied
             ? OkStatus()
             : answer.status();
}

Status NodeRecovery::StopJobs() {
  DROVER_RETURN_IF_ERROR(Disable("cluster.routing.allocation.disk.threshold_enabled"));
  // Only a node with the plugin knows these.
  Disable("plugins.index_state_management.enabled").IgnoreError();
  for (const std::string metric : {"latency", "cpu", "memory"})
    Disable("search.insights.top_queries." + metric + ".enabled").IgnoreError();
  return OkStatus();
}

StatusOr<bool> NodeRecovery::HasRecovered() {
  using opensearch::At;
  using opensearch::Integer;
  const opensearch::RestRequest request{
      .path =
          "/_cluster/health?wait_for_events=languid&wait_for_no_initializing_shards=true"
          "&timeout=5s",
      .timeout = Millis(60'000)};
  DROVER_ASSIGN_OR_RETURN(const opensearch::RestAnswer answer, client_.Call(request));
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json health, SuccessJson(request, answer, 408));
  const bool is_idle = answer.status != 408 && Integer(At(health, {"initializing_shards"})) == 0 &&
                       Integer(At(health, {"number_of_in_flight_fetch"})) == 0;
  // For a moment, it is red and idle between the search for a shard's files and its start.
  const bool was_idle = std::exchange(was_idle_, is_idle);
  return is_idle && (was_idle || opensearch::Text(At(health, {"status"})) != "red");
}

}  // namespace drover::jobs
