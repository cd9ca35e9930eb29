#include "controller/opensearch/snapshots/refill.h"

#include <gmock/gmock.h>

#include "tests/unit/opensearch/helpers.h"
#include "tests/unit/opensearch/unused_cluster_api.h"

namespace drover::opensearch {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A cluster that is filled.
class FilledCluster final : public UnusedClusterApi {
 public:
  StatusOr<rollout::ClusterObservation> Observe() override { return observation; }
  StatusOr<rollout::SnapshotView> GetSnapshot(const std::string&, const std::string&) override {
    return snapshot;
  }
  Status DeleteIndex(const std::string& index) override {
    done.push_back("delete " + index);
    return deletion;
  }
  Status BeginRestore(const rollout::RestorePlan& plan, bool) override {
    std::string line = plan.global_state ? "restore with state" : "restore";
    for (const auto& index : plan.indices) line += " " + index.name;
    done.push_back(line);
    return restoring;
  }
  std::optional<bool> IsAdmin() override { return admin; }
  Status ReloadSecurity() override { return security; }

  std::optional<bool> admin;
  Status security;
  rollout::ClusterObservation observation;
  rollout::SnapshotView snapshot;
  Status deletion, restoring;
  std::vector<std::string> done;
};

class RefillCluster : public ::testing::Test {
 protected:
  RefillCluster() {
    cluster.snapshot.name = "drover-1";
    cluster.snapshot.state = "SUCCESS";
    cluster.snapshot.version = "2.17.1";
    cluster.snapshot.ended_at = kEnded;
    cluster.snapshot.indices = {".kibana_1", "logs"};
    rollout::NodeView node;
    node.version = "2.17.1";
    cluster.observation.nodes = {node};
  }
  void Add(const std::string& name, Time created) {
    rollout::IndexView index;
    index.name = name;
    index.created_at = created;
    cluster.observation.indices.push_back(index);
  }

  const Time kEnded = FromUnixMillis(1'700'000'000'000);
  const Time kBefore = kEnded - Millis(1'000), kAfter = kEnded + Millis(1'000);
  FilledCluster cluster;
  rollout::RestoreSnapshot order{"backups", "drover-1", {".kibana_1"}, true};
};

TEST_F(RefillCluster, TheGlobalStateComesThoughEveryIndexIsThere) {
  Add(".kibana_1", kBefore);
  EXPECT_TRUE(RefillFromSnapshot(cluster, order).ok());
  EXPECT_THAT(cluster.done, ElementsAre("restore with state"));
  cluster.done.clear();
  order.global_state = false;
  EXPECT_TRUE(RefillFromSnapshot(cluster, order).ok());
  EXPECT_THAT(cluster.done, IsEmpty());
}

TEST_F(RefillCluster, WhatThePluginsMadeGoesFirst) {
  Add(".kibana_1", kAfter);
  EXPECT_TRUE(RefillFromSnapshot(cluster, order).ok());
  EXPECT_THAT(cluster.done, ElementsAre("delete .kibana_1", "restore with state .kibana_1"));
}

TEST_F(RefillCluster, WhatCannotBeDeletedIsNamed) {
  Add(".kibana_1", kAfter);
  cluster.deletion = PermissionDenied("no permissions for [] and User [name=drover]");
  EXPECT_THAT(Message(RefillFromSnapshot(cluster, order)),
              AllOf(HasSubstr("index .kibana_1 was created in the new cluster"),
                    HasSubstr("no permissions")));
  EXPECT_THAT(cluster.done, ElementsAre("delete .kibana_1"));
}

TEST_F(RefillCluster, WhatIsThereAgainIsNamed) {
  Add(".kibana_1", kAfter);
  cluster.restoring = FailedPrecondition("cannot restore index [.kibana_1]");
  EXPECT_THAT(Message(RefillFromSnapshot(cluster, order)), HasSubstr("Drover deleted .kibana_1"));
}

TEST_F(RefillCluster, NothingIsDeletedForASnapshotThatCannotBeRestored) {
  Add(".kibana_1", kAfter);
  cluster.snapshot.version = "2.19.1";
  EXPECT_FALSE(RefillFromSnapshot(cluster, order).ok());
  cluster.snapshot = {};
  EXPECT_THAT(Message(RefillFromSnapshot(cluster, order)),
              HasSubstr("snapshot drover-1 is missing from repository backups"));
  EXPECT_THAT(cluster.done, IsEmpty());
}

TEST_F(RefillCluster, WhatAClientMadeIsNamedAndNeverDeleted) {
  order.rest = true;
  Add("logs", kAfter);
  EXPECT_THAT(Message(RefillFromSnapshot(cluster, order)), HasSubstr("have created index logs,"));
  EXPECT_THAT(cluster.done, IsEmpty());
}

TEST_F(RefillCluster, AClientsNewIndexInPlaceOfAnAliasIsNamed) {
  Add("audit", kAfter);
  Add("audit-000001", kAfter);
  Add("audit-000007", kBefore);
  for (const auto& [refusal, named] :
       {std::pair("[audit (alias of [audit-000007/x]) conflicts with index]", "index audit,"),
        std::pair("alias [audit] has more than one write index [audit-000007,audit-000001]",
                  "index audit-000001,")}) {
    cluster.done.clear();
    cluster.restoring = FailedPrecondition(refusal);
    EXPECT_THAT(Message(RefillFromSnapshot(cluster, order)), HasSubstr(named));
    EXPECT_THAT(cluster.done, ElementsAre("restore with state .kibana_1"));
  }
}

TEST_F(RefillCluster, TheSecurityIndexIsNotDeletedWhileNodesInitializeIt) {
  cluster.admin = true;
  cluster.security = Unavailable("not initialized");
  order.indices = cluster.snapshot.indices = {".opendistro_security"};
  // Without a default configuration there is no index, and the plugin waits for the restore.
  EXPECT_TRUE(RefillFromSnapshot(cluster, order).ok());
  cluster.done.clear();
  Add(".opendistro_security", kAfter);
  EXPECT_EQ(RefillFromSnapshot(cluster, order), cluster.security);
  EXPECT_THAT(cluster.done, IsEmpty());
  cluster.security = OkStatus();
  EXPECT_TRUE(RefillFromSnapshot(cluster, order).ok());
  EXPECT_EQ(cluster.done.size(), 2U);
}

TEST_F(RefillCluster, ADefaultConfigurationThatNeverLoadsDoesNotBlockTheRestore) {
  cluster.admin = true;
  cluster.security = Unavailable("not initialized");
  order.indices = cluster.snapshot.indices = {".opendistro_security"};
  Add(".opendistro_security", kAfter);
  cluster.observation.nodes[0].uptime = Millis(600'000);
  EXPECT_TRUE(RefillFromSnapshot(cluster, order).ok());
}

TEST_F(RefillCluster, TheLastGroupIsRestoredButEndsOnlyOnceUsersCanLogIn) {
  order = {"backups", "drover-1", {}, false, true};
  cluster.security = Unavailable("not initialized");
  EXPECT_EQ(RefillFromSnapshot(cluster, order), cluster.security);
  EXPECT_THAT(cluster.done, ElementsAre("restore .kibana_1 logs"));
}

TEST_F(RefillCluster, ACertificateThatIsNotTheAdminsFailsTheValidation) {
  cluster.admin = false;
  cluster.snapshot.indices = {".opendistro_security"};
  EXPECT_THAT(Message(ValidateRefill(cluster, cluster.snapshot, {})),
              HasSubstr("is not an admin certificate"));
}

}  // namespace
}  // namespace drover::opensearch
