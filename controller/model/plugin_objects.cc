#include "controller/model/plugin_objects.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>

#include "controller/model/ism_index.h"

namespace drover::rollout {
namespace {

using enum Keeping;

constexpr char kSavedObjects[] = ".kibana,.opensearch_dashboards";
constexpr char kAlertingIndex[] = ".opendistro-alerting-config";

// One document has all objects of the kind.
constexpr ObjectKind OfSecurity(const char* document, const char* one, const char* many,
                                const char* path, bool is_recorded = true) {
  return {kSecurityIndex, document, kCopied, one, many, "", path, "", "", is_recorded};
}

// From the sources of the plugins in the official image, 2.19 and 3.10.
constexpr auto kObjectKinds = std::to_array<ObjectKind>({
    {"security-auditlog-,opensearch-security-auditlog,top_queries-,drover-saved-,.tasks,"
     ".asynchronous-search,.geospatial-ip2geo-data,.job-scheduler-,.ml_commons_task,"
     ".opendistro-alerting-alert,.opendistro-anomaly-checkpoints,.opendistro-anomaly-detection-,"
     ".opendistro-anomaly-detector-jobs,.opendistro-anomaly-results,.opendistro-asynchronous-,"
     ".opendistro-ism-managed-index-history,.opendistro-job-scheduler-,"
     ".opendistro-reports-instances,.opensearch-alerting-config-lock,.opensearch-alerting-finding,"
     ".opensearch-alerting-queries,.opensearch-forecast-,.opensearch-job-scheduler-,"
     ".opensearch_security_config_versions,.plugins-flow-framework-config,"
     ".plugins-flow-framework-state,.plugins-ml-config,.plugins-ml-index-insight-storage,"
     ".plugins-ml-jobs,.plugins-ml-mcp-session,.plugins-ml-task,"
     ".plugins-search-relevance-judgment-cache,.query_execution_,.wazuh",
     "", kLeft},

    OfSecurity("/internalusers", "user", "users", "/_plugins/_security/api/internalusers"),
    OfSecurity("/roles", "role", "roles", "/_plugins/_security/api/roles"),
    OfSecurity("/rolesmapping", "role mapping", "role mappings",
               "/_plugins/_security/api/rolesmapping"),
    OfSecurity("/actiongroups", "action group", "action groups",
               "/_plugins/_security/api/actiongroups"),
    OfSecurity("/tenants", "tenant", "tenants", "/_plugins/_security/api/tenants"),
    OfSecurity("/config", "security configuration", "security configurations",
               "/_plugins/_security/api/securityconfig", false),
    OfSecurity("/audit", "audit configuration", "audit configurations",
               "/_plugins/_security/api/audit", false),
    OfSecurity("/allowlist", "allow list", "allow lists", "/_plugins/_security/api/allowlist",
               false),
    OfSecurity("/whitelist", "whitelist", "whitelists", "/_plugins/_security/api/whitelist", false),
    OfSecurity("/nodesdn", "list of node DNs", "lists of node DNs",
               "/_plugins/_security/api/nodesdn", false),

    {kIsmIndex, "/policy", kCopiedLast, "policy", "policies", "",
     "/_plugins/_ism/policies?size=10000", "/policies"},
    {kIsmIndex, "/sm_policy", kCopiedLast, "snapshot policy", "snapshot policies",
     "/sm_policy/creation,/sm_policy/deletion,/sm_policy/snapshot_config,/sm_policy/notification",
     "/_plugins/_sm/policies?size=10000", "/policies"},
    // A job has its own copy of the policy, with the user as whom it runs.
    {kIsmIndex, "/managed_index", kCopiedLast, "managed index", "managed indexes",
     "/managed_index/policy_id,/managed_index/policy/last_updated_time,/managed_index/"
     "change_policy",
     "/_plugins/_ism/explain?size=10000", "", "", false},
    {kIsmIndex, "/managed_index_metadata", kCopiedLast},
    {kIsmIndex, "/rollup", kLost, "rollup job", "rollup jobs",
     "/rollup/description,/rollup/page_size,/rollup/target_index",
     "/_plugins/_rollup/jobs?size=10000", "/rollups"},
    {kIsmIndex, "/transform", kLost, "transform job", "transform jobs",
     "/transform/description,/transform/page_size,/transform/target_index",
     "/_plugins/_transform?size=10000", "/transforms"},
    {kIsmIndex, "", kLeft},

    {kSavedObjects,
     "/type=application_usage_daily,/type=application_usage_totals,"
     "/type=application_usage_transactional,/type=dql-telemetry,/type=homepage,"
     "/type=sample-data-telemetry,/type=search-telemetry,/type=telemetry,"
     "/type=tsvb-validation-telemetry,/type=ui-metric",
     kLeft},
    {kSavedObjects, "", kCopied, "saved object", "saved objects", "",
     "/.kibana*,.opensearch_dashboards*/_search", "/hits/hits",
     R"({"size":10000,"_source":["type","updated_at"],"query":{"bool":{"must_not":{"term":{"type":"config"}}}},)"
     R"("sort":{"updated_at":{"unmapped_type":"date"}}})"},

    {kLogTypesIndex, "/source=Custom", kLost, "log type", "log types",
     "/name,/description,/category", "/_plugins/_security_analytics/logtype/_search", "/hits/hits",
     R"({"size":10000,"query":{"match":{"source":"Custom"}}})"},
    {".opensearch-sap--job", "/source_config/type=S3_CUSTOM,/source_config/type=IOC_UPLOAD", kLost,
     "threat intelligence source", "threat intelligence sources",
     "/source_config/name,/source_config/source,/source_config/schedule"},
    {".opensearch-sap-detectors-config", "", kLost, "threat detector", "threat detectors"},
    {".opensearch-sap-custom-rules,.opensearch-sap-correlation-rules", "", kLost, "detection rule",
     "detection rules"},
    {".opensearch-sap-", "", kLeft},
    {kAlertingIndex, "/monitor,/workflow", kLost, "monitor", "monitors"},
    {kAlertingIndex, "", kLeft},
    {".opensearch-alerting-comments", "", kLost, "comment on an alert", "comments on alerts"},
    {".opensearch-notifications-config", "", kLost, "notification channel",
     "notification channels"},
    {".opendistro-anomaly-detectors,.opensearch-forecasters", "", kLost, "anomaly detector",
     "anomaly detectors"},
    {".opendistro-reports-definitions", "", kLost, "report definition", "report definitions"},
    {".opensearch-observability,.opensearch-notebooks", "", kLost, "observability object",
     "observability objects"},
    {".ql-datasources", "", kLost, "data source", "data sources"},
    {".opensearch_security_api_tokens", "", kLost, "API token", "API tokens"},
    {".opensearch-knn-models", "", kLost, "k-NN model", "k-NN models"},
    {".plugins-ml-model", "/chunk_number", kLeft},
    {".plugins-ml-model", "", kLost, "ML model", "ML models",
     "/name,/description,/model_config,/connector,/connector_id,/is_enabled"},
    {".plugins-ml-", "", kLost, "ML Commons object", "ML Commons objects"},
    {".plugins-flow-framework-templates", "", kLost, "workflow template", "workflow templates"},
    {".replication-metadata-store", "", kLost, "replication", "replications",
     "/connection_name,/leader_context,/follower_context"},
    {".scheduler-geospatial-ip2geo-datasource", "", kLost, "IP2Geo data source",
     "IP2Geo data sources", "/name,/endpoint,/user_schedule"},
    {".ltrstore", "", kLost, "Learning to Rank object", "Learning to Rank objects"},
    {"", "", kLost, "object of another plugin", "objects of other plugins"},
});

bool HasPrefixIn(std::string_view prefixes, const std::string& index) {
  return prefixes.empty() ||
         std::ranges::any_of(prefixes | std::views::split(','), [&index](const auto& prefix) {
           return index.starts_with(std::string_view(prefix));
         });
}

}  // namespace

bool ObjectKind::IsIn(const std::string& index) const { return HasPrefixIn(indexes, index); }

std::string ObjectKind::Key() const {
  return std::string_view(one) == "policy" ? "ISM policy" : one;
}

std::span<const ObjectKind> ObjectKinds() { return kObjectKinds; }

std::vector<const ObjectKind*> KindsIn(const std::string& index) {
  std::vector<const ObjectKind*> kinds;
  for (const ObjectKind& kind : kObjectKinds) {
    if (!kind.IsIn(index)) continue;
    kinds.push_back(&kind);
    if (*kind.documents == '\0') break;
  }
  return kinds;
}

bool HasSavedObjects(const std::string& index) { return HasPrefixIn(kSavedObjects, index); }

bool IsHousekeepingIndex(const std::string& index) {
  const std::vector<const ObjectKind*> kinds = KindsIn(index);
  return kinds.back()->keeping == kLeft && std::ranges::none_of(kinds, [](const ObjectKind* one) {
           return *one->one != '\0' && *one->path == '\0';
         });
}

std::string DescribeContents(const std::string& index) {
  if (index.starts_with(kSecurityIndex)) return "users and roles";
  for (const ObjectKind* kind : KindsIn(index)) {
    if (*kind->many != '\0') return *kind->indexes == '\0' ? "the objects in " + index : kind->many;
  }
  return index;
}

std::vector<std::string> DescribeCounts(const ObjectCounts& counts) {
  std::vector<std::string> parts;
  for (const ObjectKind& kind : kObjectKinds) {
    const auto count = counts.find(kind.Key());
    if (count == counts.end() || count->second == 0 || *kind.one == '\0') continue;
    parts.push_back(std::to_string(count->second) + " " +
                    (count->second == 1 ? kind.one : kind.many));
  }
  return parts;
}

}  // namespace drover::rollout
