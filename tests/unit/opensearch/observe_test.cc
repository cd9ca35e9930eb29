#include "controller/opensearch/observe.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>
#include <set>

#include "controller/rollout/planning/zones.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;
using ::testing::SizeIs;

const std::map<std::string, std::string> kRecordings = {
    {"GET /", "identity"},
    {"GET /_cluster/health", "health"},
    {"GET /_nodes/settings,http", "nodes"},
    {"GET /_nodes/stats/fs,jvm,breaker,process", "node_stats"},
    {"GET /_cluster/state/metadata,routing_table,nodes,master_node", "state"},
    {"GET /_cluster/settings", "settings"},
    {"GET /_stats/docs,store", "index_stats"},
    {"GET /_plugins/_sm/policies", "policies"},
    {"GET /_snapshot/_status", "snapshots_running"},
};

HttpServer::Handler ReplayAll(const std::string& version) {
  return [version](const SeenRequest& seen) {
    const auto found = kRecordings.find(seen.Line());
    return found == kRecordings.end() ? Reply{500, "{}"} : Replay(version, found->second);
  };
}

std::vector<std::string> Lines(const std::vector<SeenRequest>& requests, size_t from) {
  std::vector<std::string> lines;
  for (size_t i = from; i < requests.size(); ++i) lines.push_back(requests[i].Line());
  return lines;
}

// Against the answers of a real cluster of each version: three nodes os-1, os-2, os-3.
class Observe : public ::testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    auto observed = ApiOf(SpecOf({server_.url()}))->Observe();
    ASSERT_TRUE(observed.ok()) << observed.status();
    cluster_ = *std::move(observed);
  }

  const rollout::IndexView& Index(const std::string& name) const {
    const auto found =
        std::find_if(cluster_.indices.begin(), cluster_.indices.end(),
                     [&](const rollout::IndexView& index) { return index.name == name; });
    EXPECT_NE(found, cluster_.indices.end()) << name;
    return *found;
  }

  int Copies(const std::string& index, rollout::ShardState state) const {
    return static_cast<int>(std::count_if(
        cluster_.shards.begin(), cluster_.shards.end(),
        [&](const auto& shard) { return shard.index == index && shard.state == state; }));
  }

  HttpServer server_{ReplayAll(GetParam())};
  rollout::ClusterObservation cluster_;
};

INSTANTIATE_TEST_SUITE_P(Versions, Observe,
                         ::testing::Values("1.3.20", "2.17.1", "2.19.1", "3.8.0"));

// The recorded nodes were idle, and count the request that waits for events.
TEST_P(Observe, DoesNotCountItsOwnRequestAsAPendingTask) {
  ASSERT_EQ(ReadRecorded(GetParam(), "health").body["number_of_pending_tasks"], 1);
  EXPECT_EQ(cluster_.health.pending_tasks, 0);
}

TEST_P(Observe, KnowsWhoAnswers) {
  ASSERT_THAT(cluster_.endpoints, SizeIs(1));
  EXPECT_EQ(cluster_.endpoints[0].url, server_.url());
  EXPECT_EQ(cluster_.endpoints[0].node_name, "os-1");
  EXPECT_EQ(cluster_.endpoints[0].error, "");
  EXPECT_EQ(cluster_.endpoints[0].cluster_uuid, cluster_.cluster_uuid);
  EXPECT_EQ(cluster_.endpoints[0].cluster_name, cluster_.cluster_name);
  EXPECT_FALSE(cluster_.cluster_uuid.empty());
  EXPECT_GT(ToUnixMillis(cluster_.at), 0);
}

TEST_P(Observe, ReadsTheNodes) {
  ASSERT_THAT(cluster_.nodes, SizeIs(3));
  std::set<std::string> names;
  for (const rollout::NodeView& node : cluster_.nodes) {
    names.insert(node.name);
    EXPECT_EQ(node.version, GetParam());
    EXPECT_THAT(node.host, HasSubstr("10.77.0."));
    EXPECT_THAT(node.transport_address, HasSubstr(node.ip + ":93"));
    EXPECT_THAT(node.http_publish_address, HasSubstr(node.ip + ":92"));
    EXPECT_THAT(node.roles, Contains("data"));
    EXPECT_THAT(node.data_paths, ElementsAre("/usr/share/opensearch/data"));
    EXPECT_THAT(node.repo_paths, ElementsAre("/snap"));
    EXPECT_GT(node.disk_used_percent.value_or(0), 0);
    EXPECT_GT(node.disk_free_bytes, 0U);
    EXPECT_GT(node.heap_used_percent.value_or(0), 0);
    EXPECT_TRUE(node.ManagerEligible());
    EXPECT_TRUE(node.HoldsData());
  }
  EXPECT_EQ(names, (std::set<std::string>{"os-1", "os-2", "os-3"}));
  EXPECT_NE(cluster_.NodeWithId(cluster_.manager_node_id), nullptr);
}

