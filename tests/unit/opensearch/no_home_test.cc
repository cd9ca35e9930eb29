// What cluster and user say of replicas that no node takes.
#include "controller/opensearch/no_home.h"

#include <gmock/gmock.h>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using rollout::ClusterObservation;
using rollout::ShardState;
using rollout::ShardView;
using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr char kExplain[] = "POST /_cluster/allocation/explain";

json Says(const std::string& node, const std::string& decider,
          const std::string& explanation = "because", const std::string& decision = "NO") {
  return {{"node_id", node},
          {"deciders",
           json::array(
               {{{"decider", decider}, {"decision", decision}, {"explanation", explanation}}})}};
}

json Answer(const std::vector<json>& nodes, const std::string& can_allocate = "no") {
  return {{"current_state", "unassigned"},
          {"can_allocate", can_allocate},
          {"node_allocation_decisions", nodes}};
}

// os-1 and os-2 in zone a, os-3 in zone b, and a cluster manager without data.
ClusterObservation ThreeNodes() {
  ClusterObservation cluster;
  for (const char* number : {"1", "2", "3", "4"}) {
    rollout::NodeView node;
    node.id = std::string("id-") + number;
    node.name = std::string("os-") + number;
    node.version = "2.17.1";
    node.roles = {*number == '4' ? "cluster_manager" : "data"};
    node.attributes["zone"] = *number == '3' ? "b" : "a";
    cluster.nodes.push_back(node);
  }
  cluster.health.status = "yellow";
  return cluster;
}

ShardView Read(const json& answer, bool search_only = false,
               const ClusterObservation& cluster = ThreeNodes()) {
  ShardView copy;
  copy.search_only = search_only;
  ReadExplanation(answer, cluster, copy);
  return copy;
}

TEST(Explanation, ForcedAwarenessIsNoOutage) {
  const ShardView copy =
      Read(Answer({Says("id-1", "same_shard"), Says("id-2", "awareness", "too many copies in a"),
                   Says("id-3", "same_shard")}));
  EXPECT_EQ(copy.no_home, "too many copies in a");
  EXPECT_FALSE(copy.home_after_upgrade);
}

TEST(Explanation, WhatPassesIsNoReason) {
  for (const char* decider :
       {"max_retry", "throttling", "disk_threshold", "enable", "replica_after_primary_active"}) {
    EXPECT_EQ(Read(Answer({Says("id-1", "same_shard"), Says("id-2", decider),
                           Says("id-3", "same_shard")}))
                  .no_home,
              "")
        << decider;
  }
}

TEST(Explanation, OneNodeThatSaysNothingOrMoreIsEnoughForAHome) {
  const json first = Says("id-1", "same_shard"), second = Says("id-2", "awareness");
  EXPECT_EQ(Read(Answer({first, second})).no_home, "") << "id-3 was not asked";
  EXPECT_EQ(Read(Answer({first, second, Says("id-3", "awareness", "", "THROTTLE")})).no_home, "");
  const json third = Says("id-3", "same_shard");
  EXPECT_EQ(Read(Answer({first, second, third}, "allocation_delayed")).no_home, "");
  EXPECT_NE(Read(Answer({first, second, third})).no_home, "");
}

TEST(Explanation, AnOlderNodeTakesItOnceItIsUpgraded) {
  const ShardView copy =
      Read(Answer({Says("id-1", "same_shard"), Says("id-2", "awareness"),
                   Says("id-3", "node_version", "older than the primary version")}));
  EXPECT_NE(copy.no_home, "");
  EXPECT_TRUE(copy.home_after_upgrade);
}

// The cluster explains the first unassigned replica that it finds, of whichever kind.
TEST(Explanation, OfTheOtherKindOfReplicaIsNone) {
  ClusterObservation cluster = ThreeNodes();
  cluster.nodes[2].roles = {"search"};
  const json of_search =
      Answer({Says("id-1", "search_replica_allocation"), Says("id-2", "search_replica_allocation"),
              Says("id-3", "same_shard")});
  EXPECT_NE(Read(of_search, true, cluster).no_home, "");
  EXPECT_EQ(Read(of_search, false, cluster).no_home, "");
}

ShardView CopyOf(int shard, const std::string& node) {
  ShardView copy;
  copy.index = "logs";
  copy.shard = shard;
  copy.state = node.empty() ? ShardState::kUnassigned : ShardState::kStarted;
  copy.node_id = node;
  return copy;
}

// Each shard has its primary in zone a, a replica in zone b, and one for a zone that is to come.
ClusterObservation ManyShards(int shards) {
  ClusterObservation cluster = ThreeNodes();
  rollout::IndexView logs;
  logs.name = "logs";
  logs.replicas = 2;
  cluster.indices = {logs};
  for (int shard = 0; shard < shards; ++shard) {
    cluster.shards.push_back(CopyOf(shard, shard % 2 == 0 ? "id-1" : "id-2"));
    cluster.shards.back().primary = true;
    cluster.shards.push_back(CopyOf(shard, "id-3"));
    cluster.shards.push_back(CopyOf(shard, ""));
  }
  return cluster;
}

Reply Homeless(const SeenRequest& seen) {
  const json asked = json::parse(seen.body);
  const bool even = asked["shard"].get<int>() % 2 == 0;
  return {200, Answer({Says(even ? "id-1" : "id-2", "same_shard"),
                       Says(even ? "id-2" : "id-1", "awareness"), Says("id-3", "same_shard")})
                   .dump()};
}

