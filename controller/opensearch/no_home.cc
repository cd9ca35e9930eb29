#include "controller/opensearch/no_home.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "common/base/log.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/restore_calls.h"
#include "controller/rollout/planning/shard_copies.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using rollout::ClusterObservation;
using rollout::IndexView;
using rollout::NodeView;
using rollout::ShardCopies;
using rollout::ShardState;
using rollout::ShardView;

constexpr size_t kMostQuestions = 16;
constexpr size_t kMostRedIndexes = 3;
constexpr Millis kMostTime{3'000};  // after that no further one is asked
constexpr Millis kTimeout{10'000};
constexpr size_t kMostWords = 300;

constexpr char kSameShard[] = "same_shard";
// What these deciders refuse they refuse for as long as nodes and settings stay as they are.
constexpr std::array<std::string_view, 6> kLasting = {
    kSameShard, "awareness", "filter", "shards_limit", "target_pool", "replica_only"};
// A node with the role search takes search replicas alone, and no other node does. On a node of the
// other kind its refusal is about the other kind of replica: the cluster has explained that one.
constexpr char kSearchReplica[] = "search_replica_allocation";
constexpr char kVersion[] = "node_version";

// Why one node does not take a copy.
struct Refusal {
  bool stands = false;         // for as long as nodes and settings stay as they are
  bool until_upgrade = false;  // or until the node runs a newer version
  std::string words;           // empty: it holds a copy already
};

bool Lasts(const std::string& decider, const NodeView& node, bool search_only) {
  if (decider == kSearchReplica) return node.HasRole("search") != search_only;
  return std::find(kLasting.begin(), kLasting.end(), decider) != kLasting.end();
}

Refusal RefusalOf(const json& decision, const NodeView& node, bool search_only) {
  Refusal refusal;
  std::string version;
  for (const json& said : At(decision, {"deciders"})) {
    if (Text(At(said, {"decision"})) != "NO") continue;
    const std::string decider = Text(At(said, {"decider"}));
    if (decider == kVersion) version = Text(At(said, {"explanation"}));
    if (!Lasts(decider, node, search_only)) continue;
    refusal.stands = true;
    if (decider == kSameShard) return {true, false, ""};
    if (refusal.words.empty()) refusal.words = Text(At(said, {"explanation"}));
  }
  if (refusal.stands || version.empty()) return refusal;
  return {false, true, version};
}

// Settings that tell nodes apart by more than their attributes, or count what each holds.
bool NamesNodes(const std::map<std::string, std::string>& settings) {
  return std::any_of(settings.begin(), settings.end(), [](const auto& setting) {
    const std::string& name = setting.first;
    const bool allocates = name.find("routing.allocation.") != std::string::npos;
    return allocates && (name.find("._") != std::string::npos || name.ends_with("_per_node") ||
                         name.ends_with("same_shard.host"));
  });
}

std::string KindOf(const NodeView& node) {
  std::string kind = node.version;
  for (const std::string& role : node.roles) kind.append(",").append(role);
  for (const auto& [name, value] : node.attributes) {
    kind.append(";").append(name).append("=").append(value);
  }
  return kind;
}

// Where the copies of a shard are, by kinds of nodes or by the nodes themselves.
std::string HoldersOf(const ClusterObservation& cluster, const ShardCopies& shard, bool by_name) {
  std::vector<std::string> holders;
  for (const auto* copies : {&shard.data, &shard.search}) {
    for (const ShardView* copy : *copies) {
      const NodeView* node = cluster.NodeWithId(copy->node_id);
      if (node == nullptr) continue;
      const std::string role = copy->primary ? "/P " : copy->search_only ? "/S " : "/R ";
      holders.push_back(role + (by_name ? node->id : KindOf(*node)));
    }
  }
  std::sort(holders.begin(), holders.end());
  std::string text;
  for (const std::string& holder : holders) text += holder;
  return text;
}

// All that a lasting refusal can rest on: the index's settings, and where its copies are. Where
// settings name nodes, or the index is not known, each shard's own.
std::string SituationOf(const ClusterObservation& cluster, const IndexView* index,
                        const ShardCopies& shard) {
  const bool by_name = index == nullptr || NamesNodes(index->settings) ||
                       NamesNodes(cluster.persistent_settings) ||
                       NamesNodes(cluster.transient_settings);
  std::string situation = by_name ? shard.index : "";
  if (index != nullptr) {
    situation += "/" + std::to_string(index->replicas) + "/" + index->auto_expand_replicas;
    for (const auto& [name, value] : index->settings) {
      const bool counts = name.starts_with("index.routing.allocation.") ||
                          name == "index.store.type" || name == "index.number_of_search_replicas";
      if (counts) situation.append("/").append(name).append("=").append(value);
    }
  }
  return situation + HoldersOf(cluster, shard, by_name);
}

using Key = std::tuple<std::string, int>;

std::map<Key, std::string> Situations(const ClusterObservation& cluster) {
  std::map<std::string, const IndexView*> indices;
  for (const IndexView& index : cluster.indices) indices[index.name] = &index;
  const auto is_open = [](const ShardView* copy) { return copy->state == ShardState::kUnassigned; };
  std::map<Key, std::string> situations;
  for (const ShardCopies& shard : rollout::CopiesIn(cluster)) {
    const bool open = std::any_of(shard.data.begin(), shard.data.end(), is_open) ||
                      std::any_of(shard.search.begin(), shard.search.end(), is_open);
    if (!open) continue;
    const auto index = indices.find(shard.index);
    situations[{shard.index, shard.shard}] =
        SituationOf(cluster, index == indices.end() ? nullptr : index->second, shard);
  }
  return situations;
}

// The innermost exception of the shard's failure, or else what a node has against it.
std::string CauseOf(const json& answer, const ShardView& copy) {
  constexpr std::string_view kNested = "nested: ";
  std::string details = Text(At(answer, {"unassigned_info", "details"}));
  details.erase(details.find_last_not_of("; ") + 1);
  if (const size_t at = details.rfind(kNested); at != std::string::npos)
    return details.substr(at + kNested.size());
  if (copy.retries_exhausted) return details;
  for (const json& node : At(answer, {"node_allocation_decisions"})) {
    std::string store = Text(At(node, {"store", "store_exception", "reason"}));
    if (!store.empty()) return store;
    for (const json& said : At(node, {"deciders"})) {
      const std::string decider = Text(At(said, {"decider"}));
      if (Text(At(said, {"decision"})) == "NO" && decider != "max_retry" && decider != kSameShard)
        return Text(At(said, {"explanation"}));
    }
  }
  return details;
}

std::string Explanation(const json& answer, const ClusterObservation& cluster,
                        const ShardView& copy) {
  std::string cause = CauseOf(answer, copy);
  for (const NodeView& node : cluster.nodes) {
    const size_t at = cause.find("[" + node.id + "]");
    if (at != std::string::npos) cause.replace(at + 1, node.id.size(), node.name);
  }
  if (cause.size() > kMostWords) cause = cause.substr(0, kMostWords) + " …";
  // The summary would only say that no node may take it.
  if (copy.retries_exhausted && !cause.empty()) return cause;
  return Text(At(answer, {"allocate_explanation"})) + (cause.empty() ? "" : ": " + cause);
}

// False where no further question makes sense.
bool AskWhy(RestClient& client, const ClusterObservation& cluster, ShardView& copy) {
  const RestRequest request{
      .method = "POST",
      .path =
          "/_cluster/allocation/explain?filter_path=current_state,can_allocate,"
          "allocate_explanation,unassigned_info.details,node_allocation_decisions.store,"
          "node_allocation_decisions.node_id,node_allocation_decisions.deciders",
      .body = json{{"index", copy.index}, {"shard", copy.shard}, {"primary", copy.primary}}.dump(
          -1, ' ', false, json::error_handler_t::replace),
      .timeout = kTimeout};
  const StatusOr<RestAnswer> answer = client.CallOnce(request, {});
  if (!answer.ok()) {
    LogWarning("opensearch", Message(answer.status()));
    return false;
  }
  if (answer->status < 400) ReadExplanation(ParseJson(answer->body), cluster, copy);
  return true;
}

// One copy of each of the first indexes that have one, its primary if possible.
bool AskWhyExhausted(RestClient& client, ClusterObservation& cluster,
                     std::chrono::steady_clock::time_point until) {
  std::set<std::string> asked;
  for (const bool primary : {true, false}) {
    for (ShardView& copy : cluster.shards) {
      if (!copy.retries_exhausted || copy.primary != primary) continue;
      if (asked.size() == kMostRedIndexes) return true;
      if (!asked.insert(copy.index).second) continue;
      if (!AskWhy(client, cluster, copy) || std::chrono::steady_clock::now() >= until) return false;
    }
  }
  return true;
}

// Much cheaper than the routing table.
bool MayBeRed(RestClient& client) {
  const StatusOr<json> health = AskJson(client, {.path = "/_cluster/health?filter_path=status"});
  return !health.ok() || Text(At(*health, {"status"})) == "red";
}

// The explanation of an unassigned primary; no value if there is none, or it cannot be read.
std::optional<json> ExplainAnyPrimary(RestClient& client) {
  const StatusOr<json> state = AskJson(
      client,
      {.path = "/_cluster/state/routing_table?filter_path=routing_table.indices.*.shards.*.state,"
               "routing_table.indices.*.shards.*.primary"});
  if (!state.ok()) return std::nullopt;
  const auto is_missing = [](const json& copy) {
    return Truth(At(copy, {"primary"})) && Text(At(copy, {"state"})) == "UNASSIGNED";
  };
  for (const auto& index : At(*state, {"routing_table", "indices"}).items()) {
    for (const auto& shard : At(index.value(), {"shards"}).items()) {
      if (std::none_of(shard.value().begin(), shard.value().end(), is_missing)) continue;
      const json body{{"index", index.key()},
                      {"shard", std::strtol(shard.key().c_str(), nullptr, 10)},
                      {"primary", true}};
      const StatusOr<json> answer = AskJson(
          client, {.method = "POST", .path = "/_cluster/allocation/explain", .body = body.dump()});
      if (!answer.ok()) return std::nullopt;
      return std::make_optional<json>(*answer);
    }
  }
  return std::nullopt;
}

}  // namespace

void ReadExplanation(const json& answer, const ClusterObservation& cluster, ShardView& copy) {
  if (Text(At(answer, {"current_state"})) != "unassigned") return;
  copy.explanation = Explanation(answer, cluster, copy);
  if (copy.primary) {
    copy.no_home = copy.explanation;
    return;
  }
  if (Text(At(answer, {"can_allocate"})) != "no") return;
  std::map<std::string, const json*> decisions;
  for (const json& decision : At(answer, {"node_allocation_decisions"})) {
    decisions[Text(At(decision, {"node_id"}))] = &decision;
  }
  std::string words;
  bool any = false, until_upgrade = false;
  for (const NodeView& node : cluster.nodes) {
    if (!rollout::HoldsShards(node)) continue;
    const auto decision = decisions.find(node.id);
    if (decision == decisions.end()) return;
    const Refusal refusal = RefusalOf(*decision->second, node, copy.search_only);
    if (!refusal.stands && !refusal.until_upgrade) return;
    any = true;
    until_upgrade = until_upgrade || refusal.until_upgrade;
    if (words.empty()) words = refusal.words;
  }
  if (!any) return;
  if (words.empty()) words = "every eligible node already holds a copy";
  if (words.size() > kMostWords) words = words.substr(0, kMostWords) + " …";
  copy.no_home = words;
  copy.home_after_upgrade = until_upgrade;
}

void AddNoHome(RestClient& client, ClusterObservation& cluster) {
  const rollout::HealthView& health = cluster.health;
  if (health.status == "green") return;
  const auto until = std::chrono::steady_clock::now() + kMostTime;
  bool asks = AskWhyExhausted(client, cluster, until);
  if (health.initializing + health.relocating + health.in_flight_fetch > 0) return;
  const std::map<Key, std::string> situations = Situations(cluster);
  std::map<std::pair<std::string, bool>, ShardView> answers;  // by situation, search replicas apart
  std::vector<std::string> red = rollout::RedIndexes(cluster);
  red.resize(std::min(red.size(), kMostRedIndexes));
  for (ShardView& copy : cluster.shards) {
    if (copy.state != ShardState::kUnassigned || !copy.primary) continue;
    if (asks && std::erase(red, copy.index) > 0 && copy.explanation.empty())
      asks = AskWhy(client, cluster, copy) && std::chrono::steady_clock::now() < until;
  }
  for (ShardView& copy : cluster.shards) {
    if (copy.state != ShardState::kUnassigned || copy.primary) continue;
    const auto key = std::make_pair(situations.at({copy.index, copy.shard}), copy.search_only);
    auto known = answers.find(key);
    if (known == answers.end()) {
      asks = asks && answers.size() < kMostQuestions && std::chrono::steady_clock::now() < until;
      if (!asks) continue;
      if (copy.explanation.empty()) asks = AskWhy(client, cluster, copy);
      known = answers.emplace(key, copy).first;
    }
    copy.no_home = known->second.no_home;
    copy.home_after_upgrade = known->second.home_after_upgrade;
  }
}

StatusOr<rollout::AllocationExplanation> ExplainFirstUnassigned(RestClient& client) {
  const RestRequest request{.path = "/_cluster/allocation/explain?include_yes_decisions=false"};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  // "unable to find any unassigned shards to explain"
  if (answer.status == 400) return rollout::AllocationExplanation();
  DROVER_ASSIGN_OR_RETURN(json shard, SuccessJson(request, answer));
  // OpenSearch may pick a replica although a primary is missing.
  if (!Truth(At(shard, {"primary"})) && MayBeRed(client)) {
    if (const std::optional<json> primary = ExplainAnyPrimary(client)) shard = *primary;
  }
  return rollout::AllocationExplanation{ExplainShard(shard), Text(At(shard, {"index"})),
                                        Truth(At(shard, {"primary"}))};
}

}  // namespace drover::opensearch
