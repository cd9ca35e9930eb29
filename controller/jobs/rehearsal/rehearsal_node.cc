#include "controller/jobs/rehearsal/rehearsal_node.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "controller/jobs/rehearsal/generated_searches.h"
#include "controller/jobs/rehearsal/rehearsal.h"
#include "controller/jobs/rehearsal/search_results.h"
#include "controller/jobs/temporary_node/node_recovery.h"
#include "controller/opensearch/documents/documents.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_snapshots.h"
#include "controller/opensearch/snapshots/restore_calls.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

// The agent waits so long at most.
constexpr Millis kLongest{60'000};
constexpr Millis kQuick{10'000};
constexpr char kArchived[] = "archived.";

rollout::ClusterSpec SpecOf(const std::string& name) {
  rollout::ClusterSpec spec;
  spec.name = name;
  spec.endpoints = {name};
  return spec;
}

class RestRehearsalNode final : public RehearsalNode {
 public:
  RestRehearsalNode(const std::string& name, std::shared_ptr<Transport> transport)
      : client_(SpecOf(name), RestOptions{}, std::move(transport)) {}

  Status RegisterReadOnly(const rollout::RepositoryView& repository) override {
    json settings = json::object();
    for (const auto& [name, value] : repository.settings) settings[name] = value;
    settings["readonly"] = "true";
    return Ask({.method = "PUT",
                .path = "/_snapshot/" + Escape(repository.name),
                .body = Dump({{"type", repository.type}, {"settings", settings}}),
                .timeout = kLongest})
        .status();
  }

  StatusOr<rollout::SnapshotView> FindSnapshot(const std::string& repository,
                                               const std::string& name) override {
    const RestRequest request{.path = "/_snapshot/" + Escape(repository) + "/" + Escape(name) +
                                      "?ignore_unavailable=true",
                              .timeout = kLongest};
    DROVER_ASSIGN_OR_RETURN(const json answer, Ask(request));
    const std::vector<rollout::SnapshotView> found = ParseSnapshots(answer, repository);
    return found.empty() ? rollout::SnapshotView() : found.front();
  }

  StatusOr<std::vector<std::string>> RestoreGlobalState(const std::string& repository,
                                                        const std::string& snapshot) override {
    const rollout::RestorePlan plan{snapshot, repository, "", "", {}, {}, true};
    DROVER_RETURN_IF_ERROR(opensearch::BeginRestore(client_, plan, false));
    const RestRequest settings{.path = "/_cluster/settings?flat_settings=true", .timeout = kQuick};
    DROVER_ASSIGN_OR_RETURN(const json now, Ask(settings));
    std::vector<std::string> archived;
    json kept = {{"*", nullptr}};
    for (const auto& [name, value] : At(now, {"persistent"}).items()) {
      if (name.starts_with("search.") || name.starts_with("indices.query.") ||
          name.starts_with("script."))
        kept[name] = value;
      if (name.starts_with(kArchived)) archived.push_back(name.substr(sizeof(kArchived) - 1));
    }
    // An update of other settings fails as long as archived ones are there.
    for (const json& change : {json{{"archived.*", nullptr}}, kept}) {
      const RestRequest clear{.method = "PUT",
                              .path = "/_cluster/settings",
                              .body = Dump({{"persistent", change}}),
                              .timeout = kLongest};
      DROVER_RETURN_IF_ERROR(Ask(clear).status());
    }
    return archived;
  }

  Status BeginRestore(const std::string& repository, const std::string& snapshot,
                      const std::string& index) override {
    const std::string target = rollout::RehearsedName(index);
    const json body = {{"indices", index},
                       {"ignore_unavailable", false},
                       {"include_global_state", false},
                       {"include_aliases", target == index},
                       {"partial", false},
                       {"rename_pattern", "(.+)"},
                       {"rename_replacement", target},
                       {"index_settings",
                        {{"index.number_of_replicas", 0}, {"index.auto_expand_replicas", "false"}}},
                       {"ignore_index_settings", {"index.routing.allocation.*", "index.blocks.*"}}};
    const RestRequest request{.method = "POST",
                              .path = "/_snapshot/" + Escape(repository) + "/" + Escape(snapshot) +
                                      "/_restore?wait_for_completion=false",
                              .body = Dump(body),
                              .timeout = kLongest,
                              .repeatable = false};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    return answer.status < 400 ? OkStatus() : FailedPrecondition(FailureReason(answer));
  }

  StatusOr<RestoreProgress> LookAtRestore(const std::string& index) override {
    return opensearch::LookAtRestore(client_, {rollout::RehearsedName(index)});
  }

  StatusOr<ServedIndex> LookAtIndex(const std::string& name) override {
    const std::string path = "/" + Escape(name);
    ServedIndex served;
    const RestRequest settings{.path = path +
                                       "?flat_settings=true&expand_wildcards=all&"
                                       "ignore_unavailable=true",
                               .timeout = kQuick};
    DROVER_ASSIGN_OR_RETURN(const json found, Ask(settings));
    if (found.empty()) return served;
    const RestRequest health{
        .path = "/_cluster/health" + path + "?wait_for_status=yellow&timeout=5s",
        .timeout = kQuick};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(health));
    // 408: it is red.
    DROVER_ASSIGN_OR_RETURN(const json state, SuccessJson(health, answer, 408));
    served.health = Text(At(state, {"status"}));
    // A search would only time out.
    if (served.health == "red") return served;
    // With nested documents, as the cluster's own number is.
    DROVER_ASSIGN_OR_RETURN(const json stats,
                            Ask({.path = path + "/_stats/docs", .timeout = kQuick}));
    served.documents = Unsigned(At(stats, {"_all", "primaries", "docs", "count"}));
    served.search_failure = Search(path, At(found, {name.c_str(), "settings"}));
    served.field_types = jobs::FieldsByType(At(found, {name.c_str(), "mappings"})).size();
    for (const auto& [key, value] : At(found, {name.c_str(), "settings"}).items()) {
      if (key.starts_with(kArchived)) served.archived.push_back(key.substr(sizeof(kArchived) - 1));
    }
    return served;
  }

  Status AddAlias(const std::string& index, const std::string& alias) override {
    // A search of all indexes reads data streams, although their indexes are hidden.
    DROVER_RETURN_IF_ERROR(Ask({.method = "PUT",
                                .path = "/" + Escape(index) + "/_settings",
                                .body = R"({"index.hidden":false})",
                                .timeout = kLongest})
                               .status());
    return Ask({.method = "PUT",
                .path = "/" + Escape(index) + "/_alias/" + Escape(alias),
                .timeout = kLongest})
        .status();
  }

  Status StopJobs() override { return recovery_.StopJobs(); }
  StatusOr<bool> HasRecovered() override { return recovery_.HasRecovered(); }

  StatusOr<bool> Settle() override {
    const RestRequest stats{
        .path = "/_stats/merge?expand_wildcards=open,hidden&filter_path=_all.primaries.merges",
        .timeout = kLongest};
    DROVER_ASSIGN_OR_RETURN(const json before, Ask(stats));
    // A refresh or flush waits a minute for a primary that is not assigned.
    const RestRequest statuses{
        .path = "/_cluster/health?level=indices&filter_path=indices.*.status", .timeout = kLongest};
    DROVER_ASSIGN_OR_RETURN(const json health, Ask(statuses));
    std::string indexes = "/*";
    for (const auto& [name, index] : At(health, {"indices"}).items()) {
      if (Text(At(index, {"status"})) == "red") indexes += ",-" + Escape(name);
    }
    for (const std::string path : {"/_refresh", "/_flush", "/_refresh"}) {
      const RestRequest request{.method = "POST",
                                .path = indexes + path + "?expand_wildcards=open,hidden",
                                .timeout = kLongest};
      DROVER_RETURN_IF_ERROR(client_.Call(request).status());
    }
    DROVER_ASSIGN_OR_RETURN(const json after, Ask(stats));
    return before == after && Integer(At(after, {"_all", "primaries", "merges", "current"})) == 0;
  }

 private:
  StatusOr<json> Ask(const RestRequest& request) {
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
    return SuccessJson(request, answer);
  }

  std::string Search(const std::string& path, const json& settings) {
    const RestRequest request{.method = "POST",
                              .path = path + "/_search?filter_path=_shards&size=" +
                                      (opensearch::IsRollup(settings) ? "0&" : "1&") +
                                      WithoutPipeline(settings),
                              .body = R"({"query":{"match_all":{}}})",
                              .timeout = kLongest};
    const StatusOr<json> answer = Ask(request);
    if (!answer.ok()) return Message(answer.status());
    const std::string shards = jobs::FailedShards(*answer);
    return shards.empty() ? "" : "a search fails on " + shards;
  }

  RestClient client_;
  jobs::NodeRecovery recovery_{client_};
};

}  // namespace

std::shared_ptr<RehearsalNode> MakeRestRehearsalNode(const std::string& name,
                                                     std::shared_ptr<Transport> transport) {
  return std::make_shared<RestRehearsalNode>(name, std::move(transport));
}

}  // namespace drover::opensearch
