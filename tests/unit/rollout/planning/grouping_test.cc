// Who may be down together: the rules one by one, then against a judge that counts copies.
#include "controller/rollout/planning/grouping.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "controller/rollout/planning/batches.h"
#include "controller/rollout/planning/gates.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr char kAwareness[] = "cluster.routing.allocation.awareness.attributes";

Rules RulesOf(const std::string& most) {
  Rules rules;
  EXPECT_TRUE(ParseMost(most, &rules)) << most;
  return rules;
}

struct Cluster {
  ClusterObservation seen;
  std::vector<PlannedMember> members;
  int min_copies = 1;

  // In zone "a", "b" …; an empty zone is none.
  void Add(const std::string& name, const std::string& zone, const std::vector<std::string>& roles,
           const std::string& host = "") {
    NodeView node;
    node.id = "id-" + name;
    node.name = name;
    node.version = testing::kOld;
    node.roles = roles;
    if (!zone.empty()) node.attributes["zone"] = zone;
    seen.nodes.push_back(node);
    PlannedMember member;
    member.name = name;
    member.node_id = node.id;
    member.host = host.empty() ? "h-" + name : host;
    member.roles = roles;
    members.push_back(member);
  }
  void AddManagers(int count) {
    for (int i = 1; i <= count; ++i) {
      Add("m-" + std::to_string(i), "", {"cluster_manager"});
      seen.last_committed_config.push_back("id-m-" + std::to_string(i));
    }
    members.back().elected_manager = true;
  }
  void AddShard(const std::string& index, const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes) {
      seen.shards.push_back(testing::CopyOf(index, node == nodes.front(), "id-" + node));
    }
    IndexView view;
    view.name = index;
    view.replicas = static_cast<int>(nodes.size()) - 1;
    seen.indices.push_back(view);
  }
  // Names in the order of their batches, those of one batch together.
  std::vector<std::vector<std::string>> Batches(const std::string& most,
                                                Kind kind = Kind::kUpgrade) {
    Rules rules = RulesOf(most);
    rules.min_copies = min_copies;
    std::vector<std::vector<std::string>> batches(
        static_cast<size_t>(AssignBatches(seen, rules, kind, &members)));
    for (const PlannedMember& member : members) {
      batches[static_cast<size_t>(member.batch)].push_back(member.name);
    }
    return batches;
  }
  const PlannedMember& Member(const std::string& name) const {
    return *std::find_if(members.begin(), members.end(),
                         [&](const PlannedMember& member) { return member.name == name; });
  }
};

// Six data nodes, two in each zone, each shard with a copy in two of them.
Cluster ThreeZones() {
  Cluster cluster;
  for (const char* zone : {"a", "b", "c"}) {
    for (const char* n : {"1", "2"}) cluster.Add(std::string(zone) + n, zone, {"data"});
  }
  cluster.AddManagers(3);
  cluster.seen.persistent_settings[kAwareness] = "zone";
  cluster.AddShard("logs", {"a1", "b1"});
  cluster.AddShard("orders", {"b2", "c1"});
  cluster.AddShard("users", {"c2", "a2"});
  return cluster;
}

TEST(BatchRulesTest, AZoneGoesTogetherAndManagersOneByOne) {
  EXPECT_THAT(ThreeZones().Batches("zone"),
              ElementsAre(ElementsAre("a1", "a2"), ElementsAre("b1", "b2"), ElementsAre("c1", "c2"),
                          ElementsAre("m-1"), ElementsAre("m-2"), ElementsAre("m-3")));
}

TEST(BatchRulesTest, OfARestartManagersGoAlongWithZones) {
  EXPECT_THAT(ThreeZones().Batches("zone", Kind::kRestart),
              ElementsAre(ElementsAre("a1", "a2", "m-1"), ElementsAre("b1", "b2", "m-2"),
                          ElementsAre("c1", "c2"), ElementsAre("m-3")));
}

TEST(BatchRulesTest, ANumberIsTheMostAlsoInAZone) {
  EXPECT_THAT(ThreeZones().Batches("1"), SizeIs(9));
  EXPECT_THAT(ThreeZones().Batches("2"), SizeIs(6));
  EXPECT_THAT(ThreeZones().Batches("12%"), SizeIs(9)) << "one of nine";
}