TEST_P(Observe, ReadsTheVotes) {
  EXPECT_THAT(cluster_.last_committed_config, SizeIs(3));
  EXPECT_EQ(cluster_.last_committed_config, cluster_.last_accepted_config);
  EXPECT_THAT(cluster_.last_committed_config, Contains(cluster_.manager_node_id));
  EXPECT_THAT(cluster_.voting_exclusions, IsEmpty());
}

TEST_P(Observe, ReadsTheSettings) {
  EXPECT_THAT(cluster_.persistent_settings,
              ElementsAre(Pair("cluster.routing.rebalance.enable", "none")));
  EXPECT_THAT(cluster_.transient_settings,
              ElementsAre(Pair("cluster.routing.allocation.enable", "all")));
  EXPECT_EQ(cluster_.low_disk_watermark, "85%");
}

TEST_P(Observe, ReadsIndicesOfEveryKind) {
  EXPECT_THAT(cluster_.indices, SizeIs(5));
  const rollout::IndexView& plain = Index("plain");
  EXPECT_TRUE(plain.open);
  EXPECT_FALSE(plain.hidden);
  EXPECT_EQ(plain.shards, 2);
  EXPECT_EQ(plain.replicas, 1);
  EXPECT_EQ(plain.docs, 5U);
  EXPECT_GT(plain.store_bytes, 0U);
  EXPECT_EQ(plain.created_version, GetParam());
  EXPECT_EQ(plain.uuid.size(), 22U);
  EXPECT_TRUE(Index("hidden").hidden);
  EXPECT_EQ(Index("hidden").replicas, 0);
  EXPECT_EQ(Index("hidden").docs, 5U);
  EXPECT_FALSE(Index("closed").open);
  EXPECT_EQ(Index("closed").docs, std::nullopt);
  EXPECT_EQ(Index("closed").created_version, GetParam());
  EXPECT_EQ(Index("pinned").wait_for_active_shards, "2");
  EXPECT_EQ(Index("pinned").auto_expand_replicas, "0-1");
  EXPECT_THAT(Index("pinned").settings,
              Contains(Pair("index.routing.allocation.exclude._name", "nobody")));
}

TEST_P(Observe, ReadsEveryCopy) {
  EXPECT_EQ(Copies("plain", rollout::ShardState::kStarted), 4);
  EXPECT_EQ(Copies("hidden", rollout::ShardState::kStarted), 2);
  EXPECT_EQ(Copies("closed", rollout::ShardState::kStarted), 4);
  EXPECT_EQ(Copies("homeless", rollout::ShardState::kUnassigned), 4);
  for (const rollout::ShardView& shard : cluster_.shards) {
    EXPECT_EQ(shard.node_id.empty(), shard.state == rollout::ShardState::kUnassigned);
    EXPECT_EQ(shard.unassigned_reason, shard.index == "homeless" ? "INDEX_CREATED" : "");
    EXPECT_EQ(shard.node_id.empty(), cluster_.NodeWithId(shard.node_id) == nullptr);
  }
  EXPECT_EQ(std::count_if(cluster_.shards.begin(), cluster_.shards.end(),
                          [](const auto& shard) { return shard.primary; }),
            10);
}

TEST_P(Observe, ReadsHealthAndSnapshots) {
  EXPECT_EQ(cluster_.health.status, "red");
  EXPECT_EQ(cluster_.health.nodes, 3);
  EXPECT_EQ(cluster_.health.unassigned, 4);
  EXPECT_FALSE(cluster_.snapshot_running);
  ASSERT_TRUE(cluster_.snapshot_policies.ok());
  EXPECT_THAT(*cluster_.snapshot_policies, IsEmpty());
}

TEST_P(Observe, AsksEachQuestionOnce) {
  // Two primaries are unassigned, and the client identifies the cluster again before each POST.
  EXPECT_EQ(server_.Count("POST /_cluster/allocation/explain"), 2);
  for (const auto& [line, name] : kRecordings)
    EXPECT_EQ(server_.Count(line), line == "GET /" ? 3 : 1) << line;
}

