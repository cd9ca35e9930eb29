#include "controller/opensearch/observe.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>

#include "common/base/log.h"
#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/opensearch/no_home.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_cluster.h"
#include "controller/opensearch/parse/parse_indices.h"
#include "controller/opensearch/parse/parse_nodes.h"
#include "controller/opensearch/parse/parse_tasks.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::opensearch {
namespace {

// The questions, in the order of their answers.
enum Question : size_t {
  kHealth,
  kNodes,
  kStats,
  kState,
  kSettings,
  kRecovery,
  kTasks,
  kSnapshots,
  // No gate reads these.
  kIndexStats,
  kPolicies,
  kNodeDetails,
  kReplication
};

// A node that hangs is left out of the answer in place of holding it up until the cluster drops it.
constexpr char kNodesTimeout[] = "timeout=10s";

const RestRequest& NodesRequest() {
  static const RestRequest request{
      .path = std::string("/_nodes/settings,http?") + kNodesTimeout +
              "&filter_path=nodes.*.name,nodes.*.version,nodes.*.roles,"
              "nodes.*.host,nodes.*.ip,nodes.*.transport_address,nodes.*.attributes,"
              "nodes.*.http.publish_address,nodes.*.settings.path,"
              "nodes.*.settings.cluster.routing.allocation.awareness"};
  return request;
}

// A node that has no cluster manager answers 503 after `seconds`.
RestRequest ManagerProbe(int seconds) {
  return {.path = "/_cluster/health?timeout=" + std::to_string(seconds) + "s"};
}

// Plugins, and of the nodes' own settings those groups that checks read: others can hold anything.
const RestRequest& NodeDetailsRequest() {
  static const RestRequest request = [] {
    std::string path = std::string("/_nodes/settings,plugins?") + kNodesTimeout +
                       "&filter_path=nodes.*.name,nodes.*.plugins.name,nodes.*.plugins.version";
    for (const char* group : {"compatibility", "knn", "opendistro.sql", "opendistro.ppl",
                              "opendistro.query", "thread_pool.test", "transport.type", "http.type",
                              "node.store", "plugins.sql", "discovery.type", "wlm"}) {
      path += std::string(",nodes.*.settings.") + group;
    }
    return RestRequest{.path = path};
  }();
  return request;
}

// Mappings and aliases stay away: they are most of a large cluster's state. Of the index settings
// only the groups that checks read; analysers can hold whole dictionaries. If index.knn is set, its
// children are its siblings: "knn.space_type".
std::string StatePath() {
  std::string path =
      "/_cluster/state/metadata,routing_table,nodes,master_node?filter_path=cluster_name,"
      "cluster_uuid,master_node,cluster_manager_node,metadata.cluster_coordination,"
      "metadata.indices.*.state,metadata.indices.*.settings.archived";
  for (const char* group :
       {"version", "uuid", "creation_date", "hidden", "number_of_shards", "number_of_replicas",
        "number_of_search_replicas", "auto_expand_replicas", "routing", "write", "blocks", "codec",
        "replication", "remote_store", "store", "knn*", "plugins.replication",
        "allocation.max_retries"}) {
    path += std::string(",metadata.indices.*.settings.index.") + group;
  }
  for (const char* kind : {"templates.*", "index_template.index_template.*.template",
                           "component_template.component_template.*.template"}) {
    for (const char* group : {"knn*", "store", "codec", "replication"}) {
      path += std::string(",metadata.") + kind + ".settings.index." + group;
    }
  }
  for (const char* field :
       {"state", "primary", "searchOnly", "node", "relocating_node", "unassigned_info.reason",
        "unassigned_info.allocation_status", "unassigned_info.failed_attempts"}) {
    path += std::string(",routing_table.indices.*.shards.*.") + field;
  }
  return path;
}

// Null if the request fails.
nlohmann::json HealthOfIndexes(RestClient& client) {
  return AskJson(
             client,
             {.path =
                  "/_cluster/health?level=indices&local=true&filter_path=status,indices.*.status"})
      .value_or(nlohmann::json());
}

// In a large cluster, one node has copies of only some indexes. If they are many or unknown, one
// request reads the whole routing table.
std::vector<std::string> RoutingPathsOfUnhealthyIndexes(RestClient& client) {
  // OpenSearch accepts a request line of 4 KB, and an escaped name has up to 765 bytes.
  constexpr size_t kFullList = 2'800, kMostRequests = 8;
  const nlohmann::json health = HealthOfIndexes(client);
  std::vector<std::string> lists;
  for (const auto& index : At(health, {"indices"}).items()) {
    if (Text(At(index.value(), {"status"})) == "green") continue;
    if (lists.empty() || lists.back().size() > kFullList) lists.emplace_back();
    lists.back() += (lists.back().empty() ? "/" : ",") + Escape(index.key());
  }
  if (lists.empty() || lists.size() > kMostRequests) lists = {""};
  const std::string copy = "routing_table.indices.*.shards.*.";
  std::string query = "?local=true&filter_path=" + copy + "state," + copy + "searchOnly";
  if (Text(At(health, {"status"})) != "yellow") query += "," + copy + "primary";
  for (std::string& list : lists) list = "/_cluster/state/routing_table" + list + query;
  return lists;
}

const std::vector<RestRequest>& Questions() {
  static const std::vector<RestRequest> questions = {
      // Without wait_for_events the counts may be of a state from before a change just made.
      {.path = "/_cluster/health?wait_for_events=languid&timeout=5s"},
      NodesRequest(),
      {.path = std::string("/_nodes/stats/fs,jvm,breaker,process?") + kNodesTimeout +
               "&filter_path=nodes.*.fs.data,nodes.*.jvm.mem.heap_used_percent,"
               "nodes.*.jvm.uptime_in_millis,"
               "nodes.*.breakers.*.tripped,nodes.*.process.max_file_descriptors,"
               "nodes.*.process.cpu.percent"},
      {.path = StatePath()},
      {.path = "/_cluster/settings?flat_settings=true&include_defaults=true&filter_path=persistent,"
               "transient,defaults.*disk.watermark*,defaults.*disk.threshold_enabled,"
               "defaults.*max_shards_per_node,defaults.*max_remote_capable_shards_per_node"},
      {.path = "/_recovery?active_only=true&filter_path=*.shards.index.size,*.shards.index.files,"
               "*.shards.translog.recovered"},
      {.path = kTasksPath},
      {.path = "/_snapshot/_status?filter_path=snapshots.snapshot"},
      {.path = "/_stats/docs,store?level=indices&expand_wildcards=all&forbid_closed_indices=false&"
               "filter_path=indices.*.primaries.docs.count,indices.*.total.store.size_in_bytes,"
               "indices.*.primaries.store.size_in_bytes"},
      // The plugin gives 20 by itself; this is the most that a search may give.
      {.path = "/_plugins/_sm/policies?size=10000"},
      NodeDetailsRequest(),
      {.path = "/_plugins/_replication/leader_stats?filter_path=num_replicated_indices"}};
  return questions;
}

// The answers of AskAll, read one by one; keeps the first error.
class Answers {
 public:
  explicit Answers(std::vector<StatusOr<RestAnswer>> answers) : answers_(std::move(answers)) {}

