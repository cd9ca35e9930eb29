// A read that failed must not look like an empty result.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/driver/world_observer.h"
#include "tests/unit/driver/silent_hosts.h"
#include "tests/unit/opensearch/helpers.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::driver {
namespace {

using opensearch::Reply;
using opensearch::SeenRequest;

// Requests whose failure no check reports, each with the reason why that is safe.
std::set<std::string> HarmlessFailures() {
  return {
      // Without progress figures a rollout waits longer before it retries a recovery.
      "GET /_recovery",
      // Only for the templates before 3.x, which is not this target. Else P11 is not checked.
      // P51 warns.
      "GET /_cluster/state/metadata",
      // The mappings are then searched for wildcard fields in any case.
      "GET /_cluster/stats",
      // P2 still blocks for a red index, without the reason.
      "POST /_cluster/allocation/explain",
      // The counts have no value: the plan's estimate and the outcome's comparison say so.
      "GET /_stats/docs,store",
      // Only for the space of volume backups, which this plan has none of. Else P24 is not checked.
      "GET /_nodes/stats/indices/store",
  };
}

Reply WithSearchableSnapshot(Reply state) {
  nlohmann::json body = nlohmann::json::parse(state.body);
  body["metadata"]["indices"]["hidden"]["settings"]["index"]["store"]["type"] = "remote_snapshot";
  state.body = body.dump();
  return state;
}

// The recorded nodes, each with `details`.
Reply ForEachNode(const std::string& details) {
  nlohmann::json body = opensearch::ReadRecorded("2.19.1", "nodes").body;
  for (nlohmann::json& node : body["nodes"]) node.update(nlohmann::json::parse(details));
  return {200, body.dump()};
}

// A cluster of the official image, which has the plugins for policies and replication.
Reply HealthyReply(const std::string& line) {
  static const std::map<std::string, std::string> recordings = {
      {"GET /", "identity"},
      {"GET /_cluster/health", "health"},
      {"GET /_nodes/settings,http", "nodes"},
      {"GET /_nodes/settings,transport", "nodes"},
      {"GET /_nodes/stats/indices/search", "nodes"},
      {"GET /_nodes/stats/fs,jvm,breaker,process", "node_stats"},
      {"GET /_cluster/settings", "settings"},
      {"GET /_stats/docs,store", "index_stats"},
      {"GET /_snapshot/_status", "snapshots_running"},
      {"GET /_snapshot/backups/drover-probe", "snapshot_missing"},
  };
  if (const auto found = recordings.find(line); found != recordings.end()) {
    return opensearch::Replay("2.19.1", found->second);
  }
  if (line.starts_with("GET /_cluster/state/")) {
    return WithSearchableSnapshot(opensearch::Replay("2.19.1", "state"));
  }
  if (line == "GET /_nodes/settings,plugins") {
    return ForEachNode(R"({"plugins": [{"name": "opensearch-index-management"},
                                       {"name": "opensearch-cross-cluster-replication"}]})");
  }
  if (line.ends_with("/leader_stats")) return {200, R"({"num_replicated_indices": 0})"};
  if (line == "GET /_snapshot/backups") return {200, R"({"backups": {"type": "fs"}})"};
  if (line.ends_with("/_verify")) return ForEachNode("{}");
  return {200, "{}"};
}

struct Preflight {
  bool observed = false;
  std::vector<rollout::CheckResult> checks;
  std::set<std::string> requests;
};

// Observes and checks as for a plan, while `failing` is answered with `status`.
Preflight RunPreflight(const std::string& failing, unsigned status) {
  const opensearch::HttpServer server([&](const SeenRequest& seen) {
    return seen.Line() == failing ? Reply{status, "injected"} : HealthyReply(seen.Line());
  });
  rollout::ClusterSpec spec = rollout::testing::HealthySpec();
  spec.endpoints = {server.url()};
  spec.snapshot.repository = "backups";
  rollout::PlanRequest request = rollout::testing::UpgradeRequest();
  request.to_version = "2.19.4";
  SilentHosts agents;
  NoLeftovers leftovers;
  SystemClock clock;
  Clusters clusters([](const rollout::ClusterSpec& one) { return opensearch::ApiOf(one); });
  rollout::World world =
      WorldObserver(clusters, agents, leftovers, clock)
          .Observe(spec, {.hosts = false, .inspection = true, .request = request});
  const rollout::World healthy = rollout::testing::HealthyWorld();
  world.hosts = healthy.hosts;
  world.projects = healthy.projects;
  Preflight preflight{world.cluster_error.empty(), rollout::RunChecks(request, spec, world), {}};
  for (const SeenRequest& seen : server.requests()) preflight.requests.insert(seen.Line());
  return preflight;
}

// Whether a check that had a result is now not checked, or blocks with the cluster's answer.
bool IsReported(const Preflight& before, const Preflight& after) {
  return std::ranges::any_of(after.checks, [&](const rollout::CheckResult& check) {
    const auto earlier = std::ranges::find(before.checks, check.id, &rollout::CheckResult::id);
    return (check.not_checked && !earlier->not_checked) ||
           (check.verdict == rollout::Verdict::kBlock &&
            check.evidence.find("injected") != std::string::npos);
  });
}

TEST(FailedReadsTest, EachFailsTheObservationIsReportedOrIsListedAsHarmless) {
  const Preflight healthy = RunPreflight("", 200);
  ASSERT_TRUE(healthy.observed);
  for (const unsigned status : {403U, 500U}) {
    std::set<std::string> unnoticed;
    for (const std::string& request : healthy.requests) {
      const Preflight failed = RunPreflight(request, status);
      if (failed.observed && !IsReported(healthy, failed)) unnoticed.insert(request);
    }
    EXPECT_EQ(unnoticed, HarmlessFailures()) << status;
  }
}

}  // namespace
}  // namespace drover::driver
