#include "controller/rollout/checks/removed_settings.h"

namespace drover::rollout {
namespace {

bool Matches(const std::string& pattern, const std::string& name) {
  const size_t star = pattern.find('*');
  if (star == std::string::npos) return pattern == name;
  const std::string head = pattern.substr(0, star), tail = pattern.substr(star + 1);
  return name.size() >= head.size() + tail.size() && name.starts_with(head) && name.ends_with(tail);
}

bool IsRemovedAt(const RemovedSetting& rule, const Version& version) {
  return version >= rule.removed_in && (!rule.restored_in || version < *rule.restored_in);
}

// A stored threshold for a task that is not registered fails the recovery of the cluster state.
RemovedSetting PersistentTaskThreshold(const char* name) {
  return {.name = name,
          .value = "",
          .removed_in = {3, 7, 0},
          .source = "OpenSearch#21245, OpenSearch#22656",
          .restored_in = Version{3, 9, 0}};
}

}  // namespace

// "3.0": documentation-website _about/breaking-changes.md, 3.0.0. "server", and the names of
// plugins: what their sources registered in 2.19 and no longer do. Names without a * are those that
// can be asked for in the environment of a service.
const std::vector<RemovedSetting>& RemovedSettings() {
  static constexpr Version kThree{3, 0, 0};
  static const std::vector<RemovedSetting> rules = {
      {"compatibility.override_main_response_version", "", kThree, "OpenSearch#18228", "", false,
       "Beats and other Elasticsearch clients that need this setting stop sending without it, so "
       "replace them first"},
      {"knn.plugin.enabled", "", kThree, "3.0"},
      {"index.knn.space_type", "", kThree, "3.0"},
      {"index.knn.algo_param.m", "", kThree, "3.0"},
      {"index.knn.algo_param.ef_construction", "", kThree, "3.0"},
      {"index.store.hybrid.mmap.extensions", "", kThree, "3.0"},
      {"thread_pool.test.*queue_size", "", kThree, "3.0"},
      {"plugins.sql.delete.enabled", "", kThree, "3.0"},
      {"plugins.sql.pagination.api", "", kThree, "3.0"},
      // Of Open Distro's names those of SQL and three of index management are gone; all others are
      // read on.
      {"opendistro.sql.*", "", kThree, "3.0"},
      {"opendistro.ppl.*", "", kThree, "3.0"},
      {"opendistro.query.*", "", kThree, "3.0"},
      {"opendistro.index_state_management.template_migration.control", "", kThree,
       "index-management"},
      {"opendistro.index_state_management.metadata_migration.status", "", kThree,
       "index-management"},
      {"opendistro.index_state_management.metadata_service.enabled", "", kThree,
       "index-management"},
      // Archived from 3.0, and then every change of cluster settings is refused until they are
      // taken away (OpenSearch#18515, #20835).
      {"plugins.index_state_management.template_migration.control", "", kThree, "OpenSearch#18515",
       "", true},
      {"plugins.index_state_management.metadata_migration.status", "", kThree, "OpenSearch#18515",
       "", true},
      {"plugins.index_state_management.metadata_service.enabled", "", kThree, "OpenSearch#18515"},
      {"plugins.security.ssl.http.enable_openssl_if_available", "", kThree, "security#5220"},
      {"plugins.security.ssl.transport.enable_openssl_if_available", "", kThree, "security#5220"},
      {"transport.type", "nio-transport-plugin", kThree, "3.0 (transport-nio)"},
      {"http.type", "nio-http-transport-plugin", kThree, "3.0 (transport-nio)"},
      {"wlm.query_group.mode", "", kThree, "3.0", "wlm.workload_group.mode"},
      {"wlm.query_group.duress_streak", "", kThree, "3.0", "wlm.workload_group.duress_streak"},
      {"wlm.query_group.enforcement_interval", "", kThree, "3.0",
       "wlm.workload_group.enforcement_interval"},
      {"wlm.query_group.node.memory_rejection_threshold", "", kThree, "3.0",
       "wlm.workload_group.node.memory_rejection_threshold"},
      {"wlm.query_group.node.cpu_rejection_threshold", "", kThree, "3.0",
       "wlm.workload_group.node.cpu_rejection_threshold"},
      {"wlm.query_group.node.memory_cancellation_threshold", "", kThree, "3.0",
       "wlm.workload_group.node.memory_cancellation_threshold"},
      {"wlm.query_group.node.cpu_cancellation_threshold", "", kThree, "3.0",
       "wlm.workload_group.node.cpu_cancellation_threshold"},
      {"gateway.expected_nodes", "", kThree, "server", "gateway.expected_data_nodes"},
      {"gateway.expected_master_nodes", "", kThree, "server"},
      {"gateway.recover_after_nodes", "", kThree, "server", "gateway.recover_after_data_nodes"},
      {"gateway.recover_after_master_nodes", "", kThree, "server"},
      {"cluster.service.slow_master_task_logging_threshold", "", kThree, "server",
       "cluster.service.slow_cluster_manager_task_logging_threshold"},
      {"opensearch.experimental.feature.tiered_remote_index.enabled", "", kThree, "server"},
      {"opensearch.experimental.feature.pluggable.caching.enabled", "", kThree, "server"},
      {"opensearch.experimental.feature.read.write.split.enabled", "", kThree, "server"},
      {"opensearch.experimental.feature.composite_index.star_tree.enabled",
       "",
       {3, 1, 0},
       "server"},
      PersistentTaskThreshold("cluster_manager.throttling.thresholds.create-persistent-task.value"),
      PersistentTaskThreshold("cluster_manager.throttling.thresholds.finish-persistent-task.value"),
      PersistentTaskThreshold("cluster_manager.throttling.thresholds.remove-persistent-task.value"),
  };
  return rules;
}

const RemovedSetting* FindRemoved(const std::string& name, const std::string& value,
                                  const Version& from, const Version& to) {
  for (const RemovedSetting& rule : RemovedSettings()) {
    if (from >= rule.removed_in || !IsRemovedAt(rule, to)) continue;
    if (*rule.value != '\0' && value != rule.value) continue;
    if (Matches(rule.name, name)) return &rule;
  }
  return nullptr;
}

const RemovedSetting* FindUnknown(const std::string& name, const Version& version) {
  for (const RemovedSetting& rule : RemovedSettings()) {
    const bool any_value = *rule.value == '\0';
    if (any_value && IsRemovedAt(rule, version) && Matches(rule.name, name)) return &rule;
  }
  return nullptr;
}

}  // namespace drover::rollout
