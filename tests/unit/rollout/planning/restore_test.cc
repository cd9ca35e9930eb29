#include "controller/rollout/planning/snapshots/restore.h"

#include <gmock/gmock.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

SnapshotView Whole(const std::string& name = "nightly") {
  SnapshotView snapshot;
  snapshot.repository = "backups";
  snapshot.name = name;
  snapshot.state = "SUCCESS";
  snapshot.version = "2.17.1";
  snapshot.indices = {"logs", "metrics", ".opendistro_security"};
  return snapshot;
}

// Runs 2.17.1 and holds "logs".
ClusterObservation Cluster() { return testing::HealthyWorld().cluster; }

void ExpectRefused(const RestoreRequest& request, const SnapshotView& snapshot, StatusCode code,
                   const std::string& reason) {
  const StatusOr<RestorePlan> plan = PlanRestore(request, snapshot, Cluster());
  ASSERT_FALSE(plan.ok());
  EXPECT_EQ(plan.status().code(), code);
  EXPECT_THAT(Message(plan.status()), HasSubstr(reason));
}

TEST(RestoreTest, WhatTheClusterLacksComesBack) {
  const StatusOr<RestorePlan> plan = PlanRestore({}, Whole(), Cluster());
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(plan->indices, ElementsAre(RestoredIndex{"metrics", "metrics"}));
  ASSERT_EQ(plan->left_alone.size(), 2U);
  EXPECT_EQ(plan->left_alone[0].name, "logs");
  EXPECT_THAT(plan->left_alone[0].reason, HasSubstr("delete it first"));
  EXPECT_THAT(plan->left_alone[1].reason, HasSubstr("admin certificate"));
}

TEST(RestoreTest, UnderAnotherNameItComesBesideWhatIsThere) {
  const StatusOr<RestorePlan> plan =
      PlanRestore({.indices = {"logs"}, .prefix = "old-"}, Whole(), Cluster());
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(plan->indices, ElementsAre(RestoredIndex{"logs", "old-logs"}));
  ExpectRefused({.prefix = "_old"}, Whole(), StatusCode::kInvalidArgument, "a letter or a digit");
  ExpectRefused({.prefix = "Old-"}, Whole(), StatusCode::kInvalidArgument, "lower case");
}

SnapshotView WithStream() {
  SnapshotView snapshot = Whole();
  snapshot.indices = {".ds-web-000001", ".ds-web-000002", ".ds-web-error-000001", "metrics"};
  snapshot.data_streams = {"web", "web-error"};
  return snapshot;
}

TEST(RestoreTest, ADataStreamNeedsAllItsIndexes) {
  const StatusOr<RestorePlan> all = PlanRestore({}, WithStream(), Cluster());
  ASSERT_TRUE(all.ok()) << all.status();
  EXPECT_THAT(all->streams, ElementsAre("web", "web-error"));
  const StatusOr<RestorePlan> some =
      PlanRestore({.indices = {".ds-web-000001"}}, WithStream(), Cluster());
  ASSERT_TRUE(some.ok()) << some.status();
  EXPECT_THAT(some->streams, IsEmpty());
  const StatusOr<RestorePlan> beside = PlanRestore({.prefix = "old-"}, WithStream(), Cluster());
  ASSERT_TRUE(beside.ok()) << beside.status();
  EXPECT_THAT(beside->streams, IsEmpty()) << "they are plain indexes there";
}

TEST(RestoreTest, ADataStreamByItsName) {
  const StatusOr<RestorePlan> plan = PlanRestore({.indices = {"web"}}, WithStream(), Cluster());
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(plan->streams, ElementsAre("web"));
  EXPECT_THAT(plan->indices, ElementsAre(RestoredIndex{".ds-web-000001", ".ds-web-000001"},
                                         RestoredIndex{".ds-web-000002", ".ds-web-000002"}));
  ExpectRefused({.indices = {"nothing"}}, WithStream(), StatusCode::kNotFound,
                "data streams: web, web-error");
}

TEST(RestoreTest, TheGlobalStateAlone) {
  const StatusOr<RestorePlan> plan =
      PlanRestore({.global_state = true, .state_only = true}, Whole(), Cluster());
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(plan->indices, IsEmpty());
  EXPECT_TRUE(plan->global_state);
}

TEST(RestoreTest, NeverOverAnIndexThatIsThere) {
  ExpectRefused({.indices = {"logs"}}, Whole(), StatusCode::kFailedPrecondition,
                "it already exists");
  SnapshotView snapshot = Whole();
  snapshot.indices = {"logs"};
  ExpectRefused({}, snapshot, StatusCode::kFailedPrecondition, "nothing of snapshot nightly");
}

TEST(RestoreTest, OnlyOfAWholeSnapshot) {
  SnapshotView partial = Whole();
  partial.state = "PARTIAL";
  ExpectRefused({}, partial, StatusCode::kFailedPrecondition, "is not a complete backup");
  SnapshotView failed = Whole();
  failed.shards_failed = 1;
  ExpectRefused({}, failed, StatusCode::kFailedPrecondition, "1 failed shards");
  ExpectRefused({.indices = {"nothing"}}, Whole(), StatusCode::kNotFound, "logs, metrics");
}

TEST(RestoreTest, NeverOntoAnOlderVersion) {
  SnapshotView newer = Whole();
  newer.version = "2.17.2";
  ExpectRefused({}, newer, StatusCode::kFailedPrecondition,
                "was taken by 2.17.2, and the cluster runs 2.17.1");
  // The oldest node counts.
  ClusterObservation mixed = Cluster();
  for (NodeView& node : mixed.nodes) node.version = "2.19.1";
  EXPECT_TRUE(PlanRestore({}, newer, mixed).ok());
  mixed.nodes[1].version = "2.17.1";
  EXPECT_FALSE(PlanRestore({}, newer, mixed).ok());
}