TEST(BatchRulesTest, TwoThatHoldBothCopiesAreNeverTogether) {
  Cluster cluster = ThreeZones();
  cluster.AddShard("carts", {"a1", "a2"});
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(7));
  const KeptOut& kept = cluster.Member("a2").kept_out;
  EXPECT_EQ(kept.rule, "R1");
  EXPECT_EQ(kept.other, "a1");
  EXPECT_THAT(kept.reason,
              HasSubstr("together with a1, it holds too many copies of shard 0 of carts"));
}

TEST(BatchRulesTest, WritesThatWaitForTwoCopiesKeepThem) {
  Cluster cluster = ThreeZones();
  cluster.AddShard("carts", {"a1", "a2", "b1"});
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(6));
  cluster.seen.indices.back().wait_for_active_shards = "2";
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(7));
}

TEST(BatchRulesTest, AsManyCopiesStayAsTheRulesSay) {
  Cluster cluster = ThreeZones();
  cluster.AddShard("carts", {"a1", "a2", "b1"});
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(6));
  cluster.min_copies = 2;
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(7));
}

TEST(BatchRulesTest, AShardWithACopyThatIsNotThereYetIsLeftToOneAtATime) {
  Cluster cluster = ThreeZones();
  cluster.AddShard("carts", {"a1", "a2", "b1", "c1"});
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(6));
  cluster.seen.shards.back().state = ShardState::kInitializing;
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(9));
}

TEST(BatchRulesTest, OneSearchReplicaStays) {
  Cluster cluster = ThreeZones();
  cluster.AddShard("carts", {"b1", "c1"});
  for (const char* node : {"a1", "a2"}) {
    cluster.seen.shards.push_back(testing::CopyOf("carts", false, std::string("id-") + node));
    cluster.seen.shards.back().search_only = true;
  }
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(7));
  EXPECT_FALSE(MayStop(cluster.seen, {"id-a1", "id-a2"}).holds);
}

TEST(BatchRulesTest, TheOthersCanTakeOverTheLoad) {
  Cluster cluster = ThreeZones();
  for (NodeView& node : cluster.seen.nodes) node.cpu_percent = 50;
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(6)) << "75 % on four of six";
  for (NodeView& node : cluster.seen.nodes) node.cpu_percent = 60;
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(9)) << "90 %";
  EXPECT_EQ(cluster.Member("a2").kept_out.rule, "R6");
  EXPECT_FALSE(MayStop(cluster.seen, {"id-a1", "id-a2"}).holds);
  EXPECT_TRUE(MayStop(cluster.seen, {"id-a1"}).holds);
}

TEST(BatchRulesTest, TwoOnOneHostWithBothCopiesGoOneByOne) {
  Cluster cluster;
  for (const char* name : {"a1", "a2", "a3"}) cluster.Add(name, "", {"data"}, "h1");
  for (const char* name : {"b1", "b2", "b3"}) cluster.Add(name, "", {"data"});
  cluster.AddManagers(1);
  cluster.AddShard("logs", {"a1", "a2"});
  EXPECT_THAT(cluster.Batches("zone").size(), 5u) << "three of the host, the others, the manager";
}

TEST(BatchRulesTest, SevenThatAllVoteGoByTwos) {
  Cluster cluster;
  for (int i = 1; i <= 7; ++i) {
    const std::string name = "os-" + std::to_string(i);
    cluster.Add(name, "", {"cluster_manager", "data"});
    cluster.seen.last_committed_config.push_back("id-" + name);
  }
  cluster.members.back().elected_manager = true;
  EXPECT_THAT(cluster.Batches("zone"), SizeIs(4));
  EXPECT_TRUE(MayStop(cluster.seen, {"id-os-1", "id-os-2"}).holds);
  EXPECT_FALSE(MayStop(cluster.seen, {"id-os-1", "id-os-2", "id-os-3"}).holds);
}

TEST(BatchRulesTest, OfManyOneGoesFirst) {
  Cluster cluster;
  for (const std::string zone : {"a", "b", "c"}) {
    for (int i = 0; i < 33; ++i) cluster.Add(zone + std::to_string(i), zone, {"data"});
  }
  cluster.AddManagers(3);
  cluster.seen.persistent_settings[kAwareness] = "zone";
  const auto batches = cluster.Batches("zone");
  ASSERT_THAT(batches, SizeIs(7));
  EXPECT_THAT(batches[0], SizeIs(1));
  EXPECT_THAT(batches[1], SizeIs(32));
  EXPECT_THAT(cluster.members.front().note, HasSubstr("canary"));
}