TEST(ObserveState, ReadsTheShardsOfUnhealthyIndexesOrElseAll) {
  const auto count = [](const Reply& health, const std::string& line) {
    HttpServer server([&health](const SeenRequest& seen) {
      if (seen.Line() == "GET /") return Replay("2.19.1", "identity");
      return seen.Line() == "GET /_cluster/health" ? health : Reply{200, "{}"};
    });
    EXPECT_TRUE(ApiOf(SpecOf({server.url()}))->ObserveState(true).ok());
    return server.Count(line);
  };
  const Reply three{200, R"({"indices": {"a": {"status": "yellow"}, "b": {"status": "green"},
                                         "c": {"status": "red"}}})"};
  EXPECT_EQ(count(three, "GET /_cluster/state/routing_table/a,c"), 1);
  EXPECT_EQ(count(three, "GET /_cluster/state/routing_table"), 0);
  EXPECT_EQ(count({403, "{}"}, "GET /_cluster/state/routing_table"), 1);
}

TEST(ObserveBlocks, NamesThoseOfTheClusterAndOfIndexes) {
  const auto blocks = [](const Reply& reply) {
    HttpServer server([&reply](const SeenRequest& seen) {
      return seen.Line() == "GET /" ? Replay("2.19.1", "identity") : reply;
    });
    return ApiOf(SpecOf({server.url()}))->WriteBlocks().value_or("unknown");
  };
  EXPECT_EQ(blocks({200, R"json({"blocks": {"global": {"10": {"description": "no index (api)"}},
                                 "indices": {"logs": {"12": {"retryable": false}}}}})json"}),
            "no index (api) and the flood-stage block on logs");
  EXPECT_EQ(blocks({200, "{}"}), "");
  EXPECT_EQ(blocks({403, "{}"}), "unknown");
}

TEST(ObserveWhetherEmpty, IsUnknownWithoutAListOfIndexes) {
  const auto is_empty = [](const Reply& reply) {
    HttpServer server([&reply](const SeenRequest& seen) {
      return seen.target.find("level=indices") == std::string::npos ? ReplayAll("2.19.1")(seen)
                                                                    : reply;
    });
    return ApiOf(SpecOf({server.url()}))->IsEmpty();
  };
  EXPECT_EQ(is_empty({200, R"({"status": "green", "indices": {".tasks": {}}})"}), true);
  EXPECT_EQ(is_empty({200, R"({"status": "red", "indices": {"logs": {}}})"}), false);
  EXPECT_EQ(is_empty({200, R"({"status": "red"})"}), std::nullopt);
  EXPECT_EQ(is_empty({403, "{}"}), std::nullopt);
}

TEST(ObserveEndpoints, SaysWhatIsWrongWithEach) {
  HttpServer good(ReplayAll("2.19.1"));
  HttpServer web([](const SeenRequest&) { return Reply{200, "<html>It works!</html>"}; });
  HttpServer closed([](const SeenRequest&) { return Reply{401, "Unauthorized"}; });
  const std::string dead = RefusingUrl();
  const auto cluster = ApiOf(SpecOf({good.url(), web.url(), closed.url(), dead}))->Observe();
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  ASSERT_THAT(cluster->endpoints, SizeIs(4));
  EXPECT_EQ(cluster->endpoints[0].error, "");
  EXPECT_THAT(cluster->endpoints[1].error, HasSubstr("not an OpenSearch node"));
  EXPECT_THAT(cluster->endpoints[2].error, HasSubstr("401"));
  EXPECT_THAT(cluster->endpoints[3].error, HasSubstr("Connection refused"));
  EXPECT_EQ(cluster->endpoints[3].url, dead);
  EXPECT_THAT(cluster->nodes, SizeIs(3));
}

TEST(ObserveEndpoints, AsksAgainIfOnlyTheQuestionForItsIdentityFailed) {
  std::atomic<int> asked = 0, failing = 0;
  HttpServer server([&, replay = ReplayAll("2.19.1")](const SeenRequest& seen) {
    Reply reply = replay(seen);
    reply.hang_up = seen.Line() == "GET /" && ++asked == failing;
    return reply;
  });
  ASSERT_TRUE(ApiOf(SpecOf({server.url()}))->Observe().ok());
  failing = asked.exchange(0);  // the last one, which goes with the other requests
  const auto cluster = ApiOf(SpecOf({server.url()}))->Observe();
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  EXPECT_EQ(cluster->endpoints.at(0).error, "");
  EXPECT_GT(asked, failing);
}

TEST(ObserveEndpoints, GoesToAnotherWhereTheFirstIsDead) {
  HttpServer good(ReplayAll("2.19.1"));
  const auto cluster = ApiOf(SpecOf({RefusingUrl(), good.url()}))->Observe();
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  EXPECT_THAT(cluster->nodes, SizeIs(3));
}