TEST(RestoreTest, OneMajorVersionAtMost) {
  SnapshotView old = Whole();
  old.version = "1.3.20";
  EXPECT_TRUE(PlanRestore({}, old, Cluster()).ok());
  ClusterObservation three = Cluster();
  for (NodeView& node : three.nodes) node.version = "3.8.0";
  const auto plan = PlanRestore({}, old, three);
  ASSERT_FALSE(plan.ok());
  EXPECT_THAT(Message(plan.status()), HasSubstr("into a cluster of 2.x"));
}

TEST(RestoreTest, TheSecurityIndexWithTheAdminsCertificate) {
  const RestoreRequest request{.indices = {".opendistro_security"}};
  ExpectRefused(request, Whole(), StatusCode::kFailedPrecondition, "admin certificate");
  RestoreRequest by_admin = request;
  by_admin.is_admin = true;
  EXPECT_TRUE(PlanRestore(by_admin, Whole(), Cluster()).ok());
}

// One of them would take the whole restore down with a 403 that no role helps against.
TEST(RestoreTest, WhatTheSecurityPluginKeepsIsLeftOutAndNamed) {
  SnapshotView snapshot = Whole();
  snapshot.indices = {"shop", ".plugins-flow-config", ".ds-web-000001", ".opendistro_security"};
  EXPECT_THAT(MayBeKeptForAdmin(snapshot, Cluster()), ElementsAre(".plugins-flow-config"));
  RestoreRequest request;
  request.kept_for_admin = {".plugins-flow-config"};
  const StatusOr<RestorePlan> plan = PlanRestore(request, snapshot, Cluster());
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_THAT(plan->indices, ElementsAre(RestoredIndex{"shop", "shop"},
                                         RestoredIndex{".ds-web-000001", ".ds-web-000001"}));
  EXPECT_EQ(plan->left_alone[0].name, ".plugins-flow-config");
  EXPECT_THAT(plan->left_alone[0].reason, HasSubstr("tls: client_certificate"));
  snapshot.indices = {".plugins-flow-config"};
  const Status nothing = PlanRestore(request, snapshot, Cluster()).status();
  EXPECT_THAT(Message(nothing), HasSubstr("admin certificate"));
  EXPECT_THAT(Message(nothing), ::testing::Not(HasSubstr("already exist")));
}

TEST(RestoreTest, ASampleIsOfSmallIndexesWithDocuments) {
  ClusterObservation cluster = Cluster();
  cluster.indices.clear();
  const auto add = [&](const std::string& name, uint64_t docs, uint64_t bytes) {
    IndexView index;
    index.name = name;
    index.docs = docs;
    index.store_bytes = bytes;
    cluster.indices.push_back(index);
  };
  add("large", 9, 900);
  add("empty", 0, 1);
  add("small", 5, 50);
  SnapshotView snapshot = Whole();
  snapshot.indices = {"gone", "empty", "large", "small", ".opendistro_security"};
  EXPECT_THAT(ChooseSample(snapshot, cluster, 2), ElementsAre("small", "large"));
  EXPECT_THAT(ChooseSample(snapshot, cluster, 9), ElementsAre("small", "large", "empty", "gone"));
}

SnapshotView Ended(const std::string& name, int hour, const std::string& state = "SUCCESS") {
  SnapshotView snapshot = Whole(name);
  snapshot.state = state;
  snapshot.ended_at = testing::kStart + Millis(hour * 3'600'000LL);
  return snapshot;
}

std::vector<std::string> Expired(const std::vector<SnapshotView>& snapshots,
                                 const Retention& retention) {
  std::vector<std::string> names;
  const Time now = testing::kStart + Millis(100 * 3'600'000LL);
  for (const SnapshotView& one : FindExpired(snapshots, retention, now)) names.push_back(one.name);
  return names;
}

TEST(RetentionTest, TheNewestWholeOnesStay) {
  const std::vector<SnapshotView> all = {Ended("drover-1", 1), Ended("drover-2", 2),
                                         Ended("drover-3", 3), Ended("drover-4", 4, "PARTIAL")};
  EXPECT_THAT(Expired(all, {.keep = 2}), ElementsAre("drover-4", "drover-1"));
  // The last whole one is never let go.
  EXPECT_THAT(Expired(all, {.keep = 0}), ElementsAre("drover-4", "drover-2", "drover-1"));
}

TEST(RetentionTest, YoungOnesStay) {
  const std::vector<SnapshotView> all = {Ended("drover-1", 1), Ended("drover-90", 90),
                                         Ended("drover-99", 99), Ended("drover-98", 98, "FAILED")};
  EXPECT_THAT(Expired(all, {.keep = 1, .age = Millis(24 * 3'600'000LL)}), ElementsAre("drover-1"));
}

TEST(RetentionTest, OnlyWhatDroverTookAndWhatHasEnded) {
  SnapshotView by_rollout = Ended("upgrade", 1);
  by_rollout.origin.emplace();
  const std::vector<SnapshotView> all = {Ended("nightly", 1), by_rollout, Ended("drover-9", 9),
                                         Ended("drover-5", 5, "IN_PROGRESS")};
  EXPECT_THAT(Expired(all, {.keep = 1}), ElementsAre("upgrade"));
  EXPECT_THAT(Expired({Ended("nightly", 1)}, {.keep = 1}), IsEmpty());
}

}  // namespace
}  // namespace drover::rollout