  // Null and an error where the question was not answered with a success.
  nlohmann::json Need(Question question, long also = 200) {
    StatusOr<nlohmann::json> json = Try(question, also);
    return json.ok() ? std::move(*json) : Fail(json.status());
  }

  StatusOr<nlohmann::json> Try(Question question, long also = 200) const {
    if (!answers_[question].ok()) return answers_[question].status();
    return SuccessJson(Questions()[question], *answers_[question], also);
  }

  // For a question that the observation can do without. Still fails it if the endpoint does.
  StatusOr<nlohmann::json> Optional(Question question) {
    const Status& sent = answers_[question].status();
    if (!sent.ok() && sent.code() != StatusCode::kPermissionDenied) Fail(sent);
    return Try(question);
  }

  // Whether the answer says that the plugin is absent, or has not stored anything yet.
  bool HasNothing(Question question) const {
    const StatusOr<RestAnswer>& answer = answers_[question];
    if (!answer.ok() || (answer->status != 400 && answer->status != 404)) return false;
    const std::string reason = FailureReason(*answer);
    return std::ranges::any_of(
        std::array{"no handler found", "no such index [_plugins]", "config index not found"},
        [&reason](const char* part) { return reason.find(part) != std::string::npos; });
  }

  // Null if it failed. Only for fields that have a value for "unknown".
  nlohmann::json OrNull(Question question) {
    StatusOr<nlohmann::json> json = Optional(question);
    if (json.ok()) return *std::move(json);
    LogWarning("opensearch", Message(json.status()));
    return {};
  }