TEST(ObserveErrors, SaysThatAnAnswerIsNoJson) {
  HttpServer web([](const SeenRequest&) { return Reply{200, "<html>\nIt works!</html>"}; });
  const auto cluster = ApiOf(SpecOf({web.url()}))->Observe();
  EXPECT_EQ(cluster.status().code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(
      Message(cluster.status()),
      HasSubstr("with a response that is not JSON (\"<html> It works!</html>\"): check that"));
}

TEST(ObserveErrors, AreUnavailableWithoutAManager) {
  HttpServer lonely([](const SeenRequest&) {
    return Reply{503, R"({"error":{"type":"master_not_discovered_exception","reason":null}})"};
  });
  const auto cluster = ApiOf(SpecOf({lonely.url()}))->Observe();
  EXPECT_EQ(cluster.status().code(), StatusCode::kUnavailable);
  EXPECT_THAT(Message(cluster.status()), HasSubstr("master_not_discovered_exception"));
}

TEST(ObserveErrors, DoWithoutWhatTheUserMayNotAsk) {
  HttpServer server([](const SeenRequest& seen) {
    const auto found = kRecordings.find(seen.Line());
    if (found == kRecordings.end()) return Reply{403, "no"};
    if (found->second == "index_stats" || found->second == "policies") return Reply{403, "no"};
    return Replay("2.19.1", found->second);
  });
  const auto cluster = ApiOf(SpecOf({server.url()}))->Observe();
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  EXPECT_EQ(cluster->indices[0].docs, std::nullopt);
}

TEST(ObserveErrors, KeepTheirType) {
  using rollout::AccessFault;
  const auto fault_of = [](const std::vector<std::string>& urls) {
    return rollout::FaultOf(ApiOf(SpecOf(urls))->Observe().status());
  };
  const HttpServer login([](const SeenRequest&) { return Reply{401, "no"}; });
  const HttpServer forbidden([](const SeenRequest&) { return Reply{403, "no"}; });
  const HttpServer busy([](const SeenRequest&) {
    return Reply{503, "(401) certificate: no connection"};
  });
  EXPECT_EQ(fault_of({login.url()}), AccessFault::kLogin);
  EXPECT_EQ(fault_of({forbidden.url()}), AccessFault::kPermission);
  EXPECT_EQ(fault_of({busy.url()}), AccessFault::kOther);
  EXPECT_EQ(fault_of({busy.url(), RefusingUrl()}), AccessFault::kNoConnection);
  EXPECT_EQ(ApiOf(SpecOf({login.url()}))->Identify().at(0).fault, AccessFault::kLogin);
  EXPECT_THAT(rollout::CauseOf(ApiOf(SpecOf({busy.url()}))->Observe().status()),
              ::testing::StartsWith(busy.url()));
}

TEST(ObserveErrors, APluginThatIsAbsentOrUnusedHasNoPolicies) {
  const auto policies_are_known = [](const std::string& version, const Reply& reply) {
    const HttpServer server([&](const SeenRequest& seen) {
      return seen.Line() == "GET /_plugins/_sm/policies" ? reply : ReplayAll(version)(seen);
    });
    return ApiOf(SpecOf({server.url()}))->Observe()->snapshot_policies.ok();
  };
  EXPECT_FALSE(policies_are_known("2.19.1", {403, "no"}));
  EXPECT_FALSE(policies_are_known("2.19.1", {404, "of a proxy"}));
  EXPECT_TRUE(policies_are_known("2.19.1", {404, R"({"error":{"type":"status_exception",
      "reason":"Snapshot management config index not found"}})"}));
  EXPECT_TRUE(policies_are_known("1.3.20", {403, "no permissions for [indices:data/read/get]"}));
}

// A large cluster takes long to count its documents, and gates are asked each second.
TEST(ObserveForGate, AsksOnlyWhatGatesRead) {
  HttpServer server(ReplayAll("2.19.1"));
  const auto whole = ApiOf(SpecOf({server.url()}))->Observe();
  const size_t all = server.requests().size();
  const auto cluster = ApiOf(SpecOf({server.url()}))->ObserveForGate();
  ASSERT_TRUE(whole.ok() && cluster.ok()) << cluster.status();
  EXPECT_EQ(cluster->nodes.size(), whole->nodes.size());
  EXPECT_EQ(cluster->shards.size(), whole->shards.size());
  EXPECT_EQ(cluster->max_shards_per_node, whole->max_shards_per_node);
  EXPECT_EQ(cluster->nodes[0].cpu_percent, whole->nodes[0].cpu_percent);
  EXPECT_EQ(cluster->indices[0].docs, std::nullopt);
  EXPECT_LT(server.requests().size() - all, all);
  EXPECT_THAT(Lines(server.requests(), all), Not(Contains("GET /_stats/docs,store")));
}

// They may stand in each node's own file alone.
TEST(ObserveForGate, KnowsTheZonesOfTheNodes) {
  HttpServer server([](const SeenRequest& seen) {
    if (seen.Line() != "GET /_nodes/settings,http") return ReplayAll("2.19.1")(seen);
    return Reply{200, R"({"nodes":{"id-1":{"name":"os-1","settings":{"cluster":{"routing":{
        "allocation":{"awareness":{"attributes":["zone"]}}}}}}}})"};
  });
  const auto cluster = ApiOf(SpecOf({server.url()}))->ObserveForGate();
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  EXPECT_THAT(rollout::AwarenessAttributes(*cluster), ElementsAre("zone"));
}

