// What comes back into a cluster that began empty, and what stands in its way.
#include <gmock/gmock.h>

#include "controller/rollout/planning/snapshots/restore.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class RefillTest : public ::testing::Test {
 protected:
  RefillTest() {
    snapshot.name = "drover-1";
    snapshot.state = "SUCCESS";
    snapshot.ended_at = testing::kStart;
    snapshot.indices = {".kibana_1", ".opendistro_security", "closed", "logs"};
    order.indices = {"logs"};
  }

  // In the new cluster; `age` before the snapshot ended.
  void Add(const std::string& name, std::optional<Millis> age) {
    IndexView index;
    index.name = name;
    if (age) index.created_at = testing::kStart - *age;
    cluster.indices.push_back(index);
  }
  Refill Planned(bool is_admin = false) { return PlanRefill(order, snapshot, cluster, is_admin); }

  const Millis kOlder{60'000}, kYounger{-60'000};
  RestoreSnapshot order;
  SnapshotView snapshot;
  ClusterObservation cluster;
};

TEST_F(RefillTest, WhatIsThereOfTheSnapshotStays) {
  Add("logs", kOlder);
  EXPECT_THAT(Planned().indices, IsEmpty());
  cluster.indices.clear();
  Add("logs", std::nullopt);
  EXPECT_THAT(Planned().indices, IsEmpty()) << "of an unknown age";
  cluster.indices.clear();
  EXPECT_THAT(Planned().indices, ElementsAre("logs"));
}

TEST_F(RefillTest, WhatTheSnapshotDoesNotHaveIsNoError) {
  order.indices = {"deleted", "logs"};
  EXPECT_THAT(Planned().indices, ElementsAre("logs"));
}

TEST_F(RefillTest, TheRestIsAllThatIsMissing) {
  order.indices.clear();
  order.rest = true;
  Add("logs", kOlder);
  EXPECT_THAT(Planned().indices, ElementsAre(".kibana_1", "closed"));
  EXPECT_THAT(Planned(true).indices, ElementsAre(".kibana_1", ".opendistro_security", "closed"));
}

TEST_F(RefillTest, APluginsOwnIndexGivesWay) {
  order.indices = {".kibana_1", "logs"};
  Add(".kibana_1", kYounger);
  const Refill refill = Planned();
  EXPECT_THAT(refill.indices, ElementsAre(".kibana_1", "logs"));
  EXPECT_THAT(refill.replaced, ElementsAre(".kibana_1"));
}

TEST_F(RefillTest, AClientsIndexIsInTheWayOnlyIfItHasTheNameOfOne) {
  Add("logs", kYounger);
  Add("today", kYounger);
  EXPECT_THAT(Planned().in_the_way, ElementsAre("logs"));
  EXPECT_THAT(Planned().indices, ElementsAre("logs"));
  EXPECT_THAT(Planned().replaced, IsEmpty());
}

// Deleted, it would be there again before the restore.
TEST_F(RefillTest, ALogOfAPluginStaysAsItIs) {
  snapshot.indices.push_back("security-auditlog-2024.01.01");
  order.rest = true;
  Add("security-auditlog-2024.01.01", kYounger);
  const Refill refill = Planned();
  EXPECT_THAT(refill.indices, ElementsAre(".kibana_1", "closed", "logs"));
  EXPECT_THAT(refill.replaced, IsEmpty());
}

TEST_F(RefillTest, ADataStreamComesBackAllAtOnce) {
  snapshot.indices = {".ds-web-000001", ".ds-web-000002", ".ds-web-000001-000001", "logs"};
  snapshot.data_streams = {"web"};
  order.indices = {".ds-web-000001"};
  EXPECT_THAT(Planned().indices, ElementsAre(".ds-web-000001", ".ds-web-000002"));
  // It is there, and has gone on since.
  Add(".ds-web-000001", kOlder);
  Add(".ds-web-000002", kOlder);
  Add(".ds-web-000003", kYounger);
  EXPECT_THAT(Planned().indices, IsEmpty());
}

TEST_F(RefillTest, AnIndexWithTheNameOfADataStreamIsInTheWay) {
  snapshot.indices = {".ds-web-000004"};
  snapshot.data_streams = {"web"};
  order.rest = true;
  Add("web", kYounger);
  EXPECT_THAT(Planned().in_the_way, ElementsAre("web"));
}

TEST_F(RefillTest, ADataStreamThatAClientHasMadeIsInTheWay) {
  snapshot.indices = {".ds-web-000004", ".ds-web-000005"};
  snapshot.data_streams = {"web"};
  order.rest = true;
  Add(".ds-web-000001", kYounger);
  EXPECT_THAT(Planned().in_the_way, ElementsAre(".ds-web-000001"));
  cluster.indices.front().name = ".ds-web-000004";
  EXPECT_THAT(Planned().in_the_way, ElementsAre(".ds-web-000004"));
}

TEST_F(RefillTest, Issue32TheGlobalStateBringsEveryDataStream) {
  snapshot.indices.push_back(".ds-events-000001");
  snapshot.data_streams = {"events"};
  order = {"", "", {".kibana_1"}, true};
  EXPECT_THAT(Planned().indices, ElementsAre(".ds-events-000001", ".kibana_1"));
  snapshot.version = cluster.nodes.emplace_back().version = "2.19.1";
  EXPECT_FALSE(PlanRestore({Planned().indices, "", true}, snapshot, cluster)->separate_state);
  EXPECT_TRUE(PlanRestore({{".kibana_1"}, "", true}, snapshot, cluster)->separate_state);
}

}  // namespace
}  // namespace drover::rollout