  const Status& status() const { return status_; }

 private:
  nlohmann::json Fail(const Status& status) {
    if (status_.ok()) status_ = status;
    return {};
  }

  std::vector<StatusOr<RestAnswer>> answers_;
  Status status_;
};

// A refusal alone does not show that the plugin is there: 1.x takes the path for that of a
// document, and a proxy may refuse it.
bool MayHavePlugin(const std::vector<rollout::NodeView>& nodes, const std::string& plugin,
                   const rollout::Version& since) {
  return std::ranges::any_of(nodes, [&](const rollout::NodeView& node) {
    const std::optional<rollout::Version> version = rollout::ParseVersion(node.version);
    return (!version || *version >= since) && (!node.plugins || node.plugins->contains(plugin));
  });
}

StatusOr<std::vector<rollout::SnapshotPolicyView>> ReadPolicies(
    Answers& answers, const std::vector<rollout::NodeView>& nodes) {
  const StatusOr<nlohmann::json> json = answers.Optional(kPolicies);
  if (json.ok()) return ParseSnapshotPolicies(*json);
  if (answers.HasNothing(kPolicies) ||
      !MayHavePlugin(nodes, "opensearch-index-management", {2, 1, 0})) {
    return std::vector<rollout::SnapshotPolicyView>();
  }
  return json.status();
}

StatusOr<int> ReadReplicated(Answers& answers, const std::vector<rollout::NodeView>& nodes) {
  const StatusOr<nlohmann::json> json = answers.Optional(kReplication);
  if (const auto count = json.ok() ? ParseReplicated(*json) : std::nullopt) return *count;
  if (answers.HasNothing(kReplication) ||
      !MayHavePlugin(nodes, "opensearch-cross-cluster-replication", {1, 1, 0})) {
    return 0;
  }
  return json.ok() ? FailedPrecondition("the response has no num_replicated_indices")
                   : json.status();
}

std::vector<rollout::EndpointView> ReadIdentities(
    RestClient& client, const std::vector<StatusOr<RestAnswer>>& identities) {
  std::vector<rollout::EndpointView> views;
  for (size_t i = 0; i < identities.size(); ++i) {
    const StatusOr<RestAnswer>& identity = identities[i];
    rollout::EndpointView view;
    if (!identity.ok()) {
      view.error = Message(identity.status());
      view.fault = rollout::FaultOf(identity.status());
    } else if (identity->status >= 400) {
      view.error = "answered " + std::to_string(identity->status) + ": " + FailureReason(*identity);
    } else {
      view = ParseIdentity(ParseJson(identity->body));
    }
    view.url = client.endpoints().url(i);
    const EndpointConnections::Seen seen = client.connections().SeenAt(i);
    view.certificate_ends = seen.certificate_ends;
    view.certificate_issuer = seen.certificate_issuer;
    view.other_scheme = seen.other_scheme;
    if (view.error.empty()) client.endpoints().SetNodeName(i, view.node_name);
    views.push_back(std::move(view));
  }
  return views;
}

}  // namespace