int Unexplained(const ClusterObservation& cluster) {
  int count = 0;
  for (const ShardView& copy : cluster.shards) {
    count += copy.state == ShardState::kUnassigned && copy.no_home.empty() ? 1 : 0;
  }
  return count;
}

TEST(AddNoHome, CopiesInTheSameSituationShareAQuestion) {
  HttpServer server(Homeless);
  RestClient client(SpecOf({server.url()}), {});
  ClusterObservation cluster = ManyShards(500);
  AddNoHome(client, cluster);
  EXPECT_EQ(Unexplained(cluster), 0);
  EXPECT_EQ(server.Count(kExplain), 1);
  EXPECT_THAT(server.requests().front().body,
              AllOf(HasSubstr(R"("index":"logs")"), HasSubstr(R"("primary":false)")));
}

TEST(AddNoHome, WhereSettingsNameNodesTheQuestionsHaveALimit) {
  HttpServer server(Homeless);
  RestClient client(SpecOf({server.url()}), {});
  ClusterObservation cluster = ManyShards(1);
  const std::vector<ShardView> copies = cluster.shards;
  for (int i = 0; i < 40; ++i) {
    rollout::IndexView index = cluster.indices.front();
    index.name = "logs-" + std::to_string(i);
    index.settings["index.routing.allocation.exclude._name"] = "os-9";
    cluster.indices.push_back(index);
    for (ShardView copy : copies) {
      copy.index = index.name;
      cluster.shards.push_back(copy);
    }
  }
  AddNoHome(client, cluster);
  EXPECT_EQ(server.Count(kExplain), 16);
  EXPECT_EQ(Unexplained(cluster), 41 - 16);
}

TEST(AddNoHome, DoesNotAskAGreenOrRecoveringCluster) {
  HttpServer server(Homeless);
  RestClient client(SpecOf({server.url()}), {});
  ClusterObservation cluster = ManyShards(1);
  cluster.health.initializing = 1;
  AddNoHome(client, cluster);
  cluster.health.initializing = 0;
  cluster.health.status = "green";
  AddNoHome(client, cluster);
  EXPECT_EQ(server.Count(kExplain), 0);
}

TEST(AddNoHome, AUserWhoMayNotAskIsNoError) {
  HttpServer server([](const SeenRequest&) { return Reply{403, "no"}; });
  RestClient client(SpecOf({server.url()}), {});
  ClusterObservation cluster = ManyShards(3);
  cluster.indices.clear();  // each is a situation of its own
  AddNoHome(client, cluster);
  EXPECT_EQ(Unexplained(cluster), 3);
  EXPECT_EQ(server.Count(kExplain), 1) << "once is enough";
}

TEST(AddNoHome, ARedIndexGetsItsRootCauseFromOneRequest) {
  json answer = Answer({Says("id-1", "max_retry")});
  answer["allocate_explanation"] = "cannot allocate";
  answer["unassigned_info"]["details"] = "failed recovery; nested: A[x]; nested: B[translog.ckp]; ";
  HttpServer server([text = answer.dump()](const SeenRequest&) { return Reply{200, text}; });
  RestClient client(SpecOf({server.url()}), {});
  ClusterObservation cluster = ThreeNodes();
  cluster.health.status = "red";
  ShardView primary;
  primary.index = "old";
  primary.primary = true;
  cluster.shards = {primary, primary};
  cluster.shards[1].shard = 1;
  AddNoHome(client, cluster);
  EXPECT_EQ(cluster.shards[0].no_home, "cannot allocate: B[translog.ckp]");
  EXPECT_EQ(server.Count(kExplain), 1);

  answer.erase("unassigned_info");
  answer["node_allocation_decisions"].push_back(Says("id-2", "filter", "no such box"));
  ReadExplanation(answer, cluster, primary);
  EXPECT_EQ(primary.no_home, "cannot allocate: no such box");
}

TEST(AddNoHome, ACopyThatWasGivenUpIsExplainedEvenWhileOthersMove) {
  json answer = Answer({Says("id-1", "max_retry"), Says("id-2", "awareness")});
  answer["unassigned_info"]["details"] = "failed shard on node [id-2]: Failed to build synonyms";
  HttpServer server([text = answer.dump()](const SeenRequest&) { return Reply{200, text}; });
  RestClient client(SpecOf({server.url()}), {});
  ClusterObservation cluster = ManyShards(20);
  cluster.nodes[1].name = "os-2";
  cluster.health.initializing = 1;
  for (ShardView& copy : cluster.shards)
    copy.retries_exhausted = copy.state == ShardState::kUnassigned;
  AddNoHome(client, cluster);
  EXPECT_EQ(std::ranges::find_if(cluster.shards, &ShardView::retries_exhausted)->explanation,
            "failed shard on node [os-2]: Failed to build synonyms");
  EXPECT_EQ(server.Count(kExplain), 1);
}

TEST(AddNoHome, ADelayedReplicaIsExplained) {
  json answer = Answer({Says("id-1", "same_shard")}, "allocation_delayed");
  answer["allocate_explanation"] = "still waiting 29.6m for the departed node";
  HttpServer server([text = answer.dump()](const SeenRequest&) { return Reply{200, text}; });
  RestClient client(SpecOf({server.url()}), {});
  ClusterObservation cluster = ManyShards(1);
  cluster.health.delayed_unassigned = 1;
  AddNoHome(client, cluster);
  EXPECT_EQ(cluster.shards.back().explanation, "still waiting 29.6m for the departed node");
  EXPECT_EQ(Unexplained(cluster), 1) << "a node can hold it";
}

}  // namespace
}  // namespace drover::opensearch
