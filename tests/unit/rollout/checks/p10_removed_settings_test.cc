#include <gtest/gtest.h>

#include <algorithm>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/paths.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::Node;
using testing::Project;
using testing::RunOne;
using testing::UpgradeRequest;

PlanRequest To(const std::string& version) {
  PlanRequest request = UpgradeRequest();
  request.to_version = version;
  return request;
}

// All nodes at `version`.
World At(const std::string& version) {
  World world = HealthyWorld();
  for (NodeView& node : world.cluster.nodes) node.version = version;
  return world;
}

void ExpectFound(const World& world, const std::string& evidence) {
  ExpectBlocks(RunOne("P10", world, HealthySpec(), To("3.8.0")), evidence);
  // Within the major that still has them they are no problem.
  EXPECT_EQ(RunOne("P10", world, HealthySpec(), To("2.19.4")).verdict, Verdict::kPass);
}

TEST(P10Test, EveryPlaceIsLookedAt) {
  World world = At("2.19.1");
  world.cluster.persistent_settings["compatibility.override_main_response_version"] = "true";
  ExpectFound(world, "persistent: compatibility.override_main_response_version");
  EXPECT_TRUE(RunOne("P10", world, HealthySpec(), To("3.8.0")).remedy.starts_with("Beats"));
  world = At("2.19.1");
  world.cluster.transient_settings["knn.plugin.enabled"] = "true";
  ExpectFound(world, "transient: knn.plugin.enabled");
  world = At("2.19.1");
  world.cluster.indices[0].settings["index.knn.algo_param.m"] = "16";
  testing::ExpectWarns(RunOne("P10", world, HealthySpec(), To("3.8.0")),
                       "index logs: index.knn.algo_param.m");
  world.cluster.indices[0].settings["index.store.hybrid.mmap.extensions"] = "nvd";
  ExpectFound(world, "index logs: index.store.hybrid.mmap.extensions");
  world = At("2.19.1");
  world.cluster.templates = {{"vectors", {{"index.knn.space_type", "l2"}}}};
  ExpectFound(world, "template vectors: index.knn.space_type");
  world = At("2.19.1");
  Node(world, "os-2").settings["thread_pool.test.search_queue_size"] = "10";
  ExpectFound(world, "opensearch.yml of os-2: thread_pool.test.search_queue_size");
  world = At("2.19.1");
  Project(world, "h3").services[0].environment["plugins.sql.delete.enabled"] = "true";
  ExpectFound(world, "Compose environment of h3/search/opensearch: plugins.sql.delete.enabled");
}

TEST(P10Test, ValuesAreNotShown) {
  World world = At("2.19.1");
  Node(world, "os-2").settings["opendistro.sql.token"] = "s3cret";
  const CheckResult result = RunOne("P10", world, HealthySpec(), To("3.8.0"));
  ExpectBlocks(result, "opendistro.sql.token");
  EXPECT_EQ(result.evidence.find("s3cret"), std::string::npos);
}

TEST(P10Test, OnlyTheValueThatIsGone) {
  World world = At("2.19.1");
  Node(world, "os-2").settings["transport.type"] = "netty4";
  EXPECT_EQ(RunOne("P10", world, HealthySpec(), To("3.8.0")).verdict, Verdict::kPass);
  Node(world, "os-2").settings["transport.type"] = "nio-transport-plugin";
  ExpectFound(world, "transport.type");
}

// Index management would write it again, whoever takes it away.
TEST(P10Test, WhatThePluginNotesByItselfIsNobodysToTakeAway) {
  World world = At("2.19.1");
  world.cluster.persistent_settings["plugins.index_state_management.template_migration.control"] =
      "-1";
  ExpectPasses(RunOne("P10", world, HealthySpec(), To("3.8.0")),
               "the upgrade removes the obsolete settings");
  Node(world, "os-1").settings["plugins.index_state_management.template_migration.control"] = "-1";
  ExpectFound(world, "opensearch.yml of os-1");
}

TEST(P10Test, WorkloadManagementHasNewNames) {
  World world = At("2.19.1");
  world.cluster.persistent_settings = {{"wlm.query_group.mode", "disabled"},
                                       {"wlm.query_group.node.memory_rejection_threshold", "0.7"}};
  ExpectFound(world, "persistent: wlm.query_group.mode");
  EXPECT_EQ(RunOne("P10", world, HealthySpec(), To("3.8.0")).remedy,
            R"(PUT _cluster/settings {"persistent": {"wlm.query_group.mode": null, )"
            R"("wlm.query_group.node.memory_rejection_threshold": null}}, and after the upgrade )"
            R"(PUT _cluster/settings {"persistent": {"wlm.workload_group.mode": "disabled", )"
            R"("wlm.workload_group.node.memory_rejection_threshold": "0.7"}})");
}