StatusOr<nlohmann::json> SuccessJson(const RestRequest& request, const RestAnswer& answer,
                                     long also) {
  if (answer.status >= 400 && answer.status != also) return FailureStatus(request, answer);
  nlohmann::json json = ParseJson(answer.body);
  if (json.is_structured()) return json;
  return FailedPrecondition(answer.endpoint + " answered " + request.method + " " +
                            request.path.substr(0, request.path.find('?')) +
                            " with a response that is not JSON (\"" + FailureReason(answer) +
                            "\"): check that the address under endpoints is an OpenSearch node");
}

StatusOr<rollout::ClusterObservation> ObserveCluster(RestClient& client, bool gates) {
  static const std::vector<RestRequest> of_gates(Questions().begin(),
                                                 Questions().begin() + kIndexStats);
  // A node without a cluster manager would hold the request for the state for 30 s.
  if (client.endpoints().size() > 1) {
    const Status found = client.CallFastest(ManagerProbe(5)).status();
    if (found.code() == StatusCode::kUnavailable) return found;
  }
  DROVER_ASSIGN_OR_RETURN(RestClient::Survey survey, client.AskAll(gates ? of_gates : Questions()));
  rollout::ClusterObservation cluster;
  cluster.at = SystemClock().Now();
  // One of them has just answered. Their time limit is short, and the first login to a secured
  // node that has just started can exceed it.
  if (std::ranges::none_of(survey.identities, [](const auto& one) { return one.ok(); })) {
    DROVER_ASSIGN_OR_RETURN(survey.identities, client.AskEachWhoItIs());
  }
  cluster.endpoints = ReadIdentities(client, survey.identities);
  Answers answers(std::move(survey.answers));
  cluster.health = ParseHealthAfterEvents(answers.Need(kHealth, /*also=*/408));
  cluster.nodes = ParseNodes(answers.Need(kNodes));
  AddNodeStats(answers.Need(kStats), cluster.nodes);
  const nlohmann::json state = answers.Need(kState);
  AddCoordination(state, cluster);
  cluster.indices = ParseIndices(state);
  cluster.templates = ParseTemplates(state);
  cluster.shards = ParseShards(state);
  AddClusterSettings(answers.Need(kSettings), cluster);
  cluster.recovery = ParseRecovery(answers.OrNull(kRecovery));
  if (const auto tasks = answers.Try(kTasks); tasks.ok()) {
    AddTasks(*tasks, cluster);
  } else {
    cluster.tasks_error = Message(tasks.status());
  }
  cluster.snapshot_running = !At(answers.Need(kSnapshots), {"snapshots"}).empty();
  if (gates) {
    cluster.snapshot_policies = Unavailable("the snapshot policies were not requested");
    cluster.replicated_indices = Unavailable("the replication statistics were not requested");
  } else {
    AddIndexStats(answers.OrNull(kIndexStats), cluster.indices);
    AddNodeDetails(answers.OrNull(kNodeDetails), cluster.nodes);
    cluster.snapshot_policies = ReadPolicies(answers, cluster.nodes);
    cluster.replicated_indices = ReadReplicated(answers, cluster.nodes);
  }
  DROVER_RETURN_IF_ERROR(answers.status());
  if (cluster.cluster_uuid != rollout::kNoClusterUuid) client.Bind({cluster.cluster_uuid});
  AddNoHome(client, cluster);
  return cluster;
}

StatusOr<std::vector<rollout::EndpointView>> IdentifyEndpoints(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(const auto identities, client.AskEachWhoItIs());
  return ReadIdentities(client, identities);
}

StatusOr<std::vector<rollout::NodeView>> ObserveNodes(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json first, AskJson(client, NodesRequest()));
  std::vector<rollout::NodeView> nodes = ParseNodes(first);
  // A node without a cluster manager lists only itself, or the minority that it still reaches.
  if (2 * nodes.size() > client.spec().members.size()) return nodes;
  DROVER_ASSIGN_OR_RETURN(const RestAnswer joined, client.CallFastest(ManagerProbe(1)));
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(NodesRequest()));
  if (answer.endpoint != joined.endpoint)
    return Unavailable(answer.endpoint + ": its node may have no cluster manager");
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json json, SuccessJson(NodesRequest(), answer));
  return ParseNodes(json);
}