TEST(Nodes, AreReadAlone) {
  HttpServer server(ReplayAll("1.3.20"));
  const auto nodes = ApiOf(SpecOf({server.url()}))->Nodes();
  ASSERT_TRUE(nodes.ok()) << nodes.status();
  ASSERT_THAT(*nodes, SizeIs(3));
  EXPECT_THAT((*nodes)[0].roles, Contains("master"));
  EXPECT_THAT(server.requests(), SizeIs(1));
}

Reply WithoutManager(const SeenRequest& seen) {
  if (seen.target == "/") return Replay("2.19.1", "identity");
  if (seen.target.starts_with("/_nodes")) return {200, R"({"nodes":{"id-3":{"name":"os-3"}}})"};
  return {503, R"({"error":{"type":"cluster_manager_not_discovered_exception"}})"};
}

std::shared_ptr<ClusterApi> ApiOfThreeNodes(const std::vector<std::string>& endpoints) {
  rollout::ClusterSpec spec = SpecOf(endpoints);
  spec.members.resize(3);
  return ApiOf(spec);
}

TEST(ObserveEndpoints, BelievesOnlyANodeThatHasAClusterManager) {
  HttpServer lonely(WithoutManager), good(ReplayAll("2.19.1"));
  const auto api = [&] { return ApiOfThreeNodes({lonely.url(), RefusingUrl(), good.url()}); };
  EXPECT_THAT(api()->Nodes().value(), SizeIs(3));
  EXPECT_THAT(api()->Observe().value().nodes, SizeIs(3));
  EXPECT_EQ(api()->Health().value().nodes, 3);
  EXPECT_EQ(api()->AwaitHealth({}, Millis(1), {}).value().nodes, 3);
  EXPECT_THAT(Lines(lonely.requests(), 0), Not(Contains(HasSubstr("/_cluster/state"))));
  EXPECT_EQ(ApiOfThreeNodes({lonely.url()})->Nodes().status().code(), StatusCode::kUnavailable);
}

TEST(ObserveEndpoints, DoesNotWaitForASilentEndpoint) {
  std::atomic<bool> released = false;
  HttpServer silent([&](const SeenRequest&) {
    released.wait(false);
    return Reply();
  });
  HttpServer good(ReplayAll("2.19.1"));
  const auto api = ApiOfThreeNodes({silent.url(), good.url()});
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_TRUE(api->Health().ok());
  EXPECT_TRUE(api->Nodes().ok());
  EXPECT_LT(std::chrono::steady_clock::now() - begun, rollout::Rules().request_timeout / 2);
  EXPECT_THAT(good.requests(), SizeIs(2));
  released = true;
  released.notify_all();
}

TEST(Nodes, HavePluginsOnlyIfThoseCanBeRead) {
  std::atomic<unsigned> status = 403;
  HttpServer server([&](const SeenRequest& seen) {
    return Reply{seen.Line().ends_with("plugins") ? status.load() : 200,
                 R"({"nodes":{"a":{"name":"os-1","plugins":[{"name":"knn","version":"1"}]}}})"};
  });
  const auto api = ApiOf(SpecOf({server.url()}));
  EXPECT_FALSE(api->NodesWithPlugins().value().at(0).plugins.has_value());
  status = 200;
  EXPECT_THAT(api->NodesWithPlugins().value().at(0).plugins.value(), ElementsAre(Pair("knn", "1")));
}

}  // namespace
}  // namespace drover::opensearch