TEST(BatchRulesTest, WithoutZonesThePlanSaysWhatMakesItSlow) {
  Cluster cluster = ThreeZones();
  EXPECT_EQ(WhatSlows(cluster.seen, RulesOf("zone"), cluster.members), "");
  cluster.seen.persistent_settings.clear();
  for (PlannedMember& member : cluster.members) member.kept_out.rule = "R1";
  EXPECT_THAT(WhatSlows(cluster.seen, RulesOf("zone"), cluster.members),
              HasSubstr("awareness.attributes is not set"));
  EXPECT_EQ(WhatSlows(cluster.seen, Rules{}, cluster.members), "");
}

TEST(BatchRulesTest, WhatFilesSayIsReadAndWrittenAlike) {
  for (const char* text : {"1", "12", "25%", "zone"}) {
    EXPECT_EQ(DescribeMost(RulesOf(text)), text);
  }
  for (const char* text : {"", "0", "-1", "0%", "101%", "%", "2 %", "Zone", "1.5", "two"}) {
    Rules rules = RulesOf("3");
    EXPECT_FALSE(ParseMost(text, &rules)) << text;
    EXPECT_EQ(rules, RulesOf("3"));
  }
}

// Random small clusters: every batch may stop as a whole by the gate's own count, and there is at
// most one batch more than the fewest that can be.
class RandomClusterTest : public ::testing::TestWithParam<uint32_t> {};

Cluster RandomCluster(std::minstd_rand& random) {
  const auto below = [&random](size_t n) { return random() % n; };
  Cluster cluster;
  const size_t nodes = 4 + below(4);
  const bool zones = below(2) == 0;
  std::vector<std::string> names;
  for (size_t i = 0; i < nodes; ++i) {
    names.push_back("os-" + std::to_string(i));
    const std::string zone(1, static_cast<char>('a' + below(3)));
    cluster.Add(names.back(), zones ? zone : "", {"data"},
                below(5) == 0 ? "shared" : "h" + std::to_string(i));
  }
  if (zones) cluster.seen.persistent_settings[kAwareness] = "zone";
  NodeView manager;  // a node of the cluster that is not restarted
  manager.id = manager.name = "manager";
  manager.roles = {"cluster_manager"};
  cluster.seen.nodes.push_back(manager);
  cluster.seen.last_committed_config = {manager.id};
  const size_t shards = below(2 * nodes);
  for (size_t i = 0; i < shards; ++i) {
    std::shuffle(names.begin(), names.end(), random);
    const auto copies = static_cast<std::ptrdiff_t>(1 + below(3));
    cluster.AddShard("i" + std::to_string(i), {names.begin(), names.begin() + copies});
  }
  return cluster;
}

// By trying each way to put members into batches.
int Fewest(const Neighbours& all, const Grouping& so_far, int next, int best) {
  if (so_far.size() >= best) return best;
  if (next == static_cast<int>(all.members().size())) return so_far.size();
  for (int batch = 0; batch <= so_far.size(); ++batch) {
    Grouping grouping = so_far;
    if (batch == so_far.size()) {
      grouping.Open();
    } else if (!grouping.WhyNot(batch, next).rule.empty()) {
      continue;
    }
    grouping.Join(batch, next);
    best = Fewest(all, grouping, next + 1, best);
  }
  return best;
}

TEST_P(RandomClusterTest, BatchesAreSafeAndFew) {
  std::minstd_rand random(GetParam());
  for (int round = 0; round < 50; ++round) {
    Cluster cluster = RandomCluster(random);
    const auto batches = cluster.Batches("zone");
    size_t members = 0;
    for (const auto& batch : batches) {
      members += batch.size();
      std::set<std::string> ids;
      for (const std::string& name : batch) ids.insert("id-" + name);
      if (ids.size() < 2) continue;  // whether one may stop is not the plan's to say
      EXPECT_THAT(MayStop(cluster.seen, ids).reasons, IsEmpty());
    }
    EXPECT_EQ(members, cluster.members.size());
    const Neighbours all(cluster.seen, RulesOf("zone"), cluster.members, {}, {});
    const int fewest = Fewest(all, Grouping(all), 0, static_cast<int>(members) + 1);
    EXPECT_LE(static_cast<int>(batches.size()), fewest + 1);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomClusterTest, ::testing::Range(1u, 9u));

}  // namespace
}  // namespace drover::rollout