StatusOr<std::vector<rollout::NodeView>> ObserveNodesWithPlugins(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(std::vector<rollout::NodeView> nodes, ObserveNodes(client));
  if (const auto details = AskJson(client, NodeDetailsRequest()); details.ok())
    AddNodeDetails(*details, nodes);
  return nodes;
}

StatusOr<rollout::HealthView> ObserveHealth(RestClient& client) {
  const RestRequest request = ManagerProbe(1);
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.CallFastest(request));
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json json, SuccessJson(request, answer, /*also=*/408));
  rollout::HealthView health = ParseHealth(json);
  if (health.status.empty()) return Unavailable(Message(FailureStatus(request, answer)));
  return health;
}

StatusOr<rollout::ClusterObservation> ObserveClusterState(RestClient& client, bool shards) {
  // With local=true, the cluster manager does not have to send the whole state to that node.
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(client, {.path = "/_cluster/state/"
                               "metadata,nodes,master_node?local=true&filter_path=master_node,"
                               "cluster_manager_node,metadata.cluster_coordination"}));
  rollout::ClusterObservation cluster;
  AddCoordination(state, cluster);
  if (!shards) return cluster;
  for (const std::string& path : RoutingPathsOfUnhealthyIndexes(client)) {
    DROVER_ASSIGN_OR_RETURN(const nlohmann::json table, AskJson(client, {.path = path}));
    std::ranges::move(ParseShards(table), std::back_inserter(cluster.shards));
  }
  return cluster;
}

std::optional<bool> ObserveWhetherEmpty(RestClient& client) {
  constexpr int kMostShardsOfPlugins = 100;
  const StatusOr<rollout::HealthView> health = ObserveHealth(client);
  if (!health.ok()) return std::nullopt;
  if (health->active_primary_shards > kMostShardsOfPlugins) return false;
  const nlohmann::json answer = HealthOfIndexes(client);
  for (const auto& index : At(answer, {"indices"}).items()) {
    if (rollout::IsUserIndex(index.key())) return false;
  }
  // Shards without a listed index are of unknown ones.
  if (At(answer, {"indices"}).empty() && health->active_primary_shards > 0) return std::nullopt;
  // It is red, and lists nothing, until it has recovered its state.
  const std::string status = Text(At(answer, {"status"}));
  if (status != "green" && status != "yellow") return std::nullopt;
  return true;
}

StatusOr<rollout::ClusterObservation> ObserveDisks(RestClient& client) {
  rollout::ClusterObservation cluster;
  DROVER_ASSIGN_OR_RETURN(cluster.nodes, ObserveNodes(client));
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json stats, AskJson(client, Questions()[kStats]));
  AddNodeStats(stats, cluster.nodes);
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json settings, AskJson(client, Questions()[kSettings]));
  AddClusterSettings(settings, cluster);
  return cluster;
}

// The IDs are those of OpenSearch's Metadata and IndexMetadata classes.
StatusOr<std::string> ObserveWriteBlocks(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json json,
      AskJson(client, {.path = "/_cluster/state/blocks?filter_path=blocks.global.6,"
                               "blocks.global.10,blocks.global.13,blocks.indices.*.12.retryable"}));
  std::vector<std::string> blocks, indexes;
  for (const nlohmann::json& block : At(json, {"blocks", "global"}))
    blocks.push_back(Text(At(block, {"description"})));
  for (const auto& index : At(json, {"blocks", "indices"}).items()) indexes.push_back(index.key());
  if (!indexes.empty()) blocks.push_back("the flood-stage block on " + NearestInWords(indexes, ""));
  return ListInWords(blocks);
}

StatusOr<nlohmann::json> AskJson(RestClient& client, const RestRequest& request) {
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  return SuccessJson(request, answer);
}

}  // namespace drover::opensearch
