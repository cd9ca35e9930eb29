// Against a fake of Index Management that keeps its books as the plugin does.
#include <gmock/gmock.h>

#include <atomic>

#include "controller/model/ism_index.h"
#include "controller/rollout/rollback/lost_writes.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

class PluginObjectsTest : public ::testing::Test {
 protected:
  // Each run writes the metadata of each managed index twice, even if it only waits.
  void RunJobs(int managed_indexes) { sequence += 2 * managed_indexes; }
  void EditPolicy() { policy_sequence = ++sequence; }
  // As Drover does around each stop.
  void ToggleSnapshotPolicy() { snapshot_policy_sequence = ++sequence; }

  Reply Answer(const SeenRequest& seen) const {
    using nlohmann::json;
    const std::string line = seen.Line();
    if (line.starts_with("GET /_stats")) {
      const json shard = {{"routing", {{"primary", true}}},
                          {"seq_no", {{"max_seq_no", +sequence}}}};
      json stats;
      stats["indices"][rollout::kIsmIndex]["shards"]["0"].push_back(shard);
      return {200, stats.dump()};
    }
    if (denied) return {403, R"({"error":{"type":"security_exception","reason":"no"}})"};
    json answer = {{"rollups", json::array()}, {"transforms", json::array()}};
    if (line == "GET /_plugins/_ism/policies")
      answer["policies"].push_back({{"_id", "hist"}, {"_seq_no", +policy_sequence}});
    if (line == "GET /_plugins/_sm/policies") {
      const json policy = {{"enabled", snapshot_policy_sequence % 2 == 0},
                           {"last_updated_time", +snapshot_policy_sequence},
                           {"snapshot_config", {{"repository", "backups"}}}};
      answer["policies"].push_back({{"_id", "often-sm-policy"},
                                    {"_seq_no", +snapshot_policy_sequence},
                                    {"sm_policy", policy}});
    }
    return {200, answer.dump()};
  }

  rollout::ClusterObservation Observe() {
    rollout::ClusterObservation seen;
    seen.indices.emplace_back().name = rollout::kIsmIndex;
    seen.indices.back().shards = 1;
    api->AddOperations(&seen);
    return seen;
  }
  rollout::LostWrites LostSince(const rollout::ClusterObservation& stop) {
    rollout::OperationCounts counts;
    rollout::AddComparedObjects(stop, &counts);
    return rollout::FindLostWrites(counts, Observe()).value_or(rollout::LostWrites{.count = 99});
  }

  std::atomic<int> sequence = 48, policy_sequence = 3, snapshot_policy_sequence = 13;
  std::atomic<bool> denied = false;
  HttpServer server{[this](const SeenRequest& seen) { return Answer(seen); }};
  std::shared_ptr<ClusterApi> api = ApiOf(SpecOf({server.url()}));
};

TEST_F(PluginObjectsTest, AnIdleClusterLosesNothingAtAnyTimeAndAnEditStaysALoss) {
  const rollout::ClusterObservation stop = Observe();
  ToggleSnapshotPolicy();
  for (const bool is_edited : {false, true}) {
    if (is_edited) EditPolicy();
    for (int run = 0; run < 10; ++run) {
      RunJobs(4);
      const rollout::LostWrites lost = LostSince(stop);
      EXPECT_EQ(lost.count, is_edited ? 1U : 0U);
      EXPECT_EQ(lost.details, is_edited ? "a change of ISM policy hist" : "");
      EXPECT_EQ(lost.not_compared, "");
    }
  }
}

TEST_F(PluginObjectsTest, WhatTheUserMayNotListIsNotCompared) {
  const rollout::ClusterObservation stop = Observe();
  denied = true;
  EXPECT_EQ(LostSince(stop).count, 0U);
  EXPECT_THAT(LostSince(stop).not_compared, ::testing::HasSubstr("ISM policy"));
}

}  // namespace
}  // namespace drover::opensearch