// The running node has it by the variable as well: it is said once, and the edited file is enough.
TEST(P10Test, AVariableIsMendedInItsFileAlone) {
  World world = At("2.19.1");
  Node(world, "os-3").settings["wlm.query_group.mode"] = "disabled";
  ServiceView& service = Project(world, "h3").services[0];
  service.environment["wlm.query_group.mode"] = "disabled";
  const CheckResult found = RunOne("P10", world, HealthySpec(), To("3.8.0"));
  ExpectBlocks(found, "Compose environment of h3/search/opensearch: wlm.query_group.mode");
  EXPECT_EQ(found.evidence.find("opensearch.yml"), std::string::npos);
  EXPECT_NE(found.remedy.find("use wlm.workload_group.mode instead of wlm.query_group.mode"),
            std::string::npos);
  service.environment.erase("wlm.query_group.mode");
  service.environment["wlm.workload_group.mode"] = "disabled";
  service.differences = {{DifferenceKind::kVariable, "wlm.query_group.mode", "set", ""},
                         {DifferenceKind::kVariable, "wlm.workload_group.mode", "", "set"}};
  ExpectPasses(RunOne("P10", world, HealthySpec(), To("3.8.0")), "");
}

TEST(P10Test, PersistentTaskThresholdsBlockOnlyTheReleasesThatRejectThem) {
  for (const std::string task : {"create", "finish", "remove"}) {
    const std::string name =
        "cluster_manager.throttling.thresholds." + task + "-persistent-task.value";
    for (const char* from : {"2.19.1", "3.5.0"}) {
      World world = At(from);
      world.cluster.persistent_settings[name] = "50";
      for (const char* to : {"3.7.0", "3.8.1"}) {
        const CheckResult result = RunOne("P10", world, HealthySpec(), To(to));
        ExpectBlocks(result, "persistent: " + name + " (removed in 3.7.0, restored in 3.9.0)");
        EXPECT_EQ(result.remedy,
                  R"(PUT _cluster/settings {"persistent": {")" + name + R"(": null}})");
      }
      for (const char* to : {"3.6.0", "3.9.0", "3.10.1"}) {
        EXPECT_EQ(RunOne("P10", world, HealthySpec(), To(to)).verdict, Verdict::kPass) << to;
      }
    }
    EXPECT_TRUE(ClusterSettingIsRemoved(name, {3, 8, 0}));
    EXPECT_FALSE(ClusterSettingIsRemoved(name, {3, 9, 0}));
  }
  World world = At("2.19.1");
  world.cluster.persistent_settings["cluster_manager.throttling.thresholds.put-mapping.value"] =
      "50";
  ExpectPasses(RunOne("P10", world, HealthySpec(), To("3.8.0")), "");
}

TEST(P10Test, MostOfOpenDistrosNamesGoOn) {
  World world = At("2.19.1");
  world.cluster.persistent_settings["opendistro.index_state_management.job_interval"] = "5";
  world.cluster.persistent_settings["opendistro.alerting.request_timeout"] = "10s";
  ExpectPasses(RunOne("P10", world, HealthySpec(), To("3.8.0")), "");
  world.cluster.persistent_settings["opendistro.ppl.enabled"] = "true";
  ExpectFound(world, "persistent: opendistro.ppl.enabled");
}

TEST(P10Test, SettingsThatOnlyChecksAskFor) {
  World world = At("2.19.1");
  world.inspection.starts["id-2"].settings = {{"gateway.expected_nodes", "3"}};
  ExpectFound(world, "opensearch.yml of os-2: gateway.expected_nodes");
}

TEST(P10Test, TheEnvironmentIsAskedForTheirNames) {
  const auto& wanted = WantedEnvironment();
  EXPECT_NE(std::find(wanted.begin(), wanted.end(), "knn.plugin.enabled"), wanted.end());
  for (const char* name : {"plugins.security.ssl.http.enable_openssl_if_available",
                           "plugins.security.ssl.transport.enable_openssl_if_available",
                           "plugins.sql.pagination.api"}) {
    EXPECT_NE(std::find(wanted.begin(), wanted.end(), name), wanted.end()) << name;
  }
}

}  // namespace
}  // namespace drover::rollout
