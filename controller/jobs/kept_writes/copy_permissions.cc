#include "controller/jobs/kept_writes/copy_permissions.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/words.h"
#include "controller/opensearch/documents/bulk_writer.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::jobs {
namespace {

// The plugin authorizes a request before OpenSearch finds that it is invalid, or that its condition
// does not hold. It authorizes the items of a bulk or a multi-get only for an index that exists.
std::vector<std::pair<std::string, opensearch::RestRequest>> CopyProbes(const std::string& index) {
  const std::string absent = "/permission-probe-of-drover";
  std::vector<std::pair<std::string, opensearch::RestRequest>> probes = {
      {"indices:admin/get", {"GET", absent}},
      {"indices:admin/create", {"PUT", absent, R"({"settings":{"drover_permission_probe":1}})"}},
      {"indices:admin/mapping/put", {"PUT", absent + "/_mapping", R"({"properties":{}})"}},
      {"indices:admin/aliases*", {"PUT", absent + "/_alias" + absent + "-alias"}},
      {"indices:admin/rollover", {"POST", absent + "/_rollover?dry_run=true"}},
      {"indices:admin/data_stream/*", {"PUT", "/_data_stream" + absent + "-INVALID"}},
      {"indices:admin/delete", {"DELETE", absent}},
      {"indices:admin/close*", {"POST", absent + "/_close"}},
      {"indices:admin/open", {"POST", absent + "/_open"}},
      {"indices:admin/settings/update", {"PUT", absent + "/_settings", R"({"gc_deletes":null})"}},
      {"indices:admin/index_template/*", {"DELETE", "/_index_template" + absent}},
      {"indices:admin/template/*", {"DELETE", "/_template" + absent}},
      {"cluster:admin/component_template/*", {"DELETE", "/_component_template" + absent}},
      {"cluster:admin/ingest/pipeline/*", {"DELETE", "/_ingest/pipeline" + absent}},
      {"cluster:admin/search/pipeline/*", {"DELETE", "/_search/pipeline" + absent}},
      {"cluster:admin/script/*", {"DELETE", "/_scripts" + absent}},
      {"indices:data/read/search*", {"POST", absent + "/_search"}},
      {"indices:data/read/scroll*", {"POST", "/_search/scroll", R"({"scroll_id":"none"})"}}};
  if (index.empty()) return probes;
  const nlohmann::json target = {
      {"_index", index}, {"_id", "drover-probe"}, {"if_seq_no", INT64_MAX}, {"if_primary_term", 1}};
  probes.push_back({"indices:data/read/mget*",
                    {"POST", "/" + opensearch::Escape(index) + "/_mget?_source=false",
                     R"({"ids":["drover-probe"]})"}});
  probes.push_back({"indices:data/write/*",
                    {"POST", "/_bulk?pipeline=_none&timeout=1s",
                     opensearch::BulkAction("delete", target, "") +
                         opensearch::BulkAction("index", target, "{}")}});
  return probes;
}

}  // namespace

Status CheckCopyPermissions(opensearch::RestClient& live,
                            const rollout::ClusterObservation& cluster) {
  const rollout::ClusterSpec& spec = live.spec();
  if (!spec.HasCredentials()) return OkStatus();
  const auto index = std::ranges::find_if(cluster.indices, [](const rollout::IndexView& one) {
    return one.open && rollout::IsUserIndex(one.name);
  });
  std::vector<std::string> missing;
  for (const auto& [action, request] :
       CopyProbes(index == cluster.indices.end() ? "" : index->name)) {
    const StatusOr<opensearch::RestAnswer> answer = live.Call(request);
    if (!answer.ok() && answer.status().code() != StatusCode::kPermissionDenied)
      return answer.status();
    if (!answer.ok() || answer->body.find("security_exception") != std::string::npos)
      missing.push_back(action);
  }
  if (missing.empty()) return OkStatus();
  return PermissionDenied(
      "Drover's user lacks the permissions " + Joined(missing, ", ") +
      ". Add them to its role, for the cluster and for all indexes, or give the "
      "rollback --admin-certificate FILE --admin-key FILE");
}

}  // namespace drover::jobs
